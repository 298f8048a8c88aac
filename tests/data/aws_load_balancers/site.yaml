name: site
network:
  name: site
  provider: aws
  cidr: 10.20.0.0/16
  subnets:
    a: {cidr: 10.20.1.0/24, zone: eu-central-1a}
    b: {cidr: 10.20.2.0/24, zone: eu-central-1b}
nodes:
  web: {count: 2, first-address: {a: 10.20.1.10, b: 10.20.2.10}, os: debian-13, engine: docker-29}
  back: {count: 2, first-address: {a: 10.20.1.20, b: 10.20.2.20}, os: debian-13, engine: docker-29, groups: servers}
security-groups:
  door:
    inbound:
      - {port: [80/tcp, 443/tcp], from: internet, purpose: people}
  gate:
    inbound:
      - {port: [514/udp, 6514/tcp, 7000/tcp, 7001/tcp, 7001/udp], from: 203.0.113.0/24, purpose: devices}
  servers:
    inbound:
      - {port: 9000/tcp, from: door, purpose: requests}
      - {port: [5140/udp, 5141/tcp, 7000/tcp, 7001/tcp, 7001/udp], from: gate, purpose: logs}
load-balancers:
  front:
    kind: application
    targets: web
    groups: door
    health-check: HTTP:8080/health
    listeners:
      - {listen: 80/http, redirect: 443/https}
      - listen: 443/https
        forward: 8080/http
        certificate: site
        extra-certificates: other
        rules:
          - {host: API.example.com, path: /v1/*, forward: 9000/http, targets: back, health-check: HTTP:9000/ready}
          - {path: [/orders/*, /orders], forward: 9000/http, targets: back}
  intake:
    kind: network
    targets: back
    groups: gate
    health-check: TCP:5141
    listeners:
      - {listen: 514/udp, forward: 5140/udp}
      - {listen: 6514/TLS, forward: 5141/tcp, certificate: site, proxy-protocol: v2}
      - {listen: 7000/tcp, forward: 7000/tcp, preserve-client-address: true}
      - {listen: 7001/tcp-udp, forward: 7001/tcp-udp}
services:
  pages: {image: "example/pages:1.0.0", placement: web, publish: ["8080:8080"]}
  orders: {image: "example/orders:1.0.0", placement: back, publish: ["9000:9000"]}
  logs: {image: "example/logs:1.0.0", placement: back, publish: ["5140:5140/udp", "5141:5141", "7000-7001:7000-7001", "7001:7001/udp"]}
