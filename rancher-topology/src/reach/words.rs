//! Describes matching rules, and suggests lines for missing rules.

use ipnet::IpNet;
use itertools::Itertools as _;

use super::Reach;
use super::answer::{Admitted, Cause, Change, ReachEndpoint, Refusal};
use super::path::Question;
use crate::diagnostic::Span;
use crate::flow::ConnectionEndpoint;
use crate::policy::haproxy::balancer_endpoints;
use crate::policy::{
    Direction, Endpoints, GroupRef, Member, RulePeer, RuleRef, Unfixed, leaves_outbound_to_flows, yaml,
};
use crate::scalar::Ports;
use crate::topology::{External, GroupId, NodeId, Origin, ServiceKind, Topology};

/// The maximum number of networks in a suggested rule.
const MOST_NETWORKS: usize = 4;

/// Describes a rule that allows a hop.
pub(super) fn admitted(reach: &Reach<'_>, rule: RuleRef) -> Option<Admitted> {
    let found = reach.policy.rule(rule)?;
    let (key, preposition) = match rule.direction {
        Direction::Inbound => ("inbound", "from"),
        Direction::Outbound => ("outbound", "to"),
    };
    let peer = match found.peer {
        RulePeer::Network(net) => net.to_string(),
        RulePeer::Group(group) if group == rule.group => "self".to_owned(),
        RulePeer::Group(group) => reach.policy[group].name.to_string(),
    };
    let words =
        format!("`{}` allows {key} {} {preposition} {peer}", reach.policy[rule.group].name, found.traffic);
    Some(Admitted { rule, words, place: place(reach, rule) })
}

/// Returns the location of a rule in the topology file.
fn place(reach: &Reach<'_>, rule: RuleRef) -> Option<Span> {
    let stated = reach.policy.rule(rule)?.place?;
    let group = &reach.topology[GroupId(rule.group.position())];
    let rules = match rule.direction {
        Direction::Inbound => Some(&group.inbound),
        Direction::Outbound => group.outbound.as_ref(),
    };
    Some(rules?.get(stated.rule)?.span)
}

/// Returns the refusal for a missing rule, with a suggested change.
///
/// Nodes reach an internet-facing load balancer from unknown public addresses, so that case has no suggestion.
pub(super) fn no_rule(
    reach: &Reach<'_>,
    direction: Direction,
    member: Member,
    (peer, is_public): (&ReachEndpoint, bool),
    ports: Ports,
    question: &Question<'_>,
) -> Option<Refusal> {
    let groups = reach.policy.groups_of(member);
    let group = groups.first().copied();
    let names: Vec<String> = groups.iter().map(|group| format!("`{}`", reach.policy[*group].name)).collect();
    let (key, preposition) = match direction {
        Direction::Inbound => ("inbound", "from"),
        Direction::Outbound => ("outbound", "to"),
    };
    let by_public_address =
        is_public && direction == Direction::Inbound && matches!(peer, ReachEndpoint::End(_));
    let prefix = if by_public_address { "the public address of " } else { "" };
    let words = format!(
        "no rule of {} allows {key} {ports} {preposition} {prefix}{}",
        names.join(", "),
        named(reach, peer)
    );
    if direction == Direction::Inbound && matches!(peer, ReachEndpoint::End(ConnectionEndpoint::External(_)))
    {
        let note = Some("a rule cannot match a DNS name; give the endpoint `addresses`".to_owned());
        return Some(Refusal { cause: Cause::NoRule(direction, group), words, change: None, note });
    }
    let smallest = reach.policy.smallest_groups(reach.topology, &[member].into());
    let edited = smallest.first().copied().filter(|_| direction == Direction::Inbound).or(group)?;
    let change = change(reach, direction, edited, peer, ports, question);
    let note = (change.is_none() && !by_public_address).then(|| derived_note(direction, peer));
    let change = change.filter(|_| !by_public_address);
    Some(Refusal { cause: Cause::NoRule(direction, group), words, change, note })
}

