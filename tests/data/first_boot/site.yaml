# Two web servers behind a load balancer, and a service with data. No rule allows SSH.
name: site
backups: none
network:
  name: vpc
  provider: aws
  cidr: 10.50.0.0/16
  subnets: {a: {cidr: 10.50.1.0/24, zone: eu-west-1a}}
nodes:
  n: {count: 2, first-address: {a: 10.50.1.11}, os: debian-12, engine: docker-20.10.24, interfaces: eth0}
load-balancers:
  front:
    targets: [n-1, n-2]
    health-check: HTTP:8080/index.html
    listeners: [{listen: 80/http, forward: 8080/http}]
services:
  web:
    image: lab/servers:1
    placement: [n-1, n-2]
    publish: ["8080:8080"]
    health: {probe: {tcp: 8080}, interval: 5s}
    command: [bash, -c, 'cd /tmp; cat /etc/greeting >index.html; trap exit TERM; sleep 1; python3 -m http.server 8080 & wait $!']
    files: [{path: /etc/greeting, text: hello}]
  db:
    image: lab/servers:1
    placement: n-1
    volumes: ["/srv/db:/data", "journal:/journal"]
    environment: {PASSWORD: {secret: DB_PASSWORD}}
    command: [bash, -c, 'echo started | tee -a /journal/log >>/data/log; trap exit TERM; sleep infinity & wait']
