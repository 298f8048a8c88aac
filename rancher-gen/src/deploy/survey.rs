//! The state of the nodes, and the changes that the new files would cause there.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use rancher_topology::Topology;
use rancher_topology::collections::CollectBTree as _;
use rancher_topology::rollout::{Folder, stored_data};
use rancher_topology::topology::{NodeId, ServiceId};

use super::earlier::earlier_topologies;
use super::history::{History, Place};
use super::locks::first_call;
use super::machine::{Machine, history};
use super::obstacle::Obstacle;
use super::options::Options;
use super::risk::{Down, down_on};
use super::secrets::Secrets;
use super::version::{Build, Version};
use super::{identity, origin};
use crate::remote::{Action, Bundle, ClusterRecord, CopyState, Host, Nodes, Reply, Snapshot, on_all};

type Ask<'a> = dyn Fn(&[Machine], &[Host]) -> Vec<Machine> + 'a;

#[derive(Default)]
pub(super) struct Survey {
    /// The nodes of the topology in their order, and then the recorded nodes that it lacks.
    pub(super) machines: Vec<Machine>,
    /// The newest history that a machine has.
    pub(super) history: History,
    /// The services that are down.
    pub(super) down: Vec<Down>,
    /// The other topologies that nodes run. There are several after a deployment that did not finish.
    pub(super) earlier: Vec<Topology>,
    /// The gaps in this picture of the cluster.
    pub(super) unchecked: Vec<String>,
    /// The builds that the registries have for the images of `--pull`, and those of the sources in `build`.
    pub(super) fetched: Vec<Build>,
    /// The backups of the services that are restored.
    pub(super) backups: BTreeMap<ServiceId, Vec<Snapshot>>,
    pub(super) failed_build: Option<Obstacle>,
    /// True if the user's checkout lacks the commit of the last deployment.
    pub(super) is_behind: bool,
    /// True if no node was asked.
    pub(super) is_assumed: bool,
    /// The addresses of the nodes in the records.
    recorded: BTreeSet<Ipv4Addr>,
    /// The folders in the records, with the addresses of their nodes.
    recorded_data: BTreeSet<Place>,
    /// The recorded folders of nodes without a recorded address. The playbook leaves out those outside `--limit`.
    unplaced: BTreeSet<Folder>,
}

impl Survey {
    /// Asks all nodes at the same time, and then the recorded nodes that the topology lacks.
    pub(super) fn take(nodes: &dyn Nodes, version: &Version, secrets: &Secrets, options: &Options) -> Self {
        let topology = &version.topology;
        let ask = |host: Host, node: Option<NodeId>| {
            let is_skipped = options.skip.contains(&host.name);
            let bundle = match node {
                Some(node) if !is_skipped => bundle(version, node, &host, secrets),
                _ => Bundle::bare(&host),
            };
            let action = match node {
                _ if is_skipped => Action::Status(&bundle),
                Some(_) => Action::Inspect(&bundle),
                None => Action::Claim(&bundle),
            };
            let answer = first_call(nodes, &host, action);
            Machine {
                is_skipped,
                bundle,
                is_removed: options.removes(&host.name),
                ..Machine::new(host, node, answer)
            }
        };
        let ids: Vec<NodeId> = topology.node_ids().collect();
        let mut machines = on_all(&ids, |node| ask(Host::of(topology, *node), Some(*node)));
        identity::compare_with_file(topology, Some(&version.record.topology), &mut machines);
        let id = identity::compare_ids(&mut machines, options.cluster.as_ref());
        let mut survey = Self::new(topology, machines, &|machines, former| {
            let present: BTreeSet<Ipv4Addr> = machines
                .iter()
                .map(|one| one.host.address)
                .chain(machines.iter().filter_map(Machine::former_address))
                .collect_btree();
            on_all(former, |host| {
                let mut machine = ask(host.clone(), None);
                // Another cluster can have the address by now.
                let mut its_nodes = machine.reply.cluster.iter().flat_map(|record| record.nodes.values());
                let has_other_id =
                    machine.history.cluster.is_some() && id.is_some() && machine.history.cluster != id;
                if has_other_id || !its_nodes.any(|address| present.contains(address)) {
                    (machine.reply, machine.record, machine.history) = Default::default();
                }
                machine
            })
        });
        survey.history.cluster = id;
        survey.earlier = earlier_topologies(version, &survey.machines, &mut survey.unchecked);
        let commit = survey.history.deployments.first().and_then(|last| last.commit.as_ref());
        survey.is_behind = options
            .repository
            .as_ref()
            .zip(commit)
            .is_some_and(|(folder, commit)| origin::lacks(folder, commit));
        if !options.dry_run && identity::obstacles(&survey.machines, options).is_empty() {
            survey.fetch(nodes, topology, &options.pull);
        }
        if identity::obstacles(&survey.machines, options).is_empty() {
            survey.list_backups(nodes, version, secrets, options);
        }
        survey
    }

