//! An invalid image name.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "image-name",
    severity: Severity::Error,
    summary: "An image name is invalid.",
    reason: "Docker rejects the name without contacting a registry. The path must be lower case, and the tag can have \
             at most 128 characters.",
    source: "distribution/reference, `reference.go`.",
    bad: "\
services:
  worker: {image: Worker:2.1.0, placement: node}
",
    good: "\
services:
  worker: {image: worker:2.1.0, placement: node}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
