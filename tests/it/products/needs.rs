//! The things that products need: a default with `product`, and otherwise a finding whose help ends the matter.

use super::findings::{found, of_node, says, with};
use crate::support::edit::Edit as _;
use crate::support::examples::{self, rendered, topology};
use crate::support::fixtures::products::printed;

const SENTINEL: &str = "image: 'valkey/valkey:8.1.1', command: [valkey-sentinel, /data/s.conf]";
const SEARCH: &str =
    "image: 'opensearchproject/opensearch:3.1.0', environment: {discovery.seed_hosts: 10.0.1.10}";

#[test]
fn a_container_must_announce_its_node() {
    for (keys, expected) in [
        (SENTINEL.to_owned(), "`sentinel announce-ip ${{ address }}` in its configuration file"),
        (format!("{SENTINEL}, network: host"), ""),
        (format!("{SENTINEL}, placement: n-1"), ""),
        (format!("{SENTINEL}, files: {{/a: 'sentinel announce-ip ${{{{ address }}}}'}}"), ""),
        (format!("{SENTINEL}, files: {{/a: '# sentinel announce-ip 10.0.1.10'}}"), "announce-ip"),
        (format!("{SENTINEL}, files: {{/a: 'sentinel announce-ip 10.0.1.10'}}"), "`n-3` announces the address of `n-1`"),
        (format!("{SENTINEL}, volumes: '/srv/s.conf:/data/s.conf'"), ""),
        (SEARCH.to_owned(), "`network.publish_host: "),
        ("image: 'bitnami/opensearch:2.1.0', environment: {OPENSEARCH_CLUSTER_HOSTS: a}".into(), "OPENSEARCH_ADVERTISED_HOSTNAME"),
        ("image: 'elasticsearch:9.2.1'".into(), ""),
        ("image: 'hashicorp/consul:1.20.1', command: [agent, -retry-join, 10.0.1.10]".into(), "`-advertise=${{ address }}`"),
        ("image: 'redis:7.4.1', command: [redis-server, --cluster-enabled, 'yes']".into(), "--cluster-announce-ip"),
        ("image: 'cassandra:5.0.2', environment: {CASSANDRA_SEEDS: a, CASSANDRA_BROADCAST_ADDRESS: {node-address: n}}".into(), ""),
        ("image: 'apache/kafka:4.0.0', environment: {KAFKA_PROCESS_ROLES: controller}".into(), ""),
    ] {
        says(&with(&keys, ""), "product-address", expected);
    }
}

#[test]
fn a_member_list_from_a_reference_has_the_address_of_the_own_node() {
    let servers = "ZOO_SERVERS: '${{ members s \"server.{index}={address}:2888:3888;2181\" \" \" }}'";
    for (more, expected) in [("", 1), (", ZOO_CFG_EXTRA: quorumListenOnAllIPs=true", 0)] {
        let keys = format!("product: zookeeper, image: 'zookeeper:3.9.3', environment: {{{servers}{more}}}");
        let text = with(&keys, "");
        let own = found(&text, "listen-address-absent");
        let warnings = own.iter().filter(|one| one.severity == rancher_topology::Severity::Warning);
        assert_eq!(warnings.count(), expected, "{own:#?}");
    }
}

#[test]
fn one_announced_address_must_be_reachable() {
    let kafka = |announced: &str, more: &str| {
        format!(
            "image: 'confluentinc/cp-kafka:7.9.0', publish: ['19092:9092'], \
             environment: {{KAFKA_ADVERTISED_LISTENERS: '{announced}', {more}}}"
        )
    };
    for (announced, more, expected) in [
        ("A://127.0.0.1:19092", "", "reaches itself"),
        ("A://s:9092,B://localhost:19092", "", "resolves only on its own node"),
        ("A://:9092", "", "name of its container"),
        ("A://10.0.1.99:19092", "", "no node has this address"),
        ("A://${{ address }}:9092", "", "does not publish port 9092"),
        (
            "A://${{ address }}:19092",
            "KAFKA_LISTENERS: 'A://localhost:9092'",
            "`0.0.0.0` as the host of the listener on port 9092",
        ),
        ("A://${{ address }}:19092", "KAFKA_LISTENERS: 'A://:9092,B://localhost:9094'", ""),
        ("A://localhost:9094, B://${{ address }}:19092", "", ""),
        ("A://kafka-${{ index }}.example.com:443", "", ""),
    ] {
        says(&with(&kafka(announced, more), ""), "product-address", expected);
    }
    let single = kafka("A://s:9092", "") + ", placement: n-1";
    for (placement, expected) in [("n-1", ""), ("m-1", "announces `A://s:9092`")] {
        let client = format!("  app: {{image: 'app:1.0.0', placement: {placement}, traffic-to: s}}");
        says(&with(&single, &client), "product-address", expected);
    }
}

