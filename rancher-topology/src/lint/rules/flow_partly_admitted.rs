//! Reports a flow that is allowed for only some of the addresses that an endpoint may have.

use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "flow-partly-admitted",
    severity: Severity::Warning,
    summary: "A rule allows only some of the addresses that a load balancer or database may have.",
    reason: "A load balancer has an address in each of its subnets. The addresses change when it scales or is \
        replaced. A rule that covers only some of the possible addresses can then stop working.",
    source: "AWS, Classic Load Balancers User Guide, \"Prepare your VPC and EC2 instances\".",
    bad: "\
services:
  web: {image: web:1.4.2, placement: node, publish: [8081:80]}
load-balancers:
  entrance:
    targets: node
    groups: front
    listeners: [{listen: 443/tcp, forward: 8081/tcp}]
    health-check: TCP:8081
security-groups:
  nodes:
    inbound:
      - {port: 8081/tcp, from: 10.0.1.0/24}
  front:
    inbound: [{port: 443/tcp, from: 0.0.0.0/0}]
",
    good: "\
services:
  web: {image: web:1.4.2, placement: node, publish: [8081:80]}
load-balancers:
  entrance:
    targets: node
    groups: front
    listeners: [{listen: 443/tcp, forward: 8081/tcp}]
    health-check: TCP:8081
security-groups:
  nodes:
    inbound:
      - {port: 8081/tcp, from: front}
  front:
    inbound: [{port: 443/tcp, from: 0.0.0.0/0}]
",
    instead_of: &["unused-rule"],
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    super::flow_not_admitted::report(cx, findings, &LINT, false);
}

#[cfg(test)]
mod tests {
    use crate::validate::complete;

    #[test]
    fn no_group_is_suggested_for_packets_with_public_addresses() {
        let text = complete(
            "\
nodes:
  api: {first-address: {a: 10.0.1.10}, os: debian-13, engine: docker-29, groups: api}
  job: {first-address: {a: 10.0.1.40}, os: debian-13, engine: docker-29, groups: job}
security-groups:
  front: {inbound: [{port: 80/tcp, from: 203.0.113.0/24}, {port: 80/tcp, from: job}]}
  api: {inbound: [{port: 22/tcp, from: 203.0.113.0/24}, {port: 8080/tcp, from: front}]}
  job: {inbound: [{port: 22/tcp, from: 203.0.113.0/24}]}
load-balancers:
  front:
    {targets: api, groups: front, health-check: 'HTTP:8080/health', listeners: [{listen: 80/http, forward: 8080/http}]}
services:
  orders: {image: 'orders:3.1.0', placement: api, publish: ['8080:8080']}
  import: {image: 'import:3.1.0', placement: job, traffic-to: [{to: 'orders:8080', through: 'front:80'}]}
",
        );
        let helps = |text: &str| {
            let report = crate::validate(text);
            assert!(report.topology.is_some(), "{report:#?}");
            report.findings.into_iter().map(|one| (one.id, one.help.unwrap_or_default())).collect::<Vec<_>>()
        };
        let found = helps(&text);
        assert_eq!(found.len(), 1, "{found:#?}");
        let (id, help) = &found[0];
        assert_eq!(*id, super::LINT.id);
        assert!(help.contains("`scheme: internal`") && !help.contains("from: job"), "{help}");
        // Neither suggestion causes another finding.
        let internal = text.replace("groups: front, health", "groups: front, scheme: internal, health");
        assert_eq!(helps(&internal), []);
        let by_address = text.replace("from: job}", "from: 198.51.100.7/32}")
            + "allow: {flow-partly-admitted: 198.51.100.7}\n";
        assert_eq!(helps(&by_address), []);
    }
}
