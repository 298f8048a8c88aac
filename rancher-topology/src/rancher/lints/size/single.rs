//! Reports a single-node cluster.

use super::{Cluster, place};
use crate::diagnostic::Severity;
use crate::document::Quorum;
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "rancher-1-single",
    severity: Severity::Note,
    summary: "A cluster has only one cluster manager.",
    reason: "All cluster components run, including tunnels and ZooKeeper, but none survives the loss of the single \
        node. Rancher's web UI calls this size \"Not really HA\".",
    source: "rancher/ui v1.0.5, `app/admin-tab/ha`.",
    bad: example!(
        "nodes:\n",
        "  node:\n",
        "    first-address: {a: 10.0.1.10}\n",
        "    os: centos-7\n",
        "    engine: docker-1.10.3\n",
        "    groups: nodes\n",
    ),
    good: example!(
        "nodes:\n",
        "  node:\n",
        "    count: 3\n",
        "    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}\n",
        "    os: centos-7\n",
        "    engine: docker-1.10.3\n",
        "    groups: nodes\n",
    ),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let Some(cluster) = Cluster::of(cx).filter(|cluster| cluster.is.size(cx.topology) == 1) else { return };
    // Other lints report nodes without a cluster manager, and a declared quorum with one member.
    let more = cluster.pools().iter().any(|pool| cx.topology[*pool].nodes.len() > 1);
    let quorum = cx.topology.services.iter().any(|service| *service.quorum == Quorum::Majority);
    if more || quorum {
        return;
    }
    let Some(place) = place(&cluster) else { return };
    findings.push(
        LINT.finding("a single cluster manager is not highly available", place)
            .why("if its node fails, the whole cluster is down")
            .help("run 3 cluster managers"),
    );
}
