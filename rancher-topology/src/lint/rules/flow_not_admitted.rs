//! Reports a flow that no rule allows.

use std::collections::{BTreeMap, BTreeSet};

use super::crossed::Crossed;
use super::{Written, forgotten_peer, list, remedy, ssh_endpoint, words};
use crate::diagnostic::{Diagnostic, Edit, MOST_PLACES, Severity, Span};
use crate::flow::Flow;
use crate::lint::{Context, Findings, Found, Lint, edit};
use crate::policy::{
    Blocked, Differs, Direction, Gates, GroupRef, Member, NearMiss, Services, ShutOut, StatedRule,
};
use crate::topology::Origin;

pub(super) const LINT: Lint = Lint {
    id: "flow-not-admitted",
    severity: Severity::Error,
    summary: "No security rule allows a connection that the topology needs.",
    reason: "The packets are dropped silently. The client's log shows a timeout, but not which rule is missing. For \
        example, ZooKeeper members that cannot reach each other never elect a leader, and their clients wait forever.",
    source: "AWS, Amazon VPC User Guide, \"Control traffic to your AWS resources using security groups\": traffic \
        that no rule allows is dropped. rancher/rancher issues 4685, 4709 and 4738 describe clusters that hung for \
        this reason.",
    bad: "\
services:
  api: {image: api:1.4.2, placement: node, traffic-to: cache}
  cache: {image: cache:7.2.4, placement: node, publish: [7000:7000]}
",
    good: "\
services:
  api: {image: api:1.4.2, placement: node, traffic-to: cache}
  cache: {image: cache:7.2.4, placement: node, publish: [7000:7000]}
security-groups:
  nodes:
    inbound:
      - {port: 7000/tcp, from: self, purpose: cache}
",
    instead_of: &[
        "unused-rule",
        "misplaced-rule",
        "peer-outside-network",
        "container-port-in-rule",
        "group-without-members",
    ],
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    report(cx, findings, &LINT, true);
}

/// Reports flows that are always blocked (`certain`), or blocked for some addresses.
///
/// Each missing or mistyped rule gets one finding, however many flows it affects.
pub(super) fn report(cx: &Context<'_>, findings: &mut Findings, lint: &'static Lint, certain: bool) {
    let mut missing: BTreeMap<Cause<'_>, Vec<&Blocked>> = BTreeMap::new();
    // `assumed-flow-not-admitted` reports default flows.
    let own = |blocked: &&Blocked| blocked.certain == certain && !is_assumed(&cx.flows[blocked.flow]);
    for blocked in cx.admission.blocked().iter().filter(own) {
        missing.entry(Cause::of(cx, lint, blocked)).or_default().push(blocked);
    }
    for (cause, blocked) in missing {
        let Some(first) = blocked.first() else { continue };
        if let Some(crossed) = cause.crossed {
            let finding = with_flows(cx, crossed.finding(cx, lint), &blocked, 2);
            let labels = finding.labels.len() + MOST_PLACES;
            let rules: BTreeSet<Span> = blocked
                .iter()
                .filter_map(|one| MistypedRule::of(cx, one))
                .map(|mistyped| mistyped.place)
                .collect();
            let rules = rules.into_iter().map(|span| (span, "uses the container port".to_owned()));
            findings.push(finding.also_up_to(labels, rules));
            continue;
        }
        let services = Services::union_of(blocked.iter().map(|one| one.services.clone()));
        let names: Vec<String> =
            first.groups.iter().map(|group| format!("`{}`", cx.policy[*group].name)).collect();
        let (preposition, peers) = match first.direction {
            Direction::Inbound => ("from", ends(cx, blocked.iter().flat_map(|one| &one.from))),
            Direction::Outbound => ("to", ends(cx, blocked.iter().flat_map(|one| &one.to))),
        };
        let part = if certain { "allows" } else { "fully allows" };
        let message = format!("no rule of {} {part} {services} {preposition} {}", list(&names), list(&peers));
        // If the flow has an `allow` entry, the finding must point at the flow for the entry to apply.
        let mistyped = if cause.allowed.is_none() { MistypedRule::of(cx, first) } else { None };
        let group = group_place(cx, first);
        let flow = Some(cx.flows[first.flow].span).filter(is_stated);
        let place = mistyped.as_ref().map(|mistyped| mistyped.place).or(flow).or(group).unwrap_or_default();
        let why = if first.direction == Direction::Inbound || cx.topology.enforces_outbound_rules() {
            "the packets are dropped, and the client times out"
        } else {
            "the rules contradict the declared traffic, although only AWS enforces outbound rules"
        };
        let finding = lint.finding(message, place).why(why);
        let public = remedy::at_public_load_balancer(cx, &blocked, &services);
        findings.push(match (mistyped, public) {
            (mistyped, Some(remedy)) => {
                let here = mistyped
                    .map(|_| "matches private addresses, but these packets have public ones".to_owned());
                let finding = finding.here(here.unwrap_or_else(|| between(cx, first)));
                let private = remedy::private_rules(cx, &blocked).into_iter().filter(|span| *span != place);
                let private = private.map(|span| (span, "matches private addresses".to_owned()));
                let labels = finding.labels.len() + MOST_PLACES;
                remedy.on(with_flows(cx, finding.also_up_to(labels, private), &blocked, 4))
            }
            (Some(mistyped), None) => mistyped.explained(cx, finding, &blocked, &services),
            (None, None) => missed(cx, finding, &blocked, group.filter(|span| *span != place)),
        });
    }
}

