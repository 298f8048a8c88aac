# Containers that the operator starts on app-1. Rendered by rancher-gen from the topology shop. Do not edit.
# rancher-gen-person.service starts this file. To list the containers, or to start them manually while the unit is stopped:
#   docker compose -p rancher-gen-person ps
#   docker network create --subnet=10.255.188.64/26 --gateway=10.255.188.65 --ip-range=10.255.188.96/27 --opt=com.docker.network.bridge.name=br-rg0affbc40 rancher-gen_web_02e4dc   # if rancher-gen-network@services.service has not created it
#   (set -a; . /etc/rancher-gen/secrets.env; /etc/rancher-gen/prepare.person.sh)
#   (set -a; . /etc/rancher-gen/secrets.env; . /var/lib/rancher-gen/secrets/person/encoded.env; docker compose -p rancher-gen-person -f /etc/rancher-gen/compose.yaml up -d)
name: "rancher-gen-person"
services:
  web:
    container_name: "web"
    image: "registry.example.com/shop/app:1.0.0"
    command: ["/app/web"]
    networks:
      "rancher-gen_web_02e4dc":
        ipv4_address: "10.255.188.66"
    ports:
      - "3000:3000"
    environment:
      DATABASE_URL: "postgres://shop:${RANCHER_GEN_URL_DB_PASSWORD:?use the commands at the top of this file}@10.70.1.21:5432/shop"
      REDIS_URL: "redis://10.70.1.21:6379/0"
      SECRET_KEY_BASE: "${SECRET_KEY_BASE:?write it into /etc/rancher-gen/secrets.env}"
    volumes:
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
