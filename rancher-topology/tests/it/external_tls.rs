//! A Kubernetes cluster behind an Application Load Balancer that ends TLS.

use rancher_topology::change::kubernetes::notes;
use rancher_topology::topology::{Listener, RancherCertificate};
use rancher_topology::{Topology, load, validate};

use crate::short_forms::{assert_errors, edited};

const CLUSTER: &str = include_str!("../../../tests/data/kubernetes/application-load-balancer.yaml");
const DOOR: &str = "door: {kind: application";
const NO_RANCHER: &str = "  rancher: { =>   # {";

fn with_listener(keys: &str) -> String {
    format!("{DOOR} => {DOOR}, listeners: {{{keys}}}")
}

#[track_caller]
fn loaded(edits: &str) -> Topology {
    let text = edited(CLUSTER, edits);
    assert_eq!(validate(&text).findings, [], "{edits}");
    load(&text).unwrap()
}

fn listener(topology: &Topology, port: u16) -> &Listener {
    let ingress = topology.kubernetes.as_ref().unwrap().ingress.unwrap();
    topology[ingress].listeners.iter().find(|listener| listener.listen.port == port).unwrap()
}

#[test]
fn the_kind_alone_gives_the_listeners_and_the_trusted_ranges() {
    let topology = loaded(
        "assert: [internet can reach rancher on 80/tcp, rke2-agent can reach rancher on 80/tcp, internet cannot reach kubernetes on 6443/tcp]",
    );
    assert_eq!(listener(&topology, 80).redirect.unwrap().to_string(), "443/https");
    let group = listener(&topology, 443).default_group().unwrap();
    assert_eq!([group.forward.to_string(), group.health_check.to_string()], ["80/http", "HTTP:80/healthz"]);
    assert_eq!(group.targets.len(), 5);
    let external = topology.kubernetes.clone().unwrap().external_tls.unwrap();
    assert_eq!(format!("{:?}", external.trusted_ranges), "[10.9.101.0/24, 10.9.102.0/24, 10.9.103.0/24]");
    assert_eq!(external.idle_timeout.milliseconds, 3_600_000);
}

#[test]
fn an_internal_one_opens_both_ports_to_its_clients() {
    loaded(&format!(
        "{DOOR} => {DOOR}, scheme: internal && endpoints: {{office: {{addresses: 192.168.4.0/24, traffic-to: rancher}}}} && \
         assert: [office can reach door on 80/tcp, office can reach door on 443/tcp, internet cannot reach rancher]"
    ));
}

#[test]
fn the_written_listener_chooses_the_certificate() {
    use RancherCertificate::{External, ExternalPrivate};
    let own = with_listener("listen: 443/https, certificate: company");
    for (edits, issued, certificate) in [
        (with_listener("listen: 80/http, redirect: 443/https"), "ui.example.com", Some(External)),
        (
            with_listener("listen: 443/https, forward: 80/http, domain: ui.example.com"),
            "ui.example.com",
            Some(External),
        ),
        (
            with_listener("listen: 443/https, domain: apps.example.com"),
            "apps.example.com ui.example.com",
            Some(External),
        ),
        (own.clone(), "", Some(External)),
        (format!("{own} && ui.example.com => ui.example.com, private-ca: true"), "", Some(ExternalPrivate)),
        (format!("{own} && {NO_RANCHER}"), "", None),
    ] {
        let topology = loaded(&edits);
        let names: Vec<String> =
            listener(&topology, 443).issued().iter().map(|domain| domain.name.to_string()).collect();
        assert_eq!(names.join(" "), issued, "{edits}");
        let rancher = topology.kubernetes.clone().unwrap().rancher;
        assert!(rancher.iter().all(|rancher| rancher.cert_manager.is_none()));
        assert_eq!(rancher.map(|rancher| rancher.certificate), certificate, "{edits}");
    }
}

#[test]
fn each_mistake_is_reported_where_it_is_written() {
    let rancher = |keys: &str| format!("ui.example.com => ui.example.com, {keys}");
    let shared = "ingress: door => ingress: sites &&   door: { =>   # { && services: {mine: {unit: mine, placement: work, listen: 3000, domain: a.example.com}}";
    assert_errors(
        CLUSTER,
        &[
            ("api: {kind: network => api: {kind: application", "api:", "name a second load balancer"),
            ("api: {kind: network => api: {kind: classic", "api:", "write `kind: network`"),
            ("api: {kind: network => api: {kind: haproxy", "api:", "write `kind: network`"),
            (&format!("{DOOR} => door: {{kind: classic"), "door:", "write `kind: network`"),
            (&format!("{DOOR} => {DOOR}, health-check: 'HTTP:80/ping'"), "door:", "remove it"),
            (&with_listener("listen: 443/https, forward: 443/https"), "door:", "remove `forward`"),
            (&with_listener("listen: 443/https, health-check: 'TCP:80'"), "door:", "remove `health-check`"),
            (&with_listener("listen: 443/https, targets: work"), "door:", "remove `targets`"),
            (&with_listener("listen: 443/tcp"), "door:", "write `443/https`"),
            (&with_listener("listen: 80/http, forward: 80/http"), "door:", "remove this listener"),
            (&rancher("lets-encrypt: ops@example.com"), "rancher:", "remove `lets-encrypt`"),
            (&rancher("cert-manager: 1.20.2"), "rancher:", "remove `cert-manager`"),
            (&rancher("values: {agentTLSMode: strict}"), "rancher:", "remove `agentTLSMode`"),
            (&rancher("private-ca: true"), "rancher:", "certificate: NAME"),
            ("ui.example.com => ui.internal", "rancher:", "certificate: NAME"),
            (NO_RANCHER, "ingress:", "domain: apps.example.com"),
            (shared, "ingress:", "another name"),
        ],
    );
}

#[test]
fn the_plan_tells_that_the_trust_outlives_the_load_balancer() {
    let (application, network) =
        (load(CLUSTER).unwrap(), loaded(&format!("{DOOR} => door: {{kind: network")));
    assert!(notes(&application, &network).concat().contains("delete its HelmChartConfig"));
    assert!(notes(&network, &application).concat().contains("replaces one of your own"));
}