/// Returns the location of the group that blocks a flow.
fn group_place(cx: &Context<'_>, blocked: &Blocked) -> Option<Span> {
    let group = cx.document.security_groups.get_index(blocked.groups.first()?.position())?;
    Some(group.0.span)
}

/// The common cause of blocked flows: a mistyped or missing rule.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Cause<'a> {
    direction: Direction,
    groups: &'a [GroupRef],
    meant: Option<(GroupRef, usize, Differs)>,
    services: Option<String>,
    /// The `allow` entry that covers the flow.
    allowed: Option<usize>,
    /// The swapped published ports, if they are the cause.
    crossed: Option<Crossed>,
}

impl<'a> Cause<'a> {
    fn of(cx: &Context<'_>, lint: &Lint, blocked: &'a Blocked) -> Self {
        let meant = blocked.near_miss.map(|miss| {
            let rule = &cx.admission[miss.rule];
            (rule.group, rule.place.rule, miss.differs)
        });
        // Unless its ports are the mistake, one mistyped rule explains the flows on all of its ports.
        let one_rule_for_all = meant.is_some_and(|(_, _, differs)| differs != Differs::Ports);
        let services = (!one_rule_for_all).then(|| blocked.services.to_string());
        let allowed = cx.allowed(lint, cx.flows[blocked.flow].span);
        if let Some(crossed) = Crossed::of(cx, blocked).filter(|_| allowed.is_none()) {
            let (direction, crossed) = (Direction::Inbound, Some(crossed));
            return Self { direction, groups: &[], meant: None, services: None, allowed, crossed };
        }
        Self {
            direction: blocked.direction,
            groups: &blocked.groups,
            meant,
            services,
            allowed,
            crossed: None,
        }
    }
}

/// Completes a finding when no existing rule is similar to the missing one.
fn missed(
    cx: &Context<'_>,
    finding: Diagnostic,
    blocked: &[&Blocked],
    group_place: Option<Span>,
) -> Diagnostic {
    let mut finding = with_flows(cx, finding.here(between(cx, blocked[0])), &blocked[1..], 4);
    if let Some(span) = group_place {
        finding = finding.also(span, "this group needs the rule");
    }
    let mut finding = remedy::rules(cx, blocked).on(finding);
    if let (Some(help), Some(other)) = (&mut finding.help, ssh_endpoint::instead_of_group(cx, blocked[0])) {
        *help = format!("{help}. {other}");
    }
    finding
}

/// A rule that was probably intended for a blocked flow, and the location of its mistake.
struct MistypedRule<'a> {
    differs: Differs,
    rule: &'a StatedRule,
    written: Written<'a>,
    place: Span,
}

impl<'a> MistypedRule<'a> {
    fn of(cx: &'a Context<'_>, blocked: &Blocked) -> Option<Self> {
        let NearMiss { rule, differs, .. } = blocked.near_miss?;
        let rule = &cx.admission[rule];
        let written = Written::of(cx, rule)?;
        let place = match differs {
            Differs::Protocol | Differs::Ports => written.port,
            Differs::Peer => written.peer(rule)?.span,
            Differs::Group => written.span,
        };
        Some(Self { differs, rule, written, place })
    }

    fn explained(
        &self,
        cx: &Context<'_>,
        finding: Diagnostic,
        blocked: &[&Blocked],
        services: &Services,
    ) -> Diagnostic {
        if self.differs == Differs::Peer
            && let Some(explained) = self.client_forgotten(cx, &finding, blocked)
        {
            return explained;
        }
        let Some(instead) = self.correction(cx, blocked, services) else {
            return self.replaced(cx, finding, blocked);
        };
        let finding = finding.here(format!("did you mean `{instead}`?"));
        let finding = with_flows(cx, finding, blocked, 5).help(format!(
            "write `{instead}`; no declared connection uses the current rule ({})",
            words(self.rule, &self.written)
        ));
        finding.suggest(vec![Edit::replace(self.place, instead)])
    }

