//! A PROXY header where none is expected.

use super::{Cluster, with_spare_rules};
use crate::diagnostic::{Edit, Severity};
use crate::lint::load_balancer::{missing_rules, rules_from};
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::ListenerPort;

pub(super) const LINT: Lint = Lint {
    id: "rancher-1-proxy-protocol-unexpected",
    severity: Severity::Error,
    summary: "A listener sends a PROXY header to a port that does not expect one.",
    reason: "Only ports 81 and 444 expect the header. Other ports read it as the start of a request or TLS handshake, \
        and reject it. Port 80 answers `400 Bad request`, and port 443 closes the connection.",
    source: "rancher/rancher, `server/artifacts/compose/docker-compose.yml` \
             (`io.rancher.loadbalancer.proxy-protocol.ports`); rancher/cattle, `haproxy.cfg.ftl`.",
    bad: example!(
        "load-balancers:\n",
        "  front:\n",
        "    targets: node\n",
        "    groups: balancer\n",
        "    health-check: HTTP:80/ping\n",
        "    listeners:\n",
        "      - {listen: 80/tcp, forward: 81/tcp, proxy-protocol: client-address}\n",
        "      - {listen: 443/tcp, forward: 443/tcp, proxy-protocol: client-address}\n",
        "security-groups:\n",
        "  balancer:\n",
        "    inbound:\n",
        "      - {port: 80/tcp, from: 203.0.113.0/24}\n",
        "      - {port: 443/tcp, from: 203.0.113.0/24}\n",
        "  nodes:\n",
        "    inbound:\n",
        "      - {port: 80-81/tcp, from: balancer}\n",
        "      - {port: 443/tcp, from: balancer}\n",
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
    instead_of: &["unused-rule", "health-check-proxy"],
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let Some(cluster) = Cluster::of(cx) else { return };
    let ports = cluster.ports();
    for (_, stated, balancer) in cluster.balancers() {
        for (written, listener) in stated.listeners.iter().zip(&balancer.listeners) {
            let port = listener.forward.port;
            let Some(policy) = &written.proxy_protocol else { continue };
            let meant = match port {
                port if port == ports.http => Some(ports.proxy_http),
                port if port == ports.https => Some(ports.proxy_https),
                port if port == ports.swarm => None,
                _ => continue,
            };
            let finding = LINT
                .finding(format!("port {port} does not expect a PROXY header"), policy.span)
                .also(written.forward.span, "the header would be read as the beginning of a request")
                .why(format!("only ports {} and {} expect the header", ports.proxy_http, ports.proxy_https));
            let asked = stated.health_check.as_ref().filter(|asked| asked.port == port);
            let finding = match asked {
                Some(asked) => finding.also(asked.span, "the health check uses this port without the header"),
                None => finding,
            };
            findings.push(match meant {
                Some(meant) => {
                    let forward = ListenerPort { port: meant, ..written.forward.value };
                    let needs = stated.listeners.iter().filter(|other| other.forward.port == port).count();
                    let spare = if needs == 1 && asked.is_none() {
                        rules_from(cx, balancer, port)
                    } else {
                        Vec::new()
                    };
                    let finding =
                        finding.help(format!("forward to {meant}, which expects the header")).suggest(
                            missing_rules(cx, balancer, meant)
                                .into_iter()
                                .chain([Edit::replace(written.forward.span, forward.to_string())])
                                .chain(spare.into_iter().map(|span| Edit::Remove { span }))
                                .collect(),
                        );
                    with_spare_rules(cx, finding, balancer, meant)
                }
                None => finding.help("remove `proxy-protocol`"),
            });
        }
    }
}
