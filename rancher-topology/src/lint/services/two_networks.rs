//! A service in networks that exclude each other.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "two-networks",
    severity: Severity::Error,
    summary: "A service combines networks that exclude each other, such as the host network and a second one.",
    reason: "A container has only one network namespace. If it shares the namespace of the node or of another \
             container, it cannot have an additional interface.",
    source: "Docker, \"container sharing network namespace or host network cannot be connected to other networks\" \
             (daemon/container_operations.go).",
    bad: "\
services:
  worker: {image: worker:2.1.0, placement: node, network: [host, bridge]}
",
    good: "\
services:
  worker: {image: worker:2.1.0, placement: node, network: host}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
