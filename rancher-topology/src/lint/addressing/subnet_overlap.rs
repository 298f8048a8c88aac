//! Two overlapping subnets.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "subnet-overlap",
    severity: Severity::Error,
    summary: "Two subnets overlap.",
    reason: "An address in both subnets is routed to only one of them, so hosts in the other are unreachable. AWS \
             rejects the second subnet.",
    source: "RFC 4632, section 5.1; AWS, CreateSubnet: `InvalidSubnet.Conflict`.",
    bad: "\
network:
  name: lab
  cidr: 10.0.0.0/16
  subnets:
    a: {cidr: 10.0.1.0/24, zone: a}
    b: {cidr: 10.0.2.0/24, zone: b}
    c: {cidr: 10.0.3.0/24, zone: c}
    d: {cidr: 10.0.3.128/25, zone: c}
",
    good: "\
network:
  name: lab
  cidr: 10.0.0.0/16
  subnets:
    a: {cidr: 10.0.1.0/24, zone: a}
    b: {cidr: 10.0.2.0/24, zone: b}
    c: {cidr: 10.0.3.0/24, zone: c}
    d: {cidr: 10.0.4.128/25, zone: c}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