    /// Returns the text to write at the mistake. `None` if the corrected rule would allow more than the flows need.
    fn correction(&self, cx: &Context<'_>, blocked: &[&Blocked], services: &Services) -> Option<String> {
        let is_uniform = blocked.iter().all(|one| one.services == *services) && services.ranges().len() == 1;
        if !is_uniform || remedy::groups(cx, blocked) != [self.rule.group] {
            return None;
        }
        let is_alone = self.written.peers.len() == 1;
        match self.differs {
            Differs::Protocol | Differs::Ports => {
                let gates = Gates::of(cx.topology, &cx.policy);
                (is_alone && gates.needs_peers_of(&cx.flows, blocked, self.rule))
                    .then(|| services.to_string())
            }
            Differs::Peer if *services == self.rule.traffic.into() => {
                match remedy::peers(cx, blocked, self.rule.group).as_slice() {
                    [one] => Some(one.clone()),
                    // Lists of peers cannot be nested.
                    several => is_alone.then(|| format!("[{}]", several.join(", "))),
                }
            }
            Differs::Peer | Differs::Group => None,
        }
    }

    /// Suggests the missing rules in place of this one.
    fn replaced(&self, cx: &Context<'_>, finding: Diagnostic, blocked: &[&Blocked]) -> Diagnostic {
        let label = match (self.differs, remedy::groups(cx, blocked).first()) {
            (Differs::Group, Some(group)) => format!("should this rule be in `{}`?", cx.policy[*group].name),
            _ => "no declared connection uses this rule".to_owned(),
        };
        let group = &cx.policy[self.rule.group].name;
        let remedy = remedy::rules(cx, blocked).instead_of(self.rule, &self.written, group);
        remedy.on(with_flows(cx, finding.here(label), blocked, 5))
    }
}

impl MistypedRule<'_> {
    /// Suggests adding the client to the rule's peer group, if that group is empty and the client has no declared
    /// group.
    fn client_forgotten(
        &self,
        cx: &Context<'_>,
        finding: &Diagnostic,
        blocked: &[&Blocked],
    ) -> Option<Diagnostic> {
        let group = forgotten_peer(cx, self.rule)?;
        let (name, _) = cx.document.security_groups.get_index(group.position())?;
        let others = match self.rule.direction {
            Direction::Inbound => &blocked[0].from,
            Direction::Outbound => &blocked[0].to,
        };
        let client = others.iter().map(|end| end.party).find(|party| {
            cx.policy.group_of(*party).is_some_and(|group| cx.policy[group].origin != Origin::Stated)
        })?;
        let finding = finding.clone().here(format!("`{}` has no members", name.value));
        let finding = with_flows(cx, finding, blocked, 4).also(name.span, "this group is empty");
        let finding = finding.help(format!("add `groups: {}` to `{}`", name.value, client.name(cx.topology)));
        Some(match Member::of(client) {
            Some(member) => {
                finding.suggest(vec![edit::add(edit::thing(cx.topology, member), "groups", name.as_str())])
            }
            None => finding,
        })
    }
}

/// Returns whether a flow is a default and not declared in the topology file.
pub(super) fn is_assumed(flow: &Flow) -> bool {
    !is_stated(&flow.span)
}

fn is_stated(span: &Span) -> bool {
    span.end > span.start
}

/// Labels the declarations of up to `most` flows with their client and server.
fn with_flows(cx: &Context<'_>, finding: Diagnostic, blocked: &[&Blocked], most: usize) -> Diagnostic {
    let stated = blocked.iter().filter(|one| is_stated(&cx.flows[one.flow].span));
    stated.take(most).fold(finding, |finding, one| finding.also(cx.flows[one.flow].span, between(cx, one)))
}

fn between(cx: &Context<'_>, blocked: &Blocked) -> String {
    let flow = &cx.flows[blocked.flow];
    format!("`{}` to `{}`", flow.client.name(cx.topology), flow.server.name(cx.topology))
}

fn ends<'a>(cx: &Context<'_>, ends: impl Iterator<Item = &'a ShutOut>) -> Vec<String> {
    let mut names: Vec<String> = Vec::new();
    for end in ends {
        let name = if end.all || end.nodes.is_empty() {
            format!("`{}`", end.party.name(cx.topology))
        } else {
            let nodes: Vec<String> =
                end.nodes.iter().map(|node| format!("`{}`", cx.topology[*node].name)).collect();
            list(&nodes)
        };
        if !names.contains(&name) {
            names.push(name);
        }
    }
    names
}

