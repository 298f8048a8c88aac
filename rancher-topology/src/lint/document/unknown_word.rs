//! A value that is not one of its key's choices.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "unknown-word",
    severity: Severity::Error,
    summary: "A value is not one of the choices for its key.",
    reason: "Some keys accept only a fixed set of values. Any other value has no meaning and does not fall back to a \
             default.",
    source: "The schema of the topology file.",
    bad: "\
services:
  worker: {image: worker:2.1.0, placement: node, restart: allways}
",
    good: "\
services:
  worker: {image: worker:2.1.0, placement: node, restart: always}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
