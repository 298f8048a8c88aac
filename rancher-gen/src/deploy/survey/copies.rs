//! Machines with a copy of a node's disk. No deployment to a copy changes its original, unless the user names that one's address.
//!
//! If the file names only copies, they get a new cluster id and forget the former nodes and versions, because each of these
//! would direct a later command to the original. The survey only reads the original's status, and takes no lock there.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use rancher_topology::Topology;

use super::{Machine, Mismatch, Survey};
use crate::answers::failure::words::listed;
use crate::deploy::refusal::{Advice, AdviceEffect, Consent, Obstacle, Refusal};
use crate::deploy::request::Options;

const UNINSTALL: &str = "/var/lib/rancher-gen/folder/install.sh --uninstall --any-host";

/// True if the file names copies, and no machine of their cluster. `machines` has the former nodes too.
pub(super) fn leave_their_cluster(machines: &[Machine], options: &Options) -> bool {
    let originals = originals(machines);
    let retires_one = originals.iter().any(|address| options.retire.contains(address));
    !originals.is_empty() && !retires_one && !names_a_member(machines)
}

/// True if the file has a machine that is at its recorded address.
fn names_a_member(machines: &[Machine]) -> bool {
    let mut nodes = machines.iter().filter(|machine| machine.node.is_some());
    let records = nodes.clone().filter_map(|machine| machine.state.cluster.as_ref());
    let recorded: BTreeSet<&Ipv4Addr> = records.flat_map(|record| record.nodes.values()).collect();
    nodes.any(|machine| machine.former_address().is_none() && recorded.contains(&machine.host.address))
}

/// Returns the obstacle for copies of one machine that the user has not adopted.
pub(super) fn unadopted(survey: &Survey, reason: String, original: Ipv4Addr, names: &[String]) -> Obstacle {
    let purpose = if survey.left_cluster.is_some() {
        "To use it with the data that it has, in a separate cluster"
    } else {
        "To use it with the data that it has"
    };
    let adoption = Advice::add(purpose, AdviceEffect::Repairs, Consent::Adopt(names.to_vec()));
    let mut obstacle = Obstacle::new(Refusal::CopiedMachine, reason).advising(adoption);
    if let Some(answering) = survey.left_cluster.as_ref().filter(|answering| answering.contains(&original)) {
        obstacle = obstacle.advising(retirement(answering.clone()));
    }
    for name in names {
        let purpose = format!("To remove the services of the copy, and make it a new node, run on {name}");
        obstacle = obstacle.advising(Advice::on_node(&purpose, AdviceEffect::Discards, name, UNINSTALL));
    }
    obstacle
}

/// Refuses to uninstall an original that the options do not name. A file with only copies would uninstall its whole cluster.
pub(super) fn running_originals(survey: &Survey, options: &Options) -> Option<Obstacle> {
    let originals = originals(&survey.machines);
    let mut running = answering_former_nodes(&survey.machines);
    if originals.is_empty() || names_a_member(&survey.machines) {
        running.retain(|address| originals.contains(address));
    }
    running.retain(|address| !options.retire.contains(address));
    if running.is_empty() {
        return None;
    }
    let reason = format!(
        "This file has a copy in the place of {}, which still runs in this cluster.\n\
         For a rehearsal, write only the addresses of copies into the file.",
        addresses(&running)
    );
    Some(
        Obstacle::new(Refusal::OriginalRuns, reason)
            .advising(Advice::look_first())
            .advising(retirement(running)),
    )
}

/// Refuses a copy that would keep the heartbeat of a running cluster alive.
pub(in crate::deploy) fn shared_heartbeat(topology: &Topology, survey: &Survey) -> Option<Obstacle> {
    let answering = survey.left_cluster.as_ref().filter(|answering| !answering.is_empty())?;
    let secret = inherited_heartbeat(topology, survey)?;
    let reason = format!(
        "The copy would send the heartbeat of the cluster on {}, and so hide a failure there.\n\
         Remove `heartbeat` from this file, or pass another URL for {secret} in --secrets",
        addresses(answering)
    );
    Some(Obstacle::new(Refusal::SharedHeartbeat, reason))
}

/// Tells the user what follows from the use of copies.
pub(in crate::deploy) fn warning(topology: &Topology, survey: &Survey) -> Option<String> {
    let Some(answering) = &survey.left_cluster else {
        let warning = "a rollback cannot install the earlier versions afterwards, because they name the original machine";
        return take_part(&survey.machines).then(|| warning.to_owned());
    };
    let mut sentences = vec![
        "this becomes a separate cluster, without earlier versions for a rollback. It deletes no backup of the original".to_owned(),
    ];
    if !answering.is_empty() {
        sentences.push(format!(
            "Nothing changes on {}, so workers and jobs run in both clusters",
            addresses(answering)
        ));
    } else if let Some(secret) = inherited_heartbeat(topology, survey) {
        sentences
            .push(format!("The original does not answer, so this cluster takes its heartbeat {secret} over"));
    }
    Some(sentences.join(". "))
}

/// True if a copy becomes a node. The earlier versions name its original, so no rollback may install them.
pub(in crate::deploy) fn take_part(machines: &[Machine]) -> bool {
    machines.iter().any(|machine| matches!(machine.mismatch, Some(Mismatch::Copy(_))) && !machine.is_skipped)
}

pub(super) fn answering_former_nodes(machines: &[Machine]) -> Vec<Ipv4Addr> {
    let answering = machines.iter().filter(|machine| machine.node.is_none() && machine.state.installed);
    answering.map(|machine| machine.host.address).collect()
}

fn originals(machines: &[Machine]) -> BTreeSet<Ipv4Addr> {
    let mut originals = BTreeSet::new();
    for machine in machines {
        if let Some(Mismatch::Copy(address)) = machine.mismatch {
            originals.insert(address);
        }
    }
    originals
}

/// Returns the secret of the heartbeat, unless the deployment gives it another name or value than the original has.
fn inherited_heartbeat<'t>(topology: &'t Topology, survey: &Survey) -> Option<&'t str> {
    let secret = heartbeat(topology)?;
    let is_new =
        !survey.earlier.is_empty() && survey.earlier.iter().all(|old| heartbeat(old) != Some(secret));
    let mut changed = survey.machines.iter().flat_map(|machine| &machine.pending.changed_secrets);
    if is_new || changed.any(|name| name == secret) { None } else { Some(secret) }
}

fn heartbeat(topology: &Topology) -> Option<&str> {
    Some(topology.alerts.as_ref()?.heartbeat.as_ref()?.as_str())
}

fn retirement(originals: Vec<Ipv4Addr>) -> Advice {
    let purpose =
        format!("To uninstall {}, and go on without its writes since the copy", addresses(&originals));
    Advice::add(&purpose, AdviceEffect::Discards, Consent::Retire(originals))
}

fn addresses(addresses: &[Ipv4Addr]) -> String {
    listed(&addresses.iter().map(ToString::to_string).collect::<Vec<_>>())
}
