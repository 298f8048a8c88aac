//! A name that is declared twice.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "duplicate-name",
    severity: Severity::Error,
    summary: "A name that must be unique is declared twice.",
    reason: "`traffic-to` refers to services, roles, databases and load balancers by name, so a shared name would be \
             ambiguous. A pool may have the same name as a service: `traffic-to: web:80` means the service, and \
             `traffic-to: pool:web:22` means the pool.",
    source: "The topology file itself.",
    bad: "\
services:
  store: {image: worker:2.1.0, placement: node}
databases:
  store: {engine: mysql-8.4, port: 3306, standby: true}
",
    good: "\
services:
  worker: {image: worker:2.1.0, placement: node}
databases:
  store: {engine: mysql-8.4, port: 3306, standby: true}
",
    found: Found::Refused,
    ..Lint::DEFAULTS
};
