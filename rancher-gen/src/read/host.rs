//! Reads the state of a host from one text: the output of [`COLLECT`], or any of its commands in any order.

use std::collections::BTreeSet;

use rancher_topology::netfilter::open::{Cause, Doubt, Host, OtherTable};
use rancher_topology::netfilter::{HostFacts, RuleSet};
use rancher_topology::packet::Family;
use rancher_topology::scalar::Protocol;
use rancher_topology::{Diagnostic, Span};

use super::pasted::{BackEnd, Part, Pasted};
use super::{Note, ip_address, ip_route, ipset, iptables, nft, sockets};

/// A shell script that prints everything that [`read`] uses. It changes nothing on the host.
pub const COLLECT: &str = include_str!("collect.sh");

const BEGIN: &str = "# begin of rancher-gen rules collect";
const END: &str = "# end of rancher-gen rules collect";

/// The state of a host.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
#[non_exhaustive]
pub struct Read {
    /// The host for each address family whose rules are in the text.
    pub hosts: Vec<Host>,
    /// The inputs that the text lacks.
    pub missing: BTreeSet<Missing>,
    /// The lines that were ignored or repaired.
    pub notes: Vec<Note>,
    /// The lines for which `iptables-restore` would refuse the rules.
    pub refusals: Vec<Note>,
}

/// An input that a text lacks.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Missing {
    /// The iptables rules of a family.
    Rules(Family),
    /// One table, as after `iptables -S` or `iptables-save -t`.
    Table(&'static str),
    /// The native nftables tables.
    Nftables,
    /// The host's addresses.
    Addresses,
    /// The listeners of one protocol, or of all.
    Listeners(Option<Protocol>),
}

/// Reads the state of a host. `family` applies to a dump that does not name its own.
///
/// # Errors
/// The text has no iptables rules, a part of it is malformed, or the output of [`COLLECT`] is incomplete.
pub fn read(text: &str, family: Option<Family>) -> Result<Read, Vec<Diagnostic>> {
    let is_collected = check_collected(text)?;
    let pasted = Pasted::of(text);
    let mut read = Read::default();
    if let Some(span) = failure(text, "failed: iptables") {
        return Err(vec![
            Diagnostic::error(iptables::UNREADABLE, "the IPv4 rules could not be collected", span)
                .here("this command failed")
                .help("run the command on the host as root to see its error"),
        ]);
    }
    let mut dumps = read.dumps(&pasted, family)?;
    // ip6tables-save can fail on a host without IPv6. The answer for IPv4 still holds.
    if failure(text, "failed: ip6tables").is_some() {
        dumps.retain(|rules| rules.family == Family::V4);
    }
    // On a host without the iptables programs, nft shows all tables.
    let is_nft_only = dumps.is_empty() && is_collected && pasted.has(Part::Nftables);
    // Without root, iptables-legacy-save can print nothing and succeed. Only the script rules that out.
    if dumps.iter().all(|rules| rules.tables.is_empty() && !is_collected) && !is_nft_only {
        return Err(vec![iptables::no_rule_set(text)]);
    }
    for family in [Family::V4, Family::V6] {
        let mut host = Host::new(family);
        host.rules = dumps.iter().filter(|rules| rules.family == family).cloned().collect();
        if host.rules.is_empty() {
            read.missing.insert(Missing::Rules(family));
            if !is_nft_only {
                continue;
            }
        }
        if !is_collected {
            read.missing.extend(missing_table(&host.rules, !text.contains("COMMIT")));
        }
        host.facts = read.facts(&pasted, family)?;
        host.listeners = sockets::read(&pasted.only(|part| part == Part::Sockets), family, &mut read.notes);
        let unlisted =
            [Protocol::Tcp, Protocol::Udp].into_iter().find(|one| !host.listeners.contains_key(one));
        read.missing
            .extend(unlisted.map(|one| Missing::Listeners((!host.listeners.is_empty()).then_some(one))));
        (host.other_tables, host.marking_tables) =
            nft::read(&pasted.only(|part| part == Part::Nftables), family, &host.rules);
        host.other_tables.extend(legacy_tables(&pasted, family));
        read.hosts.push(host);
    }
    read.missing.extend((!pasted.has(Part::Nftables)).then_some(Missing::Nftables));
    read.notes.extend(iptables::ignored_prose(&pasted));
    read.notes.sort_by_key(|note| note.line);
    read.notes.dedup();
    Ok(read)
}

