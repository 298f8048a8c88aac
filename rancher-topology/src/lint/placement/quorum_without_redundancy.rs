//! A quorum that cannot survive any failure.

use super::{about_size, by_size};
use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "quorum-without-redundancy",
    severity: Severity::Warning,
    summary: "A quorum has one or two members.",
    reason: "A single member fails with its node. With two members, a majority needs both, so either failure stops the \
             service. Two members are therefore worse than one.",
    source: "ZooKeeper Administrator's Guide, \"Clustered (Multi-Server) Setup\"; etcd FAQ, \"What is failure \
             tolerance?\".",
    bad: "\
services:
  store: {image: store:3.6.4, placement: node, scale: 2, quorum: majority}
",
    good: "\
services:
  store: {image: store:3.6.4, placement: node, quorum: majority}
",
    instead_of: &["single-instance"],
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for mut quorums in by_size(cx, &LINT).into_iter().filter(|quorums| quorums[0].members() < 3) {
        // The store of a database on a single node adds no risk to that node.
        quorums.retain(|quorum| cx.topology.database_cluster_of(quorum.id).is_none());
        if quorums.is_empty() {
            continue;
        }
        let (what, why) = match quorums[0].members() {
            2 => ("two members", "a majority needs both members, so either failure stops the service"),
            _ => ("one member", "the service stops when its node fails"),
        };
        findings.push(
            about_size(cx, &LINT, &quorums, |name| format!("the quorum of `{name}` has {what}"))
                .why(why)
                .help("run three members on three nodes to survive the loss of one"),
        );
    }
}