#[test]
fn a_product_announces_its_node_by_default_where_that_is_certain() {
    let search = with(&format!("product: opensearch, product-role: node, {SEARCH}"), "");
    says(&search, "product-address", "");
    assert!(of_node(&search, "compose.yaml").contains("10.0.1.11"));
    assert!(printed("show -", &search).contains("network.publish_host=${{ address }}\" # assumed"));
    assert!(examples::file(&rendered(&search).tree, "docs/assumptions.md").contains("OpenSearch needs it"));
    let command = |keys: &str| {
        let text = with(&format!("product: redis-cluster, image: 'redis:7.4.1', {keys}"), "");
        topology(&text).services[0].command.join(" ")
    };
    let plain = "command: [redis-server, --cluster-enabled, 'yes']";
    assert!(command(plain).ends_with("yes --cluster-announce-ip ${{ address }}"));
    for keys in [
        "command: [sh, -c, 'exec redis-server --cluster-enabled yes']".to_owned(),
        format!("{plain}, network: host"),
        format!("{plain}, placement: n-1"),
        format!("{plain}, env-file: /etc/redis.env"),
        format!("{plain}, hostname: '${{{{ node }}}}.db.example.com'"),
        format!("{plain}, environment: {{REDIS_ARGS: {{secret: ARGS}}}}"),
        format!("{plain}, publish: ['7000:6379', '17000:16379']"),
        format!("{plain}, files: {{/etc/redis.conf: {{source: redis.conf}}}}"),
    ] {
        assert!(!command(&keys).contains("announce"), "{keys}");
    }
}

#[test]
fn names_of_members_resolve() {
    let rabbit = "image: 'rabbitmq:4.1.0', hostname: 'broker${{ index }}'";
    let list = |pattern: &str| format!("environment: {{PEERS: '${{{{ members s \"{pattern}\" }}}}'}}");
    for (keys, expected) in [
        (rabbit.to_owned(), "broker3:10.0.1.12"),
        (format!("{rabbit}, placement: n-1"), ""),
        (format!("{rabbit}, product: rabbitmq"), ""),
        ("image: 'rabbitmq:4.1.0', hostname: same".into(), ""),
        (format!("image: 'a:1', {}", list("ws://{node}/x")), "n-3:10.0.1.12"),
        (format!("image: 'a:1', {}", list("{node}=https://{address}:2380")), ""),
        (format!("image: 'a:1', {}", list("{node}")), ""),
        (format!("run: /bin/a, {}", list("{node}:7000")), "`10.0.1.12 n-3`"),
        ("image: 'a:1', environment: {URL: 'http://m-1:80'}".into(), ""),
        ("image: 'a:1', hostname: '${{ node }}', environment: {URL: 'http://${{ node }}:80'}".into(), ""),
        (
            "image: 'cassandra:5.0.2', environment: {CASSANDRA_SEEDS: '${{ members s \"{node}\" }}'}".into(),
            "n-1:10.0.1.10",
        ),
    ] {
        says(&with(&keys, ""), "product-names", expected);
    }
    let compose = of_node(
        &with(&format!("{rabbit}, product: rabbitmq, extra-hosts: 'broker3:10.9.9.9'"), ""),
        "compose.yaml",
    );
    assert!(compose.contains("broker1:10.0.1.10") && compose.contains("broker3:10.9.9.9"), "{compose}");
    assert!(!compose.contains("broker2:") && !compose.contains("10.0.1.12"), "{compose}");
}

#[test]
fn nodes_and_processes_get_their_limits() {
    let locked = "image: 'elasticsearch:9.2.1', environment: {bootstrap.memory_lock: 'true'}";
    let pool = |text: String, value: &str| {
        text.replacen("  n: {", &format!("  n: {{sysctls: {{vm.max_map_count: {value}}}, "), 1)
    };
    says(&with(SEARCH, ""), "product-limits", "");
    says(&pool(with(SEARCH, ""), "65530"), "product-limits", "`sysctls: {vm.max_map_count: 1048576}` in `n`");
    says(&pool(with(SEARCH, ""), "262144"), "product-limits", "");
    says(
        &pool(with(&format!("product: elasticsearch, {SEARCH}"), ""), "65530"),
        "product-limits",
        "at least 262144",
    );
    says(&with(locked, ""), "product-limits", "");
    says(
        &with(&format!("{locked}, ulimits: {{memlock: 64}}"), ""),
        "product-limits",
        "`ulimits: {memlock: -1}`",
    );
    says(
        &pool(with(&format!("{SEARCH}, ulimits: {{nofile: 4096}}"), ""), "262144"),
        "product-limits",
        "nofile: 65536",
    );
    says(
        &with("image: 'elasticsearch:9.2.1', environment: {discovery.type: single-node}", ""),
        "product-limits",
        "",
    );

    let named = with(&format!("product: elasticsearch, {locked}"), "");
    says(&named, "product-limits", "");
    assert!(of_node(&named, "sysctl.conf").contains("vm.max_map_count = 1048576"));
    let compose = of_node(&named, "compose.yaml");
    assert!(compose.contains("memlock") && !compose.contains("nofile"), "{compose}");
    assert_eq!(topology(&named).pools[1].sysctls, []);
    for (keys, expected) in [
        ("run: /bin/kafka", "100000:524288"),
        ("run: /bin/kafka, ulimits: {nofile: 2000}", "2000"),
        ("unit: kafka", ""),
    ] {
        let topology = topology(&with(&format!("product: kafka, product-role: broker, {keys}"), ""));
        let limits: String =
            topology.services[0].options.ulimits.iter().map(|(_, limit)| limit.to_string()).collect();
        assert!(limits.starts_with(expected) && limits.is_empty() == expected.is_empty(), "{keys}: {limits}");
    }
}