    /// Asks a node of each restored service. An empty machine gets restic for that, except in a dry run.
    fn list_backups(&mut self, nodes: &dyn Nodes, version: &Version, secrets: &Secrets, options: &Options) {
        for id in options.restored(&version.topology).map(|own| own.service) {
            let service = &version.topology[id];
            let able = service
                .placement
                .iter()
                .filter(|node| !self.of(**node).is_skipped && self.of(**node).problem.is_none());
            let Some(node) = able.min_by_key(|node| !self.of(**node).reply.installed) else { continue };
            let Machine { host, problem, .. } = &mut self.machines[node.position()];
            let answer = if options.dry_run {
                nodes.call(host, Action::Backups(&bundle(version, *node, host, secrets), &service.name))
            } else {
                nodes.call(host, Action::Backup(&format!("list {}", service.name)))
            };
            match answer {
                Ok(reply) => self.backups.extend((!reply.pull).then_some((id, reply.snapshots))),
                Err(failure) => *problem = Some(failure),
            }
        }
    }

    /// Reads the answers of the topology's nodes. `ask` gets these, and the recorded machines that the topology lacks.
    pub(super) fn new(topology: &Topology, mut machines: Vec<Machine>, ask: &Ask<'_>) -> Self {
        // A node that has missed deployments can name folders that never got data, or that have moved since.
        let asked = || machines.iter().filter(|one| !one.is_skipped && one.reply.cluster.is_some());
        let newest = asked().map(|one| one.history.serial).max();
        let records =
            asked().filter_map(|one| Some((one.reply.cluster.as_ref()?, Some(one.history.serial) == newest)));
        let (mut names, mut recorded_data, mut unplaced) =
            (BTreeMap::new(), BTreeSet::new(), BTreeSet::new());
        let mut records: Vec<_> = records.collect();
        records.dedup();
        let destinations: BTreeMap<_, _> = records.iter().flat_map(|(record, _)| &record.ssh).collect_btree();
        for (record, is_newest) in records {
            names.extend(record.nodes.iter().map(|(name, address)| (*address, name.clone())));
            for line in record.data.iter().filter(|_| is_newest) {
                let [node, service, path] = line.splitn(3, '\t').collect::<Vec<_>>()[..] else { continue };
                let present = || topology.node_named(node).map(|node| topology[node].address);
                if let Some(address) = record.nodes.get(node).copied().or_else(present) {
                    recorded_data.insert((address, service.to_owned(), path.to_owned()));
                } else {
                    unplaced.insert(Folder::new(node, service, path));
                }
            }
        }
        // A node that still has its former address would otherwise be uninstalled through it.
        let installed =
            machines.iter().filter(|one| one.reply.installed).flat_map(|one| &one.reply.addresses);
        let present: BTreeSet<&Ipv4Addr> =
            machines.iter().map(|one| &one.host.address).chain(installed).collect_btree();
        let former = names.iter().filter(|(address, _)| !present.contains(address));
        let former: Vec<Host> = former
            .map(|(address, name)| Host::former(topology, name, *address, destinations.get(address).copied()))
            .collect();
        machines.extend(ask(&machines, &former));
        identity::follow_addresses(&mut machines);
        for (address, machine) in machines.iter().filter_map(|one| Some((one.former_address()?, one))) {
            for [_, service, path] in &machine.reply.data {
                recorded_data.remove(&(address, service.clone(), path.clone()));
            }
        }
        let (history, recorded) = (history(&machines), names.into_keys().collect());
        let survey = Self { machines, history, recorded, recorded_data, unplaced, ..Self::default() };
        Self { down: down(topology, &survey), ..survey }
    }

    /// Asks the registries for the present builds of some services, through one node of each architecture.
    fn fetch(&mut self, nodes: &dyn Nodes, topology: &Topology, services: &[String]) {
        for service in topology.services.iter().filter(|own| {
            own.is_container() && own.build.is_none() && services.contains(&own.name.to_string())
        }) {
            for node in &service.placement {
                let Machine { host, reply, problem: problem @ None, is_skipped: false, .. } =
                    &mut self.machines[node.position()]
                else {
                    continue;
                };
                // A new node can lack Docker.
                if !reply.installed && reply.tags.is_empty()
                    || self.fetched.iter().any(|one| one.is_of(&service.image, &reply.architecture))
                {
                    continue;
                }
                match nodes.call(host, Action::Fetch(&service.image)) {
                    Ok(Reply { fetched, builds, .. }) => {
                        let (image, architecture) = (service.image.clone(), reply.architecture.clone());
                        self.fetched.extend(fetched.map(|id| Build {
                            image,
                            architecture,
                            id,
                            digest: None,
                            source: None,
                            commit: None,
                        }));
                        reply.builds.extend(builds);
                    }
                    Err(failure) => *problem = Some(failure),
                }
            }
        }
    }

    /// True if the records say that a service has stored data in this folder of a machine.
    pub(super) fn had_data(&self, address: Ipv4Addr, path: &str) -> bool {
        // Only installed nodes report the history.
        self.recorded_on(address).any(|place| place.2 == path && !self.history.unfilled.contains(place))
            && (self.is_assumed || self.machines.iter().any(|one| one.reply.installed))
    }

