# Containers that the operator starts on docs-1. Rendered by rancher-gen from the topology documents. Do not edit.
# rancher-gen-person.service starts this file. To list the containers, or to start them manually while the unit is stopped:
#   docker compose -p rancher-gen-person ps
#   docker network create --subnet=10.255.188.64/26 --gateway=10.255.188.65 --ip-range=10.255.188.96/27 --opt=com.docker.network.bridge.name=br-rg0affbc40 rancher-gen_web_02e4dc   # if rancher-gen-network@services.service has not created it
#   docker network create --subnet=10.255.120.192/26 --gateway=10.255.120.193 --ip-range=10.255.120.224/27 --opt=com.docker.network.bridge.name=br-rg0aff78c0 rancher-gen_db_bcaee7   # if rancher-gen-network@services.service has not created it
#   (set -a; . /etc/rancher-gen/secrets.env; /etc/rancher-gen/prepare.person.sh)
#   (set -a; . /etc/rancher-gen/secrets.env; docker compose -p rancher-gen-person -f /etc/rancher-gen/compose.yaml up -d)
name: "rancher-gen-person"
services:
  web:
    container_name: "web"
    image: "documents-web"
    networks:
      "rancher-gen_web_02e4dc": {}
    ports:
      - "${RANCHER_GEN_PORT_21521:-21521}:8000"
    environment:
      ALLOWED_HOSTS: "docs.example.com"
      SECRET_KEY: "${SECRET_KEY:?write it into /etc/rancher-gen/secrets.env}"
      DB_HOST: "db"
      DB_PASSWORD: "${DB_PASSWORD:?write it into /etc/rancher-gen/secrets.env}"
    volumes:
      - "media:/app/media"
      - "/var/lib/rancher-gen/hosts/web.e3b0c4:/etc/hosts:ro"
    logging:
      driver: "json-file"
      options:
        "max-size": "10m"
        "max-file": "3"
    restart: "always"
  db:
    container_name: "db"
    image: "postgres:17.6"
    networks:
      "rancher-gen_db_bcaee7":
        ipv4_address: "10.255.120.194"
    ports:
      - "5432:5432"
    environment:
      POSTGRES_USER: "documents"
      POSTGRES_PASSWORD: "${DB_PASSWORD:?write it into /etc/rancher-gen/secrets.env}"
    volumes:
      - "db:/var/lib/postgresql/data"
      - "/var/lib/rancher-gen/hosts/db.e3b0c4:/etc/hosts:ro"
    logging:
      driver: "json-file"
      options:
        "max-size": "10m"
        "max-file": "3"
    shm_size: "256m"
    restart: "always"
volumes:
  "db":
    external: true
  "media":
    external: true
# rancher-gen-network@services.service creates the networks whose names start with rancher-gen.
networks:
  "rancher-gen_web_02e4dc":
    external: true
  "rancher-gen_db_bcaee7":
    external: true
