//! A database version that RDS does not offer.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "aws-database-version",
    severity: Severity::Error,
    summary: "A database would be created with a version that RDS does not offer.",
    reason: "RDS no longer creates databases with a version past its end of support. A MariaDB or MySQL release line \
             needs two numbers, such as `10.11`.",
    source: "Amazon RDS User Guide, \"Supported MariaDB versions\" and \"Supported MySQL versions\".",
    bad: on_aws!(
        "\
databases:
  store: {engine: mariadb-10.11, port: 3306, groups: store, standby: true, max-connections: 200, character-set: utf8mb4, create-as: mariadb-10.0}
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
  store: {engine: mariadb-10.11, port: 3306, groups: store, standby: true, max-connections: 200, character-set: utf8mb4, create-as: mariadb-10.11}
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
