//! Tells the nodes of a cluster from those of others, and a machine at a new address from its copy.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use rancher_topology::collections::CollectBTree as _;
use rancher_topology::topology::{Service, Topology};

use super::machine::{Machine, Mismatch};
use super::obstacle::Obstacle;
use super::options::{Consent, Options};
use super::version::split_image;
use crate::answers::failure::words::listed;
use crate::environment::load_earlier;
use crate::remote::{Reply, service_of};

/// Marks the machines whose recorded topology is that of another cluster.
///
/// The file has no id, so its name and its contents decide. `text` is the file, if the caller has it.
pub(super) fn compare_with_file(topology: &Topology, text: Option<&str>, machines: &mut [Machine]) {
    let addresses: BTreeSet<Ipv4Addr> = machines
        .iter()
        .flat_map(|one| one.former_address().into_iter().chain([one.host.address]))
        .collect_btree();
    let mut groups: BTreeMap<_, Vec<usize>> = BTreeMap::new();
    for (position, one) in machines.iter().enumerate().filter(|(_, one)| one.reply.installed) {
        let recorded = one.records().next().map(|record| record.topology.as_str());
        if text.is_none() || recorded != text {
            let nodes = one.reply.cluster.as_ref().map(|record| &record.nodes);
            groups.entry((recorded, &one.reply.topology, nodes)).or_default().push(position);
        }
    }
    let mut found = Vec::new();
    for ((recorded, ..), group) in groups {
        let mismatch =
            match recorded.and_then(|text| load_earlier(text, topology.environment.as_deref()).ok()) {
                Some(old) => compare(&old, topology, &addresses),
                None => compare_reports(
                    &group.iter().map(|position| &machines[*position].reply).collect::<Vec<_>>(),
                    topology,
                    &addresses,
                ),
            };
        found.extend(group.into_iter().filter_map(|position| Some((position, mismatch.clone()?))));
    }
    for (position, mismatch) in found {
        exclude(&mut machines[position], mismatch);
    }
}

/// Compares the topology that a node runs with the file. `addresses` are the present and former ones of the file's nodes.
pub(super) fn compare(
    old: &Topology,
    topology: &Topology,
    addresses: &BTreeSet<Ipv4Addr>,
) -> Option<Mismatch> {
    let keeps_machines = old.nodes.iter().all(|node| addresses.contains(&node.address));
    let theirs = programs(old);
    let keeps_programs = old.environment == topology.environment && theirs == programs(topology);
    judge(topology, Some(&old.name), &theirs, keeps_machines, keeps_programs)
}

/// The same for nodes of the playbook and of `update.py`, which record no topology.
fn compare_reports(
    replies: &[&Reply],
    topology: &Topology,
    addresses: &BTreeSet<Ipv4Addr>,
) -> Option<Mismatch> {
    let first = replies.first()?;
    let keeps_machines =
        first.cluster.iter().flat_map(|record| record.nodes.values()).all(|one| addresses.contains(one));
    // A node names the images of its containers only if its files change, and the release of Kubernetes is no image.
    let in_file = |name: &str| topology.services.iter().find(|own| own.name.as_str() == service_of(name));
    let running =
        replies.iter().flat_map(|reply| reply.health.iter().map(|(name, _)| (name, reply.image_of(name))));
    let theirs: BTreeSet<&str> = running
        .map(|(name, image)| match in_file(name) {
            Some(own) if image.is_none() || !own.is_container() => program(own),
            _ => image.unwrap_or(name),
        })
        .collect_btree();
    judge(topology, first.topology.as_deref(), &theirs, keeps_machines, theirs.is_subset(&programs(topology)))
}

fn judge(
    topology: &Topology,
    name: Option<&str>,
    theirs: &BTreeSet<&str>,
    keeps_machines: bool,
    keeps_programs: bool,
) -> Option<Mismatch> {
    if topology.renamed_from.iter().any(|own| Some(own.as_str()) == name) {
        return None;
    }
    if let Some(name) = name.filter(|name| *name != topology.name.as_str()) {
        return (!keeps_machines || !keeps_programs).then(|| Mismatch::Name(name.to_owned()));
    }
    // Unrelated projects share names such as `production` and `web`, and images such as `postgres`.
    let ours = programs(topology);
    let [theirs, ours] =
        [theirs, &ours].map(|all| all.iter().map(|one| split_image(one).0).collect_btree::<BTreeSet<_>>());
    let exchanges = !theirs.is_subset(&ours) && !ours.is_subset(&theirs);
    (!keeps_machines && exchanges && 2 * theirs.intersection(&ours).count() <= theirs.len())
        .then_some(Mismatch::Services)
}

