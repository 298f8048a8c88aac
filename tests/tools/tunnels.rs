//! Checks each node's tunnel commands against Rancher's formula.

use crate::support::tunnels::{MESHES, services, with_nodes, words};

/// The tunnel to node `to` on node `on`, by the rule of cluster-manager's `service/tunnel.go`.
fn rule(port: u16, on: u16, to: u16) -> String {
    let local = port + to - 1;
    if on == to {
        format!("tunnel -d -s [0.0.0.0]:{} -t [127.0.0.1]:{local}", 10_000 + port)
    } else {
        format!("tunnel -e -s [127.0.0.1]:{local} -t [172.22.1.{}]:{port}", 209 + to)
    }
}

#[test]
fn the_tunnels_of_each_node_follow_the_formula() {
    for count in [1, 3, 5] {
        let tree = with_nodes(count);
        for on in 1..=count {
            let services = services(&tree, on);
            let tunnels = services.as_object().unwrap().keys().filter(|name| name.contains("-tunnel-"));
            assert_eq!(tunnels.count(), 4 * usize::from(count));
            for (mesh, port) in MESHES {
                for to in 1..=count {
                    let tunnel = &services[format!("rancher-ha-tunnel-{mesh}-{to}")];
                    assert_eq!(words(&tunnel["command"]).join(" "), rule(port, on, to), "{mesh} of {count}");
                }
            }
        }
    }
}

#[test]
fn other_nodes_share_only_a_third_of_the_tunnels_on_the_wiki_page() {
    let tree = with_nodes(3);
    let commands = |node| -> Vec<String> {
        let services = services(&tree, node);
        let all = services.as_object().unwrap().iter().filter(|(name, _)| name.contains("-tunnel-"));
        all.map(|(name, service)| format!("{name} {:?}", words(&service["command"]))).collect()
    };
    let first = commands(1);
    for other in [2, 3] {
        let same = commands(other).into_iter().filter(|command| first.contains(command)).count();
        assert_eq!((first.len(), same), (12, 4), "node {other}");
    }
}
