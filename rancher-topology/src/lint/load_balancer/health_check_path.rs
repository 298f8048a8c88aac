//! A load balancer and a service's probe that check different paths on the same port.

use super::parts;
use crate::diagnostic::{Edit, Severity};
use crate::flow::{FlowEndpoint, Reason};
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::HealthTarget;
use crate::topology::{Probe, ServiceId, Topology};

pub(super) const LINT: Lint = Lint {
    id: "health-check-path",
    severity: Severity::Note,
    summary: "A load balancer's health check and the service's own probe use different paths.",
    reason: "The two paths can give different results. The load balancer may then remove a service that passes its own \
             probe, or vice versa. An operator who looks at only one check gets a wrong picture of what users see. If \
             the paths differ on purpose, such as for liveness and readiness, allow this finding.",
    source: "User Guide for Classic Load Balancers, \"Configure health checks\": ping path; Docker documentation, \
             Dockerfile reference, HEALTHCHECK.",
    bad: "\
load-balancers:
  front:
    targets: node
    groups: balancer
    health-check: HTTP:8080/healht
    listeners:
      - {listen: 80/http, forward: 8080/http}
services:
  web: {image: nginx:1.27.2, placement: node, publish: [8080:80], health: {probe: {http: {port: 80, path: /health}}}}
security-groups:
  balancer:
    inbound:
      - {port: 80/tcp, from: internet, purpose: people}
  nodes:
    inbound:
      - {port: 8080/tcp, from: balancer, purpose: requests}
",
    good: "\
load-balancers:
  front:
    targets: node
    groups: balancer
    health-check: HTTP:8080/health
    listeners:
      - {listen: 80/http, forward: 8080/http}
services:
  web: {image: nginx:1.27.2, placement: node, publish: [8080:80], health: {probe: {http: {port: 80, path: /health}}}}
security-groups:
  balancer:
    inbound:
      - {port: 80/tcp, from: internet, purpose: people}
  nodes:
    inbound:
      - {port: 8080/tcp, from: balancer, purpose: requests}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

/// Paths that pass only on members with one role. Source: Patroni, "REST API", health check endpoints.
const SELECTS_ROLE: [&str; 6] = ["/primary", "/master", "/leader", "/read-write", "/replica", "/read-only"];

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for balancer in parts(cx) {
        let Some(checked) =
            balancer.declared.health_check.as_ref().filter(|checked| !checked.path.is_empty())
        else {
            continue;
        };
        let mut services: Vec<ServiceId> = balancer
            .towards(cx, checked.port, Reason::HealthCheck)
            .filter_map(|flow| match flow.server {
                FlowEndpoint::Service(service) => Some(service),
                _ => None,
            })
            .collect();
        services.sort_unstable();
        services.dedup();
        for service in services {
            // The load balancer looks for the active instance, while a standby is healthy too.
            if *cx.topology[service].active_passive || SELECTS_ROLE.contains(&checked.path.as_str()) {
                continue;
            }
            let Some(health) = &cx.topology[service].health else { continue };
            let Probe::Http { port, path, .. } = &health.probe else { continue };
            // A query selects members on purpose, as Vault's `?standbyok=true` does.
            let is_same = path.as_str().split('?').next() == checked.path.split('?').next();
            if *port != inside(cx.topology, service, checked.port) || is_same {
                continue;
            }
            let Some((_, declared)) = cx.document.services.get_index(service.position()) else { continue };
            let name = &cx.topology[service].name;
            let message = format!(
                "`{}` checks `{}` on `{name}`, but the service's own probe checks `{path}`",
                balancer.is.name, checked.path
            );
            let target = HealthTarget { path: path.to_string(), ..checked.value.clone() };
            let finding = LINT
                .finding(message, checked.span)
                .why("the two checks can disagree about the service's health")
                .help(format!(
                    "write `health-check: {target}`, or change the probe's path to `{}`",
                    checked.path
                ))
                .suggest(vec![Edit::replace(checked.span, target.to_string())]);
            let probe = declared.health.as_ref().map(|health| health.span);
            findings.push(match probe {
                Some(span) => finding.also(span, "this probe checks the same port"),
                None => finding,
            });
        }
    }
}

/// Maps a node port to the port in the service's network namespace.
fn inside(topology: &Topology, service: ServiceId, port: u16) -> u16 {
    let publishes = &topology[topology.namespace_service(service)].publish;
    publishes.iter().find_map(|publish| publish.container_port_of(port)).unwrap_or(port)
}

#[cfg(test)]
mod tests {
    use super::LINT;
    use crate::validate::complete;

    #[test]
    fn only_http_checks_of_the_same_port_are_compared() {
        let found = |text: &str| {
            let report = crate::validate(&complete(text));
            assert!(report.topology.is_some(), "{report:#?}");
            report.findings.iter().filter(|finding| finding.id == LINT.id).count()
        };
        assert_eq!(found(LINT.bad), 1);
        assert_eq!(found(&LINT.good.replace("path: /health", "path: '/health?standbyok=true'")), 0);
        assert_eq!(found(&LINT.bad.replace("{port: 80, path", "{port: 81, path")), 0);
        assert_eq!(found(&LINT.bad.replace("HTTP:8080/healht", "TCP:8080")), 0);
    }
}
