//! A key that appears twice in one mapping.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "duplicate-key",
    severity: Severity::Error,
    summary: "A key appears twice in one mapping.",
    reason: "Most YAML parsers silently drop one of the two values, and they do not all drop the same one.",
    source: "YAML 1.2.2, section 3.2.1.3: the keys of a mapping are unique.",
    bad: "\
services:
  worker: {image: worker:2.1.0, placement: node}
  worker: {image: worker:2.2.0, placement: node}
",
    good: "\
services:
  worker: {image: worker:2.2.0, placement: node}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
