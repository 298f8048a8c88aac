//! Reports a security group that has rules but no members.

use super::remedy::lacking_rules;
use super::{is_forgotten, list};
use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint, edit};
use crate::policy::{Direction, Member};

pub(super) const LINT: Lint = Lint {
    id: "group-without-members",
    severity: Severity::Warning,
    summary: "A security group has rules but no members.",
    reason: "The rules have no effect. Usually `groups` is missing from a pool, load balancer or database. That \
        resource then gets a generated group with the rules that its flows need, and none of the rules of this group.",
    source: "The topology file; AWS, Amazon VPC User Guide, \"Control traffic to your AWS resources using security \
        groups\": rules apply to the resources that a group is associated with.",
    bad: "\
security-groups:
  nodes:
    inbound: []
  database:
    inbound:
      - {port: 3306/tcp, from: nodes, purpose: database}
databases:
  store: {engine: mysql-8.0, port: 3306, standby: true}
services:
  api: {image: api:1.4.2, placement: node, listen: [], traffic-to: store}
",
    good: "\
security-groups:
  nodes:
    inbound: []
  database:
    inbound:
      - {port: 3306/tcp, from: nodes, purpose: database}
databases:
  store: {engine: mysql-8.0, port: 3306, standby: true, groups: database}
services:
  api: {image: api:1.4.2, placement: node, listen: [], traffic-to: store}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let groupless = groupless(cx);
    for group in cx.policy.group_refs().filter(|group| is_forgotten(cx, *group)) {
        let Some((name, written)) = cx.document.security_groups.get_index(group.position()) else { continue };
        let one = match groupless.as_slice() {
            [one] => Some(*one),
            several => several.iter().copied().find(|one| edit::thing(cx.topology, *one)[1] == name.as_str()),
        };
        // Without stated outbound rules a group allows what its members' flows need.
        let states_outbound = written.outbound.is_some();
        let directions = [Direction::Inbound, Direction::Outbound].into_iter();
        let directions = directions.filter(|one| *one == Direction::Inbound || states_outbound);
        let lacking = one.into_iter().flat_map(|one| {
            directions.clone().map(move |direction| (direction, lacking_rules(cx, one, group, direction)))
        });
        let lacking: Vec<(Direction, Vec<String>)> = lacking.filter(|(_, rules)| !rules.is_empty()).collect();
        let help = match one {
            Some(one) => {
                let help = format!("add `groups: {}` to `{}`", name.value, edit::thing(cx.topology, one)[1]);
                lacking.iter().fold(help, |help, (direction, rules)| {
                    let rules: Vec<String> = rules.iter().map(|rule| format!("`- {rule}`")).collect();
                    format!(
                        "{help}, and add the missing rules to the group's `{}`: {}",
                        direction.as_str(),
                        list(&rules)
                    )
                })
            }
            None => format!(
                "add `groups: {}` to the pool, load balancer or database that needs these rules",
                name.value
            ),
        };
        let finding = LINT
            .finding(format!("the security group `{}` has no members", name.value), name.span)
            .why("its rules have no effect")
            .help(help);
        findings.push(match one {
            Some(one) => {
                let put = edit::add(edit::thing(cx.topology, one), "groups", name.as_str());
                let rules =
                    lacking.into_iter().map(|(direction, rules)| edit::add_rules(name, direction, rules));
                finding.suggest([put].into_iter().chain(rules).collect())
            }
            None => finding,
        });
    }
}

/// Returns the pools, load balancers and databases without a declared group.
fn groupless(cx: &Context<'_>) -> Vec<Member> {
    let topology = cx.topology;
    let pools = topology.pool_ids().map(Member::Pool);
    let balancers = topology.load_balancer_ids().map(Member::LoadBalancer);
    let databases = topology.database_ids().map(Member::Database);
    let all = pools.chain(balancers).chain(databases);
    all.filter(|member| !cx.policy.is_in_stated_group(*member)).collect()
}

#[cfg(test)]
mod tests {
    use crate::validate;
    use crate::validate::complete;

    const WEB: &str = "\
security-groups:
  balancer:
    inbound:
      - {port: 80/tcp, from: internet, purpose: people}
  nodes:
    inbound:
      - {port: 8080/tcp, from: balancer, purpose: requests}
      - {port: 6379/tcp, from: self, purpose: cache}
nodes:
  node: {count: 3, first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}, os: debian-13, engine: docker-29, groups: nodes}
load-balancers:
  front:
    targets: node
    groups: balancer
    health-check: HTTP:8080/health
    listeners: [{listen: 80/http, forward: 8080/http}]
services:
  app: {image: a:1.4.1, placement: node, publish: [8080:8080], traffic-to: cache}
  cache: {image: redis:7.4.1, placement: node, publish: [6379:6379], volumes: '/srv/cache:/data'}
";

    fn found(text: &str) -> Vec<(&'static str, Option<String>)> {
        let report = validate(&complete(text));
        assert!(report.topology.is_some(), "{:#?}", report.findings);
        report.findings.into_iter().map(|one| (one.id, one.help)).collect()
    }

    #[test]
    fn a_forgotten_group_is_one_finding() {
        assert_eq!(found(WEB), []);
        let pool = found(&WEB.replace(", groups: nodes}", "}"));
        assert_eq!(pool, [("group-without-members", Some("add `groups: nodes` to `node`".to_owned()))]);
        let balancer = found(&WEB.replace("    groups: balancer\n", ""));
        assert_eq!(balancer, [("flow-not-admitted", Some("add `groups: balancer` to `front`".to_owned()))]);
    }
}
