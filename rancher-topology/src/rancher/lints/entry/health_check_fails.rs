//! A health check that every node fails.

use super::{Cluster, edits_of_check, reads_requests, with_spare_rules};
use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "rancher-1-health-check-fails",
    severity: Severity::Error,
    summary: "Rancher can never pass the load balancer's health check.",
    reason: "Ports 81 and 444 drop connections without a PROXY header, and health checks do not send one. Port 443 \
        does not accept plain HTTP, and port 80 does not accept HTTPS. With such a check every node is unhealthy, and \
        the load balancer forwards no traffic.",
    source: "rancher/cattle, `haproxy.cfg.ftl` (`accept-proxy`); rancher/rancher#4738; the documentation of v1.1, \
             \"Installing Rancher Server (multi nodes)\".",
    bad: example!(
        "load-balancers:\n",
        "  front:\n",
        "    targets: node\n",
        "    groups: balancer\n",
        "    health-check: HTTP:81/ping\n",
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
    instead_of: &["health-check-proxy", "unused-rule"],
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let Some(cluster) = Cluster::of(cx) else { return };
    let ports = cluster.ports();
    for (_, written, balancer) in cluster.balancers() {
        let target = &*balancer.health_check;
        let Some(written) = written.health_check.as_ref().filter(|_| reads_requests(target.protocol)) else {
            continue;
        };
        let tls = target.protocol.needs_certificate();
        let why = match target.port {
            port if ports.expects_proxy_header(port) => {
                format!("port {port} requires a PROXY header, which health checks do not send")
            }
            port if port == ports.https && !tls => format!("port {port} does not accept plain HTTP"),
            port if port == ports.http && tls => format!("port {port} does not accept HTTPS"),
            _ => continue,
        };
        let finding = LINT
            .finding(format!("every node fails `{target}`"), written.span)
            .why(why)
            .help(format!("write `health-check: HTTP:{}/ping`", ports.http))
            .suggest(edits_of_check(cx, balancer, ports.http));
        findings.push(with_spare_rules(cx, finding, balancer, ports.http));
    }
}

#[cfg(test)]
mod tests {
    use super::LINT;
    use crate::validate;
    use crate::validate::complete;

    /// Returns the finding ids after one replacement in a topology that has the rules for the good example.
    fn ids(from: &str, to: &str) -> Vec<&'static str> {
        let rules = concat!(
            "security-groups:\n",
            "  balancer:\n",
            "    inbound:\n",
            "      - {port: 80/tcp, from: 203.0.113.0/24}\n",
            "      - {port: 443/tcp, from: 203.0.113.0/24}\n",
            "  nodes:\n",
            "    inbound:\n",
            "      - {port: 80/tcp, from: balancer}\n",
            "      - {port: 81/tcp, from: balancer}\n",
            "      - {port: 444/tcp, from: balancer}\n",
            "  database:\n",
            "    inbound: [{port: 3306/tcp, from: nodes}]\n",
        );
        let good = LINT.bad.replace("HTTP:81/ping", "HTTP:80/ping");
        let start = good.find("security-groups:").unwrap();
        let end = good[start..].find("    inbound: [{port: 3306/tcp, from: nodes}]\n").unwrap() + start;
        let rest = &good[end + "    inbound: [{port: 3306/tcp, from: nodes}]\n".len()..];
        let text = format!("{}{rules}{rest}", &good[..start]);
        assert!(from == to || text.contains(from), "{text}");
        let report = validate(&complete(&text.replace(from, to)));
        assert!(report.topology.is_some(), "{:#?}", report.findings);
        report.findings.iter().map(|finding| finding.id).collect()
    }

    #[test]
    fn rules_that_the_fix_needs_are_not_reported_as_unused() {
        assert_eq!(ids("", ""), Vec::<&str>::new());
        assert_eq!(ids("HTTP:80/ping", "HTTP:81/ping"), ["rancher-1-health-check-fails"]);
        assert_eq!(ids("    health-check: HTTP:80/ping\n", ""), ["rancher-1-health-check"]);
        let listener = "{listen: 80/tcp, forward: 81/tcp, proxy-protocol: client-address}";
        assert_eq!(ids(listener, "{listen: 80/http, forward: 80/http}"), ["rancher-1-http-listener"]);
        let found = ids(listener, "{listen: 80/tcp, forward: 80/tcp, proxy-protocol: client-address}");
        assert_eq!(found, ["rancher-1-proxy-protocol-unexpected"]);
    }
}
