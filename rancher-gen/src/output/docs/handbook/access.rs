//! What is open, and to whom? The rows are the inbound rules, and the flows only explain them. So a rule without a use has a row too.

use std::collections::{BTreeMap, BTreeSet};

use indexmap::{IndexMap, IndexSet};
use ipnet::IpNet;
use rancher_topology::Topology;
use rancher_topology::document::{ContainerFirewall, Provider};
use rancher_topology::flow::{Flow, FlowEndpoint, Reason, Wire};
use rancher_topology::policy::{EffectiveGroup, EffectiveRule, Member, RulePeer};
use rancher_topology::scalar::{Ports, Traffic};
use rancher_topology::topology::{ListenerRule, NodeId, Origin, ServiceId};
use serde::Serialize;

use super::encryption::{self, NodeServer};
use super::overview::SiteRow;
use crate::output::Context;
use crate::output::docs::many;

#[derive(Serialize)]
pub(super) struct AccessPage<'s> {
    sites: &'s [SiteRow],
    rows: Vec<AccessRow>,
    is_on_aws: bool,
    /// The two modes of `container-firewall`.
    confines: bool,
    reports: bool,
    containers: Vec<ContainerRow>,
    /// The ways in that the rows do not show.
    exceptions: Vec<String>,
}

#[derive(Serialize)]
struct AccessRow {
    from: Vec<String>,
    to: String,
    port: String,
    reasons: Vec<String>,
    encryption: Vec<&'static str>,
    #[serde(skip)]
    audience: Audience,
}

/// The connections that the containers of a service may open.
#[derive(Serialize)]
struct ContainerRow {
    name: String,
    servers: Vec<String>,
}

/// The order of the rows.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Audience {
    Everyone,
    Addresses,
    Cluster,
}

/// A flow that crosses the network.
struct Crossing<'t> {
    flow: &'t Flow,
    wire: Wire,
    reason: String,
    encryption: &'static str,
}

pub(super) fn page<'s>(cx: &Context<'_>, sites: &'s [SiteRow]) -> AccessPage<'s> {
    let topology = cx.topology;
    let mut crossings = Vec::new();
    for flow in cx.flows.flows() {
        let Some(wire) = flow.wire(topology) else { continue };
        let (reason, encryption) = (reason(topology, flow, &wire), encryption::of(topology, flow, &wire));
        crossings.push(Crossing { flow, wire, reason, encryption });
    }
    let mut by_receiver: BTreeMap<FlowEndpoint, Vec<&Crossing<'_>>> = BTreeMap::new();
    for crossing in &crossings {
        for receiver in crossing.wire.to.iter() {
            by_receiver.entry(*receiver).or_default().push(crossing);
        }
    }
    let mut rows = Vec::new();
    for group in cx.policy.groups.iter().filter(|group| !group.members.is_empty()) {
        let arriving = group.members.iter().filter_map(|member| by_receiver.get(&endpoint(*member)));
        rows.extend(rows_of_group(cx, group, &arriving.flatten().copied().collect::<Vec<_>>()));
    }
    rows.sort_by_key(|row| row.audience);
    let confines = *topology.container_firewall == ContainerFirewall::Enforce;
    AccessPage {
        sites,
        rows,
        confines,
        reports: *topology.container_firewall == ContainerFirewall::Report,
        is_on_aws: *topology.network.provider == Provider::Aws,
        containers: if confines { containers(cx) } else { Vec::new() },
        exceptions: exceptions(topology),
    }
}

fn containers(cx: &Context<'_>) -> Vec<ContainerRow> {
    let topology = cx.topology;
    let mut rows = Vec::new();
    for id in
        topology.service_ids().filter(|id| topology[*id].is_container() && !topology[*id].kind.is_tunnel())
    {
        // The firewall sees only a network namespace, so its services have the same permissions.
        let owner = topology.namespace_service(id);
        let sharers = topology[id].placement.iter().flat_map(|node| topology.namespace_members(owner, *node));
        let clients: IndexSet<ServiceId> = [id].into_iter().chain(sharers).collect();
        let servers =
            match clients.iter().find_map(|client| Some((*client, topology.why_unconfined(*client)?))) {
                Some((client, cause)) => {
                    let subject = if client == id { "it" } else { &topology[client].name };
                    vec![format!("anything: {subject} {}", cause.replace('`', ""))]
                }
                None => allowed_servers(cx, clients),
            };
        rows.push(ContainerRow { name: topology[id].name.to_string(), servers });
    }
    rows
}

