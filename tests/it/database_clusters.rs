//! A database with `placement`, and what follows from it without a machine.

use std::fs;

use rancher_gen::output::{Selection, render};
use rancher_gen::template::Templates;
use rancher_topology::validate;

use crate::support::cli::{Ran, assert_says, rancher_gen};
use crate::support::edit::Edit as _;
use crate::support::examples::{file, topology};

const FILE: &str = "name: shop
nodes:
  data: {os: debian-13, engine: docker-29, hosts: {s1: 10.0.0.1, s2: 10.0.0.2, s3: 10.0.0.3}}
  app: {os: debian-13, engine: docker-29, count: 3, first-address: 10.0.0.11}
endpoints:
  admins: {addresses: 10.0.9.0/24, traffic-to: ['data:22', 'app:22']}
databases:
  db: {engine: postgres-17, placement: data, users: {shop: {password: {secret: DB_PASSWORD}}}}
services:
  web:
    image: shop/web:1.0.0
    placement: app
    domain: shop.example.com
    listen: 3000
    health: /ready
    traffic-to: db
    requires: db
    environment: {PGHOST: {host-of: db}, PGPORT: {port-of: db}, PGPASSWORD: {secret: DB_PASSWORD}}
";

fn ask(text: &str, words: &str) -> Ran {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("topology.yaml"), text).unwrap();
    rancher_gen(folder.path(), &words.split(' ').collect::<Vec<_>>())
}

#[test]
fn each_client_has_a_proxy_on_its_node_and_no_way_to_etcd() {
    let findings = validate(FILE).findings;
    assert!(findings.is_empty(), "{findings:#?}");
    let topology = topology(FILE);
    let proxies = topology.database_clusters[0].proxies.iter();
    assert_eq!(proxies.map(|id| topology[*id].listening_nodes().len()).collect::<Vec<_>>(), [3, 3]);
    let shown = ask(FILE, "show").out;
    for part in ["db-etcd", "db-setup", "db-proxy", "host-gateway"] {
        assert_says(&shown, part);
    }
    assert_says(&ask(FILE, "reach web db --port 5432").out, "yes: web");
    assert_says(&ask(FILE, "reach web db-etcd --port 2379").out, "no: web");
}

/// Returns Patroni's configuration on s2.
fn patroni_configuration(text: &str, templates: &Templates) -> String {
    let selection = Selection { only: vec!["compose", "systemd", "install"], node: None };
    let tree = render(&topology(text), templates, &selection).unwrap().tree;
    file(&tree, "nodes/s2/processes/db/files/etc/patroni/config.yml").to_owned()
}

#[test]
fn an_awkward_setting_stays_text_in_the_configuration_of_patroni() {
    // YAML 1.1, which Patroni reads, takes U+2028 for a line break.
    let settings = r#"settings: {max_locks_per_transaction: 128, shared_preload_libraries: "a\"}, b: #\\ {{ port }}\u2028c"}"#;
    let text = FILE.edited("placement: data,", &format!("placement: data, {settings},"));
    let configuration = patroni_configuration(&text, &Templates::embedded());
    let expected = r#"      parameters: {"max_locks_per_transaction":"128","shared_preload_libraries":"a\"}, b: #\\ {{ port }}\U00002028c"}"#;
    assert!(configuration.lines().any(|line| line == expected), "{configuration}");
}

#[test]
fn a_template_overrides_the_configuration_of_patroni() {
    let folder = tempfile::tempdir().unwrap();
    fs::create_dir(folder.path().join("postgres")).unwrap();
    fs::write(folder.path().join("postgres/patroni.yml.j2"), "name: {{ node }}\nttl: {{ settings.ttl }}\n")
        .unwrap();
    let templates = Templates::from_dir(folder.path()).unwrap();
    assert_eq!(patroni_configuration(FILE, &templates), "name: \"s2\"\nttl: 20\n");
}

#[test]
fn simulate_knows_each_choice() {
    let pair = "placement: [s1, s2], witness: s3";
    for (keys, failed, answer) in [
        ("placement: data", "s1", "db 2 of 3 2 works"),
        ("placement: data", "s1", "db kept"),
        ("placement: data, replication: asynchronous", "s1", "`replication: strict`"),
        (pair, "s1", "db 1 of 2 2 lost"),
        (pair, "s3", "db-etcd 2 of 3 2 works"),
        (&format!("{pair}, replication: synchronous"), "s1", "db 1 of 2 1 works"),
    ] {
        assert_says(
            &ask(&FILE.edited("placement: data", keys), &format!("simulate --fail {failed}")).out,
            answer,
        );
    }
}

