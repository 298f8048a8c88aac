//! The key `edition`: a file without it keeps its defaults, and `show` and `plan` explain the step.

use std::fs;

use rancher_gen::output::{Selection, render};
use rancher_gen::template::Templates;
use rancher_topology::topology::EditionDefault;
use serde_json::{Value, json};

use crate::support::cli::{Ran, assert_says, rancher_gen};
use crate::support::edit::Edit as _;
use crate::support::examples::{top, topology};

const PROXIES: &str = "name: club
network: {name: lan, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
nodes: {proxy: {count: 2, first-address: 10.0.1.10, os: debian-13, engine: docker-29}}
load-balancers: {front: {kind: haproxy, placement: proxy, address: 10.0.1.100, targets: proxy, listeners: [{listen: 80/tcp, forward: 8080/tcp}]}}
services: {web: {image: 'nginx:1.29.1', publish: '8080:80'}}
";

const ONE_NODE: &str = "name: club\nnodes: {app: {os: debian-13, engine: docker-29, hosts: {a: 10.0.0.2}}}\n";

/// Runs a command beside `old.yaml`, and `new.yaml` with a further line.
fn run(topology: &str, line: &str, command: &str) -> Ran {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("old.yaml"), topology).unwrap();
    fs::write(folder.path().join("new.yaml"), format!("{topology}{line}\n")).unwrap();
    rancher_gen(folder.path(), &command.split(' ').collect::<Vec<_>>())
}

fn json_of(topology: &str, line: &str, command: &str) -> Value {
    serde_json::from_str(&run(topology, line, &format!("{command} --format json")).out).unwrap()
}

#[test]
fn show_gives_the_edition_as_the_reason_of_a_default() {
    let effect = EditionDefault::UnitScripts.effect();
    for (line, is_on, word) in
        [("", false, "with"), ("edition: 2026", false, "with"), ("edition: 2027", true, "since")]
    {
        let expected = json!({"value": is_on, "assumed": format!("{word} edition 2027, {effect}")});
        let defaults = &json_of(PROXIES, line, "show new.yaml")["edition-defaults"];
        assert_eq!(defaults["unit-scripts"], expected, "{line}");
        assert!(defaults["abort-uploads"].is_null(), "a default for AWS does not concern this file");
    }
    assert_eq!(json_of(ONE_NODE, "", "show new.yaml")["edition"]["value"], 2026);
    assert_eq!(json_of(ONE_NODE, "edition: 2027", "show new.yaml")["edition"], 2027);
}

#[test]
fn an_earlier_edition_is_no_finding_and_an_unknown_one_is_an_error() {
    let findings = |line| json_of(PROXIES, line, "validate new.yaml")["findings"].as_array().unwrap().len();
    assert_eq!(findings(""), findings("edition: 2027"));
    let ran = run(PROXIES, "edition: 2031", "validate new.yaml");
    assert_eq!(ran.code, Some(3), "{ran:?}");
    assert_says(&ran.out, "no edition 2031: write `2027`, or upgrade rancher-gen");
}

#[test]
fn plan_shows_what_the_step_changes() {
    let effect = EditionDefault::UnitScripts.effect();
    let forward = json_of(PROXIES, "edition: 2027", "plan old.yaml new.yaml");
    assert_eq!(forward["edition-changes"][0], format!("unit-scripts begins: {effect}"));
    assert_says(&forward["tasks"].to_string(), "keepalived");
    let back = run(PROXIES, "edition: 2027", "plan new.yaml old.yaml").out;
    assert_says(&back, "EDITION 2027 TO 2026 unit-scripts ends: the units");
    let alone = json_of(ONE_NODE, "edition: 2027", "plan old.yaml new.yaml");
    let changes = alone["edition-changes"].as_array().unwrap().iter();
    let ids: Vec<&str> = changes.map(|change| change.as_str().unwrap().split(' ').next().unwrap()).collect();
    assert_eq!(ids, ["ping", "open-files", "sandboxes", "ssh-keys-only", "clock", "automatic-updates"]);
    assert_says(&alone["tasks"].to_string(), "firewall");
}

#[test]
fn the_manual_lists_each_default() {
    let page = fs::read_to_string(top().join("docs/configuration/editions.md")).unwrap();
    for default in EditionDefault::ALL {
        assert_says(&page, &format!("| `{}` |", default.id()));
    }
}

#[test]
fn a_process_without_root_gets_its_low_port_or_a_finding() {
    let file = |keys: &str| format!("{ONE_NODE}services: {{files: {{run: /usr/bin/files, {keys}}}}}\n");
    for (keys, needs_capability) in [
        ("user: www-data, listen: 80", true),
        ("user: www-data, listen: 1024", false),
        ("user: root, listen: 80", false),
        ("listen: 80", false),
    ] {
        let has_finding = |line| run(&file(keys), line, "validate new.yaml").out.contains("[low-port]");
        assert_eq!((has_finding(""), has_finding("edition: 2027")), (needs_capability, false), "{keys}");
        let plan = run(&file(keys), "edition: 2027", "plan old.yaml new.yaml").out;
        assert_eq!(
            plan.contains("low-ports begins") && plan.contains("restarts files"),
            needs_capability,
            "{keys}\n{plan}"
        );
    }
}

