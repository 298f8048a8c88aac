# Listed hosts, parameters of RDS, all logs and a key of the company, with each kind of load balancer.
name: depot
edition: 2027
network:
  name: depot-vpc
  provider: aws
  cidr: 10.30.0.0/16
  nat: single
  logs: [flows, load-balancers, databases, nodes-bucket]
  log-days: 90
  kms-key: arn:aws:kms:eu-north-1:123456789012:key/11111111-1111-4111-8111-111111111111
  subnets:
    outer-a: {cidr: 10.30.1.0/24, zone: eu-north-1a}
    outer-b: {cidr: 10.30.2.0/24, zone: eu-north-1b}
    inner-a: {cidr: 10.30.11.0/24, zone: eu-north-1a, private: true}
    inner-b: {cidr: 10.30.12.0/24, zone: eu-north-1b, private: true}
nodes:
  web: {os: debian-13, engine: docker-29, hosts: {oak: 10.30.12.200, elm: 10.30.11.9, ash: 10.30.11.77}}
  files: {os: debian-13, engine: docker-29, hosts: {yew: 10.30.11.40}, data-disk: {size: 20, mount: /srv, snapshots: 0}}
load-balancers:
  requests: {kind: application, targets: web, health-check: "HTTP:8080/up", listeners: [{listen: 443/https, forward: 8080/http, certificate: site}]}
  packets: {kind: network, targets: web, health-check: "TCP:8080", listeners: [{listen: 443/tls, forward: 8080/tcp, certificate: site}]}
  legacy: {kind: classic, targets: web, health-check: "HTTP:8080/up", listeners: [{listen: 80/http, forward: 8080/http}]}
databases:
  stock: {engine: postgres-17, tls: true, standby: true, settings: {work_mem: 8192, shared_preload_libraries: "pg_stat_statements,pg_cron"}}
  queue: {engine: redis-7.1, tls: true, standby: true}
services:
  app: {image: "example/app:1.4.2", placement: web, publish: "8080:8080", traffic-to: [stock, queue, archive]}
  archive: {image: "example/archive:2.0.0", placement: files, listen: 7000, volumes: "/srv/archive:/data"}
