//! A reserved word used as a name.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "reserved-name",
    severity: Severity::Error,
    summary: "A reserved word is used as a name.",
    reason: "`internet` means any host, and `self` means the members of a group. Rules and connections could not refer \
             to anything else by these names.",
    source: "The schema of the topology file, `traffic-to` and `from`.",
    bad: "\
services:
  internet: {image: worker:2.1.0, placement: node}
",
    good: "\
services:
  uplink: {image: worker:2.1.0, placement: node}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
