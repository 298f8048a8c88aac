//! Reports an entry of `assert` that holds only by a rule which nothing enforces.

use crate::diagnostic::{Diagnostic, Severity};
use crate::lint::{Context, Findings, Found, Lint};
use crate::policy::Direction;
use crate::reach::{Cause, Counterexample, Reach};
use crate::topology::Assertion;

macro_rules! with_company {
    ($addresses:literal) => {
        concat!(
            "\
security-groups: {}
nodes:
  app: {hosts: {app: 10.0.1.10}, os: debian-13, engine: docker-29}
  data: {hosts: {data: 10.0.1.20}, os: debian-13, engine: docker-29}
services:
  web: {image: web:1.4.2, placement: app}
  store: {image: store:1.4.2, placement: data, publish: [7700:7700]}
endpoints:
  company: {addresses: ",
            $addresses,
            ", traffic-to: [app:22, data:22, store]}
assert:
  - web cannot reach store
"
        )
    };
}

pub(super) const LINT: Lint = Lint {
    id: "assertion-unenforced",
    severity: Severity::Warning,
    summary: "An assertion holds only by a rule that nothing enforces.",
    reason: "Outside AWS, a node's firewall filters only inbound packets, so a connection works without an outbound rule. \
             No rendered file configures the firewall of a database or load balancer that runs outside the nodes. \
             If a firewall of your provider has the same rules, allow this finding.",
    source: "The rendered firewall, which has rules only for arriving packets.",
    bad: with_company!("10.0.0.0/16"),
    good: with_company!("10.0.9.0/24"),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

pub(super) fn applies(assertion: &Assertion, found: &Counterexample) -> bool {
    !assertion.can && found.way.unenforced().next().is_some()
}

fn check(cx: &Context<'_>, findings: &mut Findings) {
    if cx.topology.enforces_outbound_rules() || cx.topology.assertions.iter().all(|assertion| assertion.can) {
        return;
    }
    let reach = Reach::of(cx.topology, &cx.flows, &cx.policy);
    for assertion in &cx.topology.assertions {
        if let Some(found) = reach.contradicted(assertion)
            && applies(assertion, &found)
        {
            findings.push(finding(cx, assertion, &found));
        }
    }
}

fn finding(cx: &Context<'_>, assertion: &Assertion, found: &Counterexample) -> Diagnostic {
    let (client, server) = (found.client.name(cx.topology), found.server.name(cx.topology));
    let on = found.ports.map_or_else(String::new, |ports| format!(" on {ports}"));
    let missing: Vec<&str> = found.way.unenforced().map(|refusal| refusal.words.as_str()).collect();
    let finding = LINT
        .finding(format!("nothing blocks `{client}` from reaching `{server}`{on}"), assertion.span)
        .here(format!("{}, but nothing enforces that", missing.join(", and ")));

    if found.way.unenforced().any(|refusal| matches!(refusal.cause, Cause::NoRule(Direction::Inbound, _))) {
        return finding
            .why(format!("no rendered file configures the firewall of `{server}`"))
            .help("give that firewall the same rules, and allow this finding");
    }
    let finding = finding.why("a node's firewall filters only inbound packets");
    let mut rules = found.way.hops.iter().flat_map(|hop| &hop.admitted);
    let Some(rule) = rules.rfind(|admitted| admitted.rule.direction == Direction::Inbound) else {
        return finding.help(
            "give the client only an `internal` bridge. Or block the connection in a firewall of your provider, and allow this finding",
        );
    };
    let finding = finding.help(format!(
        "{}. Narrow these addresses, so that they leave out the node of `{client}`",
        rule.words
    ));
    match rule.place {
        Some(place) => finding.also(place, "this rule lets the connection in".to_owned()),
        None => finding,
    }
}
