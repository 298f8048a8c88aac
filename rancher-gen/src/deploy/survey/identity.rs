//! Tells the nodes of a cluster from those of others, and a machine at a new address from its copy.
//!
//! The records of another cluster are dropped before anything reads them.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use rancher_topology::topology::{NodeId, Runtime, Service, Topology};

use super::{Machine, Mismatch, Survey, copies};
use crate::answers::failure::words::listed;
use crate::deploy::history::{History, split_image};
use crate::deploy::refusal::{Consent, Obstacle, Refusal};
use crate::deploy::request::Options;
use crate::environment::load_earlier;
use crate::remote::protocol::state::NodeState;

/// The things that a machine has recorded about its cluster. Machines that agree in them are judged together.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct RecordedCluster<'a> {
    /// The text of the topology file.
    text: Option<&'a str>,
    name: Option<&'a str>,
    nodes: Option<&'a BTreeMap<String, Ipv4Addr>>,
}

/// The cluster that some machines run, in comparison with the file.
struct RunningCluster<'a> {
    name: Option<&'a str>,
    programs: BTreeSet<&'a str>,
    /// True if the file has all its machines.
    keeps_machines: bool,
    keeps_programs: bool,
}

/// The lowest rank is that of the cluster that the file means.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct ClusterRank {
    machines: Reverse<usize>,
    /// The number of its recorded nodes that the file lacks.
    absent_nodes: usize,
    first_node: Option<NodeId>,
}

/// Marks the machines whose recorded topology is that of another cluster.
///
/// The file has no id, so its name and its contents decide. `text` is the file, if the caller has it.
pub(in crate::deploy) fn compare_with_file(
    topology: &Topology,
    text: Option<&str>,
    machines: &mut [Machine],
) {
    let addresses = present_and_former_addresses(machines);
    let mut mismatches = BTreeMap::new();
    for (cluster, positions) in group_by_recorded_cluster(machines, text) {
        let old = cluster.text.and_then(|text| load_earlier(text, topology.environment.as_deref()).ok());
        let mismatch = if let Some(old) = old {
            compare(&old, topology, &addresses)
        } else {
            let states: Vec<&NodeState> =
                positions.iter().map(|position| &machines[*position].state).collect();
            compare_reports(&states, topology, &addresses)
        };
        if let Some(mismatch) = mismatch {
            mismatches.extend(positions.into_iter().map(|position| (position, mismatch.clone())));
        }
    }
    for (position, mismatch) in mismatches {
        exclude(&mut machines[position], mismatch);
    }
}

/// Marks the machines whose cluster has another id than the `known` one, or else than most machines. Returns
/// that id.
pub(in crate::deploy) fn compare_ids(machines: &mut [Machine], known: Option<&String>) -> Option<String> {
    let cluster_id = match known {
        Some(id) => id.clone(),
        None => most_common_id(machines)?.to_owned(),
    };
    for machine in machines {
        if machine.history.cluster.as_ref().is_some_and(|id| *id != cluster_id) {
            exclude(machine, Mismatch::Id);
        }
    }
    Some(cluster_id)
}

/// Returns an obstacle for each mismatch that the options do not accept.
pub(in crate::deploy) fn obstacles(survey: &Survey, options: &Options) -> Vec<Obstacle> {
    let mut obstacles = other_clusters(&survey.machines, options);
    for (mismatch, names) in unaccepted(&survey.machines, options) {
        if let Mismatch::Copy(original) = mismatch {
            obstacles.push(copies::unadopted(survey, reason(mismatch, &listed(&names)), *original, &names));
        }
    }
    obstacles.extend(copies::running_originals(survey, options));
    obstacles
}

/// Like `obstacles`, without the copies, which only a survey finds.
pub(in crate::deploy) fn other_clusters(machines: &[Machine], options: &Options) -> Vec<Obstacle> {
    let mut obstacles = Vec::new();
    for (mismatch, names) in unaccepted(machines, options) {
        if !matches!(mismatch, Mismatch::Copy(_)) {
            let obstacle = Obstacle::new(Refusal::OtherCluster, reason(mismatch, &listed(&names)));
            obstacles.push(
                obstacle
                    .unless("To replace all services there with those of this file", Consent::Adopt(names)),
            );
        }
    }
    obstacles
}

