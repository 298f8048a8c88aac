# Containers that the operator starts on shop-3. Rendered by rancher-gen from the topology shop. Do not edit.
# rancher-gen-person.service starts this file. To list the containers, or to start them manually while the unit is stopped:
#   docker compose -p rancher-gen-person ps
#   docker network create --subnet 172.16.252.0/22 -o com.docker.network.bridge.name=br-ac10fc00-22 rancher-gen-172.16.252.0-22   # if rancher-gen-network@services.service has not created it
#   (set -a; . /etc/rancher-gen/secrets.env; /etc/rancher-gen/prepare.person.sh)
#   (set -a; . /etc/rancher-gen/secrets.env; docker compose -p rancher-gen-person -f /etc/rancher-gen/compose.yaml up -d)
name: "rancher-gen-person"
services:
  db:
    container_name: "db"
    image: "postgres:17.6"
    networks:
      - "rancher-gen-172.16.252.0-22"
    ports:
      - "5432:5432"
    environment:
      POSTGRES_PASSWORD: "${DB_PASSWORD:?write it into /etc/rancher-gen/secrets.env}"
    volumes:
      - "db:/var/lib/postgresql/data"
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
# The network that the services of this node share. rancher-gen-network@services.service creates it.
networks:
  "rancher-gen-172.16.252.0-22":
    external: true
