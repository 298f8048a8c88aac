# Containers that the operator starts on node-1. Rendered by rancher-gen from the topology fleet. Do not edit.
# rancher-gen-person.service starts this file. To list the containers, or to start them manually while the unit is stopped:
#   docker compose -p rancher-gen-person ps
#   docker network create --subnet=10.255.99.128/26 --gateway=10.255.99.129 --ip-range=10.255.99.160/27 --opt=com.docker.network.bridge.name=br-rg0aff6380 rancher-gen_store_f698fe   # if rancher-gen-network@services.service has not created it
#   docker compose -p rancher-gen-person -f /etc/rancher-gen/compose.yaml up -d
name: "rancher-gen-person"
services:
  store:
    container_name: "store"
    image: "registry.example.com/store:4.1.7"
    networks:
      "rancher-gen_store_f698fe":
        ipv4_address: "10.255.99.130"
    ports:
      - "7000-7001:7000-7001"
      - "7199:7199"
      - "9042:9042"
      - "9142:9142"
      - "9160:9160"
      - "8300:8300"
      - "8301:8301/udp"
    volumes:
      - "/var/lib/rancher-gen/hosts/store.e3b0c4:/etc/hosts:ro"
    logging:
      driver: "json-file"
      options:
        "max-size": "10m"
        "max-file": "3"
    restart: "always"
# rancher-gen-network@services.service creates the networks whose names start with rancher-gen.
networks:
  "rancher-gen_store_f698fe":
    external: true