#[test]
fn a_data_folder_belongs_to_the_user_of_the_image() {
    for (keys, expected) in [
        ("image: 'solr:9.8.1', volumes: '/srv/a:/var/solr'", "8983:8983"),
        ("image: 'mirror.example.com/bitnami/redis:7.4.1', volumes: '/srv/a:/bitnami'", "1001:0"),
        ("image: 'solr:9.8.1', volumes: 'data:/var/solr'", ""),
        ("image: 'solr:9.8.1', volumes: '/srv/a:/var/solr', user: root", ""),
        ("image: 'solr:9.8.1', volumes: '/srv/a:/var/solr', user: '1234'", ""),
        ("image: 'solr:9.8.1', volumes: '/srv/a:/var/solr', product: solr", ""),
        ("image: 'mysql:8.4.3', volumes: '/srv/a:/var/lib/mysql'", ""),
        ("image: 'mssql/server:2017-latest', volumes: '/srv/a:/var/opt/mssql'", ""),
    ] {
        says(&with(keys, ""), "data-owner", expected);
    }
    says(&with("image: 'jenkins/jenkins:2.504.1'", ""), "data-without-volume", "volume-owner: ");
    let named = with("image: 'sonatype/nexus3:3.80.0', product: nexus, volumes: '/srv/a:/nexus-data'", "");
    assert!(of_node(&named, "installer/folders").starts_with("200:200\t/srv/a"));
}

#[test]
fn a_key_is_private_and_belongs_to_the_server() {
    let postgres = |tag: &str, more: &str| {
        format!("image: 'postgres:{tag}', command: [postgres, -c, ssl_key_file=/tls/tls.key], {more}")
    };
    let secret = |more: &str| format!("secrets: [{{source: K, target: /tls/tls.key, {more}}}]");
    for (keys, expected) in [
        (postgres("17.2", &secret("")), "mode: \"0600\", owner: \"999:999\""),
        (postgres("17.2-alpine", &secret("mode: '0400'")), "mode: \"0400\", owner: \"70:70\""),
        (postgres("17.2", &secret("mode: '0640', owner: '0:999'")), ""),
        (postgres("17.2", &secret("mode: '0640', owner: '999:999'")), "other users can read it"),
        (postgres("17.2", "certificate: {folder: /tls}"), "in `certificate`"),
        (postgres("17.2", "secrets: [{source: PASSWORD, mode: '0400'}]"), ""),
        ("image: 'grafana/grafana:11.4.0', certificate: {folder: /tls}".into(), "472:0"),
        (
            "image: 'rabbitmq:4.1.0', secrets: [{source: K, target: /var/lib/rabbitmq/.erlang.cookie}]"
                .into(),
            "999:999",
        ),
        (postgres("17.2", &(secret("mode: '0644'") + ", product: postgresql")), "other users can read it"),
    ] {
        says(&with(&keys, ""), "product-files", expected);
    }
    let named = with(&postgres("17.2-alpine", &(secret("") + ", product: postgresql")), "");
    says(&named, "product-files", "");
    let key = &topology(&named).services[0].options.secrets[0];
    assert_eq!(format!("{} {}", *key.mode, *key.owner), "0600 70:70");
    let process = "unit: mongod, product: mongodb, product-role: mongod, files: {/etc/m.conf: 'keyFile: /etc/k', /etc/k: x}";
    let files = &topology(&with(process, "")).services[0].files;
    assert_eq!(
        files.iter().map(|file| format!("{} {}", *file.mode, *file.owner)).collect::<Vec<_>>(),
        ["0644 0:0", "0600 mongodb:mongodb"]
    );
}

