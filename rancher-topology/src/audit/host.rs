//! Compares a host's rule set with the policy of its node.

use std::collections::{BTreeMap, BTreeSet};

use ipnet::{IpNet, Ipv4Net};

use super::essential::{Essential, essentials};
use crate::document::Provider;
use crate::flow::{FlowEndpoint, FlowGraph, FlowId};
use crate::netfilter::{
    AddressSet, Comparison, Condition, Difference, Filter, Hook, HostFacts, HostInterface, Known, Packet,
    Refusals, Rule, RuleSet, Target, Trace, Tracer, Verdict,
};
use crate::packet::{Family, Field, State, number};
use crate::policy::{
    DirectRouting, HostAdmission, HostPolicy, Reason, SecurityPolicy, host_policies, published_ports,
};
use crate::scalar::{DifferenceKind, InterfacePattern, Intervals, Ports};
use crate::topology::{NodeId, SubnetId, Topology, Wireguard};

/// The maximum number of rules to test for removal.
const MOST_TRIED: usize = 32;

/// The maximum number of packets to trace in the search for unneeded rules.
const MOST_ASKED: usize = 5_000;

/// The result of comparing a rule set with the policy of a node.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct HostAudit {
    /// The policy of the node.
    pub policy: HostPolicy,
    /// The differences, with certain ones before possible ones.
    pub differences: Vec<HostDifference>,
    /// True if `differences` is complete.
    pub whole: bool,
    /// Rules that allow extra traffic, and can be removed without blocking expected traffic.
    pub unneeded: Vec<Unneeded>,
    /// True if every rule was tested for [`unneeded`](Self::unneeded). Long rule sets are tested only in part.
    pub all_unneeded: bool,
    /// External interfaces of the topology that the host does not have.
    pub missing_interfaces: Vec<String>,
    /// True if the host lacks the node's address, or has it on an interface that the topology does not list.
    pub address_elsewhere: bool,
}

/// Packets that the host and the topology treat differently.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct HostDifference {
    /// The packets and the kind of difference.
    pub packets: Difference,
    /// The rules that decide the example packet.
    pub trace: Trace,
    /// The reasons why the topology allows the packets. Empty if it blocks them.
    pub needed_by: Vec<NeededBy>,
}

/// A reason why packets must be allowed.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum NeededBy {
    /// A flow.
    Flow(FlowId),
    /// A declared rule that no flow uses on this node, by its position in [`HostPolicy::rules`].
    Rule(usize),
    /// DHCP replies to the node.
    Dhcp,
    /// Networks that are routed to containers.
    Routed,
    /// Replies on the node's established connections.
    Answers,
    /// "Packet too big" errors, for path MTU discovery.
    PathMtu,
    /// Neighbour discovery, which makes the node reachable over IPv6.
    Neighbours,
    /// Router advertisements, which give the node its IPv6 address.
    Routers,
    /// Packets between the node's processes.
    Loopback,
}

/// A rule that can be removed without blocking expected traffic.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Unneeded {
    /// The table.
    pub table: String,
    /// The chain.
    pub chain: String,
    /// The line.
    pub line: usize,
    /// The rule as it was written.
    pub text: String,
}

/// Returns the interfaces that the topology expects on a node. The first external interface has the node's address, and
/// a link-local address (RFC 4291, section 2.5.6) because a topology has no IPv6 addresses. If the topology names no
/// interfaces, `eth0` is assumed.
#[must_use]
pub fn assumed_interfaces(topology: &Topology, node: NodeId) -> Vec<HostInterface> {
    let stated = &topology.pool_of(node).interfaces.value;
    let mut names: Vec<String> = stated.iter().map(ToString::to_string).collect();
    if names.is_empty() {
        names.push("eth0".to_owned());
    }
    with_names(topology, node, &names)
}

/// Returns the external interfaces that a rule set names, for use if the topology names none. `eth+` counts as `eth0`.
fn named_in(rules: &RuleSet, policy: &HostPolicy) -> Vec<String> {
    let mut names = Vec::new();
    let chains = rules.tables.values().flat_map(|table| table.chains.values());
    for condition in chains.flat_map(|chain| &chain.rules).flat_map(|rule| &rule.conditions) {
        condition.each(&mut |part| {
            let Condition::Interface(Field::Inbound, pattern) = part else { return };
            let name = match pattern {
                InterfacePattern::Name(name) => name.clone(),
                InterfacePattern::Prefix(prefix) if !prefix.is_empty() => format!("{prefix}0"),
                InterfacePattern::Prefix(_) => return,
            };
            if name != "lo" && !policy.is_guest_interface(&name) && !names.contains(&name) {
                names.push(name);
            }
        });
    }
    names
}

