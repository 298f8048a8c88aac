//! The nodes that are installed at the same time, unless the user has chosen their number.
//!
//! One node gets each new version first. Nodes then share a step if that keeps two thirds of everything that they run.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::document::Quorum;
use rancher_topology::product::stored_data;
use rancher_topology::topology::{LoadBalancer, NodeId, Replacement, ServiceId, ServiceKind, Topology};

use crate::deploy::plan::PlanInput;
use crate::deploy::step::stand_in::{EarlyStarts, has_started};
use crate::deploy::step::{Change, Effect, ServiceChange};
use crate::remote::protocol::changes::InstalledPath;

/// One in so many replicas may stop together.
const SHARE: usize = 3;

/// The proxies check and switch the nodes of a batch one after another, in one request.
const MOST_NODES: usize = 64;

/// Cuts the changes into batches, and keeps their order.
pub(in crate::deploy::plan) fn choose<'c>(input: PlanInput<'_>, changes: &'c [Change]) -> Vec<&'c [Change]> {
    let mut batches = Vec::new();
    let mut tried = BTreeSet::new();
    let mut rest = changes;
    while !rest.is_empty() {
        let mut batch = Batch::default();
        let size = rest
            .iter()
            .take_while(|change| can_share(input, change, &tried) && batch.takes(input, change))
            .count();
        let (chosen, later) = rest.split_at(size.max(1));
        for change in chosen {
            tried.extend(
                change.services.iter().filter_map(|service| id_of(input.topology, change.node, service)),
            );
        }
        batches.push(chosen);
        rest = later;
    }
    batches
}

/// True if the first node only needs to switch before the `others`, and can share their installation.
///
/// That holds if all of them replace only scheduled jobs, and alternating sites that already run beside their old containers.
/// If a node starts such a site twice after all, its stand-in serves throughout the installation.
pub(in crate::deploy::plan) fn can_install_together(
    input: PlanInput<'_>,
    first: &Change,
    others: &[Change],
    started: &EarlyStarts,
) -> bool {
    let tried =
        first.services.iter().filter_map(|service| id_of(input.topology, first.node, service)).collect();
    let only_switches = |change: &Change| {
        let is_ready = |service: &ServiceChange| {
            matches!(service.replacement, Some(Replacement::Alternate(_)))
                && has_started(started, change.node, service)
        };
        let changes_programs =
            input.survey.of(change.node).pending.put.iter().any(InstalledPath::is_program_of_node);
        can_share(input, change, &tried)
            && !changes_programs
            && change.services.iter().any(is_ready)
            && change.services.iter().all(|service| is_ready(service) || service.effect == Effect::Schedule)
    };
    input.topology.kubernetes.is_none()
        && others.len() < MOST_NODES
        && only_switches(first)
        && others.iter().all(|change| change.node != first.node && only_switches(change))
}

/// True if a change only replaces containers without state, whose new version has run on another node.
fn can_share(input: PlanInput<'_>, change: &Change, tried: &BTreeSet<ServiceId>) -> bool {
    let topology = input.topology;
    if change.is_new || change.firewall || change.services.is_empty() {
        return false;
    }
    change.with_clients(topology).services.iter().all(|service| {
        let Some(id) = id_of(topology, change.node, service) else { return false };
        // The version of a rollback was healthy before, and its stand-in costs no capacity.
        let is_tried =
            tried.contains(&id) || (input.request.is_rollback() && service.alternating_port().is_some());
        match service.effect {
            Effect::Replace => is_tried && is_independent(topology, id, service),
            Effect::MayRestart => is_independent(topology, id, service),
            Effect::Schedule => true,
            _ => false,
        }
    })
}

/// True if the replicas of a service need nothing from each other.
fn is_independent(topology: &Topology, id: ServiceId, change: &ServiceChange) -> bool {
    let service = &topology[id];
    let is_cluster = *service.quorum != Quorum::One || *service.active_passive || service.product.is_some();
    service.kind == ServiceKind::Declared
        && !is_cluster
        && service.update_delay.is_none()
        && (change.starts_first || stored_data(topology, id).is_empty())
}

fn id_of(topology: &Topology, node: NodeId, change: &ServiceChange) -> Option<ServiceId> {
    let mut instances = topology.instances_on(node).iter();
    let instance = instances.find(|instance| topology.container_name(**instance).as_str() == change.name)?;
    Some(topology[*instance].service)
}

#[derive(Default)]
struct Batch {
    nodes: BTreeSet<NodeId>,
    /// The nodes on which something stops. All their services count as lost, because they can need the stopped one.
    stopping: Vec<NodeId>,
    lost_replicas: BTreeMap<ServiceId, usize>,
}

impl Batch {
    /// Adds a change, and returns whether enough of each service is left.
    fn takes(&mut self, input: PlanInput<'_>, change: &Change) -> bool {
        let PlanInput { topology, survey, .. } = input;
        if !self.nodes.insert(change.node) || self.nodes.len() > MOST_NODES {
            return false;
        }
        let services = change.with_clients(topology).services;
        // At its second port, the new container serves before the old one stops, without a drain of its node.
        if services.iter().all(|service| !service.effect.stops() || service.alternating_port().is_some()) {
            return true;
        }
        self.stopping.push(change.node);
        for instance in topology.instances_on(change.node) {
            let id = topology[*instance].service;
            if !topology[id].is_job() && topology[id].kind != ServiceKind::Balancer {
                *self.lost_replicas.entry(id).or_default() += 1;
            }
        }
        self.stopping.len() == 1 || (survey.down.is_empty() && self.keeps_capacity(topology))
    }

    fn keeps_capacity(&self, topology: &Topology) -> bool {
        // One replica is lost in any order.
        let is_bearable = |lost: usize, all: usize| lost <= 1 || lost * SHARE <= all;
        let mut groups = topology.load_balancers.iter().flat_map(LoadBalancer::target_groups);
        self.lost_replicas.iter().all(|(id, lost)| is_bearable(*lost, topology[*id].placement.len()))
            && groups.all(|group| {
                is_bearable(
                    self.stopping.iter().filter(|node| group.has(**node)).count(),
                    group.targets.len(),
                )
            })
    }
}
