# Rancher on two servers of K3s, which store the cluster in PostgreSQL on RDS. README.md has the commands.
name: rancher
network:
  name: rancher-vpc
  provider: aws
  cidr: 10.50.0.0/16
  nat: per-zone
  subnets:
    a: {cidr: 10.50.1.0/24, zone: eu-west-1a, private: true}
    b: {cidr: 10.50.2.0/24, zone: eu-west-1b, private: true}
    public-a: {cidr: 10.50.101.0/24, zone: eu-west-1a}
    public-b: {cidr: 10.50.102.0/24, zone: eu-west-1b}
nodes:
  server:
    count: 2
    first-address: {a: 10.50.1.11, b: 10.50.2.11}
    instance-type: m7i.xlarge
    os: ubuntu-24.04
    engine: k3s
load-balancers:
  api: {kind: network, scheme: internal}
  front: {kind: network}
databases:
  store: {engine: postgres-17, standby: true, users: {k3s: {password: {secret: DB_PASSWORD}}}}
kubernetes:
  version: v1.35.7+k3s1
  servers: server
  address: api
  ingress: front
  datastore: store
  server-config: {secrets-encryption: true}
  rancher: {version: 2.14.3, hostname: rancher.example.com}
assert: [internet cannot reach store]
