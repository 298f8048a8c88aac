# The job migrate on docs-1. Rendered by rancher-gen from the topology documents. Do not edit.
# rancher-gen-job@migrate.service runs this file. To run the job now:
#   systemctl start rancher-gen-job@migrate.service
name: "rancher-gen-job_migrate"
services:
  migrate:
    container_name: "migrate"
    image: "documents-migrate"
    command: ["python", "manage.py", "migrate", "--noinput"]
    networks:
      "rancher-gen_migrate_96937e": {}
    environment:
      ALLOWED_HOSTS: "docs.example.com"
      SECRET_KEY: "${SECRET_KEY:?write it into /etc/rancher-gen/secrets.env}"
      DB_HOST: "db"
      DB_PASSWORD: "${DB_PASSWORD:?write it into /etc/rancher-gen/secrets.env}"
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
