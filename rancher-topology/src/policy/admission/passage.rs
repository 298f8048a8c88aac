//! Evaluates the security groups of one member for traffic from or to one peer.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use ipnet::IpNet;

use super::Direction;
use super::space::Space;
use crate::policy::{
    EffectiveRule, Endpoints, GroupRef, Member, RulePeer, SecurityPolicy, Services, Unfixed,
};
use crate::scalar::{Ports, Traffic};
use crate::topology::Topology;

/// The shared address space for carrier-grade NAT. Source: RFC 6598, section 7.
const SHARED_SPACE: ipnet::Ipv4Net = ipnet::Ipv4Net::new_assert(std::net::Ipv4Addr::new(100, 64, 0, 0), 10);

/// Evaluates packets against the security groups of a topology.
///
/// All rules count, including the rules derived from flows.
#[derive(Debug)]
pub struct Gates<'t> {
    pub(super) space: Space<'t>,
    /// A cache of merged rules, shared by members of the same groups. A borrowed key would make the lifetime invariant.
    gates: Mutex<BTreeMap<(Direction, Vec<GroupRef>), Gate>>,
}

/// The rules of some groups in one direction, merged by peer.
pub(super) type Gate = Arc<[Let]>;

/// The services allowed for one peer.
#[derive(Debug)]
pub(super) struct Let {
    pub(super) peers: Endpoints,
    /// `peers`, plus every possible address of its unfixed endpoints.
    pub(super) wherever: Endpoints,
    pub(super) services: Services,
}

/// The result of evaluating packets against a member's groups.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Passage {
    /// Allowed, blocked or unknown.
    pub verdict: Verdict,
    /// One rule that allows all the packets, or else every rule that allows some of them.
    pub by: Vec<RuleRef>,
}

/// The services that are allowed, or may be.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
#[non_exhaustive]
pub struct Passing {
    /// The services that are definitely allowed.
    pub certain: Services,
    /// The services whose verdict is unknown before deployment. Disjoint from `certain`.
    pub possible: Services,
}

impl Passing {
    /// Returns the union of `certain` and `possible`.
    #[must_use]
    pub fn all(&self) -> Services {
        self.certain.union(&self.possible)
    }

    /// Returns the services that pass both `self` and `other`.
    #[must_use]
    pub fn and(&self, other: &Self) -> Self {
        let certain = self.certain.intersection(&other.certain);
        Self { possible: self.all().intersection(&other.all()).difference(&certain), certain }
    }

    /// Moves all services to `possible`.
    #[must_use]
    pub fn doubted(&self) -> Self {
        Self { certain: Services::default(), possible: self.all() }
    }
}

/// A peer, prepared for matching against rules.
struct Met<'s> {
    space: &'s Space<'s>,
    peer: Endpoints,
    /// `peer`, plus every possible address of its unfixed endpoints.
    wherever: Endpoints,
    fixed: Endpoints,
}

impl<'s> Met<'s> {
    fn of(space: &'s Space<'s>, peer: &Endpoints) -> Self {
        Self { space, peer: peer.clone(), wherever: space.wherever(peer), fixed: peer.fixed() }
    }

    /// Returns true if a rule's peers can overlap this peer, given the possible addresses of unfixed endpoints.
    fn by(&self, peers: &Endpoints, wherever: &Endpoints) -> bool {
        peers.meets(&self.wherever) || wherever.meets(&self.fixed)
    }

    /// Returns true if a rule's peers contain this peer entirely.
    fn wholly_by(&self, peers: &Endpoints) -> bool {
        self.space.is_wholly_among(&self.peer, peers)
    }
}

/// The answer about a connection. Variants sort from allowed to blocked.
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
/// let flows = FlowGraph::of(&topology);
/// let policy = SecurityPolicy::of(&topology, &flows);
/// let reach = Reach::of(&topology, &flows, &policy);
/// let api = topology.endpoints_named("api")?;
/// assert_eq!(reach.ask(&topology.endpoints_named("internet")?, &api, None).verdict(), Verdict::No);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Verdict {
    /// Allowed.
    Yes,
    /// Unknown before deployment.
    Possible,
    /// Blocked.
    No,
}

/// A reference to an explicit or derived rule of a policy.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RuleRef {
    /// The group that contains the rule.
    pub group: GroupRef,
    /// The direction of the rule.
    pub direction: Direction,
    /// The index among the group's rules in that direction.
    pub position: usize,
}