#[test]
fn no_advice_leads_a_client_past_the_proxy() {
    for placement in ["data", "app"] {
        for variable in
            ["PGHOST: db", "URL: 'postgres://db:5432/shop'", "URL: 'postgres://localhost:5432/shop'"]
        {
            let head = FILE.split_once("services:").unwrap().0;
            let text = format!(
                "{head}services: {{web: {{image: 'web:1.0.0', placement: {placement}, environment: {{{variable}}}}}}}"
            );
            let findings = format!("{:?}", validate(&text).findings);
            assert!(findings.contains("traffic-to") && !findings.contains("15432"), "{text}\n{findings}");
        }
    }
}

#[test]
fn a_single_node_confirms_alone() {
    let file = FILE.edited("placement: data", "placement: s1");
    let findings = validate(&file).findings;
    assert!(findings.iter().all(|finding| !finding.id.starts_with("quorum")), "{findings:#?}");
    assert_says(&ask(&file, "show").out, "a single node confirms each write alone");
}

#[test]
fn an_archive_needs_a_storage_that_pgbackrest_can_use() {
    let file = FILE.edited("placement: data", "placement: data, backup: {schedule: daily, archive: true}");
    for (storage, problem) in [
        ("to: 'sftp:shop@storage.example.com:backups'", None),
        ("to: 's3:https://s3.example.com/shop'", None),
        ("to: 's3://shop-backups', region: eu-west-1", None),
        ("to: 's3://shop-backups'", Some("needs the region")),
        ("to: 's3:https://s3.example.com/shop/v1.0'", None),
        ("to: 's3:https://s3.example.com/backups.example.com'", Some("a dot in its name")),
        ("to: 's3://backups.example.com', region: eu-west-1", Some("a dot in its name")),
        ("to: 's3:http://s3.example.com/shop'", Some("only through HTTPS")),
        ("to: /mnt/backups", Some("needs a bucket or an SFTP server")),
    ] {
        let findings = validate(&format!("{file}backups: {{{storage}}}\n")).findings;
        match problem {
            Some(problem) => assert_says(&format!("{findings:?}"), problem),
            None => assert!(findings.is_empty(), "{findings:#?}"),
        }
    }
}

#[test]
fn k3s_cannot_have_it_as_its_datastore() {
    let kubernetes =
        "kubernetes: {version: v1.35.7+k3s1, servers: app, address: 10.0.0.100, datastore: db}\n";
    let findings = validate(&format!("{}{kubernetes}", FILE.split_once("services:").unwrap().0)).findings;
    assert_says(&format!("{findings:?}"), "remove `datastore`");
}

#[test]
fn each_mistake_is_one_error_with_its_remedy() {
    let choices = "`engine: postgres-17` with `os: debian-13`";
    for (old, new, help) in [
        ("postgres-17", "mysql-8.4", choices),
        ("postgres-17", "postgres-12", choices),
        ("postgres-17", "postgres-16", choices),
        ("postgres-17", "postgres-17.6", "write `postgres-17`"),
        ("data: {os: debian-13", "data: {os: debian-12", choices),
        ("placement: data", "placement: dta", "did you mean `data`?"),
        ("placement: data", "placement: s1, replication: strict", "name three nodes"),
        ("placement: data", "placement: s1, witness: s2", "remove `witness`"),
        ("placement: data", "placement: data, locale: english", "`en_US.UTF-8`"),
        ("{shop: {", "{shop: {slots: {Search: pgoutput}, ", "small letters"),
        ("{shop: {", "{shop: {slots: {s1: pgoutput}, ", "another name"),
        ("placement: data", "placement: [s1, s2]", "`witness`"),
        ("placement: data", "placement: [data, app]", "three or five"),
        ("placement: data", "placement: data, witness: s1", "outside `placement`"),
        ("placement: data", "placement: data, storage: 50", "for a provider's database"),
        (
            "placement: data",
            "placement: data, settings: {Synchronous_Commit: off}",
            "choose with `replication`",
        ),
        ("placement: data", "placement: data, settings: {work-mem: 8MB}", "underscores"),
        ("{shop:", "{replicator:", "the name of the application"),
        ("  web:", "  db-setup:", "rename or remove"),
    ] {
        let findings = validate(&FILE.replace(old, new)).findings;
        assert!(
            matches!(&findings[..], [only] if format!("{only:?}").contains(help)),
            "{new}: {findings:#?}"
        );
    }
}
