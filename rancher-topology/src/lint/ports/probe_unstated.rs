//! Reports a health probe of an undeclared port.

use super::socket::{Namespaces, listing};
use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::{Ports, Protocol};
use crate::topology::ServiceId;

pub(super) const LINT: Lint = Lint {
    id: "probe-unstated",
    severity: Severity::Note,
    summary: "A health probe checks a port that is not in `publish`, `expose` or `listen`.",
    reason: "A probe may check an unpublished port. But if the service declares other ports and not this one, the \
        number could be a typo. The probe would then always fail, and the service would always be unhealthy. Adding \
        the port to `listen` confirms it, and makes it known to all other checks.",
    source: "Docker documentation, Dockerfile reference, HEALTHCHECK: the command runs inside the container; EXPOSE: the \
             ports that an image's program listens on.",
    bad: "\
services:
  web:
    image: nginx:1.27.2
    placement: node
    publish: [8080:8080]
    health: {probe: {http: {port: 8800, path: /}}}
    traffic-to: \"web:8080\"
security-groups:
  nodes: {inbound: [{port: 8080/tcp, from: self}]}
",
    good: "\
services:
  web:
    image: nginx:1.27.2
    placement: node
    publish: [8080:8080]
    listen: [8080, 8800]
    health: {probe: {http: {port: 8800, path: /}}}
    traffic-to: \"web:8080\"
security-groups:
  nodes: {inbound: [{port: 8080/tcp, from: self}]}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context, findings: &mut Findings) {
    let topology = cx.topology;
    let namespaces = Namespaces::of(cx);
    for id in topology.service_ids() {
        let Some(health) = &topology[id].health else { continue };
        let Some(port) = health.probe.port() else { continue };
        let namespace = namespaces.of_service(topology, id);
        // `probe-unheard` covers host ports, and namespaces where every service declares its listeners.
        if namespace.known || namespace.listens_on(Protocol::Tcp, port) || is_on_the_nodes_side(cx, id, port)
        {
            continue;
        }
        let exposed = namespace.members.iter().flat_map(|member| &topology[*member].expose);
        let named: Vec<Ports> = exposed.chain(&namespace.listening).copied().collect();
        let own = |ports: &Ports| ports.protocol == Protocol::Tcp && ports.range.contains(port);
        if named.is_empty() || named.iter().any(own) {
            continue;
        }
        let Some((name, written)) = cx.document.services.get_index(id.position()) else { continue };
        let Some(probe) = &written.health else { continue };
        let message = format!("the probe of `{}` checks port {port}, which is not declared", name.value);
        findings.push(
            LINT.finding(message, probe.span)
                .here(format!("declared ports: {}", listing(&named)))
                .why("no `listen` confirms the port; if it has no listener, the service is always unhealthy")
                .help(format!(
                    "probe a declared port, or add {port} to `listen` of the service that uses it"
                )),
        );
    }
}

fn is_on_the_nodes_side(cx: &Context, id: ServiceId, port: u16) -> bool {
    let owner = cx.topology.namespace_service(id);
    let mut tcp = cx.topology[owner].publish.iter().filter(|publish| publish.protocol == Protocol::Tcp);
    tcp.any(|publish| publish.host.contains(port))
}

#[cfg(test)]
mod tests {
    use crate::validate;
    use crate::validate::complete;

    fn finds(service: &str) -> bool {
        let text = format!("services: {{web: {{image: 'a:1', placement: node, {service}}}}}\n");
        let report = validate(&complete(&text));
        assert!(report.topology.is_some(), "{:#?}", report.findings);
        report.findings.iter().any(|finding| finding.id == "probe-unstated")
    }

    #[test]
    fn an_exposed_port_counts_as_declared() {
        assert!(finds("expose: [9000], health: {probe: {tcp: 9090}}"));
        assert!(!finds("expose: [9000, 9090], health: {probe: {tcp: 9090}}"));
        assert!(finds("expose: [9090/udp], health: {probe: {tcp: 9090}}"));
    }

    #[test]
    fn a_service_without_declared_ports_is_not_reported() {
        assert!(!finds("health: {probe: {tcp: 9090}}"));
    }

    #[test]
    fn findings_of_probe_unheard_are_not_repeated() {
        assert!(!finds("publish: ['9090:80'], health: {probe: {tcp: 9090}}"));
        assert!(!finds("publish: ['8080:80'], listen: [80], health: {probe: {tcp: 9090}}"));
    }
}
