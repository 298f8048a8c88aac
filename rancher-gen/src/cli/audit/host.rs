//! Compares a host's rule set with its node in the topology.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use crate::exit::Exit;
use crate::read::{Note, ip_address, ipset, iptables};
use crate::report::Source;
use rancher_topology::Topology;
use rancher_topology::audit::{self, Addresses, HostAudit, HostDifference, NeededBy};
use rancher_topology::flow::FlowGraph;
use rancher_topology::netfilter::{Decision, RuleSet};
use rancher_topology::packet::Family;
use rancher_topology::policy::needs_direct_routing;
use rancher_topology::scalar::DifferenceKind;
use rancher_topology::topology::NodeId;
use schemars::JsonSchema;
use serde::Serialize;

use super::Answer;
use crate::cli::rules::FamilyName;
use crate::cli::{Compared, Failure, input, words};

/// The drift of a node's rule set.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(super) struct Printed {
    /// The input file.
    live: String,
    node: String,
    /// `IPv4` or `IPv6`.
    family: String,
    result: Compared,
    /// Interfaces in the topology that the host lacks.
    missing_interfaces: Vec<String>,
    /// True if the node's address is on no declared interface. If none is declared, all interfaces count.
    address_elsewhere: bool,
    differences: Vec<PrintedDifference>,
    /// Rules that allow extra traffic, and that the topology does not need.
    unneeded_rules: Vec<UnneededRule>,
    /// True if every rule was checked for `unneeded-rules`.
    all_unneeded_rules: bool,
    /// Reasons why the result may be incomplete.
    notes: Vec<String>,
}

/// Packets that the host treats differently from the topology.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
struct PrintedDifference {
    /// `admits`, `refuses`, `may-admit` or `may-refuse`.
    kind: &'static str,
    certain: bool,
    packets: words::Packets,
    example: words::OnePacket,
    /// The rules or policies that allow or block the example.
    decided_by: Vec<Decided>,
    /// The lines of rules whose match is unknown and could change the verdict.
    depends_on_lines: Vec<usize>,
    /// The flows, rules and host functions that need these packets.
    needed_by: Vec<String>,
}

#[derive(Serialize, JsonSchema)]
struct Decided {
    table: &'static str,
    chain: String,
    /// Null if the chain's policy decides. `rule` is then null too.
    line: Option<usize>,
    rule: Option<String>,
    admits: bool,
}

#[derive(Serialize, JsonSchema)]
struct UnneededRule {
    table: String,
    chain: String,
    line: usize,
    rule: String,
}

/// An audit's result and its inputs.
struct Host<'t> {
    topology: &'t Topology,
    flows: FlowGraph,
    node: NodeId,
    family: Family,
    audit: HostAudit,
    /// Reasons why the result may be incomplete.
    notes: Vec<String>,
}

/// The facts about a host that its rule set lacks.
pub(super) struct Surroundings {
    pub(super) family: Option<FamilyName>,
    /// The output of `ip address`.
    pub(super) interfaces: Option<Source>,
    /// The output of `ipset save`.
    pub(super) ipset: Option<Source>,
}

pub(super) fn audit(
    host: &Surroundings,
    topology: &Topology,
    node: NodeId,
    live: &Source,
) -> Result<Answer, Failure> {
    let mut notes = Vec::new();
    let add_notes = |source: &Source, all: Vec<Note>, notes: &mut Vec<String>| {
        notes.extend(
            all.into_iter()
                .map(|note| format!("{}:{}: not understood: {}", source.name, note.line, note.text)),
        );
    };
    let rules = rules(live, host.family.map(FamilyName::family), &mut notes, &add_notes)?;
    let addresses = if let Some(source) = &host.interfaces {
        let read = input::parsed(source, |text| ip_address::read_family(text, rules.family))?;
        add_notes(source, read.notes, &mut notes);
        if read.has_more { Addresses::Some(read.interfaces) } else { Addresses::All(read.interfaces) }
    } else {
        let assumed = "assuming that the host has only the topology's addresses (see --interfaces)";
        notes.push(assumed.to_owned());
        Addresses::OfModel
    };
    let sets = match &host.ipset {
        Some(source) => {
            let read = input::parsed(source, |text| ipset::read(text, rules.family))?;
            add_notes(source, read.notes, &mut notes);
            read.sets
        }
        None => BTreeMap::new(),
    };
    let flows = FlowGraph::of(topology);
    let audit = audit::host(topology, &flows, node, &rules, addresses, sets);
    if !audit.whole {
        notes.push(format!("{}: there may be more differences than are listed", live.name));
    }
    let host = Host { topology, flows, node, family: rules.family, audit, notes };
    Ok(Answer {
        human: host.human(live),
        printed: super::Printed::Rules(host.printed(live)),
        exit: host.exit(),
        notes: host.notes,
    })
}

