# Containers that the operator starts on app-2. Rendered by rancher-gen from the topology links. Do not edit.
# rancher-gen-person.service starts this file. To list the containers, or to start them manually while the unit is stopped:
#   docker compose -p rancher-gen-person ps
#   docker network create --subnet=10.255.117.128/26 --gateway=10.255.117.129 --ip-range=10.255.117.160/27 --opt=com.docker.network.bridge.name=br-rg0aff7580 rancher-gen_shlink_c5fe52   # if rancher-gen-network@services.service has not created it
#   (set -a; . /etc/rancher-gen/secrets.env; /etc/rancher-gen/prepare.person.sh)
#   (set -a; . /etc/rancher-gen/secrets.env; docker compose -p rancher-gen-person -f /etc/rancher-gen/compose.yaml up -d)
name: "rancher-gen-person"
services:
  shlink:
    container_name: "shlink"
    image: "shlinkio/shlink:5.1.5"
    networks:
      "rancher-gen_shlink_c5fe52":
        ipv4_address: "10.255.117.130"
    ports:
      - "8080:8080"
    environment:
      DEFAULT_DOMAIN: "links.example.com"
      AUTO_RESOLVE_TITLES: "false"
      DB_DRIVER: "postgres"
      DB_HOST: "${HOST_OF_STORE:?write it into /etc/rancher-gen/secrets.env}"
      DB_USER: "shlink"
      DB_PASSWORD_FILE: "/run/secrets/DB_PASSWORD"
      PGSSLMODE: "require"
      REDIS_HOST: "${HOST_OF_CACHE:?write it into /etc/rancher-gen/secrets.env}"
    volumes:
      - "/var/lib/rancher-gen/secrets/person/shlink.DB_PASSWORD.0644.0-0:/run/secrets/DB_PASSWORD:ro"
      - "/var/lib/rancher-gen/hosts/shlink.e3b0c4:/etc/hosts:ro"
    logging:
      driver: "json-file"
      options:
        "max-size": "10m"
        "max-file": "3"
    entrypoint: ["sh", "-c", "REDIS_SERVERS=\"tls://$$REDIS_HOST:6379\" exec sh docker-entrypoint.sh"]
    cap_drop: ["ALL"]
    security_opt: ["no-new-privileges"]
    mem_limit: "1g"
    restart: "always"
# rancher-gen-network@services.service creates the networks whose names start with rancher-gen.
networks:
  "rancher-gen_shlink_c5fe52":
    external: true
