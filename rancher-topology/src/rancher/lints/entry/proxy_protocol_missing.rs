//! Reports a missing PROXY header.

use super::{Cluster, reads_requests};
use crate::diagnostic::{Edit, Severity};
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "rancher-1-proxy-protocol-missing",
    severity: Severity::Error,
    summary: "A listener sends no PROXY header to a port that requires one.",
    reason: "Rancher's built-in load balancer drops connections to port 81 or 444 that do not begin with a PROXY \
        header. No client can connect through this listener: `curl` prints \"Empty reply from server\".",
    source: "rancher/cattle, `haproxy.cfg.ftl` (`accept-proxy`); rancher/rancher#4738.",
    bad: example!(
        "load-balancers:\n",
        "  front:\n",
        "    targets: node\n",
        "    groups: balancer\n",
        "    health-check: HTTP:80/ping\n",
        "    listeners:\n",
        "      - {listen: 80/tcp, forward: 81/tcp}\n",
        "      - {listen: 443/tcp, forward: 444/tcp, proxy-protocol: client-address}\n",
    ),
    good: example!(
        "load-balancers:\n",
        "  front:\n",
        "    targets: node\n",
        "    groups: balancer\n",
        "    health-check: HTTP:80/ping\n",
        "    listeners:\n",
        "      - {listen: 80/tcp, forward: 81/tcp, proxy-protocol: client-address}\n",
        "      - {listen: 443/tcp, forward: 444/tcp, proxy-protocol: client-address}\n",
    ),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let Some(cluster) = Cluster::of(cx) else { return };
    let ports = cluster.ports();
    for (_, written, balancer) in cluster.balancers() {
        for (written, listener) in written.listeners.iter().zip(&balancer.listeners) {
            let port = listener.forward.port;
            if !ports.expects_proxy_header(port)
                || reads_requests(listener.forward.protocol)
                || Cluster::has_proxy_header(&balancer.listeners, port)
            {
                continue;
            }
            let policy = format!("{}-proxy", balancer.name);
            let plain = if port == ports.proxy_http { ports.http } else { ports.https };
            findings.push(
                LINT.finding(
                    format!("port {port} requires a PROXY header, but `{}` does not send one", balancer.name),
                    written.forward.span,
                )
                .why("a connection without the header is dropped")
                .help(format!("add `proxy-protocol: {policy}`, or forward to {plain}, which needs no header"))
                .suggest(vec![Edit::set(Some(written.span), ["proxy-protocol"], policy)]),
            );
        }
    }
}
