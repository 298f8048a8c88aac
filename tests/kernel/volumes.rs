//! Data in anonymous volumes survives every action of the unit. Uses a real Docker engine.

use crate::support::engine::Engine;
use crate::support::examples::{file, rendered_with_firewall_off};

/// `metrics` uses the network of `db`, so one unit starts and stops both.
fn topology(image: &str) -> String {
    format!(
        "name: x
network: {{name: lab, cidr: 10.0.0.0/16, subnets: {{a: {{cidr: 10.0.1.0/24}}}}}}
nodes: {{box: {{first-address: {{a: 10.0.1.10}}, os: debian-12, engine: docker-27.3.1}}}}
services:
  db: {{image: '{image}', placement: box, command: [/busybox, sleep, '600']}}
  metrics: {{image: 'metrics:1', placement: box, network-of: db, command: [/busybox, sleep, '600']}}
"
    )
}

#[test]
fn data_without_a_declared_volume_survives_a_restart_and_a_new_image() {
    let engine = Engine::new();
    for image in ["db:1", "db:2", "metrics:1"] {
        engine.image(image, false);
    }
    let start = |image: &str| {
        let tree = rendered_with_firewall_off(&topology(image)).tree;
        engine.install(&tree, "box");
        engine.create_network(&tree, "box");
        let unit = file(&tree, "nodes/box/systemd/rancher-gen-person.service").to_owned();
        engine.run_unit(&unit, &["ExecStartPre"]);
        unit
    };
    let read = || engine.docker(&["exec", "db", "/busybox", "cat", "/data/file"]);
    // Asserts that `metrics` uses the network of the current `db` container.
    let together = || {
        let owner = engine.docker(&["inspect", "-f", "container:{{.Id}}", "db"]);
        assert_eq!(engine.docker(&["inspect", "-f", "{{.HostConfig.NetworkMode}}", "metrics"]), owner);
        assert_eq!(engine.docker(&["ps", "-q"]).lines().count(), 2);
    };

    let unit = start("db:1");
    engine.docker(&["exec", "db", "/busybox", "sh", "-c", "echo kept >/data/file"]);
    engine.run_unit(&unit, &["ExecStop", "ExecStopPost"]);
    assert_eq!(engine.docker(&["ps", "-q"]), "");
    let unit = start("db:1");
    assert_eq!(read(), "kept");
    together();

    // When the owner dies, the unit stops the stack in the same way.
    engine.docker(&["kill", "db"]);
    engine.run_unit(&unit, &["ExecStopPost"]);
    start("db:2");
    assert_eq!(engine.docker(&["inspect", "-f", "{{.Config.Image}}", "db"]), "db:2");
    assert_eq!(read(), "kept");
    together();
}
