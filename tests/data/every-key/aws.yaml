# AWS, with each kind of load balancer and database.
name: shop
network:
  name: lan
  provider: aws
  cidr: 10.0.0.0/16
  logs: [load-balancers, databases]
  subnets:
    a: {cidr: 10.0.1.0/24, zone: eu-west-1a}
    b: {cidr: 10.0.2.0/24, zone: eu-west-1b}
    c: {cidr: 10.0.3.0/24, zone: eu-west-1a, private: true}
    d: {cidr: 10.0.4.0/24, zone: eu-west-1b, private: true}
nodes:
  app: {count: 2, first-address: {a: 10.0.1.10, b: 10.0.2.10}, os: debian-13, engine: docker-29}
  other: {first-address: {c: 10.0.3.10}, os: debian-13, engine: docker-29, groups: extra, access: {session-manager: true}}
  listed: {hosts: {elm: {address: 10.0.1.50}}, os: debian-13, engine: docker-29}
endpoints:
  office: {addresses: 198.51.100.0/24, traffic-to: ["app:22", classic]}
security-groups:
  extra: {inbound: [{port: 443/tcp, from: 10.0.9.0/24}], outbound: [{port: 443/tcp, to: internet}]}
databases:
  store: {engine: mysql-8.4}
  rows: {engine: postgres-17}
  cache: {engine: redis-7.1, tls: true}
backups: {to: "s3://shop-backups"}
alerts: {webhook: {secret: HOOK}}
load-balancers:
  sites: {idle-timeout: 90s}
  classic: {kind: classic, targets: app, listeners: [{listen: 443/ssl, forward: 8080/tcp, certificate: first}]}
  packets: {kind: network, targets: app, listeners: [{listen: 443/tls, forward: 8080/tcp, certificate: first}]}
  requests:
    kind: application
    targets: app
    listeners: [{listen: 443/https, forward: 8080/http, domain: api.example.com, rules: [{path: /api/*, forward: 8081/http}]}]
services:
  db: {image: "db:1.0.0", placement: app, publish: ["8080:8080", "8081:8081", "8082:8082"], traffic-to: [store, rows, cache], volumes: "/srv/files:/files"}
  saved: {image: "files:1.0.0", placement: other, volumes: "saved:/files", backup: {schedule: daily, copy: running}}
  site: {image: "site:1.0.0", placement: app, domain: shop.example.com, listen: 3000, health: {probe: {http: {port: 3000, path: /up}}}}
