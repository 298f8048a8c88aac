//! The address space of a topology: its members and networks as sets of endpoints.

use std::net::Ipv4Addr;

use ipnet::{IpNet, Ipv4Net, Ipv6Net};

use super::Direction;
use crate::policy::haproxy::balancer_endpoints;
use crate::policy::{
    EffectiveGroup, EffectiveRule, Endpoints, GroupRef, Member, PacketSet, RulePeer, SecurityPolicy,
    Services, Side, Unfixed,
};
use crate::topology::{ExternalId, NodeId, Topology};

/// Reserved for private networks. Sources: RFC 1918 section 3; RFC 4193 section 3.1.
const PRIVATE_V4: [([u8; 4], u8); 3] = [([10, 0, 0, 0], 8), ([172, 16, 0, 0], 12), ([192, 168, 0, 0], 16)];
const PRIVATE_V6: (u16, u8) = (0xfc00, 7);

/// Ranges that never send from the internet: "this network", shared space, loopback, link-local, multicast and
/// reserved. Source: the IANA special-purpose address registries (RFC 6890) and the multicast blocks (RFC 5771, RFC
/// 4291).
const LOCAL_V4: [([u8; 4], u8); 6] = [
    ([0, 0, 0, 0], 8),
    ([100, 64, 0, 0], 10),
    ([127, 0, 0, 0], 8),
    ([169, 254, 0, 0], 16),
    ([224, 0, 0, 0], 4),
    ([240, 0, 0, 0], 4),
];
/// Global unicast. Source: RFC 4291 section 2.4, and the IANA registry that has assigned nothing outside of it.
const GLOBAL_V6: (u16, u8) = (0x2000, 3);

#[derive(Debug)]
pub(super) struct Space<'t> {
    pub(super) topology: &'t Topology,
    pub(super) policy: &'t SecurityPolicy,
    /// Public addresses outside the network.
    pub(super) internet: Endpoints,
    /// The network's addresses.
    pub(super) network: Endpoints,
    /// The nodes' addresses.
    pub(super) nodes: Endpoints,
    private: Endpoints,
    /// The network, overlays, routed networks and the private addresses under `endpoints`.
    reached: Endpoints,
    /// The members of each group, as sources and as destinations.
    members: Vec<(Endpoints, Endpoints)>,
}

impl<'t> Space<'t> {
    pub(super) fn of(topology: &'t Topology, policy: &'t SecurityPolicy) -> Self {
        let network = Endpoints::networks(topology.network.ranges.iter().copied().map(IpNet::V4));
        let overlays = topology.overlays.iter().map(|overlay| overlay.cidr);
        let routed = topology.pools.iter().flat_map(|pool| &pool.routed).copied();
        let reached = network.union(&Endpoints::networks(overlays.chain(routed).map(IpNet::V4)));
        let v6 = [net_v6(PRIVATE_V6)];
        let private = Endpoints::networks(PRIVATE_V4.map(net_v4).into_iter().chain(v6));
        let local = Endpoints::networks(LOCAL_V4.map(net_v4)).union(&private).union(&reached);
        let public = Endpoints::networks([IpNet::V4(Ipv4Net::default()), net_v6(GLOBAL_V6)]);
        let internet = public.difference(&local);
        let named = Endpoints::networks(topology.externals.iter().flat_map(|own| &own.addresses).copied());
        let reached = reached.union(&named.difference(&internet));
        let all: Vec<NodeId> = topology.node_ids().collect();
        let mut space = Self {
            topology,
            policy,
            internet,
            network,
            nodes: hosts(topology, &all),
            private,
            reached,
            members: Vec::new(),
        };
        for group in policy.group_refs() {
            let on = |side| all_of(policy[group].members.iter().map(|member| space.inside(side, *member)));
            let both = (on(Side::Source), on(Side::Destination));
            space.members.push(both);
        }
        space
    }

    /// Returns a member's addresses inside the network.
    pub(super) fn inside(&self, side: Side, member: Member) -> Endpoints {
        match member {
            Member::Pool(id) => hosts(self.topology, &self.topology[id].nodes),
            Member::LoadBalancer(id) => balancer_endpoints(self.topology, id, side),
            Member::Database(_) => Endpoints::unfixed(Unfixed::Inside(member)),
        }
    }

    /// Returns the possible addresses of an entry of `endpoints`.
    pub(super) fn external(&self, id: ExternalId) -> Endpoints {
        let all = Endpoints::networks(self.topology[id].networks());
        if self.topology[id].is_anywhere() { all.difference(&self.nodes) } else { all }
    }

    /// Resolves a peer. A group matches the private addresses of its members, never their public ones.
    pub(super) fn peer(&self, direction: Direction, peer: RulePeer) -> Endpoints {
        match peer {
            RulePeer::Network(net) => Endpoints::networks([net]),
            RulePeer::Group(group) if direction == Direction::Inbound => self.members[group.0].0.clone(),
            RulePeer::Group(group) => self.members[group.0].1.clone(),
        }
    }

    /// Returns the private and public endpoints of a group's members.
    pub(super) fn own(&self, direction: Direction, group: GroupRef) -> Endpoints {
        let (sources, destinations) = &self.members[group.0];
        let private = if direction == Direction::Inbound { destinations } else { sources };
        let public =
            self.policy[group].members.iter().map(|member| Endpoints::unfixed(Unfixed::Public(*member)));
        all_of(public.chain([private.clone()]))
    }

