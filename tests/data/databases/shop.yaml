name: shop
network:
  name: vpc
  provider: aws
  cidr: 10.50.0.0/16
  subnets:
    a: {cidr: 10.50.1.0/24, zone: eu-west-1a}
    b: {cidr: 10.50.2.0/24, zone: eu-west-1b}
nodes:
  web: {count: 3, first-address: {a: 10.50.1.11}, os: debian-13, engine: docker-29}
  jobs: {first-address: {a: 10.50.1.21}, os: debian-13, engine: docker-29}
load-balancers:
  front: {targets: web, health-check: "HTTP:8080/", listeners: [{listen: 80/http, forward: 8080/http}]}
databases:
  store:
    engine: postgres-17
    tls: true
    standby: true
    backup-days: 14
    maintenance-window: Mon:0:30-Mon:01:30
    users: {Shop-1: {password: {secret: DB_PASSWORD}, database: order}}
  blog:
    engine: mariadb-11.4
    tls: true
    standby: true
    users: {my_blog: {password: {secret: DB_PASSWORD}}}
  sessions: {engine: valkey-8.2, tls: true, standby: true}
services:
  app:
    image: example/app:1.4.2
    placement: web
    publish: ["8080:8080"]
    traffic-to: [store, blog]
    environment: {PGHOST: {host-of: store}, PGPORT: {port-of: store}, PGPASSWORD: {secret: DB_PASSWORD}}
  worker:
    image: example/worker:1.4.2
    placement: jobs
    traffic-to: sessions
    environment: {CACHE: {host-of: sessions}}
