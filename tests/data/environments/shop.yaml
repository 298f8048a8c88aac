name: shop
network: {name: lan, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
endpoints:
  office: {addresses: 203.0.113.0/24, traffic-to: ["web:22", site]}
nodes:
  web: {count: 3, first-address: 10.0.1.10, os: debian-13, engine: docker-29}
x-app: &app {image: "example.com/shop:1.0", placement: web}
services:
  site:
    <<: *app
    publish: ["8080:8080"]
    environment: [LEVEL=info, REGION=eu]
    health: {probe: {tcp: 8080}}
  worker: {<<: *app, environment: {PEER: {secret: PEER}}}
  mailer: {image: "example.com/mailer:1.0", placement: web}
environments:
  production: {}
  staging:
    nodes:
      web: {count: 2, first-address: 10.0.1.50}
    services:
      site:
        environment: {LEVEL: debug}
        health: {probe: {http: {port: 8080, path: /}}}
      worker: {environment: {PEER: {node-address: web}}}
      mailer: ~
