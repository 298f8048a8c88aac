# Rancher on three servers of RKE2 and one agent. README.md has the commands.
name: rancher
network: {name: lan, cidr: 10.60.0.0/16, subnets: {servers: {cidr: 10.60.1.0/24}}}
endpoints:
  office: {addresses: 10.60.8.0/24, traffic-to: ["server:22", "agent:22", kubernetes, rancher]}
nodes:
  server: {count: 3, first-address: 10.60.1.11, os: debian-13, engine: rke2}
  agent: {count: 1, first-address: 10.60.1.21, os: debian-13, engine: rke2}
kubernetes:
  version: v1.35.7+rke2r1
  servers: server
  address: 10.60.1.100 # keepalived moves it between the servers
  rancher: {version: 2.14.3, hostname: rancher.example.com}
allow:
  kubernetes-snapshots: The example has no bucket. Name one under `snapshots` before you rely on the cluster
assert: [agent cannot reach server on 2379/tcp]
