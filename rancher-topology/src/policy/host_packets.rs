//! A host firewall policy as sets of packets, for comparison with a real rule set.
//!
//! Only the first packet of an inbound connection counts. Replies and errors belong to established connections and
//! always pass. The packet arrives on an external interface, addressed to the node or to one of its container networks.
//! UDP broadcast and multicast count too, because a socket bound to the wildcard address receives them.
//!
//! Only Docker knows the IPv6 networks of containers, so they are read from the host's bridges.
//!
//! Sources: the kernel's `nf_conntrack_proto_icmp.c` and `nf_conntrack_proto_icmpv6.c` (`valid_new`: the messages that
//! start a connection), and `ip_route_input_slow` in `net/ipv4/route.c` (invalid source addresses).

use super::host::HostPolicy;
use crate::netfilter::{HostInterface, Known, questions};
use crate::packet::{Family, Field, number};
use crate::scalar::{Intervals, Traffic};

/// The packets that a host firewall allows.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct HostAdmission {
    /// All packets that the comparison considers, as a union.
    pub space: Vec<Known>,
    /// The allowed packets, in rule order.
    pub permissions: Vec<Permission>,
}

/// Packets that are allowed for one reason.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Permission {
    /// The packets, as a union.
    pub packets: Vec<Known>,
    /// The reason for allowing them.
    pub reason: Reason,
}

/// The reason why a host firewall allows packets.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reason {
    /// The rule at this index of [`HostPolicy::rules`].
    Rule(usize),
    /// DHCP replies, which a node needs to get its address.
    Dhcp,
    /// The network is routed to containers ([`HostPolicy::routed`]).
    Routed,
}

impl HostAdmission {
    /// Returns all allowed packets, as a union.
    #[must_use]
    pub fn admitted(&self) -> Vec<Known> {
        self.permissions.iter().flat_map(|permission| permission.packets.iter().cloned()).collect()
    }

    /// Returns the packets from routed networks to containers. The firewall allows them, so Docker's rules decide.
    pub(crate) fn to_containers(&self) -> Vec<Known> {
        let routed = self.permissions.iter().filter(|permission| permission.reason == Reason::Routed);
        routed.flat_map(|permission| permission.packets.iter().cloned()).collect()
    }

    /// Returns true if all of `packets` are DHCP replies.
    pub(crate) fn is_of_dhcp(&self, packets: &Known) -> bool {
        let mut dhcp =
            self.permissions.iter().filter(|one| one.reason == Reason::Dhcp).flat_map(|one| &one.packets);
        dhcp.any(|known| {
            let mut fields = known.iter().filter(|(field, _)| **field != Field::Destination);
            fields.all(|(field, set)| packets.get(field).is_some_and(|own| own.is_subset(set)))
        })
    }
}

impl HostPolicy {
    /// Returns the packets of one address family that a node with these interfaces allows.
    #[must_use]
    pub fn admission(&self, interfaces: &[HostInterface], family: Family) -> HostAdmission {
        let outward = || interfaces.iter().filter(|interface| !interface.loopback);
        let local =
            family.points(outward().flat_map(|interface| interface.addresses.iter().map(ipnet::IpNet::addr)));
        let broadcasts = family.points(outward().flat_map(|interface| interface.broadcasts.iter().copied()));
        let containers = match family {
            Family::V4 => networks(&self.container_networks),
            Family::V6 => self.container_networks_v6(interfaces).difference(&local),
        };
        let places = Places {
            local,
            multicast_or_broadcast: broadcasts.union(&multicast_or_broadcast(family)),
            containers,
            family,
        };
        HostAdmission { space: places.space(self.answers_ping), permissions: self.permissions(&places) }
    }

    /// The IPv6 networks of the containers on a host with these interfaces. Link-local networks are left out.
    fn container_networks_v6(&self, interfaces: &[HostInterface]) -> Intervals {
        if self.container_networks.is_empty() {
            return Intervals::default();
        }
        let bridges = interfaces.iter().filter(|one| self.is_guest_interface(&one.name));
        bridges
            .fold(Intervals::default(), |all, one| all.union(&one.networks(Family::V6)))
            .difference(&link())
    }

