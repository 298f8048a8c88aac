//! The check before a step stops a service: it must not be down on another node.
//!
//! The planner has checked this with the survey, but a node can have failed since.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::OnceLock;

use rancher_topology::topology::{Backups, NodeId};

use super::{Errors, ServiceChange, StepContext, at_once};
use crate::deploy::stored_secrets;
use crate::deploy::survey::risk::{Down, at_risk, down_on, refusal};
use crate::output::compose;
use crate::remote::on_all;

pub(super) fn check(
    context: &StepContext<'_>,
    node: NodeId,
    changes: &[ServiceChange],
) -> Result<(), Errors> {
    check_batch(context, &[(node, changes)])
}

/// The services that are down on each node. The nodes of a batch share their peers, and each peer is asked once.
type PeerReports = BTreeMap<NodeId, OnceLock<Vec<Down>>>;

pub(super) fn check_batch(
    context: &StepContext<'_>,
    batch: &[(NodeId, &[ServiceChange])],
) -> Result<(), Errors> {
    let mut reports: PeerReports = context.topology.node_ids().map(|node| (node, OnceLock::new())).collect();
    // If nothing stops before its stand-in is healthy, the nodes of the batch do not depend on each other.
    let mut services = batch.iter().flat_map(|(_, changes)| *changes);
    if services.all(|service| service.starts_first || !service.effect.stops()) {
        reports.extend(batch.iter().map(|(node, _)| (*node, OnceLock::from(Vec::new()))));
    }
    at_once(batch, |(node, changes)| check_node(context, *node, changes, &reports))
}

fn check_node(
    context: &StepContext<'_>,
    node: NodeId,
    changes: &[ServiceChange],
    reports: &PeerReports,
) -> Result<(), Errors> {
    let stopping = changes.iter().filter(|change| change.effect.stops());
    let stopping: Vec<&str> = stopping.map(|change| change.name.as_str()).collect();
    if context.survey.is_new() || stopping.is_empty() {
        return Ok(());
    }
    let services: BTreeSet<&str> =
        stopping.iter().map(|name| context.topology.service_name_of(Some(node), name)).collect();
    let mut down = down_elsewhere(context, node, &services, reports);
    down.retain(|down| {
        !context.survey.can_do_without(down, context.topology, context.options, node, changes)
            && !waits_for_password(context, down)
    });
    if down.is_empty() {
        return Ok(());
    }

    // An instance that is not healthy may stop anyway, so the node itself is asked only now.
    let name = &context.host(node).name;
    let report = context.health(node).map_err(|problem| vec![problem.of(name)])?;
    let interruptible = context.request.interruptible_services(context.options, context.topology);
    let risks = at_risk(context.topology, Some(node), &report.health, &stopping, &down, &interruptible);
    if risks.is_empty() {
        return Ok(());
    }
    Err(vec![refusal(&[name], &risks, context.options).to_string()])
}

/// True for a client that its database refuses until it is replaced too. The plan has announced that.
fn waits_for_password(context: &StepContext<'_>, down: &Down) -> bool {
    let topology = context.topology;
    let mut instances = topology.instances_on(down.node).to_vec();
    instances.retain(|instance| topology[topology[*instance].service].name.as_str() == down.service);
    let passwords = stored_secrets::changed_by_deploy(topology);
    let changed = &context.survey.of(down.node).pending.changed_secrets;
    // A member of a database reads the password of its archive, and does not fail for it.
    compose::secrets_of(topology, &instances).iter().map(ToString::to_string).any(|secret| {
        changed.contains(&secret) && passwords.contains(&secret) && !secret.starts_with(Backups::PASSWORD)
    })
}

/// Asks the other nodes of some services, and returns where these services are down.
fn down_elsewhere(
    context: &StepContext<'_>,
    node: NodeId,
    services: &BTreeSet<&str>,
    reports: &PeerReports,
) -> Vec<Down> {
    let StepContext { topology, survey, .. } = context;
    let mut candidates = context.peers.get(&node).cloned().unwrap_or_default();
    // A node can still have a service that the new version places elsewhere.
    candidates.extend(survey.down.iter().map(|down| down.node));
    candidates.remove(&node);
    let peers: Vec<NodeId> =
        candidates.into_iter().filter(|peer| has_any(context, *peer, services)).collect();

    let ask = |peer: NodeId| {
        let report = context.health(peer).ok();
        down_on(topology, peer, report.as_ref(), survey.is_recorded(survey.of(peer)))
    };
    let mut down = on_all(&peers, |peer| reports[peer].get_or_init(|| ask(*peer)).clone()).concat();
    // A service whose data has moved is stopped on its old node on purpose.
    down.retain(|down| {
        services.contains(down.service.as_str())
            && !context.has_moved_away(context.host(down.node), &down.service)
    });
    down
}

/// True if a node has one of these services, in the old or the new version.
fn has_any(context: &StepContext<'_>, node: NodeId, services: &BTreeSet<&str>) -> bool {
    let topology = context.topology;
    let wanted = topology
        .instances_on(node)
        .iter()
        .map(|instance| topology[topology[*instance].service].name.as_str());
    let installed =
        context.survey.of(node).state.health.names().map(|name| topology.service_name_of(Some(node), name));
    wanted.chain(installed).any(|name| services.contains(name))
}
