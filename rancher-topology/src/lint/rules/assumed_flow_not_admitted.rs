//! Reports default outbound traffic of nodes that no rule allows.

use std::collections::BTreeMap;

use super::flow_not_admitted::is_assumed;
use super::list;
use crate::diagnostic::Severity;
use crate::flow::FlowEndpoint;
use crate::lint::{Context, Findings, Found, Lint, edit};
use crate::policy::{Blocked, Direction, GroupRef, Services};

pub(super) const LINT: Lint = Lint {
    id: "assumed-flow-not-admitted",
    severity: Severity::Warning,
    summary: "A pool has no `traffic-to`, and no security rule allows its default outbound traffic.",
    reason: "By default, a pool without `traffic-to` needs the internet for packages and images (80/tcp, 443/tcp) and \
        for time synchronisation (123/udp). The outbound rules of its group allow less. If a rule is missing on AWS, \
        updates, image pulls or time synchronisation will fail. If the nodes use your own mirror and time server, \
        declare them in `traffic-to`.",
    source: "Debian Handbook, section 6.1, \"Filling in the sources.list File\"; RFC 5905, section 7.2: NTP is 123/udp.",
    bad: "\
security-groups:
  nodes:
    inbound: []
    outbound:
      - {port: 443/tcp, to: internet, purpose: images}
",
    good: "\
nodes:
  node:
    count: 3
    first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}
    os: debian-13
    engine: docker-29
    groups: nodes
    traffic-to: internet:443
security-groups:
  nodes:
    inbound: []
    outbound:
      - {port: 443/tcp, to: internet, purpose: images}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let mut of_groups: BTreeMap<(Direction, &[GroupRef]), Vec<&Blocked>> = BTreeMap::new();
    for blocked in cx.admission.blocked().iter().filter(|blocked| is_assumed(&cx.flows[blocked.flow])) {
        of_groups.entry((blocked.direction, &blocked.groups[..])).or_default().push(blocked);
    }
    for ((_, groups), blocked) in of_groups {
        let client = blocked.first().map(|one| cx.flows[one.flow].client);
        let Some(FlowEndpoint::Pool(pool)) = client else { continue };
        let Some((name, _)) = cx.document.nodes.get_index(pool.position()) else { continue };
        let smallest = super::remedy::groups(cx, &blocked);
        let group =
            smallest.first().and_then(|group| cx.document.security_groups.get_index(group.position()));
        let services = Services::union_of(blocked.iter().map(|one| one.services.clone()));
        let groups: Vec<String> =
            groups.iter().map(|group| format!("`{}`", cx.policy[*group].name)).collect();
        let rules: Vec<String> =
            services.ranges().iter().map(|range| format!("{{port: {range}, to: internet}}")).collect();
        let in_words: Vec<String> = rules.iter().map(|rule| format!("`- {rule}`")).collect();
        let finding = LINT
            .finding(
                format!(
                    "by default `{}` needs {services} to the internet, but no rule of {} allows it",
                    name.value,
                    list(&groups)
                ),
                group.map_or(name.span, |(group, _)| group.span),
            )
            .why("a pool without `traffic-to` is assumed to need packages, images and NTP")
            .help(format!(
                "declare the connections of `{}`, as in `traffic-to: internet:443`; or add to `outbound`: {}",
                name.value,
                list(&in_words)
            ));
        findings.push(match group {
            Some((group, _)) => finding
                .suggest(vec![edit::add_rules(group, Direction::Outbound, rules)])
                .also(name.span, "this pool has no `traffic-to`"),
            None => finding,
        });
    }
}

#[cfg(test)]
mod tests {
    use super::LINT;
    use crate::validate::complete;

    #[test]
    fn all_blocked_default_flows_are_one_warning() {
        let found = |text: &str| {
            let report = crate::validate(&complete(text));
            assert!(report.topology.is_some(), "{report:#?}");
            report.findings
        };
        let [one] = &found(LINT.bad)[..] else { panic!("one cause, one finding") };
        assert_eq!(
            one.message,
            "by default `node` needs 80/tcp, 123/udp to the internet, but no rule of `nodes` allows it"
        );
        let none = "security-groups: {nodes: {inbound: [], outbound: []}}\n";
        assert_eq!(found(none).len(), 1, "{:#?}", found(none));
    }
}
