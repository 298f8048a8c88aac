name: lab
allow: {kubernetes-snapshots: The lab has no bucket}
mesh: wireguard
endpoints:
  office: {addresses: 203.0.113.200, traffic-to: ["server:22", kubernetes]}
  public: {addresses: internet, traffic-to: ingress}
nodes:
  server: {os: debian-12, engine: rke2, hosts: {s1: 203.0.113.11, s2: 203.0.113.12, s3: 203.0.113.13}}
kubernetes:
  version: v1.34.3+rke2r1
  servers: server
  address: k8s.example.com
  air-gap: {folder: /srv/releases, registry: lab.invalid}
