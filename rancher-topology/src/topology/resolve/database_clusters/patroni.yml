# Patroni's configuration. Rendered by rancher-gen.
scope: postgres-@MAJOR
name: "${{ node }}"
# Each health check that a proxy gives up would log a traceback.
log: {loggers: {patroni.api: ERROR}}

restapi:
  listen: 0.0.0.0:8008
  connect_address: ${{ address }}:8008
  certfile: @CERTIFICATE
  cafile: @AUTHORITY
  # Health checks and metrics need no client certificate. Requests that change something need one.
  verify_client: optional

ctl:
  certfile: @CERTIFICATE
  cacert: @AUTHORITY

etcd3:
  hosts: ${{ members @STORE "{address}:2379" }}
  protocol: https
  cert: @CERTIFICATE
  cacert: @AUTHORITY

# Patroni reads this section once. The job @SETUP brings later changes, and the settings of PostgreSQL.
bootstrap:
  initdb: [data-checksums, {encoding: UTF8}, {locale: C.UTF-8}]
  dcs:
    @SETTINGS
    postgresql:
      parameters: @PARAMETERS

postgresql:
  listen: 0.0.0.0:@PORT
  connect_address: ${{ address }}:@PORT
  bin_dir: /usr/lib/postgresql/@MAJOR/bin
  # These check that no confirmed write is lost, and then start the real programs.
  bin_name:
    postgres: @MEMBER/bin/postgres
    pg_ctl: @MEMBER/bin/pg_ctl
    pg_rewind: @MEMBER/bin/pg_rewind
  pre_promote: @MEMBER/run before-promotion
  use_unix_socket: true
  use_pg_rewind: true
  basebackup: {checkpoint: fast}
  authentication:
    superuser: &login
      username: postgres
      sslmode: verify-ca
      sslcert: @CERTIFICATE
      sslkey: @CERTIFICATE
      sslrootcert: @AUTHORITY
    replication: {<<: *login, username: @REPLICATOR}
  parameters:
    unix_socket_directories: /var/run/postgresql
    ssl: "on"
    ssl_cert_file: @CERTIFICATE
    ssl_key_file: @CERTIFICATE
    ssl_ca_file: @AUTHORITY
  # The firewall limits the addresses. The two internal users log in only with a member's certificate.
  pg_hba:
    - local all all peer
    - hostssl replication @REPLICATOR all cert map=members
    - hostssl all postgres,@REPLICATOR all cert map=members
    - host all postgres,@REPLICATOR all reject
    - host all all all scram-sha-256
  pg_ident:
    - members postgres postgres
    - members postgres @REPLICATOR

watchdog: {mode: "off"}
