//! The effective security groups: the rules in the topology file, plus the rules derived from flows.

use std::collections::{BTreeMap, BTreeSet};

use ipnet::{IpNet, Ipv4Net};

use super::purpose::Purpose;
use crate::document::Scheme;
use crate::flow::{FlowEndpoint, FlowGraph, Wire};
use crate::scalar::{Name, Peer, Ports, Text, Traffic};
use crate::topology::{
    DatabaseId, GroupId, LoadBalancerId, Origin, PoolId, SecurityRule, SubnetId, Topology, TrafficTarget,
};

const FROM_FLOWS: &str = "the topology file sets no such rules, so only the declared flows are allowed";

/// All security groups of a topology. Groups from the file come before default groups.
///
/// ```
/// use rancher_topology::prelude::*;
///
/// # let mut site = Builder::new("shop", Edition::E2027);
/// # let pool = site.pool("app", Os::Debian13, "docker-29");
/// # let front = pool.host("front", rancher_topology::document::Host::new("10.0.0.2".parse()?));
/// # let back = pool.host("back", rancher_topology::document::Host::new("10.0.0.3".parse()?));
/// let api = site.service("api", "example/api:1.0.0").on(back).publish(8080, 8080).handle();
/// site.service("web", "example/web:1.0.0").on(front).traffic_to(api).requires(api);
/// let topology = site.finish()?.to_topology()?;
///
/// // The pool is in no security group, so it gets one with the rules that its flows need.
/// let policy = SecurityPolicy::of(&topology, &FlowGraph::of(&topology));
/// assert_eq!(policy.group_refs().count(), 1);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct SecurityPolicy {
    /// The groups. A [`GroupRef`] is a position here.
    pub groups: Vec<EffectiveGroup>,
    of_members: BTreeMap<Member, Vec<GroupRef>>,
}

/// The position of a group in a policy.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct GroupRef(pub(crate) usize);

impl GroupRef {
    /// Returns the group's index in the policy. Groups from the file come first, in file order.
    #[must_use]
    pub const fn position(self) -> usize {
        self.0
    }
}

/// A member of a security group.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Member {
    /// The nodes of a pool.
    Pool(PoolId),
    /// A load balancer.
    LoadBalancer(LoadBalancerId),
    /// A database.
    Database(DatabaseId),
}

/// A security group with all its rules, one peer each.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct EffectiveGroup {
    /// The group's name.
    pub name: Name,
    /// The group's description.
    pub title: Option<Text>,
    /// Distinguishes a group from the file from a default group.
    pub origin: Origin,
    /// The pools, load balancers and databases in the group.
    pub members: Vec<Member>,
    /// The rules for traffic to the members.
    pub inbound: Vec<EffectiveRule>,
    /// The rules for traffic from the members.
    pub outbound: Vec<EffectiveRule>,
}

/// A rule with one peer.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct EffectiveRule {
    /// The allowed protocol and ports.
    pub traffic: Traffic,
    /// The source or destination.
    pub peer: RulePeer,
    /// The rule's `purpose`.
    pub purpose: Option<Text>,
    /// True if the cluster works without this rule.
    pub optional: bool,
    /// Distinguishes a rule from the file from a derived rule.
    pub origin: Origin,
    /// The rule's position in its group in the file. `None` for a derived rule.
    pub place: Option<RulePlace>,
}

/// The position of a peer in a group of the file: `inbound[rule].from[peer]` or `outbound[rule].to[peer]`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RulePlace {
    /// The position of the rule, counted from 0.
    pub rule: usize,
    /// The position of the peer in the rule, counted from 0. `internet` is one peer here and two effective rules.
    pub peer: usize,
}

/// The source of an inbound rule, or the destination of an outbound rule.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum RulePeer {
    /// A range of addresses.
    Network(IpNet),
    /// The members of a group.
    Group(GroupRef),
}

impl std::ops::Index<GroupRef> for SecurityPolicy {
    type Output = EffectiveGroup;

    fn index(&self, group: GroupRef) -> &EffectiveGroup {
        &self.groups[group.0]
    }
}