/// Marks the machines whose cluster has another id than the `known` one, or else than most machines. Returns that id.
pub(super) fn compare_ids(machines: &mut [Machine], known: Option<&String>) -> Option<String> {
    let addresses: BTreeSet<Ipv4Addr> = machines.iter().map(|one| one.host.address).collect_btree();
    let mut clusters: BTreeMap<&String, Vec<&Machine>> = BTreeMap::new();
    for (id, machine) in machines.iter().filter_map(|one| Some((one.history.cluster.as_ref()?, one))) {
        clusters.entry(id).or_default().push(machine);
    }
    let absent = |machine: &Machine| {
        let recorded = machine.reply.cluster.iter().flat_map(|record| record.nodes.values());
        recorded.filter(|address| !addresses.contains(address)).count()
    };
    let rank = |own: &[&Machine]| (std::cmp::Reverse(own.len()), absent(own[0]), own[0].node);
    let ours = known.or_else(|| Some(clusters.into_iter().min_by_key(|(_, own)| rank(own))?.0))?.clone();
    for machine in
        machines.iter_mut().filter(|one| one.history.cluster.as_ref().is_some_and(|id| *id != ours))
    {
        exclude(machine, Mismatch::Id);
    }
    Some(ours)
}

/// The records of another cluster must not lead a deployment to its other machines, or to its versions.
pub(super) fn exclude(machine: &mut Machine, mismatch: Mismatch) {
    (machine.reply.cluster, machine.reply.installed_address, machine.record, machine.history) =
        Default::default();
    machine.mismatch = Some(mismatch);
}

/// Marks the copies of other machines, and drops the silent addresses that nodes have given up.
///
/// Clones can have the same machine id, so an original that still answers counts too.
pub(super) fn follow_addresses(machines: &mut Vec<Machine>) {
    let originals = machines.iter().filter(|one| one.reply.installed && one.former_address().is_none());
    let originals: BTreeSet<_> =
        originals.map(|one| (one.host.address, one.history.machine.clone())).collect_btree();
    let mut given_up = BTreeSet::new();
    for machine in machines.iter_mut().filter(|one| one.node.is_some()) {
        let Some(address) = machine.former_address() else { continue };
        let has_other_id =
            machine.history.machine.is_some() && machine.history.machine != machine.reply.machine;
        if has_other_id
            || originals.contains(&(address, machine.history.machine.clone()))
            || !given_up.insert(address)
        {
            machine.mismatch = Some(Mismatch::Copy(address));
        }
    }
    machines.retain(|one| one.node.is_some() || one.takes_part() || !given_up.contains(&one.host.address));
}

/// Returns an obstacle for each mismatch that the options do not accept.
pub(super) fn obstacles(machines: &[Machine], options: &Options) -> Vec<Obstacle> {
    let mut groups: BTreeMap<&Mismatch, Vec<String>> = BTreeMap::new();
    for (mismatch, name) in machines.iter().filter_map(|one| Some((one.mismatch.as_ref()?, &one.host.name))) {
        if !options.skip.contains(name) && !options.adopt.contains(name) {
            groups.entry(mismatch).or_default().push(name.clone());
        }
    }
    let obstacle = |(mismatch, names): (&Mismatch, Vec<String>)| {
        let (nodes, check) = (listed(&names), "Check the addresses in the file");
        let reason = match mismatch {
            Mismatch::Name(name) => format!(
                "The cluster {name} runs on {nodes}. {check}.\nIf this file renames that cluster, write in it: renamed-from: {name}"
            ),
            Mismatch::Id => format!("Another cluster runs on {nodes} than on the other nodes. {check}."),
            Mismatch::Services => {
                format!(
                    "The cluster on {nodes} has other machines and mostly other images than this file. {check}.\nIf it is the same cluster, change its images and its machines in two deployments."
                )
            }
            Mismatch::Copy(address) => {
                let reason = format!(
                    "The machine of {nodes} is a copy of the one that was installed at {address}, so its data can be out of date.\n\
                     To make it a new node, run there: /var/lib/rancher-gen/folder/install.sh --uninstall --any-host"
                );
                return Obstacle::new("copied-machine", reason)
                    .unless("To use it with the data that it has", Consent::Adopt(names));
            }
        };
        Obstacle::new("other-cluster", reason)
            .unless("To replace all services there with those of this file", Consent::Adopt(names))
    };
    groups.into_iter().map(obstacle).collect()
}

fn programs(topology: &Topology) -> BTreeSet<&str> {
    topology.services.iter().map(program).collect_btree()
}

/// Returns the image, or the unit of a host process.
fn program(service: &Service) -> &str {
    service.process.as_ref().map_or(&service.image, |process| &process.unit)
}
