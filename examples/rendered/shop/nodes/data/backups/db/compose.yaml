# A scratch copy of db. Rendered by rancher-gen from the topology shop. Do not edit.
# backup.sh starts this file to restore a dump, and removes the container afterwards.
name: "rancher-gen-scratch_db"
services:
  db:
    container_name: "rancher-gen-scratch.db"
    image: "${RANCHER_GEN_SCRATCH_IMAGE}"
    network_mode: "none"
    environment:
      POSTGRES_USER: "shop"
      POSTGRES_PASSWORD: "${DB_PASSWORD:?write it into /etc/rancher-gen/secrets.env}"
    volumes:
      - "pgdata.rancher-gen-scratch:/var/lib/postgresql/data"
    shm_size: "256m"
    oom_score_adj: 1000
    restart: "no"
volumes:
  "pgdata.rancher-gen-scratch":
    external: true