/// Reads the rule set. A host without rules prints tables without chains, or nothing.
fn rules(
    live: &Source,
    family: Option<Family>,
    notes: &mut Vec<String>,
    add_notes: &impl Fn(&Source, Vec<Note>, &mut Vec<String>),
) -> Result<RuleSet, Failure> {
    // The dump's header names its family. `--family` applies only without a header.
    let named = live.text.lines().find(|line| line.starts_with('#') && line.contains("Generated by"));
    if live.text.lines().all(|line| line.trim().is_empty() || line.starts_with('#')) {
        let named = named.map(|line| if line.contains("ip6tables") { Family::V6 } else { Family::V4 });
        let Some(family) = named.or(family) else {
            let message = format!("{}: the file is empty, so its address family is unknown", live.name);
            let failure = Failure::said(Exit::Usage, message);
            return Err(failure
                .and("if it is a rule set, it blocks nothing: add --family v4 or --family v6")
                .and("if it is the output of `docker inspect` or `docker ps`, the node has no containers"));
        };
        notes.push(format!("{}: the file has no rules, so nothing is blocked", live.name));
        return Ok(RuleSet { family, tables: BTreeMap::new() });
    }
    let family = family.filter(|_| named.is_none());
    let read = input::parsed(live, |text| iptables::read(text, family))?;
    notes.extend(read.remarks.iter().map(|note| format!("{}:{}: {}", live.name, note.line, note.text)));
    add_notes(live, read.notes, notes);
    Ok(read.rules)
}

const KINDS: [(DifferenceKind, &str, &str); 4] = [
    (DifferenceKind::Admits, "admits", "allowed, but the topology blocks it"),
    (DifferenceKind::Refuses, "refuses", "blocked, but the topology allows it"),
    (DifferenceKind::MayAdmit, "may-admit", "may be allowed, but the topology blocks it"),
    (DifferenceKind::MayRefuse, "may-refuse", "may be blocked, but the topology allows it"),
];

