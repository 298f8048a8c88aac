//! An interface name that the kernel rejects.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "interface-name",
    severity: Severity::Error,
    summary: "An interface name is too long.",
    reason: "The kernel allows at most 15 characters. A rule with a longer name is rejected, so the firewall does not \
             load.",
    source: "netdevice(7), `IFNAMSIZ`.",
    bad: "\
nodes:
  node:
    count: 3
    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}
    os: debian-13
    engine: docker-29
    groups: nodes
    interfaces: management-uplink-0
",
    good: "\
nodes:
  node:
    count: 3
    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}
    os: debian-13
    engine: docker-29
    groups: nodes
    interfaces: management0
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
