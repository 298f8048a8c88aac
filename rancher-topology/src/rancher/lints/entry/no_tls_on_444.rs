//! Reports TLS traffic to port 444 of v1.0.1, which expects plain HTTP.

use super::{Arrives, Cluster, reads_requests};
use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "rancher-1-no-tls-on-444",
    severity: Severity::Error,
    summary: "A listener sends TLS to port 444, which expects plain HTTP in v1.0.1.",
    reason: "In v1.0.1, the label that lists the TLS ports contains only 443. Port 444 expects a PROXY header \
        followed by plain HTTP, and answers a TLS handshake with `400 Bad request`. Port 444 supports TLS from \
        v1.0.2.",
    source: "rancher/rancher, `server/artifacts/compose/docker-compose.yml`, label `ssl.ports`, v1.0.1 against \
             v1.0.2; rancher/rancher#4697.",
    bad: example!(
        "services:\n",
        "  rancher-ha: {image: \"rancher/server:v1.0.1\", placement: node, network: host, traffic-to: db}\n",
        "  load-balancer:\n",
        "    image: rancher/agent-instance:v0.8.1\n",
        "    placement: node\n",
        "    publish: [80-81:80-81, 443-444:443-444]\n",
    ),
    good: example!(
        "services:\n",
        "  rancher-ha: {image: \"rancher/server:v1.0.2\", placement: node, network: host, traffic-to: db}\n",
        "  load-balancer:\n",
        "    image: rancher/agent-instance:v0.8.1\n",
        "    placement: node\n",
        "    publish: [80-81:80-81, 443-444:443-444]\n",
    ),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let Some(cluster) = Cluster::of(cx) else { return };
    let Some(manager) = cluster.manager() else { return };
    let plain = |release: crate::rancher::Release| {
        release.has_cluster_manager() && !release.speaks_tls_behind_proxy_header()
    };
    if !cluster.release().is_some_and(plain) {
        return;
    }
    let port = cluster.ports().proxy_https;
    for (written, listener) in cluster.listeners() {
        if listener.forward.port == port
            && !reads_requests(listener.listen.protocol)
            && matches!(cluster.arrives(listener), Arrives::Tls | Arrives::TlsInTls)
        {
            findings.push(
                LINT.finding(
                    format!("port {port} does not support TLS in this release"),
                    written.forward.span,
                )
                .also(manager.written.image.span, "the first release with a cluster manager")
                .why("v1.0.1 expects a PROXY header followed by plain HTTP on this port")
                .help("run v1.0.2 or later, up to `rancher/server:v1.1.4`"),
            );
        }
    }
}
