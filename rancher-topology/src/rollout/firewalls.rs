//! Old instances that still run when the firewall of their server has the new rules.
//!
//! The opposite state needs no check: before the first step, all firewalls open for the new traffic.

use std::collections::{BTreeMap, BTreeSet};

use ipnet::Ipv4Net;

use super::interruptions::{Interruption, Reason};
use super::timeline::{Period, Timeline};
use crate::change::{Moves, kept};
use crate::document::Provider;
use crate::failure::Thing;
use crate::flow::{FlowEndpoint, FlowGraph};
use crate::policy::{SecurityPolicy, host_policies};
use crate::topology::{NodeId, PoolId, ServiceId};

/// Returns the clients that a server blocks before their own step. A client that runs on unchanged is left out, because
/// the new topology blocks it on purpose.
pub(super) fn blocked(timeline: &Timeline<'_>, moves: &Moves, known: &[Interruption]) -> Vec<Interruption> {
    let Timeline { old, new, .. } = *timeline;
    let flows = FlowGraph::of(old);
    let before = host_policies(old, &SecurityPolicy::of(old, &flows));
    let after = host_policies(new, &SecurityPolicy::of(new, &FlowGraph::of(new)));
    let nodes: BTreeMap<NodeId, NodeId> = kept(&moves.nodes).collect();
    let services: BTreeMap<ServiceId, ServiceId> = kept(&moves.services).collect();
    let other_ports = known.iter().filter_map(|one| match one.reason {
        Reason::PortChanges(server) => Some((one.thing, server)),
        _ => None,
    });
    let other_ports: BTreeSet<(Thing, ServiceId)> = other_ports.collect();
    // Security groups have the new rules from the apply on.
    let closing_time =
        |node| if *new.network.provider == Provider::Aws { Some(0) } else { timeline.updated(node) };
    let mut periods: BTreeMap<(ServiceId, ServiceId), Period> = BTreeMap::new();
    for flow in flows.flows() {
        let (FlowEndpoint::Service(was), Some((FlowEndpoint::Service(server), ports))) =
            (flow.client, flow.crossing(old))
        else {
            continue;
        };
        let Some(&client) = services.get(&was).filter(|_| was != server) else { continue };
        if services.get(&server).is_some_and(|id| other_ports.contains(&(Thing::Service(client), *id))) {
            continue;
        }
        // `deploy` stops a leaving member of a database before any firewall changes.
        if new.database_cluster_of(client).is_some() {
            continue;
        }
        // The nodes of a pool share their rules, so only the first one to get them counts.
        let mut closes: BTreeMap<(PoolId, PoolId), usize> = BTreeMap::new();
        for node in &old[server].placement {
            let Some((now, time)) = nodes.get(node).and_then(|now| Some((*now, closing_time(*now)?))) else {
                continue;
            };
            // A server that leaves the node does not answer there anyway.
            if services.get(&server).is_some_and(|id| new.instance_on(*id, now).is_none()) {
                continue;
            }
            let first = closes.entry((old[*node].pool, new[now].pool)).or_insert(time);
            *first = time.min(*first);
        }
        for &node in old[was].placement.iter().filter(|node| !timeline.lost.contains(node)) {
            let Some(last) = timeline.stopped(was, node) else { continue };
            let source = Ipv4Net::from(old[node].address);
            for (&(old_pool, new_pool), &first) in &closes {
                if first < last
                    && before[old_pool.0].allows(source, ports)
                    && !after[new_pool.0].allows(source, ports)
                {
                    let period = periods.entry((client, server)).or_insert((first, last));
                    *period = (period.0.min(first), period.1.max(last));
                }
            }
        }
    }
    let interruption = |((client, server), period): ((ServiceId, ServiceId), Period)| {
        Interruption::new(
            Thing::Service(client),
            timeline.steps(period),
            Reason::Blocked(old[server].name.clone()),
        )
    };
    periods.into_iter().map(interruption).collect()
}
