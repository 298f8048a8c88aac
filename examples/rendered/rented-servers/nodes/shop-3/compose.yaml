# Containers that the operator starts on shop-3. Rendered by rancher-gen from the topology shop. Do not edit.
# rancher-gen-person.service starts this file. To list the containers, or to start them manually while the unit is stopped:
#   docker compose -p rancher-gen-person ps
#   docker network create --subnet=10.255.120.192/26 --gateway=10.255.120.193 --ip-range=10.255.120.224/27 --opt=com.docker.network.bridge.name=br-rg0aff78c0 rancher-gen_db_bcaee7   # if rancher-gen-network@services.service has not created it
#   (set -a; . /etc/rancher-gen/secrets.env; /etc/rancher-gen/prepare.person.sh)
#   (set -a; . /etc/rancher-gen/secrets.env; docker compose -p rancher-gen-person -f /etc/rancher-gen/compose.yaml up -d)
name: "rancher-gen-person"
services:
  db:
    container_name: "db"
    image: "postgres:17.6"
    networks:
      "rancher-gen_db_bcaee7":
        ipv4_address: "10.255.120.194"
    ports:
      - "5432:5432"
    environment:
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
# rancher-gen-network@services.service creates the networks whose names start with rancher-gen.
networks:
  "rancher-gen_db_bcaee7":
    external: true
