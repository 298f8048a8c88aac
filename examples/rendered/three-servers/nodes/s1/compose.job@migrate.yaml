# The job migrate on s1. Rendered by rancher-gen from the topology shop. Do not edit.
# rancher-gen-job@migrate.service runs this file. To run the job now:
#   systemctl start rancher-gen-job@migrate.service
name: "rancher-gen-job_migrate"
services:
  migrate:
    container_name: "migrate"
    image: "shop-migrate"
    command: ["python", "shop.py"]
    networks:
      - "rancher-gen-172.16.252.0-22"
    environment:
      PGHOST: "db"
      PGUSER: "shop"
      PGPASSWORD: "${DB_PASSWORD:?write it into /etc/rancher-gen/secrets.env}"
    logging:
      driver: "json-file"
      options:
        "max-size": "10m"
        "max-file": "3"
    extra_hosts: ["db:host-gateway"]
    restart: "no"
# The network that the services of this node share. rancher-gen-network@services.service creates it.
networks:
  "rancher-gen-172.16.252.0-22":
    external: true
