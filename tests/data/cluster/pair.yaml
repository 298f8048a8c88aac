# Two nodes with small services. The released version reads this file too.
name: pair
network: {name: rack, cidr: 10.50.0.0/16, subnets: {lan: {cidr: 10.50.1.0/24}}}
nodes: {n: {count: 2, first-address: {lan: 10.50.1.11}, os: debian-12, engine: docker-20.10.24, interfaces: eth0, groups: all}}
security-groups: {all: {inbound: [{port: 22/tcp, from: 10.50.1.70/32, purpose: operator}]}}
services:
  db: {placement: n-1, image: "lab/idle:1", volumes: ["/srv/db:/data"]}
  notes: {placement: n-1, image: "lab/volume:1"}
