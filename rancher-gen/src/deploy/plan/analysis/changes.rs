//! The effects of an installation on the services of one node.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::Topology;
use rancher_topology::topology::{InstanceId, NodeId, Service, ServiceNetwork};

use crate::deploy::builds::Builds;
use crate::deploy::plan::PlanInput;
use crate::deploy::step::{Change, Effect, ServiceChange};
use crate::deploy::survey::Machine;
use crate::output::compose;
use crate::remote::protocol::changes::InstalledPath;
use crate::remote::protocol::state::ProblemKind;

/// Returns the changes of the nodes that have any.
pub(in crate::deploy::plan) fn all(input: PlanInput<'_>, builds: &Builds) -> BTreeMap<NodeId, Change> {
    let mut changes = BTreeMap::new();
    for (node, machine) in input.survey.members() {
        let change = NodeComparison::new(input.topology, node, machine, builds).change();
        if change.installs || !change.outdated.is_empty() {
            changes.insert(node, change);
        }
    }
    changes
}

/// The things that a node runs, and those that it should run.
struct NodeComparison<'a> {
    topology: &'a Topology,
    node: NodeId,
    machine: &'a Machine,
    builds: &'a Builds,
    /// The services of the new version, by the names of their containers, processes and jobs.
    services: BTreeMap<String, &'a Service>,
    /// The installed containers and processes. The value is true for a healthy one.
    installed: BTreeMap<&'a str, bool>,
}

impl<'a> NodeComparison<'a> {
    fn new(topology: &'a Topology, node: NodeId, machine: &'a Machine, builds: &'a Builds) -> Self {
        let mut services = BTreeMap::new();
        for &instance in topology.instances_on(node) {
            services
                .insert(topology.container_name(instance).to_string(), &topology[topology[instance].service]);
        }
        let mut installed = BTreeMap::new();
        for instance in &machine.state.health.instances {
            installed.insert(instance.name.as_str(), instance.problem.is_none());
        }
        Self { topology, node, machine, builds, services, installed }
    }

    fn change(&self) -> Change {
        let Machine { state, pending, .. } = self.machine;
        let mut change = Change::without_effects(self.node);
        self.add_wanted(&mut change);
        self.add_scheduled_jobs(&mut change);
        self.add_removals(&mut change);
        change.services.sort_by(|left, right| (left.effect, &left.name).cmp(&(right.effect, &right.name)));
        change.outdated.sort_by(|left, right| left.name.cmp(&right.name));
        change.installs = !change.services.is_empty() || self.needs_installation();
        change.is_new = !state.installed;
        change.firewall = pending.firewall;
        change
    }

    /// True if the node has to be installed even if no service changes.
    fn needs_installation(&self) -> bool {
        let Machine { state, pending, .. } = self.machine;
        let moves_tag = state
            .tags
            .iter()
            .any(|tag| self.builds.on(self.node, &tag.image).is_some_and(|build| build != tag.build));
        // The installation records the new address, and the new folder of lost data.
        let has_news = self.machine.former_address().is_some() || !state.lost_data.is_empty();
        // It also records a replaced folder and the chosen build, and starts the timers.
        let repairs = state.problems.iter().any(|problem| {
            matches!(problem.kind, ProblemKind::Data | ProblemKind::Version | ProblemKind::Timer)
        });
        pending.changed
            || !state.was_healthy
            || moves_tag
            || has_news
            || repairs
            || !state.stand_ins.is_empty()
    }

    /// Adds the effects on the containers and processes of the new version.
    fn add_wanted(&self, change: &mut Change) {
        let replaced = self.replaced_containers();
        for name in &self.machine.pending.wanted {
            let is_replaced = replaced.contains(name);
            let effect = self.effect_on(name, is_replaced);
            if let Some(effect) = effect {
                change.services.push(self.service_change(name, effect));
            }
            let may_keep_running = match effect {
                None | Some(Effect::Finish | Effect::Repair) => true,
                // Compose keeps a held container whose definition has not changed.
                Some(Effect::Replace) => !is_replaced,
                Some(_) => false,
            };
            if may_keep_running && self.has_new_configuration(name) {
                change.outdated.push(self.service_change(name, Effect::Restart));
            }
        }
    }

