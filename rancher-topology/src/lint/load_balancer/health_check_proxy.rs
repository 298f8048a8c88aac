//! An HTTP health check on a port that expects a PROXY header.

use super::parts;
use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::ListenerProtocol;

pub(super) const LINT: Lint = Lint {
    id: "health-check-proxy",
    severity: Severity::Error,
    summary: "A health check sends a request to a port that expects a PROXY header first.",
    reason: "The load balancer adds the PROXY header to client connections, but not to its own health checks. The \
             server drops connections without the header, so every check fails and every target is taken out of \
             service.",
    source: "PROXY protocol specification, section 2: a receiver must not guess whether the header is there; \
             komoju/barcelona, pull request 173, and mozilla-services/autopush, issue 788: seen with a Classic Load \
             Balancer.",
    bad: web_on_8080!(
        "\
load-balancers:
  front:
    targets: node
    groups: balancer
    health-check: HTTP:8080/health
    listeners:
      - {listen: 80/tcp, forward: 8080/tcp, proxy-protocol: front-proxy}
"
    ),
    good: "\
load-balancers:
  front:
    targets: node
    groups: balancer
    health-check: HTTP:8081/health
    listeners:
      - {listen: 80/tcp, forward: 8080/tcp, proxy-protocol: front-proxy}
services:
  web: {image: nginx:1.27.2, placement: node, publish: [8080-8081:8080-8081]}
security-groups:
  balancer:
    inbound:
      - {port: 80/tcp, from: internet, purpose: people}
  nodes:
    inbound:
      - {port: 8080-8081/tcp, from: balancer, purpose: requests and health check}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for balancer in parts(cx) {
        let Some(checked) = &balancer.declared.health_check else { continue };
        // A Network Load Balancer and HAProxy also send the header in their health checks.
        if checked.protocol == ListenerProtocol::Tcp
            || balancer.is.kind.is_v2()
            || balancer.is.haproxy.is_some()
        {
            continue;
        }
        let Some(policy) = balancer.policy_on(checked.port) else { continue };
        let message = format!(
            "`{}` sends health checks to port {}, which expects a PROXY header",
            balancer.is.name, checked.port
        );
        findings.push(
            LINT.finding(message, checked.span)
                .here("health checks have no PROXY header")
                .also(policy.span, format!("enables the header on port {}", checked.port))
                .why("the server drops the health check, so every target is marked unhealthy")
                .help("check a port of the same service that expects no PROXY header"),
        );
    }
}