fn allowed_servers(cx: &Context<'_>, clients: IndexSet<ServiceId>) -> Vec<String> {
    let topology = cx.topology;
    let mut ports_of: IndexMap<String, IndexSet<Ports>> = IndexMap::new();
    for flow in clients.into_iter().flat_map(|client| cx.flows.from(FlowEndpoint::Service(client))) {
        if !flow.has_known_ports(topology) {
            continue;
        }
        let name = flow.server.name(topology);
        let server = match flow.server {
            FlowEndpoint::LoadBalancer(id) => {
                topology.database_behind(id).map_or(name, |database| &database.name).to_owned()
            }
            // A rule cannot match a DNS name.
            FlowEndpoint::External(id) if topology[id].is_anywhere() && !topology[id].is_internet() => {
                format!("{name}, or any other outside address,")
            }
            _ => name.to_owned(),
        };
        ports_of.entry(server).or_default().insert(flow.ports);
    }
    ports_of.iter().map(|(server, ports)| format!("{server} on {}", many::listed(ports))).collect()
}

/// Rules that differ only in their source share a row.
fn rows_of_group(cx: &Context<'_>, group: &EffectiveGroup, arriving: &[&Crossing<'_>]) -> Vec<AccessRow> {
    let mut sources: IndexMap<_, Vec<RulePeer>> = IndexMap::new();
    for rule in &group.inbound {
        let (reasons, encryption) = explain(cx, group, rule, arriving);
        sources.entry((rule.traffic, reasons, encryption)).or_default().push(rule.peer);
    }
    let rows = sources.into_iter().map(|((traffic, reasons, encryption), peers)| AccessRow {
        from: source_names(cx, &peers),
        to: member_names(cx.topology, group),
        port: traffic.to_string(),
        reasons: many::few(reasons),
        encryption,
        audience: peers.iter().map(audience).min().unwrap_or(Audience::Cluster),
    });
    rows.collect()
}

/// Returns the reasons for a rule, and the kinds of encryption. These hold only for the declared connections, so a wider rule adds "not known".
fn explain<'r>(
    cx: &Context<'_>,
    group: &EffectiveGroup,
    rule: &'r EffectiveRule,
    arriving: &[&'r Crossing<'_>],
) -> (Vec<&'r str>, Vec<&'static str>) {
    let uses: Vec<&Crossing<'_>> =
        arriving.iter().copied().filter(|crossing| is_allowed_by(cx, rule, crossing)).collect();
    let mut reasons: IndexSet<&str> = IndexSet::new();
    // A derived rule has only the name of its source as its purpose.
    if rule.origin == Origin::Stated {
        reasons.extend(rule.purpose.as_ref().map(rancher_topology::scalar::Text::as_str));
    }
    reasons.extend(uses.iter().map(|crossing| crossing.reason.as_str()));
    let mut encryption: IndexSet<_> = uses.iter().map(|crossing| crossing.encryption).collect();

    let doubt = match rule.origin {
        Origin::Assumed(reason) if uses.is_empty() => Some(reason),
        Origin::Stated if uses.is_empty() => Some("no declared connection uses this rule"),
        Origin::Stated if !uses.iter().any(|crossing| fills_rule(cx.topology, rule, crossing)) => {
            Some("the rule can allow more than that")
        }
        _ => None,
    };
    if let Some(doubt) = doubt {
        reasons.insert(doubt);
        let is_sshd = |member: &Member| matches!(member, Member::Pool(id) if rule.traffic == Traffic::from(cx.topology[*id].ssh()));
        encryption.insert(if group.members.iter().all(is_sshd) {
            encryption::SSH
        } else {
            encryption::UNKNOWN
        });
    }
    (Vec::from_iter(reasons), Vec::from_iter(encryption))
}

