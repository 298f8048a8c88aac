# Rancher on three servers of RKE2, in three zones of AWS. README.md has the commands.
name: rancher
network:
  name: rancher-vpc
  provider: aws
  cidr: 10.50.0.0/16
  nat: per-zone
  subnets:
    a: {cidr: 10.50.1.0/24, zone: eu-west-1a, private: true}
    b: {cidr: 10.50.2.0/24, zone: eu-west-1b, private: true}
    c: {cidr: 10.50.3.0/24, zone: eu-west-1c, private: true}
    public-a: {cidr: 10.50.101.0/24, zone: eu-west-1a}
    public-b: {cidr: 10.50.102.0/24, zone: eu-west-1b}
    public-c: {cidr: 10.50.103.0/24, zone: eu-west-1c}
nodes:
  server:
    count: 3
    first-address: {a: 10.50.1.11, b: 10.50.2.11, c: 10.50.3.11}
    instance-type: m7i.xlarge
    os: ubuntu-24.04
    engine: rke2
load-balancers:
  api: {kind: network, scheme: internal}
  front: {kind: network}
kubernetes:
  version: v1.35.7+rke2r1
  servers: server
  address: api
  ingress: front
  snapshots: {bucket: example-snapshots}
  rancher: {version: 2.14.3, hostname: rancher.example.com, lets-encrypt: ops@example.com}
assert: [internet can reach rancher on 443/tcp, internet cannot reach kubernetes on 6443/tcp]
