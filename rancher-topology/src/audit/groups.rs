//! Compares live security groups with the topology.
//!
//! A group allows the union of its rules (Amazon EC2 User Guide, "Security group rules"), so the comparison is by
//! allowed peers and ports, not rule by rule. An address range covers a peer group only if it contains every address.

use std::collections::{BTreeMap, BTreeSet};

use ipnet::IpNet;

use crate::packet::{Family, number};
use crate::policy::{Direction, EffectiveGroup, EffectiveRule, RulePeer, SecurityPolicy};
use crate::scalar::{Intervals, Traffic};

/// A live security group.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LiveGroup {
    /// The group's name in the topology.
    pub name: String,
    /// Its rules.
    pub rules: Vec<LiveRule>,
    /// True if the group is managed elsewhere and was only looked up. It may have further rules.
    pub elsewhere: bool,
}

/// A live rule with one peer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LiveRule {
    /// Inbound or outbound.
    pub direction: Direction,
    /// The protocol number. `None` means all protocols.
    pub protocol: Option<u8>,
    /// The ports. For ICMP, `type * 256 + code`. For other protocols without ports, 0.
    pub ports: Intervals,
    /// The source or destination.
    pub peer: LivePeer,
    /// The Terraform resource address.
    pub place: String,
}

/// The source or destination of a live rule.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum LivePeer {
    /// An address range.
    Network(IpNet),
    /// A security group, by its name in the topology.
    Group(String),
}

/// The result of comparing security groups.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
#[non_exhaustive]
pub struct GroupsAudit {
    /// Groups of the topology that do not exist.
    pub missing: Vec<String>,
    /// Groups whose rules are only partly known. They are checked for extra rules, but not for missing rules.
    pub partly: Vec<String>,
    /// Live groups that are not in the topology.
    pub unknown: Vec<String>,
    /// The differences in rules.
    pub differences: Vec<GroupDifference>,
}

/// Traffic that a live group and the topology treat differently.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct GroupDifference {
    /// The group.
    pub group: String,
    /// Inbound or outbound.
    pub direction: Direction,
    /// True if only the live group allows the traffic, false if only the topology does.
    pub admits: bool,
    /// The protocol number. `None` means all protocols that no rule names.
    pub protocol: Option<u8>,
    /// The ports, as [`LiveRule::ports`].
    pub ports: Intervals,
    /// The source or destination.
    pub peer: DifferentPeer,
    /// The Terraform addresses of the rules that allow the traffic.
    pub places: Vec<String>,
}

/// The source or destination in a [`GroupDifference`].
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum DifferentPeer {
    /// Addresses of a family.
    Addresses(Family, Intervals),
    /// The members of a group.
    Group(String),
}

/// Every port.
#[must_use]
pub fn all_ports() -> Intervals {
    Intervals::from_to(0, u16::MAX.into())
}

impl GroupsAudit {
    /// Returns whether the groups match the topology exactly.
    #[must_use]
    pub fn is_equal(&self) -> bool {
        self.missing.is_empty() && self.unknown.is_empty() && self.differences.is_empty()
    }
}

/// Compares live groups with the policy's groups of the same name.
#[must_use]
pub fn groups(policy: &SecurityPolicy, live: &[LiveGroup]) -> GroupsAudit {
    let mut audit = GroupsAudit::default();
    for group in &policy.groups {
        let Some(own) = live.iter().find(|one| one.name == *group.name) else {
            audit.missing.push(group.name.to_string());
            continue;
        };
        for direction in [Direction::Inbound, Direction::Outbound] {
            let expected = expected(policy, group, direction);
            let live: Vec<&LiveRule> = own.rules.iter().filter(|rule| rule.direction == direction).collect();
            let expected: Vec<&LiveRule> = expected.iter().collect();
            compare(&group.name, direction, &live, &expected, &mut audit.differences);
        }
        if own.elsewhere {
            audit.differences.retain(|one| one.admits || one.group != *group.name);
            audit.partly.push(group.name.to_string());
        }
    }
    let known = |one: &&LiveGroup| policy.groups.iter().any(|group| *group.name == *one.name);
    audit.unknown =
        live.iter().filter(|one| !one.elsewhere && !known(one)).map(|one| one.name.clone()).collect();
    audit
}

fn expected(policy: &SecurityPolicy, group: &EffectiveGroup, direction: Direction) -> Vec<LiveRule> {
    let rules = match direction {
        Direction::Inbound => &group.inbound,
        Direction::Outbound => &group.outbound,
    };
    rules.iter().map(|rule| of_model(policy, rule, direction)).collect()
}

