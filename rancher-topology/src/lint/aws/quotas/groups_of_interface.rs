//! The AWS quota of security groups per network interface.

use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};
use crate::policy::Member;
use crate::provider::aws::{GROUPS, MOST_GROUPS};

pub(super) const LINT: Lint = Lint {
    id: "aws-groups-of-interface",
    severity: Severity::Warning,
    summary: "A node, a load balancer or a database is in more than five security groups.",
    reason: "By default, AWS allows five security groups per network interface. You can request a quota of up to \
             sixteen. Without it, `terraform apply` fails when it creates the instance, load balancer or database.",
    source: "AWS, Amazon VPC User Guide, \"Amazon VPC quotas\": security groups per network interface.",
    bad: on_aws!(
        "\
nodes:
  node:
    count: 3
    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}
    os: debian-13
    engine: docker-29
    groups: [ledger, orders, search, mailer, worker, viewer]
security-groups:
  ledger: {inbound: []}
  orders: {inbound: []}
  search: {inbound: []}
  mailer: {inbound: []}
  worker: {inbound: []}
  viewer: {inbound: []}
"
    ),
    good: on_aws!(
        "\
nodes:
  node:
    count: 3
    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}
    os: debian-13
    engine: docker-29
    groups: [ledger, orders]
security-groups:
  ledger: {inbound: []}
  orders: {inbound: []}
"
    ),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let document = cx.document;
    let pools = document
        .nodes
        .iter()
        .map(|(name, declared)| (format!("the nodes of `{}` are", name.value), Some(&declared.groups)));
    let balancers = document
        .load_balancers
        .iter()
        .map(|(name, declared)| (format!("load balancer `{}` is", name.value), declared.groups.as_ref()));
    let databases = document
        .databases
        .iter()
        .map(|(name, declared)| (format!("database `{}` is", name.value), declared.groups.as_ref()));
    let topology = cx.topology;
    let pools = pools.zip(topology.pool_ids().map(Member::Pool));
    let balancers = balancers.zip(topology.load_balancer_ids().map(Member::LoadBalancer));
    let databases = databases.zip(topology.database_ids().map(Member::Database));
    for ((who, groups), member) in pools.chain(balancers).chain(databases) {
        let count = cx.policy.groups_of(member).len() + topology.attached_groups(member).len();
        let Some(groups) = groups.filter(|_| count > GROUPS) else { continue };
        let Some(sixth) = groups.get(GROUPS).or(groups.last()) else { continue };
        let label = if count > groups.len() {
            format!("{count} with the derived group")
        } else {
            format!("the sixth of {count}")
        };
        findings.push(
            LINT.finding(format!("{who} in {count} security groups"), sixth.span)
                .here(label)
                .why(format!(
                    "AWS allows {GROUPS} per interface, or up to {MOST_GROUPS} after a quota increase"
                ))
                .help("merge the rules of several groups into one group"),
        );
    }
}

#[cfg(test)]
mod tests {
    use crate::validate;
    use crate::validate::complete;

    #[test]
    fn load_balancers_and_databases_have_interfaces_too() {
        let text = complete(on_aws!(
            "\
load-balancers:
  front: {targets: node, groups: [a, b, c, d, e, f], listeners: [{listen: 80/tcp, forward: 80/tcp}]}
databases:
  store: {engine: mysql-8.4, port: 3306, groups: [a, b, c, d, e, f]}
  other: {engine: mysql-8.4, port: 3306, groups: [a, b, c, d, e]}
security-groups: {nodes: {inbound: []}, a: {inbound: []}, b: {inbound: []}, c: {inbound: []}, d: {inbound: []}, e: {inbound: []}, f: {inbound: []}}
"
        ));
        let found = validate(&text).findings.into_iter().filter(|finding| finding.id == super::LINT.id);
        let messages: Vec<String> = found.map(|finding| finding.message).collect();
        assert_eq!(
            messages,
            ["load balancer `front` is in 6 security groups", "database `store` is in 6 security groups"]
        );
    }
}
