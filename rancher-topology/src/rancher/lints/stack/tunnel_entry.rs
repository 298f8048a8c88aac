//! Reports a tunnel entry port that differs from the hard-coded port.

use super::{CARRIED, Cluster};
use crate::diagnostic::{Edit, Severity};
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "rancher-1-tunnel-entry",
    severity: Severity::Error,
    summary: "A tunnel's `entry` is not its `port` plus 10000.",
    reason: "Each tunnel entry listens on the tunnel's port plus 10000, for example 12181 for ZooKeeper clients. The \
        cluster manager hard-codes this offset, so any other published port has no listener.",
    source: "rancher/cluster-manager v0.1.5, `service/tunnel.go`.",
    bad: management_stack!(
        publish: "18080:8080, 6379:16379, 2181:12182, 2888:12888, 3888:13888",
        election_rule: "      - {port: 3888/tcp, from: self}\n",
        client_entry: "12182",
        leader: "  tunnel-zk-leader: {carries: zookeeper, port: 3888, entry: 13888}\n",
    ),
    good: management_stack!(),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    if Cluster::of(cx).is_none() {
        return;
    }
    for written in cx.document.tunnels.values() {
        let Some((_, port)) = CARRIED.into_iter().find(|(_, port)| written.port.value == *port) else {
            continue;
        };
        let entry = port + 10_000;
        if written.entry.value != entry {
            let publishes = cx.document.services.values().flat_map(|service| &service.publish);
            let old = format!("{port}:{}", written.entry.value);
            let published = publishes.filter(|publish| publish.value.to_string() == old);
            let edits = published.map(|publish| Edit::replace(publish.span, format!("{port}:{entry}")));
            findings.push(
                LINT.finding(format!("the tunnel entry for port {port} must be {entry}"), written.entry.span)
                    .also(written.port.span, "the tunnel's port")
                    .why("the entry port is hard-coded in the cluster manager")
                    .help(format!("write `entry: {entry}`, and publish it: `{port}:{entry}`"))
                    .suggest(edits.chain([Edit::replace(written.entry.span, entry.to_string())]).collect()),
            );
        }
    }
}
