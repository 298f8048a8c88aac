# Highly available PostgreSQL from Debian's packages, without containers. README.md has the commands.
name: patroni
title: PostgreSQL with automatic failover

network: {name: lan, cidr: 10.60.0.0/16, subnets: {servers: {cidr: 10.60.1.0/24}}}

endpoints:
  office: {addresses: 10.60.8.0/24, traffic-to: ["db:22", "lb:22", "monitor:22", prometheus]}
  applications: {addresses: 10.60.9.0/24, traffic-to: postgres}

# The pools name no security groups, so their firewalls allow exactly the connections of this file.
# Debian 13 has Patroni 4.0.7. The 3.0.2 of Debian 12 can discard confirmed writes.
nodes:
  db: {count: 3, first-address: 10.60.1.11, os: debian-13, engine: none}
  lb: {count: 2, first-address: 10.60.1.21, os: debian-13, engine: none}
  monitor: {first-address: 10.60.1.31, os: debian-13, engine: none}

load-balancers:
  postgres:
    kind: haproxy
    placement: lb
    address: 10.60.1.100
    targets: db
    health-check: HTTPS:8008/primary # only the leader passes
    idle-timeout: 30m
    listeners:
      - {listen: 5432/tcp, forward: 5432/tcp}

alerts: none # with `{webhook: {secret: HOOK}}`, a failed backup sends a message
backups: {to: "sftp:backup@10.60.2.5:/srv"}

services:
  etcd:
    product: etcd
    features: metrics
    unit: etcd
    packages: [etcd-server, etcd-client]
    placement: db
    certificate: {folder: /etc/etcd/tls, owner: etcd}
    health: {probe: {http: {port: 2381, path: /health}}}
    backup: none # Patroni fills an empty etcd again
    environment:
      ETCD_NAME: ${{ node }}
      ETCD_INITIAL_CLUSTER: ${{ members etcd "{node}=https://{address}:2380" }}
      ETCD_INITIAL_CLUSTER_STATE: new # `deploy` overrides it for a member that joins later
      ETCD_LISTEN_CLIENT_URLS: https://0.0.0.0:2379
      ETCD_LISTEN_PEER_URLS: https://0.0.0.0:2380
      ETCD_LISTEN_METRICS_URLS: http://0.0.0.0:2381
      ETCD_ADVERTISE_CLIENT_URLS: https://${{ address }}:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: https://${{ address }}:2380
      ETCD_AUTO_COMPACTION_RETENTION: 1h
      ETCD_CERT_FILE: /etc/etcd/tls/tls.crt
      ETCD_KEY_FILE: /etc/etcd/tls/tls.key
      ETCD_TRUSTED_CA_FILE: /etc/etcd/tls/ca.crt
      ETCD_CLIENT_CERT_AUTH: true
      ETCD_PEER_CERT_FILE: /etc/etcd/tls/tls.crt
      ETCD_PEER_KEY_FILE: /etc/etcd/tls/tls.key
      ETCD_PEER_TRUSTED_CA_FILE: /etc/etcd/tls/ca.crt
      ETCD_PEER_CLIENT_CERT_AUTH: true
  patroni:
    product: patroni
    unit: patroni
    packages: [patroni, python3-etcd, postgresql-17]
    placement: db
    after: etcd
    requires: etcd
    traffic-to: etcd
    certificate: {folder: /etc/patroni/tls, owner: postgres, names: 10.60.1.100}
    files: {/etc/patroni/config.yml: {source: patroni.yml}}
    on-change: reload
    health: # a replica is healthy only while it replicates; `pg_isready` would pass without that
      probe:
        command: >-
          runuser -u postgres -- psql -XAtc
          "select not pg_is_in_recovery() or exists (select from pg_stat_wal_receiver where status = 'streaming')"
          | grep -qx t
    environment:
      PATRONI_SUPERUSER_PASSWORD: {secret: POSTGRES_PASSWORD}
      PATRONI_REPLICATION_PASSWORD: {secret: REPLICATION_PASSWORD}
    backup: "15 3 * * *" # the leader makes it
  node-exporter:
    product: node-exporter
    unit: prometheus-node-exporter
    packages: prometheus-node-exporter
    placement: [db, lb, monitor]
  prometheus:
    product: prometheus
    unit: prometheus
    packages: prometheus
    placement: monitor
    traffic-to: ["node-exporter:9100", "etcd:2381", "patroni:8008"]
    certificate: {folder: /etc/prometheus/tls, owner: prometheus}
    files: {/etc/prometheus/prometheus.yml: {source: prometheus.yml}}
    on-change: reload
    backup: none # the metrics may be lost
