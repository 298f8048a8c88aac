//! Finds the flows that use a rule, and the traffic that the rule allows unnecessarily.

use super::need::{Need, Part};
use super::space::{Space, all_of};
use super::words::{self, meaning};
use super::{Direction, Excess, StatedRule, Usage};
use crate::flow::bindings_at;
use crate::policy::{Endpoints, Member, Services, Unfixed};
use crate::scalar::{Peer, Ports, Protocol, Traffic};
use ipnet::IpNet;
use std::net::IpAddr;

pub(super) fn judge(space: &Space<'_>, rule: &mut StatedRule, needs: &[Need]) {
    let direction = rule.direction;
    let services = Services::from(rule.traffic);
    let uses = |need: &&Need| {
        need.services.meets(&services)
            && need
                .own(direction)
                .iter()
                .filter_map(Part::member)
                .any(|member| space.policy.groups_of(member).contains(&rule.group))
            && need.wherever(space, direction).overlaps(&rule.packets)
    };
    let users: Vec<&Need> = needs.iter().filter(uses).collect();
    if users.is_empty() {
        rule.usage = unused(space, rule);
        return;
    }
    rule.excess = excess(space, rule, &users);
    rule.usage = Usage::Flows(users.iter().map(|need| need.flow).collect());
}

fn unused(space: &Space<'_>, rule: &StatedRule) -> Usage {
    let members = &space.policy[rule.group].members;
    if rule.packets.is_empty() {
        return Usage::Nobody;
    }
    if rule.traffic == Traffic::Icmp {
        return Usage::Undeclared("ICMP is not declared as traffic");
    }
    match rule.direction {
        Direction::Inbound => {
            let peers = rule.packets.endpoints(rule.direction.peer_side()).fixed();
            let answered = || members.iter().any(|member| answers(space, *member, rule.traffic));
            // Only nodes, load balancers and databases are declared as clients. Other hosts may use the rule.
            if !peers.is_subset(&space.nodes) && answered() {
                return Usage::Undeclared(
                    "it may serve clients outside the cluster, which are not declared as flows",
                );
            }
            if is_a_tunnel(rule.traffic)
                && space.topology.overlays.iter().any(|one| one.carried_by.is_empty())
            {
                return Usage::Undeclared("an overlay without `carried-by` has no declared flows");
            }
            if is_of_the_system(rule.traffic) && answered() {
                return Usage::Undeclared("inbound SSH, DNS and NTP are not declared as flows");
            }
        }
        Direction::Outbound => {
            if members.iter().any(|member| matches!(member, Member::Database(_))) {
                return Usage::Undeclared("a database's own connections are not declared");
            }
            if is_of_the_system(rule.traffic) {
                return Usage::Undeclared("outbound SSH, DNS and NTP are not declared as flows");
            }
        }
    }
    Usage::Unused
}

/// Returns true for traffic that any host has, regardless of its services: SSH (RFC 4253 section 4.2), DNS (RFC 1035
/// section 4.2) and NTP (RFC 5905 section 7.2).
fn is_of_the_system(traffic: Traffic) -> bool {
    let Traffic::Ports(Ports { protocol, range }) = traffic else { return false };
    range.len() == 1
        && match range.first() {
            22 => protocol == Protocol::Tcp,
            53 => true,
            123 => protocol == Protocol::Udp,
            _ => false,
        }
}

/// Returns true for the protocols and UDP ports that carry overlay networks.
///
/// Sources: RFC 7296 section 2 (IKE) and RFC 3948 (ESP in UDP), used by Rancher 1.x; RFC 7348 (VXLAN), used by Swarm
/// and others; the kernel's older VXLAN port, used by Flannel; RFC 8926 (Geneve); wg(8) (WireGuard).
fn is_a_tunnel(traffic: Traffic) -> bool {
    // IP in IP, GRE and ESP.
    if matches!(traffic, Traffic::Protocol(4 | 47 | 50)) {
        return true;
    }
    let Traffic::Ports(Ports { protocol: Protocol::Udp, range }) = traffic else { return false };
    range.len() == 1 && [500, 4500, 4789, 8472, 6081, 51_820].contains(&range.first())
}

