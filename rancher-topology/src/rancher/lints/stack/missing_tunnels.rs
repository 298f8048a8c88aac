//! Reports tunnels that the cluster manager starts but the topology file omits.

use super::{CARRIED, Cluster};
use crate::diagnostic::{MOST_PLACES, Severity};
use crate::flow::{Reason, Route};
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::Protocol;

pub(super) const LINT: Lint = Lint {
    id: "rancher-1-missing-tunnels",
    severity: Severity::Error,
    summary: "Only some of the four tunnel meshes are declared.",
    reason: "Redis and ZooKeeper listen only on loopback, so their traffic between nodes goes through tunnels. Redis \
        has one mesh. ZooKeeper has three, for clients, followers and elections. If a mesh is missing, ZooKeeper \
        never reaches a quorum, and every server waits for it.",
    source: "rancher/cluster-manager v0.1.5, `service/tunnel.go`; rancher/rancher v1.1.4, `server/bin/tunnel`, \
             `server/bin/zk`.",
    bad: management_stack!(
        publish: "18080:8080, 6379:16379, 2181:12181, 2888:12888",
        election_rule: "",
        client_entry: "12181",
        leader: "",
    ),
    good: management_stack!(),
    instead_of: &["unheard-traffic", "publish-unheard"],
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let Some(cluster) = Cluster::of(cx) else { return };
    // A file that declares no tunnels leaves all of them to the cluster manager.
    let Some((stated, _)) = cx.document.tunnels.first() else { return };
    let meshes = &cx.topology.meshes;
    for (name, port) in CARRIED.into_iter().filter(|(_, port)| !meshes.iter().any(|mesh| mesh.port == *port))
    {
        let lost = cx.flows.flows().find(|flow| {
            flow.reason == Reason::Stated && flow.route == Route::Nowhere && flow.ports.range.contains(port)
        });
        let place = lost.map_or(stated.span, |flow| flow.span);
        let entry = port + 10_000;
        let waiting = cluster.services().flat_map(|service| {
            let publish = service.written.publish.iter();
            publish.filter(|publish| publish.protocol == Protocol::Tcp && publish.container.contains(entry))
        });
        let waiting = waiting.map(|publish| (publish.span, "maps to the missing tunnel entry".to_owned()));
        findings.push(
            LINT.finding(format!("no tunnels carry {name} ({port})"), place)
                .also(stated.span, "the declared tunnels begin here")
                .also_up_to(MOST_PLACES, waiting)
                .why("Redis and ZooKeeper on other nodes are reachable only through tunnels")
                .help(format!("add a mesh with `port: {port}` and `entry: {entry}`")),
        );
    }
}

#[cfg(test)]
mod tests {
    use super::LINT;

    #[test]
    fn the_published_port_of_a_missing_tunnel_gets_no_separate_finding() {
        let text = LINT.bad.replace("2888:12888]", "2888:12888, 3888:13888]");
        assert_ne!(text, LINT.bad);
        let report = crate::validate(&crate::validate::complete(&text));
        let ids: Vec<_> = report.findings.iter().map(|finding| finding.id).collect();
        assert_eq!(ids, [LINT.id], "{:#?}", report.findings);
    }
}