/// True if a connection needs all ports and all sources of a rule that allows it.
fn fills_rule(topology: &Topology, rule: &EffectiveRule, crossing: &Crossing<'_>) -> bool {
    let has_all_sources = match (rule.peer, crossing.flow.client) {
        (RulePeer::Group(_), _) | (_, FlowEndpoint::Internet) => true,
        (RulePeer::Network(range), FlowEndpoint::External(id)) => {
            topology[id].networks().iter().any(|network| network.contains(&range))
        }
        _ => false,
    };
    has_all_sources && rule.traffic == Traffic::from(crossing.wire.ports)
}

fn is_allowed_by(cx: &Context<'_>, rule: &EffectiveRule, Crossing { flow, wire, .. }: &Crossing<'_>) -> bool {
    if !rule.traffic.admits(wire.ports.protocol, wire.ports.range) {
        return false;
    }
    match rule.peer {
        RulePeer::Network(range) => sends_from(cx.topology, flow.client, range),
        RulePeer::Group(id) => {
            cx.policy[id].members.iter().any(|member| wire.from.binary_search(&endpoint(*member)).is_ok())
        }
    }
}

/// True if a client has an address in a range.
fn sends_from(topology: &Topology, client: FlowEndpoint, range: IpNet) -> bool {
    let overlaps = |other: IpNet| range.contains(&other) || other.contains(&range);
    let has_node = |nodes: &[NodeId]| {
        nodes.iter().any(|node| range.contains(&std::net::IpAddr::V4(topology[*node].address)))
    };
    match client {
        _ if range.prefix_len() == 0 => true,
        FlowEndpoint::Internet => !topology.network.contains(range),
        FlowEndpoint::External(id) => topology[id].networks().into_iter().any(overlaps),
        FlowEndpoint::Pool(id) => has_node(&topology[id].nodes),
        FlowEndpoint::Service(id) => has_node(&topology[id].placement),
        FlowEndpoint::LoadBalancer(id) => match &topology[id].haproxy {
            Some(haproxy) => has_node(&haproxy.nodes),
            None => topology[id].subnets.iter().any(|subnet| overlaps(topology[*subnet].cidr.into())),
        },
        FlowEndpoint::Database(_) => false,
    }
}

fn reason(topology: &Topology, flow: &Flow, wire: &Wire) -> String {
    let client = flow.external(topology).map_or(flow.client, FlowEndpoint::External).name(topology);
    let server = flow.server.name(topology);
    match NodeServer::of(topology, flow) {
        Some(NodeServer::Ssh) => return format!("logins of {client}"),
        Some(NodeServer::Wireguard) => return "the tunnel between the nodes".to_owned(),
        Some(NodeServer::Alerts) => return "the reporters of alerts read each node's problems".to_owned(),
        None => {}
    }
    if let Some(listener) = encryption::listener_of(topology, flow, wire)
        && flow.reason == Reason::Listener
    {
        let mut uses: Vec<String> = listener.rules.iter().map(ListenerRule::summary).collect();
        uses.extend(listener.redirect.map(|target| format!("a redirect to {target}")));
        for service in listener.default_group().into_iter().flat_map(|group| topology.services_behind(group))
        {
            uses.push(service.name.to_string());
        }
        if !uses.is_empty() {
            return format!("{server} serves {}", many::few(uses).join("; "));
        }
    }
    match (flow.reason, flow.server) {
        (_, FlowEndpoint::Service(id))
            if topology[id].second_port.is_some_and(|second| wire.ports.range.contains(second.port)) =>
        {
            format!("{client} forwards to {server}, on its second port for releases")
        }
        (Reason::HealthCheck, _) => format!("{client} checks {server}"),
        (Reason::Listener, FlowEndpoint::Service(_)) => format!("{client} forwards to {server}"),
        _ if flow.client == flow.server => format!("between the members of {server}"),
        _ => format!("{client} connects to {server}"),
    }
}

