# The settings of rke2 on server-3. Rendered by rancher-gen.
# The unit passes the tokens. install.sh writes the address to join into config.yaml.d/50-join.yaml.
node-name: "server-3"
node-ip: ["10.60.1.13"]
advertise-address: "10.60.1.13"
tls-san: ["10.60.1.100"]
cluster-cidr: ["10.42.0.0/16"]
service-cidr: ["10.43.0.0/16"]
cluster-dns: ["10.43.0.10"]
cni: ["canal"]
ingress-controller: ["traefik"]
etcd-snapshot-schedule-cron: "0 */12 * * *"
etcd-snapshot-retention: 5
