//! `observed-on` without `scale`.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "observed-without-scale",
    severity: Severity::Error,
    summary: "A service has `observed-on` but no `scale`.",
    reason: "Without `scale`, every node runs one container, so a scheduler has no nodes to choose. Either add `scale` \
             or remove `observed-on`.",
    source: "The topology file itself.",
    bad: "\
services:
  worker: {image: worker:2.1.0, placement: node, observed-on: [1, 2]}
",
    good: "\
services:
  worker: {image: worker:2.1.0, placement: node, scale: 2, observed-on: [1, 2]}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
