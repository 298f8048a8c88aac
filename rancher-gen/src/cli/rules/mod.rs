//! Shared arguments and input of the commands that analyse a rule set without a topology.

pub(super) mod command;
pub(super) mod diff;
pub(super) mod matrix;
pub(super) mod open;
pub(super) mod packets;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use crate::read::{self, Note};
use clap::ValueEnum;
use rancher_topology::Diagnostic;
use rancher_topology::netfilter::{Hook, HostFacts, Rule, RuleSet};
use rancher_topology::packet::Family;

use super::Failure;
use super::input;

/// Optional information about the host of a rule set.
#[derive(Debug, clap::Args)]
pub(super) struct Host {
    /// The host's `ip address` output, which gives its addresses and the networks of each interface
    #[arg(long, value_name = "FILE", requires = "rules")]
    interfaces: Option<PathBuf>,
    /// The host's `ipset save` output
    #[arg(long, value_name = "FILE", requires = "rules")]
    ipset: Option<PathBuf>,
    /// The address family, if the rule set does not indicate one or contains both
    #[arg(long, value_enum, requires = "rules")]
    family: Option<FamilyName>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum FamilyName {
    V4,
    V6,
}

impl FamilyName {
    pub(super) const fn family(self) -> Family {
        match self {
            Self::V4 => Family::V4,
            Self::V6 => Family::V6,
        }
    }
}

/// A path through a host, named after its chain in the `filter` table.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
#[value(rename_all = "UPPER")]
pub(super) enum ChainName {
    /// To processes of the host
    Input,
    /// Through the host
    Forward,
    /// From processes of the host
    Output,
}

impl ChainName {
    pub(super) const ALL: [Self; 3] = [Self::Input, Self::Forward, Self::Output];

    pub(super) const fn hook(self) -> Hook {
        match self {
            Self::Input => Hook::Input,
            Self::Forward => Hook::Forward,
            Self::Output => Hook::Output,
        }
    }

    pub(super) const fn as_str(self) -> &'static str {
        match self {
            Self::Input => "INPUT",
            Self::Forward => "FORWARD",
            Self::Output => "OUTPUT",
        }
    }
}

/// A parsed rule set and the facts about its host.
pub(super) struct Rules {
    pub(super) rules: RuleSet,
    pub(super) facts: HostFacts,
    /// True if the file has both address families and `--family` is not set.
    pub(super) is_half: bool,
    /// True if rules may be missing: the dump is cut off or warns of other tables.
    pub(super) has_more: bool,
    /// The parts that were not understood, each with its file name.
    pub(super) notes: Vec<(String, Note)>,
}

/// The maximum number of rules to list for an unknown answer.
const MOST_RULES: usize = 10;

impl Rules {
    /// Prints why an answer is unknown, with the rules of `chain` that may cause it.
    fn tell_why(&self, path: &Path, chain: ChainName) {
        let mut unsure = self.rules.unsure(&self.facts, chain.hook());
        unsure.dedup_by(|one, other| (one.line, &one.text) == (other.line, &other.text));
        if unsure.is_empty() {
            super::tell(
                "note: unknown answers depend on packet fields that were left out (interfaces),\n\
                 or on which of several destinations is chosen\n",
            );
            return;
        }
        super::tell(
            "note: unknown answers depend on more than the packet, or on missing sets and\n\
             addresses (--ipset, --interfaces). These rules may be the cause:\n",
        );
        for rule in unsure.iter().take(MOST_RULES) {
            super::tell(&format!("  {}\n", located(path, rule)));
        }
        if let Some(more) = unsure.len().checked_sub(MOST_RULES).filter(|more| *more > 0) {
            super::tell(&format!("  and {more} more rules\n"));
        }
    }
}

/// Formats a rule with its file and line.
fn located(path: &Path, rule: &Rule) -> String {
    format!("{}:{}: {}", path.display(), rule.line, rule.text)
}

/// Reads a rule set and the files about its host, and prints a note for each thing that is not understood in them. Notes in
/// `printed` are not printed again: two rule sets can share the files about their host.
pub(super) fn read(path: &Path, host: &Host, printed: &mut BTreeSet<String>) -> Result<Rules, Failure> {
    let family = host.family.map(FamilyName::family);
    let (name, read) = file(path, |text| read::iptables::read(text, family))?;
    let mut tell = |text: String| {
        if printed.insert(text.clone()) {
            super::tell(&text);
        }
    };
    for Note { line, text } in &read.remarks {
        tell(format!("note: {name}:{line}: {text}\n"));
    }
    let mut notes = named(&name, read.notes);
    let mut facts = HostFacts::default();
    if let Some(path) = &host.ipset {
        let (name, sets) = file(path, |text| read::ipset::read(text, read.rules.family))?;
        facts.sets = sets.sets;
        notes.extend(named(&name, sets.notes));
    }
    if let Some(path) = &host.interfaces {
        let (name, interfaces) = file(path, |text| read::ip_address::read_family(text, read.rules.family))?;
        // An unreadable address could be any address, so the whole list is ignored.
        if !interfaces.has_more {
            facts = HostFacts::of_interfaces(interfaces.interfaces, facts.sets);
        }
        notes.extend(named(&name, interfaces.notes));
    }
    for (name, Note { line, text }) in &notes {
        tell(format!("note: {name}:{line}: not understood, may match or not: {text}\n"));
    }
    let is_half = read.has_left_out && family.is_none();
    Ok(Rules { rules: read.rules, facts, is_half, has_more: read.has_more, notes })
}

fn named(name: &str, notes: Vec<Note>) -> Vec<(String, Note)> {
    notes.into_iter().map(|note| (name.to_owned(), note)).collect()
}

/// Reads a file that is not a topology.
fn file<T>(
    path: &Path,
    read: impl FnOnce(&str) -> Result<T, Vec<Diagnostic>>,
) -> Result<(String, T), Failure> {
    let source = input::source(path)?;
    let read = input::parsed(&source, read)?;
    Ok((source.name, read))
}
