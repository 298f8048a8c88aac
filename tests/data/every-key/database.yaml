# A database on the nodes.
name: shop
nodes:
  app: {os: debian-13, engine: none, count: 4, first-address: 10.0.1.10}
endpoints:
  office: {addresses: 198.51.100.0/24, traffic-to: "app:22"}
backups: {to: "s3://shop-backups", region: eu-west-1}
databases:
  rows: {engine: postgres-17, placement: [app-1, app-2, app-3], users: {shop: {password: {secret: PASSWORD}}}, backup: {schedule: daily}}
