//! A missing required key.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "missing-key",
    severity: Severity::Error,
    summary: "A required key is missing.",
    reason: "Some keys have no default. For example, a network needs an address range, and a service needs an image.",
    source: "The schema of the topology file.",
    bad: "\
services:
  worker: {placement: node}
",
    good: "\
services:
  worker: {image: worker:2.1.0, placement: node}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
