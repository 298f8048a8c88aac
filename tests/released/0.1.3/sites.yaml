# The keys of 0.1.3 that derive ports and containers. Later versions have to render the same definitions for this file.
name: sites
nodes:
  app:
    os: debian-13
    engine: docker-29
    hosts:
      app-1: {address: 10.0.0.2, public: 203.0.113.17}
      app-2: {address: 10.0.0.3, public: 203.0.113.18}
  data: {os: debian-12, engine: docker-20.10.24, hosts: {data-1: {address: 10.0.0.4, public: 203.0.113.19}}}
endpoints:
  admins: {addresses: 198.51.100.0/24, traffic-to: ["app:22", "data:22"]}
backups: {to: "sftp:backup@example.com:sites"}
x-shop: &shop
  build: {context: shop, target: live, args: {RUBY: "3.4"}}
  traffic-to: [db, cache]
  environment: {DATABASE_URL: "postgres://shop:${{ secret DB_PASSWORD url }}@db/shop"}
services:
  migrate: {<<: *shop, placement: app-1, job: true, command: migrate}
  report: {<<: *shop, placement: app-2, schedule: "0 3 * * *", command: report}
  shop: {<<: *shop, placement: app, after: migrate, domain: [shop.example.com, www.example.com], listen: 3000, health: /up}
  blog:
    image: example/blog:1.0.0
    placement: app-1
    domain: blog.example.com
    listen: 3000
    health: {probe: {http: {port: 3000, path: /up}}, timeout: 20s, interval: 30s}
    files: {/etc/blog.conf: "title = Blog"}
    secrets: [BLOG_KEY]
  wiki:
    image: example/wiki:1.0.0
    placement: app-1
    domain: wiki.example.com
    listen: 3000
    health: /up
    user: "1000"
    volumes: ["uploads:/app/uploads", "/srv/pages:/app/pages"]
    backup: {schedule: "@daily", copy: running}
  status: {image: example/status:1.0.0, placement: app-2, domain: status.example.com, listen: 80}
  notes: {image: example/notes:1.0.0, placement: data, domain: notes.example.com, publish: "8080:80", after: local}
  local-job: {image: example/notes:1.0.0, placement: data, job: true, after: local, traffic-to: "local:5432"}
  local: {image: "postgres:17.6", listen: 5432, placement: data, volumes: "local:/var/lib/postgresql/data", environment: {POSTGRES_PASSWORD: {secret: DB_PASSWORD}}}
  cache: {image: "redis:8.2.1", product: redis, placement: data, volumes: "cache:/data"}
  db:
    image: postgres:17.6
    product: postgresql
    placement: data
    volumes: "db:/var/lib/postgresql/data"
    backup: "30 2 * * *"
    environment: {POSTGRES_PASSWORD: {secret: DB_PASSWORD}}