/// Returns whether an address is IPv6 link-local (RFC 4291, section 2.5.6).
pub(super) fn is_link_local(address: std::net::IpAddr) -> bool {
    matches!(address, std::net::IpAddr::V6(address) if address.segments()[0] & 0xFFC0 == 0xFE80)
}

/// Loopback and interfaces with these names, the first with the node's address.
fn with_names(topology: &Topology, node: NodeId, names: &[String]) -> Vec<HostInterface> {
    let named = |name: &str, loopback| HostInterface {
        name: name.to_owned(),
        addresses: Vec::new(),
        peers: Vec::new(),
        broadcasts: Vec::new(),
        dynamic: Vec::new(),
        loopback,
    };
    let node = &topology[node];
    let mut all = vec![named("lo", true)];
    for (at, name) in names.iter().filter(|name| !name.starts_with(Wireguard::INTERFACE)).enumerate() {
        let mut interface = named(name, false);
        let prefix = topology[node.subnet].cidr.prefix_len();
        if let (0, Ok(own)) = (at, Ipv4Net::new(node.machine_address, prefix)) {
            interface
                .broadcasts
                .extend((!topology.network.is_derived()).then(|| std::net::IpAddr::from(own.broadcast())));
            interface.addresses.push(IpNet::V4(own));
            let others = node.other_addresses().filter(|address| *address != node.machine_address);
            interface.addresses.extend(others.map(IpNet::from));
            let link = std::net::Ipv6Addr::new(0xFE80, 0, 0, 0, 0, 0, 0, 1);
            interface.addresses.extend(IpNet::new(link.into(), 64).ok());
        }
        all.push(interface);
    }
    if topology.wireguard.is_some() {
        all.push(HostInterface {
            addresses: vec![IpNet::V4(node.address.into())],
            ..named(Wireguard::INTERFACE, false)
        });
    }
    all
}

/// Adds the virtual addresses that a node can get, so that drift on a standby is found before a failover.
fn with_virtual_addresses(
    topology: &Topology,
    node: NodeId,
    mut interfaces: Vec<HostInterface>,
) -> Vec<HostInterface> {
    let has = |one: &HostInterface, address: std::net::Ipv4Addr| {
        one.addresses.iter().any(|net| net.addr() == address)
    };
    for (_, own) in topology.virtual_balancers().filter(|(_, own)| own.nodes.contains(&node)) {
        if let Some(carrier) =
            interfaces.iter_mut().find(|one| has(one, topology[node].address) && !has(one, own.address))
        {
            carrier.addresses.push(IpNet::V4(own.address.into()));
        }
    }
    interfaces
}

/// The interfaces of a host with their addresses, as far as they are known.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Addresses {
    /// Uses [`assumed_interfaces`]. The routes are unknown.
    OfModel,
    /// A complete list.
    All(Vec<HostInterface>),
    /// A partial list. Differences that depend on other interfaces are reported as possible.
    Some(Vec<HostInterface>),
}

