//! A client that names a service whose members are active and standby.

use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};
use crate::product::{Needs, has_address_of, uses_host};
use crate::topology::{Service, ServiceId, Topology, Traffic, TrafficTarget};

pub(super) const LINT: Lint = Lint {
    id: "standby-client",
    severity: Severity::Warning,
    summary: "A client connects by name to a service that has active and standby members.",
    reason: "The name resolves to any member, usually the one on the client's node. It does not follow a failover. A \
             standby accepts the connection and refuses writes, so some clients cannot write. If the client only \
             reads, as a metrics exporter does, allow this finding.",
    source: "Redis, \"Sentinel client spec\"; Patroni, \"REST API\", Health check endpoints; the column `active` of each product.",
    bad: "\
services:
  store: {image: store:2.1.0, placement: node, active-passive: true, publish: [7000:7000]}
  api: {image: api:1.4.2, placement: node, traffic-to: store, environment: {STORE_URL: \"store://store:7000\"}}
security-groups:
  nodes: {inbound: [{port: 7000/tcp, from: self, purpose: store}]}
",
    good: "\
services:
  store: {image: store:2.1.0, placement: node, active-passive: true, publish: [7000:7000]}
  api: {image: api:1.4.2, placement: node, traffic-to: store, environment: {STORE_MEMBERS: '${{ members store \"{address}:7000\" }}'}}
security-groups:
  nodes: {inbound: [{port: 7000/tcp, from: self, purpose: store}]}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let topology = cx.topology;
    for id in topology.service_ids() {
        let client = &topology[id];
        let mut reported = Vec::new();
        for traffic in &client.traffic_to {
            let TrafficTarget::Services(servers) = &traffic.to else { continue };
            let Some(server) = servers.iter().copied().find(|server| has_standby(topology, *server, traffic))
            else {
                continue;
            };
            let is_member = servers.contains(&id) || cluster_of(&topology[server]).contains(&id);
            if is_member || reported.contains(&server) || !names(topology, client, server, &traffic.word) {
                continue;
            }
            reported.push(server);
            let message = format!("`{}` can reach a standby under the name `{}`", client.name, traffic.word);
            findings.push(
                LINT.finding(message, traffic.span)
                    .why("the name resolves to any member, and only the active one accepts writes")
                    .help(remedy(topology, server)),
            );
        }
    }
}

/// Returns whether a connection can end at a member that refuses writes.
fn has_standby(topology: &Topology, server: ServiceId, traffic: &Traffic) -> bool {
    let service = &topology[server];
    if service.placement.len() < 2 || traffic.through.is_some() {
        return false;
    }
    let Some(needs) = Needs::of(topology, server) else { return *service.active_passive };
    let Some(active) = &needs.facts.active else { return *service.active_passive };
    let port = active.port;
    // Every member answers on the product's other ports, and a role such as `sentinel` lacks this one.
    let uses_port = match traffic.ports {
        Some(ports) => ports.range.contains(port),
        None => service.listen.is_empty() || service.client_ports().any(|ports| ports.range.contains(port)),
    };
    uses_port && (*service.active_passive || needs.applies(&[], &active.when, &[]))
}

fn cluster_of(service: &Service) -> &[ServiceId] {
    service.product.as_ref().map_or(&[], |product| &product.members)
}

/// Returns the service of the same cluster that tells clients which member is active, such as the sentinels.
fn directory_of(topology: &Topology, server: ServiceId) -> Option<ServiceId> {
    let has_standby_port = |service: &Service| {
        let active = service.product.as_ref().and_then(|product| product.facts.active.as_ref());
        active.is_some_and(|active| service.client_ports().any(|ports| ports.range.contains(active.port)))
    };
    cluster_of(&topology[server]).iter().copied().find(|member| {
        let service = &topology[*member];
        *member != server && service.client_ports().next().is_some() && !has_standby_port(service)
    })
}

/// Returns whether the client's settings have the name as their server.
fn names(topology: &Topology, client: &Service, server: ServiceId, name: &str) -> bool {
    let asks_directory = directory_of(topology, server).is_some_and(|directory| {
        let mut targets = client.traffic_to.iter().map(|traffic| &traffic.to);
        targets.any(|target| matches!(target, TrafficTarget::Services(ids) if ids.contains(&directory)))
    });
    // A client of the sentinels can have the bare name as a label for the master.
    if asks_directory { has_address_of(client, name) } else { uses_host(client, name) }
}

fn remedy(topology: &Topology, server: ServiceId) -> String {
    let list = |service: &Service| {
        let port = service.client_ports().next().map_or_default(|ports| format!(":{}", ports.range));
        format!("`${{{{ members {} \"{{address}}{port}\" }}}}`", service.name)
    };
    if let Some(directory) = directory_of(topology, server) {
        let directory = &topology[directory];
        return format!(
            "let the client ask `{0}` for the active member: add `{0}` to its `traffic-to`, and give it {1} in place of the name",
            directory.name,
            list(directory)
        );
    }
    let active = Needs::of(topology, server).and_then(|needs| needs.facts.active.as_ref());
    let check = match active.and_then(|active| active.health_check.as_ref()) {
        Some(check) => format!("with `health-check: {check}`"),
        None => "whose health check only the active member passes".to_owned(),
    };
    format!(
        "connect through a load balancer {check}. If the client can find the active member itself, give it {}",
        list(&topology[server])
    )
}
