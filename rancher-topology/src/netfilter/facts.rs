//! Facts that verdicts depend on and that a rule set lacks: the host's interfaces, addresses and sets.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use ipnet::IpNet;

use crate::packet::{Family, number};
use crate::scalar::Intervals;

/// The known facts about a host. Missing facts are not guessed: an answer that depends on one is "possibly".
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct HostFacts {
    /// Every interface of the host, if they are known.
    pub interfaces: Option<Vec<HostInterface>>,
    /// The routes of the host, if known. The longest prefix wins. If several routes have that prefix, a packet may take
    /// any of them.
    pub routes: Option<Vec<HostRoute>>,
    /// The sets of `ipset`, by name.
    pub sets: BTreeMap<String, AddressSet>,
}

/// An interface of a host, as `ip address` prints it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HostInterface {
    /// `eth0`.
    pub name: String,
    /// Its addresses, each with the length of its network's prefix.
    pub addresses: Vec<IpNet>,
    /// The remote networks of point-to-point addresses (`peer`).
    pub peers: Vec<IpNet>,
    /// The broadcast addresses.
    pub broadcasts: Vec<IpAddr>,
    /// The addresses that expire unless DHCP or a router renews them.
    pub dynamic: Vec<IpAddr>,
    /// True for the loopback interface (`lo`).
    pub loopback: bool,
}

/// A route of a host.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HostRoute {
    /// The destination network.
    pub to: IpNet,
    /// The outgoing interface.
    pub interface: String,
}

/// A set of `ipset`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum AddressSet {
    /// The complete list of entries.
    Entries(Vec<Entry>),
    /// A list of other sets, which are searched in order (`list:set`).
    List(Vec<String>),
    /// The contents are unknown, for this reason.
    Unknown(String),
}

/// An entry of a set: a value for each of its dimensions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Entry {
    /// In the order of the set's type.
    pub dimensions: Vec<Dimension>,
    /// True if the entry is an exception from the set (`nomatch`).
    pub not: bool,
}

/// A dimension of an entry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Dimension {
    /// Addresses.
    Addresses(Intervals),
    /// Ports of a protocol.
    Ports {
        /// The protocol's number.
        protocol: u8,
        /// Ports, or types and codes of ICMP (the type times 256 and the code).
        ports: Intervals,
    },
    /// Ports of any protocol that has them (`bitmap:port`).
    AnyPorts(Intervals),
    /// The name of an interface.
    Interface(String),
    /// A mark.
    Mark(Intervals),
}

impl HostFacts {
    /// Returns the names of all interfaces that the facts mention.
    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        let interfaces = self.interfaces.iter().flatten().map(|interface| interface.name.as_str());
        let routes = self.routes.iter().flatten().map(|route| route.interface.as_str());
        let entries = self.sets.values().filter_map(|set| match set {
            AddressSet::Entries(entries) => Some(entries),
            _ => None,
        });
        let dimensions = entries.flatten().flat_map(|entry| &entry.dimensions);
        let in_sets = dimensions.filter_map(|dimension| match dimension {
            Dimension::Interface(name) => Some(name.as_str()),
            _ => None,
        });
        interfaces.chain(routes).chain(in_sets)
    }

    /// Returns the facts of a host with exactly these interfaces. Packets to a directly connected network leave on an
    /// interface in that network. Other packets may leave on any interface, because the gateway is unknown.
    #[must_use]
    pub fn of_interfaces(interfaces: Vec<HostInterface>, sets: BTreeMap<String, AddressSet>) -> Self {
        let mut routes: Vec<HostRoute> = Vec::new();
        for interface in interfaces.iter().filter(|interface| !interface.loopback) {
            let networks = interface.addresses.iter().chain(&interface.peers).map(IpNet::trunc);
            let elsewhere = [IpNet::V4(ipnet::Ipv4Net::default()), IpNet::V6(ipnet::Ipv6Net::default())];
            let all = networks.chain(elsewhere);
            routes.extend(all.map(|to| HostRoute { to, interface: interface.name.clone() }));
        }
        Self { interfaces: Some(interfaces), routes: Some(routes), sets }
    }

    /// Returns the interfaces of the most specific routes that contain all these addresses.
    pub(super) fn interfaces_towards(&self, family: Family, addresses: &Intervals) -> Vec<&str> {
        let leads = |route: &&HostRoute| {
            Family::of(route.to.addr()) == family && addresses.is_subset(&route.to.into())
        };
        let routes = || self.routes.iter().flatten().filter(leads);
        let longest = routes().map(|route| route.to.prefix_len()).max();
        let best = routes().filter(|route| Some(route.to.prefix_len()) == longest);
        best.map(|route| route.interface.as_str()).collect::<BTreeSet<_>>().into_iter().collect()
    }

    /// Returns true if a part of a network has a more specific route.
    pub(super) fn has_route_inside(&self, network: IpNet) -> bool {
        self.routes.iter().flatten().any(|route| network.contains(&route.to) && route.to != network.trunc())
    }

    /// The host's own addresses of a family, if its interfaces are known.
    pub(super) fn addresses(&self, family: Family) -> Option<Intervals> {
        let interfaces = self.interfaces.as_ref()?;
        let all = interfaces.iter().flat_map(|interface| &interface.addresses);
        let own = family.points(all.map(IpNet::addr));
        // All addresses of an IPv4 network on the loopback interface are local (`fib_add_ifaddr`).
        let on_loopback = interfaces.iter().filter(|one| one.loopback && family == Family::V4);
        Some(on_loopback.fold(own, |own, one| own.union(&one.networks(family))))
    }

    /// Returns the destinations that are delivered locally: the host's addresses, loopback and broadcasts.
    pub(super) fn own(&self, family: Family) -> Option<Intervals> {
        let own = self.addresses(family)?.union(&self.broadcasts(family)?).union(&family.loopback());
        Some(own.union(&family.everyone()))
    }

    /// Returns the broadcast addresses of the host's networks, if its interfaces are known.
    pub(super) fn broadcasts(&self, family: Family) -> Option<Intervals> {
        let all = self.interfaces.as_ref()?.iter().flat_map(|interface| &interface.broadcasts);
        Some(family.points(all.copied()))
    }
}

impl HostInterface {
    /// Returns the directly connected networks of a family.
    pub(crate) fn networks(&self, family: Family) -> Intervals {
        let networks =
            self.addresses.iter().chain(&self.peers).filter(|net| Family::of(net.addr()) == family);
        Intervals::of(networks.map(|net| (number(net.network()), number(net.broadcast()))).collect())
    }

    /// Returns the possible `REDIRECT` targets for packets that arrive here. The kernel uses the first address. With
    /// IPv6, the listed order does not show which is first (`net/netfilter/nf_nat_redirect.c`).
    pub(super) fn redirects_to(&self, family: Family) -> Intervals {
        let own = self.addresses.iter().map(IpNet::addr).filter(|address| Family::of(*address) == family);
        match family {
            Family::V4 => Intervals::points(own.take(1).map(number)),
            Family::V6 => Intervals::points(own.map(number)),
        }
    }
}
