//! Every compose format declares the service network.

use crate::support::compose::{Generation, config, yaml};
use crate::support::edit::Edit as _;
use crate::support::examples::{file, onto, rendered_with_firewall_off};
use crate::support::fixtures::compose::SHOP;

#[test]
fn every_compose_format_declares_the_network() {
    for (engine, schema, generation) in [
        ("docker-1.10.3", Some("config_schema_v2.0.json"), Generation::One),
        ("docker-1.12.6", Some("config_schema_v2.1.json"), Generation::One),
        ("docker-27.3.1", None, Generation::Two),
    ] {
        let tree =
            rendered_with_firewall_off(&SHOP.replace("NETWORK", "").edited("docker-27.3.1", engine)).tree;
        let folder = tempfile::tempdir().unwrap();
        onto(&tree, folder.path());
        for name in ["compose.yaml", "compose.scheduler.yaml"] {
            let path = format!("nodes/box/{name}");
            let network = "rancher-gen-172.16.252.0-22";
            let document = &yaml(&[file(&tree, &path)], schema)[0];
            assert_eq!(document["networks"], serde_json::json!({network: {"external": true}}), "{engine}");
            let services = &config(generation, &[&folder.path().join(&path)])[0];
            for (name, service) in services {
                let mode = match name.as_str() {
                    "alone" => "bridge",
                    "sidecar" => "service:cache",
                    _ => "",
                };
                assert_eq!(service.network_mode, mode, "{name}");
            }
        }
        let rules = file(&tree, "nodes/box/iptables/chains.v4");
        assert!(rules.contains(" -d 172.16.252.0/22 -j RANCHER-GEN-CTRS\n"), "{rules}");
        let unit = file(&tree, "nodes/box/systemd/rancher-gen-network@services.service");
        for key in ["Before", "RequiredBy"] {
            let line = format!("\n{key}=rancher-gen-person.service rancher-gen-scheduler.service\n");
            assert!(unit.contains(&line), "{unit}");
        }
        assert!(unit.contains("\nWantedBy=multi-user.target\n"), "{unit}");
    }
}