/// Returns the remedy for a derived group, which has no rules in the file to edit.
fn derived_note(direction: Direction, peer: &ReachEndpoint) -> String {
    let remedy = match (direction, peer) {
        (Direction::Inbound, ReachEndpoint::Internet(_)) => {
            "add the server to `traffic-to` of an endpoint with `addresses: internet`, or add a listener to an \
             internet-facing load balancer"
        }
        (_, ReachEndpoint::End(ConnectionEndpoint::LoadBalancer(_))) => "add a listener for this port",
        _ => "name the addresses under `endpoints`, and add the server to the client's `traffic-to`",
    };
    format!("these rules are derived from the declared flows; {remedy}")
}

fn change(
    reach: &Reach<'_>,
    direction: Direction,
    group: GroupRef,
    peer: &ReachEndpoint,
    ports: Ports,
    question: &Question<'_>,
) -> Option<Change> {
    let topology = reach.topology;
    let is_stated = reach.policy[group].origin == Origin::Stated;
    let from_flows = match direction {
        Direction::Inbound => !is_stated,
        Direction::Outbound => leaves_outbound_to_flows(topology, group),
    };
    if from_flows && let Some(change) = declared(reach, question) {
        return Some(change);
    }
    if !is_stated {
        return None;
    }
    let (key, word) = (direction.as_str(), direction.peer_key());
    let span = topology.groups.get(group.position()).map(|group| group.span);
    let name = &reach.policy[group].name;
    let peer = peer_word(reach, direction, group, peer, question);
    // Setting `outbound` replaces all derived rules.
    let derived =
        reach.policy[group].outbound.iter().filter(|_| from_flows && direction == Direction::Outbound);
    let derived = derived.flat_map(|rule| yaml::generated(topology, reach.policy, group, direction, rule));
    Some(Change {
        to: format!("`{key}` of security group `{name}`"),
        line: format!("- {{port: {ports}, {word}: {peer}}}"),
        with: derived.map(|rule| format!("- {rule}")).collect(),
        place: span,
    })
}

/// Suggests a `traffic-to` entry, for groups whose rules are derived from flows.
fn declared(reach: &Reach<'_>, question: &Question<'_>) -> Option<Change> {
    let Question { client, server, ports, .. } = *question;
    let topology = reach.topology;
    let (to, span, mut with) = match client {
        // The file has no entry for the processes of a load balancer or of Kubernetes.
        ReachEndpoint::End(ConnectionEndpoint::Instance(id))
            if topology[topology[*id].service].kind != ServiceKind::Balancer
                && !topology.is_of_kubernetes(topology[*id].service) =>
        {
            let service = &topology[topology[*id].service];
            (format!("`traffic-to` of service `{}`", service.name), service.span, Vec::new())
        }
        ReachEndpoint::End(ConnectionEndpoint::Node(_) | ConnectionEndpoint::Instance(_)) => {
            let pool = topology.pool_of(reach.node(client)?);
            let assumed = pool.traffic_to.iter().filter(|_| pool.traffic_to.is_assumed());
            let assumed = assumed.filter_map(|traffic| Some(entry(traffic.word.as_str(), traffic.ports?)));
            (format!("`traffic-to` of nodes `{}`", pool.name), pool.span, assumed.collect())
        }
        _ => {
            let external = whole_external(reach, client).filter(|own| !own.is_anywhere())?;
            (format!("`traffic-to` of endpoint `{}`", external.name), external.span, Vec::new())
        }
    };
    with.extend(inherited_entries(topology, span));
    if let Some(id) = server.externals(topology).first() {
        return Some(Change { to, line: entry(&topology[*id].name, ports), with, place: Some(span) });
    }
    let name = match server {
        ReachEndpoint::Internet(_) => "internet".to_owned(),
        ReachEndpoint::End(ConnectionEndpoint::Node(id)) => topology.pool_of(*id).endpoint.clone(),
        // The name of the ingress leads through its load balancer, which may lack this node.
        ReachEndpoint::End(ConnectionEndpoint::Instance(id))
            if topology[topology[*id].service].is_in_pods()
                && topology
                    .kubernetes
                    .iter()
                    .filter_map(|own| own.ingress)
                    .all(|own| !topology[own].targets.contains(&topology[*id].node)) =>
        {
            topology.pool_of(topology[*id].node).endpoint.clone()
        }
        ReachEndpoint::End(ConnectionEndpoint::Instance(id)) => {
            topology[topology[*id].service].name.to_string()
        }
        ReachEndpoint::End(ConnectionEndpoint::Database(id)) => topology[*id].name.to_string(),
        ReachEndpoint::End(ConnectionEndpoint::LoadBalancer(id)) => topology[*id].name.to_string(),
        ReachEndpoint::End(ConnectionEndpoint::Internet | ConnectionEndpoint::External(_))
        | ReachEndpoint::Addresses(_) => return None,
    };
    Some(Change { to, line: entry(&name, ports), with, place: Some(span) })
}

