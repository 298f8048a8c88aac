//! The connections that the question is about: their sources, interfaces and destinations.

use ipnet::IpNet;

use super::{Clients, Selection};
use crate::netfilter::containers::Containers;
use crate::netfilter::interfaces::Interfaces;
use crate::netfilter::{HostFacts, HostInterface, Known, RuleSet};
use crate::packet::{Family, Field};
use crate::scalar::{InterfacePattern, Intervals};

/// The connections from other machines to a host.
pub(super) struct Scope<'a> {
    family: Family,
    facts: &'a HostFacts,
    containers: Containers,
    interfaces: Interfaces,
    /// The classes of the interfaces that clients arrive on.
    pub(super) inbound: Intervals,
    pub(super) sources: Intervals,
    /// The host's addresses. If they are not known, all addresses that it can have.
    pub(super) addresses: Intervals,
    /// Further addresses that nat rules name, such as the address of a load balancer.
    pub(super) virtual_addresses: Intervals,
    /// The directly connected networks.
    neighbours: Intervals,
    /// The sources are fewer than all possible clients.
    is_narrowed: bool,
}

impl<'a> Scope<'a> {
    pub(super) fn new(
        rules: &RuleSet,
        facts: &'a HostFacts,
        containers: Containers,
        interfaces: Interfaces,
        from: Option<IpNet>,
    ) -> Self {
        let family = rules.family;
        let outside = family.unicast().difference(&containers.networks);
        let mut scope = Self {
            family,
            facts,
            inbound: interfaces.classes(|class| may_be_uplink(class.stem(), &containers)),
            addresses: outside.difference(&containers.services),
            sources: outside,
            virtual_addresses: Intervals::new(),
            neighbours: Intervals::new(),
            is_narrowed: false,
            containers,
            interfaces,
        };
        if let Some(all) = &facts.interfaces {
            let named = nat_destinations(rules).intersection(&scope.addresses);
            scope.virtual_addresses = named.difference(&facts.own(family).unwrap_or_default());
            scope.use_interfaces(all);
        }
        if let Some(from) = from {
            scope.narrow(from);
        }
        scope
    }

    fn use_interfaces(&mut self, all: &[HostInterface]) {
        let family = self.family;
        let addresses = |one: &HostInterface| family.points(one.addresses.iter().map(IpNet::addr));
        let has_address = |one: &&HostInterface| !one.loopback && !addresses(one).is_empty();
        let default_route = self.facts.interfaces_towards(family, &family.unicast());
        let looks_like_uplink = |name: &str| !self.containers.has_interface(name) || default_route == [name];
        // The uplink of a host that is itself a container can have a name such as `veth0`.
        let has_uplink =
            all.iter().any(|one| !one.loopback && !one.addresses.is_empty() && looks_like_uplink(&one.name));
        let is_uplink = |name: &str| {
            looks_like_uplink(name) || !has_uplink && !self.containers.bridges.contains_key(name)
        };
        let (uplinks, inner): (Vec<_>, Vec<_>) =
            all.iter().filter(has_address).partition(|one| is_uplink(&one.name));
        self.inbound = Intervals::points(uplinks.iter().map(|one| self.interfaces.class(&one.name)));
        self.neighbours = union(uplinks.iter().map(|one| one.networks(family)));
        let own = union(uplinks.into_iter().chain(all.iter().filter(|one| one.loopback)).map(addresses));
        self.addresses = own.intersection(&family.unicast());
        let inner = union(inner.iter().map(|one| one.networks(family)));
        self.sources =
            self.sources.difference(&inner).union(&self.neighbours).intersection(&family.unicast());
        // Neighbours can connect to a host that has link-local addresses only.
        if self.addresses.is_empty() {
            self.addresses = own.intersection(&family.link_local());
            self.sources = self.neighbours.intersection(&family.link_local());
            self.is_narrowed = true;
        }
        self.sources = self.sources.difference(&own);
    }

    fn narrow(&mut self, from: IpNet) {
        let asked =
            if Family::of(from.addr()) == self.family { Intervals::from(from) } else { Intervals::new() };
        let is_outside = asked.meets(&self.sources);
        let routed = self.towards(&asked);
        if !is_outside {
            self.inbound = routed;
        } else if routed.meets(&self.inbound) && !self.facts.has_route_inside(from) {
            self.inbound = self.inbound.intersection(&routed);
        }
        self.sources = if is_outside || self.is_narrowed { self.sources.intersection(&asked) } else { asked };
        self.is_narrowed = true;
    }