    fn recorded_on(&self, address: Ipv4Addr) -> impl Iterator<Item = &Place> {
        self.recorded_data
            .range((address, String::new(), String::new())..)
            .take_while(move |place| place.0 == address)
    }

    pub(super) fn of(&self, node: NodeId) -> &Machine {
        &self.machines[node.position()]
    }

    /// Returns the machines of the topology that the deployment may change.
    pub(super) fn members(&self) -> impl Iterator<Item = (NodeId, &Machine)> {
        self.machines
            .iter()
            .filter(|one| !one.is_skipped && !one.leaves())
            .filter_map(|one| Some((one.node?, one)))
    }

    /// Returns a machine that can send a build to the others.
    pub(super) fn holder_of(&self, build: &str) -> Option<&Host> {
        let mut able = self.machines.iter().filter(|one| !one.is_skipped && one.problem.is_none());
        able.find(|one| one.reply.has_build(build)).map(|one| &one.host)
    }

    /// True if no node was ever healthy.
    pub(super) fn is_new(&self) -> bool {
        !self.machines.iter().any(|machine| machine.reply.was_healthy)
    }

    /// True if the cluster had a node at this machine's address.
    pub(super) fn is_recorded(&self, machine: &Machine) -> bool {
        self.recorded.contains(&machine.host.address)
    }

    /// Returns the folders with data, the most certain ones first: those in use or taken over by a move, the unused ones,
    /// the copies of unfinished moves from the newest on, and those that only a record names.
    pub(super) fn stored(&self, topology: &Topology) -> Vec<Folder> {
        let (mut used, mut unused, mut copies, mut recorded) =
            (Vec::new(), Vec::new(), Vec::new(), Vec::new());
        for machine in &self.machines {
            let (name, address) = (&machine.host.name, machine.host.address);
            for [kind, service, path] in &machine.reply.data {
                let folder = Folder::new(name, service, path);
                match machine.reply.copy(CopyState::Complete, path) {
                    _ if kind == "used" => used.push(folder),
                    Some(id) if self.is_given_up(&folder, id) => used.push(folder),
                    Some(id) => copies.push((Reverse(id), folder)),
                    None => unused.push(folder),
                }
            }
            if !machine.reply.installed {
                let lines = self.recorded_on(address);
                recorded.extend(lines.map(|(_, service, path)| Folder::new(name, service, path)));
            }
        }
        copies.sort();
        unused.extend(
            copies.into_iter().map(|(_, folder)| folder).chain(recorded).chain(self.unplaced.iter().cloned()),
        );
        let wanted = folders(topology);
        used.extend(unused.into_iter().filter(|folder| !wanted.contains(folder)));
        used
    }

    /// True if the old node has given up its folder for the copy with this id.
    fn is_given_up(&self, Folder { service, path, .. }: &Folder, id: &str) -> bool {
        let gave_up =
            |reply: &Reply| reply.copy(CopyState::Stale, path) == Some(id) && !reply.claims(service, path);
        !id.is_empty() && self.machines.iter().any(|one| gave_up(&one.reply))
    }

    /// Returns `cluster.json` for the end of a deployment, or for the time until then, when it has both versions.
    pub(super) fn cluster_record(&self, topology: &Topology, is_complete: bool) -> ClusterRecord {
        let machines = self.machines.iter().filter(|one| !one.leaves() || !is_complete);
        let mut all = folders(topology);
        if !is_complete {
            all.extend(self.stored(topology));
        }
        let named = machines.clone().map(|one| (one.host.address, one.host.destination.clone()));
        ClusterRecord {
            ssh: named.filter(|(address, destination)| address.to_string() != *destination).collect(),
            nodes: machines.map(|one| (one.host.name.clone(), one.host.address)).collect(),
            data: all.iter().map(|one| format!("{}\t{}\t{}", one.node, one.service, one.path)).collect(),
        }
    }
}

pub(super) fn folders(topology: &Topology) -> BTreeSet<Folder> {
    let mut all = BTreeSet::new();
    for id in topology.service_ids() {
        let service = &topology[id];
        for path in stored_data(topology, id) {
            let on = |node: &NodeId| Folder::new(topology[*node].name.as_str(), service.name.as_str(), path);
            all.extend(service.placement.iter().map(on));
        }
    }
    all
}

fn bundle(version: &Version, node: NodeId, host: &Host, secrets: &Secrets) -> Bundle {
    let mut bundle = Bundle::of(&version.tree, host);
    let own = version.digests_on(node);
    let record =
        version.record.with_texts(|digest| version.record.text(digest).filter(|_| own.contains(digest)));
    bundle.add(host, "record.json", serde_json::to_string(&record).unwrap_or_default().into(), 0o600);
    bundle.secrets = secrets.lines_for(&version.topology, node);
    bundle
}

/// Returns the services that were down when the nodes answered.
fn down(topology: &Topology, survey: &Survey) -> Vec<Down> {
    let on = |node| {
        let machine = survey.of(node);
        down_on(
            topology,
            node,
            machine.problem.is_none().then_some(&machine.reply),
            survey.is_recorded(machine),
        )
    };
    topology.node_ids().flat_map(on).collect()
}
