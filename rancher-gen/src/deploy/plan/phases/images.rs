//! The phases that bring images to the nodes.

use std::collections::BTreeMap;

use rancher_topology::topology::{NodeId, Topology};

use crate::answers::failure::words::listed;
use crate::deploy::builds::Builds;
use crate::deploy::history::Build;
use crate::deploy::plan::analysis::rollout::Rollout;
use crate::deploy::plan::{PlanInput, Schedule};
use crate::deploy::step::Change;
use crate::deploy::step::build::BuildImage;
use crate::deploy::step::pull::PullImages;
use crate::deploy::step::ship::{Delivery, Ship, Shipment};

pub(in crate::deploy::plan) fn list_builds(rollout: &Rollout<'_>, schedule: &mut Schedule) {
    for image in &rollout.input.survey.built {
        schedule.append(rollout.input.topology, BuildImage(image.clone()));
    }
}

pub(in crate::deploy::plan) fn ship(rollout: &Rollout<'_>, schedule: &mut Schedule) {
    let mut deliveries = Vec::new();
    for change in &rollout.installations {
        let shipments = shipments_for(rollout.input, &schedule.builds, change.node);
        if !shipments.is_empty() {
            deliveries.push(Delivery { node: change.node, shipments });
        }
    }
    if !deliveries.is_empty() {
        schedule.append(rollout.input.topology, Ship { deliveries });
    }
}

pub(in crate::deploy::plan) fn pull(rollout: &Rollout<'_>, schedule: &mut Schedule) {
    let PlanInput { topology, survey, .. } = rollout.input;
    let mut nodes = Vec::new();
    for change in &rollout.installations {
        let machine = survey.of(change.node);
        let lacks_builds = schedule.builds.are_missing(change.node, &machine.state);
        if machine.pending.pull || lacks_builds || brings_assets(topology, change) {
            nodes.push(change.node);
        }
    }
    if !nodes.is_empty() {
        schedule.append(topology, PullImages { nodes });
    }
}

/// Returns the builds that a node lacks, and that no registry has.
fn shipments_for(input: PlanInput<'_>, builds: &Builds, node: NodeId) -> Vec<Shipment> {
    let PlanInput { topology, survey, options, .. } = input;
    // Several images can name one build.
    let mut missing: BTreeMap<&str, &Build> = BTreeMap::new();
    for build in builds.pins.get(&node).into_iter().flatten() {
        // A dry run pushes nothing, but the real run will.
        let will_be_pushed = options.dry_run && is_for_registry(topology, build);
        if build.digest.is_none() && !will_be_pushed && !survey.of(node).state.has_build(&build.id) {
            missing.insert(&build.id, build);
        }
    }
    let mut shipments = Vec::new();
    for (id, build) in missing {
        let is_built_here = survey.built.iter().any(|image| image.id == id);
        let holder = if is_built_here { None } else { survey.holder_of(id) };
        if is_built_here || holder.is_some() {
            let title = title(topology, builds, id);
            shipments.push(Shipment { build: build.clone(), title, holder: holder.cloned() });
        }
    }
    shipments
}

fn is_for_registry(topology: &Topology, build: &Build) -> bool {
    let mut users = topology.services.iter().filter(|service| service.image() == Some(&build.image));
    users.any(|service| service.build().is_some() && !service.is_sent_directly())
}

/// Names a build by all its services, because each of them can have its own name for it.
fn title(topology: &Topology, builds: &Builds, id: &str) -> String {
    let pins: Vec<&Build> = builds.pins.values().flatten().filter(|pin| pin.id == id).collect();
    let users =
        topology.services.iter().filter(|service| pins.iter().any(|pin| service.image() == Some(&pin.image)));
    format!("the image of {}", listed(&users.map(|service| service.name.as_str()).collect::<Vec<_>>()))
}

/// The pull also gives the running containers the new assets, so it is needed even if the node has the image.
fn brings_assets(topology: &Topology, change: &Change) -> bool {
    let mut services = change
        .services
        .iter()
        .filter_map(|container| topology.service_of_container(Some(change.node), &container.name));
    services.any(|service| !topology[service].assets.is_empty())
}
