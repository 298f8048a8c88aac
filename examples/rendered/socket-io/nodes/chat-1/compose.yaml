# Containers that the operator starts on chat-1. Rendered by rancher-gen from the topology chat. Do not edit.
# rancher-gen-person.service starts this file. To list the containers, or to start them manually while the unit is stopped:
#   docker compose -p rancher-gen-person ps
#   docker network create --subnet=10.255.188.64/26 --gateway=10.255.188.65 --ip-range=10.255.188.96/27 --opt=com.docker.network.bridge.name=br-rg0affbc40 rancher-gen_web_02e4dc   # if rancher-gen-network@services.service has not created it
#   docker compose -p rancher-gen-person -f /etc/rancher-gen/compose.yaml up -d
name: "rancher-gen-person"
services:
  web:
    container_name: "web"
    image: "chat-web"
    networks:
      "rancher-gen_web_02e4dc":
        ipv4_address: "10.255.188.66"
    ports:
      - "21521:3000"
    environment:
      REPLICA: "chat-1"
    volumes:
      - "/var/lib/rancher-gen/assets/web/app+public+assets/containers/web:/app/public/assets:ro"
      - "/var/lib/rancher-gen/hosts/web.e3b0c4:/etc/hosts:ro"
    logging:
      driver: "json-file"
      options:
        "max-size": "10m"
        "max-file": "3"
    restart: "always"
# rancher-gen-network@services.service creates the networks whose names start with rancher-gen.
networks:
  "rancher-gen_web_02e4dc":
    external: true
