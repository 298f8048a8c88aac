//! A database whose observed address belongs to a node.

use std::collections::HashMap;
use std::net::Ipv4Addr;

use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};
use crate::topology::NodeId;

pub(super) const LINT: Lint = Lint {
    id: "observed-address-taken",
    severity: Severity::Error,
    summary: "A database's observed address belongs to a node.",
    reason: "If two hosts have the same address, packets reach either of them at random. Either `observed-address` is \
             wrong, or the pool's addresses count up far enough to include it.",
    source: "RFC 5227, section 1.",
    bad: "\
databases:
  store: {engine: mariadb-10.11, port: 3306, groups: store, standby: true, max-connections: 200, character-set: utf8mb4, observed-address: 10.0.2.10}
services:
  api: {image: api:1.4.2, placement: node, traffic-to: store}
security-groups:
  nodes: {inbound: []}
  store: {inbound: [{port: 3306/tcp, from: nodes, purpose: database}], outbound: []}
",
    good: "\
databases:
  store: {engine: mariadb-10.11, port: 3306, groups: store, standby: true, max-connections: 200, character-set: utf8mb4, observed-address: 10.0.2.9}
services:
  api: {image: api:1.4.2, placement: node, traffic-to: store}
security-groups:
  nodes: {inbound: []}
  store: {inbound: [{port: 3306/tcp, from: nodes, purpose: database}], outbound: []}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let nodes: HashMap<Ipv4Addr, NodeId> =
        cx.topology.node_ids().map(|id| (cx.topology[id].address, id)).collect();
    for (name, declared) in &cx.document.databases {
        let Some(address) = &declared.observed_address else { continue };
        let Some(id) = nodes.get(&address.value) else { continue };
        let (node, pool) = (&cx.topology[*id], cx.topology.pool_of(*id));
        findings.push(
            LINT.finding(
                format!(
                    "`{}` was observed at {}, the address of node `{}`",
                    name.value, address.value, node.name
                ),
                address.span,
            )
            .also(pool.span, "the node's pool")
            .why("if two hosts have the same address, packets reach either of them at random")
            .help("correct `observed-address`, or change the pool's `first-address`"),
        );
    }
}
