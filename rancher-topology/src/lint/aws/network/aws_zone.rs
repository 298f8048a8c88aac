//! A subnet without a valid availability zone.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "aws-zone",
    severity: Severity::Error,
    summary: "A subnet has no valid AWS availability zone.",
    reason: "An AWS subnet is in exactly one availability zone. The zone determines which nodes fail together and \
             which region the cluster is in.",
    source: "Amazon EC2 User Guide, \"Regions and Zones\".",
    bad: "\
network:
  name: lab
  provider: aws
  cidr: 10.0.0.0/16
  subnets:
    a: {cidr: 10.0.1.0/24, zone: eu-west-1a}
    b: {cidr: 10.0.2.0/24, zone: eu-west-1b}
    c: {cidr: 10.0.3.0/24, zone: rack-3}
",
    good: on_aws!(
        "\
"
    ),
    found: Found::Refused,
    ..Lint::DEFAULTS
};
