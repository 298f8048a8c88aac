# Rented servers, with each kind of service.
name: shop
container-firewall: off
nodes:
  app: {os: debian-13, engine: docker-29, hosts: {app-1: {address: 10.0.1.10, public: 203.0.113.17}, app-2: {address: 10.0.1.11}}}
endpoints:
  office: {addresses: 198.51.100.0/24, traffic-to: "app:22"}
  mail: {host: smtp.example.com, ports: 587}
bridges:
  back: {cidr: 172.22.1.0/24}
  shared: {existing: true}
backups: {to: "s3://shop-backups"}
alerts: {webhook: {secret: HOOK}}
registries:
  ghcr.io: {user: deploy, password: {secret: REGISTRY_TOKEN}}
starters:
  agent: {service: db, replaceable: true, because: It starts them}
services:
  saved: {image: "postgres:17.6", placement: app-1, volumes: "saved:/var/lib/postgresql/data", backup: {schedule: daily}, environment: {POSTGRES_PASSWORD: {secret: PASSWORD}}}
  db: {image: "ghcr.io/shop/db:1.0.0", placement: app-1, listen: 7000, network: [default, back, shared], traffic-to: mail, volumes: ["rows:/rows", "/srv/files:/files"]}
  site: {image: "site:1.0.0", placement: app, domain: shop.example.com, listen: 3000, health: {probe: {http: {port: 3000, path: /up}}}, volumes: "/srv/site:/files"}
  migrate: {image: "site:1.0.0", placement: app-1, job: true, volumes: "/srv/migrate:/files"}
  report: {image: "site:1.0.0", placement: app-1, schedule: daily, volumes: "/srv/report:/files"}
  packaged: {unit: queue, placement: app-1, listen: 7100, data: /srv/queue}
  program: {run: [/usr/bin/agent], placement: app-1, listen: 7200, data: /srv/agent}
  cleanup: {run: [/usr/bin/cleanup], placement: app-1, schedule: daily}
  started: {image: "started:1.0.0", placement: app-1, started-by: agent, listen: 7300, volumes: "/srv/started:/files"}
load-balancers:
  sites: {idle-timeout: 90s}
