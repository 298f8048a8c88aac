//! A container count that is out of range.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "instance-count",
    severity: Severity::Error,
    summary: "A service has no containers, or the topology has too many.",
    reason: "A topology can have at most two million containers. A tunnel mesh reaches this limit first, because N \
             nodes need N² containers.",
    source: "The limit of this program.",
    bad: "\
services:
  worker: {image: worker:2.1.0, placement: node, scale: 0}
",
    good: "\
services:
  worker: {image: worker:2.1.0, placement: node, scale: 2}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
