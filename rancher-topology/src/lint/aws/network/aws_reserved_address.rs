//! A node with an address that AWS reserves.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "aws-reserved-address",
    severity: Severity::Error,
    summary: "A node has one of the five addresses that AWS reserves in each subnet.",
    reason: "AWS reserves the first four addresses of a subnet for the network, the router, the DNS server and future \
             use. The last address is the broadcast address. An instance cannot have any of them.",
    source: "Amazon VPC User Guide, \"Subnet CIDR blocks\".",
    bad: on_aws!(
        "\
nodes:
  node:
    count: 3
    first-address: {a: 10.0.1.2, b: 10.0.2.10, c: 10.0.3.10}
    os: debian-13
    engine: docker-29
    groups: nodes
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
"
    ),
    found: Found::Refused,
    ..Lint::DEFAULTS
};
