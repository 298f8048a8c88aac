//! A value with the wrong type or format.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "wrong-value",
    severity: Severity::Error,
    summary: "A value has the wrong type or format for its key.",
    reason: "For example, a port range must be ascending and cannot exceed 65535, an address has four numbers, and a \
             count is an integer. This program does not guess the meaning of other values.",
    source: "The schema of the topology file; RFC 6335, section 6, for ports.",
    bad: "\
services:
  worker: {image: worker:2.1.0, placement: node, scale: many}
",
    good: "\
services:
  worker: {image: worker:2.1.0, placement: node, scale: 3}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
