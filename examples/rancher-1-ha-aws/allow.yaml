
# A file with an error renders nothing. Append this to as-written.yaml to get the files of the page's cluster.
allow:
  rancher-1-api-open: The page opens port 18080
  rancher-1-moving-tag: The page names no version
  world-open: The page opens these ports
