//! A pool with no nodes or too many.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "node-count",
    severity: Severity::Error,
    summary: "A pool has no nodes or too many.",
    reason: "Services cannot run on a pool without nodes. A topology can have at most 100,000 nodes, which is more \
             than any container cluster that is known to work.",
    source: "The limit of this program; Kubernetes, \"Considerations for large clusters\", ends at 5,000 nodes.",
    bad: "\
nodes:
  node:
    count: 0
    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}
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