/// Compares a rule set with the policy of a node.
#[must_use]
pub fn host(
    topology: &Topology,
    flows: &FlowGraph,
    node: NodeId,
    rules: &RuleSet,
    addresses: Addresses,
    sets: BTreeMap<String, AddressSet>,
) -> HostAudit {
    let mut policies = host_policies(topology, &SecurityPolicy::of(topology, flows));
    let policy = policies.swap_remove(topology[node].pool.position());
    let has_more = matches!(addresses, Addresses::Some(_));
    let is_of_model = matches!(addresses, Addresses::OfModel);
    let (interfaces, facts) = match addresses {
        Addresses::OfModel => {
            let named = if policy.interfaces.is_empty() { named_in(rules, &policy) } else { Vec::new() };
            let interfaces = if named.is_empty() {
                assumed_interfaces(topology, node)
            } else {
                with_names(topology, node, &named)
            };
            let interfaces = with_virtual_addresses(topology, node, interfaces);
            (interfaces.clone(), HostFacts { interfaces: Some(interfaces), routes: None, sets })
        }
        Addresses::All(interfaces) => {
            let interfaces = with_virtual_addresses(topology, node, interfaces);
            (interfaces.clone(), HostFacts::of_interfaces(interfaces, sets))
        }
        Addresses::Some(interfaces) => (interfaces, HostFacts { interfaces: None, routes: None, sets }),
    };
    let address = std::net::IpAddr::V4(topology[node].address);
    let with_address = |one: &&HostInterface| one.addresses.iter().any(|net| net.addr() == address);
    let carrier = interfaces.iter().find(with_address).map(|one| one.name.clone());
    // Bridge ports have no address, or only a link-local one.
    let leads_out = |one: &&HostInterface| {
        let is_port = one.addresses.iter().all(|net| is_link_local(net.addr()));
        !one.loopback && !is_port && !policy.is_guest_interface(&one.name)
    };
    let outside: Vec<&str> = if policy.interfaces.is_empty() {
        let patterns = &policy.interface_patterns;
        let all = interfaces.iter().filter(leads_out).map(|one| one.name.as_str()).chain(carrier.as_deref());
        all.filter(|name| patterns.is_empty() || patterns.iter().any(|pattern| pattern.matches(name)))
            .collect()
    } else {
        let tunnel = topology.wireguard.as_ref().map(|_| Wireguard::INTERFACE);
        policy.interfaces.iter().map(|name| &**name).chain(tunnel).collect()
    };
    let has = |name: &&&str| interfaces.iter().any(|one| one.name == ***name);
    let missing_interfaces: Vec<String> =
        outside.iter().filter(|name| !has(name)).map(|name| (*name).to_owned()).collect();
    let address_elsewhere = carrier.as_ref().map_or(!has_more, |name| !outside.contains(&name.as_str()));
    let mut inbound: BTreeSet<&str> = outside.iter().filter(|name| has(name)).copied().collect();
    inbound.extend(carrier.as_deref());
    let inbound: Vec<&str> = inbound.into_iter().collect();

    let family = rules.family;
    let admission = policy.admission(&interfaces, family);
    let tracer = Tracer::new(rules, &facts);
    let all_rules =
        rules.tables.values().flat_map(|table| table.chains.values()).flat_map(|chain| &chain.rules);
    let changed: BTreeSet<Field> = all_rules.flat_map(|rule| rule.target.changes()).collect();
    let mut audit = Audit { rules, facts: &facts, inbound: &inbound, admission: &admission, changed, tracer };
    let (mut differences, whole) = audit.differences(&policy, carrier.as_deref());
    let needs = needs(topology, flows, node, family);
    for difference in &mut differences {
        if matches!(difference.packets.kind, DifferenceKind::Refuses | DifferenceKind::MayRefuse) {
            difference.needed_by = needed_by(&policy, &admission, &needs, &difference.packets.packets);
        }
    }
    let towards_network = interfaces.iter().filter(|one| inbound.contains(&one.name.as_str()));
    let has_lease = if is_of_model {
        *topology.network.provider == Provider::Aws && family == Family::V4
    } else {
        towards_network.clone().any(|one| has_lease(one, family))
    };
    if !has_lease {
        differences.retain(|one| {
            !matches!(one.packets.kind, DifferenceKind::Refuses | DifferenceKind::MayRefuse)
                || !admission.is_of_dhcp(&one.packets.packets)
        });
    }
    if DirectRouting::of(&topology.pool_of(node).engine) != DirectRouting::Blocked {
        differences.extend(audit.closed_containers(&published_ports(topology, |other| other == node)));
    }
    let uses_family = family == Family::V4
        || towards_network
            .clone()
            .flat_map(|one| &one.addresses)
            .any(|net| net.addr().is_ipv6() && !is_link_local(net.addr()))
        || admission.permissions.iter().any(|permission| permission.reason != Reason::Dhcp);
    if uses_family {
        let loopback = interfaces.iter().filter(|one| one.loopback);
        let essentials = towards_network.chain(loopback).flat_map(|one| essentials(one, family)).collect();
        differences.extend(audit.refused_essentials(essentials));
    }
    differences.sort_by_key(|one| one.packets.kind);
    let (unneeded, all_unneeded) = audit.unneeded(&differences);
    drop(audit);
    let whole = whole && !has_more;
    HostAudit { policy, differences, whole, unneeded, all_unneeded, missing_interfaces, address_elsewhere }
}

/// Returns whether an interface has an address from DHCP. DHCPv6 addresses are /128 (RFC 8415, section 6.3); other
/// dynamic IPv6 addresses come from router advertisements.
fn has_lease(interface: &HostInterface, family: Family) -> bool {
    interface.addresses.iter().any(|net| {
        let is_alone = family == Family::V4 || net.prefix_len() == 128;
        Family::of(net.addr()) == family && is_alone && interface.dynamic.contains(&net.addr())
    })
}

