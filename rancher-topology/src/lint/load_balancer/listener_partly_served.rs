//! A listener whose port is missing on some healthy targets.

use super::parts;
use crate::diagnostic::Severity;
use crate::flow::Reason;
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "listener-partly-served",
    severity: Severity::Warning,
    summary: "Some targets do not serve a listener's port, and the health check does not notice.",
    reason: "The load balancer distributes connections across all healthy targets. A target that passes the check but \
             does not serve the listener's port refuses its share, so users see random failures. A check on the same \
             port, or on a port served by the same nodes, takes such targets out of service.",
    source: "User Guide for Classic Load Balancers, \"Health checks for the instances\": requests go to every healthy \
             instance.",
    bad: "\
load-balancers:
  front:
    targets: node
    groups: balancer
    health-check: HTTP:8080/health
    listeners:
      - {listen: 80/http, forward: 8080/http}
      - {listen: 443/tcp, forward: 8443/tcp}
services:
  web: {image: nginx:1.27.2, placement: node, publish: [8080:8080]}
  gate: {image: haproxy:3.0.5, placement: [node-1, node-2], publish: [8443:8443]}
security-groups:
  balancer:
    inbound:
      - {port: 80/tcp, from: internet, purpose: people}
      - {port: 443/tcp, from: internet, purpose: people}
  nodes:
    inbound:
      - {port: 8080/tcp, from: balancer, purpose: requests}
      - {port: 8443/tcp, from: balancer, purpose: requests}
",
    good: "\
load-balancers:
  front:
    targets: node
    groups: balancer
    health-check: HTTP:8080/health
    listeners:
      - {listen: 80/http, forward: 8080/http}
      - {listen: 443/tcp, forward: 8443/tcp}
services:
  web: {image: nginx:1.27.2, placement: node, publish: [8080:8080]}
  gate: {image: haproxy:3.0.5, placement: node, publish: [8443:8443]}
security-groups:
  balancer:
    inbound:
      - {port: 80/tcp, from: internet, purpose: people}
      - {port: 443/tcp, from: internet, purpose: people}
  nodes:
    inbound:
      - {port: 8080/tcp, from: balancer, purpose: requests}
      - {port: 8443/tcp, from: balancer, purpose: requests}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for balancer in parts(cx) {
        let checked = balancer.is.health_check.port;
        let healthy = balancer.served_on(cx, checked, Reason::HealthCheck);
        for (position, listener) in balancer.declared.listeners.iter().enumerate() {
            let port = listener.forward.port;
            let reported =
                balancer.declared.listeners.iter().take(position).any(|other| other.forward.port == port);
            if reported {
                continue;
            }
            let served = balancer.served_on(cx, port, Reason::Listener);
            let missing: Vec<_> = healthy.difference(&served).collect();
            let (Some(first), false) = (missing.first(), served.is_empty()) else { continue };
            let name = &cx.topology[**first].name;
            let others = match missing.len() - 1 {
                0 => String::new(),
                others => format!(" and {others} more"),
            };
            let message = format!(
                "{} of {} targets of `{}` do not serve {port}",
                missing.len(),
                balancer.is.targets.len(),
                balancer.is.name
            );
            findings.push(
                LINT.finding(message, listener.forward.span)
                    .here(format!("no service listens on port {port} of `{name}`{others}"))
                    .why(format!(
                        "these nodes pass the health check on port {checked}, so they get connections and refuse them"
                    ))
                    .help(format!("run the service on every target, list only its nodes under `targets`, or \
                                   move the health check to port {port}")),
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::validate::complete;

    #[test]
    fn a_health_check_on_the_forwarded_port_is_not_reported() {
        let text = "\
load-balancers:
  front:
    targets: node
    health-check: TCP:8443
    listeners:
      - {listen: 443/tcp, forward: 8443/tcp}
services:
  gate: {image: haproxy:3.0.5, placement: [node-1, node-2], publish: [8443:8443]}
";
        let report = crate::validate(&complete(text));
        assert!(report.findings.iter().all(|f| f.id != "listener-partly-served"), "{report:#?}");
    }
}
