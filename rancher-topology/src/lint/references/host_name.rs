//! A node whose name cannot be a host name.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "host-name",
    severity: Severity::Error,
    summary: "A node's name is not a valid host name.",
    reason: "The name is used in certificates, in DNS and in the shell prompt. It can have at most 63 letters, digits \
             and hyphens, and must not end with a hyphen.",
    source: "RFC 1123, section 2.1; RFC 952.",
    bad: "\
nodes:
  lab_node:
    count: 3
    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}
    os: debian-13
    engine: docker-29
    groups: nodes
",
    good: "\
nodes:
  lab-node:
    count: 3
    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}
    os: debian-13
    engine: docker-29
    groups: nodes
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
