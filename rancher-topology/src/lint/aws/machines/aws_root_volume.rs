//! A root volume size that AWS rejects.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "aws-root-volume",
    severity: Severity::Error,
    summary: "A node's root volume is smaller than its image, or above the EBS size limit.",
    reason: "AWS creates the volume from the operating system image (8 or 10 GiB) and rejects a smaller size. The \
             maximum is 65536 GiB.",
    source: "Amazon EBS User Guide, \"Constraints on the size and configuration of an EBS volume\".",
    bad: on_aws!(
        "\
nodes:
  node:
    count: 3
    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}
    os: debian-13
    engine: docker-29
    groups: nodes
    root-volume: 4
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
    root-volume: 40
"
    ),
    found: Found::Refused,
    ..Lint::DEFAULTS
};