impl SecurityPolicy {
    /// The policy of a topology.
    #[must_use]
    pub fn of(topology: &Topology, flows: &FlowGraph) -> Self {
        let mut policy = Self { groups: Vec::new(), of_members: BTreeMap::new() };
        policy.stated(topology);
        policy.assumed(topology);
        policy.fill(topology, &Purpose::of_wires(topology, flows));
        policy.allow_vrrp(topology);
        policy
    }

    /// Returns the groups of a member. Every member has at least one.
    #[must_use]
    pub fn groups_of(&self, member: Member) -> &[GroupRef] {
        self.of_members.get(&member).map_or(&[], Vec::as_slice)
    }

    /// Returns true if the topology file assigns the member to a group.
    pub(crate) fn is_in_stated_group(&self, member: Member) -> bool {
        self.groups_of(member).iter().any(|group| self[*group].origin == Origin::Stated)
    }

    /// The handles of all groups.
    pub fn group_refs(&self) -> impl Iterator<Item = GroupRef> + use<> {
        (0..self.groups.len()).map(GroupRef)
    }

    fn stated(&mut self, topology: &Topology) {
        for id in topology.group_ids() {
            let group = &topology[id];
            let lower = |rules: &[SecurityRule]| {
                let rules = rules.iter().enumerate();
                rules.flat_map(|(position, rule)| one_peer_each(topology, id, position, rule)).collect()
            };
            self.groups.push(EffectiveGroup {
                name: group.name.clone(),
                title: group.title.clone(),
                origin: Origin::Stated,
                members: Vec::new(),
                inbound: lower(&group.inbound),
                outbound: group.outbound.as_deref().map_or_default(lower),
            });
        }
        let pools = topology.pool_ids().map(|id| (Member::Pool(id), &topology[id].groups));
        let balancers =
            topology.load_balancer_ids().map(|id| (Member::LoadBalancer(id), &topology[id].groups));
        let databases = topology.database_ids().map(|id| (Member::Database(id), &topology[id].groups));
        for (member, groups) in pools.chain(balancers).chain(databases) {
            for group in groups {
                self.join(member, GroupRef(group.0));
            }
        }
    }

    fn join(&mut self, member: Member, group: GroupRef) {
        self.groups[group.0].members.push(member);
        self.of_members.entry(member).or_default().push(group);
    }

    /// Creates a default group for each member without one. Pools that run the same services share a group, so listing
    /// nodes individually creates no extra groups.
    fn assumed(&mut self, topology: &Topology) {
        let pools = topology.pool_ids().map(|id| (Member::Pool(id), &topology[id].name));
        let balancers = topology.load_balancer_ids().map(|id| (Member::LoadBalancer(id), &topology[id].name));
        let databases = topology.database_ids().map(|id| (Member::Database(id), &topology[id].name));
        let mut shared: BTreeMap<_, GroupRef> = BTreeMap::new();
        for (member, name) in pools.chain(balancers).chain(databases) {
            if !self.groups_of(member).is_empty() {
                continue;
            }
            if let Member::LoadBalancer(id) = member
                && let Some(node) = topology[id].listening_nodes().first()
            {
                self.of_members.insert(member, self.groups_of(Member::Pool(topology[*node].pool)).to_vec());
                continue;
            }
            let runs = match member {
                Member::Pool(id) => Some((topology.services_on(id), external_traffic(topology, id))),
                Member::LoadBalancer(_) | Member::Database(_) => None,
            };
            if let Some(group) = runs.as_ref().and_then(|runs| shared.get(runs)) {
                self.join(member, *group);
                continue;
            }
            let taken = |name: &Name| self.groups.iter().any(|group| group.name == *name);
            let free = (2..).map(|number| name.numbered('-', number));
            let own = std::iter::once(name.clone())
                .chain(free)
                .find(|name| !taken(name))
                .unwrap_or_else(|| name.clone());
            let group = GroupRef(self.groups.len());
            self.groups.push(EffectiveGroup {
                name: own,
                title: None,
                origin: Origin::Assumed("the topology file assigns it to no security group"),
                members: Vec::new(),
                inbound: Vec::new(),
                outbound: Vec::new(),
            });
            self.join(member, group);
            shared.extend(runs.map(|runs| (runs, group)));
        }
    }

