//! Reports an entry of `assert` that is false.

use crate::diagnostic::{Diagnostic, Edit, Severity};
use crate::flow::ConnectionEndpoint;
use crate::lint::{Context, Findings, Found, Lint};
use crate::reach::{Change, Counterexample, Hop, HopKind, Reach, ReachEndpoint};
use crate::topology::Assertion;

pub(super) const LINT: Lint = Lint {
    id: "assertion-fails",
    severity: Severity::Error,
    summary: "A reachability assertion under `assert` is false.",
    reason: "Assertions must stay true when rules, published ports or load balancers change. Examples are \
        `internet cannot reach store` and `web can reach store on 6379/tcp`. `can` means that every client reaches \
        every server, and `cannot` means that no client reaches any server. An assertion without a port applies to \
        any port that has a listener. If `cannot` names a port of a node, load balancer or database, that port must \
        be blocked even without a listener. The finding shows a packet that contradicts the assertion, and what \
        allows or blocks it.",
    source: "The topology file. For the meaning of rules: AWS, Amazon VPC User Guide, \"Control traffic to your AWS \
        resources using security groups\".",
    bad: "\
services:
  web: {image: web:1.4.2, placement: node, publish: [8443:8443]}
security-groups:
  nodes:
    inbound:
      - {port: 8443/tcp, from: 198.51.100.0/24, purpose: the office}
assert:
  - internet cannot reach web
",
    good: "\
services:
  web: {image: web:1.4.2, placement: node, publish: [8443:8443]}
security-groups:
  nodes:
    inbound:
      - {port: 8443/tcp, from: 198.51.100.0/24, purpose: the office}
assert:
  - 198.51.100.0/24 can reach web on 8443/tcp
  - 203.0.113.0/24 cannot reach web
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    if cx.topology.assertions.is_empty() {
        return;
    }
    let reach = Reach::of(cx.topology, &cx.flows, &cx.policy);
    for assertion in &cx.topology.assertions {
        if let Some(found) = reach.contradicted(assertion) {
            if !super::assertion_unenforced::applies(assertion, &found) {
                findings.push(finding(cx, assertion, &found));
            }
        } else if !assertion.can
            && let Some(front) =
                cx.topology.front_between(&assertion.subject, &assertion.object, assertion.ports)
        {
            let (client, server) = (&assertion.sentence.subject, &assertion.sentence.object);
            findings.push(
                LINT.finding(format!("`{client}` may reach `{server}` through `{front}`"), assertion.span)
                    .why("a CDN or a tunnel passes requests on, although the firewall blocks their senders")
                    .help("restrict the site with `clients`. To assert that its ports are closed, name the load balancer instead"),
            );
        }
    }
}

fn finding(cx: &Context<'_>, assertion: &Assertion, found: &Counterexample) -> Diagnostic {
    let topology = cx.topology;
    let (client, server) = (found.client.name(topology), found.server.name(topology));
    let on = found.ports.map_or_else(String::new, |ports| format!(" on {ports}"));
    let word = match (assertion.can, found.certain) {
        (true, true) => "cannot reach",
        (true, false) => "may not reach",
        (false, true) => "can reach",
        (false, false) => "may reach",
    };
    let finding = LINT.finding(format!("`{client}` {word} `{server}`{on}"), assertion.span);
    let removed = vec![Edit::Remove { span: assertion.span }];
    // Prefer a hop on the network to a hop inside a node.
    let wire = |hop: &&Hop| !hop.admitted.is_empty() || !hop.refused.is_empty() || !hop.doubts.is_empty();
    let packet = found.way.hops.iter().rfind(wire).or(found.way.hops.last());
    let packet = packet.map_or_else(String::new, |hop| {
        let source =
            if hop.kind == HopKind::Opens { source(cx, &found.client, hop) } else { hop.source.clone() };
        if let Some(protocol) = found.ports.filter(|ports| ports.whole_protocol().is_some()) {
            return format!("a packet of {protocol} from {source} to {}", hop.destination);
        }
        let protocol = found.ports.map_or("tcp", |ports| ports.protocol.as_str());
        format!("a packet from {source} to {}:{}/{protocol}", hop.destination, hop.ports.first())
    });
    if assertion.can {
        let refused: Vec<&str> = found.way.refusals().map(|refusal| refusal.words.as_str()).collect();
        let doubts = found.way.hops.iter().flat_map(|hop| hop.doubts.iter().map(String::as_str));
        let reasons: Vec<&str> = refused.into_iter().chain(doubts).collect();
        let is_stopped = if found.way.refusals().next().is_some() { "is blocked" } else { "may be blocked" };
        let mut finding = finding.here(format!("{packet} {is_stopped}: {}", reasons.join("; ")));
        let changes = found.way.changes();
        for change in changes.iter().take(3) {
            if let Some(place) = change.place {
                finding = finding.also(place, format!("`{}` is missing here", change.line));
            }
        }
        let write = |change: &&Change| {
            let all: Vec<String> =
                change.with.iter().chain([&change.line]).map(|line| format!("`{line}`")).collect();
            format!("{} in {}", all.join(" and "), change.to)
        };
        let lines: Vec<String> = changes.iter().map(write).collect();
        return finding.suggest(removed).help(match found.way.refusals().next() {
            Some(_) if lines.is_empty() => "remove the assertion, or change the topology".to_owned(),
            None if lines.is_empty() => "declare the unknown values, or remove the assertion".to_owned(),
            _ => format!("write {}; or remove the assertion", lines.join(", ")),
        });
    }
    let doubts: Vec<&str> =
        found.way.hops.iter().flat_map(|hop| hop.doubts.iter().map(String::as_str)).collect();
    let mut finding = finding.here(if found.certain {
        format!("{packet} arrives")
    } else {
        format!("{packet} may arrive: {}", doubts.join("; "))
    });
    if let Some(refusal) = found.way.refusals().next() {
        finding = finding.why(format!("{}, but any future listener will be reachable", refusal.words));
    }
    let rules = found.way.hops.iter().flat_map(|hop| &hop.admitted);
    for admitted in rules.filter(|admitted| admitted.place.is_some()).take(3) {
        finding = finding.also(admitted.place.unwrap_or_default(), "this rule allows it".to_owned());
    }
    finding
        .help("restrict the rules or ports that allow the packet, or remove the assertion")
        .suggest(removed)
}

/// Returns an example source address for the client.
fn source(cx: &Context<'_>, client: &ReachEndpoint, hop: &Hop) -> String {
    match client {
        ReachEndpoint::Internet(addresses) | ReachEndpoint::Addresses(addresses) => addresses
            .as_networks()
            .first()
            .map_or_else(|| hop.source.clone(), |net| net.hosts().next().unwrap_or(net.addr()).to_string()),
        ReachEndpoint::End(ConnectionEndpoint::Node(node)) => cx.topology[*node].address.to_string(),
        ReachEndpoint::End(_) => hop.source.clone(),
    }
}