struct Audit<'a> {
    rules: &'a RuleSet,
    facts: &'a HostFacts,
    inbound: &'a [&'a str],
    admission: &'a HostAdmission,
    /// The fields of packets that a rule may change.
    changed: BTreeSet<Field>,
    tracer: Tracer<'a>,
}

impl Audit<'_> {
    /// Private rules apply only on the `carrier` of the node's address.
    fn differences(&mut self, policy: &HostPolicy, carrier: Option<&str>) -> (Vec<HostDifference>, bool) {
        let has_private = carrier.is_some() && policy.rules.iter().any(|rule| rule.is_private);
        let (outer, inner): (Vec<&str>, Vec<&str>) =
            self.inbound.iter().partition(|name| has_private && Some(**name) != carrier);
        let (mut found, mut whole) = self.differences_on(&inner, &self.admission.admitted());
        if !outer.is_empty() {
            let mut public = self.admission.clone();
            public
                .permissions
                .retain(|own| !matches!(own.reason, Reason::Rule(at) if policy.rules[at].is_private));
            let (mut more, all) = self.differences_on(&outer, &public.admitted());
            more.retain(|new| {
                !found.iter().any(|old| {
                    (old.packets.kind, &old.packets.packets) == (new.packets.kind, &new.packets.packets)
                })
            });
            found.extend(more);
            whole &= all;
        }
        (found, whole)
    }

    fn differences_on(&mut self, inbound: &[&str], expected: &[Known]) -> (Vec<HostDifference>, bool) {
        let (space, open) = (&self.admission.space, self.admission.to_containers());
        let mut compared = Comparison::except(self.rules, self.facts, inbound, space, expected, &open);
        let mut found = Vec::new();
        let mut whole = true;
        for kind in DifferenceKind::ALL {
            let (of_kind, all) = compared.differences(kind);
            whole &= all;
            found.extend(of_kind.into_iter().map(|packets| HostDifference {
                trace: self.tracer.follow(&packets.example),
                packets,
                needed_by: Vec::new(),
            }));
        }
        (found, whole)
    }

    /// Finds published ports that `routed` networks cannot reach at any container address. The difference is only
    /// possible, because the engine allows packets to running containers.
    fn closed_containers(&mut self, published: &[Ports]) -> Vec<HostDifference> {
        let Some(routed) = self.admission.to_containers().into_iter().next() else { return Vec::new() };
        let to_ports = |ports: &Ports| {
            let range = Intervals::from_to(ports.range.first().into(), ports.range.last().into());
            let mut packets = routed.clone();
            packets.insert(Field::Protocol, Intervals::points([ports.protocol.number().into()]));
            packets.insert(Field::DestinationPort, range);
            packets
        };
        let mut asked: Vec<Known> = published.iter().map(to_ports).collect();
        let all = asked.clone();
        // One source address is enough. For TCP, only the SYN packet matters.
        for packets in &mut asked {
            let sender = packets.get(&Field::Source).and_then(|set| set.iter().next());
            packets.extend(sender.map(|(first, _)| (Field::Source, Intervals::points([first]))));
            if packets.get(&Field::Protocol).is_some_and(|set| set.contains(6)) {
                packets.insert(Field::TcpFlags, Intervals::points([0b10]));
            }
        }
        if asked.is_empty() {
            return Vec::new();
        }
        let mut compared = Comparison::of(self.rules, self.facts, self.inbound, &asked, &asked);
        let refused = compared.differences(DifferenceKind::Refuses).0;
        let mut found = Vec::new();
        for packets in all {
            let of_port = || refused.iter().filter(|one| overlap(&one.packets, &packets));
            let Some(example) = of_port().next().map(|one| one.example.clone()) else { continue };
            let closed = of_port().try_fold(Intervals::default(), |closed, one| {
                Some(closed.union(one.packets.get(&Field::Destination)?))
            });
            let open = closed.and_then(|closed| Some(packets.get(&Field::Destination)?.difference(&closed)));
            if open.is_some_and(|open| !open.is_empty()) {
                continue;
            }
            found.push(HostDifference {
                trace: self.tracer.follow(&example),
                packets: Difference { kind: DifferenceKind::MayRefuse, packets, example },
                needed_by: vec![NeededBy::Routed],
            });
        }
        found
    }

    /// Finds the essential packets that the rules certainly block.
    fn refused_essentials(&mut self, essentials: Vec<Essential>) -> Vec<HostDifference> {
        let mut filters = [Hook::Arriving, Hook::Output].map(|hook| {
            let of_hook = essentials.iter().filter(|one| one.hook == hook);
            let packets = of_hook.flat_map(|one| one.examples.iter().map(|packet| (packet, vec![one.state])));
            Filter::for_packets_in(self.rules, self.facts, hook, packets)
        });
        let mut found = Vec::new();
        for one in essentials {
            let filter = &mut filters[usize::from(one.hook == Hook::Output)];
            let mut refused = one.examples.clone();
            refused.retain(|packet| filter.verdict_in(packet, vec![one.state]) == Verdict::Refused);
            let is_refused =
                if one.needs_all { !refused.is_empty() } else { refused.len() == one.examples.len() };
            let Some(example) = refused.first().filter(|_| is_refused).cloned() else { continue };
            found.push(HostDifference {
                trace: self.tracer.follow_in(&example, one.state, one.hook),
                packets: Difference {
                    kind: DifferenceKind::Refuses,
                    packets: one.packets(&refused),
                    example,
                },
                needed_by: vec![one.reason],
            });
        }
        found
    }

    /// Finds rules that allow extra traffic and are not needed for expected traffic. Also returns whether every rule
    /// was tested.
    fn unneeded(&mut self, differences: &[HostDifference]) -> (Vec<Unneeded>, bool) {
        let beyond: Vec<Known> = differences
            .iter()
            .filter(|one| matches!(one.packets.kind, DifferenceKind::Admits | DifferenceKind::MayAdmit))
            .map(|one| one.packets.packets.clone())
            .collect();
        if beyond.is_empty() {
            return (Vec::new(), true);
        }
        let expected = self.admission.admitted();
        let mut refusals = Refusals::of(self.rules, self.facts, self.inbound, &expected);
        let mut found = Vec::new();
        let mut asked = 0;
        let mut tried = 0;
        for (table, chains) in &self.rules.tables {
            for (name, chain) in &chains.chains {
                for (at, rule) in chain.rules.iter().enumerate() {
                    if !admits(rule) || !self.decides(rule, &beyond, &mut asked) {
                        if asked > MOST_ASKED {
                            return (found, false);
                        }
                        continue;
                    }
                    if tried >= MOST_TRIED {
                        return (found, false);
                    }
                    tried += 1;
                    let unneeded = || Unneeded {
                        table: table.clone(),
                        chain: name.clone(),
                        line: rule.line,
                        text: rule.text.clone(),
                    };
                    if expected.iter().all(|one| misses(rule, one, &self.changed)) {
                        found.push(unneeded());
                        continue;
                    }
                    let mut without = self.rules.clone();
                    let chain = without.tables.get_mut(table).and_then(|table| table.chains.get_mut(name));
                    if let Some(chain) = chain {
                        chain.rules.remove(at);
                    }
                    if refusals.are_those_of(&without) {
                        found.push(unneeded());
                    }
                }
            }
        }
        (found, true)
    }

    /// Returns whether a rule decides a sample packet from one of the sets.
    fn decides(&mut self, rule: &Rule, packets: &[Known], asked: &mut usize) -> bool {
        packets.iter().filter_map(|one| met(rule, one, &self.changed)).any(|own| {
            *asked += 1;
            if *asked > MOST_ASKED {
                return false;
            }
            let inbound = self.inbound.first().map(|name| (*name).to_owned());
            let Some(packet) = Packet::among(self.rules.family, &own, inbound) else { return false };
            let way = self.tracer.follow(&packet);
            way.decisions
                .iter()
                .any(|decision| decision.rule.as_ref().is_some_and(|(line, _)| *line == rule.line))
        })
    }
}

