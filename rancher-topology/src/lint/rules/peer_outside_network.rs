//! A rule whose peer is a private range that no packet comes from.

use super::faulty;
use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};

pub(super) const LINT: Lint = Lint {
    id: "peer-outside-network",
    severity: Severity::Warning,
    summary: "A rule's peer is a private range outside the network that no endpoint declares.",
    reason: "Packets from private addresses need a route. Without one, the rule matches no traffic. Usually the range \
        is mistyped or belongs to another network. Declare an office or a network that is connected by VPN or \
        peering under `endpoints`.",
    source: "RFC 1918, section 3; RFC 4193, section 4.1.",
    bad: "\
services:
  store: {image: store:3.6.4, placement: node, publish: [7000:7000], traffic-to: store}
security-groups:
  nodes:
    inbound:
      - {port: 7000/tcp, from: self}
      - {port: 7000/tcp, from: 172.20.1.0/24}
",
    good: "\
services:
  store: {image: store:3.6.4, placement: node, publish: [7000:7000], traffic-to: store}
security-groups:
  nodes:
    inbound:
      - {port: 7000/tcp, from: self}
",
    instead_of: &["unused-rule", "rule-wider-than-flows"],
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for rule in faulty(cx, |rule| rule.peer_is_nowhere) {
        findings.push(
            LINT.finding(format!("{} matches no traffic", rule.words()), rule.place())
                .here("a private range outside the network")
                .also(
                    cx.document.network.cidr.span,
                    format!("the network is {}", cx.topology.network.extent()),
                )
                .why("packets from private addresses need a route, and none is declared")
                .help(
                    "correct the range, or declare it if it is connected by VPN or peering: \
                     `endpoints: {office: {addresses: RANGE}}`",
                ),
        );
    }
}
