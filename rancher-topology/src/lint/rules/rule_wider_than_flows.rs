//! Reports a rule that allows more than its flows need.

use std::cell::LazyCell;
use std::collections::BTreeSet;

use super::{Faulty, Needless, faulty, is_wide_in_peers, is_wide_in_ports, list};
use crate::diagnostic::{Diagnostic, Edit, Severity};
use crate::fix;
use crate::lint::implied::ImpliedUses;
use crate::lint::{Context, Findings, Found, Lint};
use crate::policy::{Member, Services, StatedRule};

pub(super) const LINT: Lint = Lint {
    id: "rule-wider-than-flows",
    severity: Severity::Note,
    summary: "A rule allows ports or peers that no declared connection needs.",
    reason: "An intruder can use unneeded access to move from one node to the next. A rule that names the group of \
        its clients allows only that group, and keeps working when addresses change.",
    source: "NIST SP 800-41 Rev. 1, section 4.1: deny by default, allow what is needed.",
    bad: "\
services:
  store: {image: store:3.6.4, placement: node, publish: [7000:7000], traffic-to: store}
security-groups:
  nodes:
    inbound:
      - {port: 7000-7999/tcp, from: self}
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

/// The maximum number of peers in a help. `tighten` writes longer lists, and knows the provider's quota.
const MOST_PEERS: usize = 8;

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let needless = Needless::of(cx);
    let implied = LazyCell::new(|| ImpliedUses::of(cx));
    for rule in faulty(cx, |rule| is_wide_in_peers(rule) && !needless.is(cx, rule)) {
        findings.push(implied.first_declare(&rule.rules, of_peers(cx, &rule)));
    }
    let in_ports = |rule: &StatedRule| is_wide_in_ports(rule) && !is_wide_in_peers(rule);
    for rule in faulty(cx, |rule| in_ports(rule) && !needless.is(cx, rule)) {
        let spare = &rule.rules[0].excess.services;
        let finding = LINT
            .finding(format!("{} is wider than needed", rule.words()), rule.written.port)
            .here(format!("no declared connection needs {spare}"));
        let needed = Services::from(rule.rules[0].traffic).difference(spare).ranges();
        let finding = match needed.as_slice() {
            [one] if rule.rules.len() == rule.written.peers.len() => finding
                .help(format!("write `{one}`"))
                .suggest(vec![Edit::replace(rule.written.port, one.to_string())]),
            _ => finding.help("list only the ports that are needed"),
        };
        findings.push(implied.first_declare(&rule.rules, finding));
    }
}

fn of_peers(cx: &Context<'_>, rule: &Faulty<'_>) -> Diagnostic {
    let topology = cx.topology;
    let members: BTreeSet<Member> =
        rule.rules.iter().flat_map(|rule| rule.excess.members.iter().copied()).collect();
    let mut others: Vec<String> = Vec::new();
    if rule.rules.iter().any(|rule| rule.excess.internet) {
        others.push("the internet".to_owned());
    }
    others.extend(members.into_iter().map(|member| match member {
        Member::Pool(id) => format!("`{}`", topology[id].name),
        Member::LoadBalancer(id) => format!("`{}`", topology[id].name),
        Member::Database(id) => format!("`{}`", topology[id].name),
    }));
    let place = match rule.written.peers.as_ref() {
        [one] => one.span,
        _ => rule.place(),
    };
    let finding = LINT
        .finding(format!("{} is wider than needed", rule.words()), place)
        .here(format!("also allows {}", list(&others)));
    let narrowest: BTreeSet<String> =
        rule.rules.iter().flat_map(|rule| &rule.excess.narrowest).map(ToString::to_string).collect();
    let narrowest: Vec<String> = narrowest.into_iter().collect();
    match (narrowest.as_slice(), rule.written.peers.len()) {
        ([], _) => finding.help("list only the clients that need the rule"),
        (many, _) if many.len() > MOST_PEERS => {
            finding.help(format!("run `rancher-gen tighten`: the exact rule has {} peers", many.len()))
        }
        ([one], 1) => finding
            .help(format!("write `{one}`"))
            .suggest(vec![Edit::Replace { span: place, text: one.clone() }]),
        (several, _) => {
            let written = rule.written.peers.iter().enumerate();
            let stay = written.filter(|(at, _)| rule.rules.iter().all(|rule| rule.place.peer != *at));
            let mut peers: Vec<String> = stay.map(|(_, peer)| peer.value.to_string()).collect();
            peers.extend(several.iter().filter(|one| !peers.contains(one)).cloned().collect::<Vec<_>>());
            let (key, peers) =
                (rule.rules[0].direction.peer_key(), fix::list(peers.iter().map(String::as_str)));
            finding.help(format!("write `{key}: {peers}`")).suggest(vec![Edit::set(
                Some(rule.written.span),
                [key],
                peers,
            )])
        }
    }
}
