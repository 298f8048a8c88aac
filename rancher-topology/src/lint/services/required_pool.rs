//! A pool listed under `requires`.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "required-pool",
    severity: Severity::Error,
    summary: "A service requires a pool of nodes.",
    reason: "A container already depends on its own node. `requires` can name a service, a database or a load \
             balancer.",
    source: "The topology file itself, `requires`.",
    bad: "\
services:
  worker: {image: worker:2.1.0, placement: node, requires: node}
",
    good: "\
services:
  worker: {image: worker:2.1.0, placement: node, requires: store}
  store: {image: store:4.0.2, placement: node}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