    fn permissions(&self, places: &Places) -> Vec<Permission> {
        let family = places.family;
        let routed = match family {
            Family::V4 => networks(&self.routed),
            Family::V6 => Intervals::default(),
        };
        let mut all =
            vec![Permission { packets: places.reached(&routed, &dhcp(family)), reason: Reason::Dhcp }];
        let virtual_addresses = family.points(self.virtual_addresses.iter().map(|address| (*address).into()));
        let private = family.points(self.private_addresses.iter().map(|address| (*address).into()));
        for (position, rule) in self.rules.iter().enumerate() {
            let peers = rule.peers.networks.iter().filter(|net| Family::of(net.addr()) == family);
            let peers = peers.map(|net| (number(net.network()), number(net.broadcast())));
            let mut packets = of_traffic(rule.traffic, family);
            packets.insert(Field::Source, Intervals::of(peers.collect()));
            let mut packets = places.reached(&routed, &packets);
            packets.retain_mut(|known| {
                let to = known.entry(Field::Destination).or_default();
                *to = match rule.destination {
                    Some(address) => to.intersection(&family.points([address.into()])),
                    None if rule.is_private => to.intersection(&private),
                    None => to.difference(&virtual_addresses),
                };
                !to.is_empty()
            });
            all.push(Permission { packets, reason: Reason::Rule(position) });
        }
        let only_containers = places.containers.difference(&places.local);
        let to_one = only_containers.difference(&places.multicast_or_broadcast);
        let to_all = only_containers.intersection(&places.multicast_or_broadcast);
        let other_than_udp = Intervals::of(vec![(0, 16), (18, 255)]);
        let mut packets = Vec::new();
        if !routed.is_empty() && !to_one.is_empty() {
            packets.push(Known::from([(Field::Source, routed.clone()), (Field::Destination, to_one)]));
        }
        if !routed.is_empty() && !to_all.is_empty() {
            packets.push(Known::from([
                (Field::Source, routed),
                (Field::Destination, to_all),
                (Field::Protocol, other_than_udp),
            ]));
        }
        all.push(Permission { packets, reason: Reason::Routed });
        all.retain(|permission| !permission.packets.is_empty());
        all
    }
}

/// The destination addresses that the comparison considers.
struct Places {
    local: Intervals,
    multicast_or_broadcast: Intervals,
    containers: Intervals,
    family: Family,
}

impl Places {
    /// Restricts a rule's packets to the node's addresses, plus broadcast and multicast for UDP. Destinations inside a
    /// container network also require a routed source.
    fn reached(&self, routed: &Intervals, packets: &Known) -> Vec<Known> {
        let mut all = Vec::new();
        let mut add = |destinations: Intervals, only: &[(Field, &Intervals)]| {
            let mut own = packets.clone();
            own.insert(Field::Destination, destinations);
            for (field, set) in only {
                let set = own.get(field).map_or_else(|| (*set).clone(), |known| known.intersection(set));
                own.insert(*field, set);
            }
            if own.values().all(|set| !set.is_empty()) {
                all.push(own);
            }
        };
        let routed = (Field::Source, routed);
        let udp = Intervals::from_to(17, 17);
        let udp = (Field::Protocol, &udp);
        add(self.local.difference(&self.containers), &[]);
        add(self.local.intersection(&self.containers), &[routed]);
        add(self.multicast_or_broadcast.difference(&self.containers), &[udp]);
        add(self.multicast_or_broadcast.intersection(&self.containers), &[udp, routed]);
        all
    }

