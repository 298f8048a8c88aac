//! The service network with a real Docker engine: containers find each other by name.

use std::fs;
use std::path::Path;

use crate::support::engine::Engine;
use crate::support::examples::rendered_with_firewall_off;
use crate::support::fixtures::compose::SHOP;

/// Starts a compose file as its unit does.
fn up(engine: &Engine, etc: &Path, stack: &str, file: &str) {
    let project = format!("rancher-gen-{stack}");
    engine.docker(&["compose", "-p", &project, "-f", etc.join(file).to_str().unwrap(), "up", "-d"]);
}

#[test]
fn containers_of_two_compose_files_find_each_other_by_name() {
    let engine = Engine::new();
    engine.image("shop", false);
    // Like a database image, it declares a data volume.
    engine.docker(&["create", "--name", "changed", "shop", "/busybox"]);
    engine.docker(&["commit", "--change", "VOLUME /data", "changed", "shop"]);
    engine.docker(&["rm", "changed"]);
    let install = |network: &str| {
        let tree = rendered_with_firewall_off(&SHOP.replace("NETWORK", network)).tree;
        engine.create_network(&tree, "box");
        (engine.install(&tree, "box"), tree)
    };
    let (etc, _) = install("");
    let (person, scheduler) = ("compose.yaml", "compose.scheduler.yaml");

    // Start on the default bridge, as versions without a service network did.
    let current = fs::read_to_string(etc.join(scheduler)).unwrap();
    let (services, _) = current.split_once("\nnetworks:\n").unwrap();
    let mut on_bridge = String::new();
    let mut lines = services.lines().peekable();
    while let Some(line) = lines.next() {
        if line == "    networks:" {
            on_bridge.push_str("    network_mode: bridge\n");
            while lines.peek().is_some_and(|next| next.starts_with("     ")) {
                lines.next();
            }
        } else {
            on_bridge.push_str(line);
            on_bridge.push('\n');
        }
    }
    fs::write(etc.join(scheduler), on_bridge).unwrap();
    up(&engine, &etc, "scheduler", scheduler);
    engine.docker(&["exec", "db_1", "/busybox", "touch", "/data/rows"]);

    fs::write(etc.join(scheduler), current).unwrap();
    up(&engine, &etc, "scheduler", scheduler);
    up(&engine, &etc, "person", person);
    let finds = |client: &str, server: &str| {
        let ping = ["exec", client, "/busybox", "ping", "-c", "1", "-W", "2", server];
        engine.command("docker").args(ping).output().unwrap().status.success()
    };
    for server in ["db", "db_1", "db_2", "cache", "sidecar"] {
        assert!(finds("app", server), "{server}");
    }
    assert!(finds("sidecar", "app") && finds("db_2", "app"));
    assert!(!finds("alone", "app") && !finds("app", "alone"));
    engine.docker(&["exec", "db_1", "/busybox", "ls", "/data/rows"]);

    // After a change of the range, all containers move and the old network is removed.
    let (etc, tree) = install("service-network: 10.9.0.0/24,");
    up(&engine, &etc, "scheduler", scheduler);
    up(&engine, &etc, "person", person);
    engine.create_network(&tree, "box");
    assert!(finds("app", "db") && finds("db_1", "app"));
    engine.docker(&["exec", "db_1", "/busybox", "ls", "/data/rows"]);
    let networks = engine.docker(&["network", "ls", "--format", "{{.Name}}"]);
    let own: Vec<&str> = networks.lines().filter(|name| name.starts_with("rancher-gen-")).collect();
    assert_eq!(own, ["rancher-gen-10.9.0.0-24"]);
}
