//! Compares the declared flows with the security groups in the topology file.
//!
//! Operations on [`PacketSet`]s find blocked flows, and rules that are unused, too wide, redundant or open to the
//! internet. The caller decides how severe each result is.

mod aggregate;
mod blocked;
mod covered;
mod excess;
mod exposed;
mod hosts;
mod least;
mod missing;
mod near_miss;
mod need;
mod passage;
mod space;
mod words;

use crate::flow::{FlowEndpoint, FlowGraph, FlowId};
use crate::policy::{Endpoints, GroupRef, Member, PacketSet, RulePeer, RulePlace, SecurityPolicy, Services};
use crate::scalar::{Peer, Traffic};
use crate::topology::{ExternalId, NodeId, Origin, Topology};
pub(crate) use exposed::is_large;
pub(crate) use hosts::HostTraffic;
pub use least::{Given, Least, Quota, Wider};
use need::Need;
pub use passage::{Gates, Passage, Passing, RuleRef, Verdict};
use space::Space;

/// The direction of a rule.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Direction {
    /// To the members of its group.
    Inbound,
    /// From the members of its group.
    Outbound,
}

impl Direction {
    /// Returns the YAML key of a group's rule list: `inbound` or `outbound`.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Inbound => "inbound",
            Self::Outbound => "outbound",
        }
    }

    /// Returns the YAML key of a rule's peers: `from` or `to`. Messages use it too.
    #[must_use]
    pub const fn peer_key(self) -> &'static str {
        match self {
            Self::Inbound => "from",
            Self::Outbound => "to",
        }
    }
}

/// The position of a rule's peer in [`Admission::rules`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RuleId(usize);

/// The result of comparing the declared flows with the rules in the topology file.
#[derive(Debug)]
pub struct Admission {
    rules: Vec<StatedRule>,
    blocked: Vec<Blocked>,
    exposed: Vec<Exposure>,
}

/// A flow that is blocked in one direction.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Blocked {
    /// The flow.
    pub flow: FlowId,
    /// `Inbound` if the server's rules block the flow, `Outbound` if the client's explicit rules do.
    pub direction: Direction,
    /// True if some packets are definitely blocked. Otherwise the rules allow only some of the possible addresses of a
    /// load balancer, a database or a public endpoint.
    pub certain: bool,
    /// The affected clients.
    pub from: Vec<ShutOut>,
    /// The affected servers.
    pub to: Vec<ShutOut>,
    /// The blocked ports.
    pub services: Services,
    /// The groups that lack a rule for the flow, sorted.
    pub groups: Vec<GroupRef>,
    /// The blocked packets.
    pub packets: PacketSet,
    /// The rule that was probably intended for this flow.
    pub near_miss: Option<NearMiss>,
}

/// An unused rule that would allow a blocked flow after one correction.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct NearMiss {
    /// The rule.
    pub rule: RuleId,
    /// The part that needs correcting.
    pub differs: Differs,
}

/// The part of a rule that does not match a flow. More likely mistakes sort first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Differs {
    /// The protocol.
    Protocol,
    /// The ports: a typo, or container ports instead of published ports.
    Ports,
    /// The peer.
    Peer,
    /// The group that contains the rule.
    Group,
}

/// An endpoint of a blocked flow.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ShutOut {
    /// A pool, a load balancer, a database or the internet.
    pub party: FlowEndpoint,
    /// The affected nodes, if the endpoint is a pool.
    pub nodes: Vec<NodeId>,
    /// True if `nodes` has every node of the pool that takes part in the flow.
    pub all: bool,
}

/// A rule from the topology file, with one of its peers.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct StatedRule {
    /// The group in the file that contains the rule.
    pub group: GroupRef,
    /// The direction of the rule.
    pub direction: Direction,
    /// The position of the rule and peer in the group.
    pub place: RulePlace,
    /// The allowed protocol and ports.
    pub traffic: Traffic,
    /// One peer, or the IPv4 and IPv6 networks for `internet`.
    pub peers: Vec<RulePeer>,
    /// The entry of `endpoints` that the peer names. `peers` then has its ranges.
    pub external: Option<ExternalId>,
    /// The allowed packets.
    pub packets: PacketSet,
    /// The flows that use the rule.
    pub usage: Usage,
    /// The allowed traffic that its flows do not need. Empty if no flow uses the rule.
    pub excess: Excess,
    /// A minimal set of rules that make this rule redundant. Empty if the rule is needed. All redundant rules can be
    /// removed together.
    pub covered_by: Vec<RuleId>,
    /// True if the peer is a private range (RFC 1918, RFC 4193) outside the network, the overlays and the routed
    /// networks.
    pub peer_is_nowhere: bool,
}

impl StatedRule {
    /// Returns true if flows use the rule and it allows nothing else.
    #[must_use]
    pub fn is_tight(&self) -> bool {
        let Excess { services, peers, .. } = &self.excess;
        matches!(self.usage, Usage::Flows(_)) && services.is_empty() && peers.is_empty()
    }
}

/// The use of a rule by the declared flows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Usage {
    /// These flows use the rule. The list is sorted and not empty.
    Flows(Vec<FlowId>),
    /// No flow uses the rule, although such traffic could be declared.
    Unused,
    /// No flow uses the rule, but such traffic cannot be declared. Contains the reason.
    Undeclared(&'static str),
    /// The rule's group or its peer group has no members.
    Nobody,
}

