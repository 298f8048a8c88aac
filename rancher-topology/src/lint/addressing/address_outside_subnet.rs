//! A node whose address is not in its subnet.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "address-outside-subnet",
    severity: Severity::Error,
    summary: "A node's address is outside its subnet.",
    reason: "The node cannot reach its gateway or any other host, because they are not on its link. A pool's addresses \
             count up from `first-address`, so a pool can also outgrow its subnet.",
    source: "RFC 1122, section 3.3.1.1; AWS, RunInstances: `InvalidParameterValue`, \"Address does not fall within \
             the subnet's address range\".",
    bad: "\
nodes:
  node:
    count: 3
    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.4.10}
    os: debian-13
    engine: docker-29
    groups: nodes
",
    good: "\
nodes:
  node:
    count: 3
    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}
    os: debian-13
    engine: docker-29
    groups: nodes
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
