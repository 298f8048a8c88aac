name: shop
network: {name: lan, cidr: 10.99.0.0/16, subnets: {a: {cidr: 10.99.0.0/23}}}
nodes:
  lb: {count: 2, first-address: 10.99.0.21, os: debian-13, engine: none, groups: [balancers, all]}
  db: {count: 2, first-address: 10.99.0.11, os: debian-13, engine: none, groups: [stores, all]}
  client: {count: 2, first-address: 10.99.0.31, os: debian-13, engine: none, groups: [clients, all]}
security-groups:
  all: {inbound: [{port: 22, from: 10.99.0.0/24}]}
  balancers: {}
  clients: {}
  front: {inbound: [{port: [5432, 443], from: clients}]}
  stores: {inbound: [{port: [5432, 8008, 8080, 8443], from: front}]}
services:
  store: {unit: store, placement: db, listen: [5432, 8008, 8080, 8443]}
  app: {unit: app, placement: client, traffic-to: [sql, "web:443"], requires: sql}
load-balancers:
  sql:
    kind: haproxy
    placement: lb
    address: 10.99.0.100
    targets: db
    groups: front
    health-check: HTTP:8008/primary
    idle-timeout: 30m
    listeners: [{listen: 5432/tcp, forward: 5432/tcp}]
  web:
    kind: haproxy
    placement: lb
    address: 10.99.0.101
    targets: db
    groups: front
    health-check: HTTP:8080/a'$b
    listeners:
      - {listen: 443/https, forward: 8080/http, certificate: site, proxy-protocol: header}
      - {listen: 8443/ssl, forward: 8443/ssl, certificate: site, health-check: "HTTPS:8443/"}