#[test]
fn the_advised_command_gives_a_server_a_copy_that_it_can_write() {
    let given = "files: {/etc/redis/sentinel.conf: x}";
    for (keys, start, expected) in [
        (
            "image: 'redis:7.4.1', volumes: 'data:/state'",
            "command: [redis-sentinel, /etc/redis/sentinel.conf]",
            "exec redis-sentinel /state/sentinel.conf",
        ),
        (
            "image: 'redis:7.4.1'",
            "command: [redis-server, /etc/redis/sentinel.conf, --sentinel]",
            "/data/sentinel.conf --sentinel",
        ),
        (
            "image: 'redis:7.4.1'",
            "command: [/etc/redis/sentinel.conf, --sentinel]",
            "add `s:/data` to `volumes`",
        ),
        (
            "product: redis-sentinel, product-role: sentinel",
            "unit: redis-sentinel",
            "exec redis-sentinel /var/lib/redis/sentinel.conf",
        ),
    ] {
        let text = with(&format!("{keys}, {given}, {start}"), "");
        says(&text, "product-files", expected);
        let help = found(&text, "product-files").remove(0).help.unwrap();
        says(&text.replace(start, help.split('`').nth(1).unwrap()), "product-files", "");
    }
    says(&with(&format!("{SENTINEL}, volumes: '/srv/a:/data:ro'"), ""), "product-files", "has to write");
    says(&with(&format!("{SENTINEL}, volumes: '/srv/a:/data'"), ""), "product-files", "");
}

#[test]
fn a_health_check_tells_ready_from_running() {
    let vault = "product: vault, run: [vault, server]";
    let patroni = "product: patroni, unit: patroni";
    for (keys, expected) in [
        (vault.to_owned(), "uninitcode=200\", tls: true}"),
        (
            format!(
                "{vault}, files: {{/v.hcl: 'tls_disable = 1'}}, health: {{probe: {{tcp: 8200}}, interval: 5s}}"
            ),
            "uninitcode=200\"}",
        ),
        (
            format!("{vault}, health: {{probe: {{http: {{port: 8200, path: /v1/sys/seal-status}}}}}}"),
            "sealed",
        ),
        (format!("{vault}, health: {{probe: {{command: [vault, status]}}}}"), ""),
        (format!("{vault}, placement: n-1"), ""),
        (format!("{patroni}, health: {{probe: {{command: pg_isready -q}}}}"), "runuser -u postgres"),
        (format!("{patroni}, health: {{probe: {{http: {{port: 8008, path: /readiness}}}}}}"), ""),
        (
            "product: patroni, image: 'own/patroni:4.0.0', health: {probe: {tcp: 5432}}".into(),
            ", psql -U postgres",
        ),
        ("image: 'redis:7.4.1', command: [--replicaof, a, '6379'], health: {probe: {command: [redis-cli, ping]}}".into(), "master_link_status"),
        ("image: 'redis:7.4.1', health: {probe: {tcp: 6379}}".into(), ""),
        ("product: consul, product-role: server, unit: consul, health: {probe: {command: consul members}}".into(), "curl -fsS"),
        (
            "image: 'hashicorp/consul:1.20.1', command: agent, health: {probe: {http: {port: 8500, path: /v1/status/leader}}}".into(),
            "wget -qO-",
        ),
        ("image: 'zookeeper:3.9.3', health: {probe: {command: [sh, -c, 'echo ruok | nc localhost 2181 | grep imok']}}".into(), "echo srvr"),
        ("image: 'zookeeper:3.9.3', health: {probe: {command: [zkServer.sh, status]}}".into(), ""),
        ("image: 'mongo:8.0.4', command: [--replSet, a], health: {probe: {tcp: 27017}}".into(), "db.hello()"),
        ("image: 'rabbitmq:4.1.0', health: {probe: {tcp: 5672}}".into(), "set -- $tool rabbitmq"),
        ("image: 'mongo:8.0.4', health: {probe: {tcp: 27017}}".into(), ""),
        (
            "image: 'elasticsearch:9.2.1', environment: {xpack.security.enabled: 'false'}, health: {probe: {http: {port: 9200, path: /}}}".into(),
            "/_cluster/health",
        ),
        (
            "image: 'elasticsearch:9.2.1', environment: {ELASTIC_PASSWORD: {secret: P}, xpack.security.http.ssl.enabled: 'true'}, health: {probe: {tcp: 9200}}".into(),
            "https://127.0.0.1:9200",
        ),
        ("image: 'elasticsearch:9.2.1', environment: {ELASTIC_PASSWORD: {secret: P}, readiness.port: 9399}, health: {probe: {tcp: 9399}}".into(), ""),
        ("product: etcd, unit: etcd, health: {probe: {tcp: 2379}}".into(), "port: 2379, path: \"/health"),
    ] {
        says(&with(&keys, ""), "product-health", expected);
    }
}

