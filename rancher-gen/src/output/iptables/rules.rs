//! The data for the `rules.v4` and `rules.v6` templates.

use rancher_topology::policy::{HostPolicy, HostRule};
use rancher_topology::scalar::{InterfacePattern, PortRange, Traffic};
use rancher_topology::topology::Node;
use serde::Serialize;

use super::containers::Chains;
use super::sets;
use crate::quote::{Format, Unquotable};
use crate::template::{Piece, Raw};

#[derive(Serialize)]
pub(super) struct Rules<'c> {
    node: String,
    has_engine: bool,
    answers_ping: bool,
    /// The external interfaces, or `+` for all except `guests`.
    interfaces: Vec<Raw>,
    /// Loopback and the bridges of guests, if the topology names no interfaces.
    guests: Vec<Raw>,
    container_networks: Vec<Raw>,
    routed: Vec<Raw>,
    admitted: Vec<Raw>,
    pub(super) containers: Option<&'c Chains>,
}

/// The form of the sources in a rule with many IPv4 peers.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum LargeGroups {
    /// One rule with an ipset.
    InSets,
    /// A rule for each network.
    Listed,
}

pub(super) fn view<'c>(
    node: &Node,
    host: &HostPolicy,
    has_engine: bool,
    v4: bool,
    large_groups: LargeGroups,
) -> Result<Rules<'c>, Unquotable> {
    let networks = |list: &[ipnet::Ipv4Net]| list.iter().copied().map(Raw::number).collect();
    let pattern = |one: &InterfacePattern| Raw::quoted(Format::Iptables, &[Piece::Checked(&one.to_string())]);
    let mut interfaces: Vec<Raw> = host.interface_patterns.iter().map(pattern).collect::<Result<_, _>>()?;
    let mut guests = Vec::new();
    if interfaces.is_empty() {
        interfaces.push(Raw::word("+"));
        guests = host.guest_interfaces.iter().map(pattern).collect::<Result<_, _>>()?;
        guests.insert(0, Raw::word("lo"));
    }
    let mut admitted = Vec::new();
    // A virtual address has only the rules of its load balancer.
    for address in host.virtual_addresses.iter().filter(|_| v4) {
        for rule in host.rules.iter().filter(|rule| rule.destination == Some(*address)) {
            for source in sources(rule, v4, large_groups) {
                admitted.push(allow_rule(rule, &(source + &destination(rule, *address)), v4)?);
            }
        }
        let rest =
            format!("-A RANCHER-GEN-HOST -d {address}/32 -m comment --comment \"everything else\" -j DROP");
        admitted.push(Raw::quoted(Format::Iptables, &[Piece::Checked(&rest)])?);
    }
    for rule in host.rules.iter().filter(|rule| rule.destination.is_none()) {
        for source in sources(rule, v4, large_groups) {
            let to = if rule.is_private { destination(rule, node.address) } else { String::new() };
            admitted.push(allow_rule(rule, &(source + &to), v4)?);
        }
    }
    Ok(Rules {
        node: node.name.to_string(),
        has_engine,
        answers_ping: host.answers_ping,
        interfaces,
        guests,
        container_networks: networks(&host.container_networks),
        routed: networks(&host.routed),
        admitted,
        containers: None,
    })
}

/// A private rule needs no interface name, so it also holds for an address that appears after the rules are loaded.
fn destination(rule: &HostRule, address: std::net::Ipv4Addr) -> String {
    format!(
        " -d {address}/32{}",
        if rule.is_private { " -m addrtype --dst-type LOCAL --limit-iface-in" } else { "" }
    )
}

/// Returns the source matches of a rule for one address family. Empty if the rule has no peer in that family.
fn sources(rule: &HostRule, v4: bool, large_groups: LargeGroups) -> Vec<String> {
    if v4
        && large_groups == LargeGroups::InSets
        && let Some(set) = sets::name_of(&rule.peers)
    {
        return vec![format!(" -m set --match-set {set} src")];
    }
    let (first, second) = sets::families(&rule.peers);
    // "Any address" needs no match, which would only cost time. hash:net also rejects a prefix length of 0.
    (if v4 { first } else { second })
        .iter()
        .map(|net| if net.prefix_len() == 0 { String::new() } else { format!(" -s {net}") })
        .collect()
}

/// Returns the matches for a protocol and its destination ports.
pub(super) fn packets(traffic: Traffic, v4: bool) -> String {
    match traffic {
        Traffic::Any => String::new(),
        Traffic::Protocol(number) => format!(" -p {number}"),
        Traffic::Icmp => if v4 { " -p icmp" } else { " -p ipv6-icmp" }.to_owned(),
        Traffic::Ports(ports) => format!(" -p {} --dport {}", ports.protocol, port_range(ports.range)),
    }
}

pub(super) fn port_range(range: PortRange) -> String {
    let (first, last) = (range.first(), range.last());
    if first == last { first.to_string() } else { format!("{first}:{last}") }
}

fn allow_rule(rule: &HostRule, source: &str, v4: bool) -> Result<Raw, Unquotable> {
    let packets = packets(rule.traffic, v4);
    let purpose = rule.purpose.as_ref().map_or("no purpose is stated", |purpose| purpose.as_str());
    let comment = if source.contains("--match-set") {
        format!("{purpose} from {}", rule.peers.name)
    } else {
        purpose.to_owned()
    };
    Raw::quoted(
        Format::Iptables,
        &[
            Piece::Word("-A RANCHER-GEN-HOST"),
            Piece::Checked(source),
            Piece::Checked(&packets),
            Piece::Word(" -m comment --comment "),
            Piece::Value(&comment),
            Piece::Word(" -j RETURN"),
        ],
    )
}
