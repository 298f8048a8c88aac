//! An `allow` that silences nothing.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(crate) const LINT: Lint = Lint {
    id: "unused-allow",
    severity: Severity::Warning,
    summary: "An `allow` silences nothing.",
    reason: "The problem has been fixed, or is now elsewhere in the file. If the entry stays, it will hide the next \
             finding of this kind before anyone reviews it.",
    source: "The validation run itself: the lint checked this location and found nothing.",
    bad: "\
allow: {unused-allow: The monitoring is not part of this topology}
",
    good: "",
    found: Found::Afterwards,
    ..Lint::DEFAULTS
};
