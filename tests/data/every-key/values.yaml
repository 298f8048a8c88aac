# The values that `every_key` tries, by type and key. Switches and keywords get theirs from the schema.
# The first value that has an effect counts. A value whose names a file lacks is skipped.
values:
  any:
    access-log: [all, failed]
    after: [db, manager, site, other]
    basic-auth: [{team: {secret: SITE_PASSWORD}}]
    clients: [office]
    command: [[serve, now]]
    deny-paths: [/metrics, /api/metrics]
    environment: [{LEVEL: info}]
    error-page: [down.html]
    forward: [8082/http, 8082/tcp]
    groups: [extra]
    health-check: ["HTTP:8082/ping", "HTTP:3000/ping"]
    health-check-host: [check.example.com]
    labels: [{team: shop}]
    logging: [{driver: json-file, options: {max-size: 20m}}]
    maintenance: [true]
    maintenance-clients: [office]
    metrics: [8405]
    mode: ["0440"]
    owner: ["999:999"]
    purpose: [Another purpose]
    renamed-from: [former]
    response-headers: [{X-Frame-Options: DENY}]
    role: [another]
    stated: [{name: Another name}]
    subnets: [[a], [b], [c, d], [a, b]]
    sysctls: [{net.core.somaxconn: "2048"}]
    targets: [app-1, other, app]
    title: [Another title]
    traffic-to: ["internet:587", "app:2222"]
  Document:
    name: [another]
    edition: [2026]
    mesh: [{kind: wireguard}]
    acme: [{directory: "https://ca.example.com/directory"}]
    backups: [{to: "s3://shop-backups"}]
    alerts: [{webhook: {secret: HOOK}}]
    registries: [{docker.io: {user: deploy, password: {secret: REGISTRY_TOKEN}}}]
    assert: [[office cannot reach app on 22/tcp], [app cannot reach internet on 443/tcp]]
  Network: {name: [another], cidr: [10.0.0.0/17, 10.0.0.0/15], stated-subnets: [9], service-network: [172.30.0.0/24], vpc-endpoints: [s3], id: [vpc-0123456789abcdef0], logs: [flows], log-days: [30], kms-key: ["arn:aws:kms:eu-west-1:111122223333:key/1234abcd"]}
  Subnet: {cidr: [10.0.1.0/25, 10.0.2.0/25, 10.0.3.0/25, 10.0.4.0/25], zone: [eu-west-1c], assumed: [A guess], id: [subnet-0123456789abcdef0]}
  Overlay: {cidr: [10.44.0.0/16], carried-by: [other]}
  Bridge: {cidr: [172.22.2.0/24], ipv6-cidr: ["fd4d:6169:6c63::/64"], mtu: [1400], create-options: [[--attachable]]}
  Pool:
    hosts: [{box: 10.0.1.77}]
    count: [5]
    first-address: [{a: 10.0.1.70}, 10.0.1.70]
    os: [centos-7, rocky-9]
    systemd: [219]
    engine: [docker-1.12.6, docker-28]
    ssh-port: [2222]
    interfaces: [eth1]
    container-networks: [172.19.0.0/16]
    routed: [10.9.0.0/16]
    takes-over: [former]
    instance-type: [m7i.2xlarge]
    root-volume: [100]
    access: [{session-manager: true}]
    data-disk: [{size: 100, mount: /srv}]
    tags: [{Team: shop}]
  Host: {address: [10.0.1.77], public: [203.0.113.99], ssh: [deploy@box.example.com], zone: [hall-2], index: [7], mesh-address: [10.213.0.7]}
  NodeMesh: {cidr: [10.77.0.0/16], port: [51830]}
  Access: {read-buckets: [shop-assets], write-buckets: [shop-uploads]}
  DataDisk: {size: [200], mount: [/mnt/data], snapshots: [3], iops: [4000], throughput: [250]}
  External: {addresses: [192.0.2.0/24], host: [other.example.com], ports: [465]}
  TrafficToMapping: {to: ["internet:587"], through: ["front:7000"]}
  SecurityGroup: {inbound: [[{port: 25/tcp, from: 10.0.9.0/24}]], outbound: [[{port: 25/tcp, to: internet}]], id: [sg-0123456789abcdef0]}
  InboundRule: {type: [Another type], port: [26/tcp], from: [10.0.8.0/24]}
  OutboundRule: {port: [26/tcp], to: [10.0.8.0/24]}
  Database:
    placement: [app]
    witness: [app-4]
    locale: [en_US.UTF-8]
    settings: [{work_mem: 8MB}, {work_mem: "8192"}]
    extensions: [pg_trgm]
    packages: [postgresql-17-pgvector]
    backup: [{schedule: hourly}]
    engine: [postgres-16, mysql-8.0]
    port: [5999]
    observed-address: [10.0.2.51]
    create-as: [mysql-8.4, mysql-8.0, postgres-16, redis-7.0]
    instance-type: [db.m7g.large, cache.m7g.large]
    storage: [200]
    max-storage: [500]
    max-connections: [5]
    character-set: [latin1]
    backup-days: [3]
    maintenance-window: ["sun:03:00-sun:04:00"]
    users: [{shop: {password: {secret: DB_PASSWORD}}}]
    password: [{secret: CACHE_PASSWORD}]
  DatabaseUser: {database: [another], slots: [{search: pgoutput}]}
  DatabasePassword: {secret: [ANOTHER]}
  SitePassword: {secret: [ANOTHER]}
  LoadBalancer:
    placement: [app-1, app]
    address: [10.0.1.101]
    listeners: [[{listen: 8443/http, forward: 3000/http}], [{listen: 8443/tcp, forward: 8082/tcp}]]
    behind: [office]
    trusted-proxies: [192.0.2.0/24]
    idle-timeout: [5m]
    drain-timeout: [5m]
  Listener:
    listen: [8444/https, 8444/tls, 8444/ssl, 8444/tcp]
    proxy-protocol: [v2, ProxyProtocol]
    certificate: [second]
    certificate-secret: [CERTIFICATE]
    extra-certificates: [third]
    tls-policy: [ELBSecurityPolicy-TLS13-1-3-2021-06]
    redirect: [443/https]
    host-redirects: [{www.example.com: shop.example.com}]
    rules: [[{path: /api/*, forward: 8081/http}]]
    domain: [another.example.com]
    zone: [api.example.com, shop.example.com, example.com]
  ListenerRule: {host: [other.example.com], path: [/other/*]}
  Acme: {directory: ["https://other.example.com/directory"], email: [ops@example.com], dns: [{provider: desec}]}
  AcmeDns: {provider: [ovh], environment: [{DESEC_TTL: "3600"}], resolvers: [192.0.2.53]}
  Starter: {service: [site], because: [Another reason]}
  Service:
    image: ["another:2.0.0"]
    build: [{context: app}]
    unit: [another]
    run: [[/usr/bin/another]]
    packages: [curl]
    user: ["999", daemon]
    data: [/srv/another]
    product: [memcached, etcd]
    product-role: [server]
    cluster: [main]
    features: [metrics]
    placement: [app-2, app-1]
    scale: [1, 2]
    observed-on: [[2]]
    container-name: [another]
    started-by: [agent]
    network: [bridge, host, back]
    aliases: [another]
    address: [172.22.1.9]
    network-of: [db, manager]
    publish: ["9999:9999"]
    expose: [9998]
    listen: [9997]
    domain: [another.example.com]
    redirect-from: [www.example.com]
    schedule: [hourly]
    time-limit: [10m]
    update-delay: [15s]
    requires: [db, site, manager, store]
    works-without: [store]
    health: [{probe: {http: {port: 7000, path: /up}}}]
    volumes: ["another:/another"]
    volume-owner: ["999:999"]
    disposable: [rows, /srv/files, /srv/site, /srv/migrate, /srv/report, /srv/started, /srv/queue, /srv/agent]
    assets: [/app/assets]
    backup: [{schedule: daily, copy: running}]
    files: [[{path: /etc/app.conf, text: level=info}]]
    certificate: [{folder: /etc/app/tls}]
    tmpfs: [/run]
    secret-labels: [{users: "${{ secret USERS }}"}]
    entrypoint: [[/bin/another]]
    hostname: [another]
    env-file: [/etc/shop/app.env]
    secrets: [[{source: DB_PASSWORD}]]
    cap-add: [NET_ADMIN]
    cap-drop: [ALL]
    security-opt: [no-new-privileges]
    mem-limit: [512m]
    mem-reservation: [256m]
    shm-size: [512m]
    cpus: ["1.5"]
    ulimits: [{nofile: 4096}]
    extra-hosts: ["ldap:10.0.9.5"]
    stop-signal: [SIGINT]
    stop-grace-period: [45s]
    platform: [linux/amd64]
    runtime: [nvidia]
    gpus: [all]
    commands: [{console: [bin/console]}]
    dns: [10.0.0.2]
    dns-search: [shop.internal]
    dns-opt: ["ndots:1"]
    devices: ["/dev/dri:/dev/dri"]
    device-cgroup-rules: ["c 189:* rwm"]
    domainname: [example.com]
    group-add: [video]
    working-dir: [/app]
    pids-limit: [200]
    memswap-limit: [-1]
    cpu-shares: [512]
    oom-score-adj: [-500]
    pid: [host]
    ipc: [shareable]
    restart: [on-failure, unless-stopped, "no"]
    restart-limit: [3]
  Health: {probe: [{tcp: 7001}], interval: [7s], timeout: [7s], unhealthy: [7], healthy: [7], start-period: [7m]}
  HttpProbe: {port: [7001], path: [/another], status: [302], host: [another.example.com]}
  Backup: {schedule: [hourly], exclude: ["*.tmp"], secret-suffix: [DB]}
  ConfigFile: {path: [/etc/another.conf], text: [level=debug], source: [app.conf]}
  Certificate: {folder: [/etc/another/tls], names: [another.example.com]}
  Logging: {driver: [local], options: [{max-size: 30m}]}
  SecretFile: {source: [ANOTHER], target: [/etc/password]}
  Stated: {heading: [Another], name: [Another], traffic-to: [Another], ports: [Another], traffic-flow: [[Another]]}
  Backups: {to: ["s3://another"], keep: [7d], region: [fr-par], traffic-to: ["internet:9000"]}
  Registry: {user: [another], password: [{secret: ANOTHER}]}
  Alerts: {webhook: [{secret: ANOTHER}], heartbeat: [{secret: BEAT}], reporters: [app-2, other], port: [9555], traffic-to: ["internet:8065"]}
  Tunnel: {carries: [other], port: [6380], entry: [16380], key: [/etc/tunnel.key]}
  Kubernetes:
    version: [v1.34.3+rke2r1, v1.34.3+k3s1]
    servers: [other]
    address: [10.0.1.101, front]
    ingress: [10.0.1.102, api]
    names: [api.example.com]
    datastore: [store, office]
    pod-network: [10.52.0.0/16]
    service-network: [10.53.0.0/16]
    snapshots: [{keep: 20}]
    air-gap: [{folder: /srv/rke2}]
    checksums:
      - {rke2.linux-amd64.tar.gz: abababababababababababababababababababababababababababababababab}
      - {k3s: abababababababababababababababababababababababababababababababab}
    server-config: [{node-label: [tier=control]}]
    agent-config: [{kubelet-arg: [max-pods=200]}]
    rancher: [{version: 2.14.3, hostname: rancher.example.com}]
  Snapshots: {every: [6h], keep: [30], bucket: [shop-snapshots]}
  AirGap: {folder: [/srv/another], registry: [registry.example.com]}
  Rancher: {version: [2.14.4], hostname: [another.example.com], lets-encrypt: [ops@example.com], cert-manager: [1.20.1], values: [{priorityClassName: high}]}
  Rancher1:
    cluster-manager: [other]
    database: [rows]
    load-balancer: [classic]
    registration-url: ["https://another.example.com"]
    database-name: [another]
    database-user: [another]

# The keys and types whose effect is in the rendered docs.
prose: [Network.name, title, purpose, type, because, assumed, role, stated, Stated]

# Each entry has names, and the reason. A name is `Type`, `Type.key` or `FILE:PATH`.
exceptions:
  # The walk does not enter these.
  skipped:
    Document.environments: each other key is also tried in an environment
    NodeMesh.kind: it has only one value
    Build BuildSecret: only `deploy` builds, and no rendered file depends on the source; `build.rs` tests each key
    ? Document.products Product ProductPort ProductSizes ProductData ProductAnnounce ProductPeers ProductLimit ProductFile ProductReady ProductCheck ProductActive ProductReplication ProductVersions ProductFault PackagedVersion ProductBackup ProductMembers ProductPasswords ProductSetting CheckedSetting ProductPitfall RoleRequirement
    : they are facts about a program, which apply by the settings of a service; `products/needs.rs` tests each column
  # The walk does not try these where a file lacks them.
  places:
    ? Document.network Document.overlays Document.bridges Document.endpoints Document.security-groups Document.databases Document.load-balancers Document.starters Document.services Document.tunnels Document.kubernetes Document.rancher-1
    : a section is tried in the files that have it
  # These can be without an effect on files and answers, and without a finding.
  silent:
    Document.renamed-from Network.renamed-from Subnet.renamed-from Pool.renamed-from SecurityGroup.renamed-from Database.renamed-from LoadBalancer.renamed-from: they match an item with its earlier version, in `plan`, `diff` and `deploy`
    Service.labels Database.labels: those of host processes and databases are for other tools; `own_lints.rs` tests them
    Service.commands: only `run` and `exec` read them
    Host.index: only a reference to the index and tunnels use it; `products/members.rs` tests both
    Host.ssh Service.update-delay LoadBalancer.drain-timeout: they tell `deploy` how to log in and how long to wait
    servers:/services/report/after: it tells `deploy` what to update before this job
    servers:/services/report/requires servers:/services/cleanup/requires: a job is never reported as lost, and can have the key from a shared anchor
    Network.cidr InboundRule.optional Database.engine Database.observed-address Database.max-connections Overlay.carried-by Starter.service Rancher1.cluster-manager: they are facts about things that exist, which the lints and `reach` compare with the rest
    servers:/bridges/shared/internal servers:/bridges/shared/ipv6-cidr: they describe an existing network, for the checks of its containers
    servers:/endpoints/mail/addresses: only AWS filters outbound packets; the lints about addresses use it
    servers:/services/saved/listen servers:/services/db/listen servers:/services/started/listen: no client uses the port yet
    balancers:/security-groups/nodes/title balancers:/security-groups/extra/title: only AWS has a place for it, and elsewhere it explains the file
    External.host: it is the name that clients use, which the lints about addresses compare with theirs
    servers:/bridges/back/create: it asks for what happens anyway
    servers:/nodes/app/bastion database:/nodes/app/bastion: the only pool has no other pool behind it
    Service.active-passive: it needs a second instance, which another environment can have
    rancher:/services/db/restart: its tunnels share its network, so systemd restarts them together; the compose file says so
  # These need a name that only some of the files define.
  unfit:
    database:/nodes/app/hosts: the database names the counted nodes
    kubernetes-aws:/databases/store/placement rancher:/databases/store/placement: these clusters need a database of a provider
    Pool.groups Database.groups LoadBalancer.groups LoadBalancer.subnets Service.started-by Service.works-without Kubernetes.address Kubernetes.ingress Kubernetes.datastore: another file has the name
  # Changed alone, these give only findings.
  findings:
    Document.edition: it names the format, and selects nothing
    Document.assert Network.stated-subnets: they are claims, which `validate` checks
    ? Host.mesh-address Network.id Subnet.id SecurityGroup.id Bridge.create-options Access.ecr Access.logs Access.session-manager TrafficToMapping.through Tunnel.key Database.password Listener.health-check-host Listener.redirect Service.maintenance-clients ListenerRule.maintenance-clients Service.strip-path Service.product-role Service.cluster Service.features Service.observed-on Service.restart-limit ConfigFile.source Tunnel.carries Tunnel.entry Kubernetes.datastore Rancher1.load-balancer
    : they need a second key, which the finding names
  # A text that looks like a variable is right here.
  variable:
    ConfigFile.text: many programs expand their own files, so only the value of a secret is reported
  # A secret is not searched here.
  secret: {}
