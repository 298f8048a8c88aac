//! The words that name things in commands, and the labels of ports.

use std::collections::HashMap;

use rancher_topology::Topology;
use rancher_topology::scalar::{Ports, Protocol};

use crate::output::docs::many;

/// The kinds of things that have each name.
pub(super) struct Words<'t>(HashMap<&'t str, Vec<&'static str>>);

impl<'t> Words<'t> {
    pub(super) fn of(topology: &'t Topology) -> Self {
        let names = (topology.nodes.iter().map(|own| ("node", &own.name)))
            .chain(topology.pools.iter().map(|own| ("pool", &own.name)))
            .chain(topology.zones().into_iter().map(|zone| ("zone", zone)))
            .chain(topology.externals.iter().map(|own| ("endpoint", &own.name)))
            .chain(topology.databases.iter().map(|own| ("database", &own.name)))
            .chain(topology.load_balancers.iter().map(|own| ("load-balancer", &own.name)))
            .chain(topology.services.iter().flat_map(|own| [("service", &own.name), ("service", &own.role)]));
        let mut all: HashMap<&str, Vec<&str>> = HashMap::new();
        for (kind, name) in names {
            let kinds = all.entry(name).or_default();
            if !kinds.contains(&kind) {
                kinds.push(kind);
            }
        }
        Self(all)
    }

    /// Returns the word for `reach`.
    pub(super) fn endpoint(&self, kind: &str, name: &str) -> String {
        // A pool takes precedence over its only node, and a service over a pool.
        let weaker = match kind {
            "pool" => "node",
            "service" => "pool",
            _ => "zone",
        };
        self.word(kind, name, ["zone", weaker])
    }

    /// Returns the word for `simulate --fail`.
    pub(super) fn failure(&self, kind: &str, name: &str) -> String {
        self.word(kind, name, ["pool", "endpoint"])
    }

    fn word(&self, kind: &str, name: &str, ignored: [&str; 2]) -> String {
        let mut kinds = self.0.get(name).into_iter().flatten();
        if kinds.any(|other| *other != kind && !ignored.contains(other)) {
            format!("{kind}:{name}")
        } else {
            name.to_owned()
        }
    }
}

/// Lists ports in about `room` characters, and counts the rest. TCP is not named.
pub(super) fn ports(all: &[Ports], room: usize) -> String {
    let mut all = all.to_vec();
    all.sort_by_key(|one| (one.protocol, one.range.first(), std::cmp::Reverse(one.range.last())));
    all.dedup_by(|next, kept| next.protocol == kept.protocol && kept.range.contains(next.range.last()));
    let mut text = String::new();
    for (position, one) in all.iter().enumerate() {
        let word = if one.protocol == Protocol::Tcp { one.range.to_string() } else { one.to_string() };
        if position > 0 && text.len() + word.len() > room {
            return format!("{text} +{}", all.len() - position);
        }
        text.extend([if position > 0 { ", " } else { "" }, &word]);
    }
    text
}

/// Counts things: `1 node`, `5,000 nodes`.
pub(super) fn counted(count: usize, noun: &str) -> String {
    format!("{} {noun}{}", many::count(count), if count == 1 { "" } else { "s" })
}

/// Compares a part with the whole: `2 of 3`.
pub(super) fn part(count: usize, of: usize) -> String {
    format!("{} of {}", many::count(count), many::count(of))
}
