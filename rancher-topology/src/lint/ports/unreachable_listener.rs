//! Reports a listener that no client can reach.

use super::socket::{Namespaces, Socket, stated_listens};
use crate::diagnostic::{MOST_PLACES, Severity};
use crate::flow::FlowEndpoint;
use crate::lint::{Context, Findings, Found, Lint};
use crate::policy::DirectRouting;
use crate::scalar::Protocol;
use crate::topology::ServiceId;

pub(super) const LINT: Lint = Lint {
    id: "unreachable-listener",
    severity: Severity::Note,
    summary: "A service listens on a port that is unreachable and has no declared client.",
    reason: "The port is not published, no other container shares its network, no overlay reaches it, and no client \
        is declared. Either a `publish`, `network-of` or `traffic-to` is missing, or the `listen` entry is obsolete \
        and misleads readers.",
    source: "docker-run(1), `--publish`: a container on a bridge has no host port until one is published.",
    bad: "\
services:
  web: {image: nginx:1.27.2, placement: node, listen: [80]}
",
    good: "\
services:
  web: {image: nginx:1.27.2, placement: node, listen: [80]}
  peer: {image: busybox:1.36.1, placement: node, network-of: web, listen: [], traffic-to: \"web:80\"}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context, findings: &mut Findings) {
    let topology = cx.topology;
    let namespaces = Namespaces::of(cx);
    for id in topology.service_ids() {
        let lost = unreachable(cx, &namespaces, id);
        let Some((first, more)) = lost.split_first() else { continue };
        let name = &topology[id].name;
        let finding = LINT
            .finding(
                format!("`{name}` listens on {}, but no client can reach it", first.ports),
                first.source.span(cx),
            )
            .why("the port is not published, and no other container shares the network")
            .help(format!(
                "publish the port, add `network-of: {name}` to its client, or remove it from `listen`"
            ));
        let places = more
            .iter()
            .map(|socket| (socket.source.span(cx), format!("{} is unreachable too", socket.ports)));
        findings.push(finding.also_up_to(MOST_PLACES, places));
    }
}

/// Returns the entries of a service's `listen` that no client can reach.
pub(super) fn unreachable(cx: &Context, namespaces: &Namespaces, id: ServiceId) -> Vec<Socket> {
    let alone = namespaces.of_service(cx.topology, id).members.len() == 1;
    let on_the_bridge = cx.topology[id].network.is_only_bridged();
    if cx.topology[id].listen.is_assumed()
        || !alone
        || !on_the_bridge
        || has_routed_nodes(cx, id)
        || has_neighbours(cx, id)
    {
        return Vec::new();
    }
    stated_listens(cx, id).filter(|socket| is_lost(cx, id, socket)).collect()
}

/// Returns whether another service has a container in the same bridge network: it can connect to every port.
fn has_neighbours(cx: &Context, id: ServiceId) -> bool {
    let topology = cx.topology;
    let instances = topology[id].placement.iter().flat_map(|node| topology.instances_on(*node));
    let mut others = instances.map(|instance| topology[*instance].service).filter(|other| *other != id);
    others.any(|other| topology.share_a_bridge(id, other))
}

/// Returns whether other hosts may connect directly to unpublished container ports.
fn has_routed_nodes(cx: &Context, id: ServiceId) -> bool {
    let mut pools = cx.topology[id].placement.iter().map(|node| cx.topology.pool_of(*node));
    pools.any(|pool| {
        let routing = DirectRouting::of(&pool.engine);
        !pool.routed.is_empty() && matches!(routing, DirectRouting::Open | DirectRouting::Forwarded)
    })
}

/// Returns whether a port is unused: no `publish` entry, flow, health probe or mesh refers to it.
fn is_lost(cx: &Context, id: ServiceId, socket: &Socket) -> bool {
    let service = &cx.topology[id];
    let ports = socket.ports;
    let published = service
        .publish
        .iter()
        .any(|publish| publish.protocol == ports.protocol && publish.container.overlaps(ports.range));
    let wanted = cx
        .flows
        .to(FlowEndpoint::Service(id))
        .any(|flow| flow.ports.protocol == ports.protocol && flow.ports.range.overlaps(ports.range));
    let asked = service.health.as_ref().is_some_and(|health| {
        // A command can connect to any port.
        ports.protocol == Protocol::Tcp && health.probe.port().is_none_or(|port| ports.range.contains(port))
    });
    let carried = cx.topology.meshes.iter().any(|mesh| mesh.namespace == id);
    !published && !wanted && !asked && !carried
}

#[cfg(test)]
mod tests {
    use crate::validate;
    use crate::validate::complete;

    fn found(services: &str) -> usize {
        let report = validate(&complete(services));
        assert!(report.topology.is_some(), "{:#?}", report.findings);
        report.findings.iter().filter(|finding| finding.id == "unreachable-listener").count()
    }

    #[test]
    fn any_route_to_the_listener_is_enough() {
        let web =
            |more: &str| format!("services:\n  web: {{image: 'a:1', placement: node, listen: [80]{more}}}\n");
        assert_eq!(found(&web("")), 1);
        assert_eq!(found(&web(", publish: ['8080:80']")), 0);
        // `publish-unheard` reports the wrong container port instead.
        assert_eq!(found(&web(", publish: ['8080:81']")), 0);
        assert_eq!(found(&web(", network: host")), 0);
        assert_eq!(found(&web(", health: {probe: {tcp: 80}}")), 0);
        let overlay = "overlays: {mesh: {cidr: 192.168.0.0/16, carried-by: web}}\n";
        assert_eq!(found(&format!("{}{overlay}", web(", network: mesh"))), 0);
        // A container in the service network counts as a neighbour. A container in the host network does not.
        let neighbour = |more: &str| format!("{}  other: {{image: 'b:1', placement: node{more}}}\n", web(""));
        assert_eq!(found(&neighbour("")), 0);
        assert_eq!(found(&neighbour(", network: host")), 1);
        // `unheard-traffic` reports a declared client without a route.
        let client = "  client: {image: 'a:1', placement: node, traffic-to: 'web:80'}\n";
        assert_eq!(found(&format!("{}{client}", web(""))), 0);
    }

    #[test]
    fn several_ports_of_one_service_are_one_finding() {
        assert_eq!(found("services: {web: {image: 'a:1', placement: node, listen: [80, 443, 53/udp]}}\n"), 1);
    }
}
