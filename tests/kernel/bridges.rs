//! Bridges with a real Docker engine: containers reach each other exactly as `reach` says.

use std::fs;

use crate::support::cli::rancher_gen;
use crate::support::engine::Engine;
use crate::support::examples::{onto, rendered, rendered_with_firewall_off};
use crate::support::fixtures::containers::{TWO_PROJECTS, with};
use crate::support::tools::run;

#[test]
fn two_projects_share_a_node_and_each_finds_its_own_db() {
    let engine = Engine::new();
    engine.image("lab/app:1", false);
    engine.docker(&["network", "create", "edge"]);
    let tree = rendered_with_firewall_off(TWO_PROJECTS).tree;
    engine.create_network(&tree, "n");
    let etc = engine.install(&tree, "n");
    let shell = |script: &str| run(engine.command("bash").current_dir(&etc).args(["-ec", script]));
    shell("docker compose up -d; docker inspect $(docker ps -q) >live.json");
    fs::write(etc.join("t.yaml"), TWO_PROJECTS).unwrap();

    let address = |client: &str, name: &str| {
        shell(&format!("docker exec {client} /busybox ping -4 -c 1 {name} | grep -om1 '([0-9.]*)'"))
    };
    for name in ["db", "shop-db", "shop_db"] {
        assert_eq!(address("shop", name), "(172.22.1.254)\n");
    }
    assert_eq!(address("wiki", "db"), address("wiki", "wiki-db"));
    assert_eq!(
        shell("docker network ls -q -f name=_shop_ | xargs docker network inspect -f '{{.Internal}}'"),
        "true\n"
    );

    // Each client tries all addresses of all servers at once.
    let all = ["shop", "shop-db", "wiki", "wiki-db", "proxy", "alone"];
    let container = |service: &str| service.replace("shop-db", "shop_db");
    let list = "docker inspect -f '{{$n := .Name}}{{range .NetworkSettings.Networks}}{{if .IPAddress}}{{$n}} {{println .IPAddress}}{{end}}{{end}}' $(docker ps -q)";
    for client in all {
        let connect = "while read -r name to; do { /busybox nc -w 1 \"$to\" 80 -e /busybox true && echo \"$name\"; } & done; wait";
        let reached = shell(&format!(
            "{list} | grep . | docker exec -i {} /busybox sh -c '{connect}'",
            container(client)
        ));
        for server in all.into_iter().filter(|server| *server != client) {
            let says = rancher_gen(&etc, &["reach", "t.yaml", client, server, "--port", "80"]);
            let connects = reached.lines().any(|line| line[1..] == container(server));
            assert_eq!(says.code == Some(0), connects, "{client} to {server}: {}{reached}", says.out);
        }
    }

    let audit = |text: &str| {
        fs::write(etc.join("t.yaml"), text).unwrap();
        rancher_gen(&etc, &["audit", "t.yaml", "live.json", "--node", "n"]).out
    };
    assert_eq!(audit(TWO_PROJECTS), "live.json: the containers of n match the topology\n");
    for (old, new, words) in [
        ("[edge, default]", "edge", "expected edge"),
        ("172.22.1.254", "172.22.1.9", "expected 172.22.1.9"),
        ("wiki, aliases: db", "wiki, aliases: store", "expected store"),
    ] {
        let drift = audit(&TWO_PROJECTS.replace(old, new));
        assert!(drift.contains(words), "{drift}");
    }
}

#[test]
fn the_health_check_of_an_image_is_awaited_or_turned_off() {
    let engine = Engine::new();
    engine.image("plain:1", false);
    engine.docker(&["create", "--name", "base", "plain:1", "/busybox", "sleep", "600"]);
    let check = r#"HEALTHCHECK --interval=1h CMD ["/busybox", "ls", "/data/ready"]"#;
    engine.docker(&["commit", "--change", check, "base", "checked:1"]);
    let services = "x-app: &app {image: 'checked:1', placement: n-1, network: none, stop-signal: KILL}
services:
  db: {<<: *app, health: image}
  timed: {<<: *app, health: {probe: image, unhealthy: 7}}
  quiet: {<<: *app, health: none, after: db}
  plain: {<<: *app, image: 'plain:1', command: /busybox sleep 600, health: image}";
    let etc = engine.install(&rendered_with_firewall_off(&with("20.10.24", services)).tree, "n-1");
    let shell = |script: &str| run(engine.command("bash").current_dir(&etc).args(["-ec", script]));
    shell("shellcheck health.sh; docker compose up -d db timed plain");
    assert!(shell("! bash health.sh db 2>&1").contains("its command exits with 1"));
    assert!(shell("! bash health.sh plain 2>&1").contains("its image has no health check"));
    // The script runs for one more round after its first failed check. The limit only ends a test that hangs.
    let waits = "timeout 300 bash start.person.sh >log &
        until grep -qs 'exits with 1' log; do kill -0 $!; sleep 0.1; done; sleep 2; kill $!";
    assert_eq!(shell(&format!("{waits}; docker ps -aq -f name=quiet")), "");
    shell("docker exec db /busybox touch /data/ready; bash start.person.sh");
    let checks = shell(
        "docker inspect -f '{{with .Config.Healthcheck}}{{index .Test 0}} {{.Retries}}{{end}}' timed quiet",
    );
    assert_eq!(checks, "CMD 7\nNONE 0\n");
}

/// The installer does this before a stand-in starts, while the scripts are not installed yet.
#[test]
fn the_guard_in_a_new_folder_gives_a_network_the_mtu_of_the_private_interface() {
    let file = "name: shop
nodes: {app: {os: debian-12, engine: docker-20.10, hosts: {n-1: 10.0.0.2}}}
services: {web: {image: 'web:1'}}
";
    let (engine, folder) = (Engine::new(), tempfile::tempdir().unwrap());
    onto(&rendered(file).tree, folder.path());
    engine.network.ip("link add private mtu 1400 type veth peer name other");
    engine.network.address("private", "10.0.0.2/24");
    let guard = folder.path().join("nodes/n-1/installer/guard.sh");
    run(engine
        .command("ip")
        .args(["netns", "exec", &engine.network.name, "bash"])
        .arg(guard)
        .arg("networks"));
    let network = engine.docker(&["network", "ls", "--quiet", "--filter", "name=rancher-gen"]);
    let mtu = r#"{{index .Options "com.docker.network.driver.mtu"}}"#;
    assert_eq!(engine.docker(&["network", "inspect", "--format", mtu, &network]), "1400");
}
