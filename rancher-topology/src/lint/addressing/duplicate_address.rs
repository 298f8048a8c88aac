//! Two nodes with the same address.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "duplicate-address",
    severity: Severity::Error,
    summary: "Two nodes would have the same address.",
    reason: "Both nodes answer ARP requests for the address, so connections break at random. A pool's addresses count \
             up from `first-address`, so the second pool must start after the last node of the first.",
    source: "RFC 5227, section 1.",
    bad: "\
nodes:
  node:
    count: 3
    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}
    os: debian-13
    engine: docker-29
    groups: nodes
  runner: {first-address: {a: 10.0.1.10}, os: debian-13, engine: docker-29, groups: nodes}
",
    good: "\
nodes:
  node:
    count: 3
    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}
    os: debian-13
    engine: docker-29
    groups: nodes
  runner: {first-address: {a: 10.0.1.20}, os: debian-13, engine: docker-29, groups: nodes}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
