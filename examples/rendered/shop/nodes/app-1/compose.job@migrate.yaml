# The job migrate on app-1. Rendered by rancher-gen from the topology shop. Do not edit.
# rancher-gen-job@migrate.service runs this file. To run the job now:
#   systemctl start rancher-gen-job@migrate.service
name: "rancher-gen-job_migrate"
services:
  migrate:
    container_name: "migrate"
    image: "registry.example.com/shop/app:1.0.0"
    command: ["/app/migrate"]
    networks:
      "rancher-gen_migrate_96937e": {}
    environment:
      DATABASE_URL: "postgres://shop:${RANCHER_GEN_URL_DB_PASSWORD:?use the commands at the top of this file}@10.70.1.21:5432/shop"
      REDIS_URL: "redis://10.70.1.21:6379/0"
      SECRET_KEY_BASE: "${SECRET_KEY_BASE:?write it into /etc/rancher-gen/secrets.env}"
    volumes:
      - "/var/lib/rancher-gen/hosts/migrate.e3b0c4:/etc/hosts:ro"
    logging:
      driver: "json-file"
      options:
        "max-size": "10m"
        "max-file": "3"
    restart: "no"
# rancher-gen-network@services.service creates the networks whose names start with rancher-gen.
networks:
  "rancher-gen_migrate_96937e":
    external: true
