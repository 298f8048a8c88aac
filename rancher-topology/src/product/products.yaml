# The known products. A row has the keys of an entry under `products` in a topology file: see docs/configuration/known-products.md.
#
# To add or correct a product, change its row and run `cargo test -p rancher-topology --lib product`. Rendered firewalls follow the
# ports of a row, so a new port of a released product needs a `feature`.
#
# A port's `idle-timeout` is a little above the longest silence that the server or its clients allow. Servers without a limit have
# 8 hours, which is MySQL's.
#
# Only these rows have the key `recognition`. Lints use it to recognise a product in a service without `product`. Such a
# service gets no defaults.
#
#   as-of      the date of the sources that these facts were last checked against
#   ports      the private ports whose number alone identifies the product. Other programs often use the others (8080)
#   images     images that have the same properties:
#     names        repositories without registry and `library/`. `redis` also matches copies (`registry.example.com/mirror/redis`), unless
#                  another entry has the longer name (`bitnami/redis`)
#     since until  the major versions that the entry applies to
#     tag          a part of the tag that the entry applies to. The first entry that fits applies
#     programs     what `command` runs if it starts this server. Any other program of the image is a client (`pg_dump`, `redis-cli`).
#                  Without `programs`, every command starts the server
#     default      `false` if the image starts something else when there is no `command`
#     volumes      folders that the image declares with VOLUME. Docker mounts a new, empty volume there for each new container
#     data         folders in which the server stores data:
#       folder       the default folder. `{major}` is the major version
#       set-by       options, environment variables and settings that name another folder
#       when unless  words of `command` or `environment` that decide if the server stores anything there
#       holds        what is stored there, if it is only a part of the data
#       refuses      a folder that must not have a volume while the server stores its data in `folder`
#       common       `true` if all containers must serve the same files, so separate folders on each node diverge
#       named-by     NAME=VALUE of the variable that stops the server from storing data under the container's host name
#     listen-everywhere  NAME=VALUE of the variable that makes the server listen on all addresses, if it takes its address from a list of
#                  all members
#     announce     the variable or option with the announced address, if the image has its own
#   latest     the major version that the tag `latest` had on that date; only where versions differ
#   tag-prefix the text before the major version in tags: `pg` in `2.17.2-pg16`
#   upgrade    what to do with data of another major version, if the server does not start with it
#   formats    the servers whose files also change with the second number of a version. `[8, 4]` is the series 8.4:
#     server names   the server, and its images as under `images`
#     alike          ranges of series with the same format
#     through        the versions that an upgrade cannot skip
#     reads          another `server` whose files this one opens: `until` is the last series of that one, and `since` the first of this one
#     converts-with  the variable without which the image keeps the system tables of the old version
#     condition      the state of the data that decides whether another version starts. Without it, no older series starts
#     without-dump   the remedy, if a dump has the format of the files and so converts nothing
#   libraries  the C library of an image, if the order of an index depends on it. The first row that fits applies:
#     names tag since  the images, a part of their tag, and the first release of each major version
#   cannot-save  a script that follows `setup` of `backup` in the container. It succeeds and prints the reason if the server refuses writes
#   kernels    each `major` version that fails on the kernel of an `os`, with the cause, a system to use `instead`, and the words of a workaround
#   votes      present if members need a majority to work:
#     when         words of `command` or `environment`; any one shows that members vote. Default: they always vote
#     peers        ports used only between voting members. Traffic of the service to itself there shows that they vote
#     unless       words that show that members do not vote
#   listens    the settings that control the listen address:
#     set-by       settings with the address. Names such as `LISTEN_ADDRESS` and `--bind` need no entry
#     everywhere   the value for all addresses, if it is not 0.0.0.0
#     unless       words that show that the server listens on all addresses, although `set-by` names one
#   users      the user that an image runs its server as. The first row that fits applies:
#     names tag since  the images as under `images`, a part of their tag, and their first major version with this user
#     starts-as-root   `true` if the start script takes over the data folders as root, and then changes to the user
#     skips-mixed-folders  `true` if that script leaves a folder with other files alone, such as `lost+found` on a new disk
#   logins     words of `command` or `environment` that turn on a login that is made for the internet. The server's
#              `database` ports are then not private
#   engines    the engines of `databases` that are this product
#   without-tls  settings of a client that turn TLS off, each with the setting that turns it on
#
# Matching ignores case and extra whitespace. An option or `NAME=VALUE` must match completely; a plain name matches as a
# prefix. `NAME=!VALUE` matches a setting whose values all differ from `VALUE`.

