name: shop
backups: none # name a storage before you have users
nodes:
  app:
    os: debian-13
    engine: docker-29
    hosts:
      shop-1: {address: 10.0.0.2, public: 203.0.113.17, ssh: shop-1}
      shop-2: {address: 10.0.0.7, public: 198.51.100.42, ssh: shop-2}
  data: {os: debian-13, engine: docker-29, hosts: {shop-3: {address: 10.0.0.4, public: 203.0.113.201}}}
endpoints:
  admins: {addresses: internet, traffic-to: ["app:22", "data:22"], allow: {world-open: sshd accepts only keys}}
services:
  web: {image: "example/shop:1.0.0", placement: app, domain: shop.example.com, listen: 3000, health: /up, traffic-to: db, requires: db, environment: {PGHOST: db, PGPASSWORD: {secret: DB_PASSWORD}}}
  db: {image: "postgres:17.6", product: postgresql, placement: data, volumes: "db:/var/lib/postgresql/data", environment: {POSTGRES_PASSWORD: {secret: DB_PASSWORD}}}
