//! A rule for a database on a group that the database is not in.

use super::faulty;
use crate::diagnostic::{Edit, Severity};
use crate::lint::{Context, Findings, Found, Lint};
use crate::policy::{Direction, Member, StatedRule, Usage};
use crate::scalar::{Protocol, Traffic};
use crate::topology::Database;

pub(super) const LINT: Lint = Lint {
    id: "misplaced-rule",
    severity: Severity::Warning,
    summary: "A rule for a database's port is in a group that the database does not belong to.",
    reason: "An inbound rule belongs in the server's group, so the database's group must allow its clients. In the \
        clients' group, the rule only opens a port that currently has no listener.",
    source: "AWS, Amazon RDS User Guide, \"Controlling access with security groups\".",
    bad: "\
services:
  api: {image: api:1.4.2, placement: node, traffic-to: store}
databases:
  store: {engine: mysql-8.0, port: 3306, standby: true}
security-groups:
  nodes:
    inbound:
      - {port: 3306/tcp, from: 10.0.0.0/16, purpose: database}
",
    good: "\
services:
  api: {image: api:1.4.2, placement: node, traffic-to: store}
databases:
  store: {engine: mysql-8.0, port: 3306, standby: true, groups: store}
security-groups:
  nodes:
    inbound: []
  store:
    inbound:
      - {port: 3306/tcp, from: nodes, purpose: database}
",
    instead_of: &["unused-rule"],
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for rule in faulty(cx, |rule| intended_database(cx, rule).is_some()) {
        let first = rule.rules[0];
        let Some(database) = intended_database(cx, first) else { continue };
        let (words, group) = (rule.words(), &cx.policy[first.group].name);
        findings.push(
            LINT.finding(format!("{words} is in the wrong group"), rule.place())
                .here(format!("no member of `{group}` is a database"))
                .also(database.span, "this database listens on the port")
                .why("an inbound rule applies to the members of its group, and the database is not a member")
                .help(format!(
                    "remove {words} from this group; only a group of `{}` can allow the database's clients",
                    database.name
                ))
                .suggest(rule.spans().into_iter().map(|span| Edit::Remove { span }).collect()),
        );
    }
}

/// Returns the database that listens on the port of an unused inbound rule, if the rule's group has no database.
fn intended_database<'c>(cx: &'c Context<'_>, rule: &StatedRule) -> Option<&'c Database> {
    let Traffic::Ports(ports) = rule.traffic else { return None };
    if rule.direction != Direction::Inbound
        || rule.usage != Usage::Unused
        || ports.protocol != Protocol::Tcp
        || cx.policy[rule.group].members.iter().any(|member| matches!(member, Member::Database(_)))
    {
        return None;
    }
    cx.topology.databases.iter().find(|database| ports.range.contains(database.port))
}

#[cfg(test)]
mod tests {
    use crate::fix::Editor;
    use crate::validate::{complete, validate};

    fn text(rule: &str) -> String {
        complete(&format!(
            "services:
  web: {{image: 'web:1.4.2', placement: node, publish: ['3300:3300']}}
databases:
  store: {{engine: mysql-8.0, port: 3306, standby: true}}
security-groups: {{nodes: {{inbound: [{{{rule}}}]}}}}
"
        ))
    }

    #[test]
    fn the_fix_removes_only_the_unused_peer_or_port() {
        for (before, after) in [
            (
                "port: 3300-3306/tcp, from: [203.0.113.0/24, self]",
                "port: 3300-3306/tcp, from: [203.0.113.0/24]",
            ),
            (
                "port: [3300, 3306], from: [203.0.113.0/24, self]",
                "port: [3300], from: [203.0.113.0/24, self]",
            ),
        ] {
            let before = text(before);
            let report = validate(&before);
            let found: Vec<_> = report.findings.iter().filter(|one| one.id == "misplaced-rule").collect();
            let [one] = found[..] else { panic!("{before}{:#?}", report.findings) };
            assert!(one.help.as_ref().unwrap().starts_with("remove "), "{one:#?}");
            let fixed = Editor::new(&before).unwrap().apply(&[one.fix.as_ref().unwrap()]).unwrap();
            assert_eq!(fixed, text(after));
        }
    }
}
