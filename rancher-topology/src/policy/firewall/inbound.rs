//! The chains for packets from the network.
//!
//! ```text
//! RANCHER-GEN ─▶ for an address of the node     ─▶ RANCHER-GEN-HOST
//!             ├▶ UDP to broadcast or multicast  ─▶ RANCHER-GEN-HOST
//!             └▶ for a container's own address  ─▶ RANCHER-GEN-CTRS
//! ```
//!
//! Allowed packets return, so later rules of other software still see them. `-HOST` and `-CTRS` end with a drop.
//!
//! "From the network" means on one of the topology's `interfaces`. The default covers all but loopback and the bridges of
//! containers and VMs, or the Ethernet interfaces of an instance on AWS.
//!
//! Sources: RFC 4890 (essential `ICMPv6`), ip(7) (`IP_MULTICAST_ALL`: a wildcard socket receives packets for all multicast
//! groups of the host).

use std::net::{Ipv4Addr, Ipv6Addr};
use std::sync::Arc;

use ipnet::{IpNet, Ipv4Net, Ipv6Net};

use super::{Action, AddressType, Chain, Condition, Family, Rule, UDP, from_network, traffic_conditions};
use crate::policy::{HostPolicy, HostRule};
use crate::scalar::{InterfacePattern, PortNumber};
use crate::topology::{NodeId, Topology};

const ENTRY: &str = "RANCHER-GEN";
const HOST: &str = "RANCHER-GEN-HOST";
const CONTAINERS: &str = "RANCHER-GEN-CTRS";

const LINK_LOCAL: IpNet = IpNet::V6(Ipv6Net::new_assert(Ipv6Addr::new(0xfe80, 0, 0, 0, 0, 0, 0, 0), 10));
const MULTICAST: IpNet = IpNet::V6(Ipv6Net::new_assert(Ipv6Addr::new(0xff00, 0, 0, 0, 0, 0, 0, 0), 8));

