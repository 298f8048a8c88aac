//! Reports a rule that other rules already cover.

use super::{Faulty, Needless, Written, faulty, words};
use crate::diagnostic::{Edit, Severity};
use crate::lint::{Context, Findings, Found, Lint};
use crate::policy::StatedRule;

pub(super) const LINT: Lint = Lint {
    id: "redundant-rule",
    severity: Severity::Note,
    summary: "A rule allows nothing that the other rules of its group do not already allow.",
    reason: "Removing the rule changes nothing. Keeping it is misleading: if you later remove one of the rules to \
        block the port, the port stays open. The rule also counts towards the AWS quota of 60 rules per group.",
    source: "The set of allowed packets is the same with and without the rule.",
    bad: "\
services:
  store: {image: store:3.6.4, placement: node, publish: [7000:7000], traffic-to: store}
security-groups:
  nodes:
    inbound:
      - {port: 7000/tcp, from: self}
      - {port: 7000/tcp, from: nodes}
",
    good: "\
services:
  store: {image: store:3.6.4, placement: node, publish: [7000:7000], traffic-to: store}
security-groups:
  nodes:
    inbound:
      - {port: 7000/tcp, from: self}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let needless = Needless::of(cx);
    for rule in faulty(cx, |rule| needless.is(cx, rule)) {
        let covering = || rule.rules.iter().flat_map(|rule| &rule.covered_by).map(|id| &cx.admission[*id]);
        let others = if rule.rules.iter().all(|rule| rule.covered_by.len() == 1) {
            "another rule already allows"
        } else {
            "other rules together already allow"
        };
        let edits = rule.spans().into_iter().map(|span| Edit::Remove { span }).collect();
        let finding = LINT
            .finding(format!("{others} {}", rule.words()), rule.place())
            .why("the rule has no effect, and to block the port you would have to remove several rules");
        // The user must choose if the covering rule is wider than the flows need, or if another group shares the text.
        let stays = |other: &StatedRule| {
            other.is_tight() || rule.rules.iter().all(|rule| other.packets.is_subset(&rule.packets))
        };
        let mut finding = if is_shared(cx, &rule) {
            finding.help("remove the rule").suggest(edits)
        } else if covering().all(stays) {
            finding.help("remove the rule").fix(edits)
        } else {
            finding.help("remove whichever rule you did not intend").suggest(edits)
        };
        for other in covering().take(4) {
            if let Some(written) = Written::of(cx, other) {
                finding = finding.also(written.place(other), words(other, &written));
            }
        }
        findings.push(finding);
    }
}

/// Returns whether several groups share the rule through a YAML alias.
fn is_shared(cx: &Context<'_>, rule: &Faulty<'_>) -> bool {
    let groups = cx.document.security_groups.values();
    let spans = groups.flat_map(|group| {
        let outbound = group.outbound.iter().flatten().map(|rule| rule.span);
        group.inbound.iter().map(|rule| rule.span).chain(outbound)
    });
    spans.filter(|span| *span == rule.written.span).count() > 1
}

#[cfg(test)]
mod tests {
    use crate::diagnostic::{Applicability, Diagnostic};
    use crate::validate;
    use crate::validate::complete;

    const STORE: &str =
        "services: {store: {image: 'a:1', placement: node, publish: ['2379:2379'], traffic-to: store}}\n";

    fn findings(rules: &str) -> Vec<Diagnostic> {
        let report =
            validate(&complete(&format!("{STORE}security-groups: {{nodes: {{inbound: [{rules}]}}}}\n")));
        assert!(report.topology.is_some(), "{:#?}", report.findings);
        report.findings.into_iter().filter(|finding| !finding.id.contains("unpinned")).collect()
    }

    fn ids(rules: &str) -> Vec<&'static str> {
        findings(rules).iter().map(|finding| finding.id).collect()
    }

    #[test]
    fn a_rule_open_to_the_internet_does_not_make_narrow_rules_redundant() {
        for world in ["internet", "0.0.0.0/0"] {
            let rules = format!(
                "{{port: 22/tcp, from: 198.51.100.0/24}}, {{port: any, from: {world}}}, {{port: 2379/tcp, from: self}}"
            );
            assert_eq!(ids(&rules), ["world-open"]);
        }
    }

    #[test]
    fn a_rule_wider_than_its_flows_does_not_make_a_narrow_rule_redundant() {
        assert_eq!(
            ids("{port: 2379/tcp, from: self}, {port: 2000-2999/tcp, from: self}"),
            ["rule-wider-than-flows"]
        );
    }

    #[test]
    fn overlapping_unused_rules_are_both_reported_as_unused() {
        let rules =
            "{port: 2379/tcp, from: self}, {port: 6000-6999/tcp, from: self}, {port: 6100/tcp, from: self}";
        assert_eq!(ids(rules), ["unused-rule", "unused-rule"]);
    }

    #[test]
    fn one_of_two_identical_rules_is_always_redundant() {
        let rules = "{port: 2000-2999/tcp, from: self}, {port: 2000-2999/tcp, from: self}";
        assert_eq!(ids(rules), ["rule-wider-than-flows", "redundant-rule"]);
    }

    #[test]
    fn the_fix_is_safe_only_if_the_remaining_rule_is_minimal() {
        let fix = |rules: &str| {
            let found = findings(rules);
            let [one] = found.as_slice() else { panic!("{rules}: {found:#?}") };
            assert_eq!(one.id, "redundant-rule", "{rules}");
            one.fix.clone().map(|fix| fix.applicability)
        };
        let used = "{port: 2379/tcp, from: self}";
        assert_eq!(
            fix(&format!("{used}, {{port: 2379/tcp, from: 10.0.1.10/32}}")),
            Some(Applicability::Safe)
        );
        // The range includes unused addresses, so one of the two rules is unintended.
        assert_eq!(
            fix(&format!("{used}, {{port: 2379/tcp, from: 10.0.0.0/16}}")),
            Some(Applicability::Suggested)
        );
        // External clients are not declared, so they may need either rule.
        let outside = |second: &str| {
            format!("{used}, {{port: 22/tcp, from: 198.51.100.0/24}}, {{port: 22/tcp, from: {second}}}")
        };
        assert_eq!(fix(&outside("198.51.100.0/28")), Some(Applicability::Suggested));
        assert_eq!(fix(&outside("198.51.100.0/24")), Some(Applicability::Safe));
    }
}