/// Returns whether a rule cannot match the packets, judging by the fields that no rule changes.
fn misses(rule: &Rule, packets: &Known, changed: &BTreeSet<Field>) -> bool {
    rule.conditions.iter().any(|condition| match condition {
        Condition::Within(field, set) if !changed.contains(field) => {
            packets.get(field).is_some_and(|known| !known.meets(set))
        }
        _ => false,
    })
}

/// Narrows the packets to the rule's field conditions, or returns `None` if no packet can match. A field that an
/// earlier rule may have changed does not exclude a match.
fn met(rule: &Rule, packets: &Known, changed: &BTreeSet<Field>) -> Option<Known> {
    if misses(rule, packets, changed) {
        return None;
    }
    let new = State::New.number();
    let mut own = packets.clone();
    for condition in &rule.conditions {
        match condition {
            Condition::Within(Field::State, states) if !states.contains(new) => return None,
            Condition::Within(Field::State, _) => {}
            Condition::Within(field, set) => {
                let both = own.get(field).map_or_else(|| set.clone(), |known| known.intersection(set));
                if !both.is_empty() {
                    own.insert(*field, both);
                } else if !changed.contains(field) {
                    return None;
                }
            }
            _ => {}
        }
    }
    Some(own)
}

fn admits(rule: &Rule) -> bool {
    matches!(rule.target, Target::Accept | Target::Return)
}

