//! Reports leftovers for port 8080 of the bootstrap server, which generates `rancher-ha.sh`.

use super::Cluster;
use crate::diagnostic::{Edit, Severity};
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::{Protocol, Traffic};

pub(super) const LINT: Lint = Lint {
    id: "rancher-1-bootstrap-port",
    severity: Severity::Warning,
    summary: "A load balancer listener or a rule uses port 8080, where nothing listens once the cluster is up.",
    reason: "Only the bootstrap server that generates `rancher-ha.sh` uses host port 8080. In the cluster, 8080 is a \
        container port, published as 18080. A listener that forwards to 8080 has no healthy target. A rule for 8080 \
        exposes the next bootstrap server: until its access control is set up, the first visitor becomes \
        administrator.",
    source: "rancher/rancher v1.1.4, `server/bin`; rancher/rancher#4426, #4496; the documentation of v1.1, \
             \"Installing Rancher Server (multi nodes)\".",
    bad: example!(
        "security-groups:\n",
        "  balancer:\n",
        "    inbound:\n",
        "      - {port: 80/tcp, from: 203.0.113.0/24}\n",
        "      - {port: 443/tcp, from: 203.0.113.0/24}\n",
        "  nodes:\n",
        "    inbound:\n",
        "      - {port: 80-81/tcp, from: balancer}\n",
        "      - {port: 444/tcp, from: balancer}\n",
        "      - {port: 8080/tcp, from: 203.0.113.0/24}\n",
        "  database:\n",
        "    inbound: [{port: 3306/tcp, from: nodes}]\n",
    ),
    good: example!(
        "security-groups:\n",
        "  balancer:\n",
        "    inbound:\n",
        "      - {port: 80/tcp, from: 203.0.113.0/24}\n",
        "      - {port: 443/tcp, from: 203.0.113.0/24}\n",
        "  nodes:\n",
        "    inbound:\n",
        "      - {port: 80-81/tcp, from: balancer}\n",
        "      - {port: 444/tcp, from: balancer}\n",
        "  database:\n",
        "    inbound: [{port: 3306/tcp, from: nodes}]\n",
    ),
    instead_of: &[
        "container-port-in-rule",
        "unused-rule",
        "rule-wider-than-flows",
        "world-open",
        "unheard-traffic",
        "listener-unserved",
    ],
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

/// The port of the bootstrap server.
const PORT: u16 = 8080;

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let Some(cluster) = Cluster::of(cx) else { return };
    if cluster.answers(PORT) {
        return;
    }
    for (_, written, balancer) in cluster.balancers() {
        let listeners = written.listeners.iter().zip(&balancer.listeners);
        for (written, _) in listeners.filter(|(_, listener)| listener.forward.port == PORT) {
            let finding = LINT
                .finding("nothing listens on 8080 once the cluster is up", written.forward.span)
                .why("only the bootstrap server that generated `rancher-ha.sh` used this port")
                .help("remove the listener once no agent and no saved `api.host` refers to it");
            findings.push(if balancer.listeners.len() > 1 {
                finding.suggest(vec![Edit::Remove { span: written.span }])
            } else {
                finding
            });
        }
    }
    for (written, rule) in cluster.inbound() {
        let Traffic::Ports(ports) = rule.traffic else { continue };
        if ports.protocol == Protocol::Tcp && ports.range.first() == PORT && ports.range.last() == PORT {
            findings.push(
                LINT.finding(
                    "8080 is open, but nothing listens on it once the cluster is up",
                    written.port.span,
                )
                .why(
                    "the next bootstrap server would be open to these sources before it has an administrator",
                )
                .help("remove the rule; open 8080 only to your own address while you generate the script")
                .suggest(vec![Edit::Remove { span: written.span }]),
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use super::LINT;

    #[test]
    fn port_8080_is_not_reported_if_it_has_a_listener() {
        let with = |more: &str, publish: &str| {
            format!(
                "{}services:
  rancher-ha: {{image: 'rancher/server:v1.1.4', placement: node, network: host, traffic-to: db}}
  load-balancer:
    image: rancher/agent-instance:v0.8.3
    placement: node
    publish: [80-81:80-81, 443-444:443-444]
  own: {{image: 'nginx:1.27.2', placement: {more}, publish: ['{publish}']}}
nodes:
  node: {{count: 3, first-address: {{a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}}, os: centos-7, engine: docker-1.10.3, groups: nodes}}
  other: {{first-address: {{a: 10.0.1.50}}, os: centos-7, engine: docker-1.10.3}}
",
                LINT.bad
            )
        };
        let found = |text: String| {
            let report = crate::validate(&crate::validate::complete(&text));
            assert!(report.topology.is_some(), "{:#?}", report.findings);
            report.findings.iter().any(|finding| finding.id == LINT.id)
        };
        assert!(!found(with("node", "8080:80")));
        // Clients of the server nodes cannot reach a listener in another pool or on loopback.
        assert!(found(with("other", "8080:80")));
        assert!(found(with("node", "127.0.0.1:8080:80")));
    }
}
