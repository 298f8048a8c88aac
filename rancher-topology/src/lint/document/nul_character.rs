//! A NUL character in a value that is passed to a program.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "nul-character",
    severity: Severity::Error,
    summary: "A command, label, variable or key file contains a NUL character.",
    reason: "Arguments and environment variables end at the first NUL character. The rest of the value would be lost, \
             or Docker would reject the container.",
    source: "execve(2).",
    bad: "\
services:
  worker: {image: worker:2.1.0, placement: node, command: [run, \"--name=a\\0b\"]}
",
    good: "\
services:
  worker: {image: worker:2.1.0, placement: node, command: [run, \"--name=ab\"]}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