    fn effect_on(&self, name: &String, is_replaced: bool) -> Option<Effect> {
        let Machine { state, pending, .. } = self.machine;
        let Some(&is_healthy) = self.installed.get(name.as_str()) else { return Some(Effect::Start) };
        let is_container = self.services.get(name).is_some_and(|service| service.is_container());
        // The new definition of a held container is installed already, so the files show no difference.
        let is_held = is_container && state.held.contains(name);
        if is_replaced || is_held {
            Some(Effect::Replace)
        } else if pending.restarts.contains(name) {
            Some(Effect::Restart)
        } else if !is_healthy {
            Some(Effect::Repair)
        } else if pending.reloads.contains(name) {
            Some(Effect::Reload)
        } else if pending.interrupted && is_container {
            Some(Effect::Finish)
        } else {
            None
        }
    }

    fn has_new_configuration(&self, container: &str) -> bool {
        let pending = &self.machine.pending;
        pending.outdated.iter().any(|name| name == container)
            || pending.put.iter().any(|path| path.is_configuration_of(container))
    }

    fn add_scheduled_jobs(&self, change: &mut Change) {
        for (name, service) in &self.services {
            if !service.is_job() || service.runs_once() {
                continue;
            }
            let has_new_files = self.machine.pending.put.iter().any(|path| path.belongs_to_job(name));
            if has_new_files || self.new_build(name).is_some() {
                change.services.push(self.service_change(name, Effect::Schedule));
            }
        }
    }

    fn add_removals(&self, change: &mut Change) {
        for &name in self.installed.keys() {
            if !self.machine.pending.wanted.iter().any(|wanted| wanted == name) {
                change.services.push(self.service_change(name, Effect::Remove));
            }
        }
        for job in &self.machine.state.jobs {
            if !self.services.get(&job.name).is_some_and(|service| service.is_job()) {
                change.services.push(self.service_change(&job.name, Effect::RemoveJob));
            }
        }
    }

    fn service_change(&self, name: &str, effect: Effect) -> ServiceChange {
        let mut change = ServiceChange::new(name, effect);
        change.old = self.machine.state.image_of(name).map(str::to_owned);
        if let Some(service) = self.services.get(name)
            && effect != Effect::Remove
        {
            change.new = service.image().map(str::to_owned);
        }
        if change.old.is_none() || change.old == change.new {
            change.build = self.new_build(name).map(str::to_owned);
        }
        change
    }

    /// Returns the build that a container or a job gets, if it has another one now.
    fn new_build(&self, name: &str) -> Option<&'a str> {
        let state = &self.machine.state;
        let service = self.services.get(name)?;
        let present =
            if service.is_job() { state.tagged(state.image_of(name)?)? } else { state.build_of(name)? };
        self.builds.on(self.node, service.image()?).filter(|build| *build != present)
    }

    /// Returns the containers that Compose creates again.
    fn replaced_containers(&self) -> BTreeSet<String> {
        let Machine { pending, recreated, .. } = self.machine;
        let mut replaced: BTreeSet<String> = recreated.for_definition.iter().cloned().collect();
        replaced.extend(pending.wanted.iter().filter(|name| self.new_build(name).is_some()).cloned());
        self.add_replaced_in_stacks(&mut replaced);
        // This comes last, because the owner of a network can be replaced for any of the reasons above.
        self.add_network_guests(&mut replaced);
        replaced
    }

    /// Adds the containers with a changed secret, and those whose stack stops as a whole.
    fn add_replaced_in_stacks(&self, replaced: &mut BTreeSet<String>) {
        let Machine { pending, recreated, .. } = self.machine;
        for stack in compose::stacks(self.topology, self.node) {
            let names: Vec<String> = stack.instances.iter().map(|instance| self.name_of(*instance)).collect();
            let is_changed = pending.put.contains(&InstalledPath(stack.path()))
                || names.iter().any(|name| replaced.contains(name));
            let stops_together = stack.supervised() && (is_changed || !pending.changed_secrets.is_empty());
            for name in names {
                if stops_together || recreated.for_secret.contains(&name) {
                    replaced.insert(name);
                }
            }
        }
    }

    /// Adds the containers that use the network of a replaced one.
    fn add_network_guests(&self, replaced: &mut BTreeSet<String>) {
        let topology = self.topology;
        for &instance in topology.instances_on(self.node) {
            if let ServiceNetwork::Of(service) = topology[topology[instance].service].network
                && let Some(owner) = topology.instance_on(service, self.node)
                && replaced.contains(&self.name_of(owner))
            {
                replaced.insert(self.name_of(instance));
            }
        }
    }

    fn name_of(&self, instance: InstanceId) -> String {
        self.topology.container_name(instance).to_string()
    }
}
