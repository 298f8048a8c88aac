//! A health check on a port that no target serves.

use super::{health_check_ssh, parts};
use crate::diagnostic::Severity;
use crate::flow::Reason;
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "health-check-unanswered",
    severity: Severity::Error,
    summary: "A health check uses a port that no target serves.",
    reason: "Every target is marked unhealthy and taken out of service. The load balancer then forwards no traffic, \
             although the services behind it work.",
    source: "User Guide for Classic Load Balancers, \"Health checks for the instances\": `OutOfService`.",
    bad: web_on_8080!(
        "\
load-balancers:
  front:
    targets: node
    groups: balancer
    health-check: HTTP:8081/health
    listeners:
      - {listen: 80/http, forward: 8080/http}
"
    ),
    good: web_on_8080!(
        "\
load-balancers:
  front:
    targets: node
    groups: balancer
    health-check: HTTP:8080/health
    listeners:
      - {listen: 80/http, forward: 8080/http}
"
    ),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for balancer in parts(cx) {
        let Some(checked) = &balancer.declared.health_check else { continue };
        // `listener-unserved` reports the port if a listener also forwards to it.
        let forwarded =
            balancer.declared.listeners.iter().any(|listener| listener.forward.port == checked.port);
        if forwarded
            || health_check_ssh::asks_ssh(checked)
            || !balancer.leads_nowhere(cx, checked.port, Reason::HealthCheck)
        {
            continue;
        }
        let message = format!(
            "`{}` sends health checks to port {}, which no target serves",
            balancer.is.name, checked.port
        );
        findings.push(
            LINT.finding(message, checked.span)
                .here(format!(
                    "no service listens on port {} of {}",
                    checked.port,
                    balancer.targets_in_words()
                ))
                .why("every target is marked unhealthy and gets no traffic")
                .help(format!("check a port that the targets serve, or publish {} on them", checked.port)),
        );
    }
}