impl SecurityPolicy {
    /// Returns the rule, or `None` if the index is out of range.
    #[must_use]
    pub fn rule(&self, rule: RuleRef) -> Option<&EffectiveRule> {
        rule.direction.rules(&self[rule.group]).get(rule.position)
    }

    /// Every rule, group by group, inbound before outbound.
    pub fn rules(&self) -> impl Iterator<Item = (RuleRef, &EffectiveRule)> {
        self.group_refs().flat_map(move |group| {
            [Direction::Inbound, Direction::Outbound].into_iter().flat_map(move |direction| {
                let rules = direction.rules(&self[group]).iter().enumerate();
                rules.map(move |(position, rule)| (RuleRef { group, direction, position }, rule))
            })
        })
    }
}

impl<'t> Gates<'t> {
    /// Prepares a policy for evaluation.
    #[must_use]
    pub fn of(topology: &'t Topology, policy: &'t SecurityPolicy) -> Self {
        Self { space: Space::of(topology, policy), gates: Mutex::default() }
    }

    /// Returns the public IPv4 addresses outside the network. Nodes have only IPv4 addresses.
    #[must_use]
    pub fn internet(&self) -> Endpoints {
        let v4 = Endpoints::networks([IpNet::V4(ipnet::Ipv4Net::default())]);
        self.space.internet.intersection(&v4)
    }

    /// Returns the public IPv4 and IPv6 addresses outside the network.
    #[must_use]
    pub fn public(&self) -> &Endpoints {
        &self.space.internet
    }

    /// Addresses of the network, of overlays and of routed networks.
    #[must_use]
    pub fn known(&self) -> &Endpoints {
        self.space.reached()
    }

    /// Returns the private (RFC 1918) and shared (RFC 6598) IPv4 addresses outside [`Self::known`].
    #[must_use]
    pub fn elsewhere(&self) -> Endpoints {
        let shared = Endpoints::networks([IpNet::V4(SHARED_SPACE)]);
        let v4 = Endpoints::networks([IpNet::V4(ipnet::Ipv4Net::default())]);
        self.space.private().union(&shared).intersection(&v4).difference(self.space.reached())
    }

    /// Returns the possible addresses of an unfixed endpoint.
    pub(crate) fn may_have(&self, one: Unfixed) -> Endpoints {
        self.space.addresses_of(one)
    }

    /// Evaluates a member's groups for traffic from or to `peer` on `ports`.
    #[must_use]
    pub fn judge(&self, direction: Direction, member: Member, peer: &Endpoints, ports: Ports) -> Passage {
        let wanted = Services::from(ports);
        let (mut all, mut by) = (Endpoints::default(), Vec::new());
        let met = Met::of(&self.space, peer);
        for (rule, peers) in self.rules_for(direction, member, &wanted) {
            if !met.by(&peers, &self.space.wherever(&peers)) {
                continue;
            }
            if met.wholly_by(&peers) {
                return Passage { verdict: Verdict::Yes, by: vec![rule] };
            }
            by.push(rule);
            all = all.union(&peers);
        }
        let verdict = match () {
            () if by.is_empty() => Verdict::No,
            () if met.wholly_by(&all) => Verdict::Yes,
            () => Verdict::Possible,
        };
        Passage { verdict, by }
    }

    /// Returns the services that a member's groups allow from or to `peer`.
    #[must_use]
    pub fn passing(&self, direction: Direction, member: Member, peer: &Endpoints) -> Passing {
        let met = Met::of(&self.space, peer);
        let mut certain = Services::default();
        let gate = self.gate(direction, member);
        let mut partly: Vec<&Let> = Vec::new();
        for own in gate.iter() {
            if met.wholly_by(&own.peers) {
                certain = certain.union(&own.services);
            } else if met.by(&own.peers, &own.wherever) {
                partly.push(own);
            }
        }
        let possible = Services::union_of(partly.iter().map(|own| own.services.clone()));
        // Several rules that each match a part of the peer can cover it together.
        let pieces = Services::cut_at_bounds_of(partly.iter().map(|own| &own.services));
        let together = pieces.into_iter().filter(|piece| {
            let own = partly.iter().filter(|own| piece.is_subset(&own.services));
            met.wholly_by(&Endpoints::union_of(own.map(|own| own.peers.clone())))
        });
        let certain = together.fold(certain, |all, piece| all.union(&piece));
        Passing { possible: possible.difference(&certain), certain }
    }