    /// Whether a ping passes its limit depends on earlier packets, so the comparison leaves it out.
    fn space(&self, answers_ping: bool) -> Vec<Known> {
        let family = self.family;
        let one = |protocol: u8| Intervals::from_to(protocol.into(), protocol.into());
        let invalid_sources = invalid_sources(family).union(&self.local);
        let all = match family {
            Family::V4 => Intervals::from_to(0, u128::from(u32::MAX)),
            Family::V6 => Intervals::from_to(0, u128::MAX),
        };
        let sources = all.difference(&invalid_sources);
        let mut tcp = Known::from([(Field::Protocol, one(6))]);
        tcp.insert(Field::TcpFlags, opening());
        let mut icmp = Known::from([(Field::Protocol, one(family.icmp()))]);
        let kinds = questions(family).iter().filter(|kind| !(answers_ping && **kind == echo_request(family)));
        icmp.insert(Field::IcmpType, Intervals::points(kinds.map(|kind| u128::from(*kind))));
        let others = Intervals::from_to(0, 255).difference(&one(6).union(&one(family.icmp())));
        let others = Known::from([(Field::Protocol, others)]);
        let here = self.local.union(&self.containers);
        let mut space = Vec::new();
        for (packets, to) in [(tcp, &here), (icmp, &here), (others, &here)] {
            space.push((packets, to.clone()));
        }
        let multicast_or_broadcast = self.multicast_or_broadcast.difference(&here);
        space.push((Known::from([(Field::Protocol, one(17))]), multicast_or_broadcast));
        let whole = |(mut packets, to): (Known, Intervals)| {
            packets.insert(Field::Destination, to);
            packets.insert(Field::Source, sources.clone());
            packets
        };
        space.into_iter().filter(|(_, to)| !to.is_empty()).map(whole).collect()
    }
}

fn networks(list: &[ipnet::Ipv4Net]) -> Intervals {
    let number = |address: std::net::Ipv4Addr| u128::from(u32::from(address));
    Intervals::of(list.iter().map(|net| (number(net.network()), number(net.broadcast()))).collect())
}

pub(crate) fn of_traffic(traffic: Traffic, family: Family) -> Known {
    let protocol = |number: u8| (Field::Protocol, Intervals::from_to(number.into(), number.into()));
    match traffic {
        Traffic::Any => Known::new(),
        Traffic::Protocol(number) => Known::from([protocol(number)]),
        Traffic::Icmp => Known::from([protocol(family.icmp())]),
        Traffic::Ports(ports) => {
            let number = ports.protocol.number();
            let range = Intervals::from_to(ports.range.first().into(), ports.range.last().into());
            Known::from([protocol(number), (Field::DestinationPort, range)])
        }
    }
}

const fn echo_request(family: Family) -> u8 {
    match family {
        Family::V4 => 8,
        Family::V6 => 128,
    }
}

/// DHCP replies (RFC 2131, section 4.1; RFC 8415, section 7.2).
fn dhcp(family: Family) -> Known {
    let port = |port: u128| Intervals::from_to(port, port);
    let mut packets = Known::from([(Field::Protocol, Intervals::from_to(17, 17))]);
    match family {
        Family::V4 => {
            packets.insert(Field::SourcePort, port(67));
            packets.insert(Field::DestinationPort, port(68));
        }
        Family::V6 => {
            packets.insert(Field::Source, link());
            packets.insert(Field::DestinationPort, port(546));
        }
    }
    packets
}

/// IPv6 link-local addresses (RFC 4291, section 2.5.6).
fn link() -> Intervals {
    Intervals::from_to(0xFE80 << 112, (0xFEC0 << 112) - 1)
}

/// The flags of a segment that opens a connection: SYN, and neither ACK nor RST nor FIN.
fn opening() -> Intervals {
    let opens = |flags: &u128| flags & 0b01_0111 == 0b00_0010;
    Intervals::points((0..64).filter(opens))
}

/// The multicast addresses and the limited broadcast address.
fn multicast_or_broadcast(family: Family) -> Intervals {
    match family {
        Family::V4 => Intervals::of(vec![(0xE000_0000, 0xEFFF_FFFF), (0xFFFF_FFFF, 0xFFFF_FFFF)]),
        Family::V6 => Intervals::from_to(0xFF << 120, u128::MAX),
    }
}

/// Source addresses that the kernel drops before INPUT or FORWARD.
fn invalid_sources(family: Family) -> Intervals {
    let own = match family {
        Family::V4 => Intervals::of(vec![(0, 0x00FF_FFFF), (0x7F00_0000, 0x7FFF_FFFF)]),
        Family::V6 => Intervals::from_to(0, 1),
    };
    own.union(&multicast_or_broadcast(family))
}