# --------------------------------------------------------------------------------------------------------- coordination
etcd:
  title: etcd
  ports:
    - {port: 2379, from: [clients, members], private: coordination, title: etcd's client port, purpose: clients}
    - {port: 2380, from: members, private: coordination, title: etcd's peer port, purpose: peers}
    - {port: 2381, from: operators, feature: metrics, private: coordination, title: etcd's metrics, purpose: metrics and health; set --listen-metrics-urls}
  quorum: majority
  replication: {mode: majority}
  sizes: {usual: [3, 5], min: 3, max: 7}
  data: {folder: /var/lib/etcd}
  user: etcd
  announce:
    - {set-by: [--initial-advertise-peer-urls], write: "ETCD_INITIAL_ADVERTISE_PEER_URLS=http://${{ address }}:2380", into: environment, when: [initial-cluster, INITIAL_CLUSTER]}
    - {set-by: [--advertise-client-urls], write: "ETCD_ADVERTISE_CLIENT_URLS=http://${{ address }}:2379", into: environment, to-clients: true, when: [initial-cluster, INITIAL_CLUSTER]}
  peers: {set-by: [initial-cluster, INITIAL_CLUSTER, discovery, config-file, CONFIG_FILE, grpc-proxy start, gateway start], write: 'ETCD_INITIAL_CLUSTER=${{ members SERVICE "{node}=http://{address}:2380" }}', into: environment}
  settings:
    - set-by: [ETCD_NAME, -name]
      write: ETCD_NAME=${{ node }}
      into: environment
      listed-as: VALUE
      without: a member that does not find its name in the list of peers exits
      unless: [discovery, config-file, CONFIG_FILE, grpc-proxy start, gateway start]
    - set-by: &etcd-peer-urls [LISTEN_PEER_URLS, -listen-peer-urls]
      write: ETCD_LISTEN_PEER_URLS=https://0.0.0.0:2380
      into: environment
      without: &etcd-no-peers it listens for peers only on localhost
      when: [PEER_URLS=https, peer-urls=https, peer-urls https, PEER_CERT_FILE, -peer-cert-file, PEER_AUTO_TLS, -peer-auto-tls]
      unless: &etcd-no-member [config-file, CONFIG_FILE, grpc-proxy start, gateway start]
    - {set-by: *etcd-peer-urls, write: "ETCD_LISTEN_PEER_URLS=http://0.0.0.0:2380", into: environment, without: *etcd-no-peers, unless: *etcd-no-member}
    - set-by: &etcd-client-urls [LISTEN_CLIENT_URLS, -listen-client-urls]
      write: ETCD_LISTEN_CLIENT_URLS=https://0.0.0.0:2379
      into: environment
      without: &etcd-no-clients it listens for clients only on localhost
      when: [CLIENT_URLS=https, client-urls=https, client-urls https, ETCD_CERT_FILE, -cert-file, ETCD_AUTO_TLS, -auto-tls]
      unless: *etcd-no-member
    - {set-by: *etcd-client-urls, write: "ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379", into: environment, without: *etcd-no-clients, unless: *etcd-no-member}
    # Unlike other servers, etcd announces localhost with `network: host` too.
    - {set-by: [ADVERTISE_PEER_URLS, -initial-advertise-peer-urls], write: "ETCD_INITIAL_ADVERTISE_PEER_URLS=http://${{ address }}:2380", into: environment, without: it announces localhost to peers, unless: [https, config-file, CONFIG_FILE, grpc-proxy start, gateway start]}
    - {set-by: [ADVERTISE_CLIENT_URLS, -advertise-client-urls], write: "ETCD_ADVERTISE_CLIENT_URLS=http://${{ address }}:2379", into: environment, without: it has no address to announce to clients, unless: [https, config-file, CONFIG_FILE, grpc-proxy start, gateway start]}
  ready:
    not-while: it has no leader
    weak: [/livez, /version, /metrics]
    checks:
      - {port: 2381, path: /health, when: [listen-metrics-urls, LISTEN_METRICS_URLS]}
      - {port: 2379, path: /health, unless: [https://]}
  versions:
    faults: {since: 3.5.0, fixed-in: 3.5.6, loss: a member that is killed under load or during a defragmentation can miss or repeat committed writes}
    program: etcd
    package: etcd-server
    packaged: [{os: debian-12, version: 3.4.23}, {os: debian-13, version: 3.5.16}]
  checked-settings:
    - {set-by: [ETCD_NAME, --name], holds: id}
    - {set-by: initial-cluster, holds: voters}
    - {set-by: initial-cluster-token, holds: shared}
    - {set-by: listen-client-urls, holds: listener}
    - {set-by: listen-peer-urls, holds: listener}
    - {set-by: [cert-file, key-file, trusted-ca-file], holds: file}
  pitfalls:
    - when: [--force-new-cluster, ETCD_FORCE_NEW_CLUSTER=true]
      unless: --force-new-cluster=false
      harm: each start throws the other members out of the cluster
      remedy: "remove it: it is for one start during a recovery"
    - when: [--unsafe-no-fsync, ETCD_UNSAFE_NO_FSYNC=true]
      unless: --unsafe-no-fsync=false
      harm: writes are confirmed before they are on disk, so a power loss destroys them
      remedy: remove it
    - when: quota-backend-bytes
      below: 16777216
      unless: [quota-backend-bytes=0, QUOTA_BACKEND_BYTES=0]
      harm: the value is in bytes, so the first writes exceed it, and the cluster becomes read-only
      remedy: write bytes, such as 8589934592
    - when: election-timeout
      below: 100
      harm: the value is in milliseconds, so the members never stop electing
      remedy: write 1000, or ten times the heartbeat
    - when: [--cert-file, ETCD_CERT_FILE]
      unless: [--trusted-ca-file, ETCD_TRUSTED_CA_FILE, --client-cert-auth, ETCD_CLIENT_CERT_AUTH, --auth-token, ETCD_AUTH_TOKEN]
      harm: TLS alone lets in every client that reaches the port
      remedy: name the authority of your clients, and add `--client-cert-auth`
    - when: ["ENDPOINTS=http://", "--endpoints=http://"]
      with: [--cert-file, ETCD_CERT_FILE, --auto-tls]
      of-clients: true
      harm: the server speaks only TLS
      remedy: write `https://`
    - when: ["ENDPOINTS=https://", "--endpoints=https://"]
      with: ["advertise-client-urls=http://", "ADVERTISE_CLIENT_URLS=http://"]
      of-clients: true
      harm: the server speaks no TLS
      remedy: write `http://`, or give the server a certificate
    - when: ["listen-peer-urls=https://", "LISTEN_PEER_URLS=https://"]
      unless: [--peer-cert-file, ETCD_PEER_CERT_FILE, --peer-auto-tls, ETCD_PEER_AUTO_TLS]
      harm: a member exits if a TLS listener has no certificate
      remedy: name the certificate and the key for peers
    - when: ["listen-client-urls=https://", "LISTEN_CLIENT_URLS=https://"]
      unless: [--cert-file, ETCD_CERT_FILE, --auto-tls, ETCD_AUTO_TLS]
      harm: a member exits if a TLS listener has no certificate
      remedy: name the certificate and the key for clients
  notes:
    - "Quorum: a majority of the members; without it no writes and no linearisable reads."
    - "Data: ${name}.etcd; in the working directory; Debian's package uses /var/lib/etcd/default."
  members:
    needs: [ETCD_NAME, ETCD_ADVERTISE_CLIENT_URLS, ETCD_INITIAL_ADVERTISE_PEER_URLS]
    setup: |
      export ETCDCTL_API=3 ETCDCTL_ENDPOINTS="$ETCD_ADVERTISE_CLIENT_URLS"
      export ETCDCTL_CERT="${ETCD_CERT_FILE-}" ETCDCTL_KEY="${ETCD_KEY_FILE-}" ETCDCTL_CACERT="${ETCD_TRUSTED_CA_FILE-}"
      url=${ETCD_INITIAL_ADVERTISE_PEER_URLS%%:*}://$ADDRESS:${ETCD_INITIAL_ADVERTISE_PEER_URLS##*:}
      # The columns are: id, status, name, peer URL, client URL, is learner.
      members() { rows=$(etcdctl member list) && printf '%s\n' "$rows" | awk -F', ' -v url="$url" -v name="$MEMBER" "$1"; }
      # A member can take a peer for inactive long after its reboot, and then refuses each change (etcd-io/etcd#14523).
      ask_each_voter() {
        for endpoint in "$ETCDCTL_ENDPOINTS" $(members '$6 != "true" && $4 != url { print $5 }'); do
          if ETCDCTL_ENDPOINTS=$endpoint etcdctl "$@"; then return; fi
        done
        return 1
      }
    # etcd 3.4 also lists its members without a majority, so a read comes first.
    list: |
      etcdctl get health >/dev/null
      members '{ split($4, part, /[:\/]+/); print ($6 == "true" ? "learner" : "voter"), ($3 == "" ? "-" : $3), part[2], ($5 != "") }'
    add: |
      id=$(members '$4 == url { print $1 }')
      [ -n "$id" ] || ask_each_voter member add "$MEMBER" --learner --peer-urls "$url" >/dev/null
      members '{ all = all "," ($4 == url ? name : $3 == "" ? $1 : $3) "=" $4 } END { print "ETCD_INITIAL_CLUSTER=" substr(all, 2) }'
      echo ETCD_INITIAL_CLUSTER_STATE=existing
    promote: |
      id=$(members '$4 == url && $6 == "true" { print $1 }')
      [ -z "$id" ] || etcdctl member promote "$id"
    remove: |
      id=$(members '$4 == url { print $1 }')
      [ -z "$id" ] || ask_each_voter member remove "$id"
    add-by-hand: "`etcdctl member add MEMBER --peer-urls https://ADDRESS:2380`, and start it with ETCD_INITIAL_CLUSTER_STATE=existing"
    remove-by-hand: "`etcdctl member remove ID`, with the id that `etcdctl member list` has for ADDRESS"
  sources:
    - etcd-io/etcd Dockerfile and CHANGELOG/README.md
    - kubernetes/kubernetes pull request 114093
    - etcd-io/website content/en/docs/v3.6/op-guide/configuration.md and faq.md
    - bitnami/containers bitnami/etcd/README.md
    - Debian package etcd-server 3.4.23 (etcd.service)
    - etcd-io/website content/en/docs/v3.6/op-guide/monitoring.md
  recognition:
    as-of: 2026-08-20
    images:
      - names: [etcd, coreos/etcd, etcd-development/etcd]
        programs: [etcd]
        data: [{folder: /var/lib/etcd, set-by: [--data-dir, ETCD_DATA_DIR]}]
      - names: [bitnami/etcd, bitnamilegacy/etcd]
        data: [{folder: /bitnami/etcd, set-by: [--data-dir, ETCD_DATA_DIR]}]
    votes: {unless: [grpc-proxy start, gateway start]}
    ports: [2379, 2380]
    users:
      - {names: [bitnami/etcd, bitnamilegacy/etcd], user: "1001:0"}

zookeeper:
  title: ZooKeeper
  ports:
    - {port: 2181, from: clients, private: coordination, title: ZooKeeper's client port, purpose: clients}
    - {port: 2888, from: members, private: coordination, title: ZooKeeper's follower port, purpose: followers to the leader}
    - {port: 3888, from: members, private: coordination, title: ZooKeeper's election port, purpose: leader election}
    - {port: 8080, from: operators, private: management, title: ZooKeeper's admin server, purpose: admin server (on by default)}
    - {port: 7000, from: operators, feature: metrics, private: management, purpose: Prometheus metrics}
  quorum: majority
  replication: {mode: majority}
  sizes: {usual: [3, 5], min: 3}
  data: {folder: /var/lib/zookeeper}
  user: zookeeper
  peers: {set-by: [ZOO_SERVERS, ZOOKEEPER_SERVERS, server., dynamicConfigFile], write: 'ZOO_SERVERS=${{ members SERVICE "server.{index}={address}:2888:3888;2181" " " }}', into: environment}
  settings:
    - {set-by: [ZOO_MY_ID], write: "ZOO_MY_ID=${{ index }}", into: environment, listed-as: server.VALUE, without: every new member takes itself for server 1, when: [ZOO_SERVERS]}
    - {set-by: [quorumListenOnAllIPs], write: ZOO_CFG_EXTRA=quorumListenOnAllIPs=true, into: environment, with-peers: true}
  member-names: [ZOO_SERVERS, ZOOKEEPER_SERVERS]
  ready:
    not-while: it is not part of a quorum
    weak: [ruok, imok]
    checks: {command: "bash -c 'exec 3<>/dev/tcp/127.0.0.1/2181; echo srvr >&3; grep -q ^Mode: <&3'"}
  checked-settings:
    - {set-by: [ZOO_MY_ID, ZOO_SERVER_ID, ZOOKEEPER_SERVER_ID], holds: id}
    - {set-by: [server.], holds: voters}
    - {set-by: [clientPort, ZOO_PORT_NUMBER, ZOOKEEPER_CLIENT_PORT], holds: listener}
    - {set-by: -Xmx, holds: memory}
    - {set-by: [dataDir, dataLogDir], holds: data-folder}
  pitfalls:
    - when: forceSync=no
      harm: writes are confirmed before they are on disk, so a power loss destroys them
      remedy: remove it
    - when: [tickTime, TICK_TIME]
      below: 100
      harm: the value is in milliseconds, so sessions and followers time out at once
      remedy: write 2000
    - when: [initLimit, INIT_LIMIT]
      below: 2
      harm: the value counts ticks, and a follower needs several to load its data
      remedy: write 10
    - when: [ZOO_AUTOPURGE_PURGEINTERVAL=0, purgeInterval=0]
      harm: old snapshots and logs fill the disk
      remedy: write a number of hours, such as 24
    - when: [",server."]
      harm: the image separates the servers at spaces, so it reads them as one entry
      remedy: separate them with spaces
    - when: [ZOO_SERVERS=server.]
      unless: [";", clientPort]
      harm: without a client port in its entry, a member serves no client
      remedy: end each entry with `;2181`
    - when: skipACL=yes
      harm: every client can read and change every node
      remedy: remove it
  notes:
    - "Quorum: a majority of the members; without it sessions are refused."
    - "Data: sample file says /tmp/zookeeper, which is lost at a reboot; the docs use /var/lib/zookeeper."
  unchecked: [the user of Confluent's image]
  members:
    add-by-hand: "`reconfig -add server.ID=ADDRESS:2888:3888;2181` in zkCli.sh with `reconfigEnabled`; without it, restart each member for the new list"
    remove-by-hand: "`reconfig -remove ID` in zkCli.sh with `reconfigEnabled`; without it, restart each member for the new list"
  sources:
    - 31z4/zookeeper-docker Dockerfile and docker-entrypoint.sh
    - docker-library/docs zookeeper/content.md, "Where to store data"
    - ZooKeeper Administrator's Guide, "Clustered (Multi-Server) Setup"
    - apache/zookeeper zookeeper-website/app/pages/_docs/docs/_mdx/admin-ops/administrators-guide/deployment.mdx
    - apache/zookeeper conf/zoo_sample.cfg
    - apache/zookeeper zookeeper-server/src/main/java/org/apache/zookeeper/server/admin/JettyAdminServer.java
  recognition:
    as-of: 2026-02-23
    images:
      - names: [zookeeper]
        programs: [zkServer.sh]
        volumes: [/data, /datalog, /logs]
        data:
          - {folder: /data, set-by: [ZOO_DATA_DIR]}
          - {folder: /datalog, set-by: [ZOO_DATA_LOG_DIR], holds: the transaction log}
        listen-everywhere: ZOO_CFG_EXTRA=quorumListenOnAllIPs=true
      - names: [bitnami/zookeeper, bitnamilegacy/zookeeper]
        data: [{folder: /bitnami/zookeeper, set-by: [ZOO_DATA_DIR]}]
        listen-everywhere: ZOO_LISTEN_ALLIPS_ENABLED=yes
      - names: [confluentinc/cp-zookeeper]
        volumes: [/var/lib/zookeeper/data, /var/lib/zookeeper/log, /etc/zookeeper/secrets]
        data:
          - {folder: /var/lib/zookeeper/data, set-by: [ZOOKEEPER_DATA_DIR]}
          - {folder: /var/lib/zookeeper/log, set-by: [ZOOKEEPER_DATA_LOG_DIR], holds: the transaction log}
        listen-everywhere: ZOOKEEPER_QUORUM_LISTEN_ON_ALL_IPS=true
    votes: {}
    listens:
      set-by: [ZOO_SERVERS, ZOOKEEPER_SERVERS]
      unless: [quorumListenOnAllIPs=true, ZOO_LISTEN_ALLIPS_ENABLED=yes, ZOO_LISTEN_ALLIPS_ENABLED=true, ZOOKEEPER_QUORUM_LISTEN_ON_ALL_IPS=true]
    ports: [2181, 2888, 3888]
    users:
      - {names: [zookeeper], user: "1000:1000", starts-as-root: true}
      - {names: [bitnami/zookeeper, bitnamilegacy/zookeeper], user: "1001:0"}
      - {names: [confluentinc/cp-zookeeper], user: "1000:1000", since: 6}

consul:
  title: Consul
  roles: [server, client]
  ports:
    - {port: 8300, role: server, from: members, private: coordination, title: Consul's servers, purpose: server RPC}
    - {port: 8301, from: members, private: coordination, title: Consul's gossip, purpose: gossip in the datacentre}
    - {port: 8301/udp, from: members, private: coordination, title: Consul's gossip, purpose: gossip in the datacentre}
    - {port: 8302, role: server, from: server, private: coordination, title: Consul's gossip between datacentres, purpose: gossip between datacentres}
    - {port: 8302/udp, role: server, from: server, private: coordination, title: Consul's gossip between datacentres, purpose: gossip between datacentres}
    - {port: 8500, from: clients, private: coordination, purpose: HTTP API and UI; loopback by default, idle-timeout: 11m}
    - {port: 8501, from: clients, feature: tls, private: coordination, title: Consul's API, purpose: HTTPS API, idle-timeout: 11m}
    - {port: 8502, from: clients, feature: grpc, private: coordination, title: Consul's API, purpose: gRPC}
    - {port: 8503, from: [clients, members], purpose: gRPC with TLS}
    - {port: 8600, from: clients, purpose: DNS; loopback by default}
    - {port: 8600/udp, from: clients, private: coordination, title: Consul's DNS, purpose: DNS; loopback by default}
    - {port: 21000-21255, from: members, feature: service-mesh, purpose: sidecar proxies}
  quorum: majority
  voters: server
  replication: {mode: majority, role: server}
  sizes: {usual: [3, 5], min: 3}
  data: {folder: /opt/consul, role: server}
  user: consul
  announce:
    - {set-by: [-advertise, advertise_addr], write: "-advertise=${{ address }}", into: command, automatic: true, when: [retry-join, retry_join, -join, start_join]}
  peers: {set-by: [retry-join, retry_join, -join, start_join, -dev], write: 'CONSUL_LOCAL_CONFIG={"retry_join": [${{ members SERVICE ''"{address}"'' }}]}', into: environment}
  settings:
    - {set-by: [agent], write: agent, into: command, without: the image starts a server for development}
    - {set-by: [-server, '"server":true', server=true, -dev], write: -server, into: command, role: server, without: the agent is a client}
    - {set-by: [bootstrap, -dev], write: -bootstrap-expect=COUNT, into: command, role: server, without: new servers elect no leader}
    - {set-by: [-node, node_name], write: "-node=${{ node }}", into: command, with-peers: true}
    - {set-by: [-client, client_addr, CONSUL_CLIENT_INTERFACE], write: -client=0.0.0.0, into: command, with-peers: true}
  member-names: [-retry-join, -join]
  ready:
    not-while: it knows no leader
    weak: [/status/leader, /status/peers, /agent/self, consul members, consul info]
    checks:
      - {command: "wget -qO- http://127.0.0.1:8500/v1/status/leader | grep -q :", container: true, unless: [CONSUL_AGENT_MODE, CONSUL_RETRY_JOIN]}
      - {command: "curl -fsS http://127.0.0.1:8500/v1/status/leader | grep -q :"}
  checked-settings:
    - {set-by: [-node, node_name], holds: id}
    - {set-by: bootstrap-expect, holds: founders, role: server}
    - {set-by: -encrypt, holds: shared}
  role-requirements: {role: client, requires: server}
  notes:
    - "Quorum: a majority of the servers."
    - "Sizes: servers; one client on each host."
    - "Data: the folder of HashiCorp's package; -data-dir is mandatory outside dev mode."
  unchecked: [the user of the package, the idle timeout, the announced address]
  members:
    add-by-hand: "`consul join ADDRESS`"
    remove-by-hand: "`consul operator raft remove-peer -address=ADDRESS:8300`"
  sources:
    - hashicorp/docker-consul 0.X/Dockerfile and 0.X/docker-entrypoint.sh
    - hashicorp/consul .release/linux/package/etc/consul.d/consul.hcl
    - hashicorp/web-unified-docs consul reference/architecture/ports.mdx
    - hashicorp/consul website/content/docs/architecture/consensus.mdx
    - https://developer.hashicorp.com/consul/commands/agent
    - voxpupuli/puppet-consul#100 (error without -data-dir)
  recognition:
    as-of: 2026-08-20
    images:
      - names: [consul, hashicorp/consul, hashicorp/consul-enterprise]
        programs: [agent]
        volumes: [/consul/data]
        data: [{folder: /consul/data, set-by: [-data-dir, '"data_dir"'], unless: [-dev]}]
        default: false
      - names: [bitnami/consul, bitnamilegacy/consul]
        data: [{folder: /bitnami/consul}]
    votes:
      when: [-server, -bootstrap-expect, '"server":true', '"bootstrap_expect"', CONSUL_BOOTSTRAP_EXPECT, CONSUL_AGENT_MODE=server]
      peers: [8300]
      unless: [-dev]
    listens: {set-by: [-client, client_addr]}
    ports: [8300, 8301, 8301/udp, 8302, 8302/udp, 8500]
    users:
      - {names: [bitnami/consul, bitnamilegacy/consul], user: "1001:0"}

nomad:
  title: Nomad
  roles: [server, client]
  ports:
    - {port: 4646, from: [clients, client], private: management, title: Nomad's API, purpose: API and UI; migration of ephemeral disks, idle-timeout: 11m}
    - {port: 4647, role: server, from: members, private: coordination, title: Nomad's servers}
    - {port: 4648, role: server, from: server, private: coordination, title: Nomad's gossip}
    - {port: 4648/udp, role: server, from: server, private: coordination, title: Nomad's gossip}
    - {port: 20000-32000, role: client, from: [clients, client], feature: dynamic-ports, purpose: ports of tasks}
    - {port: 20000-32000/udp, role: client, from: [clients, client], feature: dynamic-ports, purpose: ports of tasks}
  quorum: majority
  voters: server
  replication: {mode: majority, role: server}
  sizes: {usual: [3, 5], min: 3, max: 7}
  data: {folder: /opt/nomad/data, role: server}
  announce:
    - {set-by: [advertise], write: "advertise { http = \"${{ address }}\" rpc = \"${{ address }}\" serf = \"${{ address }}\" }", into: file, when: [retry-join, retry_join, -join, -servers]}
  peers:
    set-by: [retry-join, retry_join, -join, start_join, consul, servers, -client, -dev, -dev-connect]
    write: 'server { server_join { retry_join = [${{ members SERVICE ''"{address}"'' }}] } }'
    into: file
    path: &nomad-file /etc/nomad.d/cluster.hcl
    role: server
  settings:
    - {set-by: [agent], write: agent, into: command, without: the image only prints its help}
    - {set-by: [-server, enabled=true, '"enabled":true', -dev, -dev-connect], write: -server, into: command, role: server, without: the agent is no server}
    - {set-by: [bootstrap, -dev, -dev-connect], write: -bootstrap-expect=COUNT, into: command, role: server, without: new servers elect no leader}
    - {set-by: [-data-dir, data_dir, -dev, -dev-connect], write: -data-dir=/opt/nomad/data, into: command, role: server, without: it exits without a data folder}
    - {set-by: [advertise], write: "advertise { http = \"${{ address }}\" rpc = \"${{ address }}\" serf = \"${{ address }}\" }", into: file, path: *nomad-file, with-peers: true}
    - {set-by: [-config=/etc/nomad.d], write: -config=/etc/nomad.d, into: command, with-peers: true}
  member-names: [-retry-join, -join, -servers]
  unchecked: [the idle timeout, the announced address]
  members:
    add-by-hand: "`nomad server join ADDRESS`"
    remove-by-hand: "`nomad operator raft remove-peer -peer-id=ID`, with the id that `nomad operator raft list-peers` has for ADDRESS"
  checked-settings:
    - {set-by: -node, holds: id, role: server}
    - {set-by: bootstrap-expect, holds: founders, role: server}
    - {set-by: -encrypt, holds: shared, role: server}
  sources:
    - hashicorp/web-unified-docs nomad requirements and consensus
    - hashicorp/nomad website/content/docs/install/production/requirements.mdx
    - hashicorp/nomad .release/linux/package/etc/nomad.d/nomad.hcl
    - hashicorp/nomad scripts/docker-entrypoint.sh
    - hashicorp/nomad#17631 (4646 between clients)
  recognition:
    as-of: 2026-08-20
    images:
      - {names: [hashicorp/nomad], programs: [agent]}
    votes: {when: [-server, -bootstrap-expect], unless: [-dev, -dev-connect]}
    ports: [4646, 4647, 4648, 4648/udp]

vault:
  title: Vault
  ports:
    - {port: 8200, from: [clients, members], purpose: API; members join here}
    - {port: 8201, from: members, private: coordination, title: Vault's cluster port, purpose: Raft and request forwarding}
  quorum: majority
  replication: {mode: majority}
  sizes: {usual: [3, 5], min: 3}
  data: {folder: /opt/vault/data}
  user: vault
  announce:
    - {set-by: [cluster_addr], write: "VAULT_CLUSTER_ADDR=https://${{ address }}:8201", into: environment, when: [raft, consul], unless: [-dev, VAULT_CLUSTER_INTERFACE]}
  settings:
    - {set-by: [server], write: server, into: command, without: "the image starts a server for development, with its data in memory"}
    - set-by: [storage, backend, -dev, -dev-tls]
      write: 'storage "raft" { path = "/vault/file" ${{ members SERVICE ''retry_join { leader_api_addr = "https://{address}:8200" }'' " " }} }'
      into: file
      without: it exits without a storage
    - {set-by: [listener, -dev, -dev-tls], write: 'listener "tcp" { address = "0.0.0.0:8200" tls_cert_file = "CERTIFICATE" tls_key_file = "KEY" }', into: file, without: it has no port}
  ready:
    not-while: it is sealed
    required: true
    weak: [/sys/seal-status, /sys/init, sealedcode=2, /ui]
    checks:
      - port: 8200
        path: &vault-health "/v1/sys/health?standbyok=true&perfstandbyok=true&uninitcode=200"
        when: [tls_disable=true, tls_disable=1, 'tls_disable="true"', 'tls_disable="1"', '"tls_disable":true', '"tls_disable":1']
      - {port: 8200, path: *vault-health, tls: true, unless: [-dev, -dev-tls]}
  restart-warning: "without auto-unseal, it restarts sealed: unseal each member before the next one restarts"
  checked-settings:
    - {set-by: [node_id, RAFT_NODE_ID], holds: id}
  notes:
    - HashiCorp Vault (integrated storage).
    - "Quorum: a majority of the voters; without it nothing is served."
    - "Sizes: five recommended."
    - "Data: the folder of HashiCorp's package; path of the raft storage has no default."
  unchecked: [the user of the package]
  members:
    add-by-hand: "`vault operator raft join LEADER-URL` on MEMBER, and unseal it"
    remove-by-hand: "`vault operator raft remove-peer ID`, with the id that `vault operator raft list-peers` has for ADDRESS"
  sources:
    - hashicorp/vault Dockerfile and .release/docker/docker-entrypoint.sh
    - hashicorp/vault .release/linux/package/etc/vault.d/vault.hcl
    - hashicorp/vault website/content/api-docs/system/health.mdx
    - hashicorp/web-unified-docs vault internals/integrated-storage.mdx and internals/ports
    - https://developer.hashicorp.com/vault/docs/internals/ports
    - https://developer.hashicorp.com/vault/docs/configuration/storage/raft
  recognition:
    as-of: 2026-08-20
    images:
      - names: [vault, hashicorp/vault, hashicorp/vault-enterprise]
        programs: [server]
        volumes: [/vault/logs, /vault/file]
        data: [{folder: /vault/file, set-by: ['"path"', VAULT_RAFT_PATH], when: ['"file"', raft], unless: [-dev, -dev-tls]}]
        default: false
    votes: {when: [raft], unless: [-dev, -dev-tls]}

redis-sentinel:
  title: Redis Sentinel
  database: true
  roles: [redis, sentinel]
  ports:
    - {port: 6379, role: redis, from: [clients, members], private: database, purpose: data and replication, idle-timeout: 8h}
    - {port: 26379, role: sentinel, from: [clients, sentinel], private: coordination, purpose: sentinels, idle-timeout: 8h}
  quorum: majority
  voters: sentinel
  active-passive-roles: redis
  replication:
    - {mode: asynchronous, role: redis, when: [get-master-addr-by-name, replicaof $member]}
    - mode: asynchronous
      role: redis
      when: [replicaof, slaveof]
      can-lead-empty: true
      because: "it replicates asynchronously, and a server that starts as the master with an empty volume erases its replicas"
      setting: "the master at each first start by asking the other members, as the manual's recipe for Sentinel does"
    - {mode: asynchronous, role: redis, can-lead-empty: true}
  sizes: {usual: [3, 5], min: 3}
  data: {folder: /var/lib/redis, role: redis}
  user: redis
  announce:
    - {set-by: [announce-ip], write: "sentinel announce-ip ${{ address }}", into: file, role: sentinel, to-clients: true}
  sysctls: {name: vm.overcommit_memory, value: 1, role: redis}
  files:
    - {role: sentinel, must-be: writable, set-by: [redis-sentinel, valkey-sentinel, redis-server, valkey-server], path: [/etc/redis/sentinel.conf, /etc/valkey/sentinel.conf]}
  ready:
    not-while: it loads its data or has no link to its master
    weak: [ping, PING, PONG]
    role: redis
    checks:
      command: "redis-cli info | tr -d '\\r' | grep -cxE 'loading:0|role:master|master_link_status:up' | grep -qx 2"
      unless: [requirepass, REDIS_PASSWORD, aclfile, tls-port, valkey-server]
  active:
    port: 6379
    command: '[ -z "$REDIS_PASSWORD" ] || export REDISCLI_AUTH="$REDIS_PASSWORD"; { redis-cli role || valkey-cli role; } | grep -qx master'
  checked-settings:
    - {set-by: sentinel myid, holds: id, role: sentinel}
    - {set-by: [sentinel monitor, sentinel auth-pass, sentinel down-after-milliseconds, sentinel failover-timeout, sentinel parallel-syncs], holds: shared, in-clients: [REDIS_MASTER_NAME, SENTINEL_MASTER, SENTINEL_MASTER_NAME], role: sentinel}
    - {set-by: sentinel monitor, word: 4, holds: required, role: sentinel}
    - {set-by: REDIS_SENTINEL_QUORUM, holds: required, role: sentinel}
    - {set-by: [min-replicas-to-write, min-slaves-to-write], holds: required-others, role: redis}
    - {set-by: port, holds: listener}
    - {set-by: bind, holds: listener}
    - {set-by: maxmemory, holds: memory}
    - {set-by: [tls-cert-file, tls-key-file], holds: file}
    - {set-by: dir, holds: data-folder, role: redis}
  pitfalls:
    - when: daemonize yes
      unless: [supervised, pidfile]
      harm: the first process exits, which ends the container
      remedy: write `daemonize no`
    - when: requirepass
      unless: [masterauth, primaryauth, aclfile]
      role: redis
      in-cluster: true
      harm: a replica cannot log in to its master
      remedy: add `masterauth` with the same password, on all servers
    - when: [replica-priority, slave-priority]
      below: 1
      role: redis
      harm: no replica with this setting is ever promoted
      remedy: remove it
    - when: [rename-command CONFIG, rename-command REPLICAOF, rename-command SLAVEOF, rename-command INFO]
      role: redis
      harm: Sentinel needs this command for a failover
      remedy: restrict your clients with an ACL instead
    - when: 'save ""'
      unless: [appendonly yes]
      role: redis
      harm: a master that restarts is empty, and its replicas copy that
      remedy: write `appendonly yes`
    - when: sentinel down-after-milliseconds
      word: 2
      below: 100
      role: sentinel
      harm: the value is in milliseconds, so a healthy master counts as down
      remedy: write 5000 or more
    - when: sentinel failover-timeout
      word: 2
      below: 1000
      role: sentinel
      harm: the value is in milliseconds, so each failover is aborted
      remedy: write 60000
    - when: [" 127.0.0.1 6379", " localhost 6379"]
      with: sentinel monitor
      role: sentinel
      in-cluster: true
      harm: each Sentinel watches its own node, and sends clients to themselves
      remedy: write the address of the master's node
    - when: sentinel monitor
      with: requirepass
      unless: [auth-pass]
      role: sentinel
      harm: Sentinel cannot log in to Redis, so it takes every server for failed
      remedy: add `sentinel auth-pass NAME PASSWORD`
  notes:
    - "Quorum: a majority of the sentinels; setting `quorum` only decides that the master is down; the failover itself needs a majority."
    - "Announce: a replica needs no replica-announce-ip if it publishes its port under the same number."
    - "Sizes: sentinels on separate hosts; one master with one or more replicas."
  members:
    remove-by-hand: "`SENTINEL RESET *` on each other sentinel, 30 seconds apart"
  sources:
    - redis/redis-doc docs/management/sentinel.md
    - firewalld/firewalld config/services/redis.xml, redis-sentinel.xml
    - Debian package redis-server 7.0.15 (redis.conf)
    - redis/redis-doc docs/management/admin.md
  recognition:
    as-of: 2026-08-20
    images:
      - {names: [redis, valkey/valkey, valkey, redis/redis-stack-server], programs: [redis-sentinel, valkey-sentinel, --sentinel], default: false}
      - {names: [redis-sentinel, valkey-sentinel]}
      - {names: [bitnami/redis-sentinel, bitnamilegacy/redis-sentinel], announce: "REDIS_SENTINEL_ANNOUNCE_IP=${{ address }}"}
    votes: {}
    ports: [26379]
    users:
      - {names: [redis], user: "999:999", starts-as-root: true}

rke2:
  title: RKE2
  roles: [server, agent]
  ports:
    - {port: 6443, role: server, from: [members, clients], purpose: Kubernetes API, idle-timeout: 1h}
    - {port: 9345, role: server, from: members, private: coordination, title: RKE2's supervisor, purpose: supervisor; joining and tunnels}
    - {port: 2379, role: server, from: server, private: coordination, purpose: etcd clients}
    - {port: 2380, role: server, from: server, private: coordination, purpose: etcd peers}
    - {port: 2381, role: server, from: operators, feature: metrics, private: coordination, purpose: etcd metrics; on node addresses only with etcd-expose-metrics}
    - {port: 10250, from: members, private: management, purpose: kubelet (metrics)}
    - {port: 8472/udp, from: members, private: coordination, purpose: VXLAN of Canal (default) or Cilium}
    - {port: 9099, from: members, private: coordination, purpose: Canal or Calico health}
    - {port: 51820-51821/udp, from: members, feature: wireguard, purpose: WireGuard IPv4 and IPv6}
    - {port: 4240, from: members, feature: cilium, purpose: Cilium health}
    - {port: 51871/udp, from: members, feature: cilium-wireguard, purpose: Cilium WireGuard}
    - {port: 179, from: members, feature: calico, private: coordination, purpose: BGP}
    - {port: 4789/udp, from: members, feature: [calico, flannel], private: coordination, purpose: VXLAN}
    - {port: 5473, from: members, feature: calico, private: coordination, purpose: Calico Typha}
    - {port: 9098, from: members, feature: calico, purpose: Calico Typha health}
    - {port: 5001, from: members, feature: embedded-registry, private: coordination, purpose: embedded registry mirror (peer to peer)}
    - {port: 80, from: clients, purpose: ingress controller}
    - {port: 443, from: clients, purpose: ingress controller}
    - {port: 30000-32767, from: clients, feature: node-ports, purpose: NodePort services}
  quorum: majority
  voters: server
  replication: {mode: majority, role: server}
  sizes: {usual: [3, 5], min: 3}
  data: {folder: /var/lib/rancher/rke2, role: server}
  notes:
    - "Quorum: a majority of the servers (etcd); with an external datastore the quorum is the datastore's."
    - "Sizes: servers; agents any number."
  unchecked: [the idle timeout]
  sources:
    - rancher/rke2-docs docs/install/requirements.md and ha.md
    - rancher/rke2-docs docs/install/registry_mirror.md
  recognition:
    as-of: 2026-08-20
    images:
      - {names: [rke2, rke2-server], programs: [server]}
    votes: {unless: [datastore-endpoint, DATASTORE_ENDPOINT]}
    ports: [9345]

k3s:
  title: K3s
  roles: [server, agent]
  ports:
    - {port: 6443, role: server, from: [members, clients], purpose: Kubernetes API and supervisor, idle-timeout: 1h}
    - {port: 2379-2380, role: server, from: server, private: management, purpose: etcd}
    - {port: 8472/udp, from: members, private: management, purpose: flannel VXLAN (default backend)}
    - {port: 51820/udp, from: members, feature: wireguard, purpose: flannel WireGuard IPv4}
    - {port: 51821/udp, from: members, feature: wireguard, purpose: flannel WireGuard IPv6}
    - {port: 10250, from: members, private: management, purpose: kubelet metrics}
    - {port: 5001, from: members, feature: embedded-registry, private: management, purpose: embedded registry mirror (peer to peer)}
    - {port: 80, from: clients, purpose: Traefik through ServiceLB}
    - {port: 443, from: clients, purpose: Traefik through ServiceLB}
    - {port: 30000-32767, from: clients, feature: node-ports, purpose: NodePort services}
  quorum: majority
  voters: server
  replication: {mode: majority, role: server}
  sizes: {usual: [3, 5], min: 3}
  data: {folder: /var/lib/rancher/k3s, role: server}
  notes:
    - "Quorum: a majority of the servers (embedded etcd); none among servers with an external SQL datastore."
    - "Sizes: two servers are enough with an external datastore."
  unchecked: [the idle timeout]
  sources:
    - k3s-io/k3s package/Dockerfile
    - k3s-io/docs docs/datastore/ha-embedded.md and ha.md
    - k3s-io/docs docs/installation/requirements.md
  recognition:
    as-of: 2026-08-20
    images:
      - names: [rancher/k3s, k3s]
        programs: [server]
        volumes: [/var/lib/rancher/k3s, /var/lib/kubelet, /var/lib/cni, /var/log]
        data: [{folder: /var/lib/rancher/k3s, set-by: [--data-dir, -d, K3S_DATA_DIR]}]
        default: false
    votes: {when: [--cluster-init, --server, K3S_URL, K3S_CLUSTER_INIT], unless: [datastore-endpoint, DATASTORE_ENDPOINT]}

kubernetes:
  title: Kubernetes
  roles: [control-plane, worker]
  ports:
    - {port: 6443, role: control-plane, from: [members, clients], purpose: API server, idle-timeout: 1h}
    - {port: 2379-2380, role: control-plane, from: control-plane, private: coordination, purpose: etcd clients (API servers) and peers}
    - {port: 10250, from: control-plane, private: management, title: the kubelet, purpose: kubelet API}
    - {port: 10259, role: control-plane, from: local, private: coordination, title: Kubernetes' scheduler, purpose: scheduler}
    - {port: 10257, role: control-plane, from: local, private: coordination, title: Kubernetes' controller manager, purpose: controller manager}
    - {port: 10256, role: worker, from: operators, private: coordination, purpose: kube-proxy health}
    - {port: 30000-32767, role: worker, from: clients, feature: node-ports, purpose: NodePort services}
    - {port: 30000-32767/udp, role: worker, from: clients, feature: node-ports, purpose: NodePort services}
    - {port: 8472/udp, from: members, feature: vxlan, private: coordination, title: the pods' network}
  quorum: majority
  voters: control-plane
  replication: {mode: majority, role: control-plane}
  sizes: {usual: [3, 5], min: 3}
  data: {folder: /var/lib/etcd, role: control-plane}
  sysctls: {name: net.ipv4.ip_forward, value: 1}
  notes:
    - Kubernetes (upstream, kubeadm).
    - "Quorum: a majority of the etcd members; without it the API is dead; running pods go on."
    - "Sizes: control plane with stacked etcd."
  unchecked: [the idle timeout]
  sources:
    - kubernetes/website content/en/docs/reference/networking/ports-and-protocols.md
    - kubernetes/kubernetes cmd/kubeadm/app/apis/kubeadm/v1beta3/defaults.go
    - kubernetes/website content/en/docs/setup/production-environment/container-runtimes.md
  recognition:
    as-of: 2026-08-20
    ports: [10250, 10257, 10259, 8472/udp]

docker:
  title: Docker
  ports:
    - {port: 2375, from: clients, feature: plain, private: management, title: Docker without TLS}
    - {port: 2376, from: clients, private: management, title: Docker or Swarm}
  notes:
    - "Ports: the daemon listens only on a Unix socket until you configure remote access."
  sources:
    - docker/docs content/manuals/engine/daemon/remote-access.md
    - docker/docs content/manuals/engine/swarm/swarm-tutorial/_index.md
    - docker-library/docs docker/content.md
  recognition:
    as-of: 2026-08-20
    ports: [2375, 2376]

docker-swarm:
  title: Docker Swarm
  roles: [manager, worker]
  ports:
    - {port: 2377, role: manager, from: [manager, worker], private: coordination, title: Swarm's managers, purpose: cluster management and joining}
    - {port: 7946, from: members, private: coordination, title: Swarm's gossip, purpose: node discovery (gossip)}
    - {port: 7946/udp, from: members, private: coordination, title: Swarm's gossip, purpose: node discovery (gossip)}
    - {port: 4789/udp, from: members, private: coordination, title: the containers' overlay network, purpose: overlay networks (VXLAN)}
    - {port: esp, from: members, feature: encryption, purpose: ESP of encrypted overlay networks}
  quorum: majority
  voters: manager
  replication: {mode: majority, role: manager}
  sizes: {usual: [3, 5, 7], min: 3}
  data: {folder: /var/lib/docker/swarm, role: manager}
  notes:
    - "Quorum: a majority of the managers; without it services run on but nothing can be changed."
    - "Sizes: managers; spread over three zones; workers any number."
  members:
    add-by-hand: "on MEMBER, the command that `docker swarm join-token manager` prints"
    remove-by-hand: "`docker node demote MEMBER`, and `docker node rm MEMBER`"
  sources:
    - docker/docs content/manuals/engine/swarm/swarm-tutorial/_index.md
    - docker/docs content/manuals/engine/swarm/admin_guide.md
    - firewalld/firewalld config/services/docker-swarm.xml
  recognition:
    as-of: 2026-08-20
    ports: [2377, 7946, 7946/udp, 4789/udp]

rancher:
  title: Rancher 2.x
  ports:
    - {port: 80, from: clients, purpose: redirect to 443 and ACME challenges}
    - {port: 443, from: clients, purpose: UI and API; agents of downstream clusters, idle-timeout: 30m}
  sizes: {usual: [3], min: 2}
  notes:
    - Rancher 2.x (on RKE2 or K3s).
    - "Quorum: state lives in the cluster below it (etcd majority there)."
    - "Sizes: replicas of the chart."
    - "Data: kubernetes API of the local cluster. A single container has that cluster in /var/lib/rancher."
  unchecked: [the idle timeout]
  sources:
    - rancher/rancher-docs docs/getting-started/installation-and-upgrade/installation-requirements/port-requirements.md
    - rancher/rancher chart/values.yaml
    - rancher/rancher-docs docs/reference-guides/single-node-rancher-in-docker/advanced-options.md, "Persistent Data"
  recognition:
    as-of: 2026-12-25
    images:
      - {names: [rancher/rancher], volumes: [/var/lib/rancher], data: [{folder: /var/lib/rancher}]}

rancher-server:
  title: Rancher 1.x
  ports:
    - {port: 8080, from: clients, purpose: UI and API; agents}
    - {port: 9345, from: members, feature: high-availability, when: [--advertise-address, CATTLE_CLUSTER_ADVERTISE_ADDRESS], private: coordination, title: Rancher's servers, purpose: between the servers of 1.2 to 1.6}
  notes:
    - "Data: a MySQL server in the container, unless the settings name an external database."
    - The key `rancher-1` describes a highly available cluster of 1.0 or 1.1.
  sources:
    - rancher/rancher server/Dockerfile
  recognition:
    as-of: 2026-12-25
    images:
      - names: [rancher/server]
        programs: [s6-svscan, entry]
        volumes: [/var/lib/mysql, /var/lib/cattle]
        data: [{folder: /var/lib/mysql, unless: [--db-host, CATTLE_DB_CATTLE_MYSQL_HOST, CATTLE_HA_]}]

mesos:
  title: Apache Mesos
  roles: [master, agent]
  ports:
    - {port: 5050, role: master, from: [master, agent, clients, operators], private: management, purpose: master API and UI}
    - {port: 5051, role: agent, from: [master, operators], private: management, purpose: agent API}
  quorum: majority
  voters: master
  sizes: {usual: [3, 5], min: 3}
  data: {folder: /var/lib/mesos/master, role: master}
  checked-settings:
    - {set-by: [--quorum, MESOS_QUORUM], holds: founders, role: master}
  notes:
    - "Quorum: a majority of the masters; flag --quorum must be more than half of the masters; leader elected through ZooKeeper."
    - "Sizes: masters."
    - "Data: example of the docs; --work_dir is mandatory."
  sources:
    - apache/mesos docs/configuration/master-and-agent.md
    - apache/mesos docs/configuration/master.md
    - apache/mesos docs/high-availability.md

marathon:
  title: Marathon
  ports:
    - {port: 8080, from: [clients, members], private: management, purpose: UI and API; other instances forward to the leader}
    - {port: 8443, from: [clients, members], feature: tls, purpose: the same with TLS}
  active-passive: true
  sizes: {usual: [2, 3], min: 2}
  notes:
    - Marathon (archived 2021).
    - "Quorum: leader elected through ZooKeeper; one instance alive is enough."
    - "Data: ZooKeeper."
  sources:
    - d2iq-archive/marathon docs/docs/command-line-flags.md
    - d2iq-archive/marathon docs/docs/high-availability.md

# -------------------------------------------------------------------------------------------------------- SQL databases
postgresql:
  title: PostgreSQL
  database: true
  ports:
    - {port: 5432, from: [clients, members], private: database, idle-timeout: 8h}
    - {port: 8008, from: [members, operators], feature: patroni, private: management, title: Patroni}
  data: {folder: /var/lib/postgresql}
  user: postgres:postgres
  # Parallel queries fail with less. Source: docker-library/docs, postgres/content.md, "Caveats".
  shm-size: 256m
  files: {set-by: ssl_key_file, must-be: private}
  initial-secrets: [POSTGRES_PASSWORD, POSTGRESQL_PASSWORD, POSTGRESQL_POSTGRES_PASSWORD]
  # The image asks for no password on its socket and on 127.0.0.1. `\password` sends only a hash, so no log has the value.
  passwords: &postgresql-passwords
    setup: |
      export PGUSER="${POSTGRESQL_USERNAME:-${POSTGRES_USER:-postgres}}" PGDATABASE=postgres PGPASSWORD="$PASSWORD"
      [ ! -r "${POSTGRES_USER_FILE-}" ] || PGUSER=$(cat "$POSTGRES_USER_FILE")
      [ "$VARIABLE" != POSTGRESQL_POSTGRES_PASSWORD ] || PGUSER=postgres
      set -- /var/run/postgresql/.s.PGSQL.*[0-9]
      if [ "$#" = 1 ] && [ -S "$1" ]; then export PGPORT="${1##*.}"; fi
      sql() { psql -wXAtq -v ON_ERROR_STOP=1 -h "$ADDRESS" -c "$1"; }
    login: sql 'select 1'
    change: printf '%s\n' "$NEW_PASSWORD" "$NEW_PASSWORD" | sql '\password'
  ready:
    not-while: it starts or recovers
    # While the image initialises a server, that server has only a Unix socket.
    checks: [{container: true, command: pg_isready -h 127.0.0.1}, {command: pg_isready}]
  active:
    port: 5432
    when: [primary_conninfo, pg_basebackup, REPLICATION_MODE, REPMGR_]
    command: 'set -- -d postgres -wXAtc "select not pg_is_in_recovery()"; { psql -U "${POSTGRES_USER:-postgres}" "$@" || runuser -u postgres -- psql "$@"; } | grep -qx t'
  unchecked: [initial-secrets]
  # The dump is a script for psql. It loads each database under another name, and exchanges all names in its last transaction.
  # Roles that exist keep their passwords. The facts are the rows of each table.
  backup: &postgresql-backup
    unless: [waldir, timescale]
    setup: |
      export PGUSER="${POSTGRES_USER:-postgres}" PGDATABASE=postgres
      [ ! -r "${POSTGRES_USER_FILE-}" ] || PGUSER=$(cat "$POSTGRES_USER_FILE")
      [ ! -r "${POSTGRES_PASSWORD_FILE-}" ] || POSTGRES_PASSWORD=$(cat "$POSTGRES_PASSWORD_FILE")
      export PGPASSWORD="${POSTGRESQL_POSTGRES_PASSWORD:-${POSTGRES_PASSWORD:-${POSTGRESQL_PASSWORD-}}}"
      set -- /var/run/postgresql/.s.PGSQL.*[0-9]
      if [ "$#" = 1 ] && [ -S "$1" ]; then export PGPORT="${1##*.}"; fi
      real_port=${PGPORT-}
      [ -z "${SCRATCH_FOLDER-}" ] || export PGHOST="$SCRATCH_FOLDER" PGPORT=5432
      sql() { psql -wXAtq -v ON_ERROR_STOP=1 "$@"; }
      roles() {
        roles=$(pg_dumpall -w --roles-only)
        printf '%s\n' '\connect template1' '\set ON_ERROR_STOP off' "$roles" '\set ON_ERROR_STOP on' |
          sed -e '/^CREATE ROLE /s/;$/\\;/' -e "/^ALTER ROLE .* WITH .*;$/ { p; s/ PASSWORD '[^']*'//; }"
      }
      exchange() { # an array of NAMES, and one of the databases that get them
        printf '%s\n' "do \$\$ declare names text[] := $1; sources text[] := $2; aside name; begin
          for number in 1..cardinality(names) loop
            aside := 'before-restore-' || to_char(now(), 'YYYY-MM-DD-HH24MISS-') || names[number];
            for attempt in 1..10 loop begin
              perform pg_stat_clear_snapshot();
              perform pg_terminate_backend(pid) from pg_stat_activity where datname in (names[number], sources[number]);
              if exists (select from pg_database where datname = names[number]) then
                execute format('alter database %I rename to %I', names[number], aside);
              end if;
              execute format('alter database %I rename to %I', sources[number], names[number]);
              exit;
            exception when object_in_use then
              if attempt = 10 then raise; end if;
            end; end loop;
          end loop;
        end \$\$;"
      }
    # While the image initialises a server, that server has no TCP port.
    ready: pg_isready ${SCRATCH:+-h 127.0.0.1}
    # The copy has the programs and libraries of the real server, and no TCP port.
    start-scratch: |
      real() { PGHOST='' PGPORT=$real_port sql -c "$1"; }
      programs=$(real "select setting from pg_config where name = 'BINDIR'")
      ln -s "$programs/pg_ctl" "$PGHOST/pg_ctl"
      "$programs/initdb" --no-sync --auth peer --encoding UTF8 --locale C.UTF-8 "$PGHOST/data" >/dev/null
      real "select format('%s = %L', name, setting) from pg_settings
        where name in ('shared_preload_libraries', 'max_locks_per_transaction', 'max_connections', 'max_prepared_transactions')" >>"$PGHOST/data/postgresql.conf"
      "$programs/pg_ctl" start -s -t 600 -D "$PGHOST/data" -l "$PGHOST/log" -o "-h '' -k '$PGHOST' -F" || { tail "$PGHOST/log" >&2; exit 1; }
    stop-scratch: '"$PGHOST/pg_ctl" stop -s -m immediate -D "$PGHOST/data"'
    identity: sql -c 'select system_identifier from pg_control_system()'
    active: sql -c "select 'active' where not pg_is_in_recovery()"
    client: PGDATABASE=${POSTGRES_DB:-$PGUSER} psql "$@"
    accounts: roles
    logins: sql -c "select format(E'%s\tALTER ROLE %I PASSWORD %L', rolname, rolname, 'NEW') from pg_roles where rolcanlogin"
    # With several versions installed, Debian would take the newest pg_dump, whose output the server may not load.
    dump: |
      PATH=/usr/lib/postgresql/$(sql -c "select current_setting('server_version_num')::int / 10000")/bin:$PATH
      printf '%s\n' '\set ON_ERROR_STOP on' "do \$\$ begin if current_setting('application_name') <> 'replace-all-databases' then
        raise 'this script replaces all databases of the server, so it has not run' using hint =
          'For a plain dump, use: rancher-gen restore --fetch. To run this script, set PGAPPNAME=replace-all-databases';
        end if; end \$\$;"
      roles
      chosen="from pg_database where datallowconn and datname !~ '^(template[01]$|restoring-|before-restore-)'"
      names=$(sql -c "select datname $chosen order by 1")
      printf '%s\n' "select format('drop database %I', datname) from pg_database where datname ~ '^restoring-[0-9]+$' \\gexec"
      printf '%s\n' "$names" | {
        number=0 settings='' list=''
        while IFS= read -r PGDATABASE; do
          number=$((number + 1))
          list=${list:+$list, }$(sql -c 'select quote_literal(current_database())')
          unfit=$(sql -c "select extname from pg_extension where extname in ('pg_cron', 'timescaledb')")
          [ -z "$unfit" ] || { echo "a dump with the extension $unfit could not be restored: use 'copy: stopped', or a job of your own" >&2; exit 1; }
          head=$(pg_dump -w --create --schema-only --no-tablespaces -N '*')
          settings="$settings $(printf '%s\n' "$head" | sed -nE '/^(ALTER|ALTER ROLE .* IN|(GRANT|REVOKE) .* ON) DATABASE .*;$/p')"
          printf '%s\n' "$head" | sed -n "s/^CREATE DATABASE .* WITH TEMPLATE/CREATE DATABASE \"restoring-$number\" WITH TEMPLATE/p"
          printf '%s\n' "\\connect restoring-$number" "-- The database $PGDATABASE"
          pg_dump -w --no-tablespaces
          printf '%s\n' 'set client_min_messages = error; analyze;' '\connect template1'
        done
        echo 'begin;'
        exchange "array[$list]" "array(select 'restoring-' || generate_series(1, $number))"
        printf '%s\n' "$settings" 'commit;' '-- The dump is complete'
      }
    # It takes a file of pg_dump, as text or in its custom format.
    import: |
      start=$(dd bs=1 count=5 2>/dev/null; echo .) name=${POSTGRES_DB:-$PGUSER}
      printf '%s\n' '\connect template1' 'CREATE DATABASE "restoring-1" WITH TEMPLATE = template0;' '\connect restoring-1' "-- The database $name"
      { printf %s "${start%.}"; cat; } | if [ "$start" = PGDMP. ]; then pg_restore -f -; else cat; fi | awk '{ print }
        /^\\connect / { connects = 1 } /^-- PostgreSQL database dump complete/ { is_complete = 1 } END { exit connects || !is_complete }' ||
        { echo 'expected the complete output of pg_dump for one database, without --create' >&2; exit 1; }
      printf '%s\n' 'set client_min_messages = error; analyze;' '\connect template1'
      exchange "array[\$name\$$name\$name\$]" "array['restoring-1']"
      echo '-- The dump is complete'
    facts: |
      awk 'table && $0 == "\\." { print database ": " table " has " rows " rows"; table = "" }
        table { rows++; next }
        /^-- The database / { database = substr($0, 17); print database " exists" }
        /^COPY .* FROM stdin;$/ { table = $2; rows = 0 }
        { last = $0 } END { exit last != "-- The dump is complete" }' "$1"
    # The statements for the roles that exist fail on purpose. If a COPY cannot begin, psql runs its rows as SQL. So the
    # rows of a missing table go to a temporary one, which needs the commands that \restrict forbids.
    # A dump locks all tables at once, and a new container lacks the limit that the old one got with ALTER SYSTEM.
    restore: |
      edited() {
        awk -v lenient="$LENIENT" -v without_passwords="$WITHOUT_PASSWORDS" '
          is_row { print; is_row = $0 != "\\."; next }
          without_passwords && !has_begun && /^ALTER ROLE / { sub(/ PASSWORD \047[^\047]*\047/, "") }
          lenient && /^\\(un)?restrict / { next }
          lenient && /^COPY .* FROM stdin;$/ {
            match($0, /^COPY ("[^"]*"|[^ "])+/)
            table = "$table$" substr($0, 6, RLENGTH - 5) "$table$"; columns = "$table$" substr($0, 6, length($0) - 17) "$table$"
            print "select case when to_regclass(" table ") is null then \047pg_temp.missing_table\047 else " columns " end as target \\gset"
            print "COPY :target FROM stdin;"; is_row = 1; next
          }
          { print }
          /^\\connect restoring-/ { has_begun = 1 }
          lenient && /^\\connect restoring-/ { print "create temporary table missing_table ();\n\\set ON_ERROR_STOP off\n\\set ECHO errors\n\\set SHOW_CONTEXT never" }
          /^\\connect template1$/ { print "\\set ON_ERROR_STOP on" }'
      }
      errors=$(mktemp)
      trap 'grep -v "ERROR:  role .* already exists" "$errors" >&2 || true; rm "$errors"' EXIT
      export PGAPPNAME=replace-all-databases
      if [ -z "$LENIENT$WITHOUT_PASSWORDS" ]; then sql; else edited | sql; fi >/dev/null 2>"$errors"
      [ -z "$LENIENT" ] || [ -z "$(sql -c "select 1 from pg_database where datname ~ '^restoring-'")" ] ||
        { echo 'ERROR: the dump has ended before its last statements' >&2; exit 1; }
      [ -z "$SCRATCH" ] || printf '%s\n' "select format('alter database %I is_template false', datname), format('drop database %I', datname)
        from pg_database where datname ~ '^before-restore-' \\gexec" | sql
      [ -z "$SCRATCH" ] || sql -c 'select datname from pg_database where datallowconn' | while IFS= read -r PGDATABASE; do
        printf '%s\n' "select 'alter system set max_locks_per_transaction = ' || needed
          from (select 2 * count(*) / current_setting('max_connections')::int as needed from pg_class where relkind in ('r', 'p')) locks,
            (select max(setting::int) as configured from (select setting from pg_settings where name = 'max_locks_per_transaction'
              union select setting from pg_file_settings where name = 'max_locks_per_transaction') settings) limits
          where needed > configured \\gexec" | sql
      done
    # A backend goes on with its statement after its client has ended.
    discard: |
      printf '%s\n' "select pg_terminate_backend(pid) from pg_stat_activity where datname ~ '^restoring-[0-9]+$';" \
        "select format('drop database %I', datname) from pg_database where datname ~ '^restoring-[0-9]+$' \\gexec" | sql
    earlier-data: sql -c "select datname from pg_database where datname ~ '^before-restore-'"
    # The first 33 characters of such a name have the time of the restore. The rest can be cut.
    undo: |
      start=$(sql -c "select max(left(datname, 33)) from pg_database where datname ~ '^before-restore-[0-9-]{18}'")
      [ -n "$start" ] || { echo 'no database is named before-restore-TIME-NAME' >&2; exit 1; }
      earlier="from pg_database earlier where left(datname, 33) = '$start' order by datname"
      name="coalesce((select min(datname::text) from pg_database where ('$start' || datname)::name = earlier.datname), substr(datname, 34))"
      exchange "array(select $name $earlier)" "array(select datname::text $earlier)" | sql -d template1
  checked-settings:
    - {set-by: shared_buffers, holds: memory}
    - {set-by: [PGPORT, port], holds: listener}
  pitfalls:
    - when: POSTGRES_HOST_AUTH_METHOD=trust
      harm: every client that reaches the port logs in as any user, without a password
      remedy: remove it. In an existing database, also correct `pg_hba.conf`
    - when: [fsync=off, full_page_writes=off]
      harm: a power loss corrupts the database
      remedy: remove it
  sources:
    - docker-library/postgres Dockerfile-debian.template and docker-entrypoint.sh
    - docker-library/docs postgres/content.md, "PGDATA"
    - postgis/docker-postgis README.md
    - bitnami/containers bitnami/postgresql/README.md, "Persisting your database"
    - percona/percona-docker percona-distribution-postgresql-17/Dockerfile
    - Debian package postgresql-common 248 (pg_createcluster)
    - Debian package patroni 3.0.2 (pg_createconfig_patroni, examples/haproxy.cfg)
    - postgres/postgres src/backend/libpq/be-secure-common.c
    - docker-library/postgres Dockerfile-alpine.template
    - docker-library/postgres, the history of versions.json, and issue 1356; timescale/timescaledb-docker Dockerfile
  recognition:
    as-of: 2026-08-21
    latest: 18
    tag-prefix: pg
    upgrade: save it with pg_dumpall in the old version, move the old files away, and load the dump into the new server
    libraries: &postgresql-libraries
      - {tag: alpine, library: musl}
      - {tag: bullseye, library: glibc, version: "2.31"}
      - {tag: debian-11, library: glibc, version: "2.31"}
      - {tag: bookworm, library: glibc, version: "2.36"}
      - {tag: debian-12, library: glibc, version: "2.36"}
      - {tag: trixie, library: glibc, version: "2.41"}
      - {tag: bitnami, library: glibc}
      - {names: [timescale/timescaledb], library: musl}
      - {names: [postgres], since: [[13, 22], [14, 19], [15, 14], [16, 10], [17, 6], [18, 0]], library: glibc, version: "2.41"}
      - {names: [postgres], since: [[13, 12], [14, 9], [15, 4], [16, 0], [17, 0]], library: glibc, version: "2.36"}
      - {names: [postgres], since: [[13, 5], [14, 0], [15, 0]], library: glibc, version: "2.31"}
      - {names: [postgres, postgis/postgis, pgvector/pgvector, citusdata/citus, bitnami/postgresql, bitnamilegacy/postgresql], library: glibc}
    images:
      - names: [postgres, postgresql, postgis/postgis, pgvector/pgvector, timescale/timescaledb]
        until: 17
        programs: [postgres]
        volumes: [/var/lib/postgresql/data]
        data: [{folder: /var/lib/postgresql/data, set-by: [PGDATA, -D, data_directory]}]
      - names: [postgres, postgresql, postgis/postgis, pgvector/pgvector, timescale/timescaledb]
        since: 18
        programs: [postgres]
        volumes: [/var/lib/postgresql]
        data: [{folder: "/var/lib/postgresql/{major}/docker", set-by: [PGDATA, -D, data_directory], refuses: /var/lib/postgresql/data}]
      - names: [bitnami/postgresql, bitnami/postgresql-repmgr, bitnamilegacy/postgresql, bitnamilegacy/postgresql-repmgr]
        volumes: [/bitnami/postgresql]
        data: [{folder: /bitnami/postgresql, set-by: [POSTGRESQL_DATA_DIR, POSTGRESQL_VOLUME_DIR, PGDATA]}]
      - names: [percona/percona-distribution-postgresql]
        programs: [postgres]
        volumes: [/data/db]
        data: [{folder: /data/db, set-by: [PGDATA, -D]}]
    listens: {set-by: [-h]}
    ports: [5432]
    users:
      - {names: [postgres, postgis/postgis], user: "70:70", tag: alpine, starts-as-root: true}
      - {names: [postgres, postgis/postgis, pgvector/pgvector], user: "999:999", starts-as-root: true}
      - {names: [bitnami/postgresql, bitnamilegacy/postgresql, bitnami/postgresql-repmgr, bitnamilegacy/postgresql-repmgr], user: "1001:0"}
    engines: [postgres]
    without-tls: [[sslmode=disable, sslmode=verify-full], [PGSSLMODE=disable, PGSSLMODE=verify-full]]

patroni:
  title: Patroni
  database: true
  ports:
    - {port: 5432, from: [clients, members], private: database, purpose: SQL and replication, idle-timeout: 8h}
    - {port: 8008, from: [members, operators], private: management, purpose: "Patroni REST API; health: /primary, /replica"}
  active-passive: true
  replication:
    - mode: asynchronous
      when: [synchronous_commit=off, synchronous_commit=local]
      because: "with this `synchronous_commit`, a commit waits for no replica, so a failover loses the latest writes"
      setting: "`synchronous_commit: on`, and `synchronous_mode: true`"
    - {mode: unknown, unless: dcs, because: "the file does not show Patroni's `bootstrap.dcs`", setting: "`synchronous_mode`"}
    - mode: asynchronous
      unless: [synchronous_mode=true, synchronous_mode=quorum]
      setting: "`synchronous_mode: true` and `synchronous_mode_strict: true` under `bootstrap.dcs`, and in a running cluster also with `patronictl edit-config`"
    - {mode: strict, when: synchronous_mode_strict=true}
    - {mode: synchronous, because: "a replica has each write before it is confirmed, as long as one is connected"}
  sizes: {usual: [2, 3], min: 2}
  data: {folder: /var/lib/postgresql}
  user: postgres:postgres
  announce:
    - {set-by: [connect_address], write: "connect_address: ${{ address }}:PORT", into: file, when: [restapi]}
  files: {set-by: ssl_key_file, must-be: private}
  ready:
    not-while: it is a replica that does not replicate
    required: true
    weak: [pg_isready, /health, /liveness, /read-only, /patroni]
    checks:
      - {container: false, command: "runuser -u postgres -- psql -U postgres -XAtc \"select not pg_is_in_recovery() or exists (select from pg_stat_wal_receiver where status = 'streaming')\" | grep -qx t"}
      - {command: "psql -U postgres -XAtc \"select not pg_is_in_recovery() or exists (select from pg_stat_wal_receiver where status = 'streaming')\" | grep -qx t"}
  active: {port: 5432, health-check: "HTTP:8008/primary", weak: [/health, /liveness, /readiness, /read-only, /patroni, /metrics]}
  versions:
    faults:
      since: 2.0.0
      fixed-in: 3.0.3
      loss: with `etcd3`, a leader that returns from a partition or a pause takes the lead back, and discards the writes since the failover
      # The sections and variables of the other stores.
      unless: ["consul:", "zookeeper:", "exhibitor:", "kubernetes:", "raft:", PATRONI_CONSUL_, PATRONI_ZOOKEEPER_, PATRONI_EXHIBITOR_, PATRONI_KUBERNETES_, PATRONI_RAFT_]
    program: patroni
    package: patroni
    packaged: [{os: ubuntu-22.04, version: 2.1.3}, {os: debian-12, version: 3.0.2}, {os: debian-13, version: 4.0.7}]
    repository: apt.postgresql.org
  unchecked: [the version in Ubuntu 22.04]
  checked-settings:
    - {set-by: PATRONI_NAME, holds: id}
    - {set-by: PATRONI_SCOPE, holds: shared}
  notes:
    - "Quorum: a majority of the store beside it (etcd, Consul, ZooKeeper); the primary steps down when that store has no majority."
    - "Health: /readiness also tests replication, but only from Patroni 4.1."
    - "Sizes: plus three members of the store."
    - "Data: /var/lib/postgresql/VERSION/CLUSTER; Debian's layout; Patroni itself requires postgresql.data_dir."
  backup: *postgresql-backup
  members:
    setup: |
      set -- /var/run/postgresql/.s.PGSQL.*[0-9]
      if [ "$#" = 1 ] && [ -S "$1" ]; then export PGPORT="${1##*.}"; fi
      sql() { PGCONNECT_TIMEOUT=5 psql -wXAtq -F ' ' -d postgres -c "$1"; }
      control() { patronictl -c "$(printf '%s\n' "$ARGUMENTS" | tail -n 1)" "$@"; }
      replicas="from pg_stat_replication where state = 'streaming' and application_name not in ('pg_basebackup', 'pg_receivewal')
        and not exists (select from pg_replication_slots where slot_type = 'logical' and active_pid = pid)"
    # The leader's PostgreSQL knows the real state, and Patroni only the intended one. A promotion writes a history file.
    list: |
      sql "select * from (
        select 'leader', '$MEMBER', '$ADDRESS', coalesce(extract(epoch from max(modification))::bigint, 0)
          from pg_ls_waldir() where name like '%.history'
        union all select case when sync_state in ('sync', 'quorum') then 'synchronous' else 'replica' end, application_name,
          host(client_addr), greatest(pg_current_wal_lsn() - replay_lsn, 0)::bigint $replicas
        ) members where not pg_is_in_recovery()"
    # The checkpoint shortens the one at shutdown, during which no member takes writes.
    switch: |
      [ "$(sql "select count(*) > 0 and not pg_is_in_recovery() $replicas")" = t ] || exit 0
      sql checkpoint
      next=$(sql "select application_name $replicas order by sync_state in ('sync', 'quorum') desc, flush_lsn desc limit 1")
      told=$(control switchover --force --candidate "$next")
      case $told in *'Successfully switched over'*) echo "$next leads now" ;; *) echo "$told" >&2; exit 1 ;; esac
    take-lead: |
      leads() { [ "$(sql 'select pg_is_in_recovery()')" = f ]; }
      leads || { control failover --force --candidate "$MEMBER" && leads; }
  sources:
    - zalando/patroni README.rst
    - patroni/patroni pull requests 2689 and 2693
    - zalando/patroni docs/faq.rst and docs/replication_modes.rst
    - zalando/patroni docs/rest_api.rst
    - firewalld/firewalld config/services/postgresql.xml
    - Debian package postgresql-common 248 (pg_createcluster)
    - zalando/patroni docs/ENVIRONMENT.rst and docs/releases.rst
    - postgres/postgres src/backend/libpq/be-secure-common.c

# Tags have the Citus version, unless they have a suffix as in `13.0.2-pg16`. `14.1.0` has PostgreSQL 18.
citus:
  title: Citus
  database: true
  ports:
    - {port: 5432, from: [clients, members], private: database, title: PostgreSQL, idle-timeout: 8h}
  data: {folder: /var/lib/postgresql}
  user: postgres:postgres
  files: {set-by: ssl_key_file, must-be: private}
  initial-secrets: [POSTGRES_PASSWORD]
  passwords: *postgresql-passwords
  notes:
    - "`simulate` counts instances. It does not know which of them hold the copies of a piece of data."
  unchecked: [initial-secrets, the user of the image]
  sources:
    - citusdata/docker README.md, Dockerfile, postgres-17/Dockerfile and pkgvars
    - citusdata/citus_docs installation/multi_node_debian.rst
    - postgres/postgres src/backend/libpq/be-secure-common.c
  recognition:
    as-of: 2026-12-19
    latest: 14
    tag-prefix: pg
    upgrade: save it with pg_dumpall in the old version, move the old files away, and load the dump into the new server
    libraries: *postgresql-libraries
    images:
      - names: [citusdata/citus]
        until: 13
        programs: [postgres]
        volumes: [/var/lib/postgresql/data]
        data: [{folder: /var/lib/postgresql/data, set-by: [PGDATA, -D, data_directory]}]
      - names: [citusdata/citus]
        since: 14
        until: 14
        programs: [postgres]
        volumes: [/var/lib/postgresql]
        data: [{folder: /var/lib/postgresql/18/docker, set-by: [PGDATA, -D, data_directory], refuses: /var/lib/postgresql/data}]
      - names: [citusdata/citus]
        since: 15
        programs: [postgres]
        volumes: [/var/lib/postgresql/data]
        data: [{folder: /var/lib/postgresql/data, set-by: [PGDATA, -D, data_directory]}]
    listens: {set-by: [-h]}
    users:
      - {names: [citusdata/citus], user: "70:70", tag: alpine, starts-as-root: true}
      - {names: [citusdata/citus], user: "999:999", starts-as-root: true}

mysql:
  title: MySQL
  database: true
  ports:
    - {port: 3306, from: clients, private: database, purpose: SQL, idle-timeout: 8h}
    - {port: 33060, from: clients, feature: x-protocol, private: database, title: MySQL's X protocol, idle-timeout: 8h}
  sizes: {usual: [1], min: 2}
  data: {folder: /var/lib/mysql}
  majority-when: [gcomm://, group_replication_group_name, group-replication-group-name]
  user: mysql:mysql
  announce:
    - {set-by: [wsrep_node_address, GALERA_NODE_ADDRESS], write: "--wsrep-node-address=${{ address }}", into: command, when: [gcomm://, CLUSTER_JOIN]}
  member-names: [wsrep_cluster_address]
  initial-secrets: [MYSQL_ROOT_PASSWORD, MYSQL_PASSWORD, MARIADB_ROOT_PASSWORD, MARIADB_PASSWORD]
  # The image creates `root` for several hosts. A change on a replica would be a transaction that its source lacks.
  passwords: &mysql-passwords
    setup: |
      setting() { printenv "MARIADB_$1" || printenv "MYSQL_$1" || cat "$(printenv "MARIADB_$1_FILE" || printenv "MYSQL_$1_FILE" || echo /dev/null)"; }
      case $VARIABLE in *_ROOT_*) user=root ;; *) user=$(setting USER) ;; esac
      client=$(command -v mariadb || echo mysql)
      sql() { printf '%s\n' "$1" | MYSQL_PWD=$PASSWORD "$client" -h localhost -u "$user" -NBr --binary-mode --default-character-set=utf8mb4; }
    login: sql 'select 1'
    change: |
      is_replica=$(sql 'select @@read_only')
      case $is_replica in 1 | ON) echo 'the server is read-only' >&2 && exit 1 ;; esac
      new="'$(printf %s "$NEW_PASSWORD" | sed "s/[\\\\']/\\\\&/g")'"
      case $user/$(sql 'select version()') in
      root/*) statement="alter user $(sql "select host from mysql.user where user = 'root'" | while read -r host; do printf "root@'%s' identified by %s," "$host" "$new"; done)" ;;
      *MariaDB*) statement="set password = password($new)" ;;
      *) statement="alter user user() identified by $new" ;;
      esac
      sql "set sql_mode = ''; ${statement%,}"
  active: {port: 3306, when: [REPLICATION_MODE, MARIADB_MASTER_HOST]}
  checked-settings:
    - {set-by: server-id, holds: id, unless: wsrep}
    - {set-by: group_replication_group_name, holds: shared}
    - {set-by: wsrep_cluster_name, holds: shared}
    - {set-by: innodb_buffer_pool_size, holds: memory}
  notes:
    - These ports are for a single server. Declare replication with `listen` and `traffic-to`.
    - "Quorum: managed services (RDS Multi-AZ) fail over by themselves."
  unchecked: [initial-secrets, "the user id of MariaDB's Ubuntu images, whose Dockerfile leaves it to useradd"]
  # The dump leaves out the schema `mysql`, so the accounts that the image creates keep their passwords. The facts count the
  # separators of rows, which a value can contain too.
  backup:
    unless: [random_root_password, innodb_log_group_home_dir, innodb_undo_directory, innodb_data_home_dir]
    setup: |
      client=$(command -v mariadb || echo mysql) dumper=$(command -v mariadb-dump || echo mysqldump)
      setting() { printenv "MARIADB_$1" || printenv "MYSQL_$1" || cat "$(printenv "MARIADB_$1_FILE" || printenv "MYSQL_$1_FILE" || echo /dev/null)"; }
      MYSQL_PWD=$(setting ROOT_PASSWORD)
      export MYSQL_PWD MYSQL_HOST=localhost
      sql() { "$client" -u root -NBr --default-character-set=utf8mb4 --max-allowed-packet=1G "$@"; }
      set -f; IFS='
      '
      own_accounts() {
        sql -e "select concat(quote(user), if(host = '', '', concat('@', quote(host)))) from mysql.user
          where user not rlike '^(root|healthcheck|mysql|mysql[.].*|mariadb[.]sys|PUBLIC)$'"
      }
      users() {
        for account in $accounts; do
          case $account in
          *"'@'"*) line=$(sql -e "/*!80017 set print_identified_with_as_hex = on */; show create user $account") ;;
          *) line="CREATE ROLE $account" ;;
          esac
          printf '%s;\n' "$line" | sed -E 's/^CREATE (USER|ROLE)/& IF NOT EXISTS/'
        done | awk '/ DEFAULT ROLE / { later = later $0 "\n"; next } { print } END { printf "%s", later }'
      }
      grants() {
        echo '-- The grants'
        for account in $accounts; do
          grants=$(sql -e "show grants for $account")
          printf '%s\n' "$grants" | sed "s/ IDENTIFIED BY PASSWORD '[^']*'//; s/$/;/"
        done
        if sql -e "select 1 from mysql.user where user = 'PUBLIC' and host = ''" | grep -q .; then
          grants=$(sql -e 'show grants for public')
          printf '%s\n' "$grants" | sed '/./s/$/;/'
        fi
      }
    # While the image initialises a server, that server has no TCP port.
    ready: sql -e 'select @@skip_networking' | grep -qx 0
    client: '"$client" -u root --default-character-set=utf8mb4 "$@"'
    accounts: accounts=$(own_accounts); users; grants
    logins: own_accounts | awk '/\047@\047/ { print $0 "\tALTER USER " $0 " IDENTIFIED BY \047NEW\047 ACCOUNT UNLOCK" }'
    dump: |
      names=$(sql -e 'show databases')
      accounts=$(own_accounts)
      users
      set -- $(printf '%s\n' "$names" | grep -vxE 'mysql|sys|(information|performance)_schema|#mysql50#.*|lost.found')
      [ "$#" = 0 ] || "$dumper" -u root --single-transaction --routines --events --hex-blob --no-tablespaces --add-drop-database \
        --max-allowed-packet=1G --loose-set-gtid-purged=OFF --loose-dump-history --databases -- "$@"
      grants
      echo '-- The dump is complete'
    import: |
      name=$(setting DATABASE)
      [ -z "$name" ] || printf 'USE `%s`;\n' "$name"
      awk '{ print } /^USE `mysql`;/ { has_accounts = 1 } /^-- Dump completed/ { is_complete = 1 } END { exit has_accounts || !is_complete }' ||
        { echo 'expected the complete output of mysqldump with its comments, and without the database mysql' >&2; exit 1; }
      printf '%s\n' '-- The grants' '-- The dump is complete'
    facts: |
      awk -F'`' '/^USE `/ { database = $2 }
        /^LOCK TABLES `/ { table = $2; rows = 0 }
        table && /^(INSERT INTO .* VALUES )?\(/ { rows += 1 + gsub(/\),\(/, "") }
        table && /^UNLOCK TABLES/ { print database "." table " has about " rows " rows"; table = "" }
        { last = $0 } END { exit last != "-- The dump is complete" }' "$1"
    # A server keeps the grants for a dropped table, and refuses them in a dump. It also keeps what it accepted under
    # laxer settings, and a dump doubles the size of a blob. Each server knows only some of these settings, and forgets
    # them at its restart.
    restore: |
      printf 'set global %s;\n' 'max_allowed_packet = 1073741824' 'log_bin_trust_function_creators = 1' 'innodb_strict_mode = 0' \
        'sql_require_primary_key = 0' 'innodb_force_primary_key = 0' 'restrict_fk_on_non_standard_key = 0' \
        'check_constraint_checks = 0' | sql --force 2>/dev/null || true
      grants=$(mktemp)
      locks='/^CREATE USER IF NOT EXISTS /s/ IDENTIFIED .*/ ACCOUNT LOCK;/; /^GRANT /s/ IDENTIFIED VIA .*/;/'
      LC_ALL=C sed -e "${WITHOUT_PASSWORDS:+$locks}" -e "/^-- The grants$/,$ { w $grants" -e 'd; }' |
        sql --binary-mode --comments ${LENIENT:+--force}
      sql --force <"$grants"
  sources:
    - docker-library/mysql Dockerfile.oracle
    - MariaDB/mariadb-docker Dockerfile.template and docker-entrypoint.sh
    - docker-library/docs mysql/content.md, "Where to Store Data"
    - bitnami/containers bitnami/mysql/docker-compose.yml, bitnami/mariadb/README.md
    - MariaDB documentation, "Quorum Control with Weighted Votes"; MySQL Reference Manual, "Group Replication"
    - firewalld/firewalld config/services/mysql.xml
    - Debian package mariadb-server 10.11.19 (postinst)
    - codership/documentation galeracluster docker.rst and monitoring-cluster.rst
    - MariaDB, galera_new_cluster(1) and "Using healthcheck.sh"
    - https://mariadb.com/docs/server/ref/mdb/system-variables/wait_timeout
  recognition:
    as-of: 2026-08-21
    images:
      - names: [mysql, mariadb, percona, mysql/mysql-server, mysql-server, percona/percona-server, mysql/community-server, mysql/enterprise-server]
        programs: [mysqld, mariadbd, mysqld_safe, mariadbd-safe]
        volumes: [/var/lib/mysql]
        data: [{folder: /var/lib/mysql, set-by: [--datadir, -h]}]
      - names: [bitnami/mysql, bitnamilegacy/mysql]
        data: [{folder: /bitnami/mysql, set-by: [MYSQL_DATA_DIR]}]
      - names: [bitnami/mariadb, bitnamilegacy/mariadb]
        data: [{folder: /bitnami/mariadb, set-by: [MARIADB_DATA_DIR]}]
      - names: [linuxserver/mariadb]
        data: [{folder: /config}]
    votes: {when: [wsrep, gcomm://, group_replication, group-replication], peers: [4567, 33061]}
    ports: [3306, 33060]
    formats:
      - server: MySQL
        names: [mysql, percona, mysql/mysql-server, mysql-server, percona/percona-server, mysql/community-server, mysql/enterprise-server, bitnami/mysql, bitnamilegacy/mysql]
        through: &mysql-steps [[5, 7], [8, 0], [8, 4]]
      - {server: MariaDB, names: [mariadb], reads: {server: MySQL, until: [5, 7]}, converts-with: MARIADB_AUTO_UPGRADE}
      - {server: MariaDB, names: [bitnami/mariadb, bitnamilegacy/mariadb, linuxserver/mariadb], reads: {server: MySQL, until: [5, 7]}}
    users:
      - {names: [mariadb], user: "999:0", tag: ubi}
      - {names: [mysql, mariadb], user: "999:999", starts-as-root: true}
      - {names: [bitnami/mysql, bitnamilegacy/mysql, bitnami/mariadb, bitnamilegacy/mariadb], user: "1001:0"}
    engines: [mysql, mariadb]
    without-tls:
      - [--ssl-mode=DISABLED, --ssl-mode=VERIFY_IDENTITY]
      - [ssl-mode=DISABLED, ssl-mode=VERIFY_IDENTITY]
      - [sslMode=DISABLED, sslMode=VERIFY_IDENTITY]
      - [useSSL=false, sslMode=VERIFY_IDENTITY]
      - [--skip-ssl, --ssl]
      - [tls=false, tls=true]

mariadb-galera:
  title: Galera Cluster
  database: true
  ports:
    - {port: 3306, from: clients, private: database, purpose: SQL, idle-timeout: 8h}
    - {port: 4567, from: members, private: database, title: Galera's replication, purpose: replication}
    - {port: 4567/udp, from: members, feature: multicast, private: database, title: Galera's replication, purpose: replication by multicast}
    - {port: 4568, from: members, private: database, title: Galera's state transfer, purpose: incremental state transfer, transient: true}
    - {port: 4444, from: members, private: database, title: Galera's state transfer, purpose: full state transfer, transient: true}
  quorum: majority
  replication: {mode: majority}
  sizes: {usual: [3, 5], min: 3}
  data: {folder: /var/lib/mysql}
  user: mysql:mysql
  announce:
    - {set-by: [wsrep_node_address, GALERA_NODE_ADDRESS], write: "--wsrep-node-address=${{ address }}", into: command, when: [gcomm://, CLUSTER_JOIN]}
  member-names: [wsrep_cluster_address]
  initial-secrets: [MYSQL_ROOT_PASSWORD, MYSQL_PASSWORD, MARIADB_ROOT_PASSWORD, MARIADB_PASSWORD]
  passwords: *mysql-passwords
  ready:
    not-while: it is not in sync with the cluster
    required: true
    weak: [admin ping]
    checks:
      - {container: false, command: "mysql -NBe \"show status like 'wsrep_local_state_comment'\" | grep -qw Synced"}
      - {command: healthcheck.sh --connect --galera_online, when: [MARIADB_ROOT_PASSWORD, MARIADB_ROOT_PASSWORD_FILE], unless: MARIADB_GALERA_CLUSTER_ADDRESS}
  cold-start:
    - "If no member runs, one has to found the cluster. Never do this while another member runs: it would split the cluster."
    - "At the first start, choose any member. Later, choose the one with `safe_to_bootstrap: 1` in /var/lib/mysql/grastate.dat."
    - "If none has it, run `galera_recovery` on each member, and set it on the one with the highest position."
    - "There, run `systemctl stop mariadb; galera_new_cluster`, or start the container once with `--wsrep-new-cluster`. Then deploy again."
  checked-settings:
    - {set-by: [wsrep_cluster_name, GALERA_CLUSTER_NAME], holds: shared}
  notes:
    - "Quorum: a majority of the weights of the last known members; the minority refuses queries."
    - "Sizes: an arbitrator (garbd) may be the third."
  unchecked: [initial-secrets]
  sources:
    - codership/documentation galeracluster firewall-settings.rst and weighted-quorum.rst
    - bitnami/containers bitnami/mariadb-galera/docker-compose.yml
    - percona/percona-docker percona-xtradb-cluster-8.0/Dockerfile
    - firewalld/firewalld config/services/galera.xml
    - Debian package mariadb-server 10.11.19 (postinst)
    - codership/documentation galeracluster docker.rst and monitoring-cluster.rst
  recognition:
    as-of: 2026-08-20
    images:
      - names: [bitnami/mariadb-galera, bitnamilegacy/mariadb-galera]
        announce: MARIADB_GALERA_NODE_ADDRESS=${{ address }}
        data: [{folder: /bitnami/mariadb, set-by: [MARIADB_DATA_DIR]}]
      - names: [percona/percona-xtradb-cluster, percona-xtradb-cluster]
        programs: [mysqld]
        volumes: [/var/lib/mysql, /var/log/mysql]
        data: [{folder: /var/lib/mysql, set-by: [--datadir]}]
    votes: {}
    ports: [4567, 4567/udp, 4568]
    formats:
      - {server: MySQL, names: [percona/percona-xtradb-cluster, percona-xtradb-cluster], through: *mysql-steps}
      - {server: MariaDB, names: [bitnami/mariadb-galera, bitnamilegacy/mariadb-galera]}
    users:
      - {names: [bitnami/mariadb-galera, bitnamilegacy/mariadb-galera], user: "1001:0"}

cockroachdb:
  title: CockroachDB
  database: true
  ports:
    - {port: 26257, from: [clients, members], private: database, idle-timeout: 8h}
    - {port: 8080, from: operators, private: database, title: CockroachDB's console, purpose: DB Console}
  quorum: majority
  replication: {mode: synchronous, because: "two of the three default replicas of a range have each write before it is confirmed"}
  sizes: {min: 3}
  announce:
    - {set-by: [--advertise-addr, --advertise-host], write: "--advertise-addr=${{ address }}", into: command, automatic: true, when: [--join], unless: [--listen-addr, --host]}
  peers: {set-by: [--join], write: "--join=${{ members SERVICE }}", into: command, alone: [start-single-node]}
  settings: {set-by: [start], write: start, into: command, without: the image starts no server}
  member-names: [--join]
  initial-secrets: [COCKROACH_PASSWORD]
  ready:
    not-while: it drains or cannot reach the cluster
    checks: {port: 8080, path: "/health?ready=1"}
  checked-settings:
    - {set-by: --cluster-name, holds: shared}
  notes:
    - "Quorum: a majority of the copies of each range. With three copies, even a larger cluster survives only one failure at a time."
    - "`simulate` counts instances. It does not know which of them hold the copies of a piece of data."
    - "Data: cockroach-data in the working directory, or --store. Write `data` for a host process."
  unchecked: [initial-secrets]
  members:
    remove-by-hand: "`cockroach node decommission ID`, with the id that `cockroach node status` has for ADDRESS"
  sources:
    - cockroachdb/cockroach build/deploy/Dockerfile
    - "CockroachDB documentation, cockroach start: --store, --join"
    - https://cockroachlabs.com/docs/v23.2/deploy-cockroachdb-on-premises-insecure
    - cockroachdb/docs src/current/v23.2/architecture/replication-layer.md
    - cockroachdb/docs monitoring-and-alerting.md, "/health?ready=1"
  recognition:
    as-of: 2026-08-20
    images:
      - names: [cockroachdb/cockroach, cockroach]
        programs: [start, start-single-node]
        data: [{folder: /cockroach/cockroach-data, set-by: [--store, -s], unless: [type=mem, "type=mem,"]}]
        default: false
    votes: {when: [--join]}
    listens: {set-by: [--host, --http-addr, --sql-addr]}
    ports: [26257]

sql-server:
  title: SQL Server
  database: true
  ports:
    - {port: 1433, from: clients, private: database, idle-timeout: 8h}
  data: {folder: /var/opt/mssql}
  user: mssql:mssql
  initial-secrets: [MSSQL_SA_PASSWORD, SA_PASSWORD]
  notes:
    - These ports are for a single server. Declare replication with `listen` and `traffic-to`.
  unchecked: [initial-secrets, the user of the package]
  sources:
    - MicrosoftDocs/sql-docs docs/linux/sql-server-linux-docker-container-configure.md and sql-server-linux-configure-mssql-conf.md
    - MicrosoftDocs/sql-docs docs/linux/sql-server-linux-docker-container-security.md
  recognition:
    as-of: 2026-08-20
    images:
      - names: [mssql/server]
        data:
          - {folder: /var/opt/mssql}
          - {folder: /var/opt/mssql/data, set-by: [MSSQL_DATA_DIR], when: [MSSQL_DATA_DIR]}
    ports: [1433]
    users:
      - {names: [mssql/server], user: "10001:0", since: 2019}

oracle:
  title: Oracle Database
  database: true
  ports:
    - {port: 1521, from: clients, private: database, title: Oracle, idle-timeout: 8h}
    - {port: 2484, from: clients, feature: tls, private: database, title: Oracle, purpose: listener with TLS, idle-timeout: 8h}
    - {port: 5500, from: operators, feature: console, private: database, title: Oracle Enterprise Manager Express}
  initial-secrets: [ORACLE_PASSWORD, APP_USER_PASSWORD]
  notes:
    - These ports are for a single server. Declare replication with `listen` and `traffic-to`.
    - "Data: write `data` for a host process."
  unchecked: [initial-secrets]
  sources:
    - oracle/docker-images OracleDatabase/SingleInstance/README.md
    - gvenzl/oci-oracle-free README.md
    - gvenzl/oci-oracle-xe README.md
  recognition:
    as-of: 2026-08-20
    images:
      - {names: [database/free, database/express, database/enterprise, gvenzl/oracle-free], data: [{folder: /opt/oracle/oradata}]}
      - {names: [gvenzl/oracle-xe], since: 12, data: [{folder: /opt/oracle/oradata}]}
      - {names: [gvenzl/oracle-xe], until: 11, data: [{folder: /u01/app/oracle/oradata}]}
    ports: [1521]
    users:
      - {names: [database/free, database/express, database/enterprise, gvenzl/oracle-free, gvenzl/oracle-xe], user: "54321:54321"}

# ------------------------------------------------------------------------------------------------------ other databases
redis:
  title: Redis
  database: true
  ports:
    - {port: 6379, from: [clients, members], private: database, idle-timeout: 8h}
    - {port: 16379, from: members, feature: cluster, private: database, title: Redis Cluster's bus}
  replication: {mode: asynchronous, when: [replicaof, slaveof, REPLICATION_MODE, cluster-enabled=yes]}
  data: {folder: /var/lib/redis}
  majority-when: [cluster-enabled yes, cluster-enabled=yes]
  user: redis
  announce:
    - {set-by: [cluster-announce-ip, cluster-announce-hostname], write: "--cluster-announce-ip ${{ address }}", into: command, automatic: true, to-clients: true, when: [cluster-enabled yes, cluster-enabled=yes, REDIS_NODES]}
  sysctls: {name: vm.overcommit_memory, value: 1}
  ready:
    not-while: it loads its data or has no link to its master
    weak: [ping, PING, PONG]
    checks:
      command: "redis-cli info | tr -d '\\r' | grep -cxE 'loading:0|role:master|master_link_status:up' | grep -qx 2"
      when: [replicaof, slaveof, REPLICATION_MODE]
      unless: [requirepass, REDIS_PASSWORD, aclfile, tls-port, valkey-server]
  active:
    port: 6379
    when: [replicaof, slaveof, REPLICATION_MODE]
    command: '[ -z "$REDIS_PASSWORD" ] || export REDISCLI_AUTH="$REDIS_PASSWORD"; { redis-cli role || valkey-cli role; } | grep -qx master'
  checked-settings:
    - {set-by: port, holds: listener}
    - {set-by: bind, holds: listener}
    - {set-by: maxmemory, holds: memory}
    - {set-by: [tls-cert-file, tls-key-file], holds: file}
    - {set-by: dir, holds: data-folder}
  pitfalls:
    - when: daemonize yes
      unless: [supervised, pidfile]
      harm: the first process exits, which ends the container
      remedy: write `daemonize no`
  notes:
    - "Quorum: none without cluster-enabled. The product `redis-sentinel` has one."
  # With `appendonly yes`, Redis ignores dump.rdb. It reads the same format as the start of an append-only file.
  backup:
    setup: |
      name=$(if command -v redis-cli >/dev/null; then echo redis; else echo valkey; fi)
      ARGUMENTS=$(printf '%s\n' "$ARGUMENTS" ''; set -f; printf '%s\n' ${VALKEY_EXTRA_FLAGS-} ${REDIS_ARGS-})
      settings=$(printf '%s\n' "$ARGUMENTS" | sed -n '/^\/.*\.conf$/p' | xargs -r cat; printf '%s\n' "$ARGUMENTS" | sed '/^--[a-z-]*$/ { N; s/\n/ /; }; s/^--//')
      setting() { printf '%s\n' "$settings" | sed -n "s/^$1  *//p" | sed -n '$ { s/^"\(.*\)"$/\1/; p; }'; }
      port=$(setting port) password=$(setting requirepass)
      cli() { "$name-cli" -p "${port:-6379}" "$@"; }
      if cli ping 2>&1 | grep -q NOAUTH; then export REDISCLI_AUTH="${password:-${REDIS_PASSWORD:-${VALKEY_PASSWORD-}}}"; fi
      value() { cli config get "$1" | sed -n 2p; }
      info() { cli info "$1" | tr -d '\r' | sed -n "s/^$2://p"; }
      print_checked() {
        "$name-check-rdb" "$1" >&2
        echo "[size] $(wc -c <"$1")" >&2
        cat "$1"
      }
    ready: cli dbsize | awk '{ print } /^[0-9]+$/ { found = 1 } END { exit !found }'
    client: cli "$@"
    # For --rdb, Valkey 9 writes an older format, which has no expiring fields. So it saves its own file instead. A hash
    # ends with its last field, so the facts then have only a lower limit for the number of keys.
    dump: |
      file=$(value dir)/rancher-gen-backup.rdb
      trap 'rm -f "$file"' EXIT
      used=$(info memory used_memory)
      free=$(df -Pk "${file%/*}" | awk 'NR == 2 { printf "%.0f", $4 - ($2 / 20 > 1048576 ? 1048576 : $2 / 20) }')
      [ "$free" -gt "$((used / 1024))" ] || { echo "the dump can need $((used / 1024)) KiB in ${file%/*}, and $free are free beyond the reserve" >&2; exit 1; }
      expiring_hashes() { cli info keyspace | tr ,= '\n ' | awk '/^(subexpiry|keys_with_volatile_items) / { sum += $2 } END { print sum + 0 }'; }
      before=$(expiring_hashes)
      case $(info server valkey_version) in
      '' | [78].*) cli --rdb "$file" >&2 ;;
      *)
        saved=${file%/*}/$(value dbfilename) keep=ln
        [ -e "$saved" ] || [ -n "$(value save)" ] || keep=mv
        while answer=$(cli bgsave 2>&1); [ "$answer" != 'Background saving started' ]; do
          case $answer in *'in progress'* | *'child process'*) sleep 1 ;; *) echo "$answer" >&2; exit 1 ;; esac
        done
        while [ "$(info persistence rdb_bgsave_in_progress)" = 1 ]; do sleep 1; done
        [ "$(info persistence rdb_last_bgsave_status)" = ok ] || { echo 'BGSAVE has failed: see the log of the server' >&2; exit 1; }
        "$keep" -f "$saved" "$file"
        ;;
      esac
      echo "[hashes] $((before + $(expiring_hashes))) ${SCRATCH:+scratch}" >&2
      print_checked "$file"
    import: |
      file=$(value dir)/rancher-gen-backup.rdb
      trap 'rm -f "$file"' EXIT
      cat >"$file"
      print_checked "$file"
    facts: |
      awk -v size="$(wc -c <"$1")" '/^\[info\] [0-9]+ keys read/ { keys += $2 } /^\[info\] [0-9]+ expires/ { keys -= $2 }
        $1 == "[size]" { whole = $2 == size } $1 == "[hashes]" { hashes = $2; scratch = $3 }
        END {
          if (scratch || !hashes) print keys + 0 " keys do not expire"
          for (least = 1; (scratch || hashes) && least <= keys - (scratch ? 0 : hashes); least *= 2) print "at least " least " keys do not expire"
          exit !whole
        }' "$2"
    restore: |
      folder=$(value dir) file=$(value dbfilename) appends=$(value appendonly) log=$(value appendfilename) logs=$(value appenddirname)
      cli config set save '' | grep -qx OK
      cli config set appendonly no | grep -qx OK
      cd "$folder"
      [ "$appends" = no ] || { rm -rf "${logs:-appendonlydir}"; file=${log:-appendonly.aof}; }
      cat >"$file"
      [ "$(id -u)" != 0 ] || chown "$(stat -c %u:%g .)" "$file"
  sources:
    - docker-library/redis Dockerfile.template
    - docker-library/docs redis/content.md
    - valkey-io/valkey-container Dockerfile.template
    - valkey-io/valkey, issues 645 and 845, and pull request 665
    - dragonflydb/dragonfly tools/docker/Dockerfile.ubuntu-prod
    - bitnami/containers bitnami/redis/docker-compose.yml
    - Debian package redis-server 7.0.15 (redis.conf)
    - redis/redis-doc docs/management/admin.md
    - redis/redis-doc docs/management/scaling.md
  recognition:
    as-of: 2026-08-21
    images:
      - names: [redis, valkey, valkey/valkey, redis/redis-stack, redis/redis-stack-server, keydb, eqalpha/keydb, dragonfly]
        programs: [redis-server, valkey-server, keydb-server, dragonfly]
        volumes: [/data]
        data: [{folder: /data, set-by: [--dir], unless: ['--save ""', "--save ''", --save --]}]
      - names: [bitnami/redis, bitnami/redis-cluster, bitnamilegacy/redis, bitnamilegacy/redis-cluster]
        announce: REDIS_CLUSTER_ANNOUNCE_IP=${{ address }}
        data: [{folder: /bitnami/redis/data, set-by: [REDIS_DATA_DIR]}]
      - names: [bitnami/valkey, bitnami/valkey-cluster, bitnamilegacy/valkey, bitnamilegacy/valkey-cluster]
        announce: VALKEY_CLUSTER_ANNOUNCE_IP=${{ address }}
        data: [{folder: /bitnami/valkey/data, set-by: [VALKEY_DATA_DIR]}]
    ports: [6379, 16379]
    # After a failed save, PING gets the same error as a write. redis-cli exits with 0 nevertheless.
    cannot-save: |
      cli ping 2>&1 | grep -q MISCONF &&
        echo "it refuses writes, because it cannot save. Do not restart it, which loses the unsaved keys. Check the free space and the owner of its data folder"
    formats:
      - server: Redis
        names: [redis, redis/redis-stack, redis/redis-stack-server, bitnami/redis, bitnami/redis-cluster, bitnamilegacy/redis, bitnamilegacy/redis-cluster]
        alike: [[[5, 0], [6, 2]], [[7, 4], [8, 4]]]
        reads: {server: Valkey, until: [8, 1], since: [7, 2]}
        without-dump: &redis-remedy give the new image an empty volume, and copy the keys that you need with a client
      - server: Valkey
        names: [valkey, valkey/valkey, bitnami/valkey, bitnami/valkey-cluster, bitnamilegacy/valkey, bitnamilegacy/valkey-cluster]
        alike: [[[7, 2], [8, 1]], [[9, 0], [9, 1]]]
        reads: {server: Redis, until: [7, 2]}
        without-dump: *redis-remedy
    users:
      - {names: [redis], since: 8, user: "999:999", starts-as-root: true, skips-mixed-folders: true}
      - {names: [redis], user: "999:999", starts-as-root: true}
      - {names: [bitnami/redis, bitnamilegacy/redis, bitnami/redis-cluster, bitnamilegacy/redis-cluster, bitnami/valkey, bitnamilegacy/valkey, bitnami/valkey-cluster, bitnamilegacy/valkey-cluster], user: "1001:0"}
    engines: [redis, valkey]
    without-tls: [[redis://, rediss://], [valkey://, valkeys://], [tls=false, tls=true], [ssl=false, ssl=true]]

redis-cluster:
  title: Redis Cluster
  database: true
  ports:
    - {port: 6379, from: [clients, members], private: database, purpose: data; resharding between members, idle-timeout: 8h}
    - {port: 16379, from: members, private: database, purpose: cluster bus (data port + 10000)}
  quorum: majority
  replication: {mode: asynchronous}
  sizes: {usual: [6], min: 6}
  data: {folder: /var/lib/redis}
  user: redis
  announce:
    - {set-by: [cluster-announce-ip, cluster-announce-hostname], write: "--cluster-announce-ip ${{ address }}", into: command, automatic: true, to-clients: true, when: [cluster-enabled yes, cluster-enabled=yes, REDIS_NODES]}
  settings: {set-by: [cluster-enabled], write: --cluster-enabled yes, into: command, image: redis, without: each server is alone and refuses to join a cluster}
  sysctls: {name: vm.overcommit_memory, value: 1}
  ready:
    not-while: its cluster is down
    weak: [ping, PING, PONG]
    checks: {command: "redis-cli cluster info | grep -q cluster_state:ok", unless: [requirepass, REDIS_PASSWORD, aclfile, tls-port, valkey-server]}
  checked-settings:
    - {set-by: port, holds: listener}
    - {set-by: bind, holds: listener}
    - {set-by: maxmemory, holds: memory}
    - {set-by: [tls-cert-file, tls-key-file], holds: file}
    - {set-by: dir, holds: data-folder}
  notes:
    - "Quorum: a majority of the masters."
    - "First start: join the members with `redis-cli --cluster create`."
    - "`simulate` counts instances. It does not know which of them hold the copies of a piece of data."
    - "Sizes: at least three masters with a replica each."
  members:
    add-by-hand: "`redis-cli --cluster add-node ADDRESS:6379 OTHER:6379`"
    remove-by-hand: "move its slots with `redis-cli --cluster reshard`, and run `redis-cli --cluster del-node OTHER:6379 ID`"
  sources:
    - redis/redis-doc docs/management/scaling.md
    - Debian package redis-server 7.0.15 (redis.conf)
    - redis/redis-doc docs/management/admin.md

mongodb:
  title: MongoDB
  database: true
  roles: [mongod, shard, config, router]
  ports:
    - {port: 27017, role: [mongod, router], from: [clients, members], private: database, purpose: database and replication; also routers (mongos), idle-timeout: 8h}
    - {port: 27018, role: shard, from: members, private: database, title: MongoDB's shards, purpose: shard member}
    - {port: 27019, role: config, from: members, private: database, title: MongoDB's config servers, purpose: config server}
  quorum: majority
  voters: [mongod, shard, config]
  replication: {mode: unknown, role: [mongod, shard], because: clients and arbiters affect how many members confirm a write, setting: "the write concern `w`"}
  sizes: {usual: [3, 5, 7], min: 3, max: 50}
  data: {folder: /var/lib/mongodb, role: [mongod, shard, config]}
  user: mongodb:mongodb
  settings:
    - {set-by: &mongodb-replica-set [--replSet, replSetName], write: --replSet=SERVICE, into: command, role: [mongod, shard, config], without: each server is alone and has other data}
    # With a root user, the image adds --auth. The file comes first, because the option would count as its setting.
    - set-by: [keyFile, clusterAuthMode]
      write: ${{ secret MONGODB_KEY }}
      into: file
      path: /etc/mongodb.key
      needed-by: *mongodb-replica-set
      when: &mongodb-logins [--auth, MONGO_INITDB_ROOT_USERNAME, MONGODB_INITDB_ROOT_USERNAME, "authorization: enabled"]
    - set-by: [keyFile, clusterAuthMode]
      write: --keyFile=/etc/mongodb.key
      into: command
      needed-by: *mongodb-replica-set
      when: *mongodb-logins
      without: a member of a replica set with logins exits without a key file, such as the output of `openssl rand -hex 32`
  ulimits: {name: nofile, value: 64000}
  files: {set-by: keyFile, must-be: private}
  initial-secrets: [MONGO_INITDB_ROOT_PASSWORD, MONGODB_ROOT_PASSWORD, MONGODB_PASSWORD]
  passwords:
    setup: |
      [ "$VARIABLE" != MONGODB_PASSWORD ] || { echo 'only the root user can change its own password' >&2; exit 1; }
      export ACCOUNT="${MONGO_INITDB_ROOT_USERNAME:-${MONGODB_ROOT_USER:-root}}"
      [ ! -r "${MONGO_INITDB_ROOT_USERNAME_FILE-}" ] || ACCOUNT=$(cat "$MONGO_INITDB_ROOT_USERNAME_FILE")
      shell() { mongosh --quiet --norc admin --eval "const given = process.env; db.auth(given.ACCOUNT, given.PASSWORD); $1"; }
    login: shell ''
    change: shell 'db.changeUserPassword(given.ACCOUNT, given.NEW_PASSWORD)'
  ready:
    not-while: it synchronises or recovers
    weak: [ping, serverStatus]
    role: mongod
    checks:
      command: "mongosh --quiet --eval 'const h = db.hello(); quit(h.isWritablePrimary || h.secondary || h.arbiterOnly || h.isreplicaset ? 0 : 1)'"
      when: [--replSet, replSetName, MONGODB_REPLICA_SET]
      unless: [--port, --shardsvr, --configsvr, requireTLS]
  checked-settings:
    - {set-by: [--replSet, replSetName], holds: shared, in-clients: replicaSet, role: mongod}
    - {set-by: [--replSet, replSetName], holds: shared, role: config}
    - {set-by: --port, holds: listener}
    - {set-by: [--wiredTigerCacheSizeGB, cacheSizeGB], holds: memory}
    - {set-by: [--keyFile, --tlsCertificateKeyFile], holds: file}
    - {set-by: dbPath, holds: data-folder}
  role-requirements:
    - {role: router, requires: config}
    - {role: router, requires: shard}
  pitfalls:
    - when: directConnection=true
      of-clients: true
      in-cluster: true
      role: mongod
      harm: the client stays with one member, and cannot write after a failover
      remedy: name the `replicaSet` instead
    - when: ["&w=0", "?w=0", "&w=1", "?w=1"]
      of-clients: true
      in-cluster: true
      harm: a failover rolls back writes that only the primary has confirmed
      remedy: write `w=majority`
    - when: [--nojournal]
      harm: writes are confirmed before they are on disk, so a power loss destroys them
      remedy: remove it
    - when: "mongodb://root:"
      with: MONGO_INITDB_ROOT_USERNAME=root
      unless: [authSource, /admin, "27017/?"]
      of-clients: true
      harm: the client looks for the user in its own database, and the image creates it in `admin`
      remedy: add `authSource=admin` to the URL
    - when: ["rs.initiate()", 'host: "localhost', 'host: "127.0.0.1']
      of-clients: true
      in-cluster: true
      harm: the set then has a member under a name that the others cannot reach
      remedy: list all members with the addresses of their nodes
    - when: "arbiterOnly: true"
      of-clients: true
      harm: an arbiter has no data, so a write for a majority waits while one other member is down
      remedy: let that member store data too
  notes:
    - "Quorum: a majority of the voting members; without it no primary and so no writes."
    - "Ready: the check needs mongosh. It also passes without a replica set configuration, so that you can run rs.initiate() after the first start."
    - "Sizes: at most seven vote."
    - "Data: /data/db; packages use /var/lib/mongodb (Debian, Ubuntu) or /var/lib/mongo (RHEL, SUSE)."
  unchecked: [initial-secrets, the user of the package, "the check in mongosh, and its field for arbiters"]
  # The facts leave out collections whose documents expire. An archive ends with four bytes 0xff.
  backup:
    setup: |
      setting() { printenv "MONGO_INITDB_ROOT_$1" || cat "$(printenv "MONGO_INITDB_ROOT_$1_FILE" || echo /dev/null)"; }
      user=$(setting USERNAME)
      tool() { "$@" ${user:+--username "$user" --authenticationDatabase admin --config /dev/fd/3} 3<<END
      password: '$(setting PASSWORD | sed "s/'/''/g")'
      END
      }
    # While the image initialises a server, that file exists.
    ready: |
      initialises() { [ -e "${TMPDIR:-/tmp}/docker-entrypoint-temp-mongod.pid" ]; }
      ! initialises && tool mongodump --archive --db admin --collection system.version >/dev/null && ! initialises
    # The shell has no file for a password, and other users can read command lines.
    client: |
      [ "$#" != 0 ] || exec mongosh ${user:+--username "$user" --authenticationDatabase admin}
      tool "$@"
    accounts: tool mongodump --archive --db admin
    logins: |
      tool mongoexport --quiet --db admin --collection system.users --type csv --noHeaderLine --fields db,user |
        awk -F, '{ print $1 "." $2 "\tdb.getSiblingDB(\"" $1 "\").changeUserPassword(\"" $2 "\", \"NEW\")" }'
    dump: tool mongodump --archive
    facts: |
      [ "$(tail -c 4 "$1" | od -An -tx1)" = ' ff ff ff ff' ]
      expiring=$(head -c 16M "$1" | tr '\0' '\n' | sed -n '/"expireAfterSeconds"/s/.*"collectionName":"\([^"]*\)".*/.\1 has /p')
      tr -d '`' <"$2" | sed -nE '/dumping (admin|config)\./d; s/.*done dumping (.*) \((.*)\)$/\1 has \2/p' | { grep -vFf /dev/fd/3 || true; } 3<<END
      ${expiring:-//}
      END
    # With --drop, the users of the archive would end the session before the indexes are built. A server keeps the
    # documents that are older than their validator.
    restore: |
      file=$(mktemp)
      cat >"$file"
      load() { tool mongorestore --archive="$file" --nsExclude 'admin.*' --drop --bypassDocumentValidation "$@"; }
      if [ -z "$LENIENT" ]; then load --stopOnError; else load || load --noIndexRestore; fi
      [ -n "$WITHOUT_PASSWORDS" ] || tool mongorestore --archive="$file" --nsInclude 'admin.*'
      rm "$file"
  members:
    add-by-hand: "`rs.add('ADDRESS:27017')` on the primary"
    remove-by-hand: "`rs.remove('ADDRESS:27017')` on the primary"
  sources:
    - docker-library/mongo Dockerfile-linux.template
    - docker-library/docs mongo/content.md, "Where to Store Data"
    - mongodb/docs source/reference/default-mongodb-port.txt and source/core/replica-set-architectures.txt
    - MongoDB Manual, "Upgrade a Standalone to 8.0" and "Upgrade 8.0 Standalone to 8.3"
    - bitnami/containers bitnami/mongodb/docker-compose.yml
    - https://blog.csdn.net/bg1017759447/article/details/115028965 (translation of the vendor's table of data paths)
    - mongodb/docs source/tutorial/deploy-replica-set-with-keyfile-access-control.txt and source/reference/ulimit.txt
  recognition:
    as-of: 2026-08-21
    images:
      - names: [mongo, mongodb, mongodb/mongodb-community-server, mongodb/mongodb-enterprise-server, percona/percona-server-mongodb]
        programs: [mongod]
        volumes: [/data/db, /data/configdb]
        data:
          - {folder: /data/db, set-by: [--dbpath], unless: [--configsvr]}
          - {folder: /data/configdb, set-by: [--dbpath], when: [--configsvr]}
      - names: [bitnami/mongodb, bitnami/mongodb-sharded, bitnamilegacy/mongodb, bitnamilegacy/mongodb-sharded]
        data: [{folder: /bitnami/mongodb, set-by: [MONGODB_DATA_DIR]}]
    votes: {when: [--replSet, replSetName, MONGODB_REPLICA_SET], peers: [27017, 27018, 27019]}
    ports: [27017, 27018, 27019]
    kernels:
      - major: 8
        os: ubuntu-26.04
        because: its memory allocator crashes on Linux 6.19 to 7.0.13, and builds such as 8.0.30 and 8.3.9 refuse this kernel, which calls itself 7.0.0
        instead: debian-13
        unless: [glibc.pthread.rseq=1]
    formats:
      - server: MongoDB
        names: [mongo, mongodb, mongodb/mongodb-community-server, mongodb/mongodb-enterprise-server, percona/percona-server-mongodb, bitnami/mongodb, bitnamilegacy/mongodb]
        through: [[4, 0], [4, 2], [4, 4], [5], [6], [7], [8, 0]]
        condition: the featureCompatibilityVersion of the data has to be that of the older image
    users:
      - {names: [mongo], user: "999:999", starts-as-root: true}
      - {names: [bitnami/mongodb, bitnamilegacy/mongodb, bitnami/mongodb-sharded, bitnamilegacy/mongodb-sharded], user: "1001:0"}

cassandra:
  title: Cassandra
  database: true
  ports:
    - {port: 7000, from: members, private: coordination, title: Cassandra's gossip}
    - {port: 7199, from: local, private: management, title: Cassandra's management port}
    - {port: 9042, from: clients, private: database}
    - {port: 7001, from: members, feature: tls, private: coordination, title: Cassandra's gossip, purpose: separate port for TLS between members}
  replication: {mode: unknown, because: each keyspace has its own replication factor, setting: "the clients' consistency level"}
  data: {folder: /var/lib/cassandra}
  user: cassandra:cassandra
  announce:
    - {set-by: [CASSANDRA_BROADCAST_ADDRESS, broadcast_address], write: "CASSANDRA_BROADCAST_ADDRESS=${{ address }}", into: environment, automatic: true, when: [seeds]}
  peers: {set-by: [seeds], write: "CASSANDRA_SEEDS=${{ members SERVICE }}", into: environment}
  member-names: [seeds]
  sysctls: {name: vm.max_map_count, value: 1048576}
  ulimits: {name: nofile, value: 100000}
  checked-settings:
    - {set-by: cluster_name, holds: shared}
    - {set-by: -Xmx, holds: memory}
  notes:
    - "Quorum: each request chooses how many copies must answer. Write `quorum: majority` if clients use QUORUM."
    - "`simulate` counts instances. It does not know which of them hold the copies of a piece of data."
  members:
    remove-by-hand: "`nodetool decommission` on MEMBER, or `nodetool removenode ID` if it is dead"
  sources:
    - docker-library/cassandra Dockerfile.template
    - docker-library/docs cassandra/content.md
    - scylladb/scylladb dist/docker
    - apache/cassandra conf/cassandra-env.sh, debian/dirs and doc/modules/cassandra/pages/architecture/dynamo.adoc
    - docker-library/cassandra docker-entrypoint.sh
    - apache/cassandra debian/cassandra-sysctl.conf and debian/cassandra.conf
  recognition:
    as-of: 2026-08-21
    images:
      - {names: [cassandra], programs: [cassandra], volumes: [/var/lib/cassandra], data: [{folder: /var/lib/cassandra}]}
      - {names: [scylladb/scylla, scylla], announce: "--broadcast-address ${{ address }}", data: [{folder: /var/lib/scylla}]}
      - {names: [bitnami/cassandra, bitnamilegacy/cassandra], data: [{folder: /bitnami/cassandra}]}
    listens: {everywhere: auto}
    ports: [7199, 9042]
    users:
      - {names: [cassandra], user: "999:999", starts-as-root: true}
      - {names: [bitnami/cassandra, bitnamilegacy/cassandra], user: "1001:0"}

couchdb:
  title: CouchDB
  database: true
  ports:
    - {port: 5984, from: [clients, members], private: database, purpose: API and cluster setup}
    - {port: 4369, from: members, feature: cluster, private: management, title: Erlang's port mapper, purpose: peer discovery (epmd)}
    - {port: 9100, from: members, feature: cluster, private: management, title: CouchDB's nodes, purpose: between members}
  data: {folder: /var/lib/couchdb}
  user: couchdb:couchdb
  member-names: [NODENAME]
  files: {path: /opt/couchdb/.erlang.cookie, must-be: private}
  notes:
    - "Ports: the image fixes 9100. Elsewhere, set inet_dist_listen_min and inet_dist_listen_max in vm.args, or the port is random."
  unchecked: [the quorum of a cluster, the user of the package, the cookie file]
  sources:
    - apache/couchdb-docker Dockerfile
    - docker-library/docs couchdb/content.md, "Where to Store Data"
    - apache/couchdb src/docs/src/setup/cluster.rst
    - apache/couchdb-pkg debian/couchdb.links
  recognition:
    as-of: 2025-11-11
    images:
      - {names: [couchdb, apache/couchdb], volumes: [/opt/couchdb/data], data: [{folder: /opt/couchdb/data}]}
      - {names: [bitnami/couchdb, bitnamilegacy/couchdb], volumes: [/bitnami/couchdb], data: [{folder: /bitnami/couchdb}]}
    ports: [5984]
    users:
      - {names: [couchdb, apache/couchdb], user: "5984:5984", starts-as-root: true}
      - {names: [bitnami/couchdb, bitnamilegacy/couchdb], user: "1001:0"}

couchbase:
  title: Couchbase
  database: true
  ports:
    - {port: 8091, from: clients, private: management, title: Couchbase's administration}
    - {port: 11210, from: clients, private: database}
    - {port: 8092-8097, from: clients, private: database, purpose: "views, query, search, analytics, eventing and backup"}
    - {port: 11207, from: clients, feature: tls, private: database, purpose: data with TLS}
    - {port: 18091-18097, from: clients, feature: tls, private: database, purpose: 8091-8097 with TLS}
  data: {folder: /opt/couchbase/var}
  ulimits: {name: nofile, value: 200000}
  notes:
    - These ports are for a single server. Declare replication with `listen` and `traffic-to`.
  sources:
    - docker-library/docs couchbase/content.md
    - couchbase/docker generate/templates/couchbase-server/Dockerfile.template
  recognition:
    as-of: 2026-08-21
    images:
      - {names: [couchbase, couchbase/server], volumes: [/opt/couchbase/var], data: [{folder: /opt/couchbase/var}]}
    ports: [11210]

neo4j:
  title: Neo4j
  database: true
  ports:
    - {port: 7687, from: clients, private: database, idle-timeout: 1h}
    - {port: 7474, from: clients, private: database, purpose: HTTP API and Browser}
    - {port: 7473, from: clients, feature: tls, private: database, purpose: the same with TLS}
    - {port: 6362, from: operators, feature: backup, private: database, purpose: online backup; loopback by default}
  data: {folder: /var/lib/neo4j/data}
  user: neo4j
  initial-secrets: [NEO4J_AUTH]
  notes:
    - These ports are for a single server. Declare replication with `listen` and `traffic-to`.
  unchecked: [initial-secrets, the user of the package, the idle timeout]
  sources:
    - neo4j/docker-neo4j docker-image-src
    - docker-library/docs neo4j/content.md
    - neo4j/docs-operations modules/ROOT/pages/configuration/ports.adoc and file-locations.adoc
  recognition:
    as-of: 2026-04-14
    images:
      - {names: [neo4j], programs: [neo4j], volumes: [/data, /logs], data: [{folder: /data, set-by: [NEO4J_server_directories_data, NEO4J_dbms_directories_data]}]}
      - {names: [bitnami/neo4j, bitnamilegacy/neo4j], data: [{folder: /bitnami/neo4j}]}
    ports: [7687]
    users:
      - {names: [neo4j], user: "7474:7474", starts-as-root: true}
      - {names: [bitnami/neo4j, bitnamilegacy/neo4j], user: "1001:0"}

arangodb:
  title: ArangoDB
  database: true
  ports:
    - {port: 8529, from: clients, private: database}
  data: [{folder: /var/lib/arangodb3}, {folder: /var/lib/arangodb3-apps}]
  initial-secrets: [ARANGO_ROOT_PASSWORD]
  notes:
    - These ports are for a single server. Declare replication with `listen` and `traffic-to`.
  unchecked: [initial-secrets]
  sources:
    - arangodb/arangodb-docker Dockerfile
    - docker-library/docs arangodb/content.md
    - arangodb/arangodb etc/arangodb3/arangod.conf.in
  recognition:
    as-of: 2024-03-25
    images:
      - names: [arangodb, arangodb/arangodb, arangodb/enterprise]
        programs: [arangod, arangodb]
        volumes: [/var/lib/arangodb3, /var/lib/arangodb3-apps]
        data: [{folder: /var/lib/arangodb3, set-by: [--database.directory]}]
    ports: [8529]

rethinkdb:
  title: RethinkDB
  database: true
  ports:
    - {port: 28015, from: clients, private: database, idle-timeout: 8h}
    - {port: 29015, from: members, private: database, title: RethinkDB's nodes, purpose: between members}
    - {port: 8080, from: operators, private: database, title: RethinkDB's console, purpose: administration}
  data: {folder: /var/lib/rethinkdb}
  majority-when: [--join]
  announce:
    - {set-by: [--canonical-address], write: "--canonical-address ${{ address }}", into: command, when: [--join]}
  member-names: [--join]
  unchecked: the quorum of a cluster
  sources:
    - rethinkdb/rethinkdb-dockerfiles Dockerfile
    - RethinkDB documentation, command line options
    - rethinkdb/rethinkdb packaging/assets/config/default.conf.sample
  recognition:
    as-of: 2023-12-13
    images:
      - {names: [rethinkdb], programs: [rethinkdb], volumes: [/data], data: [{folder: /data, set-by: [--directory, -d]}]}
    ports: [28015]

influxdb:
  title: InfluxDB
  database: true
  ports:
    - {port: 8086, from: clients, private: database}
    - {port: 8181, from: clients, feature: v3, private: database, purpose: API of version 3}
  data: {folder: /var/lib/influxdb}
  initial-secrets: [DOCKER_INFLUXDB_INIT_PASSWORD, DOCKER_INFLUXDB_INIT_ADMIN_TOKEN, INFLUXDB_ADMIN_PASSWORD, INFLUXDB_USER_PASSWORD]
  notes:
    - These ports are for a single server. Declare replication with `listen` and `traffic-to`.
    - "Ports: version 3 does not listen on 8086. Write `listen: [8181]` to leave it out."
    - "Data: write `data` for a host process of version 3."
  unchecked: [initial-secrets, the data folder of the packages of versions 2 and 3]
  sources:
    - influxdata/influxdata-docker Dockerfile
    - docker-library/docs influxdb/content.md
    - docker-library/official-images library/influxdb
    - Debian package influxdb 1.6.7 (influxdb.conf)
  recognition:
    as-of: 2026-08-21
    latest: 2
    images:
      - {names: [influxdb], until: 1, programs: [influxd], volumes: [/var/lib/influxdb], data: [{folder: /var/lib/influxdb, set-by: [INFLUXDB_DATA_DIR]}]}
      - names: [influxdb]
        since: 2
        until: 2
        programs: [influxd]
        volumes: [/var/lib/influxdb2, /etc/influxdb2]
        data: [{folder: /var/lib/influxdb2, set-by: [--engine-path, INFLUXD_ENGINE_PATH]}]
      - {names: [influxdb], since: 3, programs: [influxdb3, serve], data: [{folder: /home/influxdb3/.influxdb3, set-by: [--data-dir, INFLUXDB3_DATA_DIR]}]}
      - {names: [bitnami/influxdb, bitnamilegacy/influxdb], volumes: [/bitnami/influxdb], data: [{folder: /bitnami/influxdb}]}
    ports: [8086]
    users:
      - {names: [bitnami/influxdb, bitnamilegacy/influxdb], user: "1001:0"}

clickhouse:
  title: ClickHouse
  database: true
  ports:
    - {port: 8123, from: clients, private: database}
    - {port: 9000, from: [clients, members], private: database, purpose: native protocol; distributed queries, idle-timeout: 1h}
    - {port: 9009, from: members, feature: replication, private: database, purpose: replication}
    - {port: 9010, from: members, feature: replication-tls, private: database, purpose: replication with TLS}
    - {port: 8443, from: clients, feature: tls, private: database, purpose: HTTPS}
    - {port: 9440, from: [clients, members], feature: tls, private: database, purpose: native protocol with TLS, idle-timeout: 1h}
    - {port: 9004, from: clients, feature: mysql, private: database, purpose: MySQL protocol}
    - {port: 9005, from: clients, feature: postgresql, private: database, purpose: PostgreSQL protocol}
    - {port: 9363, from: operators, feature: metrics, private: database, purpose: metrics}
  data: {folder: /var/lib/clickhouse}
  user: clickhouse:clickhouse
  ulimits: {name: nofile, value: 262144}
  notes:
    - "Declare ZooKeeper or ClickHouse Keeper (9181, 9234) as a separate service with its own quorum."
    - "`simulate` counts instances. It does not know which of them hold the copies of a piece of data."
  unchecked: [the idle timeout]
  sources:
    - ClickHouse/ClickHouse docker/server/Dockerfile.alpine
    - docker-library/docs clickhouse/content.md
    - ClickHouse/clickhouse-docs docs/en/guides/sre/network-ports.md
    - Debian package clickhouse-server 18.16.1 (config.xml)
  recognition:
    as-of: 2026-08-21
    images:
      - {names: [clickhouse, clickhouse/clickhouse-server, clickhouse-server, yandex/clickhouse-server], volumes: [/var/lib/clickhouse], data: [{folder: /var/lib/clickhouse}]}
      - {names: [bitnami/clickhouse, bitnamilegacy/clickhouse], data: [{folder: /bitnami/clickhouse}]}
    users:
      - {names: [clickhouse, clickhouse/clickhouse-server], user: "101:101", starts-as-root: true}
      - {names: [bitnami/clickhouse, bitnamilegacy/clickhouse], user: "1001:0"}

elasticsearch:
  title: Elasticsearch
  database: true
  ports:
    - {port: 9200, from: clients, private: database, purpose: REST API; next free port up to 9300}
    - {port: 9300, from: members, private: coordination, title: Elasticsearch's nodes, purpose: transport; next free port up to 9400}
    - {port: 9443, from: clients, feature: remote-clusters, purpose: other clusters (API keys)}
  quorum: majority
  replication: {mode: unknown, because: each index has its own number of copies, setting: "`index.number_of_replicas`"}
  sizes: {usual: [3], min: 3}
  data: {folder: /var/lib/elasticsearch}
  user: elasticsearch:elasticsearch
  announce:
    - {set-by: [network.publish_host, publish_host, PUBLISH__HOST, ADVERTISED_HOSTNAME], write: "network.publish_host=${{ address }}", into: environment, automatic: true, when: [seed_hosts, SEED__HOSTS, unicast.hosts, CLUSTER_HOSTS]}
  peers:
    set-by: [seed_hosts, SEED__HOSTS, seed_providers, SEED__PROVIDERS, unicast.hosts, hosts_provider, CLUSTER_HOSTS, ENROLLMENT_TOKEN]
    write: discovery.seed_hosts=${{ members SERVICE }}
    into: environment
    alone: [discovery.type=single-node, "discovery.type:single-node"]
  settings:
    - {set-by: [initial_master_nodes], write: "cluster.initial_master_nodes=${{ members SERVICE }}", into: environment, with-peers: true}
    - &first-managers {set-by: [initial_cluster_manager_nodes, initial_master_nodes], write: "cluster.initial_cluster_manager_nodes=${{ members SERVICE }}", into: environment, with-peers: true, image: opensearch}
  member-names: [seed_hosts, unicast.hosts]
  sysctls: {name: vm.max_map_count, value: 1048576, least: 262144, unless: [discovery.type=single-node, "discovery.type:single-node", allow_mmap=false, "allow_mmap:false"]}
  ulimits:
    - {name: nofile, value: 65536, least: 65535}
    - {name: memlock, value: -1, least: -1, when: [memory_lock=true, "memory_lock:true"], unless: [discovery.type=single-node, "discovery.type:single-node"]}
  ready:
    not-while: it has not joined its cluster
    weak: [local=true, missing authentication]
    checks:
      - port: 9200
        path: &cluster-health /_cluster/health?timeout=1s
        when: [xpack.security.enabled=false, "xpack.security.enabled:false", DISABLE_SECURITY_PLUGIN=true, plugins.security.disabled=true]
        unless: [readiness.port]
      - command: 'curl -fsS -u "elastic:$ELASTIC_PASSWORD" "http://127.0.0.1:9200/_cluster/health?timeout=1s"'
        when: [ELASTIC_PASSWORD=]
        unless: [readiness.port, http.ssl.enabled=true, "http.ssl.enabled:true"]
        container: true
      - command: 'curl -fsSk -u "elastic:$ELASTIC_PASSWORD" "https://127.0.0.1:9200/_cluster/health?timeout=1s"'
        when: [ELASTIC_PASSWORD=]
        unless: [readiness.port]
        container: true
  checked-settings:
    - {set-by: node.name, holds: id}
    - {set-by: cluster.name, holds: shared}
    - {set-by: -Xmx, holds: memory}
  notes:
    - "Quorum: a majority of the master-eligible members."
    - "First start: remove cluster.initial_master_nodes after the cluster has formed. With security, the members also need certificates."
    - "Ready: with security, the check needs the variable ELASTIC_PASSWORD. Without it, set readiness.port and check that port with TCP."
    - "Sizes: master-eligible; data members any number."
    - "Data: packages; an unpacked archive uses data/ in its own folder."
  unchecked: [the user of the package, the reply to the check without a master]
  members:
    remove-by-hand: "`POST /_cluster/voting_config_exclusions?node_names=MEMBER`"
  sources:
    - elastic/elasticsearch docs/reference/setup/install/docker.asciidoc
    - elastic/elasticsearch docs/reference/modules/discovery/quorums.asciidoc
    - opensearch-project/documentation-website _install-and-configure/install-opensearch/docker.md
    - bitnami/containers bitnami/elasticsearch, bitnami/opensearch
    - https://elastic.co/docs/reference/elasticsearch/configuration-reference/networking-settings
    - https://elastic.co/docs/deploy-manage/distributed-architecture/discovery-cluster-formation/modules-discovery-bootstrap-cluster
    - elastic/docs-content#3114 (9443)
    - https://www.cnblogs.com/wintersweet321/p/11622767.html (copy of the vendor's table of paths)
    - firewalld/firewalld config/services/elasticsearch.xml
    - elastic/elasticsearch docs/reference/cluster/health.asciidoc and distribution/docker/src/docker/Dockerfile
  recognition:
    as-of: 2026-08-20
    images:
      - {names: [elasticsearch], data: [{folder: /usr/share/elasticsearch/data, set-by: [path.data, -Epath.data]}]}
      - {names: [opensearch, opensearchproject/opensearch], data: [{folder: /usr/share/opensearch/data, set-by: [path.data, -Epath.data]}]}
      - {names: [bitnami/elasticsearch, bitnamilegacy/elasticsearch], announce: "ELASTICSEARCH_ADVERTISED_HOSTNAME=${{ address }}", data: [{folder: /bitnami/elasticsearch/data, set-by: [ELASTICSEARCH_DATA_DIR_LIST]}]}
      - {names: [bitnami/opensearch, bitnamilegacy/opensearch], announce: "OPENSEARCH_ADVERTISED_HOSTNAME=${{ address }}", data: [{folder: /bitnami/opensearch/data, set-by: [OPENSEARCH_DATA_DIR_LIST]}]}
    votes:
      when: [discovery.seed_hosts, cluster.initial_master_nodes, cluster.initial_cluster_manager_nodes, discovery.zen.minimum_master_nodes, CLUSTER_HOSTS]
      peers: [9300]
      unless: [discovery.type=single-node, node.master=false, node.roles=!master]
    listens: {set-by: [network.host, -Enetwork.host, http.host, -Ehttp.host, transport.host, -Etransport.host]}
    ports: [9200, 9300]
    users:
      - {names: [elasticsearch], user: "1000:0", since: 8}
      - {names: [opensearch, opensearchproject/opensearch], user: "1000:1000"}
      - {names: [bitnami/elasticsearch, bitnamilegacy/elasticsearch, bitnami/opensearch, bitnamilegacy/opensearch], user: "1001:0"}

opensearch:
  title: OpenSearch
  database: true
  roles: [node, dashboards]
  ports:
    - {port: 9200, role: node, from: [clients, dashboards], private: database, purpose: REST API}
    - {port: 9300, role: node, from: node, private: database, purpose: transport and cross-cluster search}
    - {port: 5601, role: dashboards, from: clients, purpose: Dashboards}
  quorum: majority
  voters: node
  replication: {mode: unknown, role: node, because: each index has its own number of copies, setting: "`index.number_of_replicas`"}
  sizes: {usual: [3], min: 3}
  data: {folder: /var/lib/opensearch, role: node}
  user: opensearch:opensearch
  announce:
    - {set-by: [network.publish_host, publish_host, PUBLISH__HOST, ADVERTISED_HOSTNAME], write: "network.publish_host=${{ address }}", into: environment, automatic: true, when: [seed_hosts, SEED__HOSTS, unicast.hosts, CLUSTER_HOSTS], role: node}
  peers:
    set-by: [seed_hosts, SEED__HOSTS, seed_providers, SEED__PROVIDERS, unicast.hosts, hosts_provider, CLUSTER_HOSTS, ENROLLMENT_TOKEN]
    write: discovery.seed_hosts=${{ members SERVICE }}
    into: environment
    alone: [discovery.type=single-node, "discovery.type:single-node"]
    role: node
  settings: *first-managers
  member-names: [seed_hosts, unicast.hosts]
  sysctls: {name: vm.max_map_count, value: 1048576, least: 262144, unless: [discovery.type=single-node, "discovery.type:single-node", allow_mmap=false, "allow_mmap:false"], role: node}
  ulimits:
    - {name: nofile, value: 65536, least: 65535, role: node}
    - {name: memlock, value: -1, least: -1, when: [memory_lock=true, "memory_lock:true"], unless: [discovery.type=single-node, "discovery.type:single-node"], role: node}
  initial-secrets: [OPENSEARCH_INITIAL_ADMIN_PASSWORD]
  ready:
    not-while: it has not joined its cluster
    weak: [local=true]
    role: node
    checks: {port: 9200, path: *cluster-health, when: [DISABLE_SECURITY_PLUGIN=true, plugins.security.disabled=true, "plugins.security.disabled:true"]}
  checked-settings:
    - {set-by: node.name, holds: id}
    - {set-by: cluster.name, holds: shared}
    - {set-by: -Xmx, holds: memory}
  notes:
    - "Quorum: a majority of the cluster-manager-eligible nodes."
    - "Sizes: cluster managers."
  unchecked: [initial-secrets, the user of the package, the reply to the check without a cluster manager]
  members:
    remove-by-hand: "`POST /_cluster/voting_config_exclusions?node_names=MEMBER`"
  sources:
    - opensearch-project/documentation-website _install-and-configure/install-opensearch/index.md
    - opensearch-project/documentation-website _install-and-configure/configuring-opensearch/network-settings.md
    - opensearch-project/OpenSearch distribution/packages/src/common/systemd/opensearch.service
    - opensearch-project/opensearch-build docker/release/dockerfiles/opensearch.al2023.dockerfile

solr:
  title: Solr
  database: true
  ports:
    - {port: 8983, from: clients, private: database}
  data: {folder: /var/solr}
  user: solr:solr
  announce:
    - {set-by: [SOLR_HOST, SOLR_HOST_ADVERTISE, -Dhost], write: "SOLR_HOST=${{ address }}", into: environment, to-clients: true, when: [ZK_HOST]}
  ulimits: {name: nofile, value: 65000}
  notes:
    - These ports are for a single server. Declare replication with `listen` and `traffic-to`.
  unchecked: [the user of the package]
  sources:
    - apache/solr-docker Dockerfile
    - apache/solr solr/bin/install_solr_service.sh
    - apache/solr solr/bin/solr and solr/bin/solr.in.sh
  recognition:
    as-of: 2026-03-03
    images:
      - {names: [solr], programs: [solr, solr-foreground, solr-precreate, solr-demo, solr-create], volumes: [/var/solr], data: [{folder: /var/solr, set-by: [SOLR_HOME]}]}
    ports: [8983]
    users:
      - {names: [solr], user: "8983:8983"}

qdrant:
  title: Qdrant
  database: true
  ports:
    - {port: 6333, from: clients, private: database, purpose: HTTP}
    - {port: 6334, from: clients, private: database, purpose: gRPC}
  notes:
    - These ports are for a single server. Declare a cluster with `listen` and `traffic-to`.
    - "Data: write `data` for a host process."
  sources:
    - qdrant/qdrant docs/QUICK_START.md and config/config.yaml
  recognition:
    as-of: 2027-01-08
    images:
      - {names: [qdrant/qdrant], data: [{folder: /qdrant/storage, set-by: [QDRANT__STORAGE__STORAGE_PATH]}]}

meilisearch:
  title: Meilisearch
  ports:
    - {port: 7700, from: clients, private: database, title: a Meilisearch without `MEILI_MASTER_KEY`}
  notes:
    - "Data: write `data` for a host process."
  sources:
    - Meilisearch documentation, "Using Meilisearch with Docker"
  recognition:
    as-of: 2027-01-08
    images:
      - {names: [getmeili/meilisearch], since: 1, data: [{folder: /meili_data, set-by: [--db-path, MEILI_DB_PATH]}]}
    logins: [MEILI_MASTER_KEY, --master-key]

memcached:
  title: memcached
  database: true
  ports:
    - {port: 11211, from: clients, private: database, idle-timeout: 8h}
    - {port: 11211/udp, from: clients, feature: udp, private: database}
  sources:
    - docker-library/docs memcached/content.md
    - Debian package memcached 1.6.18 (manual page)
  recognition:
    as-of: 2026-08-21
    images:
      - {names: [memcached, bitnami/memcached]}
    listens: {set-by: [-l]}
    ports: [11211, 11211/udp]

openldap:
  title: OpenLDAP
  ports:
    - {port: 389, from: [clients, members], private: database, title: LDAP, purpose: LDAP and StartTLS; replication between servers, idle-timeout: 8h}
    - {port: 636, from: [clients, members], feature: tls, purpose: LDAP over TLS, idle-timeout: 8h}
    - {port: 389/udp, from: clients, feature: udp, private: database, title: LDAP}
  sizes: {usual: [2], min: 2}
  data: {folder: /var/lib/ldap}
  notes:
    - "Quorum: replicas hold full copies."
  sources:
    - osixia/docker-openldap README.md
    - bitnami/containers bitnami/openldap/README.md
    - firewalld/firewalld config/services/ldap.xml
    - firewalld/firewalld config/services/ldaps.xml
    - Debian package slapd 2.5.13 (postinst, slapd.init.ldif)
  recognition:
    as-of: 2026-08-20
    images:
      - {names: [osixia/openldap, openldap], data: [{folder: /var/lib/ldap}, {folder: /etc/ldap/slapd.d, holds: the configuration with the access rules}]}
      - {names: [bitnami/openldap, bitnamilegacy/openldap], data: [{folder: /bitnami/openldap}]}
    ports: [389, 389/udp]
    users:
      - {names: [bitnami/openldap, bitnamilegacy/openldap], user: "1001:0"}

active-directory:
  title: Active Directory domain controller
  ports:
    - {port: 53, from: [clients, members], purpose: DNS}
    - {port: 53/udp, from: [clients, members], private: database, purpose: DNS}
    - {port: 88, from: [clients, members], private: database, purpose: Kerberos}
    - {port: 88/udp, from: [clients, members], purpose: Kerberos}
    - {port: 123/udp, from: [clients, members], purpose: time}
    - {port: 135, from: [clients, members], private: database, purpose: RPC endpoint mapper}
    - {port: 389, from: [clients, members], private: database, purpose: LDAP}
    - {port: 389/udp, from: [clients, members], private: database, purpose: LDAP (locator)}
    - {port: 445, from: [clients, members], private: database, purpose: SMB (SYSVOL)}
    - {port: 464, from: [clients, members], purpose: Kerberos password change}
    - {port: 464/udp, from: [clients, members], purpose: Kerberos password change}
    - {port: 636, from: [clients, members], purpose: LDAP over TLS}
    - {port: 3268, from: [clients, members], private: database, purpose: global catalogue}
    - {port: 3269, from: [clients, members], purpose: global catalogue over TLS}
    - {port: 49152-65535, from: [clients, members], private: database, purpose: dynamic RPC}
  sizes: {usual: [2], min: 2}
  notes:
    - "Quorum: multi-master; five roles (FSMO) sit on one controller each."
    - "Sizes: per domain and site."
    - "Data: %SystemRoot%\\NTDS."
  sources:
    - MicrosoftDocs/SupportArticles-docs support/windows-server/active-directory/config-firewall-for-ad-domains-and-trusts.md
    - https://learn.microsoft.com/en-us/previous-versions/windows/it-pro/windows-2000-server/cc961752(v=technet.10)

# --------------------------------------------------------------------------------------------------------------- queues
rabbitmq:
  title: RabbitMQ
  ports:
    - {port: 4369, from: [members, operators], private: management, title: Erlang's port mapper, purpose: peer discovery (epmd)}
    - {port: 5672, from: clients, private: database, purpose: AMQP}
    - {port: 5671, from: clients, feature: tls, purpose: AMQP with TLS}
    - {port: 25672, from: [members, operators], private: management, title: RabbitMQ's nodes, purpose: between members and command-line tools}
    - {port: 35672-35682, from: [members, operators], feature: remote-cli, private: management, purpose: command-line tools' side of the distribution}
    - {port: 15672, from: operators, feature: management, private: management, title: RabbitMQ's management, purpose: management UI and API}
    - {port: 15671, from: operators, feature: management-tls, purpose: management with TLS}
    - {port: 5552, from: clients, feature: stream, purpose: streams}
    - {port: 5551, from: clients, feature: stream-tls, purpose: streams with TLS}
    - {port: 6000-6500, from: members, feature: stream, private: management, purpose: stream replication}
    - {port: 61613, from: clients, feature: stomp, purpose: STOMP}
    - {port: 61614, from: clients, feature: stomp-tls, purpose: STOMP with TLS}
    - {port: 1883, from: clients, feature: mqtt, purpose: MQTT}
    - {port: 8883, from: clients, feature: mqtt-tls, purpose: MQTT with TLS}
    - {port: 15674, from: clients, feature: web-stomp, purpose: STOMP over WebSockets}
    - {port: 15675, from: clients, feature: web-mqtt, purpose: MQTT over WebSockets}
    - {port: 15692, from: operators, feature: metrics, private: management, title: RabbitMQ's metrics, purpose: metrics}
    - {port: 15691, from: operators, feature: metrics-tls, purpose: metrics with TLS}
  quorum: majority
  replication: {mode: unknown, because: only quorum queues and streams have copies, setting: "the type of each queue"}
  sizes: {usual: [3, 5], min: 3}
  data: {folder: /var/lib/rabbitmq/mnesia}
  user: rabbitmq:rabbitmq
  peers:
    set-by: [cluster_formation, cluster_nodes, join_cluster, RABBITMQ_CLUSTER, RABBITMQ_CONFIG_FILE]
    write: '${{ members SERVICE "cluster_formation.classic_config.nodes.{index} = rabbit@{node}" "\n" }}'
    into: file
    path: &rabbitmq-file /etc/rabbitmq/conf.d/20-cluster.conf
  settings:
    - {set-by: [peer_discovery_backend], write: cluster_formation.peer_discovery_backend = classic_config, into: file, path: *rabbitmq-file, with-peers: true}
    # The cookie can also be a file in a volume.
    - {set-by: [ERLANG_COOKIE, setcookie], write: "RABBITMQ_ERLANG_COOKIE=${{ secret ERLANG_COOKIE }}", into: environment, with-peers: true}
  member-names: [hostname]
  ulimits: {name: nofile, value: 65536}
  files: {path: /var/lib/rabbitmq/.erlang.cookie, must-be: private}
  initial-secrets: [RABBITMQ_DEFAULT_PASS]
  ready:
    not-while: its application is stopped or paused
    weak: [diagnostics ping, diagnostics -q ping]
    # As root, a check during the first start can create a cookie that the server cannot read.
    checks:
      - {container: true, command: 'if [ $(id -u) = 0 ] && tool=$(command -v gosu || command -v su-exec); then set -- $tool rabbitmq; fi; exec "$@" rabbitmq-diagnostics -q check_running'}
      - {command: rabbitmq-diagnostics -q check_running}
  checked-settings:
    - {set-by: cluster_formation.classic_config.nodes., holds: seeds}
    - {set-by: ERLANG_COOKIE, holds: shared}
    - {set-by: listeners.tcp.default, holds: listener}
    - {set-by: vm_memory_high_watermark.absolute, holds: memory}
    - {set-by: [ssl_options.certfile, ssl_options.keyfile], holds: file}
  pitfalls:
    - when: default_queue_type=classic
      in-cluster: true
      harm: a classic queue lives on one node, and is lost with it
      remedy: write `quorum`
    - when: loopback_users=none
      unless: [default_user, default_pass, load_definitions]
      harm: everyone can log in as `guest`, with the password `guest`
      remedy: remove it, and create a user
    - when: disk_free_limit.absolute
      below: 1000000
      harm: the value is in bytes, so the disk fills before the alarm stops the publishers
      remedy: write a unit, as in `4GB`
  notes:
    - "Quorum: a majority of the members; for quorum queues and cluster metadata."
    - "Peers: the list of peers needs `hostname: ${{ node }}`, and the same Erlang cookie on all members."
    - "Sizes: two are advised against."
  unchecked: [initial-secrets]
  members:
    add-by-hand: "`rabbitmq-queues grow rabbit@MEMBER all`, after it has joined"
    remove-by-hand: "`rabbitmqctl forget_cluster_node rabbit@MEMBER`"
  sources:
    - docker-library/rabbitmq Dockerfile-ubuntu.template
    - rabbitmq/rabbitmq-website docs/networking.md, docs/clustering.md, docs/relocate.md
    - bitnami/containers bitnami/rabbitmq/docker-compose.yml
    - rabbitmq/rabbitmq-website docs/install-debian.md and docs/monitoring/index.md
    - docker-library/rabbitmq Dockerfile-alpine.template, and issue 695
  recognition:
    as-of: 2026-06-15
    images:
      - names: [rabbitmq]
        programs: [rabbitmq-server]
        volumes: [/var/lib/rabbitmq]
        data: [{folder: /var/lib/rabbitmq, set-by: [RABBITMQ_MNESIA_BASE, RABBITMQ_MNESIA_DIR], named-by: RABBITMQ_NODENAME=rabbit@localhost}]
      - {names: [bitnami/rabbitmq, bitnamilegacy/rabbitmq], data: [{folder: /bitnami/rabbitmq/mnesia, set-by: [RABBITMQ_MNESIA_BASE]}]}
    votes: {when: [cluster_formation, join_cluster, RABBITMQ_CLUSTER], peers: [25672]}
    listens: {set-by: [RABBITMQ_NODE_IP_ADDRESS]}
    ports: [4369, 25672, 15672, 15692]
    users:
      - {names: [rabbitmq], user: "100:101", tag: alpine, starts-as-root: true}
      - {names: [rabbitmq], user: "999:999", starts-as-root: true}
      - {names: [bitnami/rabbitmq, bitnamilegacy/rabbitmq], user: "1001:0"}

kafka:
  title: Kafka
  roles: [broker, controller]
  ports:
    - {port: 9092, role: broker, from: [clients, members], private: database, purpose: clients and replication, idle-timeout: 11m}
    - {port: 9093, role: controller, from: members, private: coordination, title: Kafka's controllers, purpose: controllers}
  quorum: majority
  voters: controller
  replication:
    - mode: none
      role: broker
      when: replication.factor=1
      because: "a replication factor is 1, so the partitions of such topics have one copy"
      setting: "each `replication.factor` to 3 and `min.insync.replicas` to 2, and reassign the partitions that exist"
    - {mode: unknown, role: broker, unless: [default.replication.factor, DEFAULT_REPLICATION_FACTOR], because: "each topic has its own replication factor, and the default is 1", setting: "`default.replication.factor`"}
    - {mode: asynchronous, role: broker, when: unclean.leader.election.enable=true, because: "a replica that is behind can become the leader", setting: "`unclean.leader.election.enable` to false"}
    - {mode: unknown, role: broker, unless: [min.insync.replicas=2, min.insync.replicas=3], because: "a leader whose replicas have fallen behind can confirm writes alone", setting: "`min.insync.replicas`"}
    - {mode: all, role: broker, when: [replication.factor=2, min.insync.replicas=3], because: "each replica has a write before it is confirmed, unless a topic or a producer's `acks` asks for less"}
    - {mode: strict, role: broker, because: "two brokers have each write before it is confirmed, unless a topic or a producer's `acks` asks for less"}
    - {mode: majority, role: controller}
  sizes: {usual: [3, 5], min: 3}
  announce:
    - {set-by: [KAFKA_ADVERTISED_LISTENERS, advertised.listeners, advertised.host.name], write: "KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://${{ address }}:9092", into: environment, role: broker, to-clients: true, unless: [ROLES=controller]}
  ulimits: {name: nofile, value: 100000}
  role-requirements: {role: broker, requires: controller}
  settings:
    - {set-by: &kafka-id [node.id, NODE_ID, broker.id, BROKER_ID], write: "KAFKA_NODE_ID=${{ index }}", into: environment, role: controller, without: a member exits without an id}
    - {set-by: *kafka-id, write: "KAFKA_NODE_ID=10${{ index }}", into: environment, role: broker, without: a member exits without an id, unless: &kafka-zookeeper [zookeeper.connect, ZOOKEEPER_CONNECT]}
    - set-by: [quorum.voters, QUORUM_VOTERS, quorum.bootstrap.servers, QUORUM_BOOTSTRAP_SERVERS]
      write: 'KAFKA_CONTROLLER_QUORUM_VOTERS=${{ members VOTERS "{index}@{address}:9093" }}'
      into: environment
      role: [broker, controller]
      without: a member exits without a list of the controllers
      unless: *kafka-zookeeper
  checked-settings:
    - {set-by: [node.id, broker.id], holds: id}
    - {set-by: controller.quorum.voters, holds: voters}
    - {set-by: CLUSTER_ID, holds: shared}
    - {set-by: [default.replication.factor, offsets.topic.replication.factor], holds: copies, role: broker}
    - {set-by: min.insync.replicas, holds: required, role: broker}
    - {set-by: transaction.state.log.replication.factor, holds: copies, role: broker}
    - {set-by: transaction.state.log.min.isr, holds: required, role: broker}
    - {set-by: broker.rack, holds: zone, role: broker}
    - {set-by: [KAFKA_LISTENERS, KAFKA_CFG_LISTENERS], holds: listener}
    - {set-by: -Xmx, holds: memory}
    - {set-by: log.dirs, holds: data-folder}
  pitfalls:
    - when: [LISTENER_SECURITY_PROTOCOL_MAP, listener.security.protocol.map]
      with: [CONTROLLER_LISTENER_NAMES=CONTROLLER, controller.listener.names=CONTROLLER]
      unless: ["CONTROLLER:PLAINTEXT", "CONTROLLER:SSL", "CONTROLLER:SASL"]
      harm: a member exits if the map lacks the listener of the controllers
      remedy: add `CONTROLLER:PLAINTEXT`
    - when: [LOG_RETENTION_MS, log.retention.ms]
      below: 60000
      harm: the value is in milliseconds, so messages are deleted before a consumer reads them
      remedy: write milliseconds, or use `log.retention.hours`
    - when: [acks=0, acks=1]
      of-clients: true
      in-cluster: true
      role: broker
      harm: a failover loses messages that only the leader has confirmed
      remedy: write `all`
  notes:
    - Apache Kafka (KRaft).
    - "Quorum: a majority of the controllers."
    - "Sizes: controllers; brokers at least as many as copies (3)."
    - "Data: sample files write below /tmp, which is lost at a reboot; set log.dirs."
  unchecked: [the user of Confluent's images, "the user id of Apache's images, whose Dockerfile leaves it to adduser"]
  members:
    add-by-hand: "`kafka-metadata-quorum.sh add-controller` on MEMBER, if the quorum is dynamic"
    remove-by-hand: "reassign its partitions, and run `kafka-metadata-quorum.sh remove-controller` if the quorum is dynamic"
  sources:
    - apache/kafka docker/jvm/Dockerfile and config/kraft/server.properties
    - confluentinc/kafka-images kafka/Dockerfile
    - apache/kafka docs/ops.html, "KRaft"
    - bitnami/containers bitnami/kafka/docker-compose.yml
    - apache/kafka docs/ops.html, "OS"; connections.max.idle.ms
  recognition:
    as-of: 2026-08-20
    images:
      - names: [kafka, apache/kafka, apache/kafka-native]
        volumes: [/etc/kafka/secrets, /var/lib/kafka/data, /mnt/shared/config]
        data: [{folder: /tmp/kraft-combined-logs, set-by: [KAFKA_LOG_DIRS, KAFKA_LOG_DIR]}]
      - names: [confluentinc/cp-kafka, confluentinc/cp-server, cp-kafka]
        volumes: [/var/lib/kafka/data, /etc/kafka/secrets]
        data: [{folder: /var/lib/kafka/data, set-by: [KAFKA_LOG_DIRS]}]
      - names: [bitnami/kafka, bitnamilegacy/kafka]
        announce: KAFKA_CFG_ADVERTISED_LISTENERS=PLAINTEXT://${{ address }}:9092
        data: [{folder: /bitnami/kafka, set-by: [KAFKA_CFG_LOG_DIRS, KAFKA_CFG_LOG_DIR]}]
    votes: {when: [ROLES=controller, "ROLES=controller,broker", "ROLES=broker,controller"]}
    ports: [9092]
    users:
      - {names: [apache/kafka, apache/kafka-native], user: "1000:1000"}
      - {names: [confluentinc/cp-kafka, confluentinc/cp-server], user: "1000:1000", since: 6}
      - {names: [bitnami/kafka, bitnamilegacy/kafka], user: "1001:0"}

nats:
  title: NATS JetStream
  ports:
    - {port: 6222, from: members, private: coordination, title: NATS' cluster port}
    - {port: 4222, from: clients, purpose: clients, idle-timeout: 5m}
    - {port: 8222, from: operators, feature: monitoring, private: management, title: NATS' monitoring, purpose: HTTP monitoring}
  quorum: majority
  replication: {mode: unknown, because: each stream has its own number of copies, setting: "each stream's `replicas`"}
  sizes: {usual: [3, 5], min: 3}
  announce:
    - {set-by: [--cluster_advertise, advertise], write: "--cluster_advertise ${{ address }}:6222", into: command, when: [-routes], unless: [--no_advertise]}
  peers: {set-by: [routes, -config, -c], write: '--routes=${{ members SERVICE "nats://{address}:6222" }}', into: command}
  settings:
    - {set-by: [-js, jetstream, -config, -c], write: --jetstream, into: command, without: the servers store nothing and do not vote}
    - {set-by: [-n, -name, -server_name, -config, -c], write: "--name=${{ node }}", into: command, without: JetStream exits without a server name}
    - {set-by: [-cluster_name, -config, -c], write: --cluster_name=SERVICE, into: command, without: JetStream exits without a cluster name}
    - {set-by: [-cluster, -cluster_listen, -config, -c], write: "--cluster=nats://0.0.0.0:6222", into: command, without: it does not listen for members}
  member-names: [--routes]
  ready:
    not-while: JetStream has not caught up
    checks: {port: 8222, path: /healthz, when: [-m, --http_port, http_port, monitor_port]}
  checked-settings:
    - {set-by: [-name, server_name], holds: id}
    - {set-by: cluster_name, holds: shared}
  notes:
    - "Quorum: a majority of the JetStream servers. Write `quorum: one` without JetStream."
    - "`simulate` counts instances. It does not know which of them hold the copies of a piece of data."
    - "Data: set store_dir, and write `data` for a host process."
  unchecked: [the idle timeout]
  members:
    remove-by-hand: "`nats server cluster peer-remove MEMBER`"
  sources:
    - nats-io/nats.docs running-a-nats-service/configuration/clustering/jetstream_clustering/README.md
    - docker-library/docs nats/content.md
    - nats-io/nats-docker 2.10.x/scratch/Dockerfile
    - nats-io/nats.docs running-a-nats-service/configuration/clustering/cluster_config.md and nats_admin/monitoring/README.md
  recognition:
    as-of: 2026-08-20
    images:
      - {names: [nats], programs: [-js, --js, --jetstream], default: false, data: [{folder: /tmp/nats/jetstream, set-by: [-sd, --store_dir]}]}
    votes: {when: [-cluster, -routes], peers: [6222]}
    listens: {set-by: [-a, --addr, --net, -cluster, --cluster]}
    ports: [6222]

# ------------------------------------------------------------------------------------------------- files and registries
# `majority-when` in place of `quorum`: with that, `plan` would assume that one remaining member can restore the data of the others.
minio:
  title: MinIO
  ports:
    - {port: 9000, from: [clients, members], purpose: S3 API}
    - {port: 9001, from: operators, feature: console, private: management, title: MinIO's console, purpose: console; the port is random without --console-address}
  majority-when: [server http, "}:9000", quiet http, ":9000 http", ":9001 http", MINIO_VOLUMES=http, MINIO_VOLUMES=https, 'MINIO_VOLUMES="http', MINIO_DISTRIBUTED_NODES]
  ulimits: {name: nofile, value: 65536}
  ready:
    not-while: it has no write quorum
    weak: [/health/live]
    checks: {port: 9000, path: /minio/health/cluster}
  sizes: {usual: [4, 6, 8, 12, 16]}
  notes:
    - "Quorum: writes need over half of the drives of an erasure set, and more with low parity."
    - "`simulate` counts instances. It does not know which of them hold the copies of a piece of data."
    - "Data: the drives in MINIO_VOLUMES. Write `data` for a host process."
  sources:
    - minio/minio Dockerfile.release
    - bitnami/containers bitnami/minio/docker-compose.yml
    - minio/docs source/operations/install-deploy-manage/deploy-minio-multi-node-multi-drive.rst
    - minio/docs source/operations/concepts/erasure-coding.rst
    - minio/docs source/operations/monitoring/healthcheck-probe.rst and source/includes/linux/common-installation.rst
  recognition:
    as-of: 2026-08-20
    images:
      - {names: [minio, minio/minio], programs: [server], default: false, volumes: [/data], data: [{folder: /data, set-by: [server, MINIO_VOLUMES]}]}
      - {names: [bitnami/minio, bitnamilegacy/minio], volumes: [/bitnami/minio/data], data: [{folder: /bitnami/minio/data, set-by: [MINIO_DATA_DIR]}]}
    listens: {set-by: [--address, --console-address, MINIO_ADDRESS, MINIO_CONSOLE_ADDRESS]}
    users:
      - {names: [bitnami/minio, bitnamilegacy/minio], user: "1001:0"}

nfs:
  title: NFS
  ports:
    - {port: 2049, from: clients, private: database, purpose: NFS; all that version 4 needs}
    - {port: 2049/udp, from: clients, feature: v3, private: database, purpose: NFS}
    - {port: 111, from: clients, feature: v3, private: database, purpose: rpcbind}
    - {port: 111/udp, from: clients, feature: v3, private: database, purpose: rpcbind}
    - {port: 20048, from: clients, feature: v3, private: database, purpose: mountd}
    - {port: 20048/udp, from: clients, feature: v3, private: database, purpose: mountd}
  sizes: {usual: [1], min: 2}
  notes:
    - NFS server (Linux).
    - "Ports: version 3 also needs statd and lockd, whose ports are random unless fixed in /etc/nfs.conf."
    - "Ports: on Debian, the port of mountd is random too. Set port=20048 under [mountd]."
    - "Quorum: one server; a second needs shared storage and a cluster manager."
    - "Data: what /etc/exports names."
  sources:
    - firewalld/firewalld config/services/nfs.xml, nfs3.xml, mountd.xml, rpc-bind.xml
    - Debian packages nfs-common and nfs-kernel-server 2.6.2 (nfs.conf, manual pages of statd and mountd)
  recognition:
    as-of: 2026-08-20
    ports: [2049, 2049/udp]

ceph:
  title: Ceph
  roles: [mon, mgr, osd, mds, rgw]
  ports:
    - {port: 3300, role: mon, from: [members, clients], private: database, title: Ceph's monitors, purpose: monitors (protocol 2)}
    - {port: 6789, role: mon, from: [members, clients], private: database, title: Ceph's monitors, purpose: monitors (protocol 1)}
    - {port: 6800-7568, role: [osd, mgr, mds], from: [members, clients], private: database, purpose: OSD daemons; managers and metadata servers use the same range on their hosts}
    - {port: 8443, role: mgr, from: operators, feature: dashboard, private: database, purpose: dashboard}
    - {port: 9283, role: mgr, from: operators, feature: metrics, private: database, purpose: metrics}
    - {port: 7480, role: rgw, from: clients, purpose: S3 and Swift API; port 80 when the frontend line names no port}
  quorum: majority
  voters: mon
  sizes: {usual: [3, 5], min: 3}
  data: {folder: /var/lib/ceph, role: [mon, osd]}
  checked-settings:
    - {set-by: fsid, holds: shared}
    - {set-by: osd_pool_default_size, holds: copies, role: osd}
    - {set-by: osd_pool_default_min_size, holds: required, role: osd}
  role-requirements: {role: [mgr, osd, mds, rgw], requires: mon}
  notes:
    - "Quorum: a majority of the monitors; without it clients stall; data has its own rule (min_size of a pool)."
    - "Sizes: monitors; at least three OSD hosts for three copies."
  sources:
    - ceph/ceph doc/rados/configuration/network-config-ref.rst
    - ceph/ceph doc/rados/configuration/mon-config-ref.rst
    - ceph/ceph doc/radosgw/frontends.rst
    - https://rook.io/docs/rook/latest/Storage-Configuration/Monitoring/ceph-dashboard/
    - firewalld/firewalld config/services/ceph.xml, ceph-mon.xml, ceph-exporter.xml
  recognition:
    as-of: 2026-08-20
    ports: [3300, 6789]

glusterfs:
  title: GlusterFS
  ports:
    - {port: 24007, from: [members, clients], private: database, purpose: management daemon}
    - {port: 24008, from: [members, clients], feature: rdma, purpose: management over RDMA}
    - {port: 49152-49251, from: [members, clients], private: database, purpose: "bricks: one port each, counted up from 49152 (the end is a choice)"}
    - {port: 111, from: clients, feature: nfs, private: database, purpose: portmapper}
    - {port: 111/udp, from: clients, feature: nfs, private: database, purpose: portmapper}
    - {port: 38465-38469, from: clients, feature: nfs, purpose: built-in NFS server}
  quorum: majority
  sizes: {usual: [3], min: 3}
  data: {folder: /var/lib/glusterd}
  notes:
    - "Quorum: a majority of the bricks of a replica set; client quorum auto = more than half of the bricks; server quorum = more than half of the peers."
    - "`simulate` counts instances. It does not know which of them hold the copies of a piece of data."
    - "Sizes: replica 3 or replica 2 with an arbiter; replica 2 alone splits."
    - "Data: state of the daemon; bricks are where the user puts them."
  sources:
    - gluster/glusterdocs docs/Administrator-Guide/Setting-Up-Clients.md
    - gluster/glusterdocs docs/Administrator-Guide/arbiter-volumes-and-quorum.md
  recognition:
    as-of: 2026-08-20
    ports: [24007]

swift:
  title: OpenStack Swift
  roles: [proxy, storage]
  ports:
    - {port: 8080, role: proxy, from: clients, purpose: object API}
    - {port: 6200, role: storage, from: [proxy, storage], private: database, purpose: object server}
    - {port: 6201, role: storage, from: [proxy, storage], private: database, purpose: container server}
    - {port: 6202, role: storage, from: [proxy, storage], private: database, purpose: account server}
    - {port: 873, role: storage, from: storage, private: database, purpose: rsync replication}
    - {port: 11211, role: proxy, from: proxy, private: database, purpose: memcached}
  data: {folder: /srv/node, role: storage}
  notes:
    - "Quorum: a majority of the copies of an object; per write: two of three."
    - "`simulate` counts instances. It does not know which of them hold the copies of a piece of data."
    - "Sizes: five zones and three copies recommended."
  sources:
    - openstack/swift etc/object-server.conf-sample, container-server.conf-sample, account-server.conf-sample, proxy-server.conf-sample
    - openstack/swift doc/source/deployment_guide.rst
    - openstack/swift doc/source/overview_replication.rst

registry:
  title: Docker Registry
  ports:
    - {port: 5000, from: clients, private: database, title: a Docker Registry without `REGISTRY_AUTH`, purpose: registry API}
    - {port: 5001, from: operators, feature: debug, private: management, title: the registry's debug port, purpose: debug and metrics}
  sizes: {usual: [1, 2], min: 2}
  data: {folder: /var/lib/registry}
  notes:
    - Distribution registry (Docker Registry 2/3).
    - "Quorum: several instances need the same storage and the same http.secret."
  sources:
    - distribution/distribution-library-image Dockerfile
    - distribution/distribution docs/content/about/configuration.md
    - distribution/distribution docs/content/about/deploying.md
  recognition:
    as-of: 2025-07-10
    images:
      - names: [registry]
        volumes: [/var/lib/registry]
        data: [{folder: /var/lib/registry, set-by: [REGISTRY_STORAGE_FILESYSTEM_ROOTDIRECTORY], common: true, unless: [REGISTRY_STORAGE_S3, REGISTRY_STORAGE_GCS, REGISTRY_STORAGE_AZURE, REGISTRY_STORAGE=s3, REGISTRY_STORAGE=gcs, REGISTRY_STORAGE=azure, REGISTRY_STORAGE=inmemory]}]
    logins: [REGISTRY_AUTH]

notary:
  title: Notary v1
  roles: [server, signer]
  ports:
    - {port: 4443, role: server, from: clients, purpose: trust data API}
    - {port: 7899, role: signer, from: server, private: management, purpose: signing (gRPC with client certificates)}
  sizes: {usual: [1, 2], min: 2}
  notes:
    - Notary v1 (no commit since April 2024).
    - "Quorum: state in MySQL or PostgreSQL."
    - "Data: SQL database."
  sources:
    - notaryproject/notary docs/reference/server-config.md
    - notaryproject/notary docs/reference/signer-config.md

nexus:
  title: Nexus
  ports:
    - {port: 8081, from: clients, purpose: UI and repositories}
  notes:
    - "Data: write `data` for a host process."
  sources:
    - sonatype/docker-nexus3 Dockerfile
  recognition:
    as-of: 2026-08-20
    images:
      - {names: [sonatype/nexus3, nexus3], volumes: [/nexus-data], data: [{folder: /nexus-data, set-by: [NEXUS_DATA]}]}
    users:
      - {names: [sonatype/nexus3, nexus3], user: "200:200"}

# ----------------------------------------------------------------------------------------------------------- monitoring
prometheus:
  title: Prometheus
  ports:
    - {port: 9090, from: [operators, clients], private: management, purpose: UI and query API}
  sizes: {usual: [2], min: 2}
  data: {folder: /var/lib/prometheus}
  user: prometheus:prometheus
  ready:
    not-while: it replays its write-ahead log
    weak: [/-/healthy]
    checks: {port: 9090, path: /-/ready}
  notes:
    - "Quorum: two equal servers scrape the same targets."
    - "Data: Debian's package uses /var/lib/prometheus/metrics2; other builds use data/ or --storage.tsdb.path."
  sources:
    - prometheus/prometheus Dockerfile
    - firewalld/firewalld config/services/prometheus.xml
    - prometheus/docs docs/introduction/faq.md
    - Debian package prometheus 2.42.0 (manual page)
    - prometheus/prometheus docs/management_api.md
  recognition:
    as-of: 2026-08-20
    images:
      - {names: [prom/prometheus, prometheus/prometheus, prometheus], volumes: [/prometheus], data: [{folder: /prometheus, set-by: [--storage.tsdb.path]}]}
    users:
      - {names: [prom/prometheus, prometheus/prometheus], user: "65534:65534"}

alertmanager:
  title: Alertmanager
  ports:
    - {port: 9093, from: [operators, clients], private: management, purpose: UI and API; Prometheus servers send to every member}
    - {port: 9094, from: members, private: management, title: Alertmanager's gossip, purpose: gossip}
    - {port: 9094/udp, from: members, private: management, purpose: gossip}
  sizes: {usual: [2, 3], min: 2}
  data: {folder: /var/lib/prometheus/alertmanager}
  user: prometheus:prometheus
  announce:
    - {set-by: [--cluster.advertise-address], write: "--cluster.advertise-address=${{ address }}:9094", into: command, automatic: true, when: [--cluster.peer]}
  member-names: [--cluster.peer]
  notes:
    - "Quorum: any member that is alive notifies."
    - "Sizes: no load balancer between Prometheus and the members."
    - "Data: the folder of Debian's package; other builds use data/ or --storage.path."
  sources:
    - prometheus/alertmanager Dockerfile and README.md
    - Debian package prometheus-alertmanager 0.25.0 (manual page)
    - prometheus/alertmanager docs/high_availability.md
  recognition:
    as-of: 2026-08-20
    images:
      - {names: [prom/alertmanager, prometheus/alertmanager, alertmanager], volumes: [/alertmanager], data: [{folder: /alertmanager, set-by: [--storage.path]}]}
    users:
      - {names: [prom/alertmanager, prometheus/alertmanager], user: "65534:65534"}

node-exporter:
  title: node exporter
  ports:
    - {port: 9100, from: clients, private: management, title: the node exporter, purpose: host metrics}
  notes:
    - "Sizes: one on each host."
  sources:
    - firewalld/firewalld config/services/prometheus-node-exporter.xml
  recognition:
    as-of: 2026-08-20
    ports: [9100]

cadvisor:
  title: cAdvisor
  ports:
    - {port: 8080, from: clients, private: management, purpose: UI and metrics}
  notes:
    - "Sizes: one on each host."
  sources:
    - google/cadvisor README.md
  recognition:
    as-of: 2026-08-20
    images:
      - {names: [cadvisor, google/cadvisor, cadvisor/cadvisor]}

grafana:
  title: Grafana
  ports:
    - {port: 3000, from: clients, purpose: UI and API}
  data: {folder: /var/lib/grafana}
  user: grafana:grafana
  initial-secrets: [GF_SECURITY_ADMIN_PASSWORD]
  notes:
    - "These ports are for a single server."
  unchecked: [initial-secrets, the user of the package]
  sources:
    - grafana/grafana docs/sources/setup-grafana/installation/docker/index.md
    - grafana/grafana Dockerfile and packaging/deb/default/grafana-server
  recognition:
    as-of: 2026-08-20
    images:
      - {names: [grafana/grafana, grafana/grafana-oss, grafana/grafana-enterprise, grafana], data: [{folder: /var/lib/grafana, set-by: [GF_PATHS_DATA], unless: [GF_DATABASE_HOST, GF_DATABASE_URL]}]}
    listens: {set-by: [GF_SERVER_HTTP_ADDR]}
    users:
      - {names: [grafana/grafana, grafana/grafana-oss, grafana/grafana-enterprise], user: "472:0"}

# ----------------------------------------------------------------------------------------------------------- dashboards
kubernetes-dashboard:
  title: Kubernetes Dashboard
  ports:
    - {port: 8443, from: clients, private: management, title: the Kubernetes Dashboard}
    - {port: 9090, from: clients, feature: plain, private: management, title: the Kubernetes Dashboard}
  sources:
    - kubernetes-retired/dashboard docs/common/dashboard-arguments.md
  recognition:
    as-of: 2026-01-21
    images:
      - {names: [kubernetesui/dashboard, kubernetes-dashboard-amd64]}

portainer:
  title: Portainer
  ports:
    - {port: 9000, from: clients, private: management}
    - {port: 9443, from: clients, private: management}
    - {port: 8000, from: clients, feature: edge, purpose: tunnels of Edge agents}
  sources:
    - portainer/portainer build/linux/Dockerfile and api/cli/defaults.go
    - portainer/portainer-docs start/install-ce/server/docker/linux.md
  recognition:
    as-of: 2024-10-23
    images:
      - {names: [portainer/portainer, portainer/portainer-ce, portainer/portainer-ee], volumes: [/data], data: [{folder: /data, set-by: [--data]}]}

traefik:
  title: Traefik
  ports:
    - {port: 8080, from: operators, feature: dashboard, private: management, title: Traefik's dashboard}
  notes:
    - "Ports: write your entry points, such as 80 and 443, under `listen`. The dashboard is on 8080 with api.insecure."
  sources:
    - docker-library/docs traefik/content.md
    - Traefik documentation, "API & Dashboard"
  recognition:
    as-of: 2026-08-21
    images:
      - {names: [traefik]}

kibana:
  title: Kibana
  ports:
    - {port: 5601, from: clients, private: database}
  sources:
    - docker-library/docs kibana/content.md
  recognition:
    as-of: 2026-08-21
    images:
      - {names: [kibana]}

pgadmin:
  title: pgAdmin
  ports:
    - {port: 80, from: clients, private: database}
    - {port: 443, from: clients, feature: tls, private: database}
  notes:
    - "Ports: with TLS, the image listens on 443 instead of 80."
    - "Data: write `data` for a host process."
  sources:
    - pgadmin-org/pgadmin4 Dockerfile
    - pgadmin-org/pgadmin4 docs/en_US/container_deployment.rst
  recognition:
    as-of: 2026-08-21
    images:
      - {names: [dpage/pgadmin4, pgadmin4], volumes: [/var/lib/pgadmin], data: [{folder: /var/lib/pgadmin}]}
    users:
      - {names: [dpage/pgadmin4, pgadmin4], user: "5050:5050"}

phpmyadmin:
  title: phpMyAdmin
  ports:
    - {port: 80, from: clients, private: database}
  notes:
    - "These ports are for the image with Apache. Write `listen` for an `fpm` image."
  sources:
    - docker-library/docs phpmyadmin/content.md
  recognition:
    as-of: 2026-08-21
    images:
      - {names: [phpmyadmin, phpmyadmin/phpmyadmin]}

adminer:
  title: Adminer
  ports:
    - {port: 8080, from: clients, private: database}
  notes:
    - "Ports: write `listen: [9000]` for the `fastcgi` image."
  sources:
    - docker-library/docs adminer/content.md
  recognition:
    as-of: 2026-08-21
    images:
      - {names: [adminer]}

mongo-express:
  title: mongo-express
  ports:
    - {port: 8081, from: clients, private: database}
  sources:
    - docker-library/docs mongo-express/content.md
  recognition:
    as-of: 2026-08-21
    images:
      - {names: [mongo-express]}

# --------------------------------------------------------------------------------------------------------- applications
jenkins:
  title: Jenkins
  ports:
    - {port: 50000, from: clients, feature: agents, private: management, title: Jenkins' agents}
    - {port: 8080, from: clients, purpose: UI and API}
  data: {folder: /var/lib/jenkins}
  user: jenkins:jenkins
  unchecked: [the user of the package]
  sources:
    - jenkinsci/docker debian/Dockerfile and README.md
    - jenkinsci/packaging systemd/jenkins.service
  recognition:
    as-of: 2026-08-18
    images:
      - {names: [jenkins/jenkins, jenkins], volumes: [/var/jenkins_home], data: [{folder: /var/jenkins_home, set-by: [JENKINS_HOME]}]}
    users:
      - {names: [jenkins/jenkins, jenkins], user: "1000:1000"}

wordpress:
  title: WordPress
  ports:
    - {port: 80, from: clients, purpose: HTTP}
  notes:
    - "These ports are for the image with Apache. Write `listen` for an `fpm` image."
    - "Data: write `data` for a host process."
  sources:
    - docker-library/wordpress Dockerfile.template
    - docker-library/docs wordpress/content.md
  recognition:
    as-of: 2026-08-19
    images:
      - {names: [wordpress], programs: [apache2-foreground, php-fpm], volumes: [/var/www/html], data: [{folder: /var/www/html, common: true}]}

nextcloud:
  title: Nextcloud
  ports:
    - {port: 80, from: clients, purpose: HTTP}
  notes:
    - "These ports are for the image with Apache. Write `listen` for an `fpm` image."
    - "Data: write `data` for a host process."
  sources:
    - nextcloud/docker Dockerfile-debian.template
    - docker-library/docs nextcloud/content.md
  recognition:
    as-of: 2026-07-23
    images:
      - {names: [nextcloud], programs: [apache2-foreground, php-fpm], volumes: [/var/www/html], data: [{folder: /var/www/html, common: true}]}

ghost:
  title: Ghost
  ports:
    - {port: 2368, from: clients, purpose: HTTP}
  notes:
    - "Data: write `data` for a host process."
  sources:
    - docker-library/ghost Dockerfile
    - docker-library/docs ghost/content.md
  recognition:
    as-of: 2026-08-21
    images:
      - {names: [ghost], programs: [node], volumes: [/var/lib/ghost/content], data: [{folder: /var/lib/ghost/content, common: true}]}

gitea:
  title: Gitea
  ports:
    - {port: 3000, from: clients, purpose: HTTP}
  notes:
    - Forgejo has the same ports and folders.
    - "Ports: write `listen` for SSH, which is on 22, or on 2222 in a `rootless` image."
    - "Data: write `data` for a host process."
  unchecked: [the images of Forgejo]
  sources:
    - go-gitea/gitea Dockerfile and Dockerfile.rootless
  recognition:
    as-of: 2027-01-08
    images:
      - {names: [gitea/gitea, forgejo/forgejo], tag: rootless, volumes: [/var/lib/gitea, /etc/gitea], data: [{folder: /var/lib/gitea, common: true}]}
      - {names: [gitea/gitea, forgejo/forgejo], volumes: [/data], data: [{folder: /data, common: true}]}

vaultwarden:
  title: Vaultwarden
  ports:
    - {port: 80, from: clients, purpose: HTTP}
  notes:
    - "Data: write `data` for a host process."
  sources:
    - dani-garcia/vaultwarden docker/Dockerfile.debian
  recognition:
    as-of: 2027-01-08
    images:
      - {names: [vaultwarden/server], volumes: [/data], data: [{folder: /data, set-by: [DATA_FOLDER], common: true}]}

n8n:
  title: n8n
  ports:
    - {port: 5678, from: clients, purpose: HTTP}
  notes:
    - "Data: write `data` for a host process."
  sources:
    - n8n-io/n8n-docs, "Install with Docker"
  recognition:
    as-of: 2027-01-08
    images:
      - names: [n8nio/n8n]
        data:
          - {folder: /home/node/.n8n, unless: [N8N_USER_FOLDER, DB_TYPE=postgresdb]}
          # The folder still has the key for the credentials in that database.
          - {folder: /home/node/.n8n, when: [DB_TYPE=postgresdb], unless: [N8N_USER_FOLDER, N8N_ENCRYPTION_KEY]}

uptime-kuma:
  title: Uptime Kuma
  ports:
    - {port: 3001, from: clients, purpose: HTTP}
  notes:
    - "Data: write `data` for a host process."
  sources:
    - louislam/uptime-kuma README.md
  recognition:
    as-of: 2027-01-08
    images:
      - {names: [louislam/uptime-kuma], data: [{folder: /app/data, set-by: [DATA_DIR]}]}

resolver:
  title: a DNS resolver
  ports:
    - {port: 53/udp, from: clients, private: reflection, purpose: queries}
    - {port: 53, from: clients, purpose: queries with long answers}
  notes:
    - Pi-hole, AdGuard Home, Unbound and other recursive resolvers. An authoritative server is another product, and may be public.
  sources:
    - RFC 5358, "Preventing Use of Recursive Nameservers in Reflector Attacks"
    - pi-hole/pi-hole, issue 715
  recognition:
    as-of: 2027-01-09
    images:
      - names: [pihole/pihole, pi-hole/pihole, adguard/adguardhome, unbound, dnsmasq, blocky, knot-resolver, dnscrypt-proxy]

# ------------------------------------------------------------------------------------------------------- load balancing
haproxy:
  title: HAProxy
  sizes: {usual: [2], min: 2}
  notes:
    - "Ports: none by default; every port is a bind line (frontends, stats, peers) and must be named by the user."
    - "Quorum: a pair shares an address through keepalived."
  sources:
    - haproxy/haproxy doc/configuration.txt
    - Debian package haproxy 2.6.12 (file list)

keepalived:
  title: keepalived
  ports:
    - {port: vrrp, from: members, private: coordination, purpose: VRRP to 224.0.0.18 or to unicast peers}
  active-passive: true
  sizes: {usual: [2, 3], min: 2}
  notes:
    - keepalived (VRRP).
    - "Quorum: highest priority that is heard wins; a broken link gives two masters."
    - "Sizes: an AWS VPC carries no multicast by itself: use unicast_peer."
  sources:
    - acassen/keepalived keepalived/include/vrrp.h
    - acassen/keepalived doc/man/man5/keepalived.conf.5.in
    - firewalld/firewalld config/services/vrrp.xml
    - https://docs.aws.amazon.com/vpc/latest/tgw/working-with-multicast.html
    - https://aws.amazon.com/articles/6234671078671125 (Overlay Multicast in Amazon VPC)
