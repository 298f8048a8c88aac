# Containers that the operator starts on chat-1. Rendered by rancher-gen from the topology chat. Do not edit.
# rancher-gen-person.service starts this file. To list the containers, or to start them manually while the unit is stopped:
#   docker compose -p rancher-gen-person ps
#   docker network create --subnet 172.16.252.0/22 -o com.docker.network.bridge.name=br-ac10fc00-22 rancher-gen-172.16.252.0-22   # if rancher-gen-network@services.service has not created it
#   docker compose -p rancher-gen-person -f /etc/rancher-gen/compose.yaml up -d
name: "rancher-gen-person"
services:
  web:
    container_name: "web"
    image: "chat-web"
    networks:
      - "rancher-gen-172.16.252.0-22"
    ports:
      - "21521:3000"
    environment:
      REPLICA: "chat-1"
    volumes:
      - "/var/lib/rancher-gen/assets/web/app+public+assets/containers/web:/app/public/assets:ro"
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
