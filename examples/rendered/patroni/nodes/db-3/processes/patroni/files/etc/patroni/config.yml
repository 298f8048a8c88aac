# Patroni's configuration. The passwords come from the environment.
scope: main
name: db-3

restapi:
  listen: 0.0.0.0:8008
  connect_address: 10.60.1.13:8008
  certfile: /etc/patroni/tls/tls.crt
  keyfile: /etc/patroni/tls/tls.key
  cafile: /etc/patroni/tls/ca.crt
  # Health checks and metrics need no client certificate. Requests that change something need one.
  verify_client: optional

ctl:
  certfile: /etc/patroni/tls/tls.crt
  keyfile: /etc/patroni/tls/tls.key
  cacert: /etc/patroni/tls/ca.crt

etcd3:
  hosts: 10.60.1.11:2379,10.60.1.12:2379,10.60.1.13:2379
  protocol: https
  cert: /etc/patroni/tls/tls.crt
  key: /etc/patroni/tls/tls.key
  cacert: /etc/patroni/tls/ca.crt

# Patroni reads this section once. Later, change these settings with `patronictl edit-config`.
bootstrap:
  initdb: [data-checksums, {encoding: UTF8}, {locale: C.UTF-8}]
  dcs:
    # A failover waits until the leader's lease ends. 20 seconds is the shortest lease that Patroni supports.
    ttl: 20
    loop_wait: 2
    retry_timeout: 9
    # A commit waits for one replica, and only that replica can become the next leader.
    synchronous_mode: true
    # Without a replica, commits wait. Otherwise the leader would confirm writes that only its own disk has.
    synchronous_mode_strict: true
    # Without etcd, the leader stays writable as long as it reaches all replicas.
    failsafe_mode: true
    postgresql:
      use_pg_rewind: true
      parameters:
        # A stuck replica cannot fill the leader's disk. One that is further behind needs `patronictl reinit`.
        max_slot_wal_keep_size: 10GB
        # If the link to the synchronous replica is cut, commits wait this long for another one. The default is a minute.
        wal_sender_timeout: 15s

postgresql:
  listen: 0.0.0.0:5432
  connect_address: 10.60.1.13:5432
  bin_dir: /usr/lib/postgresql/17/bin
  data_dir: /var/lib/postgresql/17/patroni
  use_unix_socket: true
  authentication:
    superuser: {username: postgres, sslmode: verify-ca, sslrootcert: /etc/patroni/tls/ca.crt}
    replication: {username: replicator, sslmode: verify-ca, sslrootcert: /etc/patroni/tls/ca.crt}
  parameters:
    unix_socket_directories: /var/run/postgresql
    ssl: "on"
    ssl_cert_file: /etc/patroni/tls/tls.crt
    ssl_key_file: /etc/patroni/tls/tls.key
  # The firewall limits the addresses.
  pg_hba:
    - local all all peer
    - hostssl replication replicator all scram-sha-256
    - hostssl all all all scram-sha-256

watchdog: {mode: "off"}
