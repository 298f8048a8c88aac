//! Reports packets to a multicast group that its members never get.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr};

use ipnet::IpNet;
use itertools::Itertools as _;

use super::gaps::covers;
use super::mentions::{Mention, mentions};
use super::servers::{entry, is_broadcast};
use crate::diagnostic::{Diagnostic, Edit, Severity, Span};
use crate::document::Provider;
use crate::fix::word;
use crate::flow::FlowEndpoint;
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::{PortRange, Ports, Protocol};
use crate::topology::{ServiceId, Topology};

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
             a VPC of AWS does not carry them at all.",
    source: "RFC 1112, \"Host Extensions for IP Multicasting\"; Amazon VPC, \"Multicast on transit gateways\".",
    bad: with_traffic!("discovery"),
    good: with_traffic!("[discovery, \"grid:23688/udp\"]"),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

/// The packets of one service to one group.
struct Multicast {
    sender: ServiceId,
    group: String,
    /// `None` if a setting has only the address.
    ports: Option<Ports>,
    span: Span,
}

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let topology = cx.topology;
    let mut declared = Vec::new();
    let is_group = |range: &IpNet| match range.network() {
        IpAddr::V4(first) => first.is_multicast() || is_broadcast(topology, first),
        IpAddr::V6(first) => first.is_multicast(),
    };
    for group in topology.external_ids().filter(|id| topology[*id].addresses.iter().any(is_group)) {
        for flow in cx.flows.to(FlowEndpoint::External(group)) {
            let FlowEndpoint::Service(sender) = flow.client else { continue };
            declared.extend(topology[group].addresses.iter().map(|range| (sender, range)));
            let group = topology[group].name.to_string();
            findings
                .found
                .extend(finding(cx, &Multicast { sender, group, ports: Some(flow.ports), span: flow.span }));
        }
    }
    for sender in topology.service_ids() {
        let mut reported = BTreeSet::new();
        for mention in mentions(cx, sender) {
            let Some(group) = group_of(topology, mention) else { continue };
            if declared.iter().any(|(id, range)| *id == sender && range.contains(&IpAddr::V4(group))) {
                continue;
            }
            let range = mention.address.port.and_then(|port| PortRange::single(port).ok());
            let ports = range.map(|range| Ports { protocol: Protocol::Udp, range });
            let multicast = Multicast { sender, group: group.to_string(), ports, span: mention.span };
            if let Some(finding) = finding(cx, &multicast)
                && reported.insert(group)
            {
                findings.push(mention.locate(finding));
            }
        }
    }
}

/// Returns the multicast or broadcast address in a setting, if the service sends to it.
fn group_of(topology: &Topology, mention: &Mention<'_>) -> Option<Ipv4Addr> {
    let address: Ipv4Addr = mention.address.host.parse().ok()?;
    // Without a port, it is a netmask, or describes a network.
    let has_port = !mention.address.is_bare || mention.file.is_none() && mention.address.port.is_some();
    let is_group = address.is_multicast() || has_port && is_broadcast(topology, address);
    (is_group && !is_turned_off(mention)).then_some(address)
}

/// Hazelcast's file keeps its group when multicast is off. The switch is in the same short section.
fn is_turned_off(mention: &Mention<'_>) -> bool {
    let text = mention.file.and_then(|file| file.text.as_deref()).unwrap_or_default();
    let mut section =
        text.lines().take(mention.address.line + 2).skip(mention.address.line.saturating_sub(3));
    section.any(|line| line.contains("enabled: false") || line.contains("enabled=\"false\""))
}

fn finding(
    cx: &Context<'_>,
    &Multicast { sender, ref group, ports, span }: &Multicast,
) -> Option<Diagnostic> {
    let topology = cx.topology;
    let name = &topology[sender].name;
    let finding = LINT.finding(format!("the multicast packets of `{name}` to `{group}` do not arrive"), span);
    let unicast = format!("list the members instead, with `${{{{ members {name} }}}}`");
    if *topology.network.provider == Provider::Aws {
        return Some(finding.why("a VPC carries no multicast and no broadcast").help(unicast));
    }
    if !topology.is_in_host_network(sender) {
        return Some(
            finding
                .why("they stay in the container's own network")
                .help(format!("write `network: host`, or {unicast}")),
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
        let help = format!("write `network: host` in `{listener_name}`, or {unicast}");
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
