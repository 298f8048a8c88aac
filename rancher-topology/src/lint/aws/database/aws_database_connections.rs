//! A connection limit that RDS rejects.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "aws-database-connections",
    severity: Severity::Error,
    summary: "A database's connection limit is outside the range that RDS accepts.",
    reason: "`max_connections` must be between 10 and 100000. RDS rejects a parameter group with any other value.",
    source: "Amazon RDS User Guide, \"Parameters for MariaDB\" and \"Quotas and constraints for Amazon RDS\".",
    bad: on_aws!(
        "\
databases:
  store: {engine: mariadb-10.11, port: 3306, groups: store, standby: true, max-connections: 100001, character-set: utf8mb4}
services:
  api: {image: api:1.4.2, placement: node, traffic-to: store}
security-groups:
  nodes: {inbound: []}
  store: {inbound: [{port: 3306/tcp, from: nodes, purpose: database}], outbound: []}
"
    ),
    good: on_aws!(
        "\
databases:
  store: {engine: mariadb-10.11, port: 3306, groups: store, standby: true, max-connections: 200, character-set: utf8mb4}
services:
  api: {image: api:1.4.2, placement: node, traffic-to: store}
security-groups:
  nodes: {inbound: []}
  store: {inbound: [{port: 3306/tcp, from: nodes, purpose: database}], outbound: []}
"
    ),
    found: Found::Refused,
    ..Lint::DEFAULTS
};
