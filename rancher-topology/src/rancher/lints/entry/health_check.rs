//! Reports a health check that does not test Rancher itself.

use super::{Cluster, edits_of_check, reads_requests, with_spare_rules};
use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "rancher-1-health-check",
    severity: Severity::Warning,
    summary: "The load balancer's health check does not test whether Rancher is healthy.",
    reason: "A healthy server answers `/ping` with `pong` on ports 80, 443 and 18080. A plain TCP check also passes \
        if HAProxy or docker-proxy has no server behind it. Users are then sent to a node that cannot serve them. The \
        default health check is a TCP check of the first listener's port.",
    source: "The documentation of v1.1, \"Installing Rancher Server (multi nodes)\", section on Elastic Load \
             Balancers: HTTP:80 or HTTPS:443 with `/ping`; rancher/rancher#4634; Elastic Load Balancing, \"Health \
             checks\".",
    bad: example!(
        "load-balancers:\n",
        "  front:\n",
        "    targets: node\n",
        "    groups: balancer\n",
        "    health-check: TCP:81\n",
        "    listeners:\n",
        "      - {listen: 80/tcp, forward: 81/tcp, proxy-protocol: client-address}\n",
        "      - {listen: 443/tcp, forward: 444/tcp, proxy-protocol: client-address}\n",
        "security-groups:\n",
        "  balancer:\n",
        "    inbound:\n",
        "      - {port: 80/tcp, from: 203.0.113.0/24}\n",
        "      - {port: 443/tcp, from: 203.0.113.0/24}\n",
        "  nodes:\n",
        "    inbound:\n",
        "      - {port: 81/tcp, from: balancer}\n",
        "      - {port: 444/tcp, from: balancer}\n",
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
    instead_of: &["health-check-unstated", "health-check-ssh", "unused-rule"],
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let Some(cluster) = Cluster::of(cx) else { return };
    let ports = cluster.ports();
    for (name, written, balancer) in cluster.balancers() {
        let target = &*balancer.health_check;
        let good = [("HTTP", ports.http), ("HTTPS", ports.https), ("HTTP", API)];
        let is = |(protocol, port): &(&str, u16)| target.to_string() == format!("{protocol}:{port}/ping");
        // `rancher-1-health-check-fails` reports checks that fail on every node.
        let fails = reads_requests(target.protocol)
            && (ports.expects_proxy_header(target.port)
                || target.port == if target.protocol.needs_certificate() { ports.http } else { ports.https });
        if good.iter().any(is) || fails || !cluster.answers(target.port) {
            continue;
        }
        let (message, place) = match &written.health_check {
            Some(written) => (format!("`{target}` does not test whether Rancher is healthy"), written.span),
            None => (
                format!("`{}` has no `health-check`, and the default only tests {target}", balancer.name),
                name.span,
            ),
        };
        let finding = LINT
            .finding(message, place)
            .why("the check passes even if the proxy has no server behind it")
            .help(format!("write `health-check: HTTP:{}/ping`", ports.http))
            .suggest(edits_of_check(cx, balancer, ports.http));
        findings.push(with_spare_rules(cx, finding, balancer, ports.http));
    }
}

/// The host port of the server's API.
const API: u16 = 18_080;

#[cfg(test)]
mod tests {
    use super::LINT;

    #[test]
    fn a_health_check_of_the_ssh_port_is_reported_once() {
        let text = crate::validate::complete(&LINT.bad.replace("TCP:81", "TCP:22"));
        let report = crate::validate(&text);
        let ids = report.findings.iter().map(|finding| finding.id).filter(|id| id.contains("health-check"));
        assert_eq!(ids.collect::<Vec<_>>(), [LINT.id]);
    }
}
