//! Invalid YAML.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "yaml-syntax",
    severity: Severity::Error,
    summary: "The file is not valid YAML.",
    reason: "Common causes are an unquoted string that contains `: ` or ` #`, indentation with a tab, and an unclosed \
             bracket. YAML parsers reject such input or disagree about it, so no part of the file is read.",
    source: "YAML 1.2.2, chapters 6 to 8.",
    bad: "\
title: Lab: the first floor
",
    good: "\
title: \"Lab: the first floor\"
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
