# A scratch copy of redis. Rendered by rancher-gen from the topology shop. Do not edit.
# backup.sh starts this file to restore a dump, and removes the container afterwards.
name: "rancher-gen-scratch_redis"
services:
  redis:
    container_name: "rancher-gen-scratch.redis"
    image: "${RANCHER_GEN_SCRATCH_IMAGE}"
    command: ["redis-server", "--appendonly", "yes"]
    network_mode: "none"
    volumes:
      - "redisdata.rancher-gen-scratch:/data"
    oom_score_adj: 1000
    restart: "no"
volumes:
  "redisdata.rancher-gen-scratch":
    external: true
