//! A listener rule with an unusable condition.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "aws-listener-rule",
    severity: Severity::Error,
    summary: "A listener rule has an invalid condition, or never applies.",
    reason: "A rule has one to five patterns, with at most three hosts, three paths and six wildcards. The first \
             matching rule gets the request, so a narrow rule must come before a wider one.",
    source: "User Guide for Application Load Balancers, \"Rule condition types\" and \"Quotas\".",
    bad: on_aws!(
        "\
load-balancers:
  front:
    targets: node
    groups: balancer
    health-check: HTTP:8080/health
    kind: application
    listeners:
      - {listen: 80/http, forward: 8080/http, rules: [{path: api, forward: 8080/http}]}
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
    listeners:
      - {listen: 80/http, forward: 8080/http, rules: [{path: /api/*, forward: 8080/http}]}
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
