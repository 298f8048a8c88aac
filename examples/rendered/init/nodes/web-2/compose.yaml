# Containers that the operator starts on web-2. Rendered by rancher-gen from the topology web. Do not edit.
# rancher-gen-person.service starts this file. To list the containers, or to start them manually while the unit is stopped:
#   docker compose -p rancher-gen-person ps
#   docker network create --subnet=10.255.227.0/26 --gateway=10.255.227.1 --ip-range=10.255.227.32/27 --opt=com.docker.network.bridge.name=br-rg0affe300 rancher-gen_app_472abe   # if rancher-gen-network@services.service has not created it
#   docker network create --subnet=10.255.209.64/26 --gateway=10.255.209.65 --ip-range=10.255.209.96/27 --opt=com.docker.network.bridge.name=br-rg0affd140 rancher-gen_cache_5d53e6   # if rancher-gen-network@services.service has not created it
#   (set -a; . /etc/rancher-gen/secrets.env; docker compose -p rancher-gen-person -f /etc/rancher-gen/compose.yaml up -d)
name: "rancher-gen-person"
services:
  app:
    container_name: "app"
    image: "registry.example.com/app:1.4.2"
    networks:
      "rancher-gen_app_472abe":
        ipv4_address: "10.255.227.2"
    ports:
      - "8080:8080"
    environment:
      LOG_LEVEL: "info"
      SESSION_KEY: "${SESSION_KEY:?write it into /etc/rancher-gen/secrets.env}"
    volumes:
      - "/var/lib/rancher-gen/hosts/app.e3b0c4:/etc/hosts:ro"
    logging:
      driver: "json-file"
      options:
        "max-size": "10m"
        "max-file": "3"
    restart: "always"
  cache:
    container_name: "cache"
    image: "redis:7.4.11"
    networks:
      "rancher-gen_cache_5d53e6":
        ipv4_address: "10.255.209.66"
    ports:
      - "6379:6379"
    volumes:
      - "/srv/cache:/data"
      - "/var/lib/rancher-gen/hosts/cache.e3b0c4:/etc/hosts:ro"
    logging:
      driver: "json-file"
      options:
        "max-size": "10m"
        "max-file": "3"
    restart: "always"
# rancher-gen-network@services.service creates the networks whose names start with rancher-gen.
networks:
  "rancher-gen_app_472abe":
    external: true
  "rancher-gen_cache_5d53e6":
    external: true