fn of_model(policy: &SecurityPolicy, rule: &EffectiveRule, direction: Direction) -> LiveRule {
    let is_v6 = matches!(rule.peer, RulePeer::Network(IpNet::V6(_)));
    let (protocol, ports) = match rule.traffic {
        Traffic::Any => (None, all_ports()),
        Traffic::Protocol(number) => (Some(number), all_ports()),
        Traffic::Icmp => (Some(if is_v6 { 58 } else { 1 }), all_ports()),
        Traffic::Ports(ports) => (
            Some(ports.protocol.number()),
            Intervals::from_to(ports.range.first().into(), ports.range.last().into()),
        ),
    };
    let peer = match rule.peer {
        RulePeer::Network(net) => LivePeer::Network(net),
        RulePeer::Group(group) => LivePeer::Group(policy[group].name.to_string()),
    };
    LiveRule { direction, protocol, ports, peer, place: String::new() }
}

/// A difference without its ports: true if the live group lacks the traffic, the protocol, and the peer.
type Way = (bool, Option<u8>, DifferentPeer);

fn compare(
    group: &str,
    direction: Direction,
    live: &[&LiveRule],
    expected: &[&LiveRule],
    found: &mut Vec<GroupDifference>,
) {
    let both = || live.iter().chain(expected);
    let protocols: BTreeSet<Option<u8>> = both().map(|rule| rule.protocol).chain([None]).collect();
    let mut differs: BTreeMap<Way, Vec<(u128, u128)>> = BTreeMap::new();
    for protocol in protocols {
        let of = |rules: &[&LiveRule]| -> Vec<LiveRule> {
            let own = rules.iter().filter(|rule| rule.protocol.is_none() || rule.protocol == protocol);
            own.map(|rule| (*rule).clone()).collect()
        };
        let (live, expected) = (of(live), of(expected));
        let mut starts: BTreeSet<u128> = [0, u128::from(u16::MAX) + 1].into();
        for (first, last) in live.iter().chain(&expected).flat_map(|rule| rule.ports.iter()) {
            starts.extend([first, last + 1]);
        }
        let starts: Vec<u128> = starts.into_iter().collect();
        for pair in starts.windows(2) {
            let (here, there) = (Peers::at(&live, pair[0]), Peers::at(&expected, pair[0]));
            for (admits, more, less) in [(true, &here, &there), (false, &there, &here)] {
                for peer in more.without(less) {
                    differs.entry((!admits, protocol, peer)).or_default().push((pair[0], pair[1] - 1));
                }
            }
        }
    }
    for ((lacks, protocol, peer), ports) in differs {
        let admits = !lacks;
        let ports = Intervals::of(ports);
        let does = |rule: &&&LiveRule| {
            (rule.protocol.is_none() || rule.protocol == protocol)
                && !rule.ports.intersection(&ports).is_empty()
                && touches(&rule.peer, &peer)
        };
        let places = if admits {
            live.iter().filter(does).map(|rule| rule.place.clone()).collect()
        } else {
            Vec::new()
        };
        found.push(GroupDifference {
            group: group.to_owned(),
            direction,
            admits,
            protocol,
            ports,
            peer,
            places,
        });
    }
}

fn touches(rule: &LivePeer, peer: &DifferentPeer) -> bool {
    match (rule, peer) {
        (LivePeer::Group(one), DifferentPeer::Group(other)) => one == other,
        (LivePeer::Network(net), DifferentPeer::Addresses(family, set)) => {
            Family::of(net.addr()) == *family && !of_network(net).intersection(set).is_empty()
        }
        _ => false,
    }
}

fn of_network(net: &IpNet) -> Intervals {
    Intervals::from_to(number(net.network()), number(net.broadcast()))
}

/// The peers of some rules on a port.
struct Peers {
    v4: Intervals,
    v6: Intervals,
    groups: BTreeSet<String>,
}

impl Peers {
    fn at(rules: &[LiveRule], port: u128) -> Self {
        let here = || rules.iter().filter(|rule| rule.ports.contains(port));
        let of = |family| {
            let nets = here().filter_map(|rule| match &rule.peer {
                LivePeer::Network(net) if Family::of(net.addr()) == family => Some(of_network(net)),
                _ => None,
            });
            Intervals::of(nets.flat_map(|net| net.iter().collect::<Vec<_>>()).collect())
        };
        let groups = here().filter_map(|rule| match &rule.peer {
            LivePeer::Group(name) => Some(name.clone()),
            LivePeer::Network(_) => None,
        });
        Self { v4: of(Family::V4), v6: of(Family::V6), groups: groups.collect() }
    }

    fn without(&self, other: &Self) -> Vec<DifferentPeer> {
        let addresses = [(Family::V4, &self.v4, &other.v4), (Family::V6, &self.v6, &other.v6)];
        let addresses = addresses.into_iter().map(|(family, own, other)| (family, own.difference(other)));
        let addresses = addresses.filter(|(_, left)| !left.is_empty());
        // Group members have IPv4 addresses, so a rule for all of IPv4 covers every group.
        let are_all = other.v4 == Intervals::from_to(0, u32::MAX.into());
        let groups = self.groups.difference(&other.groups).filter(|_| !are_all);
        let groups = groups.cloned().map(DifferentPeer::Group);
        addresses.map(|(family, left)| DifferentPeer::Addresses(family, left)).chain(groups).collect()
    }
}
