//! An unknown key.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "unknown-key",
    severity: Severity::Error,
    summary: "The topology file has an unknown key.",
    reason: "The value of a misspelt key would be ignored, and every output would use the default instead.",
    source: "The schema of the topology file.",
    bad: "\
services:
  worker: {image: worker:2.1.0, placement: node, restrat: on-failure}
",
    good: "\
services:
  worker: {image: worker:2.1.0, placement: node, restart: on-failure}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
