//! Direct routing to containers: `reach`, `audit` and the rendered Docker settings must agree.

use std::fs;
use std::path::Path;

use crate::support::cli::{Ran, rancher_gen};
use crate::support::edit::Edit as _;
use crate::support::examples::{file, printed, rendered};
use crate::support::fixtures::routed::topology;

const ADDRESSES: &str = "\
1: lo: <LOOPBACK,UP,LOWER_UP> mtu 65536 state UNKNOWN
    inet 127.0.0.1/8 scope host lo
2: eth0@if2: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 state UP
    inet 10.0.1.10/24 scope global eth0
3: docker0: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu 1500 state UP
    inet 172.17.0.1/16 scope global docker0
";

/// The rules that Docker 20.10.24 creates for this container.
const DOCKER_20: &str = "\
*filter
:INPUT ACCEPT [0:0]
:FORWARD DROP [4:240]
:OUTPUT ACCEPT [0:0]
:DOCKER - [0:0]
:DOCKER-ISOLATION-STAGE-1 - [0:0]
:DOCKER-ISOLATION-STAGE-2 - [0:0]
:DOCKER-USER - [0:0]
-A FORWARD -j DOCKER-USER
-A FORWARD -j DOCKER-ISOLATION-STAGE-1
-A FORWARD -o docker0 -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
-A FORWARD -o docker0 -j DOCKER
-A FORWARD -i docker0 ! -o docker0 -j ACCEPT
-A FORWARD -i docker0 -o docker0 -j ACCEPT
-A DOCKER -d 172.17.0.2/32 ! -i docker0 -o docker0 -p tcp -m tcp --dport 80 -j ACCEPT
-A DOCKER-ISOLATION-STAGE-1 -i docker0 ! -o docker0 -j DOCKER-ISOLATION-STAGE-2
-A DOCKER-ISOLATION-STAGE-1 -j RETURN
-A DOCKER-ISOLATION-STAGE-2 -o docker0 -j DROP
-A DOCKER-ISOLATION-STAGE-2 -j RETURN
-A DOCKER-USER -j RETURN
COMMIT
";

/// The rules that Docker 28.5.2 creates for this container with `allow-direct-routing`.
const DOCKER_28: &str = "\
*filter
:INPUT ACCEPT [0:0]
:FORWARD DROP [0:0]
:OUTPUT ACCEPT [0:0]
:DOCKER - [0:0]
:DOCKER-BRIDGE - [0:0]
:DOCKER-CT - [0:0]
:DOCKER-FORWARD - [0:0]
:DOCKER-ISOLATION-STAGE-1 - [0:0]
:DOCKER-ISOLATION-STAGE-2 - [0:0]
:DOCKER-USER - [0:0]
-A FORWARD -j DOCKER-USER
-A FORWARD -j DOCKER-FORWARD
-A DOCKER -d 172.17.0.2/32 ! -i docker0 -o docker0 -p tcp -m tcp --dport 80 -j ACCEPT
-A DOCKER ! -i docker0 -o docker0 -j DROP
-A DOCKER-BRIDGE -o docker0 -j DOCKER
-A DOCKER-CT -o docker0 -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
-A DOCKER-FORWARD -j DOCKER-CT
-A DOCKER-FORWARD -j DOCKER-ISOLATION-STAGE-1
-A DOCKER-FORWARD -j DOCKER-BRIDGE
-A DOCKER-FORWARD -i docker0 -j ACCEPT
-A DOCKER-ISOLATION-STAGE-1 -i docker0 ! -o docker0 -j DOCKER-ISOLATION-STAGE-2
-A DOCKER-ISOLATION-STAGE-2 -o docker0 -j DROP
COMMIT
";

/// The extra rules that Docker 28.5.2 creates without `allow-direct-routing`.
const DOCKER_28_RAW: &str = "\
*raw
:PREROUTING ACCEPT [0:0]
:OUTPUT ACCEPT [0:0]
-A PREROUTING -d 172.17.0.2/32 ! -i docker0 -j DROP
COMMIT
";

fn reach(folder: &Path, port: &str) -> Ran {
    rancher_gen(folder, &["reach", "lab.yaml", "desk", "api", "--port", port])
}

#[test]
fn docker_version_decides_which_container_ports_are_routable() {
    let folder = tempfile::tempdir().unwrap();
    for (engine, published, other) in [
        ("docker-1.12.6", 0, 0),
        ("docker-20.10.24", 0, 5),
        ("docker-27.5.1", 0, 5),
        ("docker-28.0.4", 1, 1),
        ("docker-28.2.0", 0, 1),
        ("docker-29", 0, 1),
    ] {
        fs::write(folder.path().join("lab.yaml"), topology(engine)).unwrap();
        for (port, code) in [("80/tcp", published), ("81/tcp", other)] {
            let ran = reach(folder.path(), port);
            assert_eq!(ran.code, Some(code), "{engine} {port}: {}{}", ran.out, ran.err);
        }
    }
    let ran = reach(folder.path(), "81/tcp");
    assert!(ran.out.contains("does not publish 81/tcp"), "{}", ran.out);
}

#[test]
fn allow_direct_routing_is_rendered_only_when_needed() {
    let path = "nodes/app/docker/daemon.json";
    let has = |text: &str| rendered(text).tree.get(path).is_some();
    let text = topology("docker-28.5.2");
    let settings = rendered(&text);
    let settings: serde_json::Value = serde_json::from_str(file(&settings.tree, path)).unwrap();
    assert_eq!(settings, serde_json::json!({"allow-direct-routing": true}));
    assert!(!has(&topology("docker-27.5.1")), "this engine does not know the setting");
    assert!(!has(&topology("docker-28.0.4")), "this engine does not know the setting");
    assert!(!has(&text.edited(", routed: 10.0.2.0/24", "")), "nothing is routed to containers");
    assert!(!has(&text.edited(" publish: [\"8080:80\"],", "")), "no port is published");
}

#[test]
fn host_with_fresh_docker_rules_has_no_drift() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("addresses.txt"), ADDRESSES).unwrap();
    let without_container = DOCKER_28.edited("-A DOCKER -d 172.17.0.2/32", "-A DOCKER -d 172.18.0.2/32");
    for (engine, rules, code) in [
        ("docker-20.10.24", DOCKER_20.to_owned(), 0),
        ("docker-28.5.2", DOCKER_28.to_owned(), 0),
        ("docker-28.5.2", format!("{DOCKER_28_RAW}{DOCKER_28}"), 5),
        ("docker-28.5.2", without_container, 5),
        ("docker-28.0.4", format!("{DOCKER_28_RAW}{DOCKER_28}"), 0),
    ] {
        let text = topology(engine);
        fs::write(folder.path().join("lab.yaml"), &text).unwrap();
        let own = rendered(&text);
        let own = printed(file(&own.tree, "nodes/app/iptables/chains.v4"));
        fs::write(folder.path().join("live.txt"), format!("{own}{rules}")).unwrap();
        let known = ["audit", "lab.yaml", "live.txt", "--node", "app", "--interfaces", "addresses.txt"];
        let ran = rancher_gen(folder.path(), &known);
        assert_eq!(ran.code, Some(code), "{engine}: {}{}", ran.out, ran.err);
        assert_eq!(ran.out.contains("allow-direct-routing"), code == 5, "{}", ran.out);
    }
}