    /// Returns the rules of a member's groups, merged by peer.
    pub(super) fn gate(&self, direction: Direction, member: Member) -> Gate {
        let policy = self.space.policy;
        let groups = policy.groups_of(member);
        let key = (direction, groups.to_vec());
        let mut gates = self.gates.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = gates.get(&key) {
            return Arc::clone(known);
        }
        let mut peers: BTreeMap<RulePeer, Services> = BTreeMap::new();
        for rule in groups.iter().flat_map(|group| direction.rules(&policy[*group])) {
            let services = peers.entry(rule.peer).or_default();
            *services = services.union(&rule.traffic.into());
        }
        let gate: Gate = peers
            .into_iter()
            .map(|(peer, services)| {
                let peers = self.space.peer(direction, peer);
                Let { wherever: self.space.wherever(&peers), peers, services }
            })
            .collect();
        gates.insert(key, Arc::clone(&gate));
        gate
    }

    /// Returns one representative member for each combination of groups.
    #[must_use]
    pub fn members(&self) -> Vec<Member> {
        let topology = self.space.topology;
        let pools = topology.pool_ids().map(Member::Pool);
        let balancers = topology.load_balancer_ids().map(Member::LoadBalancer);
        let all = pools.chain(balancers).chain(topology.database_ids().map(Member::Database));
        let mut of_groups: BTreeMap<&[GroupRef], Member> = BTreeMap::new();
        for member in all {
            of_groups.entry(self.space.policy.groups_of(member)).or_insert(member);
        }
        of_groups.into_values().collect()
    }

    /// Returns the addresses that a member's groups allow on `ports`. The second set adds the possible addresses of
    /// allowed unfixed endpoints.
    #[must_use]
    pub fn admitted(&self, direction: Direction, member: Member, ports: Ports) -> [Endpoints; 2] {
        let wanted = Services::from(ports);
        let peers = Endpoints::union_of(self.rules_for(direction, member, &wanted).map(|(_, peers)| peers));
        [peers.fixed(), self.space.wherever(&peers).fixed()]
    }

    /// Returns the services that a member's groups allow for at least a part of `peer`.
    #[must_use]
    pub fn services(&self, direction: Direction, member: Member, peer: &Endpoints) -> Services {
        let wherever = self.space.wherever(peer);
        let policy = self.space.policy;
        let rules = policy.groups_of(member).iter().flat_map(|group| direction.rules(&policy[*group]));
        let rules = rules.filter(|rule| self.space.peer(direction, rule.peer).meets(&wherever));
        Services::union_of(rules.map(|rule| rule.traffic))
    }

    /// Returns the distinct port ranges of all rules.
    #[must_use]
    pub fn ports(&self) -> Vec<Ports> {
        let mut all: Vec<Ports> = self
            .every_rule()
            .filter_map(|rule| match rule.traffic {
                Traffic::Ports(ports) => Some(ports),
                Traffic::Icmp | Traffic::Any | Traffic::Protocol(_) => None,
            })
            .collect();
        all.sort_unstable();
        all.dedup();
        all
    }

    /// Returns the distinct networks of all rules. Rules cannot distinguish addresses that are in the same networks.
    #[must_use]
    pub fn networks(&self) -> Vec<IpNet> {
        let mut all: Vec<IpNet> = self
            .every_rule()
            .filter_map(|rule| match rule.peer {
                RulePeer::Network(net) => Some(net),
                RulePeer::Group(_) => None,
            })
            .collect();
        all.sort_unstable();
        all.dedup();
        all
    }

    fn every_rule(&self) -> impl Iterator<Item = &EffectiveRule> {
        self.space.policy.groups.iter().flat_map(|group| group.inbound.iter().chain(&group.outbound))
    }

    /// Returns a member's rules that cover all of `wanted`, each with its resolved peer.
    fn rules_for(
        &self,
        direction: Direction,
        member: Member,
        wanted: &Services,
    ) -> impl Iterator<Item = (RuleRef, Endpoints)> {
        let policy = self.space.policy;
        let wanted = wanted.clone();
        policy.groups_of(member).iter().flat_map(move |group| {
            let wanted = wanted.clone();
            let rules = direction.rules(&policy[*group]).iter().enumerate();
            rules.filter(move |(_, rule)| wanted.is_subset(&rule.traffic.into())).map(
                move |(position, rule)| {
                    (RuleRef { group: *group, direction, position }, self.space.peer(direction, rule.peer))
                },
            )
        })
    }
}
