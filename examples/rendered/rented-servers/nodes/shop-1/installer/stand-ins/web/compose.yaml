# The container that serves while web is replaced. Rendered by rancher-gen from the topology shop. Do not edit.
# `install.sh --stand-in` starts this file, and the end of the installation removes the container.
name: "rancher-gen-stand-in_web"
services:
  rancher-gen-stand-in:
    container_name: "rancher-gen-stand-in.web"
    image: "${RANCHER_GEN_STAND_IN_IMAGE}"
    networks:
      "rancher-gen_web_02e4dc": {}
    ports:
      - "${RANCHER_GEN_STAND_IN_HOST}:3000"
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
    restart: "no"
# rancher-gen-network@services.service creates the networks whose names start with rancher-gen.
networks:
  "rancher-gen_web_02e4dc":
    external: true
