//! Reports a host port in the kernel's ephemeral port range.

use super::socket::{Socket, SocketSource, published, stated_listens};
use crate::diagnostic::{MOST_PLACES, Severity};
use crate::document::ProductPort;
use crate::lint::{Context, Findings, Found, Input, Lint};
use crate::product::named_or_recognised;
use crate::scalar::{PortRange, Publish};
use crate::topology::ServiceId;

/// The default of `net.ipv4.ip_local_port_range`. Before Linux 4.2 it ended at 61000.
const EPHEMERAL: (u16, u16) = (32768, 60999);

/// The usual port of WireGuard, which clients expect. Outgoing UDP sockets are short-lived, so a collision is unlikely.
const WIREGUARD: &str = "51820/udp";

pub(super) const LINT: Lint = Lint {
    id: "ephemeral-port",
    severity: Severity::Warning,
    summary: "A service uses a host port in the kernel's ephemeral port range.",
    reason: "Every outgoing connection of a node gets a source port from 32768 to 60999. If a connection holds the \
        port when the service starts, the service fails with `address already in use`. The failure is rare and hard \
        to reproduce. For the same reason, Kubernetes keeps its node ports just below this range, at 30000 to 32767. \
        The lint skips the standard ports of known products. With `takes-over`, it also skips a host port that equals \
        its container port.",
    source: "Linux, Documentation/networking/ip-sysctl.rst: ip_local_port_range, ip_local_reserved_ports.",
    bad: "\
security-groups:
  nodes: {inbound: [{port: 50000/tcp, from: 203.0.113.0/24}]}
services:
  web: {image: nginx:1.27.2, placement: node, publish: [\"50000:80\"]}
",
    good: "\
security-groups:
  nodes: {inbound: [{port: 30080/tcp, from: 203.0.113.0/24}]}
services:
  web: {image: nginx:1.27.2, placement: node, publish: [\"30080:80\"]}
",
    found: Found::Whole(check),
    inputs: &[Input::Cluster, Input::Connections],
    ..Lint::DEFAULTS
};

fn check(cx: &Context, findings: &mut Findings) {
    let Ok(range) = PortRange::new(EPHEMERAL.0, EPHEMERAL.1) else { return };
    for id in cx.topology.service_ids() {
        let mut inside = node_sockets(cx, id);
        inside.retain(|socket| socket.ports.range.overlaps(range) && !is_usual(cx, id, socket));
        let Some((first, more)) = inside.split_first() else { continue };
        let name = &cx.topology[id].name;
        let ports = first.ports;
        let verb = if matches!(first.source, SocketSource::Publish(..)) { "publishes" } else { "listens on" };
        let finding = LINT
            .finding(
                format!("`{name}` {verb} {ports}, which an outgoing connection may already be using"),
                first.source.span(cx),
            )
            .why(format!(
                "the kernel picks source ports for outgoing connections from {} to {}",
                EPHEMERAL.0, EPHEMERAL.1
            ))
            .help(format!(
                "use a port below {}, or reserve it on each node: `sysctl net.ipv4.ip_local_reserved_ports={}`",
                EPHEMERAL.0, ports.range
            ));
        let places = more.iter().map(|socket| (socket.source.span(cx), format!("and {}", socket.ports)));
        findings.push(finding.also_up_to(MOST_PLACES, places));
    }
}

/// Returns whether clients expect this port, so that the user cannot choose another one.
fn is_usual(cx: &Context, id: ServiceId, socket: &Socket) -> bool {
    let of_product = named_or_recognised(cx.topology, id).into_iter().flat_map(|own| &own.ports);
    // The author of the image has chosen the port in the container.
    let is_unmapped = |own: &Publish| own.host == socket.ports.range && own.host == own.container;
    socket.ports.to_string() == WIREGUARD
        || of_product.filter_map(ProductPort::ports).any(|own| own == socket.ports)
        || cx.is_taken_over(id) && cx.topology[id].publish.iter().any(is_unmapped)
}

/// Returns the sockets that a service binds in the host network.
pub(super) fn node_sockets(cx: &Context, id: ServiceId) -> Vec<Socket> {
    let topology = cx.topology;
    let on_the_host = topology.is_in_host_network(id);
    let listens = stated_listens(cx, id).filter(|_| on_the_host);
    listens.chain(published(topology, id)).collect()
}

#[cfg(test)]
mod tests {
    use crate::validate;
    use crate::validate::complete;

    fn found(service: &str) -> usize {
        let report = validate(&complete(&format!(
            "services: {{web: {{image: 'a:1', placement: node, {service}}}}}\n"
        )));
        assert!(report.topology.is_some(), "{:#?}", report.findings);
        report.findings.iter().filter(|finding| finding.id == "ephemeral-port").count()
    }

    #[test]
    fn the_range_is_the_kernel_default() {
        for (port, count) in [("32767", 0), ("32768", 1), ("60999", 1), ("61000", 0)] {
            assert_eq!(found(&format!("publish: ['{port}:80']")), count, "{port}");
        }
        assert_eq!([found("publish: ['51820:51820/udp']"), found("publish: ['51820:80']")], [0, 1]);
        assert_eq!(found("publish: ['32000-33000:2000-3000']"), 1);
        assert_eq!(found("publish: ['40000:80', '40001:81/udp']"), 1, "one finding for a service");
    }

    #[test]
    fn container_ports_are_not_reported() {
        assert_eq!(found("publish: ['80:50000']"), 0);
        assert_eq!(found("listen: [50000]"), 0);
        assert_eq!(found("network: host, listen: [50000]"), 1);
    }
}
