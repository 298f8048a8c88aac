//! The rendered health checks.

use crate::support::examples::{file, rendered};
use crate::support::fixtures::health::containers;

/// The names of the containers that a node's unit starts at once, and whether others wait.
fn first(services: &str) -> (String, bool) {
    let tree = rendered(&containers(services)).tree;
    let unit = file(&tree, "nodes/box/systemd/rancher-gen-person.service");
    let start = unit.lines().find_map(|line| line.strip_prefix("ExecStart=")).unwrap();
    (start.split(" up -d").nth(1).unwrap().trim().into(), tree.get("nodes/box/start.person.sh").is_some())
}

#[test]
fn no_container_waits_for_a_check_that_needs_the_container() {
    let check = "health: {probe: {http: {port: 80, path: /}}, HEALTH}";
    let waits = format!("  proxy: {{SHOP, {check}}}\n  app: {{SHOP, after: proxy}}\n");
    assert_eq!(first(&waits), ("proxy".into(), true));
    for needs in ["traffic-to: app", "requires: app", "traffic-to: middle"] {
        let both = format!(
            "  proxy: {{SHOP, {check}, {needs}}}\n  app: {{SHOP, listen: [80], after: proxy}}\n  \
             middle: {{SHOP, listen: [81], traffic-to: app}}\n"
        );
        assert_eq!(first(&both), (String::new(), false), "{needs}");
    }
}
