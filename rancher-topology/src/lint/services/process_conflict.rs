//! Host processes that share a unit or a file.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "process-conflict",
    severity: Severity::Error,
    summary: "Two host processes on a node have the same unit or the same file.",
    reason: "Host processes share the node's systemd and its file system. One would replace the settings of the other.",
    source: "systemd.unit(5).",
    bad: "\
services:
  worker: {unit: worker, placement: node}
  mailer: {unit: worker, placement: node}
",
    good: "\
services:
  worker: {unit: worker, placement: node}
  mailer: {unit: mailer, placement: node}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
