//! The ports of a host that other machines can connect to: its own processes and its forwarded ports.
//!
//! `scope` chooses the packets, `walk` sends them through the chains, and `rows` groups the results by port.
//!
//! It walks sets of packets, so each row knows its rules. `lower` evaluates the matches, `ordinary` gives the clients, and
//! `containers` the container networks. It does not evaluate nftables.

mod header;
mod rows;
mod scope;
mod walk;

use std::collections::BTreeMap;
use std::net::IpAddr;

use ipnet::IpNet;

use super::containers::Containers;
use super::lower::{Lowering, Shared, all_rules};
use super::{AddressSet, Decision, Dimension, Entry, HostFacts, Known, RuleSet, Translation};
use crate::packet::Family;
use crate::scalar::{Intervals, Ports, Protocol};
use scope::Scope;

/// The state of a host for one address family.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Host {
    /// The address family.
    pub family: Family,
    /// The rules of each iptables back end (nft, legacy). A packet has to pass all of them.
    pub rules: Vec<RuleSet>,
    /// Interfaces, routes and sets.
    pub facts: HostFacts,
    /// The listeners of each protocol whose listeners are known.
    pub listeners: BTreeMap<Protocol, Vec<Listener>>,
    /// Tables that exist and are not evaluated.
    pub other_tables: Vec<OtherTable>,
    /// Tables that can set marks and are not evaluated. With such a table, all marks are unknown.
    pub marking_tables: Vec<Doubt>,
}

/// A listening socket.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Listener {
    /// The bound address, or `None` for all addresses.
    pub address: Option<IpAddr>,
    /// The bound interface, or `None` for all interfaces.
    pub interface: Option<String>,
    /// The port.
    pub port: u16,
    /// The name of the process, if known.
    pub process: Option<String>,
}

/// A table whose rules are not evaluated, such as a native nftables table.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OtherTable {
    /// The doubt that the table casts on a port.
    pub doubt: Doubt,
    /// The table can block packets to processes of the host.
    pub blocks_input: bool,
    /// The table can block forwarded packets.
    pub blocks_forward: bool,
    /// The table can forward further ports.
    pub translates: bool,
}

/// Neighbouring ports that are open to the same clients and lead to the same place.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct OpenPort {
    /// The ports that clients connect to.
    pub ports: Ports,
    /// The clients.
    pub clients: Clients,
    /// The places that the connections lead to. A load balancer has several.
    pub backends: Vec<Backend>,
    /// The rules that allow or forward the connections, and the rules that block other clients.
    pub decisions: Vec<Decision>,
    /// The connections pass a rate limit.
    pub rate_limited: bool,
    /// The reasons why the port may be closed after all. Empty if it is certainly open.
    pub doubts: Vec<Doubt>,
}

/// The reasons why ports are closed to all clients.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
#[non_exhaustive]
pub struct Closed {
    /// The rules and policies that block the connections, and the nat rules that they pass, in the order of the path.
    pub decisions: Vec<Decision>,
    /// The rules allow some of the connections, but no process listens.
    pub lacks_listener: bool,
}

/// The clients that a port is open to.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Clients {
    /// The addresses of the clients.
    pub sources: Selection<Intervals>,
    /// The sources are exactly the directly connected networks, or all private ranges.
    pub are_local: bool,
    /// The interfaces that the connections arrive on.
    pub interfaces: Selection<Vec<String>>,
    /// The addresses that the clients connect to.
    pub addresses: Selection<Intervals>,
    /// The source ports.
    pub source_ports: Selection<Intervals>,
}

/// A part of all possible values.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Selection<T> {
    /// All values.
    All,
    /// These values.
    Only(T),
    /// All other values.
    Except(T),
}

/// The place that a connection leads to.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Backend {
    /// The host itself.
    Host {
        /// The first and last port, if a rule redirects the connection.
        ports: Option<(u16, u16)>,
        /// The name of the listening process, if known.
        process: Option<String>,
    },
    /// A container, a pod or another machine.
    Forwarded(Translation),
    /// A rule that is not understood chooses the place.
    Unknown,
}

