# The settings of k3s on server-1. Rendered by rancher-gen.
# The unit passes the tokens. install.sh writes the address to join into config.yaml.d/50-join.yaml.
node-name: "server-1"
node-ip: ["10.50.1.11"]
advertise-address: "10.50.1.11"
tls-san: ["api.rancher-vpc.internal"]
cluster-cidr: ["10.42.0.0/16"]
service-cidr: ["10.43.0.0/16"]
cluster-dns: ["10.43.0.10"]
secrets-encryption: true
