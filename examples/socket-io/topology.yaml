name: chat
nodes:
  app:
    os: debian-13
    engine: docker-29
    hosts:
      chat-1: {address: 10.0.0.2, public: 203.0.113.17}
      chat-2: {address: 10.0.0.7, public: 198.51.100.42}
endpoints:
  admins: {addresses: internet, traffic-to: "app:22", allow: {world-open: sshd accepts only keys}}
services:
  web:
    build: app
    domain: chat.example.com
    sticky: true
    assets: /app/public/assets
    listen: 3000
    health: /up
    environment: {REPLICA: "${{ node }}"}