impl Host<'_> {
    fn exit(&self) -> Exit {
        let certain = |one: &HostDifference| one.packets.kind.is_certain();
        let HostAudit { differences, missing_interfaces, address_elsewhere, whole, .. } = &self.audit;
        if differences.iter().any(certain) || !missing_interfaces.is_empty() || *address_elsewhere {
            Exit::No
        } else if differences.is_empty() && *whole {
            Exit::Done
        } else {
            Exit::Uncertain
        }
    }

    fn human(&self, live: &Source) -> String {
        let mut out = String::new();
        let name = &self.topology[self.node].name;
        let family = match self.family {
            Family::V4 => "IPv4",
            Family::V6 => "IPv6",
        };
        let verdict = match self.exit() {
            Exit::Done => "matches the topology",
            Exit::No => "differs from the topology",
            _ => "may differ from the topology",
        };
        let _ = writeln!(out, "{}: {family} of {name} {verdict}", live.name);
        for interface in &self.audit.missing_interfaces {
            let _ = writeln!(
                out,
                "\nthe topology's interface {interface} is not on the host: rules that name it protect nothing"
            );
        }
        if self.audit.address_elsewhere {
            let address = self.topology[self.node].address;
            let none = if self.audit.policy.interfaces.is_empty() {
                "no interface of the host"
            } else {
                "none of the interfaces that the topology declares"
            };
            let _ = writeln!(out, "\n{address} is on {none}");
        }
        for (kind, _, title) in KINDS {
            let mut of_kind = self.audit.differences.iter().filter(|one| one.packets.kind == kind).peekable();
            if of_kind.peek().is_some() {
                let _ = writeln!(out, "\n{title}:");
            }
            for one in of_kind {
                self.difference(&mut out, one);
            }
        }
        if !self.audit.unneeded.is_empty() || !self.audit.all_unneeded {
            let _ = writeln!(out, "\nrules that the topology does not need:");
            for rule in &self.audit.unneeded {
                let _ = writeln!(out, "  line {}: {} ({})", rule.line, rule.text, rule.table);
            }
        }
        if !self.audit.all_unneeded {
            let _ = writeln!(out, "  there may be more: not every rule was checked");
        }
        out
    }

    fn difference(&self, out: &mut String, one: &HostDifference) {
        let _ = writeln!(out, "  {}", words::line(self.family, &one.packets.packets));
        let example = &one.packets.example;
        let leaves =
            example.outbound.as_ref().map_or_else(String::new, |name| format!(", leaving on {name}"));
        let _ = writeln!(out, "    for example {}{leaves}", words::packet(example));
        for decision in Self::decisions(one) {
            let word = if decision.admits { "allowed" } else { "blocked" };
            let (table, chain) = (decision.table, &decision.chain);
            let _ = match &decision.rule {
                Some((line, rule)) => writeln!(out, "    {word} by line {line}: {rule} ({table})"),
                None => writeln!(out, "    {word} by the policy of {chain} ({table})"),
            };
        }
        if !one.trace.unclear.is_empty() {
            let lines: Vec<String> = one.trace.unclear.iter().map(ToString::to_string).collect();
            let _ = writeln!(out, "    depends on line {}", lines.join(", "));
        }
        for needed in &one.needed_by {
            let _ = writeln!(out, "    needed by {}", self.needed(needed));
        }
    }

    /// Returns the blocking decision, or else the allowing rules, or else the filter table's policies.
    fn decisions(one: &HostDifference) -> Vec<&Decision> {
        let all = &one.trace.decisions;
        match all.last() {
            Some(last) if !last.admits => vec![last],
            _ if all.iter().any(|one| one.rule.is_some()) => {
                all.iter().filter(|one| one.rule.is_some()).collect()
            }
            _ => all.iter().filter(|one| one.table == "filter").collect(),
        }
    }

    fn needed(&self, needed: &NeededBy) -> String {
        match needed {
            NeededBy::Flow(id) => {
                let flow = &self.flows[*id];
                let (client, server) = (flow.client.name(self.topology), flow.server.name(self.topology));
                format!("the flow {client} → {server} {}", flow.ports)
            }
            NeededBy::Rule(at) => {
                let rule = self.audit.policy.rules.get(*at);
                rule.map_or_else(String::new, |rule| {
                    let purpose = rule.purpose.as_ref().map_or("no stated purpose", |text| text.as_str());
                    format!("the rule {} from {} ({purpose})", rule.traffic, rule.peers.name)
                })
            }
            NeededBy::Dhcp => "the node itself: DHCP replies".to_owned(),
            NeededBy::Answers => "the node itself: packets of established connections".to_owned(),
            NeededBy::PathMtu => {
                "the node itself: path MTU discovery, without which oversized packets are lost".to_owned()
            }
            NeededBy::Neighbours => {
                "the node itself: neighbour discovery, without which it has no IPv6".to_owned()
            }
            NeededBy::Routers => {
                "the node itself: its IPv6 address comes from a router's advertisements".to_owned()
            }
            NeededBy::Loopback => "the node itself: packets between its own processes".to_owned(),
            NeededBy::Routed => self.routed(),
            _ => String::new(),
        }
    }

    fn routed(&self) -> String {
        let routed = "networks that are routed to containers";
        if needs_direct_routing(self.topology, self.topology[self.node].pool) {
            format!(
                "{routed}: Docker forwards the packets if /etc/docker/daemon.json has \"allow-direct-routing\": true and the container runs"
            )
        } else {
            format!("{routed}: Docker forwards the packets if the container runs")
        }
    }

    fn printed(&self, live: &Source) -> Printed {
        let HostAudit { differences, unneeded, all_unneeded, missing_interfaces, address_elsewhere, .. } =
            &self.audit;
        let unneeded = unneeded.iter().map(|rule| UnneededRule {
            table: rule.table.clone(),
            chain: rule.chain.clone(),
            line: rule.line,
            rule: rule.text.clone(),
        });
        Printed {
            live: live.name.clone(),
            node: self.topology[self.node].name.to_string(),
            family: self.family.to_string(),
            result: Compared::of(self.exit()),
            missing_interfaces: missing_interfaces.clone(),
            address_elsewhere: *address_elsewhere,
            differences: differences.iter().map(|one| self.printed_difference(one)).collect(),
            unneeded_rules: unneeded.collect(),
            all_unneeded_rules: *all_unneeded,
            notes: self.notes.clone(),
        }
    }

    fn printed_difference(&self, one: &HostDifference) -> PrintedDifference {
        let kind = KINDS.iter().find(|(kind, ..)| *kind == one.packets.kind);
        let decided = Self::decisions(one).into_iter().map(|decision| Decided {
            table: decision.table,
            chain: decision.chain.clone(),
            line: decision.rule.as_ref().map(|(line, _)| *line),
            rule: decision.rule.as_ref().map(|(_, text)| text.clone()),
            admits: decision.admits,
        });
        PrintedDifference {
            kind: kind.map_or("", |(_, word, _)| word),
            certain: one.packets.kind.is_certain(),
            packets: words::Packets::of(self.family, &one.packets.packets),
            example: words::OnePacket::of(&one.packets.example),
            decided_by: decided.collect(),
            depends_on_lines: one.trace.unclear.clone(),
            needed_by: one.needed_by.iter().map(|needed| self.needed(needed)).collect(),
        }
    }
}