impl Read {
    fn dumps(&mut self, pasted: &Pasted, default: Option<Family>) -> Result<Vec<RuleSet>, Vec<Diagnostic>> {
        let mut all = Vec::new();
        for (dump, is_empty) in pasted.dumps() {
            if is_empty {
                all.extend(dump.family.map(|family| RuleSet { family, tables: [].into() }));
                continue;
            }
            let text = pasted.only(|part| part == Part::Rules(dump));
            let mut read = iptables::read_dump(&text, dump.family.or(default))?;
            self.refusals.extend(read.remarks.extract_if(.., |note| iptables::is_refusal(note)));
            if read.has_left_out {
                let other = if read.rules.family == Family::V4 { Family::V6 } else { Family::V4 };
                all.push(iptables::read_dump(&text, Some(other))?.rules);
            } else {
                self.notes.extend(read.remarks);
            }
            all.push(read.rules);
        }
        Ok(all)
    }

    fn facts(&mut self, pasted: &Pasted, family: Family) -> Result<HostFacts, Vec<Diagnostic>> {
        let only = |wanted| pasted.only(|part| part == wanted) + "\n";
        let sets = ipset::read(&only(Part::Sets), family)?;
        let mut unread = sets.notes;
        let mut facts = HostFacts { sets: sets.sets, ..HostFacts::default() };
        if let Ok(read) = ip_address::read_family(&only(Part::Addresses), family) {
            unread.extend(read.notes);
            // A list without this family, or with a single interface, is often filtered (`ip -4`, `ip address show docker0`).
            let mut addresses = read.interfaces.iter().flat_map(|one| &one.addresses);
            let has_family =
                addresses.any(|net| Family::of(net.addr()) == family) || pasted.has(Part::Routes(family));
            if !read.has_more && has_family && read.interfaces.len() > 1 {
                facts = HostFacts::of_interfaces(read.interfaces, facts.sets);
            }
        }
        self.missing.extend(facts.interfaces.is_none().then_some(Missing::Addresses));
        self.notes.extend(
            unread.into_iter().map(|note| Note { text: format!("not understood: {}", note.text), ..note }),
        );
        let routes = [Family::V4, Family::V6].map(|typed| ip_route::read(&only(Part::Routes(typed)), typed));
        let routes: Vec<_> = routes
            .into_iter()
            .flatten()
            .flatten()
            .filter(|route| Family::of(route.to.addr()) == family)
            .collect();
        if !routes.is_empty() {
            facts.routes = Some(routes);
        }
        Ok(facts)
    }
}

/// Returns true if the text is the output of [`COLLECT`].
fn check_collected(text: &str) -> Result<bool, Vec<Diagnostic>> {
    let find =
        |mark| super::lines(text).find(|(_, line, _)| line.trim().ends_with(mark)).map(|(.., span)| span);
    let error = |span: Span| {
        Diagnostic::error(iptables::UNREADABLE, "the collected text is cut off", span)
            .here("it begins here, and its last line is missing")
            .help("run the script again and copy all of its output")
    };
    match (find(BEGIN), find(END)) {
        (Some(begin), None) => Err(vec![error(begin)]),
        (begin, _) => Ok(begin.is_some()),
    }
}

/// Returns the line in which [`COLLECT`] reports a failed command.
fn failure(text: &str, report: &str) -> Option<Span> {
    let is_report = |line: &str| {
        line.trim_start_matches(['>', ' ']).starts_with(report) && line.trim_end().ends_with("-save")
    };
    super::lines(text).find(|(_, line, _)| is_report(line)).map(|(.., span)| span)
}

/// Returns a table that the host probably has, and the dumps lack. `iptables -S` lists one table at a time.
fn missing_table(dumps: &[RuleSet], is_list: bool) -> Option<Missing> {
    let table = |name| dumps.iter().find_map(|rules| rules.tables.get(name));
    match (table("filter"), table("nat")) {
        (None, Some(_)) => Some(Missing::Table("filter")),
        (Some(filter), None) if is_list || publishes_ports(filter) => Some(Missing::Table("nat")),
        _ => None,
    }
}

/// Returns whether a filter table has chains of Docker or Kubernetes, which publish ports in the nat table.
pub(crate) fn publishes_ports(filter: &rancher_topology::netfilter::Table) -> bool {
    ["DOCKER", "DOCKER-USER", "KUBE-FORWARD", "KUBE-SERVICES"]
        .iter()
        .any(|name| filter.chains.contains_key(*name))
}

/// Returns the iptables-legacy tables that a warning announces, unless the text has them.
fn legacy_tables(pasted: &Pasted, family: Family) -> Option<OtherTable> {
    let line = pasted.first_line(Part::LegacyWarning(family))?;
    let mut dumps = pasted.dumps();
    dumps.retain(|(dump, _)| dump.family == Some(family));
    let has_them = dumps.len() > 1 || dumps.iter().any(|(dump, _)| dump.back_end == Some(BackEnd::Legacy));
    let doubt = Doubt { cause: Cause::Legacy, line, text: "iptables-legacy".to_owned() };
    (!has_them).then_some(OtherTable { doubt, blocks_input: true, blocks_forward: true, translates: true })
}
