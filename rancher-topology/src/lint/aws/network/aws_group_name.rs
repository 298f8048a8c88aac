//! A security group name that AWS reserves.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "aws-group-name",
    severity: Severity::Error,
    summary: "A security group has a name that AWS reserves.",
    reason: "AWS uses the prefix `sg-` for group ids, and every VPC already has a group named `default`.",
    source: "Amazon EC2 API, CreateSecurityGroup.",
    bad: on_aws!(
        "\
nodes:
  node:
    count: 3
    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}
    os: debian-13
    engine: docker-29
    groups: default
security-groups:
  default: {inbound: []}
"
    ),
    good: on_aws!(
        "\
nodes:
  node:
    count: 3
    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}
    os: debian-13
    engine: docker-29
    groups: nodes
security-groups:
  nodes: {inbound: []}
"
    ),
    found: Found::Refused,
    ..Lint::DEFAULTS
};
