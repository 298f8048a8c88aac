//! The view of a list of steps as a [`Plan`], and the check of the states between them.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use super::interruptions::interruptions;
use super::members::losing_voters;
use super::node_change::{Change, Effect, ServiceChange};
use super::plan::containers_on;
use super::reboots::Reboot;
use super::shared_data::DataCopy;
use super::stand_ins::shared_port;
use super::{Action, Containers, JobRun, Plan, Step, Unchecked};
use crate::change::{Fate, Folder, Moves, earlier_nodes};
use crate::scalar::Name;
use crate::topology::{NodeId, ServiceId, Topology};

/// Follows steps in a cluster that runs the old topology. It chooses no step and no order.
pub struct Outline<'t> {
    old: &'t Topology,
    new: &'t Topology,
    moves: Moves,
    earlier: BTreeMap<NodeId, NodeId>,
    /// The containers of the nodes that have had a step.
    present: BTreeMap<NodeId, BTreeSet<Name>>,
    /// The old nodes that have yet to leave.
    leaving: Vec<NodeId>,
    steps: Vec<Step>,
    jobs: Vec<JobRun>,
    copies: Vec<DataCopy>,
    reboots: Vec<Reboot>,
    shared_ports: BTreeSet<Unchecked>,
}

impl<'t> Outline<'t> {
    /// Starts with no step.
    #[must_use]
    pub fn new(old: &'t Topology, new: &'t Topology) -> Self {
        let moves = Moves::between(old, new);
        let leaving = moves.nodes.iter().filter_map(|(old, new)| old.filter(|_| new.is_none())).collect();
        let (present, steps, jobs, copies, reboots, shared_ports) = Default::default();
        let earlier = earlier_nodes(old, new);
        Self { old, new, moves, earlier, present, leaving, steps, jobs, copies, reboots, shared_ports }
    }

    /// Returns the position of the next step in [`Plan::steps`].
    #[must_use]
    pub const fn position(&self) -> usize {
        self.steps.len()
    }

    /// Adds the installation of a node.
    pub fn install<K>(&mut self, change: &Change<K>) {
        let node = change.node;
        // A name does not make an empty machine at another address the same node.
        let is_same = |was: &&NodeId| {
            !change.is_new || self.old[**was].machine_address == self.new[node].machine_address
        };
        let earlier = || Some(names_on(self.old, *self.earlier.get(&node).filter(is_same)?));
        let before = self.present.remove(&node).or_else(earlier);
        let action = if before.is_some() { Action::Update(node) } else { Action::Install(node) };
        let (before, wanted) = (before.unwrap_or_default(), names_on(self.new, node));
        let held: Vec<Name> = change.held.iter().filter_map(|name| name.parse().ok()).collect();
        let is_free = |name: &&Name| !held.contains(name);
        let containers = Containers {
            created: wanted.difference(&before).filter(is_free).cloned().collect(),
            removed: before.difference(&wanted).filter(is_free).cloned().collect(),
            ..self.staying(node, &before, &change.services)
        };
        let kept = before.iter().filter(|name| !containers.removed.contains(name));
        self.present.insert(node, kept.chain(&containers.created).cloned().collect());
        let firewall = change.firewall && matches!(action, Action::Update(_));
        self.steps.push(Step { action, containers, firewall, held });
    }

    /// Adds the reboot of a node, which restarts the services of `change`.
    pub fn reboot<K>(&mut self, change: &Change<K>) {
        self.reboots.push(Reboot { position: self.position(), node: change.node });
        self.install(change);
    }

    /// Adds the copy of a folder from the machine with this address, before the next step.
    pub fn copy(&mut self, address: Ipv4Addr, path: &str) {
        if let Some(from) = self.old.node_ids().find(|node| self.old[*node].machine_address == address) {
            self.copies.push(DataCopy { position: self.position(), from, path: path.to_owned() });
        }
    }

    /// Adds the run of a job.
    pub fn run(&mut self, job: ServiceId, node: NodeId) {
        self.jobs.push(JobRun { job, node, before: self.position() });
    }

    /// Adds restarts for new configuration files.
    pub fn restart(&mut self, node: NodeId, services: &[ServiceChange]) {
        let containers = self.staying(node, &names_on(self.new, node), services);
        self.add(Action::Restart(node), containers);
    }

    /// Does nothing for a machine whose name goes to another one, because the installation of that one stands for both.
    pub fn uninstall(&mut self, address: Ipv4Addr) {
        if let Some(position) =
            self.leaving.iter().position(|node| self.old[*node].machine_address == address)
        {
            let node = self.leaving.remove(position);
            let removed = containers_on(self.old, node).into_keys().collect();
            self.add(Action::Uninstall(node), Containers { removed, ..Containers::default() });
        }
    }

    /// Finds the interruptions. Old nodes without a step, such as those that Terraform deletes, come last.
    #[must_use]
    pub fn check(mut self, opens_firewalls: bool) -> Plan {
        while let Some(node) = self.leaving.first() {
            self.uninstall(self.old[*node].machine_address);
        }
        let Self { old, new, moves, steps, jobs, copies, reboots, shared_ports, .. } = self;
        let (interruptions, mut unchecked) = interruptions(old, new, &moves, &steps, &copies, &reboots);
        unchecked.extend(shared_ports);
        Plan {
            jobs,
            opens_firewalls,
            interruptions,
            unchecked,
            replicated: replicated(&moves.fates),
            losing_voters: losing_voters(old, new, &moves),
            data: moves.data,
            fates: moves.fates,
            steps,
        }
    }

    fn add(&mut self, action: Action, containers: Containers) {
        self.steps.push(Step { action, containers, firewall: false, held: Vec::new() });
    }

    /// Sorts the containers that a node has before and after a step by their effects.
    fn staying(&mut self, node: NodeId, before: &BTreeSet<Name>, services: &[ServiceChange]) -> Containers {
        let mut all = Containers::default();
        for (name, instance) in
            containers_on(self.new, node).into_iter().filter(|(name, _)| before.contains(name))
        {
            let change = services.iter().find(|one| one.name == name.as_str() && one.effect.stops());
            let service = &self.new[self.new[instance].service];
            let is_served = service.publish.is_empty() || service.switched_ports().next().is_some();
            all.start_first.extend(change.filter(|one| one.starts_first && is_served).map(|_| name.clone()));
            if let Some(replacement) = change.and_then(|one| one.replacement) {
                self.shared_ports.extend(shared_port(self.new, service, replacement));
            }
            let list = match change.map(|one| one.effect) {
                None => &mut all.unchanged,
                Some(Effect::MayRestart) => {
                    all.may_restart.push(name.clone());
                    &mut all.unchanged
                }
                Some(Effect::Restart) if service.is_container() => &mut all.restarted,
                Some(_) => &mut all.recreated,
            };
            list.push(name);
        }
        all
    }
}

fn names_on(topology: &Topology, node: NodeId) -> BTreeSet<Name> {
    containers_on(topology, node).into_keys().collect()
}

/// Returns the services whose new members get the data from the other members.
fn replicated(fates: &[(Folder, Fate)]) -> Vec<ServiceId> {
    let services = fates.iter().filter_map(|(_, fate)| match fate {
        Fate::Replicated { service, .. } => Some(*service),
        _ => None,
    });
    services.collect::<BTreeSet<_>>().into_iter().collect()
}
