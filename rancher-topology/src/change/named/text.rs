//! The changes as lines of text, under titles.

use std::fmt;

use itertools::Itertools as _;

use super::data::Data;
use super::{Comparison, Line, Placement};
use crate::change::{
    Changes, Ends, Example, Life, ListeningChange, Quorum, QuorumChange, TrafficChange, ValueChange,
};
use crate::policy::ServiceRange;
use crate::reach::names::names;
use crate::scalar::DifferenceKind;

/// The maximum number of names per list.
const MOST: usize = 4;

/// Prints each change in a line, under the title of its kind.
impl fmt::Display for Changes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut sections = vec![("images", self.images.iter().map(value).collect::<Vec<_>>())];
        if self.traffic.is_none() {
            sections.push(("traffic", vec!["not compared: too many distinct endpoints".to_owned()]));
        }
        for (title, lines) in &self.named.traffic_sections {
            sections.push((title, lines.iter().map(|(line, _example)| line.clone()).collect()));
        }
        sections.extend(self.named.other_sections.iter().cloned());
        sections.retain(|(_, lines)| !lines.is_empty());
        if sections.is_empty() {
            return writeln!(f, "no change of images, traffic, placement, data or addresses");
        }
        for (title, lines) in sections {
            writeln!(f, "{title}:")?;
            for line in lines {
                writeln!(f, "  {line}")?;
            }
        }
        Ok(())
    }
}

impl Comparison<'_> {
    pub(super) fn traffic_sections(&self) -> Vec<(&'static str, Vec<Line>)> {
        let mut sections = Vec::new();
        for kind in DifferenceKind::ALL {
            let changes = self.changes.traffic.iter().flatten().filter(|change| change.kind == kind);
            let lines = changes.map(|change| (self.traffic(change), Some(example(&change.example))));
            sections.push((traffic_title(kind), lines.collect()));
        }
        sections
    }

    pub(super) fn other_sections(&self, data: &[Data]) -> Vec<(&'static str, Vec<String>)> {
        let changes = self.changes;
        vec![
            ("IPv6 rules", changes.over_v6.iter().map(value).collect()),
            ("outbound rules, which no node enforces", changes.unenforced_rules.iter().map(value).collect()),
            ("container firewall", changes.container_firewall.iter().map(value).collect()),
            ("listening", changes.listening.iter().map(|change| self.listening(change)).collect()),
            ("load balancers", changes.load_balancers.iter().map(value).collect()),
            ("placement", self.placed()),
            ("stored data", data.iter().map(|data| data.message.clone()).collect()),
            ("quorum", changes.quorum.iter().map(quorum).collect()),
            ("addresses", changes.addresses.iter().map(value).collect()),
            ("versions", changes.versions.iter().map(value).collect()),
        ]
    }

    /// `2181/tcp from internet to mgmt-host-4 (new), where zookeeper listens`.
    fn traffic(&self, change: &TrafficChange) -> String {
        let listening = match change.listening.as_deref() {
            Some([]) => ", with no listener".to_owned(),
            Some(owners) if owners != ["itself"] => format!(", where {} listens", owners.join(", ")),
            _ => String::new(),
        };
        let all = |ends: &[Ends]| ends.iter().map(|ends| self.ends(ends)).join("; ");
        let ends = if change.from == change.to && change.from.len() == 1 {
            format!("between {}", all(&change.to))
        } else {
            format!("from {} to {}", all(&change.from), all(&change.to))
        };
        format!("{} {ends}{listening}", change.services)
    }

    fn ends(&self, ends: &Ends) -> String {
        let name = names(self.topology(ends.life), &ends.members);
        match ends.life {
            Life::Stays => name,
            Life::Comes => format!("{name} (new)"),
            Life::Goes => format!("{name} (removed)"),
        }
    }

    fn listening(&self, change: &ListeningChange) -> String {
        let who = |owners: &[String]| {
            if owners.is_empty() { "no listener".to_owned() } else { owners.join(", ") }
        };
        let (before, after) = (who(&change.before), who(&change.after));
        format!("{} of {}: {after}, was {before}", change.services, self.ends(&change.at))
    }

    /// Returns the placement changes. Nodes or services with the same change share a line.
    fn placed(&self) -> Vec<String> {
        let mut groups: Vec<(Placement, Vec<String>)> = Vec::new();
        for change in &self.changes.placement {
            let own = self.placement(change);
            let same = |known: &&mut (Placement, Vec<String>)| {
                let known = &known.0;
                (known.what, known.change) == (own.what, own.change)
                    && known.more == own.more
                    && known.gone == own.gone
            };
            match groups.iter_mut().find(same) {
                Some((_, names)) => names.push(own.name),
                None => groups.push((Placement { name: String::new(), ..own }, vec![own.name])),
            }
        }
        let line = |(own, names): (Placement, Vec<String>)| {
            let Placement { what, change, more, gone, .. } = own;
            let word = if change == "is renamed" { "was" } else { "now on" };
            let words = [
                (!more.is_empty()).then(|| format!("{word} {}", few(&more))),
                (!gone.is_empty()).then(|| format!("no longer on {}", few(&gone))),
            ];
            let words: Vec<String> = words.into_iter().flatten().collect();
            let colon = if words.is_empty() { "" } else { ": " };
            let change = match change {
                "comes" => "added",
                "goes" => "removed",
                "is renamed" => "renamed",
                other => other,
            };
            format!("{what} {change}: {}{colon}{}", few(&names), words.join("; "))
        };
        groups.into_iter().map(line).collect()
    }
}

const fn traffic_title(kind: DifferenceKind) -> &'static str {
    match kind {
        DifferenceKind::Admits => "traffic that is now allowed",
        DifferenceKind::Refuses => "traffic that is now blocked",
        DifferenceKind::MayAdmit => "traffic that may now be allowed",
        DifferenceKind::MayRefuse => "traffic that may now be blocked",
    }
}

/// `tcp 203.0.113.1 → 172.22.1.210:22`.
fn example(example: &Example) -> String {
    let Example { source, destination, service, .. } = example;
    match service {
        ServiceRange::Ports(ports) if ports.whole_protocol().is_none() => {
            format!("{} {source} → {destination}:{}", ports.protocol, ports.range)
        }
        other => format!("{other} {source} → {destination}"),
    }
}

fn value(change: &ValueChange) -> String {
    let what = &change.what;
    match (&change.before, &change.after) {
        (Some(before), Some(after)) => format!("{what}: {after}, was {before}"),
        (None, Some(after)) => format!("{what} added: {after}"),
        (Some(before), None) => format!("{what} removed: {before}"),
        (None, None) => what.clone(),
    }
}

fn quorum(change: &QuorumChange) -> String {
    let words = |quorum: Quorum| {
        let survives = match quorum.tolerated() {
            0 => "no failure".to_owned(),
            1 => "1 failure".to_owned(),
            more => format!("{more} failures"),
        };
        format!("{} of {} (survives {survives})", quorum.needed, quorum.members)
    };
    let name = &change.service;
    match (change.before, change.after) {
        (Some(before), Some(after)) => format!("{name}: needs {}, was {}", words(after), words(before)),
        (None, Some(after)) => format!("{name} added: needs {}", words(after)),
        (Some(before), None) => format!("{name} removed: needed {}", words(before)),
        (None, None) => name.clone(),
    }
}

/// Joins names with commas. A long list ends in "and N more".
#[must_use]
pub fn few(names: &[String]) -> String {
    if names.len() <= MOST {
        return names.join(", ");
    }
    format!("{} and {} more", names[..MOST - 1].join(", "), names.len() - (MOST - 1))
}