/// Names an endpoint only if the row has all its ranges. No source is left out.
fn source_names(cx: &Context<'_>, peers: &[RulePeer]) -> Vec<String> {
    let (mut names, mut ranges) = (Vec::new(), BTreeSet::new());
    for peer in peers {
        match peer {
            RulePeer::Group(id) => names.push(member_names(cx.topology, &cx.policy[*id])),
            RulePeer::Network(range) => ranges.extend([*range]),
        }
    }
    let whole_families: Vec<&IpNet> = ranges.iter().filter(|range| range.prefix_len() == 0).collect();
    match whole_families[..] {
        [] => {}
        [IpNet::V4(_)] => names.push("everyone, over IPv4".to_owned()),
        [IpNet::V6(_)] => names.push("everyone, over IPv6".to_owned()),
        _ => names.push("everyone".to_owned()),
    }
    ranges.retain(|range| range.prefix_len() > 0);
    for external in cx.topology.externals.iter().filter(|external| !external.addresses.is_empty()) {
        if external.addresses.iter().all(|range| ranges.contains(range)) {
            names.push(format!("{} ({})", external.name, many::listed(&external.addresses)));
            ranges.retain(|range| external.addresses.binary_search(range).is_err());
        }
    }
    names.extend(ranges.iter().map(ToString::to_string));
    names
}

fn member_names(topology: &Topology, group: &EffectiveGroup) -> String {
    if group.members.is_empty() {
        return format!("security group {}", group.name);
    }
    many::listed(group.members.iter().map(|member| match *member {
        Member::Pool(id) if topology[id].nodes.len() <= 3 => super::node_names(topology, &topology[id].nodes),
        Member::Pool(id) => format!("the nodes of {}", topology[id].name),
        Member::LoadBalancer(id) => format!("load balancer {}", topology[id].name),
        Member::Database(id) => format!("database {}", topology[id].name),
    }))
}

fn exceptions(topology: &Topology) -> Vec<String> {
    let mut sentences = Vec::new();
    for pool in topology.pools.iter().filter(|pool| !pool.routed.is_empty()) {
        sentences.push(format!(
            "On {}, {} may also connect to the containers' own addresses",
            pool.name,
            many::listed(&pool.routed)
        ));
    }
    for pool in topology.pools.iter().filter(|pool| !pool.interfaces.is_assumed()) {
        sentences.push(format!(
            "On {}, the host firewall covers only {}",
            pool.name,
            many::interfaces(&pool.interface_patterns())
        ));
    }
    let mut existing: IndexSet<_> =
        topology.groups.iter().flat_map(|group| &group.id).map(ToString::to_string).collect();
    let of_pools = topology.pools.iter().flat_map(|pool| &pool.attached_groups);
    let of_balancers = topology.load_balancers.iter().flat_map(|balancer| &balancer.attached_groups);
    let of_databases = topology.databases.iter().flat_map(|database| &database.attached_groups);
    existing.extend(of_pools.chain(of_balancers).chain(of_databases).map(ToString::to_string));
    if !existing.is_empty() {
        sentences.push(format!("These existing security groups can allow more: {}", many::listed(existing)));
    }
    if *topology.network.provider != Provider::Aws {
        let balancers = topology
            .load_balancers
            .iter()
            .filter(|balancer| balancer.haproxy.is_none())
            .map(|balancer| &balancer.name);
        for name in balancers.chain(topology.databases.iter().map(|database| &database.name)) {
            sentences
                .push(format!("No rendered file enforces the rows for {name}, which runs outside the nodes"));
        }
    }
    sentences
}

fn audience(peer: &RulePeer) -> Audience {
    match peer {
        RulePeer::Network(range) if range.prefix_len() == 0 => Audience::Everyone,
        RulePeer::Network(_) => Audience::Addresses,
        RulePeer::Group(_) => Audience::Cluster,
    }
}

const fn endpoint(member: Member) -> FlowEndpoint {
    match member {
        Member::Pool(id) => FlowEndpoint::Pool(id),
        Member::LoadBalancer(id) => FlowEndpoint::LoadBalancer(id),
        Member::Database(id) => FlowEndpoint::Database(id),
    }
}
