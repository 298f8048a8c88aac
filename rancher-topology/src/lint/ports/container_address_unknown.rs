//! Reports a client that has neither a name nor a fixed address for its server.

use std::collections::BTreeSet;

use super::name_elsewhere;
use super::socket::names;
use crate::diagnostic::{Diagnostic, Severity};
use crate::flow::{FlowEndpoint, Route, resolves};
use crate::lint::{Context, Findings, Found, Input, Lint};
use crate::scalar::{Ports, Protocol};
use crate::topology::{ServiceId, Traffic};

pub(super) const LINT: Lint = Lint {
    id: "container-address-unknown",
    severity: Severity::Error,
    summary: "A client has neither a resolvable name nor a fixed address for its server.",
    reason: "Docker resolves container names only in user-defined networks, not on the default bridge or in the host \
        network. A container's address changes with each start. So the server is reachable, but there is no name or \
        address to configure in the client. Container names never resolve on other nodes, and a database is reached \
        by its host name.",
    source: "Docker Docs, \"Bridge network driver\", differences between user-defined bridges and the default bridge.",
    bad: "\
services:
  web: {image: web:1.4.2, placement: node, network: bridge, publish: [\"8080:80\"], traffic-to: {to: \"cache:6379\", scope: own-node}}
  cache: {image: cache:7.2.4, placement: node, network: bridge, listen: [6379]}
security-groups:
  nodes: {inbound: [{port: 8080/tcp, from: 203.0.113.0/24}]}
",
    good: "\
services:
  web: {image: web:1.4.2, placement: node, publish: [\"8080:80\"], traffic-to: {to: \"cache:6379\", scope: own-node}}
  cache: {image: cache:7.2.4, placement: node, listen: [6379]}
security-groups:
  nodes: {inbound: [{port: 8080/tcp, from: 203.0.113.0/24}]}
",
    found: Found::Whole(check),
    inputs: &[Input::Cluster, Input::Connections],
    ..Lint::DEFAULTS
};

fn check(cx: &Context, findings: &mut Findings) {
    let topology = cx.topology;
    let services = topology.service_ids().map(|id| (FlowEndpoint::Service(id), &topology[id].traffic_to));
    let pools = topology.pool_ids().map(|id| (FlowEndpoint::Pool(id), &topology[id].traffic_to.value));
    for (client, traffic) in services.chain(pools) {
        for traffic in traffic {
            findings.found.extend(finding(cx, client, traffic));
        }
    }
    findings.found.extend(name_elsewhere::findings(cx));
}

fn finding(cx: &Context, client: FlowEndpoint, traffic: &Traffic) -> Option<Diagnostic> {
    let topology = cx.topology;
    let own = cx.flows.from(client).filter(|flow| flow.span == traffic.span && flow.route == Route::Bridge);
    let unknown = own.filter_map(|flow| match flow.server {
        FlowEndpoint::Service(server) if !resolves(topology, client, server) => Some((server, flow.ports)),
        _ => None,
    });
    let unknown: BTreeSet<(ServiceId, Ports)> = unknown.collect();
    let (server, ports) = *unknown.first()?;
    let owner = topology.namespace_service(server);
    let on_host = match client {
        FlowEndpoint::Service(id) => topology.is_in_host_network(id),
        _ => true,
    };
    let client_name = client.name(topology);
    let who: BTreeSet<&str> = unknown.iter().map(|(id, _)| topology[*id].name.as_str()).collect();
    let message = format!("`{client_name}` cannot resolve {} on the same node", names(who));
    let suffix = if ports.protocol == Protocol::Tcp { "" } else { "/udp" };
    let publisher = &topology[owner].name;
    let (why, help) = if on_host {
        (
            "container names do not resolve in the host network, and container addresses change with each start",
            format!("publish the port on `{publisher}`: `127.0.0.1:{0}:{0}{suffix}`", ports.range),
        )
    } else {
        let alone = |id: &ServiceId| topology[*id].network.is_only_bridged();
        let own = match client {
            FlowEndpoint::Service(id) => Some(topology.namespace_service(id)),
            _ => None,
        };
        let both: BTreeSet<ServiceId> = own.into_iter().chain([owner]).collect();
        let help = if both.iter().all(alone) {
            let both = names(both.iter().map(|id| topology[*id].name.as_str()));
            format!("remove `network: bridge` from {both}")
        } else {
            format!("publish the port on `{publisher}`: `{0}:{0}{suffix}`", ports.range)
        };
        (
            "Docker's default bridge does not resolve names, and container addresses change with each start",
            help,
        )
    };
    Some(LINT.finding(message, traffic.span).why(why).help(help))
}

#[cfg(test)]
mod tests {
    use crate::validate;
    use crate::validate::complete;

    fn helps(client: &str, server: &str) -> Vec<String> {
        let text = complete(&format!(
            "services:
  web: {{image: 'web:1', placement: node-1, listen: [], traffic-to: 'db:3306', {client}}}
  db: {{image: 'db:1', placement: node-1, listen: [3306], {server}}}
overlays: {{mesh: {{cidr: 192.168.0.0/16, carried-by: db}}}}
"
        ));
        let report = validate(&text);
        assert!(report.topology.is_some(), "{:#?}", report.findings);
        let own = report.findings.into_iter().filter(|finding| finding.id == super::LINT.id);
        own.filter_map(|finding| finding.help).collect()
    }

    #[test]
    fn the_help_gives_the_client_something_to_connect_to() {
        assert_eq!(helps("network: []", "network: []"), [""; 0]);
        assert_eq!(
            helps("network: bridge", "network: bridge"),
            ["remove `network: bridge` from `web` and `db`"]
        );
        assert_eq!(
            helps("network: host", "network: []"),
            ["publish the port on `db`: `127.0.0.1:3306:3306`"]
        );
        assert_eq!(
            helps("network: bridge", "network: [bridge, mesh]"),
            ["publish the port on `db`: `3306:3306`"]
        );
        let published = "publish: ['127.0.0.1:3306:3306']";
        assert_eq!(helps("network: host", published), [""; 0]);
    }
}
