//! The JSON output of `tighten`.

use crate::report::Source;
use crate::report::place::Lines;
use rancher_topology::policy::Endpoints;
use rancher_topology::tighten::{Admitted, Kept, RulePackets, RuleWords, Tightened, Widened};
use schemars::{JsonSchema, Schema};
use serde::Serialize;

/// The narrowest rules that still allow every declared flow.
#[derive(Serialize, JsonSchema)]
#[schemars(title = "Tightening")]
#[serde(rename_all = "kebab-case")]
struct Printed {
    /// The file that was read.
    file: String,
    /// True if there is no diff and nothing to change by hand.
    tight: bool,
    /// False if running `tighten` on the new text would change it further.
    finished: bool,
    /// The number of rules before the change. Each peer of a rule counts as one rule.
    rules_before: usize,
    /// The number of rules after the change.
    rules_after: usize,
    /// Traffic that is no longer allowed.
    closed: Vec<Part>,
    /// Newly allowed traffic that no flow needs: a rule applies to all members of its group and peer. Line numbers
    /// refer to the new text.
    opened: Vec<Part>,
    /// Flows that were blocked and are now allowed.
    admitted: Vec<Flow>,
    /// Flows that are still blocked.
    missing: Vec<Flow>,
    /// Rules that are kept although they allow more than the flows need.
    kept: Vec<KeptRule>,
    /// Rules that were widened to fit the provider's quota of rules per group.
    widened: Vec<WidenedRule>,
    /// Groups that exceed the provider's rule quota in one direction.
    crowded: Vec<List>,
    /// A unified diff of the text.
    diff: String,
    /// The new text.
    text: String,
}

/// A rule with one peer, as it was written.
#[derive(Serialize, JsonSchema)]
struct Rule {
    group: String,
    /// `inbound` or `outbound`.
    direction: &'static str,
    /// `22/tcp`, `8000-8100/udp`, `icmp`, `any`.
    port: String,
    peer: String,
    /// The line of the file, counted from 1.
    line: usize,
}

/// Traffic that only one version of the file allows. The rules of the other endpoint are not considered.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
struct Part {
    rule: Rule,
    ports: String,
    /// The peers, as networks. Peers without a fixed address are omitted.
    networks: Vec<String>,
    example: Packet,
    /// The SSH and ICMP part, which administrators may need but flows do not declare. Null if there is none.
    for_people: Option<String>,
}

/// An example packet, with names or addresses.
#[derive(Serialize, JsonSchema)]
struct Packet {
    from: String,
    to: String,
    port: String,
}

/// A flow in one direction.
#[derive(Serialize, JsonSchema)]
struct Flow {
    client: String,
    server: String,
    ports: String,
    /// `inbound` for the server's rules, `outbound` for the client's rules.
    direction: &'static str,
}

/// A rule that is kept.
#[derive(Serialize, JsonSchema)]
struct KeptRule {
    rule: Rule,
    /// The reason for keeping it.
    because: String,
}

/// A rule whose peers were merged to fit the quota.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
struct WidenedRule {
    group: String,
    /// `inbound` or `outbound`.
    direction: &'static str,
    ports: String,
    peers: Vec<String>,
    /// The number of peers that an exact rule would need.
    exact_peers: usize,
    /// The networks that are allowed unnecessarily.
    networks: Vec<String>,
}

/// The rules of a group in a direction.
#[derive(Serialize, JsonSchema)]
struct List {
    group: String,
    /// `inbound` or `outbound`.
    direction: &'static str,
}

/// Returns the JSON Schema of the output.
pub(in crate::cli) fn schema() -> Schema {
    schemars::schema_for!(Printed)
}

pub(super) fn json(source: &Source, tightened: &Tightened, diff: &str) -> String {
    let (lines, new_lines) = (Lines::of(&source.text), Lines::of(&tightened.text));
    let rule_in = |lines: &Lines<'_>, rule: &RuleWords| Rule {
        group: rule.group.clone(),
        direction: rule.direction.as_str(),
        port: rule.traffic.to_string(),
        peer: rule.peer.to_string(),
        line: lines.range(rule.span).0.line,
    };
    let rule = |rule: &RuleWords| rule_in(&lines, rule);
    let part = |rule: Rule, one: &RulePackets| Part {
        rule,
        ports: one.services.to_string(),
        networks: networks(&one.peers),
        example: Packet { from: one.from.clone(), to: one.to.clone(), port: one.service.to_string() },
        for_people: Some(one.for_people()).filter(|own| !own.is_empty()).map(|own| own.to_string()),
    };
    let kept = |one: &Kept| KeptRule { rule: rule(&one.rule), because: super::because(&one.because) };
    let widened = |one: &Widened| WidenedRule {
        group: one.group.clone(),
        direction: one.direction.as_str(),
        ports: one.services.to_string(),
        peers: one.peers.iter().map(ToString::to_string).collect(),
        exact_peers: one.exact,
        networks: networks(&one.others),
    };
    let crowded = tightened.crowded.iter();
    let printed = Printed {
        file: source.name.clone(),
        tight: tightened.is_tight(),
        finished: tightened.finished,
        rules_before: tightened.before,
        rules_after: tightened.after,
        closed: tightened.closed.iter().map(|one| part(rule(&one.rule), one)).collect(),
        opened: tightened.opened.iter().map(|one| part(rule_in(&new_lines, &one.rule), one)).collect(),
        admitted: tightened.admitted.iter().map(flow).collect(),
        missing: tightened.missing.iter().map(flow).collect(),
        kept: tightened.kept.iter().map(kept).collect(),
        widened: tightened.widened.iter().map(widened).collect(),
        crowded: crowded
            .map(|(group, direction)| List { group: group.clone(), direction: direction.as_str() })
            .collect(),
        diff: diff.to_owned(),
        text: tightened.text.clone(),
    };
    crate::cli::json(&printed)
}

fn flow(one: &Admitted) -> Flow {
    Flow {
        client: one.client.clone(),
        server: one.server.clone(),
        ports: one.services.to_string(),
        direction: one.direction.as_str(),
    }
}

fn networks(endpoints: &Endpoints) -> Vec<String> {
    endpoints.as_networks().iter().map(ToString::to_string).collect()
}
