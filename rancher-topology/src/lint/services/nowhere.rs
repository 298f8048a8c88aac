//! A service that runs on no node.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "nowhere",
    severity: Severity::Error,
    summary: "A service runs on no node.",
    reason: "No rendered file starts the service, so anything that depends on it keeps waiting.",
    source: "The topology file itself, `placement`.",
    bad: "\
services:
  worker: {image: worker:2.1.0, placement: []}
",
    good: "\
services:
  worker: {image: worker:2.1.0, placement: node}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
