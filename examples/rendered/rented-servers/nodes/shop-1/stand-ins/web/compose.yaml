# The container that serves while web is replaced. Rendered by rancher-gen from the topology shop. Do not edit.
# `install.sh --stand-in` starts this file, and the end of the installation removes the container.
name: "rancher-gen-stand-in_web"
services:
  rancher-gen-stand-in:
    container_name: "rancher-gen-stand-in.web"
    image: "${RANCHER_GEN_STAND_IN_IMAGE}"
    networks:
      - "rancher-gen-172.16.252.0-22"
    ports:
      - "${RANCHER_GEN_STAND_IN_HOST}:3000"
    environment:
      PGHOST: "db"
      PGPASSWORD: "${DB_PASSWORD:?write it into /etc/rancher-gen/secrets.env}"
    logging:
      driver: "json-file"
      options:
        "max-size": "10m"
        "max-file": "3"
    extra_hosts: ["db:10.0.0.4"]
    restart: "no"
# The network that the services of this node share. rancher-gen-network@services.service creates it.
networks:
  "rancher-gen-172.16.252.0-22":
    external: true