    /// Derives from the flows the rules that the file does not set.
    fn fill(&mut self, topology: &Topology, wires: &BTreeMap<Wire, Purpose>) {
        let ports = |wire: &Wire| Traffic::from(wire.ports);
        let (mut outbound, mut inbound) =
            (vec![Vec::new(); self.groups.len()], vec![Vec::new(); self.groups.len()]);
        for (wire, purpose) in wires {
            let senders: BTreeSet<GroupRef> =
                wire.from.iter().filter_map(|from| self.left_to_flows(topology, *from)).collect();
            for peer in self.peers(topology, &wire.to, |to| public(topology, to)) {
                for group in &senders {
                    outbound[group.0].push((ports(wire), peer, purpose));
                }
            }
            let mut receivers: BTreeMap<GroupRef, bool> = BTreeMap::new();
            for to in wire.to.iter() {
                if let Some(group) = self.group_of(*to) {
                    *receivers.entry(group).or_default() |= public(topology, *to);
                }
            }
            for (group, public) in receivers {
                for peer in self.peers(topology, &wire.from, |_| public) {
                    inbound[group.0].push((ports(wire), peer, purpose));
                }
            }
            // Unlike a load balancer, a node can have IPv6 clients.
            if wire.from.contains(&FlowEndpoint::Internet) {
                let pools = wire.to.iter().filter(|to| matches!(to, FlowEndpoint::Pool(_)));
                for group in pools.filter_map(|to| self.group_of(*to)) {
                    let peer = RulePeer::Network(IpNet::V6(ipnet::Ipv6Net::default()));
                    inbound[group.0].push((ports(wire), peer, purpose));
                }
            }
        }
        for (position, (outbound, inbound)) in outbound.into_iter().zip(inbound).enumerate() {
            if leaves_outbound_to_flows(topology, GroupRef(position)) {
                self.groups[position].outbound = merged(topology, outbound);
            }
            if self.groups[position].origin != Origin::Stated {
                self.groups[position].inbound = merged(topology, inbound);
            }
        }
    }

    /// Returns the first group of an endpoint, which represents it in rules.
    #[must_use]
    pub fn group_of(&self, party: FlowEndpoint) -> Option<GroupRef> {
        self.groups_of(Member::of(party)?).first().copied()
    }

    /// Returns the endpoint's first group without explicit outbound rules. Derived outbound rules go there.
    fn left_to_flows(&self, topology: &Topology, party: FlowEndpoint) -> Option<GroupRef> {
        let mut groups = self.groups_of(Member::of(party)?).iter().copied();
        groups.find(|group| leaves_outbound_to_flows(topology, *group))
    }

    /// Returns the rule peers for endpoints.
    ///
    /// An internet-facing load balancer and its clients use public addresses. It uses private addresses for its
    /// targets.
    fn peers(
        &self,
        topology: &Topology,
        parties: &[FlowEndpoint],
        by_public_address: impl Fn(FlowEndpoint) -> bool,
    ) -> BTreeSet<RulePeer> {
        let mut peers = BTreeSet::new();
        for party in parties {
            if let FlowEndpoint::External(id) = party
                && !by_public_address(*party)
            {
                peers.extend(topology[*id].networks().into_iter().map(RulePeer::Network));
                continue;
            }
            let group = self.group_of(*party).filter(|_| !by_public_address(*party));
            peers.insert(group.map_or_else(everywhere, RulePeer::Group));
        }
        peers
    }
}

/// Returns the connections from and to `endpoints` of a pool's nodes. A shared group would allow them for other pools.
fn external_traffic(topology: &Topology, pool: PoolId) -> [BTreeSet<(&Name, Option<Ports>)>; 2] {
    let inbound = topology.externals.iter().flat_map(|external| {
        let own = external.traffic_to.iter().filter(|traffic| traffic.to == TrafficTarget::Pool(pool));
        own.map(|traffic| (&external.name, traffic.ports))
    });
    let outbound =
        topology[pool].traffic_to.iter().filter(|own| matches!(own.to, TrafficTarget::External(_)));
    [inbound.collect(), outbound.map(|traffic| (&traffic.word, traffic.ports)).collect()]
}

