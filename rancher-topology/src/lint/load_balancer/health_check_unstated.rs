//! A load balancer without a declared health check.

use super::parts;
use crate::diagnostic::Severity;
use crate::document::LoadBalancerKind;
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "health-check-unstated",
    severity: Severity::Warning,
    summary: "A load balancer declares no health check.",
    reason: "The default check only opens a connection to the first listener's target port. Docker accepts that \
             connection even if the container no longer responds, so a failed target keeps getting requests. If the \
             port expects a PROXY header, each check also causes an error in the server's log.",
    source: "AWS, Elastic Load Balancing (2012-06-01), HealthCheck: TCP is the default, and only opens a connection; \
             roadrunner2/mod-proxy-protocol, issue 3: the log of a port that expects a header.",
    bad: web_on_8080!(
        "\
load-balancers:
  front:
    targets: node
    groups: balancer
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
    for balancer in parts(cx).filter(|balancer| balancer.declared.health_check.is_none()) {
        let port = balancer.is.health_check.port;
        let is_v2 = balancer.is.kind.is_v2();
        // The default check of an Application Load Balancer is a request.
        if !balancer.is.health_check.path.is_empty() {
            continue;
        }
        let place =
            balancer.declared.listeners.first().filter(|_| is_v2).map_or(balancer.is.span, |own| own.span);
        let proxy = !is_v2 && balancer.is.haproxy.is_none() && balancer.policy_on(port).is_some();
        let why = if proxy {
            "the port accepts connections even if the service is down, and checks without a PROXY header fill \
             the service's log"
        } else {
            "the port accepts connections even if the service is down, so a failed target keeps getting traffic"
        };
        let other = if proxy { ", on a port that expects no PROXY header" } else { "" };
        // The targets of a Network Load Balancer may not speak HTTP.
        let help = if *balancer.is.kind == LoadBalancerKind::Network {
            format!(
                "write `health-check: TCP:{port}` to keep this check, or name the service's health endpoint"
            )
        } else {
            format!(
                "write `health-check: HTTP:PORT/PATH`, with a path that responds when the service is healthy{other}"
            )
        };
        findings.push(
            LINT.finding(format!("`{}` declares no health check", balancer.is.name), place)
                .here(format!("the default check only opens a connection to port {port}"))
                .why(why)
                .help(help),
        );
    }
}
