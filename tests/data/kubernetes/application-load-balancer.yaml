name: platform
network:
  name: platform-vpc
  provider: aws
  cidr: 10.9.0.0/16
  subnets:
    a: {cidr: 10.9.1.0/24, zone: eu-west-1a, private: true}
    b: {cidr: 10.9.2.0/24, zone: eu-west-1b, private: true}
    c: {cidr: 10.9.3.0/24, zone: eu-west-1c, private: true}
    edge-a: {cidr: 10.9.101.0/24, zone: eu-west-1a}
    edge-b: {cidr: 10.9.102.0/24, zone: eu-west-1b}
    edge-c: {cidr: 10.9.103.0/24, zone: eu-west-1c}
nodes:
  control: {count: 3, first-address: {a: 10.9.1.11, b: 10.9.2.11, c: 10.9.3.11}, instance-type: m7i.xlarge, os: debian-13, engine: rke2}
  work: {count: 2, first-address: {a: 10.9.1.21, b: 10.9.2.21}, instance-type: m7i.xlarge, os: debian-13, engine: rke2}
load-balancers:
  api: {kind: network}
  door: {kind: application}
kubernetes:
  version: v1.35.7+rke2r1
  servers: control
  address: api
  ingress: door
  snapshots: {bucket: copies}
  rancher: {version: 2.14.3, hostname: ui.example.com}
