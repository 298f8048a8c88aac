//! Prints the chains of a [`Firewall`](rancher_topology::policy::firewall::Firewall) for `iptables-restore`. It decides nothing.
//!
//! Source: iptables-extensions(8).

use std::fmt::{self, Write as _};

use ipnet::IpNet;
use rancher_topology::policy::firewall::{Action, AddressType, Chain, Condition, Rule};
use rancher_topology::scalar::PortRange;
use serde::Serialize;

use super::sets;
use crate::output::RenderError;
use crate::quote::{Format, iptables_comment};
use crate::template::{Piece, Raw};

/// The two forms of a rule file.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Form {
    /// For `firewall.sh`: large groups are ipsets, undeclared connections are recorded, and no rule leads to the chains.
    Partial,
    /// For `iptables-restore` alone.
    Complete,
}

/// The data for `rules.v4.j2` and `rules.v6.j2`.
#[derive(Serialize)]
pub(super) struct Table<'c> {
    is_complete: bool,
    chains: Vec<PrintedChain<'c>>,
}

#[derive(Serialize)]
struct PrintedChain<'c> {
    name: Raw,
    comment: Option<&'c str>,
    is_for_undeclared: bool,
    /// A line for each rule.
    rules: Raw,
}

pub(super) fn table(chains: &[Chain], form: Form) -> Result<Table<'_>, RenderError> {
    let mut printed = Vec::new();
    for chain in chains {
        let mut lines = String::new();
        let is_for_undeclared = chain.name == Chain::UNDECLARED;
        // The installer allows the resolvers that the node really has, in place of the expected ones.
        let has_own_exceptions = is_for_undeclared && form == Form::Partial;
        for rule in chain.rules.iter().filter(|rule| !has_own_exceptions || rule.action != Action::Return) {
            print_rule(&mut lines, &chain.name, rule, form)?;
        }
        printed.push(PrintedChain {
            name: Raw::quoted(Format::Iptables, &[Piece::Checked(&chain.name)])?,
            comment: chain.comment.as_deref(),
            is_for_undeclared,
            rules: Raw::quoted(Format::Iptables, &[Piece::Checked(&lines)])?,
        });
    }
    Ok(Table { is_complete: form == Form::Complete, chains: printed })
}

/// A rule of iptables has one source, so this can print several lines. They differ only between `start` and `end`.
fn print_rule(lines: &mut String, chain: &str, rule: &Rule, form: Form) -> Result<(), RenderError> {
    let (mut start, mut end) = (format!("-A {chain}"), String::new());
    let mut sources: &[IpNet] = &[];
    let mut comment = rule.comment.clone();
    let mut protocol = 0;
    for condition in &rule.conditions {
        match condition {
            Condition::Source(peers) => match sets::name_of(peers).filter(|_| form == Form::Partial) {
                Some(set) => {
                    write!(start, " -m set --match-set {set} src")?;
                    comment = comment.map(|purpose| format!("{purpose} from {}", peers.name));
                }
                None => sources = &peers.networks,
            },
            Condition::Interface(pattern) => write!(start, " -i {pattern}")?,
            Condition::Protocol(number) => {
                protocol = *number;
                print_protocol(&mut end, protocol)?;
            }
            Condition::Destination(network) => write!(end, " -d {network}")?,
            Condition::NotDestination(network) => write!(end, " ! -d {network}")?,
            Condition::DestinationType(types) => {
                let names: Vec<&str> = types.iter().copied().map(type_name).collect();
                write!(end, " -m addrtype --dst-type {}", names.join(","))?;
            }
            Condition::NotDestinationType(kind) => {
                write!(end, " -m addrtype ! --dst-type {}", type_name(*kind))?;
            }
            Condition::DestinationOnInterface => {
                end.push_str(" -m addrtype --dst-type LOCAL --limit-iface-in");
            }
            Condition::SourcePorts(range) => print_ports(&mut end, "--sport", *range)?,
            Condition::DestinationPorts(range) => print_ports(&mut end, "--dport", *range)?,
            Condition::NotSyn => end.push_str(" ! --syn"),
            Condition::IcmpType(kind) => print_icmp_type(&mut end, protocol, *kind)?,
            Condition::HopLimit(limit) => write!(end, " -m hl --hl-eq {limit}")?,
            Condition::EstablishedOrRelated => end.push_str(" -m conntrack --ctstate ESTABLISHED,RELATED"),
            Condition::Reply => end.push_str(" -m conntrack --ctstate ESTABLISHED --ctdir REPLY"),
            Condition::Related => end.push_str(" -m conntrack --ctstate RELATED"),
            Condition::SourceRateAbove { per_second, burst } => write!(
                end,
                " -m hashlimit --hashlimit-above {per_second}/sec --hashlimit-burst {burst} --hashlimit-mode srcip --hashlimit-name rgen-ping"
            )?,
        }
    }
    if let Some(comment) = comment {
        write!(end, " -m comment --comment {}", iptables_comment(&comment)?)?;
    }
    match &rule.action {
        Action::Return => end.push_str(" -j RETURN"),
        Action::Drop => end.push_str(" -j DROP"),
        Action::Jump(chain) => write!(end, " -j {chain}")?,
        Action::Goto(chain) => write!(end, " -g {chain}")?,
    }

    if sources.is_empty() {
        writeln!(lines, "{start}{end}")?;
    }
    for source in sources {
        writeln!(lines, "{start} -s {source}{end}")?;
    }
    Ok(())
}

fn print_protocol(text: &mut String, number: u8) -> fmt::Result {
    match number {
        1 => text.write_str(" -p icmp"),
        6 => text.write_str(" -p tcp"),
        17 => text.write_str(" -p udp"),
        58 => text.write_str(" -p ipv6-icmp"),
        _ => write!(text, " -p {number}"),
    }
}

fn print_ports(text: &mut String, option: &str, range: PortRange) -> fmt::Result {
    let (first, last) = (range.first(), range.last());
    if first == last { write!(text, " {option} {first}") } else { write!(text, " {option} {first}:{last}") }
}

fn print_icmp_type(text: &mut String, protocol: u8, kind: u8) -> fmt::Result {
    match (protocol, kind) {
        (1, 3) => text.write_str(" --icmp-type destination-unreachable"),
        (1, 8) => text.write_str(" --icmp-type echo-request"),
        (1, 11) => text.write_str(" --icmp-type time-exceeded"),
        (1, 12) => text.write_str(" --icmp-type parameter-problem"),
        (1, _) => write!(text, " --icmp-type {kind}"),
        _ => write!(text, " --icmpv6-type {kind}"),
    }
}

const fn type_name(kind: AddressType) -> &'static str {
    match kind {
        AddressType::Local => "LOCAL",
        AddressType::Unicast => "UNICAST",
        AddressType::Broadcast => "BROADCAST",
        AddressType::Multicast => "MULTICAST",
    }
}
