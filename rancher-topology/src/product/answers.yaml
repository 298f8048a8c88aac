# Probe requests and expected responses. Tunnels, proxies and Docker accept connections even if the service is down, so
# an open port proves nothing. No request needs a password or changes anything.
#
#   name      the protocol
#   products  titles of the products that always answer like this on these ports
#   ports     the protocol's usual ports. Unknown images are probed there too, but need not answer
#   ask       the request, with the escapes of `printf %b`; nothing if the server speaks first
#   answer    an extended regular expression for the start of the response. Non-printable bytes appear as dots
#   sources   where the facts come from
#
# To add a protocol, add its row and try it: `cargo test --features root-tests probe::`.

- name: SSH
  ports: [22]
  answer: '^SSH-'
  sources: [RFC 4253 section 4.2]

- name: HTTP
  ports: [80, 81, 2379, 3000, 5000, 5601, 5984, 8000, 8080, 8081, 8086, 8088, 8123, 8500, 8983, 9000, 9090, 9093, 9100, 9200, 15672]
  ask: 'GET / HTTP/1.0\r\n\r\n'
  answer: '^HTTP/1\.[01] '
  sources: [RFC 1945 section 6]

- name: PostgreSQL
  products: [PostgreSQL, Citus, Patroni]
  ports: [5432]
  # SSLRequest: the server reports whether it supports TLS, and does not log a failed login.
  ask: '\0000\0000\0000\0010\0004\0322\0026\0057'
  answer: '^[SN]'
  sources: ['PostgreSQL documentation, "Message Formats", SSLRequest']

- name: MySQL
  products: [MySQL, Galera Cluster]
  ports: [3306]
  # The handshake of protocol 10, or an error packet. The server counts connections that close at this point. It blocks
  # a host after 100 of them (`max_connect_errors`) without a successful login in between.
  answer: '^.\.\.\.(\.[0-9]|\..\.)'
  sources: ['MySQL internals, "Protocol::HandshakeV10" and "ERR_Packet"', 'MySQL reference manual, max_connect_errors']

- name: Redis
  products: [Redis, Redis Sentinel, Redis Cluster]
  ports: [6379, 26379]
  ask: 'PING\r\n'
  answer: '^(\+PONG|-(NOAUTH|NOPERM|DENIED|ERR))'
  sources: ['redis/redis-doc commands/ping.md, docs/management/security']

- name: ZooKeeper
  products: [ZooKeeper]
  ports: [2181]
  # The only command that every version allows. A member without a quorum says that it is not serving requests.
  ask: 'srvr'
  answer: '^(Zookeeper version|srvr is not executed)'
  sources: ['ZooKeeper administrator''s guide, "The Four Letter Words" and 4lw.commands.whitelist']

- name: memcached
  products: [memcached]
  ports: [11211]
  ask: 'version\r\n'
  answer: '^(VERSION|ERROR)'
  sources: [memcached/memcached doc/protocol.txt]

- name: AMQP
  products: [RabbitMQ]
  ports: [5672]
  ask: 'AMQP\0000\0000\0011\0001'
  # A method frame on channel 0, or the version that the server speaks.
  answer: '^(\.\.\.|AMQP)'
  sources: ['AMQP 0-9-1 specification, sections 2.3.5 and 4.2.2']
