# Patroni's configuration. Rendered by rancher-gen.
scope: postgres-17
name: "s1"
# Each health check that a proxy gives up would log a traceback.
log: {loggers: {patroni.api: ERROR}}

restapi:
  listen: 0.0.0.0:8008
  connect_address: 10.213.241.130:8008
  certfile: /run/rancher-gen-members/postgres/member.pem
  cafile: /run/rancher-gen-members/postgres/ca.crt
  # Health checks and metrics need no client certificate. Requests that change something need one.
  verify_client: optional

ctl:
  certfile: /run/rancher-gen-members/postgres/member.pem
  cacert: /run/rancher-gen-members/postgres/ca.crt

etcd3:
  hosts: 10.213.241.130:2379,10.213.119.153:2379,10.213.92.45:2379
  protocol: https
  cert: /run/rancher-gen-members/postgres/member.pem
  cacert: /run/rancher-gen-members/postgres/ca.crt

# Patroni reads this section once. The job db-setup brings later changes, and the settings of PostgreSQL.
bootstrap:
  initdb: [data-checksums, {encoding: UTF8}, {locale: C.UTF-8}]
  dcs:
    ttl: 20
    loop_wait: 1
    retry_timeout: 9
    primary_start_timeout: 15
    synchronous_mode: true
    synchronous_mode_strict: true
    maximum_lag_on_failover: 1099511627776
    failsafe_mode: true
    member_slots_ttl: "14d"
    postgresql:
      parameters: {}

postgresql:
  listen: 0.0.0.0:15432
  connect_address: 10.213.241.130:15432
  bin_dir: /usr/lib/postgresql/17/bin
  # These check that no confirmed write is lost, and then start the real programs.
  bin_name:
    postgres: /etc/patroni/member/bin/postgres
    pg_ctl: /etc/patroni/member/bin/pg_ctl
    pg_rewind: /etc/patroni/member/bin/pg_rewind
  pre_promote: /etc/patroni/member/run before-promotion
  use_unix_socket: true
  use_pg_rewind: true
  basebackup: {checkpoint: fast}
  authentication:
    superuser: &login
      username: postgres
      sslmode: verify-ca
      sslcert: /run/rancher-gen-members/postgres/member.pem
      sslkey: /run/rancher-gen-members/postgres/member.pem
      sslrootcert: /run/rancher-gen-members/postgres/ca.crt
    replication: {<<: *login, username: replicator}
  parameters:
    unix_socket_directories: /var/run/postgresql
    ssl: "on"
    ssl_cert_file: /run/rancher-gen-members/postgres/member.pem
    ssl_key_file: /run/rancher-gen-members/postgres/member.pem
    ssl_ca_file: /run/rancher-gen-members/postgres/ca.crt
  # The firewall limits the addresses. The two internal users log in only with a member's certificate.
  pg_hba:
    - local all all peer
    - hostssl replication replicator all cert map=members
    - hostssl all postgres,replicator all cert map=members
    - host all postgres,replicator all reject
    - host all all all scram-sha-256
  pg_ident:
    - members postgres postgres
    - members postgres replicator

watchdog: {mode: "off"}
