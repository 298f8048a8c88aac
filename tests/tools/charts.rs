//! A YAML parser reads the manifests for cert-manager and Rancher, and the values inside them.

use serde_json::{Value, json};

use crate::support::compose::yaml;
use crate::support::edit::Edit as _;
use crate::support::examples::{file, rendered};
use crate::support::fixtures::terraform_edits::edited;
use crate::support::tools::{installed, python, run};

const PLAIN: &str = include_str!("../../examples/rancher-rke2/topology.yaml");
const BEHIND_BALANCER: &str = include_str!("../data/kubernetes/application-load-balancer.yaml");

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
        let text = PLAIN.edited("  servers: server", &format!("  servers: server\n  {keys}"));
        let text = if keys.contains("front") { text.edited("kubernetes:", balancer) } else { text };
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

/// Returns the name of the object in a manifest of [`BEHIND_BALANCER`], and the values in it.
fn behind_balancer(edits: &[(&str, &str)], manifest: &str) -> (Value, Value) {
    let tree = rendered(&edited(BEHIND_BALANCER, edits)).tree;
    assert!(tree.get("nodes/control-1/charts/10-cert-manager.yaml").is_none());
    let object = yaml(&[file(&tree, &format!("nodes/control-1/charts/{manifest}.yaml"))], None).remove(0);
    let values = yaml(&[object["spec"]["valuesContent"].as_str().unwrap()], None).remove(0);
    (object["metadata"]["name"].clone(), values)
}

#[test]
fn behind_a_load_balancer_that_ends_tls_rancher_has_no_certificate() {
    let (_, public) = behind_balancer(&[], "20-rancher");
    assert_eq!([&public["tls"], &public["agentTLSMode"]], ["external", "system-store"]);
    assert_eq!(public["ingress"], json!({"ingressClassName": "traefik"}));
    assert!(rendered(BEHIND_BALANCER).tree.get("nodes/control-1/charts/10-certificate.yaml").is_none());

    let edits = [
        ("kind: application", "kind: application, listeners: {listen: 443/https, certificate: company}"),
        ("ui.example.com", "ui.example.com, private-ca: true"),
    ];
    let (_, private) = behind_balancer(&edits, "20-rancher");
    assert_eq!(
        [&private["tls"], &private["privateCA"], &private["agentTLSMode"]],
        [&json!("external"), &json!(true), &Value::Null]
    );
    let tree = rendered(&edited(BEHIND_BALANCER, &edits)).tree;
    let secrets = file(&tree, "nodes/control-1/charts/10-certificate.yaml");
    assert!(secrets.contains("RANCHER_TLS_CA") && !secrets.contains("RANCHER_TLS_KEY"), "{secrets}");
}

#[test]
fn each_ingress_controller_gets_the_ranges_of_the_load_balancer() {
    let (name, nginx) = behind_balancer(
        &[("  ingress: door", "  ingress: door\n  ingress-controller: ingress-nginx")],
        "05-ingress",
    );
    assert_eq!(name, "rke2-ingress-nginx");
    assert_eq!(
        nginx["controller"]["config"],
        json!({"use-forwarded-headers": "true", "proxy-real-ip-cidr": "10.9.101.0/24,10.9.102.0/24,10.9.103.0/24", "keep-alive": "3605"})
    );
    let (name, k3s) = behind_balancer(&[("rke2r1", "k3s1"), ("engine: rke2", "engine: k3s")], "05-ingress");
    assert_eq!(
        [&name, &k3s["deployment"]["kind"], &k3s["service"]["spec"]["externalTrafficPolicy"]],
        ["traefik", "DaemonSet", "Local"]
    );
}

#[test]
#[cfg_attr(not(feature = "conda-tests"), ignore = "needs tools from conda-forge")]
fn traefik_believes_only_the_load_balancer_that_a_request_had_tls() {
    let (name, values) = behind_balancer(&[], "05-ingress");
    assert_eq!(name, "rke2-traefik");
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/data/kubernetes/behind_balancer.py");
    let answers = run(python().arg(script).arg(installed("traefik/traefik")).arg(values.to_string()));
    assert_eq!(
        answers.trim(),
        "health check: 200 OK
page: 200 rancher
health path of rancher: 200 rancher
websocket: 101 echo
page from a node: 302 redirect"
    );
}
