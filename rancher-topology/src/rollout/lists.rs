//! Lists of addresses that change in other steps than the servers: member lists, and the targets of load balancers.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use super::dependencies::dependencies;
use super::interruptions::{Interruption, Reason};
use super::timeline::{Period, Servers, Timeline};
use super::unchecked::Unchecked;
use crate::change::{Moves, kept};
use crate::document::OnChange;
use crate::failure::{Entry, Simulation, Thing};
use crate::flow::services_on_port;
use crate::topology::{LoadBalancerId, NodeId, Topology};

fn addresses<'n>(topology: &Topology, nodes: impl IntoIterator<Item = &'n NodeId>) -> BTreeSet<Ipv4Addr> {
    nodes.into_iter().map(|node| topology[*node].address).collect()
}

/// Returns the period from the first to the last one.
fn hull(periods: impl IntoIterator<Item = Period>) -> Option<Period> {
    periods.into_iter().reduce(|all, one| (all.0.min(one.0), all.1.max(one.1)))
}

/// The members of a service or role whose addresses change.
struct Members {
    before: BTreeSet<Ipv4Addr>,
    after: BTreeSet<Ipv4Addr>,
    servers: Servers,
}

impl Members {
    fn changed(timeline: &Timeline<'_>, name: &str) -> Option<Self> {
        let Timeline { old, new, .. } = timeline;
        let (before, after) = (addresses(old, &old.members(name)), addresses(new, &new.members(name)));
        (before != after && !before.is_empty() && !after.is_empty()).then(|| Self {
            before,
            after,
            servers: timeline.servers(old.services_named(name), new.services_named(name)),
        })
    }
}

/// Returns the clients whose `members` list has addresses at which the server does not run.
///
/// A list in a server is usually a list of allowed clients. The topology does not show that, so it is unchecked.
pub(super) fn member_lists(timeline: &Timeline<'_>, moves: &Moves) -> (Vec<Interruption>, Vec<Unchecked>) {
    let Timeline { old, new, end, .. } = *timeline;
    let (mut all, mut unchecked) = (Vec::new(), Vec::new());
    let mut known: BTreeMap<&str, Option<Members>> = BTreeMap::new();
    let mut connections = None;
    for (was, client) in kept(&moves.services) {
        let (before, after) = (old[was].member_lists(), new[client].member_lists());
        // A record of a topology lacks the text of its `source` files.
        let is_unread = old[was].files.iter().any(|file| file.source.is_some() && file.contents().is_none());
        let guessed = after.keys().filter(|name| is_unread && !before.contains_key(*name));
        for &name in before.keys().chain(guessed) {
            let servers = new.services_named(name);
            let Some(&server) = servers.first().filter(|_| !servers.contains(&client)) else { continue };
            let Some(members) = known.entry(name).or_insert_with(|| Members::changed(timeline, name)) else {
                continue;
            };
            let connections = connections.get_or_insert_with(|| dependencies(new));
            if !servers.iter().any(|id| connections.contains(&(client, *id))) {
                let connects = servers.iter().any(|id| connections.contains(&(*id, client)));
                if connects && !members.after.is_subset(&members.before) {
                    let [service, listed] = [client, server].map(|id| new[id].name.clone());
                    unchecked.push(Unchecked::NewClients { service, listed });
                }
                continue;
            }
            let reloads = after.get(name) != Some(&false)
                && new[client].process().is_some_and(|own| *own.on_change == OnChange::Reload);
            let learns = |node: &NodeId| {
                let started = timeline.started(client, *node).first().copied();
                started.or_else(|| timeline.updated(*node).filter(|_| reloads))
            };
            let learned: Vec<Option<usize>> = new[client].placement.iter().map(learns).collect();
            let restarts = learned.iter().all(Option::is_some);
            let stopped = old[was].placement.iter().filter_map(|node| timeline.stopped(was, *node));
            let learned = learned.into_iter().flatten();
            let last = if restarts { learned.clone().chain(stopped).max().unwrap_or(end) } else { end };
            let mut silent = members.servers.silent(&members.before, (0, last));
            if let Some(first) = learned.min().filter(|_| after.contains_key(name)) {
                let starts = new[server].placement.iter().filter(|node| {
                    !members.before.contains(&new[**node].address) && timeline.updated(**node) > Some(first)
                });
                if starts.count() > 0 {
                    silent.extend(members.servers.silent(&members.after, (first, end)));
                }
            }
            let gone = members.before.iter().filter_map(|address| members.servers.gone(*address)).min();
            let partly = gone.filter(|time| *time < last || !restarts).map(|time| (time, last));
            // A server that stops in the step in which its last client restarts is no additional loss.
            let silent = hull(silent).filter(|period| period.0 < period.1 || !restarts);
            if let Some(period) = silent.or(partly) {
                let reason = Reason::StaleMembers { server, all: silent.is_some(), restarts };
                all.push(Interruption::new(Thing::Service(client), timeline.steps(period), reason));
            }
        }
    }
    (all, unchecked)
}