/// Types of messages, each with its purpose.
type Messages = [(u8, &'static str)];

const ICMP_ERRORS: &Messages = &[
    (3, "path MTU and unreachable hosts"),
    (11, "packets that went in circles"),
    (12, "packets that could not be read"),
];
const ICMPV6_ERRORS: &Messages = &[
    (1, "unreachable hosts"),
    (2, "packet too big: path MTU"),
    (3, "packets that went in circles"),
    (4, "packets that could not be read"),
];
const ROUTER_DISCOVERY: &Messages = &[(133, "router solicitation"), (134, "router advertisement")];
const NEIGHBOUR_DISCOVERY: &Messages = &[(135, "neighbour solicitation"), (136, "neighbour advertisement")];

pub(super) fn chains(topology: &Topology, host: &HostPolicy, node: NodeId, family: Family) -> Vec<Chain> {
    let mut for_host = fixed_rules(host, family);
    for_host.extend(declared_rules(topology, host, node, family));
    for_host.push(Rule::new([], Action::Drop).because("everything else"));

    let mut chains = vec![Chain::new(ENTRY, entry_rules(host, family)), Chain::new(HOST, for_host)];
    if !host.container_networks.is_empty() {
        chains.push(Chain::new(CONTAINERS, rules_for_containers(host, family)));
    }
    chains
}

fn entry_rules(host: &HostPolicy, family: Family) -> Vec<Rule> {
    let mut rules = Vec::new();
    let mut interfaces = host.interface_patterns.clone();
    if interfaces.is_empty() {
        let loopback = InterfacePattern::Name("lo".to_owned());
        for guest in [&loopback].into_iter().chain(&host.guest_interfaces) {
            rules.push(Rule::new([Condition::Interface(guest.clone())], Action::Return));
        }
        interfaces.push(InterfacePattern::Prefix(String::new()));
    }

    let groups: &[AddressType] = match family {
        Family::Ipv4 => &[AddressType::Broadcast, AddressType::Multicast],
        Family::Ipv6 => &[AddressType::Multicast],
    };
    for interface in interfaces {
        let mut jump = |conditions: &[Condition], chain: &str| {
            let conditions = [&[Condition::Interface(interface.clone())], conditions].concat();
            rules.push(Rule::new(conditions, Action::Jump(chain.to_owned())));
        };
        jump(&[Condition::DestinationType(&[AddressType::Local])], HOST);
        jump(&[Condition::Protocol(UDP), Condition::DestinationType(groups)], HOST);
        if family == Family::Ipv4 {
            for network in &host.container_networks {
                jump(&[Condition::Destination((*network).into())], CONTAINERS);
            }
        } else if !host.container_networks.is_empty() {
            // Only Docker knows the containers' IPv6 addresses, so the node forwards no new inbound connection.
            jump(&[Condition::NotDestinationType(AddressType::Local)], CONTAINERS);
        }
    }
    rules
}

/// Returns the rules without which a host cannot work in a network.
fn fixed_rules(host: &HostPolicy, family: Family) -> Vec<Rule> {
    let mut rules = Vec::new();
    // A running ping is an open connection, so the limit comes first. It is per source, so that no flood hides the node from its provider.
    if host.answers_ping {
        let echo_request = if family == Family::Ipv4 { 8 } else { 128 };
        let ping = [Condition::Protocol(family.icmp()), Condition::IcmpType(echo_request)];
        let flood = [&ping[..], &[Condition::SourceRateAbove { per_second: 10, burst: 20 }]].concat();
        rules.push(Rule::new(flood, Action::Drop).because("too many pings"));
        rules.push(allow(ping, "ping"));
    }
    rules.push(allow([Condition::EstablishedOrRelated], "connections that are already open"));

    let port = |number| PortNumber::saturating(number).range();
    let udp = Condition::Protocol(UDP);
    if family == Family::Ipv4 {
        rules.extend(allow_errors(family));
        let dhcp = [udp, Condition::SourcePorts(port(67)), Condition::DestinationPorts(port(68))];
        rules.push(allow(dhcp, "answers of DHCP"));
    } else {
        rules.extend(allow_on_link(ROUTER_DISCOVERY).chain(allow_on_link(NEIGHBOUR_DISCOVERY)));
        rules.extend(allow_errors(family));
        let dhcp = [from_network(LINK_LOCAL), udp, Condition::DestinationPorts(port(546))];
        rules.push(allow(dhcp, "answers of DHCPv6"));
    }
    rules
}

fn declared_rules(topology: &Topology, host: &HostPolicy, node: NodeId, family: Family) -> Vec<Rule> {
    let pool = &topology.pool_of(node).endpoint;
    let with_destination = |destination: Option<Ipv4Addr>| {
        let rules = host.rules.iter().filter(move |rule| rule.destination == destination);
        rules.filter_map(move |rule| {
            let conditions = conditions_of(rule, destination.unwrap_or(topology[node].address), family)?;
            let purpose = rule.purpose.as_ref().map(ToString::to_string);
            Some(allow(conditions, purpose.unwrap_or_else(|| format!("{} to {pool}", rule.peers.name))))
        })
    };
    let mut rules = Vec::new();
    if family == Family::Ipv4 {
        // A virtual address has only the rules of its load balancer.
        for address in &host.virtual_addresses {
            rules.extend(with_destination(Some(*address)));
            rules.push(Rule::new([to_host(*address)], Action::Drop).because("everything else"));
        }
    }
    rules.extend(with_destination(None));
    rules
}

/// Returns `None` if the rule has no peer in the family. All networks of a [`crate::policy::PeerSet`] have the same one.
fn conditions_of(rule: &HostRule, address: Ipv4Addr, family: Family) -> Option<Vec<Condition>> {
    let first = rule.peers.networks.first().filter(|network| family.has(**network))?;
    let mut conditions = Vec::new();
    if first.prefix_len() > 0 {
        conditions.push(Condition::Source(Arc::clone(&rule.peers)));
    }
    if rule.destination.is_some() || rule.is_private {
        conditions.push(to_host(address));
    }
    // This needs no interface name, so it also holds for an address that appears after the rules are loaded.
    if rule.is_private {
        conditions.push(Condition::DestinationOnInterface);
    }
    conditions.extend(traffic_conditions(rule.traffic, family));
    Some(conditions)
}

fn rules_for_containers(host: &HostPolicy, family: Family) -> Vec<Rule> {
    let open = allow([Condition::EstablishedOrRelated], "connections that containers opened");
    let mut rules = Vec::new();
    if family == Family::Ipv4 {
        rules.push(open);
        for network in &host.routed {
            rules.push(allow([from_network(*network)], "a network that is routed to containers"));
        }
    } else {
        rules.push(allow([Condition::Destination(LINK_LOCAL)], "no router passes on what is for one link"));
        rules.push(allow([Condition::Destination(MULTICAST)], "groups, neighbour discovery among them"));
        rules.push(open);
        rules.extend(allow_on_link(NEIGHBOUR_DISCOVERY).chain(allow_errors(family)));
    }
    rules.push(Rule::new([], Action::Drop).because("containers are reached by published ports only"));
    rules
}

fn allow(conditions: impl Into<Vec<Condition>>, purpose: impl Into<String>) -> Rule {
    Rule::new(conditions, Action::Return).because(purpose)
}

fn allow_errors(family: Family) -> impl Iterator<Item = Rule> {
    let messages = if family == Family::Ipv4 { ICMP_ERRORS } else { ICMPV6_ERRORS };
    let protocol = Condition::Protocol(family.icmp());
    messages
        .iter()
        .map(move |(kind, purpose)| allow([protocol.clone(), Condition::IcmpType(*kind)], *purpose))
}

/// A message with the highest hop limit has passed no router.
fn allow_on_link(messages: &Messages) -> impl Iterator<Item = Rule> {
    messages.iter().map(|(kind, purpose)| {
        let protocol = Condition::Protocol(Family::Ipv6.icmp());
        allow([protocol, Condition::IcmpType(*kind), Condition::HopLimit(255)], *purpose)
    })
}

fn to_host(address: Ipv4Addr) -> Condition {
    Condition::Destination(Ipv4Net::from(address).into())
}
