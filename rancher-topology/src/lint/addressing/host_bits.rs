//! A CIDR block with host bits set.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "host-bits",
    severity: Severity::Error,
    summary: "A CIDR block has host bits set.",
    reason: "`10.0.1.5/24` looks like a single host, but some programs read it as `10.0.1.0/24`. Others, including \
             AWS, reject it.",
    source: "RFC 4632, section 3.1; AWS, CreateSubnet: `InvalidSubnet.Range`.",
    bad: "\
network:
  name: lab
  cidr: 10.0.0.0/16
  subnets:
    a: {cidr: 10.0.1.5/24, zone: a}
    b: {cidr: 10.0.2.0/24, zone: b}
    c: {cidr: 10.0.3.0/24, zone: c}
",
    good: "\
network:
  name: lab
  cidr: 10.0.0.0/16
  subnets:
    a: {cidr: 10.0.1.0/24, zone: a}
    b: {cidr: 10.0.2.0/24, zone: b}
    c: {cidr: 10.0.3.0/24, zone: c}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