/// Returns the entry points that have no running target at some time, unless `known` has that period.
pub(super) fn targets(timeline: &Timeline<'_>, moves: &Moves, known: &[Interruption]) -> Vec<Interruption> {
    let Timeline { old, new, end, .. } = *timeline;
    let earlier: BTreeMap<LoadBalancerId, LoadBalancerId> =
        kept(&moves.load_balancers).map(|(before, after)| (after, before)).collect();
    if earlier.is_empty() {
        return Vec::new();
    }
    let (before, after) = (Simulation::of(old), Simulation::of(new));
    let entries = before.entry_ids().map(|id| before.entry(id));
    let entries: BTreeMap<_, &Entry> =
        entries.map(|own| ((own.balancer, own.listen, &own.rule), own)).collect();
    let mut reported: BTreeMap<Thing, Vec<(usize, usize)>> = BTreeMap::new();
    for one in known {
        reported.entry(one.thing).or_default().extend(one.steps);
    }
    let mut all = Vec::new();
    for id in after.entry_ids() {
        let is = after.entry(id);
        // The requests of a new rule went to the listener's own targets.
        let was = earlier.get(&is.balancer).and_then(|balancer| {
            [&is.rule, &None].into_iter().find_map(|rule| entries.get(&(*balancer, is.listen, rule)))
        });
        let Some(was) = was else { continue };
        let [(old_list, old_servers), (new_list, new_servers)] =
            [(old, *was), (new, is)].map(|(own, entry)| {
                let [before, after] = [old, new].map(|topology| services_on_port(topology, entry.forward));
                (addresses(own, &entry.targets), timeline.servers(&before, &after))
            });
        if !old_list.iter().any(|address| old_servers.answers_before(*address))
            || !new_list.iter().any(|address| new_servers.answers_after(*address))
        {
            continue;
        }
        // Terraform changes the targets before the first step, and each node with HAProxy in its own step.
        let nodes = new[is.balancer].haproxy.iter().flat_map(|own| &own.nodes);
        let changes = hull(nodes.filter_map(|node| timeline.updated(*node)).map(|time| (time, time)));
        let mut silent = new_servers.silent(&new_list, (changes.map_or(0, |(first, _)| first), end));
        silent.extend(changes.into_iter().flat_map(|(_, last)| old_servers.silent(&old_list, (0, last))));
        let known = reported.get(&Thing::Entry(id)).map_or(&[][..], Vec::as_slice);
        silent.retain(|&(first, last)| {
            first == 0 || !known.iter().any(|steps| steps.0 < first && last <= steps.1 + 1)
        });
        if let Some(period) = hull(silent) {
            let reason = Reason::NoTarget { since_apply: period.0 == 0 };
            all.push(Interruption::new(Thing::Entry(id), timeline.steps(period), reason));
        }
    }
    all
}

/// Returns the load balancers whose former node still runs keepalived when the other nodes stop advertising to it.
pub(super) fn former_peers(timeline: &Timeline<'_>, moves: &Moves) -> Vec<Interruption> {
    let Timeline { old, new, .. } = *timeline;
    let contested = |(before, after): (LoadBalancerId, LoadBalancerId)| {
        let (was, is) = (old[before].haproxy.as_ref()?, new[after].haproxy.as_ref()?);
        let first = is.nodes.iter().filter_map(|node| timeline.updated(*node)).min()?;
        let peers = addresses(new, &is.nodes);
        let former = was.nodes.iter().filter(|node| !peers.contains(&old[**node].address));
        let stops = former.filter_map(|node| Some((*node, timeline.stopped(was.services[1], *node)?)));
        let (nodes, times): (Vec<NodeId>, Vec<usize>) = stops.filter(|(_, time)| *time > first).unzip();
        let steps = timeline.steps((first, times.into_iter().max()?));
        (was.virtual_address()? == is.address)
            .then(|| Interruption::new(Thing::LoadBalancer(after), steps, Reason::FormerPeers(nodes)))
    };
    kept(&moves.load_balancers).filter_map(contested).collect()
}