#[test]
fn members_look_for_each_other() {
    let alone = "image: 'opensearchproject/opensearch:3.1.0', environment: {discovery.type: single-node}";
    let rabbit = "product: rabbitmq, image: 'rabbitmq:4.1.0'";
    for (keys, expected) in [
        (
            alone.to_owned(),
            "remove `discovery.type=single-node`, and write `discovery.seed_hosts: \"${{ members s }}\"`",
        ),
        (format!("{alone}, quorum: one"), ""),
        (format!("{alone}, placement: n-1"), ""),
        (SEARCH.to_owned(), ""),
        // The list needs this host name, which `data-under-host-name` asks for in the same run.
        (format!("{rabbit}, hostname: '${{{{ node }}}}'"), "cluster_formation.classic_config"),
        (
            format!(
                "{rabbit}, files: {{/etc/rabbitmq/rabbitmq.conf: 'cluster_formation.peer_discovery_backend = dns'}}"
            ),
            "",
        ),
        (format!("{rabbit}, volumes: '/srv/conf:/etc/rabbitmq'"), ""),
        ("product: rabbitmq, unit: rabbitmq-server".into(), ""),
        ("product: rabbitmq, image: 'own/broker:1.0.0'".into(), ""),
        ("image: 'cassandra:5.0.2'".into(), "CASSANDRA_SEEDS"),
        (
            "image: 'cockroachdb/cockroach:v24.3.1', command: start-single-node".into(),
            "remove `start-single-node`",
        ),
        ("image: 'hashicorp/consul:1.20.1', command: [agent, -server]".into(), "retry_join"),
    ] {
        says(&with(&keys, ""), "product-peers", expected);
    }
}

const ETCD: &str = "product: etcd, image: 'quay.io/coreos/etcd:v3.5.17'";

#[test]
fn a_member_gets_the_name_that_the_list_of_peers_has() {
    let listed = |pattern: &str| format!("'${{{{ members s \"{pattern}\" }}}}'");
    for (list, expected) in [
        (listed("{node}=http://{address}:2380"), "`ETCD_NAME: \"${{ node }}\"`"),
        (listed("etcd-{index}=http://{address}:2380"), "`ETCD_NAME: \"etcd-${{ index }}\"`"),
        (
            "'a=http://10.0.1.10:2380,b=http://10.0.1.11:2380,c=http://10.0.1.12:2380'".into(),
            "`ETCD_NAME: VALUE`",
        ),
    ] {
        let text = with(&format!("{ETCD}, environment: {{ETCD_INITIAL_CLUSTER: {list}}}"), "");
        says(&text, "product-settings", expected);
        assert_eq!(found(&text, "product-settings")[0].fix.is_none(), expected.contains("VALUE"));
    }
    let servers = "ZOO_SERVERS: '${{ members s \"server.1{index}={address}:2888:3888;2181\" \" \" }}'";
    let text = with(&format!("image: 'zookeeper:3.9.3', environment: {{{servers}}}"), "");
    says(&text, "product-settings", "`ZOO_MY_ID: \"1${{ index }}\"`");
}

#[test]
fn missing_settings_are_reported_only_where_the_file_shows_all_of_them() {
    let peers = "environment: {ETCD_INITIAL_CLUSTER: '${{ members s \"{node}=http://{address}:2380\" }}'}";
    let etcd = format!("{ETCD}, {peers}");
    let consul = "image: 'hashicorp/consul:1.20.1', command: [agent, -retry-join, 10.0.1.10]";
    for (keys, expected) in [
        (etcd.clone(), "http://0.0.0.0:2380"),
        (format!("{etcd}, command: [etcd, --peer-auto-tls]"), "https://0.0.0.0:2380"),
        (format!("{etcd}, network: host"), "ETCD_INITIAL_ADVERTISE_PEER_URLS"),
        (format!("{etcd}, placement: n-1"), ""),
        (format!("{etcd}, quorum: one"), ""),
        (format!("{etcd}, env-file: /etc/etcd.env"), ""),
        (format!("{etcd}, volumes: '/srv/conf:/etc/etcd'"), ""),
        (format!("{etcd}, command: [sh, -c, exec etcd]"), ""),
        (format!("{etcd}, command: [etcd, --config-file, /e.yaml]"), ""),
        (format!("product: etcd, image: 'own/etcd:3.5.17', {peers}"), ""),
        (format!("product: etcd, image: 'bitnami/etcd:3.5.17', {peers}"), ""),
        (format!("product: etcd, unit: etcd, {peers}"), ""),
        (consul.to_owned(), ""),
        (format!("{consul}, product: consul, product-role: client"), ""),
        (format!("{consul}, product: consul, product-role: server"), "-bootstrap-expect=3"),
        ("product: mongodb, product-role: mongod, image: 'mongo:8.0.4'".into(), "--replSet=s"),
        ("product: vault, image: 'hashicorp/vault:1.18.1'".into(), "retry_join"),
    ] {
        says(&with(&keys, ""), "product-settings", expected);
    }
}

