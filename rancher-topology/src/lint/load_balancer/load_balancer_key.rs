//! A key that does not fit its load balancer or listener.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "load-balancer-key",
    severity: Severity::Error,
    summary: "A key has no effect on this load balancer or listener.",
    reason: "Each kind of load balancer has its own settings. Without `kind`, a load balancer is a classic one, \
             which has no redirects, rules or target groups.",
    source: "Elastic Load Balancing API, CreateListener and CreateTargetGroup.",
    bad: web_on_8080!(
        "\
load-balancers:
  front:
    targets: node
    groups: balancer
    health-check: HTTP:8080/health
    drain-timeout: 30s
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
    found: Found::Refused,
    ..Lint::DEFAULTS
};
