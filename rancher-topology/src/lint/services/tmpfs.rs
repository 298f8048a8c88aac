//! An invalid `tmpfs` path.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "tmpfs",
    severity: Severity::Error,
    summary: "A `tmpfs` entry is not a valid path in the container.",
    reason: "Docker needs an absolute path to mount a tmpfs.",
    source: "docker run, `--tmpfs`.",
    bad: "\
services:
  worker: {image: worker:2.1.0, placement: node, tmpfs: run}
",
    good: "\
services:
  worker: {image: worker:2.1.0, placement: node, tmpfs: /run}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
