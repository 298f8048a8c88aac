//! A YAML parser reads the manifests for cert-manager and Rancher, and the values inside them.

use serde_json::{Value, json};

use crate::support::compose::yaml;
use crate::support::examples::{file, rendered};
use crate::support::fixtures::terraform_edits::edited;

const PLAIN: &str = include_str!("../../examples/rancher-rke2/topology.yaml");

fn with(keys: &str) -> String {
    edited(PLAIN, &[("rancher.example.com}", &format!("Rancher.example.com, {keys}}}"))])
}

fn values(text: &str) -> Value {
    let tree = rendered(text).tree;
    assert!(tree.get("nodes/agent-1/charts/20-rancher.yaml").is_none());
    let chart = yaml(&[file(&tree, "nodes/server-3/charts/20-rancher.yaml")], None).remove(0);
    assert_eq!([&chart["spec"]["version"], &chart["spec"]["failurePolicy"]], ["2.14.3", "abort"]);
    yaml(&[chart["spec"]["valuesContent"].as_str().unwrap()], None).remove(0)
}

#[test]
fn the_users_values_arrive_unchanged_beside_the_derived_ones() {
    let variables =
        json!([{"name": "no", "value": "a: #b\n\u{85}\u{2028}\"c\" \\"}, {"name": "1.10", "value": ""}]);
    let written = json!({"extraEnv": variables, "letsEncrypt": {"environment": "staging"}, "resources": {}, "replicas": 5});
    let written = written.to_string().replace('\u{85}', "\\N").replace('\u{2028}', "\\L");
    assert_eq!(
        values(&with(&format!("lets-encrypt: ops@example.com, values: {written}"))),
        json!({
            "hostname": "rancher.example.com",
            "replicas": 5,
            "ingress": {"ingressClassName": "traefik", "tls": {"source": "letsEncrypt"}},
            "letsEncrypt": {"email": "ops@example.com", "ingress": {"class": "traefik"}, "environment": "staging"},
            "agentTLSMode": "system-store",
            "extraEnv": variables,
            "resources": {},
        })
    );
}

#[test]
fn tainted_nodes_get_no_pod_of_rancher() {
    for (keys, replicas) in [
        ("server-config: {node-taint: 'a=b:PreferNoSchedule'}", 3),
        ("server-config: {node-taint: ['a=b:NoExecute']}\n  ingress: front", 1),
    ] {
        let balancer = "  lb: {count: 2, first-address: 10.60.1.31, os: debian-13, engine: none}
load-balancers: {front: {placement: lb, address: 10.60.1.101}}
kubernetes:";
        let text = PLAIN.replace("  servers: server", &format!("  servers: server\n  {keys}"));
        let text = if keys.contains("front") { text.replace("kubernetes:", balancer) } else { text };
        assert_eq!(values(&text)["replicas"], replicas, "{keys}");
    }
}

#[test]
fn a_private_authority_takes_the_place_of_cert_manager() {
    let text = with("private-ca: true");
    let own = values(&text);
    assert_eq!(
        [&own["ingress"]["tls"]["source"], &own["privateCA"], &own["antiAffinity"]],
        [&json!("secret"), &json!(true), &json!("required")]
    );
    let tree = rendered(&text).tree;
    assert!(tree.get("nodes/server-1/charts/10-cert-manager.yaml").is_none());
    let objects = yaml(
        &file(&tree, "nodes/server-1/charts/10-certificate.yaml").split("---\n").collect::<Vec<_>>(),
        None,
    );
    assert_eq!(objects[1]["stringData"]["tls.key"], "${{ secret RANCHER_TLS_KEY json }}");
    for (node, has_key) in [("server-1", true), ("agent-1", false)] {
        assert_eq!(
            file(&tree, &format!("nodes/{node}/secrets.env.example")).contains("RANCHER_TLS_KEY="),
            has_key
        );
    }
}
