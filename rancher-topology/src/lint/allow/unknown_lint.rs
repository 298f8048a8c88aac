//! An `allow` with an unknown lint id.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(crate) const LINT: Lint = Lint {
    id: "unknown-lint",
    severity: Severity::Error,
    summary: "An `allow` names an unknown lint.",
    reason: "The entry has no effect. The finding that it was meant to silence is still reported, or will be reported \
             under another id. An id with a prefix, such as `company/owner-label`, belongs to another tool and is not checked.",
    source: "The list that `rancher-gen explain` prints.",
    bad: "\
allow: {world-opn: Everybody may use the lab}
",
    good: "",
    found: Found::Afterwards,
    ..Lint::DEFAULTS
};
