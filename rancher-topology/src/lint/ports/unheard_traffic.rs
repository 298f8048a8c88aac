//! Reports declared traffic to a port that has no listener or is unreachable.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use super::publish_unheard::{silent, without_listener};
use super::socket::{Namespaces, SocketSource, listing, names};
use crate::diagnostic::{Diagnostic, Edit, MOST_PLACES, Severity};
use crate::document::Scope;
use crate::flow::{Flow, FlowEndpoint, Reason, Route};
use crate::lint::{Context, Findings, Found, Input, Lint};
use crate::reach::Reach;
use crate::scalar::{Name, PortRange, Ports, Protocol, Publish};
use crate::topology::{LoadBalancerId, NodeId, ServiceId, Topology, Traffic, TrafficTarget};

pub(super) const LINT: Lint = Lint {
    id: "unheard-traffic",
    severity: Severity::Error,
    summary: "A service connects to a port that has no listener or is unreachable.",
    reason: "Every connection is refused or times out. A container port is reachable from containers in the same \
        network on the same node. Other clients need a shared overlay, a published port, a load balancer or a tunnel \
        mesh. In `traffic-to`, write the port that the server listens on, not the host port that maps to it.",
    source: "connect(2), ECONNREFUSED and ETIMEDOUT; docker-run(1), `--publish` and `--network`.",
    bad: "\
security-groups:
  nodes: {inbound: [{port: 8080/tcp, from: self}]}
services:
  api: {image: nginx:1.27.2, placement: node, publish: [\"8080:80\"]}
  web: {image: nginx:1.27.2, placement: node, traffic-to: [\"api:80\", \"api:8081\"]}
",
    good: "\
security-groups:
  nodes: {inbound: [{port: 8080/tcp, from: self}]}
services:
  api: {image: nginx:1.27.2, placement: node, publish: [\"8080:80\"]}
  web: {image: nginx:1.27.2, placement: node, traffic-to: \"api:80\"}
",
    instead_of: &["publish-unheard"],
    found: Found::Whole(check),
    // A command can set the port of a product.
    inputs: &[Input::Cluster, Input::Connections, Input::AllKeys("command entrypoint")],
    ..Lint::DEFAULTS
};

fn check(cx: &Context, findings: &mut Findings) {
    let topology = cx.topology;
    let namespaces = Namespaces::of(cx);
    for id in topology.service_ids() {
        connections(cx, &namespaces, FlowEndpoint::Service(id), &topology[id].traffic_to, findings);
    }
    for id in topology.external_ids() {
        connections(cx, &namespaces, FlowEndpoint::client(topology, id), &topology[id].traffic_to, findings);
    }
    from_public_addresses(cx, findings);
    if let (Some(alerts), [(pool, _), ..]) = (&topology.alerts, topology.alert_connections()) {
        connections(cx, &namespaces, FlowEndpoint::Pool(*pool), &alerts.traffic_to, findings);
    }
    for id in topology.pool_ids() {
        connections(cx, &namespaces, FlowEndpoint::Pool(id), &topology[id].traffic_to, findings);
    }
}

/// Reports connections from public addresses to servers that have only private ones.
fn from_public_addresses(cx: &Context, findings: &mut Findings) {
    let reach = LazyCell::new(|| Reach::of(cx.topology, &cx.flows, &cx.policy));
    let mut reported = BTreeSet::new();
    for flow in cx.flows.flows() {
        let Some(client) = flow.external(cx.topology) else { continue };
        let Some(refusal) = reach.missing_route(client, flow).filter(|_| reported.insert(flow.span)) else {
            continue;
        };
        let (client, server) = (&cx.topology[client].name, flow.server.name(cx.topology));
        findings.push(LINT.finding(format!("no route from `{client}` to `{server}`"), flow.span).here(refusal.words)
.why(format!("`{client}` has only public addresses, so its packets come from the internet"))
.help("connect through a bastion or a public load balancer, or list the private addresses of a VPN"));
    }
}

fn connections(
    cx: &Context,
    namespaces: &Namespaces,
    client: FlowEndpoint,
    declared: &[Traffic],
    findings: &mut Findings,
) {
    let stated = |flow: &&Flow| flow.reason == Reason::Stated;
    let any_lost = cx.flows.from(client).filter(stated).any(|flow| flow.route == Route::Nowhere);
    let flows: Vec<&Flow> =
        if any_lost { cx.flows.from(client).filter(stated).collect() } else { Vec::new() };
    for traffic in declared {
        let finding = match &traffic.to {
            TrafficTarget::Services(services) => {
                let own: Vec<&Flow> =
                    flows.iter().copied().filter(|flow| belongs(flow, traffic, services)).collect();
                let over_bridge = own.iter().any(|flow| flow.route == Route::Bridge);
                // Connections within a node and between nodes are separate flows. Both need a route.
                let ports = |flow: &&Flow| (flow.server, flow.ports);
                let all: BTreeSet<_> = own.iter().map(ports).collect();
                let lost = own.iter().filter(|flow| flow.route == Route::Nowhere);
                (!all.is_empty() && all == lost.map(ports).collect()).then(|| {
                    let lost = LostTraffic { cx, namespaces, traffic, services };
                    with_published(lost, to_services(lost, client, over_bridge))
                })
            }
            TrafficTarget::Database(id) => {
                let database = &cx.topology[*id];
                let port = database.port;
                let wrong = traffic.ports.filter(|asked| !includes_tcp_port(*asked, port));
                wrong.map(|asked| {
                    refused(cx, client, traffic, asked, &format!("`{}` listens on {port}/tcp", database.name))
                        .help(format!("write `{0}`, or `{0}:{port}`", database.name))
                        .suggest(vec![Edit::replace(traffic.span, database.name.as_str())])
                })
            }
            TrafficTarget::LoadBalancer(id) => to_load_balancer(cx, client, traffic, *id),
            TrafficTarget::External(id) => {
                let ports = &cx.topology[*id].ports;
                let is_served = |asked: &Ports| {
                    ports.iter().any(|own| own.protocol == asked.protocol && own.range.overlaps(asked.range))
                };
                traffic.ports.filter(|asked| !ports.is_empty() && !is_served(asked)).map(|asked| {
                    refused(
                        cx,
                        client,
                        traffic,
                        asked,
                        &format!("`{}` listens on {}", traffic.word, listing(ports)),
                    )
                    .help(format!("write one of its ports, or add {asked} to its `ports`"))
                })
            }
            TrafficTarget::Pool(_) | TrafficTarget::Internet => None,
        };
        if let Some(finding) = finding {
            findings.push(finding);
        }
    }
}

fn includes_tcp_port(asked: Ports, port: u16) -> bool {
    asked.protocol == Protocol::Tcp && asked.range.contains(port)
}

/// Returns whether a flow of the client comes from this `traffic-to` entry.
fn belongs(flow: &Flow, traffic: &Traffic, services: &[ServiceId]) -> bool {
    flow.span == traffic.span
        && traffic.ports.is_none_or(|ports| ports == flow.ports)
        && matches!(flow.server, FlowEndpoint::Service(server) if services.contains(&server))
}

fn refused(cx: &Context, client: FlowEndpoint, traffic: &Traffic, asked: Ports, there: &str) -> Diagnostic {
    LINT.finding(
        format!(
            "`{}` connects to {asked} of `{}`, which has no listener",
            client.name(cx.topology),
            traffic.word
        ),
        traffic.span,
    )
    .here(there)
    .why("every connection is refused")
}

fn to_load_balancer(
    cx: &Context,
    client: FlowEndpoint,
    traffic: &Traffic,
    id: LoadBalancerId,
) -> Option<Diagnostic> {
    let balancer = &cx.topology[id];
    let ports: Vec<Ports> =
        balancer.listeners.iter().flat_map(|listener| listener.listen.sockets()).collect();
    let asked = traffic.ports?;
    if balancer.listeners.iter().any(|own| own.listen.is_among(asked)) {
        return None;
    }
    let there = listing(&ports);
    Some(
        refused(cx, client, traffic, asked, &format!("`{}` listens on {there}", balancer.name))
            .help(format!("write one of its ports: {there}")),
    )
}

/// A `traffic-to` entry that reaches none of its services.
#[derive(Clone, Copy)]
struct LostTraffic<'a, 'c> {
    cx: &'a Context<'c>,
    namespaces: &'a Namespaces,
    traffic: &'a Traffic,
    services: &'a [ServiceId],
}

fn to_services(lost: LostTraffic<'_, '_>, client: FlowEndpoint, over_bridge: bool) -> Diagnostic {
    let LostTraffic { cx, traffic, services, .. } = lost;
    let topology = cx.topology;
    let open_ports: Vec<Ports> = services.iter().flat_map(|id| listened(topology, *id)).collect();
    let meant = |own: &&Ports| {
        traffic.ports.is_none_or(|asked| own.protocol == asked.protocol && own.range.overlaps(asked.range))
    };
    let listening: Vec<ServiceId> =
        services.iter().copied().filter(|id| listened(topology, *id).iter().any(|own| meant(&own))).collect();
    match (traffic.ports, listening.is_empty()) {
        (_, false) if over_bridge => no_route_between_nodes(cx, client, traffic, &listening),
        (_, false) => no_route(cx, client, traffic, &listening),
        (None, true) => LINT
            .finding(
                format!(
                    "`{}` connects to `{}`, which declares no listener",
                    client.name(topology),
                    traffic.word
                ),
                traffic.span,
            )
            .why("the server has no port under `publish` or `listen`")
            .help(format!("add `listen: [PORT]` to `{}`", topology[services[0]].name)),
        (Some(asked), true) => {
            let there = format!("`{}` listens on {}", traffic.word, listing(&open_ports));
            let finding = refused(cx, client, traffic, asked, &there);
            if let Some((server, feature)) = closed_feature(topology, services, asked) {
                return finding.help(format!("add `{feature}` to `features` of `{server}`")).suggest(vec![
                    Edit::append(None, ["services", server, "features"], vec![crate::fix::word(feature)]),
                ]);
            }
            if let Some(help) = meant_server(lost, client, asked) {
                return finding.help(help);
            }
            with_meant_port(lost, finding, asked, &open_ports)
        }
    }
}

/// Returns the help if the port belongs to a pool of the same name, or to the service's proxy. The service's own port would bypass that.
fn meant_server(lost: LostTraffic<'_, '_>, client: FlowEndpoint, asked: Ports) -> Option<String> {
    let (topology, name) = (lost.cx.topology, &lost.traffic.word);
    let service = &topology[lost.services[0]];
    if service
        .publish
        .iter()
        .any(|publish| publish.container.overlaps(asked.range) || publish.host.overlaps(asked.range))
    {
        return None;
    }
    if topology.pools.iter().any(|pool| pool.name == *name && pool.ssh() == asked) {
        return Some(format!(
            "`{name}` is also the name of a pool. For its nodes, write `pool:{name}:{}`",
            asked.range
        ));
    }
    if !service.has_domain || ![80, 443].into_iter().any(|port| includes_tcp_port(asked, port)) {
        return None;
    }
    match client {
        FlowEndpoint::Internet => Some("remove this entry: `domain` opens the site to everyone".to_owned()),
        FlowEndpoint::External(id) => Some(format!(
            "the proxy has this port, so remove the entry. For a CDN, write `load-balancers: {{sites: {{behind: {0}}}}}`. \
             For the only visitors, write `clients: {0}` in `{name}`",
            topology[id].name
        )),
        _ => None,
    }
}

/// Adds the help for a connection to `asked`, which is not among the `open_ports` of the services.
fn with_meant_port(
    lost: LostTraffic<'_, '_>,
    finding: Diagnostic,
    asked: Ports,
    open_ports: &[Ports],
) -> Diagnostic {
    let LostTraffic { cx, namespaces, traffic, services } = lost;
    let topology = cx.topology;
    let server = &topology[services[0]].name;
    let mapped = node_side(topology, services, asked);
    if let Some((publisher, inside)) = &mapped
        && open_ports.iter().any(|own| own.protocol == inside.protocol && own.range.overlaps(inside.range))
    {
        let why = format!(
            "{} is the host port that maps to container port {} of `{publisher}`",
            asked.range, inside.range
        );
        return rewritten(finding.why(why), traffic, *inside);
    }

    // A published port shows which one the user means. Advising another listener would open that one instead.
    let add = |ports| format!("add {} to `listen` of `{server}`", word(ports));
    let owner = topology.namespace_service(services[0]);
    // Another service in the network namespace can have the port already.
    let is_free = |ports| !silent(ports, &namespaces.of_service(topology, owner).listening).is_empty();
    let published = &topology[owner].publish;
    if is_free(asked)
        && published.iter().any(|own| own.protocol == asked.protocol && own.container.overlaps(asked.range))
    {
        return finding.help(add(asked));
    }
    if let Some((_, inside)) = mapped
        && is_free(inside)
    {
        return finding.help(format!(
            "write the container's port, `{}:{}`, and {}",
            traffic.word,
            word(inside),
            add(inside)
        ));
    }

    let mut finding = match open_ports {
        [] => return finding.help(format!("add the port to `listen` of `{server}`")),
        [only] => rewritten(finding, traffic, *only),
        _ => finding.help(format!("write one of its ports: {}", listing(open_ports))),
    };
    // The `listen` of a site often has only the port for its domain.
    if topology[services[0]].has_domain && is_free(asked) {
        finding.help = finding.help.map(|help| format!("{help}, or {}", add(asked)));
    }
    finding
}

/// Finds a service whose product opens `asked` only with a feature, and returns the names of both.
fn closed_feature<'t>(
    topology: &'t Topology,
    services: &[ServiceId],
    asked: Ports,
) -> Option<(&'t str, &'t str)> {
    services.iter().map(|id| &topology[*id]).filter(|service| service.listen.is_assumed()).find_map(
        |service| {
            let port = service.product.as_ref()?.ports().find(|port| port.is_among(asked))?;
            Some((service.name.as_str(), port.feature.first()?.as_str()))
        },
    )
}

/// Adds labels for the server's published ports that have no listener, because they have the same cause.
fn with_published(lost: LostTraffic<'_, '_>, finding: Diagnostic) -> Diagnostic {
    let LostTraffic { cx, namespaces, traffic, services } = lost;
    let topology = cx.topology;
    let mut owners: Vec<ServiceId> = services.iter().map(|id| topology.namespace_service(*id)).collect();
    owners.sort_unstable();
    owners.dedup();
    let meant = |publish: &Publish| {
        traffic.ports.is_none_or(|asked| {
            let has_listener = services.iter().flat_map(|id| listened(topology, *id)).any(|own| own == asked);
            publish.protocol == asked.protocol && (has_listener || publish.container.overlaps(asked.range))
        })
    };
    let dead = owners.iter().flat_map(|id| {
        let without_listener = without_listener(cx, namespaces, *id).into_iter().map(|(at, _)| (*id, at));
        without_listener.filter(|(id, at)| meant(&topology[*id].publish[*at])).collect::<Vec<_>>()
    });
    let places = dead.map(|(id, at)| {
        let text = format!("maps to {}, where nothing listens", topology[id].publish[at].container);
        (SocketSource::Publish(id, at).span(cx), text)
    });
    finding.also_up_to(MOST_PLACES, places)
}

/// Reports a listener that the client has no route to.
fn no_route(cx: &Context, client: FlowEndpoint, traffic: &Traffic, listening: &[ServiceId]) -> Diagnostic {
    let topology = cx.topology;
    let publisher = topology.namespace_service(listening[0]);
    let message = format!("no route from `{}` to {}", client.name(topology), wanted(traffic));
    if let FlowEndpoint::Service(id) = client
        && let Some(help) = crate::lint::services::join_help(topology, id, publisher)
    {
        return LINT
            .finding(message, traffic.span)
            .why("Docker drops packets between different bridges")
            .help(help);
    }
    let is_on_loopback = |publish: &Publish| {
        publish.is_on_loopback()
            && wanted_ports(topology, traffic, listening).is_some_and(|ports| {
                publish.protocol == ports.protocol && publish.container.overlaps(ports.range)
            })
    };
    let (why, instead) = if let Some(alone) = on_default_bridge(topology, client, publisher) {
        (
            "Docker drops packets between its default bridge and the network of the node's other services",
            format!("remove `network: bridge` from `{alone}`"),
        )
    } else if topology[publisher].publish.iter().any(is_on_loopback) {
        (
            "a port published on a loopback address is reachable only from the host network of the same node, \
             not from bridge networks or other nodes",
            "put both services into one network".to_owned(),
        )
    } else {
        (
            "a container port is reachable from outside its network only if it is published",
            "put both services into one network".to_owned(),
        )
    };
    LINT.finding(message, traffic.span).here(listener_label(topology, listening)).why(why).help(
        match client {
            FlowEndpoint::External(_) | FlowEndpoint::Internet => publish_it(topology, traffic, listening),
            _ => format!("{}, or {instead}", publish_it(topology, traffic, listening)),
        },
    )
}

/// Reports a listener that is reachable from containers on the same node, but not from other nodes.
fn no_route_between_nodes(
    cx: &Context,
    client: FlowEndpoint,
    traffic: &Traffic,
    listening: &[ServiceId],
) -> Diagnostic {
    let topology = cx.topology;
    let finding = LINT
        .finding(
            format!("no route from `{}` to {} on other nodes", client.name(topology), wanted(traffic)),
            traffic.span,
        )
        .here(listener_label(topology, listening))
        .why("without a published port, only containers on the same node can reach the server");
    let publish = publish_it(topology, traffic, listening);
    let servers: BTreeSet<NodeId> =
        listening.iter().flat_map(|id| &topology[*id].placement).copied().collect();
    let is_beside = match client {
        FlowEndpoint::Service(id) => topology[id].placement.iter().all(|node| servers.contains(node)),
        _ => false,
    };
    if !is_beside {
        return finding.help(publish);
    }
    let to = match traffic.ports {
        Some(ports) => format!("\"{}:{}\"", traffic.word, word(ports)),
        None => traffic.word.to_string(),
    };
    finding.help(format!(
        "{publish}, or write `{{to: {to}, scope: own-node}}` if each client uses the server on its own node"
    ))
}

/// Formats the target of a connection: its ports, if any, and its name.
fn wanted(traffic: &Traffic) -> String {
    match traffic.ports {
        Some(ports) => format!("{ports} of `{}`", traffic.word),
        None => format!("`{}`", traffic.word),
    }
}

fn wanted_ports(topology: &Topology, traffic: &Traffic, listening: &[ServiceId]) -> Option<Ports> {
    traffic.ports.or_else(|| listened(topology, listening[0]).first().copied())
}

fn listener_label(topology: &Topology, listening: &[ServiceId]) -> String {
    let who = names(listening.iter().map(|id| topology[*id].name.as_str()));
    let publisher = &topology[topology.namespace_service(listening[0])];
    let all: Vec<String> = publisher.publish.iter().map(Publish::as_docker_prints).collect();
    let published = super::socket::in_words(&all).unwrap_or_else(|| "nothing".to_owned());
    format!("{who} listens there, and `{}` publishes {published}", publisher.name)
}

/// Returns the help that suggests publishing the container port under the same number.
fn publish_it(topology: &Topology, traffic: &Traffic, listening: &[ServiceId]) -> String {
    let publisher = &topology[topology.namespace_service(listening[0])].name;
    let Some(ports) = wanted_ports(topology, traffic, listening) else {
        return format!("publish it on `{publisher}`");
    };
    let suffix = if ports.protocol == Protocol::Tcp { "" } else { "/udp" };
    format!("publish it on `{publisher}`: `{0}:{0}{suffix}`", ports.range)
}

/// Returns the service on Docker's default bridge, if the other service is in the service network of the same node.
fn on_default_bridge(topology: &Topology, client: FlowEndpoint, server: ServiceId) -> Option<&Name> {
    let FlowEndpoint::Service(client) = client else { return None };
    let client = topology.namespace_service(client);
    let share_a_node =
        topology[client].placement.iter().any(|node| topology.instance_on(server, *node).is_some());
    let both = topology.is_on_bridge(client) && topology.is_on_bridge(server);
    match (topology[client].network.has_service_network(), topology[server].network.has_service_network()) {
        (false, true) if both && share_a_node => Some(&topology[client].name),
        (true, false) if both && share_a_node => Some(&topology[server].name),
        _ => None,
    }
}

/// Returns the ports that a service listens on. For a mesh, this is the port of the first node.
fn listened(topology: &Topology, id: ServiceId) -> Vec<Ports> {
    let carried = topology.meshes.iter().filter(|mesh| mesh.carries == id);
    let carried = carried.filter_map(|mesh| Ports::tcp(mesh.port));
    topology[id].listen.iter().copied().chain(carried).collect()
}

/// Treats `asked` as host ports, and returns their publisher and container ports if exactly one mapping matches.
fn node_side(topology: &Topology, services: &[ServiceId], asked: Ports) -> Option<(String, Ports)> {
    let mut owners: Vec<ServiceId> = services.iter().map(|id| topology.namespace_service(*id)).collect();
    owners.sort_unstable();
    owners.dedup();
    let mut behind = owners.iter().flat_map(|id| {
        let same = topology[*id].publish.iter().filter(|publish| publish.protocol == asked.protocol);
        same.filter_map(|publish| {
            let first = publish.container_port_of(asked.range.first())?;
            let range = PortRange::new(first, publish.container_port_of(asked.range.last())?).ok()?;
            Some((topology[*id].name.to_string(), Ports { range, ..asked }))
        })
    });
    let found = behind.next()?;
    behind.next().is_none().then_some(found)
}

/// Formats ports as in a topology file, where TCP needs no suffix.
fn word(ports: Ports) -> String {
    if ports.protocol == Protocol::Tcp { ports.range.to_string() } else { ports.to_string() }
}

/// Suggests the correct ports. Adds an edit if the `traffic-to` entry has neither `scope` nor `through`.
fn rewritten(finding: Diagnostic, traffic: &Traffic, ports: Ports) -> Diagnostic {
    let instead = format!("{}:{}", traffic.word, word(ports));
    let finding = finding.help(format!("write `{instead}`"));
    if traffic.scope == Scope::EveryNode && traffic.through.is_none() {
        finding.suggest(vec![Edit::replace(traffic.span, instead)])
    } else {
        finding
    }
}

#[cfg(test)]
mod tests {
    use crate::diagnostic::Diagnostic;
    use crate::validate::complete;
    use crate::{Edit, validate};

    fn findings(text: &str) -> Vec<Diagnostic> {
        let report = validate(&complete(text));
        assert!(report.topology.is_some(), "{:#?}", report.findings);
        report.findings.into_iter().filter(|finding| finding.id == "unheard-traffic").collect()
    }

    fn messages(text: &str) -> Vec<String> {
        findings(text).into_iter().map(|finding| finding.message).collect()
    }

    fn to(api: &str, traffic: &str) -> String {
        format!(
            "services:\n  api: {{image: 'a:1', placement: node, {api}}}\n  \
             web: {{image: 'a:1', placement: node, traffic-to: {traffic}}}\n"
        )
    }

    #[test]
    fn the_fix_replaces_a_host_port_with_the_container_port() {
        let found = findings(&to("publish: ['8080:80', '9090:90']", "'api:8080'"));
        assert_eq!(found.len(), 1);
        assert_eq!(found[0].message, "`web` connects to 8080/tcp of `api`, which has no listener");
        assert_eq!(found[0].labels[0].text, "`api` listens on 80/tcp and 90/tcp");
        let fix = found[0].fix.as_ref().unwrap();
        assert!(matches!(&fix.edits[0], Edit::Replace { text, .. } if text == "api:80"));
    }

    #[test]
    fn a_published_port_without_a_listener_is_not_exchanged_for_another_port() {
        for (traffic, help) in [
            ("'api:2222'", "write the container's port, `api:22`, and add 22 to `listen` of `api`"),
            ("'api:7001'", "write the container's port, `api:6001`, and add 6001 to `listen` of `api`"),
            ("'api:22'", "add 22 to `listen` of `api`"),
        ] {
            let found = findings(&to("listen: 3000, publish: ['2222:22', '7000-7002:6000-6002']", traffic));
            assert_eq!(found[0].help.as_deref(), Some(help));
            assert!(found[0].fix.is_none());
        }
        assert_eq!(findings(&to("listen: [3000, 22], publish: '2222:22'", "'api:22'")), []);
    }

    #[test]
    fn the_port_of_another_service_in_the_namespace_is_not_advised() {
        for (traffic, help) in [
            ("'side:80'", "write `side:3000`"),
            ("'side:8080'", "write `side:3000`"),
            ("'side:22'", "add 22 to `listen` of `side`"),
        ] {
            let text = to("listen: 80, publish: ['8080:80', '2222:22']", traffic)
                + "  side: {image: 'a:1', placement: node, network-of: api, listen: 3000}\n";
            assert_eq!(findings(&text)[0].help.as_deref(), Some(help), "{traffic}");
        }
    }

    #[test]
    fn a_listener_without_a_route_is_distinguished_from_no_listener() {
        let elsewhere = |traffic: &str| {
            to("listen: [8080]", traffic)
                .replace("web: {image: 'a:1', placement: node", "web: {image: 'a:1', placement: node-1")
                .replace("api: {image: 'a:1', placement: node", "api: {image: 'a:1', placement: node-2")
        };
        let found = findings(&elsewhere("'api:8080'"));
        assert_eq!(found[0].message, "no route from `web` to 8080/tcp of `api`");
        assert_eq!(found[0].labels[0].text, "`api` listens there, and `api` publishes nothing");
        assert_eq!(messages(&elsewhere("api")), ["no route from `web` to `api`"]);
        assert_eq!(
            messages(&to("listen: []", "api")),
            ["`web` connects to `api`, which declares no listener"]
        );
    }

    #[test]
    fn a_loopback_port_is_reachable_only_from_the_local_host_network() {
        let api = "network: bridge, publish: ['127.0.0.1:8080:80']";
        let found = findings(&to(api, "'api:80'"));
        assert_eq!(found.len(), 1);
        assert_eq!(found[0].message, "no route from `web` to 80/tcp of `api`");
        let elsewhere = to(api, "{to: 'api:80', scope: other-nodes}");
        let why = findings(&elsewhere)[0].why.clone().unwrap();
        assert!(why.contains("loopback") || why.contains("default bridge"), "{why}");
        let host =
            |scope: &str| to(api, &format!("{{to: 'api:80', scope: {scope}}}, network: host, listen: []"));
        assert_eq!(messages(&host("own-node")), Vec::<String>::new());
        assert_eq!(messages(&host("every-node")), Vec::<String>::new());
        assert_eq!(messages(&host("other-nodes")).len(), 1);
    }

    #[test]
    fn containers_of_one_node_need_no_published_port() {
        let text = |web: &str, api: &str, traffic: &str| {
            format!(
                "services:\n  api: {{image: 'a:1', listen: [8080], {api}}}\n  \
                 web: {{image: 'a:1', {web}, traffic-to: {traffic}}}\n"
            )
        };
        let own = "{to: \"api:8080\", scope: own-node}";
        assert_eq!(messages(&text("placement: node-1", "placement: node-1", "'api:8080'")), [""; 0]);
        assert_eq!(messages(&text("placement: node", "placement: node", own)), [""; 0]);

        // Each node runs both services, and by default every client connects to every server.
        let all = text("placement: node", "placement: node", "'api:8080'");
        let found = findings(&all);
        assert_eq!(found[0].message, "no route from `web` to 8080/tcp of `api` on other nodes");
        let help = format!(
            "publish it on `api`: `8080:8080`, or write `{own}` if each client uses the server on its own node"
        );
        assert_eq!(found[0].help, Some(help));

        // Clients on nodes without a server.
        let found = findings(&text("placement: node", "placement: node-1", "'api:8080'"));
        assert_eq!(found[0].help.as_deref(), Some("publish it on `api`: `8080:8080`"));
    }

    #[test]
    fn the_default_bridge_is_isolated() {
        let text = "services:
  api: {image: 'a:1', placement: node-1, listen: [80]}
  web: {image: 'a:1', placement: node-1, network: bridge, traffic-to: 'api:80'}
";
        let found = findings(text);
        let help = "publish it on `api`: `80:80`, or remove `network: bridge` from `web`";
        assert_eq!(found[0].help.as_deref(), Some(help));
    }

    #[test]
    fn one_route_to_one_listener_is_enough() {
        for (api, traffic) in [
            ("publish: ['8080:80'], listen: [80, 9090]", "api"),
            ("publish: ['8080:80']", "'api:80'"),
            ("publish: ['53:53/udp']", "'api:53/udp'"),
            ("network: host, listen: [80]", "'api:80'"),
        ] {
            assert_eq!(messages(&to(api, traffic)), Vec::<String>::new(), "{api}");
        }
        let roles = "services:
  one: {role: api, image: 'a:1', placement: node, publish: ['80:80']}
  two: {role: api, image: 'a:1', placement: node, listen: [80]}
  web: {image: 'a:1', placement: node, traffic-to: 'api:80'}
";
        assert_eq!(messages(roles), Vec::<String>::new());
    }

    #[test]
    fn a_tcp_listener_does_not_serve_udp() {
        assert_eq!(messages(&to("publish: ['53:53']", "'api:53/udp'")).len(), 1);
    }

    #[test]
    fn ports_of_databases_and_load_balancers_are_checked() {
        let with = |traffic: &str| {
            findings(&format!(
                "databases: {{db: {{engine: mariadb-10.11, port: 3306}}}}
load-balancers: {{front: {{targets: node, listeners: [{{listen: 80/tcp, forward: 80/tcp}}]}}}}
services:
  web: {{image: 'a:1', placement: node, publish: ['80:80'], traffic-to: '{traffic}'}}
"
            ))
        };
        for right in ["db", "db:3306", "front", "front:80"] {
            assert_eq!(with(right).len(), 0, "{right}");
        }
        assert_eq!(with("db:3307")[0].labels[0].text, "`db` listens on 3306/tcp");
        assert_eq!(with("front:443")[0].labels[0].text, "`front` listens on 80/tcp");
    }

    #[test]
    fn traffic_of_pools_is_checked() {
        let text = "nodes:
  node: {first-address: {a: 10.0.1.10}, os: debian-13, engine: docker-29, traffic-to: 'api:81'}
services: {api: {image: 'a:1', placement: node, publish: ['80:80']}}
";
        assert_eq!(messages(text), ["`node` connects to 81/tcp of `api`, which has no listener"]);
    }
}
