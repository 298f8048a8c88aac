# A cluster in a VPC that company.tf creates. The tests replace the ids.
name: shop
network:
  name: shop
  provider: aws
  id: vpc-00000001
  cidr: 10.40.0.0/16
  subnets:
    outer-a: {id: subnet-00000001, cidr: 10.40.0.0/24, zone: eu-west-1a}
    outer-b: {id: subnet-00000002, cidr: 10.40.1.0/24, zone: eu-west-1b}
    inner: {id: subnet-00000003, cidr: 10.40.2.0/24, zone: eu-west-1a, private: true}
security-groups:
  edge: {id: sg-00000001, inbound: [{port: 443/tcp, from: 0.0.0.0/0, purpose: visitors}]}
nodes:
  web:
    count: 2
    first-address: {inner: 10.40.2.10}
    os: debian-13
    engine: docker-29
    groups: sg-00000002
    data-disk: {size: 100, mount: /srv, snapshots: 0}
    tags: {Team: sales}
load-balancers:
  front:
    kind: application
    groups: edge
    targets: web
    listeners: [{listen: 443/https, forward: 8080/http, domain: [shop.example.com, example.com]}]
services:
  site: {image: "example.com/site:1.0", placement: web, publish: ["8080:8080"], volumes: "/srv/site:/data"}
environments:
  production: {}
  staging:
    network: {name: staging}
    nodes: {web: {count: 1, first-address: {inner: 10.40.2.50}}}
    load-balancers: {front: {listeners: {443/https: {domain: staging.example.com}}}}