    /// Returns the possible addresses of an unfixed endpoint.
    pub(super) fn addresses_of(&self, one: Unfixed) -> Endpoints {
        match one {
            Unfixed::Public(_) => {
                let v4 = Endpoints::networks([IpNet::V4(Ipv4Net::default())]);
                self.internet.intersection(&v4)
            }
            Unfixed::Inside(member) => {
                let subnets = member.subnets(self.topology).into_iter();
                let all = Endpoints::networks(subnets.map(|id| self.topology[id].cidr.into()));
                all.difference(&self.nodes)
            }
        }
    }

    /// Extends `endpoints` with every possible address of its unfixed endpoints.
    pub(super) fn wherever(&self, endpoints: &Endpoints) -> Endpoints {
        let groups = self.by_addresses(endpoints);
        if groups.is_empty() {
            return endpoints.clone();
        }
        all_of(groups.into_iter().map(|(_, addresses)| addresses).chain([endpoints.clone()]))
    }

    /// Pairs unfixed endpoints with their possible addresses. All public endpoints share one entry.
    fn by_addresses(&self, endpoints: &Endpoints) -> Vec<(Endpoints, Endpoints)> {
        let (public, inside): (Vec<Unfixed>, Vec<Unfixed>) =
            endpoints.unfixed_members().into_iter().partition(|one| matches!(one, Unfixed::Public(_)));
        let inside = inside.into_iter().map(|one| (Endpoints::unfixed(one), self.addresses_of(one)));
        let any_public = public
            .first()
            .map(|one| (all_of(public.iter().map(|one| Endpoints::unfixed(*one))), self.addresses_of(*one)));
        inside.chain(any_public).collect()
    }

    /// Returns the packets of `needed` that are not definitely allowed.
    pub(super) fn lost(&self, side: Side, needed: &PacketSet, admitted: &PacketSet) -> PacketSet {
        let left = needed.difference(admitted);
        let mut lost = PacketSet::empty();
        for one in left.cover() {
            lost = lost.union(&one.with(side, one.side(side).fixed()).into());
            for (unfixed, addresses) in self.by_addresses(one.side(side)) {
                let refused = PacketSet::from(one.with(side, addresses)).difference(admitted);
                lost = lost.union(&refused.with_endpoints(side, &unfixed));
            }
        }
        lost
    }

    /// Returns the endpoints of `needed` that are not definitely in `admitted`.
    pub(super) fn missing(&self, needed: &Endpoints, admitted: &Endpoints) -> Endpoints {
        let left = needed.difference(admitted);
        let somewhere = left.unfixed_members().into_iter();
        let unfixed = somewhere.filter(|one| !self.addresses_of(*one).is_subset(admitted));
        all_of(unfixed.map(Endpoints::unfixed).chain([left.fixed()]))
    }

    /// Returns true if `others` contains `endpoints`, whichever addresses they get.
    pub(super) fn is_wholly_among(&self, endpoints: &Endpoints, others: &Endpoints) -> bool {
        // `missing` copies the set, which can have thousands of ranges.
        endpoints.is_subset(others)
            || endpoints.has_addresses_within(others) && self.missing(endpoints, others).is_empty()
    }

    /// Addresses of the network, of overlays and of routed networks.
    pub(super) fn reached(&self) -> &Endpoints {
        &self.reached
    }

    /// Reserved for private networks.
    pub(super) fn private(&self) -> &Endpoints {
        &self.private
    }

    /// Returns true if the peer is a private range with no known route.
    pub(super) fn is_nowhere(&self, peer: RulePeer) -> bool {
        // A topology file cannot declare IPv6 routes.
        let RulePeer::Network(net @ ipnet::IpNet::V4(_)) = peer else { return false };
        let net = Endpoints::networks([net]);
        net.is_subset(&self.private) && net.intersection(&self.reached).is_empty()
    }
}

impl Direction {
    /// The side on which its rules name peers.
    pub(crate) const fn peer_side(self) -> Side {
        match self {
            Self::Inbound => Side::Source,
            Self::Outbound => Side::Destination,
        }
    }

    pub(super) fn packets(self, peer: Endpoints, own: Endpoints, services: Services) -> PacketSet {
        match self {
            Self::Inbound => PacketSet::product(peer, own, services),
            Self::Outbound => PacketSet::product(own, peer, services),
        }
    }

    pub(super) fn rules(self, group: &EffectiveGroup) -> &[EffectiveRule] {
        match self {
            Self::Inbound => &group.inbound,
            Self::Outbound => &group.outbound,
        }
    }
}

pub(super) fn hosts(topology: &Topology, nodes: &[NodeId]) -> Endpoints {
    Endpoints::hosts(nodes.iter().map(|node| topology[*node].address))
}

pub(super) fn all_of(endpoints: impl Iterator<Item = Endpoints>) -> Endpoints {
    Endpoints::union_of(endpoints)
}

fn net_v4((address, bits): ([u8; 4], u8)) -> IpNet {
    IpNet::V4(Ipv4Net::new_assert(Ipv4Addr::from(address), bits))
}

fn net_v6((first, bits): (u16, u8)) -> IpNet {
    IpNet::V6(Ipv6Net::new_assert(std::net::Ipv6Addr::new(first, 0, 0, 0, 0, 0, 0, 0), bits))
}
