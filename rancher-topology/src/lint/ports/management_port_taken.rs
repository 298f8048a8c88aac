//! Reports a service that uses the port of the node's SSH server.

use super::ephemeral_port::node_sockets;
use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::Protocol;

pub(super) const LINT: Lint = Lint {
    id: "management-port-taken",
    severity: Severity::Warning,
    summary: "A service uses host port 22/tcp, where the node's SSH server listens.",
    reason: "The node's SSH server already holds the port, so the container does not start. If the container starts \
        first after a reboot, you cannot log in to repair the node. SSH clients that know the node's host key then \
        warn of an attack.",
    source: "RFC 4253, section 4.1; sshd_config(5), Port and ListenAddress; bind(2), EADDRINUSE.",
    bad: "\
security-groups:
  nodes: {inbound: [{port: 22/tcp, from: 203.0.113.0/24}]}
services:
  git: {image: example/git:1.22.3, placement: node, publish: [\"22:2222\"]}
",
    good: "\
security-groups:
  nodes: {inbound: [{port: 2222/tcp, from: 203.0.113.0/24}]}
services:
  git: {image: example/git:1.22.3, placement: node, publish: [\"2222:2222\"]}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context, findings: &mut Findings) {
    for id in cx.topology.service_ids() {
        let taken = node_sockets(cx, id)
            .into_iter()
            .filter(|own| own.ports.protocol == Protocol::Tcp)
            .find_map(|socket| {
                let mut ports =
                    cx.topology[id].placement.iter().map(|node| *cx.topology.pool_of(*node).ssh_port);
                Some((socket, ports.find(|port| socket.ports.range.contains(*port))?))
            });
        let Some((socket, port)) = taken else { continue };
        findings.push(
            LINT.finding(
                format!(
                    "`{}` uses host port {port}, where the node's SSH server \
                    listens",
                    cx.topology[id].name
                ),
                socket.source.span(cx),
            )
            .why(format!(
                "the {} or the SSH server fails to start; without SSH you cannot log in to repair the node",
                cx.topology[id].noun(1)
            ))
            .help(
                "use another host port; or move the SSH server, and write its port in `ssh-port` of the pool",
            ),
        );
    }
}

#[cfg(test)]
mod tests {
    use crate::validate;
    use crate::validate::complete;

    #[test]
    fn only_tcp_host_ports_are_reported() {
        let found = |service: &str| {
            let text = format!("services: {{git: {{image: 'a:1', placement: node, {service}}}}}\n");
            let report = validate(&complete(&text));
            assert!(report.topology.is_some(), "{:#?}", report.findings);
            report.findings.iter().filter(|finding| finding.id == "management-port-taken").count()
        };
        assert_eq!(found("publish: ['20-30:20-30']"), 1);
        assert_eq!(found("publish: ['127.0.0.1:22:22']"), 1);
        assert_eq!(found("network: host, listen: [22]"), 1);
        assert_eq!(found("publish: ['22:22/udp']"), 0);
        assert_eq!(found("publish: ['2222:22']"), 0);
        assert_eq!(found("listen: [22]"), 0);
    }
}
