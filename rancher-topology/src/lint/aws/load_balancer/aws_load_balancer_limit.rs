//! A load balancer beyond a limit of AWS.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "aws-load-balancer-limit",
    severity: Severity::Error,
    summary: "An application or network load balancer exceeds a limit of AWS.",
    reason: "A load balancer has at most 50 listeners, 100 rules, 100 target groups and 25 extra certificates. An \
             application load balancer has at most 1,000 targets, and a network load balancer 500. Draining takes \
             at most an hour. The idle timeout is 1 to 4,000 seconds, or 60 to 6,000 for a network load balancer.",
    source: "User Guides for Application and Network Load Balancers, \"Quotas\".",
    bad: on_aws!(
        "\
load-balancers:
  front:
    targets: node
    groups: balancer
    health-check: HTTP:8080/health
    kind: application
    drain-timeout: 7200s
    listeners:
      - {listen: 80/http, forward: 8080/http}
services:
  web: {image: nginx:1.27.2, placement: node, publish: [8080:8080]}
security-groups:
  balancer: {inbound: [{port: 80/tcp, from: internet, purpose: people}]}
  nodes: {inbound: [{port: 8080/tcp, from: balancer, purpose: requests}]}
"
    ),
    good: on_aws!(
        "\
load-balancers:
  front:
    targets: node
    groups: balancer
    health-check: HTTP:8080/health
    kind: application
    drain-timeout: 30s
    listeners:
      - {listen: 80/http, forward: 8080/http}
services:
  web: {image: nginx:1.27.2, placement: node, publish: [8080:8080]}
security-groups:
  balancer: {inbound: [{port: 80/tcp, from: internet, purpose: people}]}
  nodes: {inbound: [{port: 8080/tcp, from: balancer, purpose: requests}]}
"
    ),
    found: Found::Refused,
    ..Lint::DEFAULTS
};