#[test]
fn the_list_of_peers_comes_with_all_other_settings() {
    for (keys, expected) in [
        (ETCD, "ETCD_ADVERTISE_CLIENT_URLS"),
        ("product: zookeeper, image: 'zookeeper:3.9.3'", "ZOO_MY_ID"),
        ("product: consul, product-role: server, image: 'hashicorp/consul:1.20.1'", "/srv/s:/consul/data"),
        ("product: nomad, product-role: server, image: 'hashicorp/nomad:1.11.3'", "/srv/s:/opt/nomad/data"),
        ("product: nats, image: 'nats:2.10.1'", "--cluster_advertise"),
        ("product: cockroachdb, image: 'cockroachdb/cockroach:v24.3.1'", "command: [start, "),
        ("product: elasticsearch, image: 'elasticsearch:9.2.1'", "initial_master_nodes"),
        (
            "product: opensearch, product-role: node, image: 'opensearchproject/opensearch:3.1.0'",
            "cluster_manager",
        ),
    ] {
        let text = with(keys, "");
        says(&text, "product-peers", expected);
        says(&text, "product-settings", "");
        assert!(found(&text, "product-peers")[0].fix.is_some(), "{keys}");
    }
}

#[test]
fn a_server_can_write_and_find_its_data() {
    for (keys, expected) in [
        ("image: 'mongo:8.0.4', volumes: 'data:/data/db:ro'", "remove `:ro`"),
        ("image: 'solr:9.8.1', volumes: '/srv/a:/var/solr:ro'", "volume-owner: "),
        ("image: 'mongo:8.0.4', volumes: ['data:/data/db', '/srv/seed:/seed:ro']", ""),
        ("image: 'own/backup:1.0.0', environment: {PGDATA: /pg}, volumes: '/srv/pg:/pg:ro'", ""),
        ("image: 'wordpress:6.7.1', volumes: '/srv/a:/var/www/html:ro'", ""),
    ] {
        says(&with(keys, ""), "data-read-only", expected);
    }
    for (other, expected) in [
        ("placement: n-2, user: '7', volumes: '/srv/a/:/b'", "`/srv/a` on `n-2`"),
        ("placement: n, volume-owner: '7', volumes: '/srv/a:/b'", "two users"),
        ("placement: n, user: '5:9', volumes: '/srv/a:/b'", ""),
        ("placement: m, user: '7', volumes: '/srv/a:/b'", ""),
    ] {
        let text = with(
            "image: 'a:1.0.0', user: '5', volumes: '/srv/a:/a'",
            &format!("  t: {{image: 'b:1.0.0', {other}}}"),
        );
        says(&text, "data-owner-conflict", expected);
    }
    for product in ["", ", product: rabbitmq"] {
        let text = with(&format!("image: 'rabbitmq:4.1.0', volumes: 'data:/var/lib/rabbitmq'{product}"), "");
        says(&text, "data-under-host-name", "write `hostname: \"${{ node }}\"`");
    }
}

fn balanced(keys: &str, balancer: &str) -> String {
    with(keys, &format!("load-balancers:\n  front: {{targets: n, {balancer}}}"))
}

const HAPROXY: &str = "kind: haproxy, placement: m, address: 10.0.1.100";

#[test]
fn writes_go_to_the_active_member() {
    let patroni = "product: patroni, unit: patroni";
    let second = ", {listen: 6000/tcp, forward: 5432/tcp, health-check: 'HTTP:8008/primary'}";
    for (keys, port, check, more, expected) in [
        (patroni, 5432, "", "", "HTTP:8008/primary"),
        (patroni, 5432, "health-check: 'HTTPS:8008/health',", "", "HTTP:8008/primary"),
        (patroni, 5432, "health-check: 'HTTP:8008/replica',", "", ""),
        (patroni, 5432, "health-check: 'TCP:5432',", second, ""),
        (patroni, 8008, "health-check: 'TCP:8008',", "", ""),
        (
            "product: redis-sentinel, product-role: [redis, sentinel], unit: r",
            6379,
            "",
            "",
            "no check for this",
        ),
        ("product: mysql, unit: m, active-passive: true", 3306, "", "", "no check for this"),
        (
            "product: mysql, unit: m, active-passive: true, listen: [3306, 9200]",
            3306,
            "health-check: 'TCP:9200',",
            "",
            "",
        ),
        ("product: mariadb-galera, unit: m", 3306, "", "", ""),
    ] {
        let listeners =
            format!("{HAPROXY}, {check} listeners: [{{listen: 5000/tcp, forward: {port}/tcp}}{more}]");
        says(&balanced(keys, &listeners), "product-standby", expected);
    }
}

#[test]
fn long_sessions_outlast_the_load_balancer() {
    let listeners = "listeners: [{listen: 5000/tcp, forward: 15432/tcp}]";
    let postgres = "image: 'postgres:17.2', publish: ['15432:5432']";
    let named = format!("{postgres}, product: citus");
    for (keys, balancer, minutes, expected) in [
        (named.as_str(), HAPROXY.to_owned(), 480, ""),
        (&named, format!("{HAPROXY}, idle-timeout: 2m"), 2, ""),
        (postgres, HAPROXY.to_owned(), 1, "`idle-timeout: 28800s`"),
        (&named, "scheme: internal".to_owned(), 1, "`idle-timeout: 3600s`"),
        ("image: 'nginx:1.29.1', publish: ['15432:5432']", HAPROXY.to_owned(), 1, ""),
    ] {
        let keys = keys.replace("'], product", "', '5432:5432'], product");
        let text = balanced(&keys, &format!("{balancer}, {listeners}"));
        assert_eq!(topology(&text).load_balancers[0].idle_timeout.milliseconds, minutes * 60_000, "{text}");
        says(&text, "product-idle-timeout", expected);
    }
}

