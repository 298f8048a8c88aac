//! A pod network or service network that cannot work.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "kubernetes-network",
    severity: Severity::Error,
    summary: "The pod network or the service network overlaps other addresses, or has the wrong size.",
    reason: "Each node routes these ranges to its pods and services, so it cannot reach other hosts in them. The ranges \
             cannot change after the first start.",
    source: "k3s-io/k3s, issues 588 and 4627.",
    bad: with_servers!(
        "\
kubernetes:
  version: v1.35.7+rke2r1
  servers: server
  address: 10.0.1.100
  snapshots: {bucket: example-snapshots}
  pod-network: 10.0.0.0/14
"
    ),
    good: with_servers!(
        "\
kubernetes:
  version: v1.35.7+rke2r1
  servers: server
  address: 10.0.1.100
  snapshots: {bucket: example-snapshots}
  pod-network: 10.44.0.0/14
"
    ),
    found: Found::Refused,
    ..Lint::DEFAULTS
};