/// Returns the names of the nodes with each mismatch that the options do not accept.
fn unaccepted<'m>(machines: &'m [Machine], options: &Options) -> BTreeMap<&'m Mismatch, Vec<String>> {
    let mut names_by_mismatch: BTreeMap<&Mismatch, Vec<String>> = BTreeMap::new();
    for machine in machines {
        let Some(mismatch) = &machine.mismatch else { continue };
        let name = &machine.host.name;
        let is_successor = matches!(mismatch, Mismatch::Copy(original) if options.retire.contains(original));
        if !options.skips(name) && !options.adopt.contains(name) && !is_successor {
            names_by_mismatch.entry(mismatch).or_default().push(name.clone());
        }
    }
    names_by_mismatch
}

/// Compares the topology that a node runs with the file. `addresses` are the present and former ones of the
/// file's nodes.
pub(super) fn compare(
    old: &Topology,
    topology: &Topology,
    addresses: &BTreeSet<Ipv4Addr>,
) -> Option<Mismatch> {
    let old_programs = programs(old);
    let running = RunningCluster {
        name: Some(old.name.as_str()),
        keeps_machines: old.nodes.iter().all(|node| addresses.contains(&node.machine_address)),
        keeps_programs: old.environment == topology.environment && old_programs == programs(topology),
        programs: old_programs,
    };
    judge(topology, &running)
}

/// The records of another cluster must not lead a deployment to its other machines, or to its versions.
pub(super) fn exclude(machine: &mut Machine, mismatch: Mismatch) {
    machine.state.cluster = None;
    machine.state.installed_address = None;
    machine.state.mesh_members.clear();
    machine.record = None;
    machine.history = History::default();
    machine.mismatch = Some(mismatch);
}

/// Marks the copies of other machines, and drops the silent addresses that nodes have given up.
///
/// Clones can have the same machine id, so an original that still answers counts too.
pub(super) fn follow_addresses(machines: &mut Vec<Machine>) {
    let originals: BTreeSet<_> = machines
        .iter()
        .filter(|machine| machine.state.installed && machine.former_address().is_none())
        .map(|machine| (machine.host.address, machine.history.machine.clone()))
        .collect();
    let mut given_up = BTreeSet::new();
    for machine in machines.iter_mut().filter(|machine| machine.node.is_some()) {
        let Some(address) = machine.former_address() else { continue };
        let recorded_id = &machine.history.machine;
        let has_other_id = recorded_id.is_some() && *recorded_id != machine.state.machine;
        let original_answers = originals.contains(&(address, recorded_id.clone()));
        if has_other_id || original_answers || given_up.contains(&address) {
            machine.mismatch = Some(Mismatch::Copy(address));
        } else {
            given_up.insert(address);
        }
    }
    machines.retain(|machine| {
        machine.node.is_some() || machine.takes_part() || !given_up.contains(&machine.host.address)
    });
}

pub(super) fn present_and_former_addresses(machines: &[Machine]) -> BTreeSet<Ipv4Addr> {
    let present = machines.iter().map(|machine| machine.host.address);
    present.chain(machines.iter().filter_map(Machine::former_address)).collect()
}

/// Returns the positions of the installed machines, except those that have recorded the file's own `text`.
fn group_by_recorded_cluster<'m>(
    machines: &'m [Machine],
    text: Option<&str>,
) -> BTreeMap<RecordedCluster<'m>, Vec<usize>> {
    let mut groups: BTreeMap<_, Vec<usize>> = BTreeMap::new();
    for (position, machine) in machines.iter().enumerate() {
        let cluster = RecordedCluster {
            text: machine.records().next().map(|record| record.topology.as_str()),
            name: machine.state.topology.as_deref(),
            nodes: machine.state.cluster.as_ref().map(|record| &record.nodes),
        };
        let has_same_text = text.is_some() && cluster.text == text;
        if machine.state.installed && !has_same_text {
            groups.entry(cluster).or_default().push(position);
        }
    }
    groups
}

/// Like `compare`, for nodes of the playbook and of `update.py`, which record no topology.
fn compare_reports(
    states: &[&NodeState],
    topology: &Topology,
    addresses: &BTreeSet<Ipv4Addr>,
) -> Option<Mismatch> {
    let first_state = states.first()?;
    let mut running_programs = BTreeSet::new();
    for state in states {
        for instance in state.health.names() {
            running_programs.insert(reported_program(topology, state, instance));
        }
    }
    let running = RunningCluster {
        name: first_state.topology.as_deref(),
        keeps_machines: recorded_addresses(first_state).all(|address| addresses.contains(address)),
        keeps_programs: running_programs.is_subset(&programs(topology)),
        programs: running_programs,
    };
    judge(topology, &running)
}

