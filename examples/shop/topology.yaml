# A web shop on three Docker hosts. README.md has the commands.
name: shop
network: {name: lan, cidr: 10.70.0.0/16, subnets: {servers: {cidr: 10.70.1.0/24}}}

endpoints:
  office: {addresses: 10.70.8.0/24, traffic-to: ["app:22", "data:22"]}
  customers: {addresses: internet, traffic-to: proxy}

nodes:
  app: {count: 2, first-address: 10.70.1.11, os: debian-13, engine: docker-29}
  data: {first-address: 10.70.1.21, os: debian-13, engine: docker-29}

load-balancers:
  proxy:
    kind: haproxy
    scheme: internet-facing
    placement: app
    address: 10.70.1.100
    targets: app
    health-check: HTTP:3000/up
    listeners: [{listen: 80/http, forward: 3000/http}]

alerts: none # with `{webhook: {secret: HOOK}}`, a failed backup sends a message
backups: {to: "s3:https://s3.example.com/shop-backups"}

x-app: &app
  image: registry.example.com/shop/app:1.0.0
  traffic-to: [db, redis]
  environment:
    DATABASE_URL: postgres://shop:${{ secret DB_PASSWORD url }}@${{ members db }}:5432/shop
    REDIS_URL: redis://${{ members redis }}:6379/0
    SECRET_KEY_BASE: {secret: SECRET_KEY_BASE}

services:
  migrate:
    <<: *app
    placement: app-1
    command: /app/migrate
    job: true
  web:
    <<: *app
    placement: app
    command: /app/web
    requires: [db, redis]
    after: migrate
    publish: ["3000:3000"]
    health: {probe: {http: {port: 3000, path: /up}}, interval: 5s}
  worker:
    <<: *app
    placement: app-2
    command: /app/worker
    requires: [db, redis]
    after: migrate
  nightly: {<<: *app, placement: app-2, command: /app/nightly, after: migrate, schedule: "30 2 * * *"}
  db:
    image: postgres:17.6
    placement: data
    environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: {secret: DB_PASSWORD}}
    publish: ["5432:5432"]
    volumes: ["pgdata:/var/lib/postgresql/data"]
    backup: "0 * * * *"
    health: {probe: {command: [pg_isready, -h, 127.0.0.1, -U, shop]}, interval: 5s}
  redis:
    image: redis:8.2.1
    placement: data
    command: redis-server --appendonly yes
    publish: ["6379:6379"]
    volumes: ["redisdata:/data"]
    backup: "0 3 * * *"
    health: {probe: {tcp: 6379}, interval: 5s}