#[test]
fn settings_show_that_members_need_a_majority() {
    let minio = "image: 'minio/minio:RELEASE.2025-01-01', network: host";
    for (keys, votes) in [
        ("command: [server, '${{ members s \"http://{address}:9000/a\" \" \" }}']", true),
        ("command: [server, --quiet, 'https://store{1...3}:9000/a{1...4}']", true),
        ("command: server, environment: {MINIO_VOLUMES: 'https://store{1...3}/a'}", true),
        (
            "command: [server, '/mnt/disk{1...4}'], environment: {MINIO_SERVER_URL: 'http://store:9000'}",
            false,
        ),
    ] {
        says(&with(&format!("{minio}, {keys}"), ""), "quorum-unstated", if votes { "majority" } else { "" });
        let named = with(&format!("{minio}, product: minio, {keys}"), "");
        assert_eq!(topology(&named).services[0].needed(), if votes { 2 } else { 1 }, "{keys}");
        says(&named, "quorum-unstated", "");
    }
}

#[test]
fn the_data_of_rancher_and_of_tags_without_a_version() {
    for (keys, expected) in [
        ("image: 'rancher/rancher:v2.11.1'", ":/var/lib/rancher`"),
        ("image: 'rancher/server:v1.6.30'", ":/var/lib/mysql`"),
        ("image: 'rancher/server:v1.6.30', command: [--db-host, db]", ""),
        ("image: 'rancher/server:v1.6.30', environment: {CATTLE_DB_CATTLE_MYSQL_HOST: db}", ""),
        ("image: 'postgres:alpine3.22'", ":/var/lib/postgresql`"),
        ("image: 'postgres:trixie', volumes: 'data:/var/lib/postgresql'", ""),
        ("image: 'postgres:bullseye'", ":/var/lib/postgresql/data`"),
        ("image: 'own/postgres:stable', volumes: 'data:/var/lib/postgresql'", ""),
        ("image: 'own/postgres:stable', volumes: 'data:/var/lib/postgresql/data'", ""),
    ] {
        says(&with(keys, "").edited("placement: n,", "placement: n-1,"), "data-without-volume", expected);
    }
}

#[test]
fn a_client_of_a_database_with_tls_does_not_turn_it_off() {
    for (engine, settings, expected) in [
        ("valkey-8.2", "command: [sh, -c, 'app redis://${H}:6379']", "`rediss://`"),
        ("valkey-8.2", "command: [sh, -c, 'app rediss://$H redis://localhost']", ""),
        ("valkey-8.2", "command: [sh, -c, 'redis-cli --tls -u redis://$H']", ""),
        ("postgres-17", "command: [sh, -c, 'app postgres://$H/shop?sslmode=disable']", "sslmode=verify-full"),
        ("postgres-17", "command: [env, PGSSLMODE=disable, app]", "PGSSLMODE=verify-full"),
        ("postgres-17", "command: [app, 'postgres://other/shop?sslmode=disable']", ""),
        ("mysql-8.4", "command: [sh, -c, 'app jdbc:mysql://$H/shop?useSSL=false']", "VERIFY_IDENTITY"),
    ] {
        for (tls, expected) in [(true, expected), (false, "")] {
            let text = format!(
                "name: x
network:
  {{name: v, provider: aws, cidr: 10.0.0.0/16, subnets: {{a: {{cidr: 10.0.1.0/24, zone: eu-west-1a}}, b: {{cidr: 10.0.2.0/24, zone: eu-west-1b}}}}}}
nodes: {{n: {{first-address: {{a: 10.0.1.10}}, os: debian-13, engine: docker-29}}}}
databases: {{store: {{engine: {engine}, tls: {tls}}}}}
services: {{s: {{image: 'a:1', placement: n, traffic-to: store, environment: {{H: {{host-of: store}}}}, {settings}}}}}"
            );
            says(&text, "aws-database-plaintext", expected);
        }
    }
}