/// Returns the packets that declared flows send to a node.
fn needs(topology: &Topology, flows: &FlowGraph, node: NodeId, family: Family) -> Vec<(FlowId, Known)> {
    let pool = FlowEndpoint::Pool(topology[node].pool);
    let mut needs = Vec::new();
    for id in flows.flow_ids() {
        let flow = &flows[id];
        let Some(wire) = flow.wire(topology) else { continue };
        if !wire.to.contains(&pool) {
            continue;
        }
        if let FlowEndpoint::Service(service) = flow.server
            && !topology[service].placement.contains(&node)
        {
            continue;
        }
        let senders = Intervals::of(
            wire.from.iter().flat_map(|from| source_addresses(topology, *from, family)).collect(),
        );
        if senders.is_empty() {
            continue;
        }
        let mut packets = crate::policy::of_traffic(wire.ports.into(), family);
        packets.insert(Field::Source, senders);
        needs.push((id, packets));
    }
    needs
}

/// Returns the possible source addresses of an endpoint.
fn source_addresses(topology: &Topology, endpoint: FlowEndpoint, family: Family) -> Vec<(u128, u128)> {
    let subnets = |subnets: &[SubnetId]| {
        let all = subnets.iter().map(|subnet| topology[*subnet].cidr);
        all.map(|net| (number(net.network().into()), number(net.broadcast().into()))).collect()
    };
    match (family, endpoint) {
        (Family::V4, FlowEndpoint::Internet) => vec![(0, u128::from(u32::MAX))],
        (Family::V6, FlowEndpoint::Internet) => vec![(0, u128::MAX)],
        (_, FlowEndpoint::External(id)) => {
            let own = topology[id].addresses.iter().filter(|net| Family::of(net.addr()) == family);
            own.map(|net| (number(net.network()), number(net.broadcast()))).collect()
        }
        (Family::V4, FlowEndpoint::Pool(pool)) => {
            let nodes = topology[pool].nodes.iter().map(|node| number(topology[*node].address.into()));
            nodes.map(|at| (at, at)).collect()
        }
        (Family::V4, FlowEndpoint::LoadBalancer(id)) => match &topology[id].haproxy {
            Some(own) => own
                .nodes
                .iter()
                .map(|node| number(topology[*node].address.into()))
                .map(|at| (at, at))
                .collect(),
            None => subnets(&topology[id].subnets),
        },
        (Family::V4, FlowEndpoint::Database(id)) => subnets(&topology[id].subnets),
        _ => Vec::new(),
    }
}

fn needed_by(
    policy: &HostPolicy,
    admission: &HostAdmission,
    needs: &[(FlowId, Known)],
    packets: &Known,
) -> Vec<NeededBy> {
    let flows = needs.iter().filter(|(_, need)| overlap(need, packets));
    let mut all: Vec<NeededBy> = flows.map(|(flow, _)| NeededBy::Flow(*flow)).collect();
    for permission in &admission.permissions {
        if !permission.packets.iter().any(|permitted| overlap(permitted, packets)) {
            continue;
        }
        all.extend(match permission.reason {
            Reason::Dhcp => Some(NeededBy::Dhcp),
            Reason::Routed => Some(NeededBy::Routed),
            Reason::Rule(at) => {
                let used =
                    || needs.iter().any(|(_, need)| permission.packets.iter().any(|one| overlap(need, one)));
                (at < policy.rules.len() && !used()).then_some(NeededBy::Rule(at))
            }
        });
    }
    all.sort();
    all.dedup();
    all
}

/// Returns whether two packet sets intersect.
fn overlap(one: &Known, other: &Known) -> bool {
    one.iter().all(|(field, set)| other.get(field).is_none_or(|own| !own.intersection(set).is_empty()))
}
