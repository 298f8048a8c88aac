//! A chain of `network-of` references.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "namespace-chain",
    severity: Severity::Error,
    summary: "`network-of` names a service that does not own a network namespace.",
    reason: "The container that owns the namespace publishes the ports, and its restart disconnects all containers \
             that share it. An indirect reference hides which container that is.",
    source: "docker run, `--network container:NAME`.",
    bad: "\
services:
  web: {image: nginx:1.27.2, placement: node}
  meter: {image: meter:0.9.1, placement: node, network-of: web}
  probe: {image: probe:3.0.1, placement: node, network-of: meter}
",
    good: "\
services:
  web: {image: nginx:1.27.2, placement: node}
  meter: {image: meter:0.9.1, placement: node, network-of: web}
  probe: {image: probe:3.0.1, placement: node, network-of: web}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