#[test]
fn only_the_new_edition_limits_the_ciphers_of_a_proxy() {
    let site = format!(
        "{ONE_NODE}services: {{web: {{image: 'web:1.0.0', domain: club.example.com, listen: 80, health: /}}}}\n"
    );
    let plan = run(&site, "edition: 2027", "plan old.yaml new.yaml").out;
    assert!(plan.starts_with("all services stay available"), "{plan}");
    assert_says(&plan, "intermediate-ciphers begins");
    assert_says(&plan, "reloads haproxy");
    let without_tls = site.edited("listen: 80", "https: false, listen: 80");
    let plan = run(&without_tls, "edition: 2027", "plan old.yaml new.yaml").out;
    assert!(plan.contains("proxy-chroot begins") && !plan.contains("intermediate-ciphers"), "{plan}");
}

/// Returns a file of the node `a` with edition 2027, or nothing if it is not rendered.
fn rendered(services: &str, path: &str) -> String {
    let topology = topology(&format!("{ONE_NODE}edition: 2027\nservices: {{{services}}}\n"));
    let tree = render(&topology, &Templates::embedded(), &Selection::default()).unwrap().tree;
    tree.get(&format!("nodes/a/{path}")).map_or_default(|file| file.contents.to_string())
}

#[test]
fn only_processes_with_known_needs_get_a_sandbox() {
    for (keys, unit, has_sandbox) in [
        ("run: agent", "rancher-gen-run@s.service", true),
        ("run: agent, schedule: daily", "rancher-gen-job@s.service", true),
        ("run: agent, privileged: true", "rancher-gen-run@s.service", false),
        ("unit: etcd", "etcd.service.d/50-rancher-gen.conf", true),
        ("unit: etcd, privileged: true", "etcd.service.d/50-rancher-gen.conf", false),
        ("unit: nginx", "nginx.service.d/50-rancher-gen.conf", false),
    ] {
        let text = rendered(&format!("s: {{{keys}}}"), &format!("systemd/{unit}"));
        assert!(text.contains("[Service]"), "{keys}");
        assert_eq!(text.contains("ProtectSystem=full"), has_sandbox, "{keys}");
    }
    for (keys, edition) in [("run: agent", ""), ("unit: nginx", "edition: 2027")] {
        let file = format!("{ONE_NODE}services: {{s: {{{keys}, privileged: true}}}}\n");
        assert_says(&run(&file, edition, "validate new.yaml").out, "`privileged` has no effect");
    }
}

#[test]
fn automatic_updates_leave_out_servers_with_state_and_none_of_their_tools() {
    for (keys, expected) in [
        ("unit: haproxy, packages: haproxy", "containerd docker"),
        (
            "unit: redis-server, packages: [redis-server, openssl], data: /var/lib/redis",
            "containerd docker redis",
        ),
        ("unit: postgresql@17-main, packages: postgresql", "containerd docker postgresql"),
        (
            "unit: mysql, packages: percona-server-8.4, data: /srv/db",
            "containerd docker mariadb mysql percona-server-8[.]4",
        ),
    ] {
        let settings = rendered(&format!("s: {{{keys}}}"), "apt.conf");
        let held = settings.lines().filter_map(|line| line.strip_circumfix("    \"", "\";"));
        assert_eq!(held.collect::<Vec<_>>().join(" "), expected, "{keys}");
    }
}

#[test]
fn containers_get_the_shared_memory_and_the_open_files_of_their_product() {
    let database = "db: {product: postgresql, image: 'postgres:17.6', volumes: 'db:/var/lib/postgresql/data'";
    assert_says(&rendered(&format!("{database}}}"), "compose.yaml"), r#"shm_size: "256m""#);
    assert_says(&rendered(&format!("{database}, shm-size: 1g}}"), "compose.yaml"), r#"shm_size: "1g""#);
    let file = format!("{ONE_NODE}services: {{{database}}}}}\n");
    assert_says(&run(&file, "edition: 2027", "plan old.yaml new.yaml").out, "shared-memory begins");

    let file = format!("{ONE_NODE}services: {{db: {{image: 'mongo:8.0.4', volumes: 'db:/data/db'}}}}\n");
    let has_finding = |line| run(&file, line, "validate new.yaml").out.contains("only 1024 files");
    assert_eq!((has_finding(""), has_finding("edition: 2027")), (true, false));
}

#[test]
fn a_sandbox_hides_no_data_and_keeps_it_writable() {
    let unit =
        |keys: &str| rendered(&format!("s: {{run: agent, {keys}}}"), "systemd/rancher-gen-run@s.service");
    assert_says(&unit("data: /var/lib/agent"), "PrivateTmp=yes");
    assert!(!unit("data: /var/tmp/uploads").contains("PrivateTmp"));
    assert!(!unit("files: {/tmp/agent.conf: {text: a}}").contains("PrivateTmp"));
    assert_says(
        &unit("data: /usr/local/cache, disposable: /usr/local/cache"),
        r#"ReadWritePaths="-/usr/local/cache""#,
    );
}

#[test]
fn a_mount_in_or_around_a_place_with_secrets_is_a_finding() {
    for (folder, is_reported) in [
        ("/etc/haproxy", true),
        ("/var/lib/rancher-gen/secrets/web", true),
        ("/etc/haproxy/haproxy.cfg", false),
    ] {
        let file = format!(
            "{ONE_NODE}services:
  web: {{image: 'web:1.0.0', domain: club.example.com, listen: 80, health: /, environment: {{KEY: {{secret: KEY}}}}}}
  monitor: {{image: 'monitor:1.0.0', volumes: '{folder}:/mounted:ro'}}\n"
        );
        assert_eq!(
            run(&file, "", "validate new.yaml").out.contains("[secrets-mounted]"),
            is_reported,
            "{folder}"
        );
    }
}
