//! An invalid name for a secret or an environment variable.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "variable-name",
    severity: Severity::Error,
    summary: "A secret or an environment variable has an invalid name.",
    reason: "A secret is stored as a shell variable in a file on the node. Its name can contain only letters, digits \
             and `_`, and must not start with a digit. Other environment variables can have any name without `=`.",
    source: "POSIX, Base Definitions, section 8.1.",
    bad: "\
services:
  worker: {image: worker:2.1.0, placement: node, environment: {DB_PASSWORD: {secret: db-password}}}
",
    good: "\
services:
  worker: {image: worker:2.1.0, placement: node, environment: {DB_PASSWORD: {secret: DB_PASSWORD}}}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
