//! An invalid instance type.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "aws-instance-type",
    severity: Severity::Error,
    summary: "The instance type of a node or database is not valid on AWS.",
    reason: "An instance type consists of a family and a size, such as `m5.large`. Database types start with `db.`. \
             Any other value makes `terraform apply` fail.",
    source: "Amazon EC2 Instance Types, \"Naming conventions\"; Amazon RDS API, CreateDBInstance, \
             `DBInstanceClass`.",
    bad: on_aws!(
        "\
nodes:
  node:
    count: 3
    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}
    os: debian-13
    engine: docker-29
    groups: nodes
    instance-type: large
"
    ),
    good: on_aws!(
        "\
nodes:
  node:
    count: 3
    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}
    os: debian-13
    engine: docker-29
    groups: nodes
    instance-type: m5.large
"
    ),
    found: Found::Refused,
    ..Lint::DEFAULTS
};