#[cfg(test)]
mod tests {
    use crate::diagnostic::{Diagnostic, Edit};
    use crate::validate;
    use crate::validate::complete;

    fn findings(rules: &str) -> Vec<Diagnostic> {
        let text = format!(
            "\
services:
  store: {{image: 'a:1.0', placement: node, publish: ['2380:2390'], traffic-to: store, quorum: majority}}
security-groups:
  nodes: {{inbound: [{rules}]}}
  other: {{inbound: []}}
"
        );
        let report = validate(&complete(&text));
        assert!(report.topology.is_some(), "{:#?}", report.findings);
        report.findings
    }

    #[test]
    fn a_mistyped_rule_is_shown_with_its_correction() {
        for (rule, meant) in [
            ("{port: 2381/tcp, from: self}", "2380/tcp"),
            ("{port: 3280/tcp, from: self}", "2380/tcp"),
            ("{port: 2390/tcp, from: self}", "2380/tcp"),
            ("{port: 2380/udp, from: self}", "2380/tcp"),
            ("{port: 2300-2399/udp, from: self}", "2380/tcp"),
            ("{port: 2380/tcp, from: other}", "self"),
            ("{port: 2380/tcp, from: 10.0.9.0/24}", "self"),
            ("{port: 2380/tcp, from: 172.20.1.0/24}", "self"),
        ] {
            let found = findings(rule);
            let [one] = found.as_slice() else { panic!("{rule}: {found:#?}") };
            assert_eq!(one.id, "flow-not-admitted", "{rule}");
            assert_eq!(one.labels[0].text, format!("did you mean `{meant}`?"), "{rule}");
            assert_eq!(one.labels[1].text, "`store` to `store`", "{rule}");
            let edits = &one.fix.as_ref().unwrap().edits;
            assert!(matches!(&edits[..], [Edit::Replace { text, .. }] if text == meant), "{rule}: {edits:?}");
        }
    }

    #[test]
    fn swapped_published_ports_are_one_finding() {
        let text = complete(
            "\
services:
  store: {image: 'a:1.0', placement: node, publish: ['2379:2380', '2380:2379'], traffic-to: {to: 'store:2380', scope: other-nodes}}
  client: {image: 'a:1.0', placement: edge, listen: [], traffic-to: 'store:2379'}
security-groups:
  nodes: {inbound: [{port: 2380/tcp, from: self}, {port: 2379/tcp, from: edge}]}
  edge: {inbound: []}
nodes:
  node: {count: 3, first-address: {a: 10.0.1.10, b: 10.0.2.10, c: 10.0.3.10}, os: debian-13, engine: docker-29, groups: nodes}
  edge: {count: 3, first-address: {a: 10.0.1.50, b: 10.0.2.50, c: 10.0.3.50}, os: debian-13, engine: docker-29, groups: edge}
",
        );
        let report = validate(&text);
        let [one] = report.findings.as_slice() else { panic!("{:#?}", report.findings) };
        assert_eq!(one.id, "flow-not-admitted");
        assert_eq!(one.help.as_deref(), Some("write `2379:2379` and `2380:2380`"));
        let fixed = text.replace("'2379:2380', '2380:2379'", "'2379:2379', '2380:2380'");
        assert_eq!(validate(&fixed).findings, []);
    }

    #[test]
    fn a_moved_rule_names_the_client_group_instead_of_self() {
        let report = validate(&complete(
            "\
services:
  edge: {image: 'a:1.0', placement: node, listen: [], traffic-to: main}
databases:
  main: {engine: mysql-8.0, port: 3306, standby: true, groups: database}
security-groups:
  nodes: {inbound: [{port: 3306/tcp, from: self}]}
  database: {inbound: []}
",
        ));
        let [one] = report.findings.as_slice() else { panic!("{:#?}", report.findings) };
        let help = one.help.as_deref().unwrap_or_default();
        assert!(
            help.ends_with("add to `inbound` of `database`: `- {port: 3306/tcp, from: nodes}`"),
            "{help}"
        );
    }

    #[test]
    fn an_unrelated_rule_gets_a_separate_finding() {
        for rule in
            ["{port: 7999/tcp, from: self}", "{port: 2381/tcp, from: other}", "{port: 2381/udp, from: self}"]
        {
            let ids: Vec<_> = findings(rule).iter().map(|finding| finding.id).collect();
            assert_eq!(ids, ["flow-not-admitted", "unused-rule"], "{rule}");
        }
        // External clients are not declared, so their rule may be in use.
        let found = findings("{port: 2380/tcp, from: 198.51.100.0/24}");
        assert!(found.iter().all(|one| one.labels[0].text == "`store` to `store`"), "{found:#?}");
    }
}
