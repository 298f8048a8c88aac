//! A host process that lacks the right to bind its port.

use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};

macro_rules! with_port {
    ($port:literal) => {
        concat!(
            "\
services:
  files: {run: /usr/local/bin/files, user: www-data, placement: node, listen: ",
            $port,
            "}
  reader: {run: /usr/local/bin/reader, placement: node, traffic-to: files}
nodes:
  node: {count: 3, first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}, os: other, systemd: 219, engine: none, groups: nodes}
security-groups:
  nodes:
    inbound:
      - {port: ",
            $port,
            "/tcp, from: self, purpose: files}
"
        )
    };
}

pub(super) const LINT: Lint = Lint {
    id: "low-port",
    severity: Severity::Warning,
    summary: "A host process with a `user` listens on a port below 1024, on a node with an old systemd.",
    reason: "Only root, or a process with the capability `CAP_NET_BIND_SERVICE`, can bind such a port. The unit grants \
             that capability, but only since systemd 229. If the executable itself has the capability, allow this finding.",
    source: "capabilities(7); systemd.exec(5), `AmbientCapabilities`.",
    bad: with_port!("80"),
    good: with_port!("8080"),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let topology = cx.topology;
    for service in &topology.services {
        let Some(port) = topology.low_port_without_root(service) else { continue };
        if service.placement.iter().all(|node| topology.pool_of(*node).has_ambient_capabilities()) {
            continue;
        }
        findings.push(
            LINT.finding(format!("`{}` cannot bind port {port}", service.name), service.span)
                .why("its `user` lacks the capability for ports below 1024")
                .help("let it listen on a higher port"),
        );
    }
}
