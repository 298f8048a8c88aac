# A small shop: a proxy, two applications, a database, and a cache with replicas. All containers run programs of Debian.
# The health checks have a long interval, because the timer that runs them takes CPU time from the tests.
name: shop
network:
  name: rack
  cidr: 10.50.0.0/16
  subnets:
    lan: {cidr: 10.50.1.0/24}
nodes:
  n:
    count: 3
    first-address: {lan: 10.50.1.11}
    os: debian-12
    engine: docker-20.10.24
    interfaces: eth0
    groups: n
security-groups:
  n:
    inbound:
      - {port: 22/tcp, from: 10.50.1.64/28, purpose: administrators}
      - {port: 80/tcp, from: 10.50.1.64/28, purpose: customers}
      - {port: 8080/tcp, from: self, purpose: application}
      - {port: 5432/tcp, from: self, purpose: database}
      - {port: 6379/tcp, from: self, purpose: cache}
services:
  proxy:
    image: lab/servers:1
    placement: n-1
    publish: ["80:80"]
    traffic-to: ["app:8080"]
    health: {probe: {tcp: 80}, interval: 60s}
    command: [haproxy, -db, -f, /etc/haproxy/shop.cfg]
    files:
      - path: /etc/haproxy/shop.cfg
        text: |
          defaults
            mode http
            timeout connect 2s
            timeout check 2s
            timeout client 10s
            timeout server 10s
            option redispatch 1
            retry-on conn-failure empty-response
          frontend shop
            bind :80
            default_backend app
          backend app
            option httpchk GET /health
            default-server inter 1s fastinter 300ms downinter 300ms
            server n-2 10.50.1.12:8080 check fall 3 rise 1
            server n-3 10.50.1.13:8080 check fall 3 rise 1
  app:
    image: lab/servers:1
    placement: [n-2, n-3]
    publish: ["8080:8080"]
    traffic-to: ["db:5432", "cache:6379"]
    health: {probe: {http: {port: 8080, path: /health}}, interval: 60s}
    environment:
      GREETING: hello
      PGHOST: 10.50.1.11
      PGPASSWORD: {secret: DB_PASSWORD}
      CACHE: {node-address: n}
      REDISCLI_AUTH: {secret: CACHE_PASSWORD}
    command:
      - python3
      - -c
      - |
        import http.server, os, select, signal, subprocess, threading
        # The clients stay connected: a new process for each question would take a quarter of a core.
        clients, lock = {}, threading.Lock()
        def ask(question, *client):
            with lock:
                for attempt in range(2):
                    if client not in clients or clients[client].poll() is not None:
                        clients[client] = subprocess.Popen(client, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, bufsize=0)
                    process = clients[client]
                    process.stdin.write(question.encode() + b"\n")
                    if select.select([process.stdout], [], [], 10)[0]:
                        answer = process.stdout.readline().decode().strip()
                        if answer.isalnum(): return answer
                    clients.pop(client).kill()
                raise OSError(question)
        class Shop(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                answer = "well"
                if self.path != "/health":
                    sold = ask("update sold set count = count + 1 returning count;", "/usr/lib/postgresql/15/bin/psql", "-U", "postgres", "-Atq")
                    answer = os.environ["GREETING"] + " " + sold + " " + ask("ping", "redis-cli", "-h", os.environ["CACHE"])
                self.send_response(200)
                self.end_headers()
                self.wfile.write(answer.encode())
        server = http.server.ThreadingHTTPServer(("", 8080), Shop)
        server.daemon_threads = False
        signal.signal(signal.SIGTERM, lambda *_: threading.Thread(target=server.shutdown).start())
        server.serve_forever()
        server.server_close()
  db:
    image: lab/servers:1
    placement: n-1
    publish: ["5432:5432"]
    volumes: ["/srv/db:/data"]
    health: {probe: {tcp: 5432}, interval: 60s}
    environment:
      POSTGRES_PASSWORD: {secret: DB_PASSWORD}
    command:
      - bash
      - -c
      - |
        as() { setpriv --reuid=postgres --regid=postgres --clear-groups "$@"; }
        PATH=$PATH:/usr/lib/postgresql/15/bin
        cd /data && chown postgres . && chmod 700 .
        if [ ! -e PG_VERSION ]; then
            echo "$POSTGRES_PASSWORD" | as tee /tmp/password >/dev/null
            as initdb -D . -A scram-sha-256 --pwfile=/tmp/password || exit
            echo "host all all 0.0.0.0/0 scram-sha-256" >>pg_hba.conf
            echo "create table sold as select 0 as count" | as postgres --single -D . postgres || exit
        fi
        exec setpriv --reuid=postgres --regid=postgres --clear-groups postgres -D . -h 0.0.0.0 -k /tmp -F
  cache:
    image: lab/servers:1
    placement: n
    publish: ["6379:6379"]
    traffic-to: [{to: "cache:6379", scope: other-nodes}]
    volumes: ["/srv/cache:/data"]
    health: {probe: {tcp: 6379}, interval: 60s}
    environment:
      ME: {node-address: n}
      PRIMARY: 10.50.1.11
      REDIS_PASSWORD: {secret: CACHE_PASSWORD}
    command:
      - bash
      - -c
      - |
        if [ "$ME" != "$PRIMARY" ]; then follow=(--replicaof "$PRIMARY" 6379); fi
        exec redis-server --dir /data --appendonly yes --requirepass "$REDIS_PASSWORD" --masterauth "$REDIS_PASSWORD" "${follow[@]}"
