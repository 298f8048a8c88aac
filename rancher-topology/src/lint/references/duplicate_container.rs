//! Two containers with the same name on one node.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "duplicate-container",
    severity: Severity::Error,
    summary: "Two containers on one node would have the same name.",
    reason: "Docker rejects the second container. With `naming: numbered`, a service's containers are named `NAME_1`, \
             `NAME_2` and so on, which can collide with the name of another service.",
    source: "Docker Engine API, POST /containers/create: 409, \"conflict\".",
    bad: "\
services:
  worker: {image: worker:2.1.0, placement: node, naming: numbered}
  worker_2: {image: relay:1.3.0, placement: node-2}
",
    good: "\
services:
  worker: {image: worker:2.1.0, placement: node, naming: numbered}
  relay: {image: relay:1.3.0, placement: node-2}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