impl Member {
    /// Converts a flow endpoint. Returns `None` for a service or the internet.
    pub(crate) const fn of(party: FlowEndpoint) -> Option<Self> {
        match party {
            FlowEndpoint::Pool(id) => Some(Self::Pool(id)),
            FlowEndpoint::LoadBalancer(id) => Some(Self::LoadBalancer(id)),
            FlowEndpoint::Database(id) => Some(Self::Database(id)),
            FlowEndpoint::Internet | FlowEndpoint::External(_) | FlowEndpoint::Service(_) => None,
        }
    }

    /// Returns the subnets that the member can be in.
    pub(crate) fn subnets(self, topology: &Topology) -> Vec<SubnetId> {
        match self {
            Self::Pool(id) => {
                let mut subnets: Vec<_> =
                    topology[id].nodes.iter().map(|node| topology[*node].subnet).collect();
                subnets.sort_unstable();
                subnets.dedup();
                subnets
            }
            Self::LoadBalancer(id) => topology[id].subnets.value.clone(),
            Self::Database(id) => topology[id].subnets.value.clone(),
        }
    }
}

/// Returns true if the file sets no outbound rules for the group.
pub(crate) fn leaves_outbound_to_flows(topology: &Topology, group: GroupRef) -> bool {
    topology.groups.get(group.0).is_none_or(|group| group.outbound.is_none())
}

/// Returns true for a provider's internet-facing load balancer, which even nodes reach at public addresses.
pub(crate) fn public(topology: &Topology, party: FlowEndpoint) -> bool {
    matches!(party, FlowEndpoint::LoadBalancer(id) if *topology[id].scheme == Scheme::InternetFacing && topology[id].haproxy.is_none())
}

fn everywhere() -> RulePeer {
    RulePeer::Network(IpNet::V4(Ipv4Net::default()))
}

/// Sorts rules by traffic and peer, and joins the purposes of equal ones.
fn merged(topology: &Topology, rules: Vec<(Traffic, RulePeer, &Purpose)>) -> Vec<EffectiveRule> {
    let mut purposes: BTreeMap<(Traffic, RulePeer), Vec<&Purpose>> = BTreeMap::new();
    for (traffic, peer, purpose) in rules {
        purposes.entry((traffic, peer)).or_default().push(purpose);
    }
    let rule = |((traffic, peer), purposes): (_, Vec<&Purpose>)| EffectiveRule {
        traffic,
        peer,
        purpose: Purpose::text(topology, &purposes),
        optional: false,
        origin: Origin::Assumed(FROM_FLOWS),
        place: None,
    };
    purposes.into_iter().map(rule).collect()
}

/// Expands a rule from the file into one rule per peer.
fn one_peer_each(
    topology: &Topology,
    group: GroupId,
    position: usize,
    rule: &SecurityRule,
) -> Vec<EffectiveRule> {
    let v4 = IpNet::V4(Ipv4Net::default());
    let v6 = IpNet::V6(ipnet::Ipv6Net::default());
    let mut peers = Vec::new();
    for (place, peer) in rule.peers.iter().enumerate() {
        let mut add = |peer| peers.push((place, peer));
        match peer {
            Peer::Network(net) => add(RulePeer::Network(*net)),
            Peer::Internet => [v4, v6].map(RulePeer::Network).into_iter().for_each(add),
            Peer::Itself => add(RulePeer::Group(GroupRef(group.0))),
            Peer::Group(name) => {
                let networks = topology.external_of(peer).into_iter().flat_map(|id| topology[id].networks());
                networks.map(RulePeer::Network).for_each(&mut add);
                let named = topology.groups.iter().position(|group| group.name == *name);
                named.map(GroupRef).map(RulePeer::Group).into_iter().for_each(add);
            }
        }
    }
    let rule = |(place, peer)| EffectiveRule {
        traffic: rule.traffic,
        peer,
        purpose: rule.purpose.clone(),
        optional: rule.optional,
        origin: Origin::Stated,
        place: Some(RulePlace { rule: position, peer: place }),
    };
    peers.into_iter().map(rule).collect()
}
