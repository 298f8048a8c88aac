//! A Docker version that is too old for the rendered Compose files or the operating system.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "engine-too-old",
    severity: Severity::Error,
    summary: "A pool's Docker version is too old for the rendered Compose files or the operating system.",
    reason: "Compose file format 2 is the oldest that can express a topology. It requires Docker 1.10 or later. \
             A system without cgroup v1 requires Docker 20.10 or later.",
    source: "Docker, \"Compose file versions and upgrading\": format 2.0 needs Engine 1.10.0. Release notes of 20.10.",
    bad: "\
nodes:
  node:
    count: 3
    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}
    os: debian-13
    engine: docker-1.9.1
    groups: nodes
",
    good: "\
nodes:
  node:
    count: 3
    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}
    os: debian-13
    engine: docker-29
    groups: nodes
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