/// A reason why a port is neither certainly open nor certainly closed.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Doubt {
    /// The kind of reason.
    pub cause: Cause,
    /// The line of the rule or table, from 1.
    pub line: usize,
    /// The text of the rule, or the name of the table.
    pub text: String,
}

/// The kinds of [`Doubt`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Cause {
    /// A native nftables table can block the port.
    Nftables,
    /// The host has iptables-legacy tables, which are not in the input.
    Legacy,
    /// The contents of a set are missing.
    Set,
    /// A DNAT target may be an address of the host, or of another machine.
    Addresses,
    /// The interface towards a DNAT target decides.
    Routes,
    /// A DNAT target is a loopback address, which needs `route_localnet`.
    Loopback,
    /// A rule is masked, cut off or not understood.
    Unreadable,
    /// A rule depends on more than addresses and ports, such as a MAC address or the time.
    Match,
    /// A rule matches at random, or chooses one of several backends.
    Chance,
}

impl Host {
    /// Returns a host without rules, facts or listeners.
    #[must_use]
    pub fn new(family: Family) -> Self {
        let (rules, facts, listeners, other_tables) = Default::default();
        Self { family, rules, facts, listeners, other_tables, marking_tables: Vec::new() }
    }

    /// Returns the open and possibly open ports, ordered by protocol and port. `from` and `ports` narrow the question.
    ///
    /// Returns `None` if the answer is too large, for example because of an address mask with holes.
    #[must_use]
    pub fn open_ports(&self, from: Option<IpNet>, ports: Option<Ports>) -> Option<Vec<OpenPort>> {
        self.open_and_closed(from, ports).map(|(open, _)| open)
    }

    /// Like [`Self::open_ports`], and also returns why the other ports of the question are closed.
    #[must_use]
    pub fn open_and_closed(
        &self,
        from: Option<IpNet>,
        ports: Option<Ports>,
    ) -> Option<(Vec<OpenPort>, Closed)> {
        let rules = self.merged_rules();
        let containers = Containers::of(&rules);
        let mut facts = self.facts.clone();
        // Docker 28.0.0 keeps the networks of its bridges in a set.
        if !containers.bridges.is_empty() {
            let entry = |behind: &Intervals| Entry {
                dimensions: vec![Dimension::Addresses(behind.clone())],
                not: false,
            };
            let bridges = AddressSet::Entries(containers.bridges.values().map(entry).collect());
            facts.sets.entry(format!("docker-ext-bridges-{}", self.family)).or_insert(bridges);
        }
        let bound = self.listeners.values().flatten().filter_map(|listener| listener.interface.as_deref());
        let shared = Shared::new(self.family, &[&rules], facts.names().chain(bound));
        let scope = Scope::new(&rules, &facts, containers, shared.interfaces.clone(), from);
        let lowering = Lowering::new(shared, &rules, &facts, &Known::new());
        rows::rows(walk::walk(self, &scope, lowering, ports)?, &scope)
    }

    /// Returns true if an address belongs to the host itself, as far as its addresses are known.
    #[must_use]
    pub fn has_address(&self, address: IpAddr) -> bool {
        let own = self.facts.addresses(self.family).unwrap_or_default().union(&self.family.loopback());
        own.meets(&self.family.points([address]))
    }

    /// Returns true if kube-proxy runs in IPVS mode. Its services have neither DNAT rules nor listeners then.
    #[must_use]
    pub fn uses_ipvs(&self) -> bool {
        self.rules.iter().flat_map(all_rules).any(|rule| rule.text.contains("--match-set KUBE-CLUSTER-IP"))
    }

    /// Returns the tables of all back ends in one rule set, named `filter 0`, `filter 1` and so on.
    fn merged_rules(&self) -> RuleSet {
        let tables = self.rules.iter().enumerate().flat_map(|(back_end, rules)| {
            rules.tables.iter().map(move |(name, table)| (format!("{name} {back_end}"), table.clone()))
        });
        RuleSet { family: self.family, tables: tables.collect() }
    }
}