/// The traffic that a rule allows but its flows do not need.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Excess {
    /// The unneeded ports.
    pub services: Services,
    /// The unneeded peers.
    pub peers: Endpoints,
    /// True if `peers` includes public addresses.
    pub internet: bool,
    /// The members in `peers`.
    pub members: Vec<Member>,
    /// True if `peers` includes unassigned addresses of the network.
    pub free_addresses: bool,
    /// The narrowest sufficient peers: `self`, groups or networks. Empty if the rule cannot be narrowed.
    pub narrowest: Vec<Peer>,
}

/// Ports that security groups open to large parts of the internet.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Exposure {
    /// The members, which are in the same groups.
    pub members: Vec<Member>,
    /// The ports.
    pub services: Services,
    /// The share of public IPv4 addresses with access.
    pub v4: Extent,
    /// The share of public IPv6 addresses with access.
    pub v6: Extent,
    /// A minimal, sorted set of rules that cause the exposure.
    pub rules: Vec<RuleId>,
}

/// A share of the public addresses of one family.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Extent {
    /// At most the size of one organisation: less than an IPv4 /8 or an IPv6 /16.
    Little,
    /// At least an IPv4 /8 or an IPv6 /16.
    Large,
    /// All public addresses.
    Everywhere,
}

impl Admission {
    /// Compares the flows of a topology with its groups.
    #[must_use]
    pub fn of(topology: &Topology, flows: &FlowGraph, policy: &SecurityPolicy) -> Self {
        let space = Space::of(topology, policy);
        let lasting = Need::lasting(&space, flows);
        let mut rules = stated(&space);
        for rule in &mut rules {
            excess::judge(&space, rule, &lasting);
        }
        covered::cover(&space, &mut rules);
        let mut blocked = blocked::find(&space, &Need::now(&space, flows));
        near_miss::find(&space, flows, &rules, &mut blocked);
        let exposed = exposed::find(&space, &rules, |_| true);
        Self { rules, blocked, exposed }
    }

    /// Returns one entry per rule and peer: by group, inbound before outbound, then in file order.
    #[must_use]
    pub fn rules(&self) -> &[StatedRule] {
        &self.rules
    }

    /// Returns the ids of [`Self::rules`], in the same order.
    pub(crate) fn rule_ids(&self) -> impl Iterator<Item = RuleId> + use<> {
        (0..self.rules.len()).map(RuleId)
    }

    /// Returns the blocked flows in flow order, at most once per direction.
    ///
    /// Derived rules never block a flow: this covers default groups, and groups without explicit outbound rules. A flow
    /// from the internet is blocked only if no public address is allowed. Allowing a part of the internet counts as
    /// deliberate.
    #[must_use]
    pub fn blocked(&self) -> &[Blocked] {
        &self.blocked
    }

    /// Returns the ports open to large parts of the internet, in a stable order.
    #[must_use]
    pub fn exposed(&self) -> &[Exposure] {
        &self.exposed
    }

    /// Like [`Self::exposed`], but considers only the rules that `counts` selects.
    pub(crate) fn exposed_by(
        &self,
        topology: &Topology,
        policy: &SecurityPolicy,
        counts: impl Fn(RuleId) -> bool,
    ) -> Vec<Exposure> {
        exposed::find(&Space::of(topology, policy), &self.rules, counts)
    }
}

impl std::ops::Index<RuleId> for Admission {
    type Output = StatedRule;

    fn index(&self, rule: RuleId) -> &StatedRule {
        &self.rules[rule.0]
    }
}

fn stated(space: &Space<'_>) -> Vec<StatedRule> {
    let mut stated: Vec<StatedRule> = Vec::new();
    let groups = space.policy.group_refs().filter(|group| space.policy[*group].origin == Origin::Stated);
    for group in groups {
        for direction in [Direction::Inbound, Direction::Outbound] {
            let own = space.own(direction, group);
            for rule in direction.rules(&space.policy[group]) {
                let Some(place) = rule.place else { continue };
                let peer = space.peer(direction, rule.peer);
                let packets = direction.packets(peer, own.clone(), rule.traffic.into());
                if let Some(before) = stated.last_mut()
                    && (before.group, before.direction, before.place) == (group, direction, place)
                {
                    before.peers.push(rule.peer);
                    before.packets = before.packets.union(&packets);
                    continue;
                }
                stated.push(StatedRule {
                    group,
                    direction,
                    place,
                    traffic: rule.traffic,
                    peers: vec![rule.peer],
                    external: external(space.topology, group, direction, place),
                    packets,
                    usage: Usage::Nobody,
                    excess: Excess::default(),
                    covered_by: Vec::new(),
                    peer_is_nowhere: space.is_nowhere(rule.peer),
                });
            }
        }
    }
    stated
}

fn external(
    topology: &Topology,
    group: GroupRef,
    direction: Direction,
    place: RulePlace,
) -> Option<ExternalId> {
    let group = topology.groups.get(group.position())?;
    let rules = match direction {
        Direction::Inbound => &group.inbound,
        Direction::Outbound => group.outbound.as_ref()?,
    };
    topology.external_of(rules.get(place.rule)?.peers.get(place.peer)?)
}
