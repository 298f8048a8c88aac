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
      "rancher-gen_migrate_96937e": {}
    environment:
      PGHOST: "db"
      PGUSER: "shop"
      PGPASSWORD: "${DB_PASSWORD:?write it into /etc/rancher-gen/secrets.env}"
    volumes:
      - "/var/lib/rancher-gen/hosts/migrate.0c58d8:/etc/hosts:ro"
    logging:
      driver: "json-file"
      options:
        "max-size": "10m"
        "max-file": "3"
    extra_hosts: ["db:host-gateway"]
    restart: "no"
# rancher-gen-network@services.service creates the networks whose names start with rancher-gen.
networks:
  "rancher-gen_migrate_96937e":
    external: true
