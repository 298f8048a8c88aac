//! Reports packets to a multicast group that its members never get.

use std::collections::BTreeSet;
use std::net::IpAddr;

use ipnet::IpNet;
use itertools::Itertools as _;

use super::audience::Audience;
use super::gaps::covers;
use super::mentions::{Mention, mentions};
use super::servers::entry;
use crate::diagnostic::{Diagnostic, Edit, Severity, Span};
use crate::document::Provider;
use crate::fix::word;
use crate::flow::FlowEndpoint;
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::{PortRange, Ports, Protocol};
use crate::topology::{External, ServiceId, Topology};

macro_rules! with_traffic {
    ($entries:literal) => {
        concat!(
            "\
endpoints:
  discovery: {addresses: 230.0.0.4, ports: 23688/udp}
nodes:
  node: {count: 3, first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}, os: debian-13, engine: docker-29}
security-groups: {}
services:
  grid: {image: grid:1.2.0, placement: node, network: host, listen: 23688/udp, traffic-to: ",
            $entries,
            "}\n"
        )
    };
}

pub(super) const LINT: Lint = Lint {
    id: "multicast-dropped",
    severity: Severity::Warning,
    summary: "A service sends to a multicast or broadcast address, and the packets do not arrive.",
    reason: "An endpoint describes where packets go, and opens no port on the nodes that listen there. So each listener \
             needs its own entry in the sender's `traffic-to`. Such packets do not leave a container's own network, and \
             a VPC of AWS does not carry them at all. Routers drop the broadcasts for another subnet.",
    source: "RFC 1112, \"Host Extensions for IP Multicasting\"; RFC 2644, for routers; Amazon VPC, \"Multicast on transit gateways\".",
    bad: with_traffic!("discovery"),
    good: with_traffic!("[discovery, \"grid:23688/udp\"]"),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

/// The packets of one service to one group.
struct Multicast {
    sender: ServiceId,
    group: String,
    audience: Audience,
    /// `None` if a setting has only the address.
    ports: Option<Ports>,
    span: Span,
}

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let topology = cx.topology;
    let mut declared = Vec::new();
    for id in topology.external_ids() {
        let External { name, addresses, .. } = &topology[id];
        for flow in cx.flows.to(FlowEndpoint::External(id)) {
            let FlowEndpoint::Service(sender) = flow.client else { continue };
            let of_range = |range: &IpNet| Audience::of(topology, range.network(), flow.ports.protocol);
            let Some(audience) = addresses.iter().find_map(of_range) else { continue };
            declared.extend(addresses.iter().map(|range| (sender, range)));
            let (group, ports) = (name.to_string(), Some(flow.ports));
            findings
                .found
                .extend(finding(cx, &Multicast { sender, group, audience, ports, span: flow.span }));
        }
    }
    for sender in topology.service_ids() {
        let mut reported = BTreeSet::new();
        for mention in mentions(cx, sender) {
            let Some(audience) = audience_of(topology, mention) else { continue };
            let Ok(address) = mention.address.host.parse::<IpAddr>() else { continue };
            if declared.iter().any(|(id, range)| *id == sender && range.contains(&address)) {
                continue;
            }
            let range = mention.address.port.and_then(|port| PortRange::single(port).ok());
            let ports = range.map(|range| Ports { protocol: Protocol::Udp, range });
            let multicast =
                Multicast { sender, group: address.to_string(), audience, ports, span: mention.span };
            if let Some(finding) = finding(cx, &multicast)
                && reported.insert(address)
            {
                findings.push(mention.locate(finding));
            }
        }
    }
}

/// Returns the receivers of a setting's address, if the service sends to many hosts there.
fn audience_of(topology: &Topology, mention: &Mention<'_>) -> Option<Audience> {
    let audience = Audience::of_setting(topology, &mention.address)?;
    let Some(text) = mention.file.and_then(|file| file.text.as_deref()) else { return Some(audience) };
    // In a file, any number can follow a netmask.
    let is_netmask = matches!(audience, Audience::OwnLink) && mention.address.is_bare;
    (!is_netmask && !is_turned_off(text, mention.address.line)).then_some(audience)
}

/// Returns whether the indented section around a line is disabled. Hazelcast's file keeps its group when multicast is off.
fn is_turned_off(text: &str, line: usize) -> bool {
    let lines: Vec<&str> = text.lines().collect();
    let (before, from_line) = lines.split_at((line - 1).min(lines.len()));
    let depth = |line: &str| line.find(|c: char| !c.is_whitespace()).unwrap_or(usize::MAX);
    let is_inside = |line: &&&str| from_line.first().is_some_and(|own| depth(line) >= depth(own));
    // XML has the switch in the line that opens the section.
    let mut section =
        before.iter().rev().take_while_inclusive(is_inside).chain(from_line.iter().take_while(is_inside));
    section.any(|line| line.contains("enabled: false") || line.contains("enabled=\"false\""))
}

fn finding(
    cx: &Context<'_>,
    &Multicast { sender, ref group, audience, ports, span }: &Multicast,
) -> Option<Diagnostic> {
    let topology = cx.topology;
    let name = &topology[sender].name;
    let kind = if matches!(audience, Audience::Group) { "multicast" } else { "broadcast" };
    let finding = LINT.finding(format!("the {kind} packets of `{name}` to `{group}` do not arrive"), span);
    let otherwise = match audience {
        Audience::Group => format!("list the members instead, with `${{{{ members {name} }}}}`"),
        Audience::Subnet(subnet) if topology.network.is_derived() => {
            format!("state the subnets in `network`, if {subnet} is not one of them")
        }
        _ => "send to each receiver's own address".to_owned(),
    };
    if *topology.network.provider == Provider::Aws {
        return Some(finding.why("a VPC carries no multicast and no broadcast").help(otherwise));
    }
    if let Audience::Subnet(subnet) = audience
        && topology[sender].placement.iter().any(|node| !subnet.contains(&topology[*node].machine_address))
    {
        let help = format!("place `{name}` only on nodes in {subnet}, or {otherwise}");
        return Some(finding.why("routers drop the broadcasts for another subnet").help(help));
    }
    if !topology.is_in_host_network(sender) {
        return Some(
            finding
                .why("they stay in the container's own network")
                .help(format!("write `network: host`, or {otherwise}")),
        );
    }
    let ports = ports?;
    let is_elsewhere = |listener: ServiceId| {
        !topology[listener].placement.iter().chain(&topology[sender].placement).all_equal()
    };
    let is_declared = |listener| {
        cx.flows
            .from(FlowEndpoint::Service(sender))
            .any(|own| own.server == FlowEndpoint::Service(listener) && covers(own.ports, ports))
    };
    let listeners =
        topology.service_ids().filter(|id| topology[*id].listen.iter().any(|own| covers(*own, ports)));
    let listener = listeners
        .filter(|id| is_elsewhere(*id))
        .find(|id| !topology.is_in_host_network(*id) || !is_declared(*id))?;
    let listener_name = &topology[listener].name;
    if !topology.is_in_host_network(listener) {
        let help = format!("write `network: host` in `{listener_name}`, or {otherwise}");
        return Some(finding.why("Docker passes no multicast to a published port").help(help));
    }
    let entry = entry(listener_name, ports);
    Some(
        finding
            .why(format!("the firewalls of `{listener_name}` have no rule for the senders"))
            .help(format!("add `{entry}` to `traffic-to` of `{name}`"))
            .suggest(vec![Edit::append(None, ["services", name, "traffic-to"], [word(&entry)])]),
    )
}
