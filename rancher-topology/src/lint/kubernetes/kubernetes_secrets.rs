//! A K3s that stores its secrets in plain text.

use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::Distribution;

const KEY: &str = "secrets-encryption";

pub(super) const LINT: Lint = Lint {
    id: "kubernetes-secrets",
    severity: Severity::Error,
    summary: "K3s stores the secrets of Kubernetes in plain text.",
    reason: "Unlike RKE2, K3s does not encrypt secrets by default, so anyone with a snapshot or a dump of the datastore \
             can read them. The setting cannot be a default, because a running cluster needs K3s's own procedure for it.",
    source: "docs.k3s.io, \"Secrets Encryption\" and \"k3s secrets-encrypt\".",
    bad: with_servers!(
        "k3s",
        "\
kubernetes:
  version: v1.35.7+k3s1
  servers: server
  address: 10.0.1.100
  snapshots: {bucket: example-snapshots}
"
    ),
    good: with_servers!(
        "k3s",
        "\
kubernetes:
  version: v1.35.7+k3s1
  servers: server
  address: 10.0.1.100
  snapshots: {bucket: example-snapshots}
  server-config: {secrets-encryption: true}
"
    ),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let Some(cluster) = &cx.topology.kubernetes else { return };
    if cluster.distribution == Distribution::K3s && cluster.server_config.iter().all(|(key, _)| key != KEY) {
        findings.push(
            LINT.finding("the secrets of K3s would be stored in plain text", cluster.span)
                .why("each snapshot then has them in readable form")
                .help(format!(
                    "for a new cluster, write `server-config: {{{KEY}: true}}`. For a running one, write `false` until you \
                     have followed `k3s secrets-encrypt`"
                )),
        );
    }
}
