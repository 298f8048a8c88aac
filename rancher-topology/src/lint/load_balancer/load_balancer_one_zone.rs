//! A load balancer in one zone of several.

use std::collections::BTreeSet;

use super::balancers;
use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint, edit};
use crate::topology::SubnetId;

pub(super) const LINT: Lint = Lint {
    id: "load-balancer-one-zone",
    severity: Severity::Warning,
    summary: "A load balancer is in only one zone, but has targets in others.",
    reason: "If that zone fails, the load balancer fails too, and the working targets in other zones become \
             unreachable. In normal operation, all traffic to them crosses zones. This lint reports nothing if all \
             targets are in the load balancer's zone, because another subnet would not help.",
    source: "Elastic Load Balancing User Guide, \"How Elastic Load Balancing works\": enable several Availability \
             Zones, so that traffic still flows when one is unavailable.",
    bad: web_on_8080!(
        "\
load-balancers:
  front:
    targets: node
    groups: balancer
    subnets: a
    health-check: HTTP:8080/health
    listeners:
      - {listen: 80/http, forward: 8080/http}
"
    ),
    good: web_on_8080!(
        "\
load-balancers:
  front:
    targets: node
    groups: balancer
    subnets: [a, b, c]
    health-check: HTTP:8080/health
    listeners:
      - {listen: 80/http, forward: 8080/http}
"
    ),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let zone = |subnet: SubnetId| cx.topology[subnet].zone.as_deref();
    for balancer in balancers(cx) {
        let Some(place) = balancer.subnets_place() else { continue };
        let own: BTreeSet<Option<&str>> = balancer.is.subnets.iter().map(|subnet| zone(*subnet)).collect();
        let (Some(Some(only)), 1) = (own.first(), own.len()) else { continue };
        let targets = balancer.is.targets.iter().filter_map(|node| zone(cx.topology[*node].subnet));
        let others: BTreeSet<&str> = targets.filter(|zone| zone != only).collect();
        if others.is_empty() {
            continue;
        }
        let others: Vec<String> = others.iter().take(3).map(|zone| format!("`{zone}`")).collect();
        let subnets = balancer.subnets_in_all_zones(cx.topology);
        findings.push(
            LINT.finding(format!("`{}` is only in zone `{only}`", balancer.is.name), place)
                .here(format!("it has targets in {} as well", others.join(", ")))
                .why(format!("if zone `{only}` fails, the targets in other zones become unreachable"))
                .help(format!("write `subnets: {subnets}`"))
                .suggest(vec![edit::set(["load-balancers", &balancer.is.name], "subnets", subnets)]),
        );
    }
}

#[cfg(test)]
mod tests {
    use crate::validate::complete;

    #[test]
    fn one_zone_is_not_reported_if_all_targets_are_in_it() {
        let text = "\
nodes:
  node: {count: 3, first-address: {a: 10.0.1.10}, os: debian-13, engine: docker-29, groups: nodes}
load-balancers:
  front:
    targets: node
    subnets: a
    health-check: HTTP:8080/health
    listeners:
      - {listen: 80/http, forward: 8080/http}
";
        let report = crate::validate(&complete(text));
        assert!(report.topology.is_some(), "{report:#?}");
        assert!(report.findings.iter().all(|f| f.id != "load-balancer-one-zone"), "{report:#?}");
    }
}
