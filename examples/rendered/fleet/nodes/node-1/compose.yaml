# Containers that the operator starts on node-1. Rendered by rancher-gen from the topology fleet. Do not edit.
# rancher-gen-person.service starts this file. To list the containers, or to start them manually while the unit is stopped:
#   docker compose -p rancher-gen-person ps
#   docker network create --subnet 172.16.252.0/22 -o com.docker.network.bridge.name=br-ac10fc00-22 rancher-gen-172.16.252.0-22   # if rancher-gen-network@services.service has not created it
#   docker compose -p rancher-gen-person -f /etc/rancher-gen/compose.yaml up -d
name: "rancher-gen-person"
services:
  store:
    container_name: "store"
    image: "registry.example.com/store:4.1.7"
    networks:
      - "rancher-gen-172.16.252.0-22"
    ports:
      - "7000-7001:7000-7001"
      - "7199:7199"
      - "9042:9042"
      - "9142:9142"
      - "9160:9160"
      - "8300:8300"
      - "8301:8301/udp"
    logging:
      driver: "json-file"
      options:
        "max-size": "10m"
        "max-file": "3"
    restart: "always"
# The network that the services of this node share. rancher-gen-network@services.service creates it.
networks:
  "rancher-gen-172.16.252.0-22":
    external: true
