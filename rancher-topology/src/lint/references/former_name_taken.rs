//! A former name that is still in use.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "former-name-taken",
    severity: Severity::Error,
    summary: "A name in `renamed-from` is still in use, or two resources claim it.",
    reason: "`renamed-from` becomes a `moved` block. Terraform refuses a move from a resource that still exists, and two moves \
             from one resource. To use a name again, apply the rename first and then remove `renamed-from`.",
    source: "Terraform's errors \"Moved object still exists\" and \"Ambiguous move statements\".",
    bad: "\
databases:
  orders: {engine: mysql-8.4, port: 3306, standby: true, renamed-from: store}
  store: {engine: mysql-8.4, port: 3306, standby: true}
",
    good: "\
databases:
  orders: {engine: mysql-8.4, port: 3306, standby: true, renamed-from: store}
  stock: {engine: mysql-8.4, port: 3306, standby: true}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
