//! Reports a declared port whose protocol needs more packets than the rules allow.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr};

use crate::diagnostic::Severity;
use crate::flow::{Flow, FlowEndpoint, Reason};
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::Protocol;

macro_rules! with_traffic {
    ($entries:literal) => {
        concat!(
            "\
services:
  export: {image: export:1.2.0, placement: node, traffic-to: ",
            $entries,
            "}
endpoints:
  partner: {addresses: 192.0.2.21}
"
        )
    };
}

pub(super) const LINT: Lint = Lint {
    id: "protocol-incomplete",
    severity: Severity::Warning,
    summary: "A protocol needs more than its well-known port, and the rules block the rest.",
    reason: "FTP and SIP agree on further ports for their data, and a TFTP server answers from a new port. The firewalls \
             use no helper that would follow these. DHCP, mDNS and SSDP use broadcasts or multicasts, which Docker does \
             not pass to a published port. A DHCP client also sends from 0.0.0.0.",
    source: "RFC 959 (FTP), RFC 1350 (TFTP), RFC 3261 (SIP), RFC 2131 (DHCP), RFC 6762 (mDNS).",
    bad: with_traffic!("\"partner:21\""),
    good: with_traffic!("[\"partner:21\", \"partner:50000-50100\"]"),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

/// The packets that the rules block.
struct Gap {
    protocol: &'static str,
    why: &'static str,
    help: String,
}

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let mut reported = BTreeSet::new();
    for flow in cx.flows.flows().filter(|flow| flow.reason == Reason::Stated && flow.ports.range.len() == 1) {
        let Some(Gap { protocol, why, help }) = gap(cx, flow) else { continue };
        if flow.stays_on_node() && !is_confined(cx, flow.client) || !reported.insert((flow.span, protocol)) {
            continue;
        }
        let client = flow.external(cx.topology).map_or(flow.client, FlowEndpoint::External).name(cx.topology);
        let message = format!(
            "{protocol} from `{client}` to `{}` needs more than {}",
            flow.server.name(cx.topology),
            flow.ports
        );
        findings.push(LINT.finding(message, flow.span).why(why).help(help));
    }
}

fn gap(cx: &Context<'_>, flow: &Flow) -> Option<Gap> {
    let server = flow.server.name(cx.topology);
    let in_host_network = format!("write `network: host` in `{server}`");
    let has_own_network =
        matches!(flow.server, FlowEndpoint::Service(id) if !cx.topology.is_in_host_network(id));
    let (protocol, why, help) = match (flow.ports.protocol, flow.ports.range.first()) {
        (Protocol::Tcp, 21) if lacks_range(cx, flow, Protocol::Tcp) => (
            "FTP",
            "the login works, and each transfer then opens a connection to another port",
            format!("also declare the server's range of passive ports, as in `{server}:50000-50100`"),
        ),
        (Protocol::Tcp | Protocol::Udp, 5060) if lacks_range(cx, flow, Protocol::Udp) => (
            "SIP",
            "a call is set up, and its audio then uses other ports",
            format!(
                "also declare the range of RTP, as in `{server}:10000-10100/udp`. If this connection has no audio, allow this finding"
            ),
        ),
        (Protocol::Udp, 69) if has_own_network || is_on_nodes(flow.client) => (
            "TFTP",
            "the server answers from a new port, so the answer belongs to no allowed connection",
            "make the server answer from port 69, as dnsmasq does with `--tftp-single-port`, and allow this finding"
                .to_owned(),
        ),
        (Protocol::Udp, 67) if has_own_network && !is_relay(cx, flow.client) => {
            ("DHCP", "Docker passes no broadcast to a published port", in_host_network)
        }
        (Protocol::Udp, 67) if lacks_new_clients(cx, flow) => (
            "DHCP",
            "a client without a lease sends from 0.0.0.0",
            "add `0.0.0.0/32` to the `addresses` of the endpoint".to_owned(),
        ),
        (Protocol::Udp, port @ (1900 | 5353)) if has_own_network && !is_on_nodes(flow.client) => (
            if port == 1900 { "SSDP" } else { "mDNS" },
            "Docker passes no multicast to a published port",
            in_host_network,
        ),
        _ => return None,
    };
    Some(Gap { protocol, why, help })
}

/// Returns whether a firewall filters the connections of a flow's client to its server, and allows no range of ports.
fn lacks_range(cx: &Context<'_>, flow: &Flow, protocol: Protocol) -> bool {
    let is_filtered =
        is_on_nodes(flow.server) || is_confined(cx, flow.client) || cx.topology.enforces_outbound_rules();
    let is_range = |other: &Flow| {
        other.server == flow.server && other.ports.protocol == protocol && other.ports.range.len() > 1
    };
    is_filtered && !cx.flows.from(flow.client).any(is_range)
}

fn lacks_new_clients(cx: &Context<'_>, flow: &Flow) -> bool {
    let has_unspecified = |other: &Flow| match other.client {
        FlowEndpoint::External(id) if other.ports == flow.ports => {
            cx.topology[id].networks().iter().any(|range| range.contains(&IpAddr::V4(Ipv4Addr::UNSPECIFIED)))
        }
        _ => false,
    };
    matches!(flow.client, FlowEndpoint::External(_))
        && !is_relay(cx, flow.client)
        && !cx.flows.to(flow.server).any(has_unspecified)
}

/// A relay of DHCP is a single host, and sends ordinary packets.
fn is_relay(cx: &Context<'_>, client: FlowEndpoint) -> bool {
    let FlowEndpoint::External(id) = client else { return is_on_nodes(client) };
    let is_host =
        |range: &ipnet::IpNet| range.prefix_len() == range.max_prefix_len() && !range.addr().is_unspecified();
    cx.topology[id].networks().iter().all(is_host)
}

fn is_confined(cx: &Context<'_>, client: FlowEndpoint) -> bool {
    matches!(client, FlowEndpoint::Service(id) if cx.topology.confines(id))
}

const fn is_on_nodes(endpoint: FlowEndpoint) -> bool {
    matches!(endpoint, FlowEndpoint::Service(_) | FlowEndpoint::Pool(_))
}

#[cfg(test)]
mod tests {
    use crate::validate;

    #[test]
    fn the_advised_range_of_rtp_is_no_open_memcached() {
        let report = validate(
            "name: phones
nodes: {n: {os: debian-13, engine: docker-29, hosts: {one: 203.0.113.17}}}
endpoints:
  admins: {addresses: 198.51.100.7, traffic-to: 'n:22'}
  callers: {addresses: internet, traffic-to: pbx}
services: {pbx: {image: 'pbx:1.0.0', network: host, listen: [5060/udp, 10000-20000/udp]}}
",
        );
        assert_eq!(report.findings, []);
    }

    #[test]
    fn a_protocol_is_reported_until_its_other_packets_are_declared() {
        let lan = "192.168.7.0/24";
        for (server, addresses, traffic, expected) in [
            ("network: host, listen: [21, 50000-50100]", lan, "'s:21'", "FTP"),
            ("network: host, listen: [21, 50000-50100]", lan, "s", ""),
            ("network: host, listen: 5060/udp", lan, "s", "SIP"),
            ("network: host, listen: [5060/udp, 10000-10100/udp]", lan, "s", ""),
            ("publish: '69:69/udp'", lan, "s", "TFTP"),
            ("network: host, listen: 69/udp", lan, "s", ""),
            ("publish: '67:67/udp'", lan, "s", "DHCP"),
            ("publish: '67:67/udp'", "192.168.7.1", "s", ""),
            ("network: host, listen: 67/udp", lan, "s", "DHCP"),
            ("network: host, listen: 67/udp", "[192.168.7.0/24, 0.0.0.0/32]", "s", ""),
            ("publish: '5353:5353/udp'", lan, "s", "mDNS"),
            ("network: host, listen: 5353/udp", lan, "s", ""),
        ] {
            let report = validate(&format!(
                "name: home
nodes: {{n: {{os: debian-13, engine: docker-29, hosts: {{one: 192.168.7.2}}}}}}
endpoints: {{lan: {{addresses: {addresses}, traffic-to: ['n:22', {traffic}]}}}}
services: {{s: {{image: 's:1.0.0', {server}}}}}
"
            ));
            assert!(report.topology.is_some(), "{:?}", report.findings);
            let own = report.findings.iter().filter(|finding| finding.id == super::LINT.id);
            let protocols: String = own.filter_map(|finding| finding.message.split(' ').next()).collect();
            assert_eq!(protocols, expected, "{server}, {addresses}");
        }
    }
}
