//! Finds the written rules that an undeclared connection depends on, so that no edit takes them away.

use std::collections::{BTreeMap, BTreeSet};

use super::gaps::{Gaps, covers};
use super::mentions::mentions;
use super::servers::{Connection, Host};
use super::{undeclared_connection, undeclared_node_connection};
use crate::diagnostic::Diagnostic;
use crate::document::Provider;
use crate::flow::{FlowEndpoint, FlowId};
use crate::lint::Context;
use crate::policy::{Direction, GroupRef, Member, StatedRule, Usage, is_large};
use crate::scalar::Ports;
use crate::topology::NodeId;

/// The position of a rule's peer in the file.
type Place = (GroupRef, Direction, usize, usize);

/// The rules that implied connections need and declared flows do not, each with the help that declares one.
pub(crate) struct ImpliedUses(BTreeMap<Place, String>);

impl ImpliedUses {
    pub(crate) fn of(cx: &Context<'_>) -> Self {
        let (gaps, mut uses) = (Gaps::of(cx), BTreeMap::new());
        let mut lists: BTreeMap<(GroupRef, Direction), Vec<&StatedRule>> = BTreeMap::new();
        for rule in cx.admission.rules() {
            lists.entry((rule.group, rule.direction)).or_default().push(rule);
        }
        for (client, connection) in undeclared(&gaps) {
            for direction in [Direction::Inbound, Direction::Outbound] {
                for rule in needed(&gaps, &lists, direction, client, &connection) {
                    uses.entry(place(rule))
                        .or_insert_with(|| gaps.declaration(client, std::slice::from_ref(&connection)).help);
                }
            }
        }
        Self(uses)
    }

    pub(crate) fn has(&self, rule: &StatedRule) -> bool {
        self.0.contains_key(&place(rule))
    }

    /// Replaces the help and the edit of a finding about `rules`, if an implied connection needs one of them.
    pub(crate) fn first_declare(&self, rules: &[&StatedRule], mut finding: Diagnostic) -> Diagnostic {
        let Some(help) = rules.iter().find_map(|rule| self.0.get(&place(rule))) else { return finding };
        finding.fix = None;
        finding.help(format!("an address in the file implies a connection that needs this rule: {help}"))
    }
}

const fn place(rule: &StatedRule) -> Place {
    (rule.group, rule.direction, rule.place.rule, rule.place.peer)
}

/// Returns the server and the port of each implied connection that the rules block.
pub(crate) fn blocked_servers(cx: &Context<'_>) -> BTreeSet<(FlowEndpoint, Ports)> {
    let gaps = Gaps::of(cx);
    implied(&gaps)
        .into_iter()
        .filter(|(client, connection)| gaps.is_gap(*client, connection))
        .map(|(_, connection)| (connection.server, connection.port))
        .collect()
}

/// Returns the implied connections that the rules allow, although their clients do not declare them.
fn undeclared(gaps: &Gaps<'_>) -> Vec<(FlowEndpoint, Connection)> {
    let mut all = implied(gaps);
    all.retain(|(client, own)| !gaps.is_declared(*client, own) && !gaps.is_gap(*client, own));
    all
}

fn implied(gaps: &Gaps<'_>) -> Vec<(FlowEndpoint, Connection)> {
    let (topology, mut all) = (gaps.cx.topology, Vec::new());
    for id in topology.service_ids() {
        let service = FlowEndpoint::Service(id);
        for mention in mentions(gaps.cx, id) {
            let possible = undeclared_connection::connections(gaps, mention);
            if mention.address.port.is_some() || !possible.iter().any(|own| gaps.is_declared(service, own)) {
                all.extend(possible.into_iter().map(|own| (service, own)));
            }
        }
        let pools: BTreeSet<_> = topology[id].placement.iter().map(|node| topology[*node].pool).collect();
        for own in
            undeclared_node_connection::connections(gaps, id).filter(|own| !gaps.is_declared(service, own))
        {
            all.extend(pools.iter().map(|pool| (FlowEndpoint::Pool(*pool), own.clone())));
        }
    }
    all.sort_unstable();
    all.dedup();
    all
}

/// Returns the rules of one direction that allow a connection. Empty if one of them stays for another reason.
fn needed<'r>(
    gaps: &Gaps<'_>,
    lists: &BTreeMap<(GroupRef, Direction), Vec<&'r StatedRule>>,
    direction: Direction,
    client: FlowEndpoint,
    connection: &Connection,
) -> Vec<&'r StatedRule> {
    let (cx, port) = (gaps.cx, connection.port);
    let (clients, servers) = (gaps.nodes(client), gaps.servers.nodes_of(connection));
    // A connection to the own node passes no rule, and only AWS filters outbound packets.
    if servers.len() == 1 && clients.iter().all(|node| *node == servers[0])
        || direction == Direction::Outbound && *cx.topology.network.provider != Provider::Aws
    {
        return Vec::new();
    }
    let (own, other, peers) = match direction {
        Direction::Inbound => (&servers[..], Member::of(connection.server), gaps.hosts(clients)),
        Direction::Outbound => (clients, None, gaps.destination(&servers, connection)),
    };
    let members = own.iter().map(|node| Member::Pool(cx.topology[*node].pool)).chain(other);
    let groups: BTreeSet<GroupRef> = members.flat_map(|own| cx.policy.groups_of(own)).copied().collect();
    let rules = groups.into_iter().filter_map(|group| lists.get(&(group, direction))).flatten().copied();
    // A rule can also allow a database or a load balancer by its subnets.
    let is_peer = |rule: &StatedRule| {
        let shared = rule.packets.endpoints(direction.peer_side()).intersection(&peers);
        match connection.host {
            Host::Name(_) => is_large(&shared),
            _ => !shared.is_empty() || !peers.unfixed_members().is_empty(),
        }
    };
    let rules: Vec<_> =
        rules.filter(|rule| rule.traffic.admits(port.protocol, port.range) && is_peer(rule)).collect();
    let is_wider = |id: &FlowId| {
        let flow = &cx.flows[*id];
        let nodes: BTreeSet<&NodeId> = gaps.nodes(flow.client).iter().collect();
        flow.crossing(cx.topology)
            .is_some_and(|(server, ports)| server == connection.server && covers(ports, port))
            && (flow.client == FlowEndpoint::Internet || clients.iter().all(|node| nodes.contains(node)))
    };
    let stays = |rule: &&StatedRule| match &rule.usage {
        Usage::Flows(flows) => flows.iter().any(is_wider),
        Usage::Undeclared(_) => peers.is_subset(&rule.packets.endpoints(direction.peer_side())),
        Usage::Unused | Usage::Nobody => false,
    };
    if rules.iter().any(stays) { Vec::new() } else { rules }
}
