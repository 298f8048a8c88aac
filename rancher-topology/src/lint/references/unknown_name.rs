//! A reference to an undeclared name.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "unknown-name",
    severity: Severity::Error,
    summary: "A name is used but not declared in the topology.",
    reason: "The intended rule, placement or connection would be missing from all outputs. You would notice only when \
             it is needed.",
    source: "The topology file itself.",
    bad: "\
services:
  worker: {image: worker:2.1.0, placement: nodes}
",
    good: "\
services:
  worker: {image: worker:2.1.0, placement: node}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