fn reported_program<'a>(topology: &'a Topology, state: &'a NodeState, instance: &'a str) -> &'a str {
    let image = state.image_of(instance);
    // A node names the images of its containers only if its files change, and the release of Kubernetes is no
    // image.
    if let Some(service) = topology.service_of_container(None, instance).map(|id| &topology[id])
        && (image.is_none() || !service.is_container())
    {
        return program(service);
    }
    image.unwrap_or(instance)
}

fn judge(topology: &Topology, running: &RunningCluster<'_>) -> Option<Mismatch> {
    if topology.renamed_from.iter().any(|former_name| Some(former_name.as_str()) == running.name) {
        return None;
    }
    if let Some(name) = running.name
        && name != topology.name.as_str()
    {
        if running.keeps_machines && running.keeps_programs {
            return None;
        }
        return Some(Mismatch::Name(name.to_owned()));
    }
    // Unrelated projects share names such as `production` and `web`, and images such as `postgres`.
    if !running.keeps_machines && exchanges_most_programs(&running.programs, &programs(topology)) {
        return Some(Mismatch::Services);
    }
    None
}

/// True if programs both come and go, and at most half of the old ones stay. Their versions do not count.
fn exchanges_most_programs(old_programs: &BTreeSet<&str>, new_programs: &BTreeSet<&str>) -> bool {
    let old: BTreeSet<&str> = old_programs.iter().map(|program| split_image(program).0).collect();
    let new: BTreeSet<&str> = new_programs.iter().map(|program| split_image(program).0).collect();
    let exchanges = !old.is_subset(&new) && !new.is_subset(&old);
    exchanges && 2 * old.intersection(&new).count() <= old.len()
}

fn most_common_id(machines: &[Machine]) -> Option<&str> {
    let addresses: BTreeSet<Ipv4Addr> = machines.iter().map(|machine| machine.host.address).collect();
    let mut machines_by_id: BTreeMap<&str, Vec<&Machine>> = BTreeMap::new();
    for machine in machines {
        if let Some(id) = &machine.history.cluster {
            machines_by_id.entry(id).or_default().push(machine);
        }
    }
    let (id, _) = machines_by_id.into_iter().min_by_key(|(_, members)| rank(members, &addresses))?;
    Some(id)
}

/// `members` is not empty.
fn rank(members: &[&Machine], addresses: &BTreeSet<Ipv4Addr>) -> ClusterRank {
    let first_member = members[0];
    let absent = recorded_addresses(&first_member.state).filter(|address| !addresses.contains(*address));
    ClusterRank {
        machines: Reverse(members.len()),
        absent_nodes: absent.count(),
        first_node: first_member.node,
    }
}

fn recorded_addresses(state: &NodeState) -> impl Iterator<Item = &Ipv4Addr> {
    state.cluster.iter().flat_map(|record| record.nodes.values())
}

fn reason(mismatch: &Mismatch, nodes: &str) -> String {
    let check = "Check the addresses in the file";
    match mismatch {
        Mismatch::Name(name) => format!(
            "The cluster {name} runs on {nodes}. {check}.\n\
             If this file renames that cluster, write in it: renamed-from: {name}"
        ),
        Mismatch::Id => format!("Another cluster runs on {nodes} than on the other nodes. {check}."),
        Mismatch::Services => format!(
            "The cluster on {nodes} has other machines and mostly other images than this file. {check}.\n\
             If it is the same cluster, change its images and its machines in two deployments."
        ),
        Mismatch::Copy(address) => format!(
            "The machine of {nodes} is a copy of the one that was installed at {address}, \
             so its data can be out of date."
        ),
    }
}

fn programs(topology: &Topology) -> BTreeSet<&str> {
    topology.services.iter().map(program).collect()
}

/// Returns the image, or the unit of a host process.
fn program(service: &Service) -> &str {
    match &service.runtime {
        Runtime::Container(container) => &container.image,
        Runtime::Process(process) => &process.unit,
    }
}
