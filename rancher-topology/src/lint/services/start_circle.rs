//! Services that wait for each other.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "start-circle",
    severity: Severity::Error,
    summary: "The start order of services has a cycle.",
    reason: "No service in the cycle can start first, so none ever starts. `network-of` also sets an order: a \
             container starts after the owner of its network.",
    source: "systemd.unit(5), `After=`: \"ordering cycle\"; Compose, `depends_on`: \"circular dependency\".",
    bad: "\
services:
  api: {image: api:1.4.2, placement: node, after: worker}
  worker: {image: worker:2.1.0, placement: node, after: api}
",
    good: "\
services:
  api: {image: api:1.4.2, placement: node}
  worker: {image: worker:2.1.0, placement: node, after: api}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