/// Returns the entry of `endpoints` that a suggestion can name. For a part of its addresses, the name would allow too much.
fn whole_external<'t>(reach: &Reach<'t>, endpoint: &ReachEndpoint) -> Option<&'t External> {
    let mut around = endpoint.externals(reach.topology).into_iter();
    around.find(|id| reach.external_ends(*id).contains(endpoint)).map(|id| &reach.topology[id])
}

/// Formats an endpoint for a message.
pub(super) fn named(reach: &Reach<'_>, endpoint: &ReachEndpoint) -> String {
    if let ReachEndpoint::Internet(_) = endpoint {
        return endpoint.name(reach.topology);
    }
    let node = reach.node(endpoint);
    let name =
        node.map_or_else(|| endpoint.name(reach.topology), |node| reach.topology[node].name.to_string());
    format!("`{name}`")
}

/// Formats an endpoint as the peer of a rule in `group`.
fn peer_word(
    reach: &Reach<'_>,
    direction: Direction,
    group: GroupRef,
    endpoint: &ReachEndpoint,
    question: &Question<'_>,
) -> String {
    let topology = reach.topology;
    if let Some(external) = whole_external(reach, endpoint) {
        return external.name.to_string();
    }
    let networks = |endpoints: &Endpoints| {
        let all = endpoints.as_networks();
        match all.as_slice() {
            [one] => one.to_string(),
            [first, .., last] if all.len() > MOST_NETWORKS => around(*first, *last).to_string(),
            some => format!("[{}]", some.iter().join(", ")),
        }
    };
    match endpoint {
        ReachEndpoint::Internet(endpoints) if endpoints.count_v4() > 1 << 31 => "internet".to_owned(),
        ReachEndpoint::Internet(endpoints) | ReachEndpoint::Addresses(endpoints) => networks(endpoints),
        ReachEndpoint::End(_) => {
            let hosts = |nodes: &[NodeId]| Endpoints::hosts(nodes.iter().map(|node| topology[*node].address));
            let asked = if direction == Direction::Inbound { question.client } else { question.server };
            let (needed, allowed) = match (reach.node(endpoint), reach.member(endpoint), asked) {
                (Some(node), _, ReachEndpoint::End(ConnectionEndpoint::Instance(id))) => {
                    let nodes = hosts(&topology[topology[*id].service].placement).union(&hosts(&[node]));
                    (nodes.clone(), nodes)
                }
                (Some(node), ..) => (hosts(&[node]), hosts(&topology.pool_of(node).nodes)),
                (_, Some(Member::LoadBalancer(id)), _) => {
                    let own = balancer_endpoints(topology, id, direction.peer_side());
                    (own.clone(), own)
                }
                (_, Some(member), _) => {
                    let own = Endpoints::unfixed(Unfixed::Inside(member));
                    (own.clone(), own)
                }
                (None, None, _) => return "internet".to_owned(),
            };
            let peers = reach.gates.narrowest(direction, group, &needed, &allowed);
            match peers.as_slice() {
                [one] => one.to_string(),
                some => format!("[{}]", some.iter().join(", ")),
            }
        }
    }
}

/// Returns the smallest network that contains both networks.
fn around(first: IpNet, last: IpNet) -> IpNet {
    let mut net = first;
    while !net.contains(&last) {
        let Some(wider) = net.supernet() else { break };
        net = wider;
    }
    net
}

/// Returns the lines of `traffic-to` that the service or pool at this location has from an anchor.
pub(super) fn inherited_entries(topology: &Topology, owner: Span) -> Vec<String> {
    topology.inherited_traffic.get(&owner).into_iter().flatten().map(|entry| format!("- {entry}")).collect()
}

/// Returns a line of `traffic-to`. If two hops ask for the same line, it is printed once.
pub(super) fn entry(name: &str, ports: Ports) -> String {
    let port = ports.to_string();
    format!("- \"{name}:{}\"", port.trim_suffix("/tcp"))
}
