# Containers that the operator starts on shop-1. Rendered by rancher-gen from the topology shop. Do not edit.
# rancher-gen-person.service starts this file. To list the containers, or to start them manually while the unit is stopped:
#   docker compose -p rancher-gen-person ps
#   docker network create --subnet=10.255.188.64/26 --gateway=10.255.188.65 --ip-range=10.255.188.96/27 --opt=com.docker.network.bridge.name=br-rg0affbc40 rancher-gen_web_02e4dc   # if rancher-gen-network@services.service has not created it
#   (set -a; . /etc/rancher-gen/secrets.env; docker compose -p rancher-gen-person -f /etc/rancher-gen/compose.yaml up -d)
name: "rancher-gen-person"
services:
  web:
    container_name: "web"
    image: "example/shop:1.0.0"
    networks:
      "rancher-gen_web_02e4dc": {}
    ports:
      - "${RANCHER_GEN_PORT_21521:-21521}:3000"
    environment:
      PGHOST: "db"
      PGPASSWORD: "${DB_PASSWORD:?write it into /etc/rancher-gen/secrets.env}"
    volumes:
      - "/var/lib/rancher-gen/hosts/web.2a8896:/etc/hosts:ro"
    logging:
      driver: "json-file"
      options:
        "max-size": "10m"
        "max-file": "3"
    extra_hosts: ["db:10.0.0.4"]
    restart: "always"
# rancher-gen-network@services.service creates the networks whose names start with rancher-gen.
networks:
  "rancher-gen_web_02e4dc":
    external: true
