//! RKE2 or K3s as a host process, without the section `kubernetes`.

use std::collections::BTreeSet;

use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "kubernetes-by-hand",
    severity: Severity::Error,
    summary: "RKE2 or K3s runs on nodes whose firewall has no rules for pods.",
    reason: "With `product` alone, the firewall opens the ports between the nodes. It leaves the pod network and the \
             service network open to other hosts. Without `interfaces`, it also blocks connections from pods to their \
             own node, which metrics-server and the API need.",
    source: "docs.k3s.io, \"Requirements\".",
    bad: "\
nodes:
  server: {count: 3, first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}, os: debian-13, engine: none}
services:
  control: {product: rke2, product-role: server, unit: rke2-server, placement: server, health: {probe: {tcp: 6443}}}
security-groups: {}
",
    good: with_servers!(
        "\
kubernetes:
  version: v1.35.7+rke2r1
  servers: server
  address: 10.0.1.100
  snapshots: {bucket: example-snapshots}
"
    ),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let topology = cx.topology;
    let mut clusters = BTreeSet::new();
    for service in topology.services.iter().filter(|own| !own.is_container()) {
        let Some(product) = service.product.as_ref().filter(|own| own.is_kubernetes()) else { continue };
        if service.placement.iter().any(|node| topology.kubernetes_on(*node).is_none())
            && clusters.insert(&product.members)
        {
            findings.push(
                LINT.finding(
                    format!("the firewall knows nothing about the pods of `{}`", service.name),
                    product.span,
                )
                .why("other hosts can reach the pods, and the pods may be blocked from their own node")
                .help(format!(
                    "describe the cluster under `kubernetes`, with `engine: {}` in its pools",
                    product.name
                )),
            );
        }
    }
}
