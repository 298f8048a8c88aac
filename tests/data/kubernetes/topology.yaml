name: lab
allow: {kubernetes-snapshots: The lab has no bucket.}
network: {name: lan, cidr: 10.60.0.0/16, subnets: {servers: {cidr: 10.60.1.0/24}}}
endpoints:
  office: {addresses: 10.60.8.0/24, traffic-to: ["server:22", "agent:22", kubernetes, rancher]}
nodes:
  server: {count: 3, first-address: 10.60.1.11, os: debian-12, engine: rke2}
  agent: {count: 1, first-address: 10.60.1.21, os: debian-12, engine: rke2}
kubernetes:
  version: v1.34.3+rke2r1
  servers: server
  address: 10.60.1.100
  server-config: {etcd-snapshot-compress: true}
  profile: cis
  air-gap: {folder: /srv/releases, registry: lab.invalid}
  rancher: {version: 2.14.3, hostname: rancher.example.com}
