//! Containers or their settings on a pool without an engine.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "no-engine",
    severity: Severity::Error,
    summary: "A pool with `engine: none` has containers, or settings for them.",
    reason: "Such a pool gets no Docker and no compose files, so it can run only host processes.",
    source: "The schema of the topology file.",
    bad: "\
nodes:
  node:
    count: 3
    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}
    os: debian-13
    engine: none
    groups: nodes
services:
  worker: {image: worker:2.1.0, placement: node}
",
    good: "\
nodes:
  node:
    count: 3
    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}
    os: debian-13
    engine: docker-29
    groups: nodes
services:
  worker: {image: worker:2.1.0, placement: node}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
