# The settings of rke2 on agent-1. Rendered by rancher-gen.
# The unit passes the tokens. install.sh writes the address to join into config.yaml.d/50-join.yaml.
node-name: "agent-1"
node-ip: ["10.60.1.21"]
