//! Reports a host port that the operating system already uses.

use super::ephemeral_port::node_sockets;
use super::socket::SocketSource;
use crate::diagnostic::{Diagnostic, Edit, MOST_PLACES, Severity};
use crate::document::Provider;
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::{Listener, Publish};
use crate::topology::{NodeId, ServiceId};

pub(super) const LINT: Lint = Lint {
    id: "system-port-taken",
    severity: Severity::Warning,
    summary: "A service uses a host port that a program of the operating system already uses.",
    reason: "On Ubuntu, systemd-resolved listens on 127.0.0.53:53. By default, Docker publishes a port on all \
        addresses of the node. That fails with `address already in use`, and the container does not start. The port \
        is still free on the address of the node's interface. A process in the host network has the same conflict if \
        it listens on all addresses. If it does not, or if the system program is disabled, `allow` this finding.",
    source: "resolved.conf(5), DNSStubListener; bind(2), EADDRINUSE; moby/moby#32545.",
    bad: "\
nodes:
  node: {first-address: {a: 10.0.1.10}, os: ubuntu-24.04, engine: docker-29, groups: nodes}
services:
  names: {image: \"coredns/coredns:1.11.3\", placement: node, publish: [\"53:53/udp\"]}
",
    good: "\
nodes:
  node: {first-address: {a: 10.0.1.10}, os: ubuntu-24.04, engine: docker-29, groups: nodes}
services:
  names: {image: \"coredns/coredns:1.11.3\", placement: node, publish: [\"10.0.1.10:53:53/udp\"]}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let on_aws = *cx.topology.network.provider == Provider::Aws;
    for id in cx.topology.service_ids() {
        let sockets = node_sockets(cx, id);
        let conflict = cx.topology[id].placement.iter().find_map(|node| {
            Listener::of(cx.topology.pool_of(*node).os, on_aws).find_map(|one| {
                let taken = sockets.iter().filter(|socket| one.conflicts(socket.address, socket.ports));
                let taken: Vec<SocketSource> = taken.map(|socket| socket.source).collect();
                (!taken.is_empty()).then_some((*node, one, taken))
            })
        });
        if let Some((node, listener, taken)) = conflict {
            findings.found.extend(finding(cx, id, node, listener, &taken));
        }
    }
}

fn finding(
    cx: &Context<'_>,
    id: ServiceId,
    node: NodeId,
    listener: &Listener,
    taken: &[SocketSource],
) -> Option<Diagnostic> {
    let (first, others) = taken.split_first()?;
    let service = &cx.topology[id];
    let (node, program) = (&cx.topology[node], listener.program);
    // The service can be this very program.
    if service.process().is_some_and(|own| own.unit.eq_ignore_ascii_case(&format!("{program}.service"))) {
        return None;
    }
    let finding = LINT
        .finding(
            format!(
                "`{}` needs port {} of `{}`, which {program} uses",
                service.name, listener.port, node.name
            ),
            first.span(cx),
        )
        .also_up_to(MOST_PLACES, others.iter().map(|source| (source.span(cx), "and here".to_owned())));
    let free = format!("free the port on the node: {}, and `allow` this finding", listener.remedy);
    let on_interface = |source: &SocketSource| match source {
        SocketSource::Publish(_, at) if !source.is_published_by_product(cx.topology) => {
            Some(Publish { address: Some(node.address.into()), ..service.publish[*at] })
        }
        _ => None,
    };
    let is_alone = service.placement.iter().all(|other| cx.topology[*other].address == node.address);
    let published: Option<Vec<Publish>> = taken.iter().map(on_interface).collect();
    Some(match published.filter(|_| is_alone && listener.is_on_loopback()) {
        Some(published) => {
            let edits = taken.iter().zip(&published);
            let edits = edits.map(|(source, publish)| Edit::replace(source.span(cx), publish.to_string()));
            finding
                .why("Docker fails with `address already in use`, and does not start the container")
                .help(format!("publish it on the address of the node: `{}`", published[0]))
                .suggest(edits.collect())
        }
        None => finding.why("the second listener fails with `address already in use`").help(free),
    })
}

#[cfg(test)]
mod tests {
    use crate::validate::complete;

    fn found(os: &str, service: &str) -> usize {
        let text = complete(&format!(
            "nodes:\n  node: {{first-address: {{a: 10.0.1.10}}, os: {os}, engine: docker-29, groups: nodes}}\n\
             services:\n  names: {{image: 'a:1', placement: node, {service}}}\n"
        ));
        let report = crate::validate(&text);
        assert!(report.topology.is_some(), "{:#?}", report.findings);
        report.findings.iter().filter(|finding| finding.id == "system-port-taken").count()
    }

    #[test]
    fn only_addresses_that_the_program_uses_conflict() {
        for (publish, count) in [
            ("53:53", 1),
            ("53:53/udp", 1),
            ("50-60:50-60", 1),
            ("0.0.0.0:53:53", 1),
            ("127.0.0.53:53:53", 1),
            ("127.0.0.1:53:53", 0),
            ("10.0.1.10:53:53", 0),
            ("[::]:53:53", 0),
            ("5353:53", 0),
        ] {
            assert_eq!(found("ubuntu-24.04", &format!("publish: ['{publish}']")), count, "{publish}");
        }
        assert_eq!(found("ubuntu-26.04", "network: host, listen: [53]"), 1);
        assert_eq!(found("ubuntu-26.04", "listen: [53]"), 0);
    }

    #[test]
    fn each_system_uses_its_own_ports() {
        assert_eq!(found("debian-13", "publish: ['53:53/udp']"), 0);
        assert_eq!(found("rocky-9", "publish: ['53:53/udp', '25:25', '111:111']"), 0);
        assert_eq!(found("centos-7", "publish: ['25:25']"), 1);
        assert_eq!(found("centos-7", "publish: ['111:111']"), 0);
    }
}
