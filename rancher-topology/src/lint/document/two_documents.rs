//! A second document in one file.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "two-documents",
    severity: Severity::Error,
    summary: "The file contains a second YAML document.",
    reason: "A file describes one topology. The second document would be silently ignored and missing from all \
             outputs.",
    source: "YAML 1.2.2, section 9.2, \"Streams\".",
    bad: "\
name: example
---
title: The same cluster, continued
",
    good: "\
name: example
title: The same cluster, continued
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
