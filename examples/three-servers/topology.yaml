name: shop
mesh: wireguard
nodes:
  all:
    os: debian-13
    engine: docker-29
    hosts: {s1: 203.0.113.17, s2: 198.51.100.42, s3: 192.0.2.201}
endpoints:
  admins: {addresses: 198.51.100.200, traffic-to: "all:22"}
backups: {to: "sftp:shop@storage.example.com:backups"}
alerts: {webhook: {secret: HOOK}}
databases:
  db:
    engine: postgres-17
    placement: all
    users: {shop: {password: {secret: DB_PASSWORD}}}
    backup: "15 3 * * *"
x-app: &app
  build: .
  traffic-to: db
  requires: db
  environment: {PGHOST: db, PGUSER: shop, PGPASSWORD: {secret: DB_PASSWORD}}
services:
  migrate: {<<: *app, command: python shop.py, job: true, scale: 1}
  web: {<<: *app, after: migrate, domain: shop.example.com, listen: 3000, health: /ready}
