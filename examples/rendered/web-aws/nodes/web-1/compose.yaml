# Containers that the operator starts on web-1. Rendered by rancher-gen from the topology links. Do not edit.
# rancher-gen-person.service starts this file. To list the containers, or to start them manually while the unit is stopped:
#   docker compose -p rancher-gen-person ps
#   docker network create --subnet=10.255.11.192/26 --gateway=10.255.11.193 --ip-range=10.255.11.224/27 --opt=com.docker.network.bridge.name=br-rg0aff0bc0 rancher-gen_nginx_6a8711   # if rancher-gen-network@services.service has not created it
#   docker compose -p rancher-gen-person -f /etc/rancher-gen/compose.yaml up -d
name: "rancher-gen-person"
services:
  nginx:
    container_name: "nginx"
    image: "nginx:1.30.4"
    networks:
      "rancher-gen_nginx_6a8711":
        ipv4_address: "10.255.11.194"
    ports:
      - "8080:8080"
    volumes:
      - "/etc/rancher-gen/files/nginx/etc/nginx/conf.d/default.conf:/etc/nginx/conf.d/default.conf:ro"
      - "/var/lib/rancher-gen/hosts/nginx.e3b0c4:/etc/hosts:ro"
    logging:
      driver: "json-file"
      options:
        "max-size": "10m"
        "max-file": "3"
    restart: "always"
# rancher-gen-network@services.service creates the networks whose names start with rancher-gen.
networks:
  "rancher-gen_nginx_6a8711":
    external: true