    /// Returns the classes of the interfaces that packets to these addresses may leave on.
    pub(super) fn towards(&self, addresses: &Intervals) -> Intervals {
        let classes =
            |names: &[&str]| Intervals::points(names.iter().map(|name| self.interfaces.class(name)));
        let mut routed = self.facts.interfaces_towards(self.family, addresses);
        let bridges = &self.containers.bridges;
        if routed.len() == 1 {
            return classes(&routed);
        }
        if let Some((bridge, _)) = bridges.iter().find(|(_, behind)| addresses.is_subset(behind)) {
            return classes(&[bridge]);
        }
        routed.retain(|name| !bridges.contains_key(*name));
        if !routed.is_empty() {
            return classes(&routed);
        }
        self.interfaces.classes(|class| match class {
            InterfacePattern::Name(name) => name != "lo" && !bridges.contains_key(name),
            // Calico names each of its interfaces in a rule, and drops packets to any other `cali+`.
            InterfacePattern::Prefix(prefix) => !prefix.starts_with("cali"),
        })
    }

    /// Returns true if these DNAT targets are addresses of the host, or `None` if the input does not say.
    pub(super) fn is_own(&self, targets: &Intervals) -> Option<bool> {
        match self.facts.own(self.family) {
            Some(own) if targets.is_subset(&own) => Some(true),
            Some(own) => (!targets.meets(&own)).then_some(false),
            None if targets.is_subset(&self.family.loopback()) => Some(true),
            None => targets.is_subset(&self.containers.targets).then_some(false),
        }
    }

    /// Describes the clients of some packets.
    pub(super) fn clients(&self, packets: &Known) -> Clients {
        let of = |field| packets.get(&field).cloned().unwrap_or_default();
        let (sources, addresses, inbound) = (of(Field::Source), of(Field::Destination), of(Field::Inbound));
        let names = |classes| self.interfaces.patterns(classes).0.iter().map(ToString::to_string).collect();
        let other_interfaces = self.inbound.difference(&inbound);
        let are_exactly = |networks: &Intervals| {
            if self.is_narrowed {
                sources == networks.intersection(&self.family.link_local()).difference(&self.addresses)
            } else {
                sources == networks.intersection(&self.sources)
            }
        };
        Clients {
            are_local: are_exactly(&self.neighbours) || are_exactly(&self.family.private()),
            sources: if self.is_narrowed {
                Selection::Only(sources.bridged(&self.sources))
            } else {
                selection(&sources, &self.sources)
            },
            interfaces: match self.interfaces.patterns(&inbound) {
                _ if other_interfaces.is_empty() => Selection::All,
                (_, true) => Selection::Except(names(&other_interfaces)),
                (_, false) => Selection::Only(names(&inbound)),
            },
            addresses: match selection(&addresses, &self.addresses) {
                Selection::All => Selection::All,
                _ if self.facts.interfaces.is_some() => Selection::Only(addresses),
                some => some,
            },
            source_ports: selection(&of(Field::SourcePort), &all_ports()),
        }
    }
}

/// Returns true if clients may arrive on an interface of which only the name, or a prefix of the name, is known.
fn may_be_uplink(name: &str, containers: &Containers) -> bool {
    // `br-+` matches `br-lan` too. `veth0`, which `veth+` matches, can be the uplink of a host that is itself a container.
    let is_ambiguous = name == "br-" || name.strip_prefix("veth").is_some_and(|rest| rest.len() <= 2);
    is_ambiguous || name != "lo" && !containers.has_interface(name)
}

pub(super) fn all_ports() -> Intervals {
    Intervals::from_to(1, u16::MAX.into())
}

fn union(sets: impl Iterator<Item = Intervals>) -> Intervals {
    Intervals::of(sets.flat_map(|set| set.iter().collect::<Vec<_>>()).collect())
}

/// Returns the destinations that rules of nat PREROUTING name.
fn nat_destinations(rules: &RuleSet) -> Intervals {
    let tables = rules.tables.keys().filter(|name| name.starts_with("nat"));
    let chains = tables.flat_map(|table| rules.asked((table, "PREROUTING")));
    union(
        chains.flat_map(|(_, chain)| &chain.rules).filter_map(|rule| rule.values(Field::Destination, false)),
    )
}

/// Describes `some` of `all` by the smaller side.
fn selection(some: &Intervals, all: &Intervals) -> Selection<Intervals> {
    let others = all.difference(some);
    if others.is_empty() {
        Selection::All
    } else if others.count() < some.count() {
        Selection::Except(others.bridged(all))
    } else {
        Selection::Only(some.bridged(all))
    }
}
