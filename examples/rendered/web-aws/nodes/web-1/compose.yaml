# Containers that the operator starts on web-1. Rendered by rancher-gen from the topology links. Do not edit.
# rancher-gen-person.service starts this file. To list the containers, or to start them manually while the unit is stopped:
#   docker compose -p rancher-gen-person ps
#   docker network create --subnet 172.16.252.0/22 -o com.docker.network.bridge.name=br-ac10fc00-22 rancher-gen-172.16.252.0-22   # if rancher-gen-network@services.service has not created it
#   docker compose -p rancher-gen-person -f /etc/rancher-gen/compose.yaml up -d
name: "rancher-gen-person"
services:
  nginx:
    container_name: "nginx"
    image: "nginx:1.30.4"
    networks:
      - "rancher-gen-172.16.252.0-22"
    ports:
      - "8080:8080"
    volumes:
      - "/etc/rancher-gen/files/nginx/etc/nginx/conf.d/default.conf:/etc/nginx/conf.d/default.conf:ro"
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