/// Returns true if the member has a listener for this traffic.
fn answers(space: &Space<'_>, member: Member, traffic: Traffic) -> bool {
    let Traffic::Ports(ports) = traffic else { return true };
    let is_tcp = ports.protocol == Protocol::Tcp;
    match member {
        Member::Pool(id) => !bindings_at(space.topology, id, ports).is_empty(),
        Member::LoadBalancer(id) => {
            let mut listeners = space.topology[id].listeners.iter();
            listeners.any(|listener| listener.listen.is_among(ports))
        }
        Member::Database(id) => is_tcp && ports.range.contains(space.topology[id].port),
    }
}

fn excess(space: &Space<'_>, rule: &StatedRule, users: &[&Need]) -> Excess {
    let direction = rule.direction;
    let admitted = rule.packets.endpoints(direction.peer_side());
    let used = Services::union_of(users.iter().map(|need| need.services.clone()));
    let generous = |need: &&Need| generous(space, need, direction);
    let peers = admitted.difference(&all_of(users.iter().map(generous)));
    let topology = space.topology;
    let all = topology.pool_ids().map(Member::Pool);
    let all = all.chain(topology.load_balancer_ids().map(Member::LoadBalancer));
    let all = all.chain(topology.database_ids().map(Member::Database));
    let needed = all_of(users.iter().map(|need| need.peer_endpoints(direction)));
    let among = |member: &Member| {
        if let Member::Pool(id) = member {
            let addresses = || topology[*id].nodes.iter().map(|node| IpAddr::V4(topology[*node].address));
            return addresses().any(|at| peers.contains(at)) && !addresses().any(|at| needed.contains(at));
        }
        let own = space.inside(direction.peer_side(), *member);
        own.intersection(&needed).is_empty() && !space.wherever(&own).intersection(&peers).is_empty()
    };
    let members: Vec<Member> = if peers.is_empty() { Vec::new() } else { all.filter(among).collect() };
    let free = peers.intersection(&space.network).difference(&space.nodes);
    Excess {
        services: rule.packets.services().difference(&used),
        internet: !peers.intersection(&space.internet).is_empty(),
        members,
        free_addresses: !free.is_empty(),
        narrowest: if peers.is_empty() { Vec::new() } else { narrowest(space, rule, &admitted, users) },
        peers,
    }
}

/// Returns the widest set of peers that does not count as too wide for a flow.
fn generous(space: &Space<'_>, need: &Need, direction: Direction) -> Endpoints {
    if need.is_with_internet(direction) {
        return Endpoints::addresses();
    }
    let peers = need.peer_endpoints(direction);
    let unfixed = peers.unfixed_members();
    let is_public = |one: &Unfixed| matches!(one, Unfixed::Public(_));
    let any =
        unfixed.iter().any(is_public).then(|| Endpoints::networks([IpNet::V4(ipnet::Ipv4Net::default())]));
    let inside = unfixed.into_iter().filter_map(|one| match one {
        Unfixed::Inside(member) => Some(subnets_of(space, member)),
        Unfixed::Public(_) => None,
    });
    all_of(inside.chain(any).chain([peers.clone()]))
}

fn subnets_of(space: &Space<'_>, member: Member) -> Endpoints {
    Endpoints::networks(member.subnets(space.topology).into_iter().map(|id| space.topology[id].cidr.into()))
}

fn narrowest(space: &Space<'_>, rule: &StatedRule, admitted: &Endpoints, users: &[&Need]) -> Vec<Peer> {
    let direction = rule.direction;
    let needed = all_of(users.iter().map(|need| need.peer_endpoints(direction)));
    let is_public = |one: &Unfixed| matches!(one, Unfixed::Public(_));
    // Unknown public addresses cannot be narrowed.
    if users.iter().any(|need| need.is_with_internet(direction))
        || needed.unfixed_members().iter().any(is_public)
    {
        return Vec::new();
    }
    // No network contains an unfixed endpoint, so compare a load balancer by its possible addresses.
    let addresses = |endpoints: &Endpoints| space.wherever(endpoints).fixed();
    let admitted = addresses(admitted);
    // Other rules can allow the remaining clients of a flow.
    let own = needed.difference(&needed.fixed().difference(&admitted));
    let exact = words::narrowest(space, direction, rule.group, &own, &own, &Endpoints::default());
    let means = addresses(&meaning(space, direction, rule.group, &exact));
    if means.is_subset(&admitted) && !admitted.is_subset(&means) { exact } else { Vec::new() }
}
