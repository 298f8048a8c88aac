//! A load balancer name that AWS rejects.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "aws-load-balancer-name",
    severity: Severity::Error,
    summary: "A load balancer's name is not valid on AWS.",
    reason: "The name can have at most 32 letters, digits and hyphens. It must not start with `internal-` or end with \
             a hyphen.",
    source: "Elastic Load Balancing API, CreateLoadBalancer.",
    bad: on_aws!(
        "\
load-balancers:
  internal-front:
    targets: node
    groups: front
    health-check: TCP:80
    listeners:
      - {listen: 80/tcp, forward: 80/tcp}
services:
  web: {image: nginx:1.27.2, placement: node, publish: [80:80]}
security-groups:
  nodes: {inbound: [{port: 80/tcp, from: front, purpose: web}]}
  front: {inbound: [{port: 80/tcp, from: 203.0.113.0/24, purpose: administrators}]}
"
    ),
    good: on_aws!(
        "\
load-balancers:
  front:
    targets: node
    groups: front
    health-check: TCP:80
    listeners:
      - {listen: 80/tcp, forward: 80/tcp}
services:
  web: {image: nginx:1.27.2, placement: node, publish: [80:80]}
security-groups:
  nodes: {inbound: [{port: 80/tcp, from: front, purpose: web}]}
  front: {inbound: [{port: 80/tcp, from: 203.0.113.0/24, purpose: administrators}]}
"
    ),
    found: Found::Refused,
    ..Lint::DEFAULTS
};