#[test]
fn an_own_product_has_the_same_columns() {
    let product = "products:
  ring:
    title: Ring
    ports: {port: 7100, from: [clients, members], idle-timeout: 2h}
    user: '321:321'
    majority-when: --vote
    announce: {set-by: public-host, write: 'RING_PUBLIC_HOST=${{ address }}', into: environment, automatic: true}
    settings: {set-by: RING_ID, write: 'RING_ID=${{ index }}', into: environment, without: all have one id}
    member-names: --seeds
    sysctls: {name: fs.aio-max-nr, value: 99999}
    ulimits: {name: memlock, value: -1}
    files: {set-by: --key, must-be: private}
    ready: {not-while: it warms up, required: true, checks: {port: 7100, path: /warm}}
    active: {port: 7100, health-check: 'HTTP:7100/leader'}";
    let keys = "image: 'ring:1.0.0', product: ring, volumes: '/srv/ring:/data', secrets: [K], \
                command: [ring, --vote, --key, /run/secrets/K, --seeds, '${{ members s \"{node}\" }}']";
    let text =
        balanced(keys, &format!("{HAPROXY}, listeners: [{{listen: 7100/tcp, forward: 7100/tcp}}]")) + product;
    let shown = printed("show -", &text);
    for part in [
        "RING_PUBLIC_HOST",
        "n-3:10.0.1.12",
        "99999",
        "memlock=-1",
        "0600",
        "volume-owner: ",
        "321:321",
        "quorum: majority",
        "7200s",
    ] {
        assert!(shown.contains(part), "{part}: {shown}");
    }
    says(&text, "product-health", "while it warms up");
    says(&text, "product-settings", "all have one id");
    says(&text, "product-standby", "HTTP:7100/leader");
    let described = printed("products ring --file -", &text);
    for key in [
        "user", "announce", "setting", "resolves", "sysctl", "ulimit", "private", "ready", "check", "active",
        "idle",
    ] {
        assert!(described.contains(&format!("\n{key} ")), "{key}: {described}");
    }

    for (right, wrong) in [
        ("RING_PUBLIC_HOST=${{ address }}", "no variable"),
        ("=${{ address }}", "=${{ members x }}"),
        ("into: environment, automatic", "into: file, automatic"),
        ("RING_ID=${{ index }}", "no variable"),
        ("=${{ index }}", "=${{ members }}"),
        ("set-by: RING_ID", "set-by: []"),
        ("without: all", "path: /a, without: all"),
        ("fs.aio-max-nr", "aio"),
        ("memlock, value", "memory, value"),
        ("memlock, value", "nofile, value"),
        ("value: 99999", "value: 1, least: 2"),
        ("set-by: --key, ", ""),
        ("path: /warm", "path: warm"),
        ("required: true", "role: boss"),
    ] {
        let errors = rancher_topology::load(&text.replace(right, wrong)).unwrap_err();
        assert!(errors.len() == 1 && errors[0].help.is_some(), "{wrong}: {errors:#?}");
    }
}

#[test]
fn redis_8_needs_to_own_a_new_disk() {
    for (keys, expected) in [
        ("image: 'redis:8.2.1', volumes: '/mnt/volume:/data'", "lost+found"),
        ("image: 'redis:8.2.1', volumes: '/mnt/volume/redis:/data'", ""),
        ("image: 'redis:7.4.1', volumes: '/mnt/volume:/data'", ""),
    ] {
        says(&with(keys, ""), "data-owner", expected);
    }
    let text = with("image: 'redis:8.2.1', product: redis, volumes: '/mnt/volume:/data'", "");
    says(&text, "data-owner", "");
    assert_eq!(of_node(&text, "installer/folders"), "999:999\t/mnt/volume\ts\n");
}

#[test]
fn a_replica_set_with_logins_needs_a_key_file() {
    let mongo = "product: mongodb, product-role: mongod, image: 'mongo:8.0.4'";
    let root = "environment: {MONGO_INITDB_ROOT_USERNAME: root, MONGO_INITDB_ROOT_PASSWORD: {secret: ROOT}}";
    for (keys, expected) in [
        (root.to_owned(), "--keyFile"),
        (format!("{root}, command: [--replSet=s]"), "secret MONGODB_KEY"),
        (format!("{root}, command: [--replSet=s], placement: n-1"), "--keyFile"),
        ("command: [--replSet=s, --auth]".to_owned(), "--keyFile"),
        (format!("{root}, placement: n-1"), ""),
        (format!("{root}, command: [--replSet=s, --clusterAuthMode=x509]"), ""),
        ("command: [--replSet=s]".to_owned(), ""),
    ] {
        says(&with(&format!("{mongo}, {keys}"), ""), "product-settings", expected);
    }
}

#[test]
fn mongodb_8_fails_on_the_kernel_of_ubuntu_26_04() {
    for (os, keys, expected) in [
        ("ubuntu-26.04", "image: 'mongo:8.0.30'", "kernel of Ubuntu 26.04"),
        ("ubuntu-26.04", "image: 'mongo:8', environment: {GLIBC_TUNABLES: glibc.pthread.rseq=1}", ""),
        ("ubuntu-26.04", "image: 'mongo:8', command: [mongodump]", ""),
        ("ubuntu-26.04", "image: 'mongo:7.0.41'", ""),
        ("ubuntu-24.04", "image: 'mongo:8.0.30'", ""),
    ] {
        says(&with(keys, "").edited("debian-13", os), "product-kernel", expected);
    }
}
