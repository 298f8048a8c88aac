//! Parts of a Kubernetes cluster that do not fit together.

use crate::diagnostic::Severity;
use crate::lint::{Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "kubernetes-cluster",
    severity: Severity::Error,
    summary: "The parts of a Kubernetes cluster do not fit together.",
    reason: "The pools, the load balancers and the keys under `kubernetes` describe one cluster. Its listeners and \
             health checks are derived, and some keys work with only one distribution.",
    source: "docs.rke2.io, \"High Availability\"; docs.k3s.io, \"Cluster Datastore\".",
    bad: with_servers!(
        "\
kubernetes:
  version: v1.35.7+k3s1
  server-config: {secrets-encryption: true}
  servers: server
  address: 10.0.1.100
  snapshots: {bucket: example-snapshots}
"
    ),
    good: with_servers!(
        "\
kubernetes:
  version: v1.35.7+rke2r1
  servers: server
  address: 10.0.1.100
  snapshots: {bucket: example-snapshots}
"
    ),
    found: Found::Refused,
    ..Lint::DEFAULTS
};
