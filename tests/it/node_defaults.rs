//! The protections and limits that each node gets without any key.

use std::fs;

use rancher_gen::output::{Selection, render};
use rancher_gen::template::Templates;
use rancher_topology::validate::mend;
use rancher_topology::{Severity, validate};

use crate::support::cli::{Ran, assert_says, rancher_gen};
use crate::support::edit::Edit as _;
use crate::support::examples::topology;

const ONE_NODE: &str = "name: club\nnodes: {app: {os: debian-13, engine: docker-29, hosts: {a: 10.0.0.2}}}\n";

fn findings(topology: &str) -> Ran {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("topology.yaml"), topology).unwrap();
    rancher_gen(folder.path(), &["validate"])
}

#[test]
fn an_edition_selects_nothing_and_a_newer_one_is_refused() {
    let site = format!(
        "{ONE_NODE}services: {{web: {{image: 'web:1.0.0', domain: club.example.com, listen: 80, health: /}}}}\n"
    );
    let files = |line: &str| {
        let tree = render(&topology(&format!("{site}{line}")), &Templates::embedded(), &Selection::default())
            .unwrap()
            .tree;
        Vec::from_iter(tree.below("nodes/").map(|(path, file)| (path.to_string(), file.contents.to_string())))
    };
    assert!(files("") == files("edition: 2026") && files("") == files("edition: 2027"));
    let ran = findings(&format!("{ONE_NODE}edition: 2031\n"));
    assert_eq!(ran.code, Some(3), "{ran:?}");
    assert_says(&ran.out, "no edition 2031: write `2027`, or upgrade rancher-gen");
}

#[test]
fn retired_keys_and_lints_open_and_are_fixed() {
    let product =
        "products:\n  queue: {title: Queue, ulimits: {name: nofile, value: 9000, keeps-soft-limit: true}}\n";
    let stored = format!(
        "{ONE_NODE}edition: 2026\nallow:\n  etcd-compaction: It is small\n  administrators-blocked: A test\n{product}"
    );
    assert_ne!(validate(&stored).worst(), Some(Severity::Error));
    let retired = ["edition: 2026\n", "  etcd-compaction: It is small\n", ", keeps-soft-limit: true"];
    assert_eq!(mend(&stored).text, retired.iter().fold(stored.clone(), |text, part| text.edited(part, "")));
}

#[test]
fn a_process_without_root_gets_its_low_port() {
    for (keys, needs_capability) in [
        ("user: www-data, listen: 80", true),
        ("user: www-data, listen: 1024", false),
        ("user: root, listen: 80", false),
        ("listen: 80", false),
    ] {
        let unit =
            rendered(&format!("s: {{run: /usr/bin/files, {keys}}}"), "systemd/rancher-gen-run@s.service");
        assert_eq!(unit.contains("AmbientCapabilities=CAP_NET_BIND_SERVICE"), needs_capability, "{keys}");
    }
}

#[test]
fn a_process_gets_its_data_folder_unless_a_package_brings_it() {
    for (keys, folders) in [
        ("run: agent, user: www-data", "www-data\t/srv/s\ts\n"),
        ("run: agent", "0:0\t/srv/s\ts\n"),
        ("unit: agent", ""),
    ] {
        assert_eq!(rendered(&format!("s: {{{keys}, data: /srv/s}}"), "installer/folders"), folders, "{keys}");
    }
}

#[test]
fn the_proxy_waits_for_a_body_unless_the_site_streams() {
    for (keys, waits) in [("", true), (", stream-requests: true", false)] {
        let site =
            format!("web: {{image: 'web:1.0.0', domain: club.example.com, listen: 80, health: /{keys}}}");
        let config = rendered(&site, "processes/haproxy/files/etc/haproxy/haproxy.cfg");
        assert_says(&config, "ssl-default-bind-ciphers");
        assert_eq!(config.contains("wait-for-body"), waits, "{keys}");
    }
}

#[test]
fn the_etcd_of_patroni_is_compacted_unless_the_file_decides() {
    for (keys, client, retention) in [
        ("", ", traffic-to: etcd", Some("1h")),
        (", environment: {ETCD_AUTO_COMPACTION_RETENTION: 5h}", ", traffic-to: etcd", Some("5h")),
        ("", "", None),
    ] {
        let services = format!(
            "etcd: {{unit: etcd, product: etcd{keys}}}, db: {{unit: patroni, product: patroni{client}}}"
        );
        let variables = rendered(&services, "processes/etcd/environment");
        let values =
            variables.lines().filter_map(|line| line.strip_prefix("ETCD_AUTO_COMPACTION_RETENTION="));
        assert_eq!(
            Vec::from_iter(values.map(|value| value.trim_matches(['"', '\'']))),
            Vec::from_iter(retention),
            "{services}"
        );
    }
}

/// Returns a file of the node `a` or nothing if it is not rendered.
fn rendered(services: &str, path: &str) -> String {
    let topology = topology(&format!("{ONE_NODE}services: {{{services}}}\n"));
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
    let file = format!("{ONE_NODE}services: {{s: {{unit: nginx, privileged: true}}}}\n");
    assert_says(&findings(&file).out, "`privileged` has no effect");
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
fn a_server_gets_its_limits_also_without_product() {
    for product in ["product: postgresql, ", ""] {
        let database =
            format!("db: {{{product}image: 'postgres:17.6', volumes: 'db:/var/lib/postgresql/data'");
        assert_says(&rendered(&format!("{database}}}"), "compose.yaml"), r#"shm_size: "256m""#);
        assert_says(&rendered(&format!("{database}, shm-size: 1g}}"), "compose.yaml"), r#"shm_size: "1g""#);
    }
    let search = "s: {image: 'elasticsearch:9.2.1', volumes: 'search:/usr/share/elasticsearch/data'}";
    assert_says(&rendered(search, "sysctl.conf"), "vm.max_map_count");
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
        assert_eq!(findings(&file).out.contains("[secrets-mounted]"), is_reported, "{folder}");
    }
}
