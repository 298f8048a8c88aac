//! A health probe to a port that nothing listens on.

use super::socket::{Namespace, Namespaces, SocketSource, listing};
use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint, edit};
use crate::scalar::Protocol;
use crate::topology::ServiceId;

pub(super) const LINT: Lint = Lint {
    id: "probe-unheard",
    severity: Severity::Warning,
    summary: "A health probe checks a port that has no listener in its network namespace.",
    reason: "The probe runs inside the container. Without a listener it always fails, so the service is always \
        unhealthy. The service is then restarted repeatedly or removed from load balancing, or the alarm is disabled \
        and the next real outage goes unnoticed. A common cause is a probe of the host port instead of the container \
        port.",
    source: "Docker documentation, Dockerfile reference, HEALTHCHECK: the command runs inside the container.",
    bad: "\
services:
  web:
    image: nginx:1.27.2
    placement: node
    listen: [80]
    health: {probe: {http: {port: 8080, path: /}}}
  peer: {image: busybox:1.36.1, placement: node, network-of: web, listen: [], traffic-to: \"web:80\"}
",
    good: "\
services:
  web:
    image: nginx:1.27.2
    placement: node
    listen: [80]
    health: {probe: {http: {port: 80, path: /}}}
  peer: {image: busybox:1.36.1, placement: node, network-of: web, listen: [], traffic-to: \"web:80\"}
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
        if namespace.listens_on(Protocol::Tcp, port) {
            continue;
        }
        let inside = node_side(cx, id, port);
        if inside.is_some() || (namespace.known && !namespace.members.is_empty()) {
            findings.push(finding(cx, id, port, namespace, inside));
        }
    }
}

/// Finds the `publish` entry with the host port `port` in a service's namespace. Also returns its container port.
fn node_side(cx: &Context, id: ServiceId, port: u16) -> Option<(SocketSource, u16)> {
    let owner = cx.topology.namespace_service(id);
    let publishes = cx.topology[owner].publish.iter().enumerate();
    let mut tcp = publishes.filter(|(_, publish)| publish.protocol == Protocol::Tcp);
    tcp.find_map(|(at, publish)| {
        let inside = publish.container_port_of(port)?;
        Some((SocketSource::Publish(owner, at), inside))
    })
}

fn finding(
    cx: &Context,
    id: ServiceId,
    port: u16,
    namespace: &Namespace,
    inside: Option<(SocketSource, u16)>,
) -> crate::diagnostic::Diagnostic {
    let service = &cx.topology[id];
    let written =
        cx.document.services.get_index(id.position()).and_then(|(_, written)| written.health.as_ref());
    let finding = LINT
        .finding(
            format!("the probe of `{}` checks port {port}, which has no listener", service.name),
            written.map_or(service.span, |health| health.span),
        )
        .why(if service.is_container() {
            "the probe runs inside the container and can never succeed"
        } else {
            "the probe can never succeed"
        });
    if let Some((publish, inside)) = inside {
        finding
            .also(publish.span(cx), format!("{port} is the host port; the container port is {inside}"))
            .help(format!("probe port {inside}"))
            .suggest(vec![edit::probe_port(service, inside)])
    } else {
        let finding = finding.help(format!(
            "the {} listens on {}; probe an open port, or add {port} to `listen` of the service that uses it",
            service.noun(1),
            listing(&namespace.listening)
        ));
        match namespace.listening.as_slice() {
            [one] if one.protocol == Protocol::Tcp && one.range.len() == 1 => {
                finding.suggest(vec![edit::probe_port(service, one.range.first())])
            }
            _ => finding,
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::validate;
    use crate::validate::complete;

    fn helps(services: &str) -> Vec<String> {
        let report = validate(&complete(services));
        assert!(report.topology.is_some(), "{:#?}", report.findings);
        let all = report.findings.into_iter().filter(|finding| finding.id == "probe-unheard");
        all.filter_map(|finding| finding.help).collect()
    }

    #[test]
    fn a_probe_of_the_host_port_is_reported() {
        let web = |port: u16| {
            helps(&format!(
                "services: {{web: {{image: 'a:1', placement: node, publish: ['8080-8081:80-81'], \
                 health: {{probe: {{tcp: {port}}}}}}}}}\n"
            ))
        };
        assert_eq!(web(8081), ["probe port 81"]);
        assert_eq!(web(81), Vec::<String>::new());
        // Without `listen`, the service may have more listeners.
        assert_eq!(web(9090), Vec::<String>::new());
    }

    #[test]
    fn another_container_in_the_namespace_can_answer() {
        let text = "services:
  pause: {image: 'a:1', placement: node, listen: [], health: {probe: {tcp: 8080}}}
  app: {image: 'a:1', placement: node, network-of: pause, listen: [PORT]}
";
        assert_eq!(helps(&text.replace("PORT", "8080")), Vec::<String>::new());
        assert_eq!(helps(&text.replace("PORT", "8080/udp")).len(), 1);
    }

    #[test]
    fn published_ports_apply_to_the_whole_namespace() {
        let text = "services:
  pause: {image: 'a:1', placement: node, publish: ['18080:8080']}
  app: {image: 'a:1', placement: node, network-of: pause, health: {probe: {tcp: 18080}}}
";
        assert_eq!(helps(text), ["probe port 8080"]);
    }

    #[test]
    fn in_the_hosts_network_a_published_port_answers() {
        let text = "services:
  agent: {image: 'a:1', placement: node, network: host, listen: [], health: {probe: {tcp: PORT}}}
  app: {image: 'a:1', placement: node, publish: ['18080:8080']}
";
        assert_eq!(helps(&text.replace("PORT", "18080")), Vec::<String>::new());
        assert_eq!(helps(&text.replace("PORT", "8080")).len(), 1);
    }
}
