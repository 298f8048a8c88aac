//! Reports TLS termination that Rancher cannot detect.

use super::Cluster;
use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::ListenerProtocol;

pub(super) const LINT: Lint = Lint {
    id: "rancher-1-http-links",
    severity: Severity::Warning,
    summary: "The load balancer terminates TLS, and Rancher cannot detect that clients use HTTPS.",
    reason: "An SSL listener does not add `X-Forwarded-Proto`, and Rancher's built-in load balancer sets that header \
        only on ports 443 and 444. The server therefore assumes plain HTTP. The links that it generates for the web \
        UI, agents and its own workers begin with `http://`.",
    source: "rancher/rancher#4697; rancher/cattle, `haproxy.cfg.ftl`.",
    bad: example!(
        "load-balancers:\n",
        "  front:\n",
        "    targets: node\n",
        "    groups: balancer\n",
        "    health-check: HTTP:80/ping\n",
        "    listeners:\n",
        "      - {listen: 80/tcp, forward: 81/tcp, proxy-protocol: client-address}\n",
        "      - {listen: 443/ssl, forward: 81/tcp, proxy-protocol: client-address, certificate: rancher}\n",
        "security-groups:\n",
        "  balancer:\n",
        "    inbound:\n",
        "      - {port: 80/tcp, from: 203.0.113.0/24}\n",
        "      - {port: 443/tcp, from: 203.0.113.0/24}\n",
        "  nodes:\n",
        "    inbound:\n",
        "      - {port: 80-81/tcp, from: balancer}\n",
        "  database:\n",
        "    inbound: [{port: 3306/tcp, from: nodes}]\n",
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
    for (written, listener) in cluster.listeners() {
        let ends_here = listener.listen.protocol == ListenerProtocol::Ssl
            && listener.forward.protocol == ListenerProtocol::Tcp;
        if ends_here && [ports.http, ports.proxy_http].contains(&listener.forward.port) {
            findings.push(
                LINT.finding(
                    format!("clients of {} get `http://` links", listener.listen),
                    written.forward.span,
                )
                .also(written.listen.span, "TLS is terminated here")
                .why("the server cannot detect that its clients use HTTPS")
                .help(format!(
                    "pass TLS through: `{}/tcp` to `{}/tcp` with `proxy-protocol`; or re-encrypt: forward to `{}/ssl`",
                    listener.listen.port, ports.proxy_https, ports.https
                )),
            );
        }
    }
}
