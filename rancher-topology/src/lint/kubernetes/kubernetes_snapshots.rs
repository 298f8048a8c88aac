//! A cluster whose snapshots stay on its servers.

use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "kubernetes-snapshots",
    severity: Severity::Error,
    summary: "The snapshots of etcd exist only on the servers.",
    reason: "Each server keeps its snapshots on its own disk. If all servers are lost, nothing is left to restore.",
    source: "docs.rke2.io, \"Backup and Restore\".",
    bad: with_servers!(
        "\
kubernetes:
  version: v1.35.7+rke2r1
  servers: server
  address: 10.0.1.100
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
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let Some(cluster) = &cx.topology.kubernetes else { return };
    if cluster.snapshots.as_ref().is_some_and(|own| own.bucket.is_none()) {
        findings.push(
            LINT.finding("the snapshots of etcd exist only on the servers", cluster.span)
                .help("write `snapshots: {bucket: NAME}`, or allow this if you copy them yourself"),
        );
    }
}
