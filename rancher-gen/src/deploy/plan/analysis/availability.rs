//! The check of the states between the final steps.

use std::cell::LazyCell;

use rancher_topology::Topology;
use rancher_topology::change::{DataRisk, earlier_nodes, kubernetes};
use rancher_topology::failure::{Simulation, Thing};
use rancher_topology::product::{ImageMismatch, MismatchKind};
use rancher_topology::rollout::{self, Outline, Reason};
use rancher_topology::topology::{BackupMethod, ServiceId};

use super::mesh::MeshChange;
use crate::answers::failure::words::listed;
use crate::answers::{data, interruptions};
use crate::deploy::plan::{PlanInput, Schedule};
use crate::deploy::refusal::{Consent, IN_SPITE_OF_THIS, Obstacle, Refusal};
use crate::deploy::report::Plan;
use crate::deploy::step::{StepEffect, mesh, stops_any};

/// Adds what the steps interrupt or endanger, from each topology that a node runs.
pub(in crate::deploy::plan) fn check(input: PlanInput<'_>, schedule: &mut Schedule) {
    let PlanInput { topology, survey, .. } = input;
    add_unchecked_states(input, schedule);
    let old_topologies =
        if survey.earlier.is_empty() { std::slice::from_ref(topology) } else { survey.earlier.as_slice() };
    for old in old_topologies {
        let transition = Transition::follow(input, old, schedule);
        let plan = &mut schedule.plan;
        if !survey.is_new() || survey.is_assumed {
            // The interruptions come first, because one of their texts depends on the obstacles so far.
            transition.add_interruptions(plan);
            transition.check_addresses(plan);
            transition.check_mesh(plan);
            transition.check_clusters(plan);
            transition.check_cache_passwords(plan);
            transition.check_databases(plan);
        }
        plan.outline.get_or_insert(transition.outline);
    }
    if !schedule.plan.changes_nodes() && !survey.is_assumed {
        schedule.plan.interruptions.clear();
        schedule.plan.unchecked.clear();
    }
}

/// Names the states that the model does not cover.
fn add_unchecked_states(input: PlanInput<'_>, schedule: &mut Schedule) {
    let survey = input.survey;
    if survey.is_new() {
        let has_begun = survey.machines.iter().any(|machine| machine.state.installed);
        let reason = if has_begun {
            "no deployment has been healthy so far"
        } else {
            "this is the first installation"
        };
        schedule.plan.add_unchecked(reason.to_owned());
    } else {
        for down in &survey.down {
            schedule.plan.add_unchecked(down.text.clone());
        }
        let reasons = super::replacements::forgotten_ports(input);
        schedule.plan.unchecked.extend(reasons);
        // The batches that the planner chooses keep most replicas of each service.
        if input.options.at_once > 1 || input.topology.kubernetes.is_some() {
            let reasons = simultaneous_stops(input.topology, schedule);
            schedule.plan.unchecked.extend(reasons);
        }
    }
    schedule.plan.unchecked.extend_from_slice(&survey.unchecked);
}

/// Returns a sentence for each step whose installations stop services on several nodes.
fn simultaneous_stops(topology: &Topology, schedule: &Schedule) -> Vec<String> {
    let mut sentences = Vec::new();
    for (_, step) in schedule.steps() {
        let installations = step.effects().into_iter().filter_map(StepEffect::installation);
        let stopping = installations.filter(|change| stops_any(&change.services));
        let nodes: Vec<&str> = stopping.map(|change| topology[change.node].name.as_str()).collect();
        if nodes.len() > 1 {
            sentences.push(format!("services stop on {} at the same time", listed(&nodes)));
        }
    }
    sentences
}

/// The steps as the model sees them, from one earlier topology to the new one.
struct Transition<'a> {
    input: PlanInput<'a>,
    old: &'a Topology,
    outline: rollout::Plan,
    mesh: MeshChange<'a>,
    /// The number of the step behind each position of the outline.
    step_numbers: Vec<usize>,
    /// The number of the last step that changes a node, or 0.
    last_change: usize,
    moves_data: bool,
}

impl<'a> Transition<'a> {
    fn follow(input: PlanInput<'a>, old: &'a Topology, schedule: &Schedule) -> Self {
        let mut outline = Outline::new(old, input.topology);
        let mut step_numbers = Vec::new();
        let mut opens_firewalls = false;
        for (number, step) in schedule.steps() {
            for effect in step.effects() {
                match effect {
                    StepEffect::Installs(change) => outline.install(change),
                    StepEffect::Reboots(change) => outline.reboot(change),
                    StepEffect::RunsJob { job, node } => outline.run(job, node),
                    StepEffect::Restarts { node, services } => outline.restart(node, services),
                    StepEffect::Uninstalls { host, .. } => outline.uninstall(host.address),
                    StepEffect::OpensFirewalls => opens_firewalls = true,
                    StepEffect::MovesData(copy) => outline.copy(copy.from.address, &copy.folder.path),
                    StepEffect::EvictsPods => {}
                }
            }
            step_numbers.resize(outline.position(), number);
        }
        let mut outline = outline.check(opens_firewalls);
        let mesh = MeshChange::between(old, input.topology);
        mesh.drop_explained(&mut outline.interruptions);
        outline.interruptions.retain(|interruption| {
            let is_managed =
                matches!(interruption.thing, Thing::Service(id) if schedule.managed_quorums.contains(&id));
            !is_managed || interruption.reason != Reason::VotersChange
        });
        outline.losing_voters.retain(|id| !schedule.refounded_quorums.contains(id));
        // After the loss of all members, a restore founds a new quorum.
        outline.losing_voters.retain(|id| {
            schedule.managed_quorums.contains(id)
                || !input.request.refounds(input.topology, input.options, *id)
        });
        Self {
            input,
            old,
            outline,
            mesh,
            step_numbers,
            last_change: schedule.last_change(),
            moves_data: !schedule.moves().is_empty(),
        }
    }

    fn add_interruptions(&self, plan: &mut Plan) {
        let PlanInput { topology: new, options, .. } = self.input;
        let simulation = LazyCell::new(|| Simulation::of(new));
        for interruption in &self.outline.interruptions {
            let name = simulation.thing_name(interruption.thing);
            let is_copied = self.moves_data && options.moves.contains(&name);
            // An earlier run can have copied the data.
            let has_arrived = !is_copied && !options.leave.contains(&name) && plan.obstacles.is_empty();
            let reason = if interruption.reason == Reason::DataMoves && has_arrived {
                "it moves to another node".to_owned()
            } else {
                interruptions::reason((self.old, new), &self.outline, &simulation, interruption, is_copied)
            };
            plan.interrupt(&name, self.period(interruption), reason);
        }
        for reason in &self.outline.unchecked {
            plan.add_unchecked(reason.to_string());
        }
    }

    /// Describes the steps of an interruption.
    fn period(&self, interruption: &rollout::Interruption) -> Option<String> {
        if self.last_change == 0 {
            return None;
        }
        let (first_position, last_position) = interruption.steps?;
        let first = self.step_at(first_position);
        let last = self.step_at(last_position);
        Some(match interruption.reason {
            Reason::DataMoves | Reason::NoTarget { since_apply: true, .. } => format!("until {last}"),
            Reason::StaleMembers { restarts: false, .. } => format!("from {first}"),
            _ if first == last => first.to_string(),
            _ => format!("{first} to {last}"),
        })
    }

    fn step_at(&self, position: usize) -> usize {
        self.step_numbers.get(position).copied().unwrap_or(self.last_change)
    }

    /// The model takes a node with the same name for the same one, and does not follow its clients to the new address.
    fn check_addresses(&self, plan: &mut Plan) {
        let PlanInput { topology: new, survey, .. } = self.input;
        let mut names = Vec::new();
        for (new_node, old_node) in earlier_nodes(self.old, new) {
            if new[new_node].machine_address != self.old[old_node].machine_address {
                names.push(new[new_node].name.as_str());
            }
        }
        if names.is_empty() {
            return;
        }
        let consequence = if survey.is_assumed {
            "These steps assume that each address is another machine. \
             If `deploy` finds the same one there, it keeps its data, and nothing is copied"
        } else {
            "Clients and firewalls have the old one until their own step"
        };
        plan.add_unchecked(format!("the address of {} changes. {consequence}", listed(&names)));
    }

    fn check_mesh(&self, plan: &mut Plan) {
        // A new tunnel disturbs nothing before the first installation, unlike the change of a running one.
        let first_change = match plan.tasks.iter().find(|task| task.action == mesh::ACTION) {
            Some(task) if self.old.wireguard.is_some() => task.step.min(self.step_at(0)),
            _ => self.step_at(0),
        };
        for client in &self.mesh.cut_clients {
            let reason =
                "its connections to other nodes can fail until both ends have the change of the mesh";
            plan.interrupt(
                client,
                Some(format!("{first_change} to {}", self.last_change)),
                reason.to_owned(),
            );
        }
        for name in self.mesh.broken_quorums() {
            let reason = format!(
                "The change of the mesh gives the voters of {name} other addresses than they have stored, so it can lose its quorum permanently.\n\
                 Make a backup, and restore it with this file on empty servers. Or stop its clients, and change the addresses with its own tools."
            );
            self.refuse_interruption(name, Obstacle::new(Refusal::Voters, reason), plan);
        }
    }

    fn check_clusters(&self, plan: &mut Plan) {
        let PlanInput { topology: new, request, .. } = self.input;
        for text in kubernetes::notes(self.old, new) {
            plan.add_unchecked(text);
        }
        if request.kubernetes_snapshot().is_none() {
            for reason in kubernetes::stops(self.old, new) {
                self.refuse_interruption(
                    "kubernetes",
                    Obstacle::new(Refusal::KubernetesChange, reason),
                    plan,
                );
            }
        }
        for service in &self.outline.losing_voters {
            let name = new[*service].name.as_str();
            if self.mesh.broken_quorums().contains(&name) {
                continue;
            }
            let reason = format!(
                "{name} would lose several voters at once, and can lose its quorum permanently.\n\
                 Change one member per deployment."
            );
            self.refuse_interruption(name, Obstacle::new(Refusal::Voters, reason), plan);
        }
    }

    /// Adds the obstacle, unless the service may be interrupted.
    fn refuse_interruption(&self, service: &str, obstacle: Obstacle, plan: &mut Plan) {
        let PlanInput { topology, request, options, .. } = self.input;
        if !request.interruptible_services(options, topology).iter().any(|name| name == service) {
            plan.refuse(obstacle.unless(IN_SPITE_OF_THIS, Consent::Interrupt(vec![service.to_owned()])));
        } else if options.interrupt.iter().any(|name| name == service)
            && !plan.warnings.contains(&obstacle.reason)
        {
            // The user can have added the option for a short outage.
            plan.warnings.push(obstacle.reason);
        }
    }

    fn check_cache_passwords(&self, plan: &mut Plan) {
        if !self.input.request.is_rollback() {
            return;
        }
        for cache in &self.input.topology.databases {
            let mut old_caches = self.old.databases.iter();
            if old_caches
                .any(|old_cache| old_cache.name == cache.name && old_cache.password != cache.password)
            {
                let reason = format!(
                    "the earlier version has another `password` of {}, and a rollback does not change the cache\n\
                     Apply and deploy the earlier file",
                    cache.name
                );
                plan.refuse(Obstacle::new(Refusal::CachePassword, reason));
            }
        }
    }

    fn check_databases(&self, plan: &mut Plan) {
        let PlanInput { topology: new, options, .. } = self.input;
        let changes = &self.outline.data;
        for (change, description) in changes.iter().zip(data::all(self.old, new, changes)) {
            let name = new[change.service].name.to_string();
            let message = description.message;
            if let Some(mismatch) = &change.mismatch {
                self.check_image(change.service, mismatch, message, plan);
                continue;
            }
            match change.risk {
                // The server would start on an empty anonymous volume, as after a rollback to a version without `volumes`.
                DataRisk::OtherFolder { target: None } if !options.leave.contains(&name) => {
                    let obstacle = Obstacle::new(Refusal::DataElsewhere, message);
                    plan.refuse(obstacle.unless("To start it empty", Consent::Leave(name)));
                }
                // The folders that the nodes report decide about these.
                DataRisk::OtherNode { .. } | DataRisk::OtherFolder { .. } if change.folder.is_some() => {}
                // A node reports an anonymous volume only for a service without any folder, and no data inside a container.
                DataRisk::OtherFolder { target: Some(_) } if !options.leave.contains(&name) => {
                    let obstacle = Obstacle::new(Refusal::DataElsewhere, message);
                    plan.refuse(obstacle.unless("When the data is copied", Consent::Leave(name)));
                }
                DataRisk::OtherHostName if !options.leave.contains(&name) => {
                    let obstacle = Obstacle::new(Refusal::DataFormat, message);
                    plan.refuse(obstacle.unless("When the data is ready", Consent::Leave(name)));
                }
                _ => plan.add_unchecked(message),
            }
        }
    }

    /// Refuses an image that does not fit the data of a service, or notes its risk.
    fn check_image(
        &self,
        service: ServiceId,
        mismatch: &ImageMismatch,
        mut message: String,
        plan: &mut Plan,
    ) {
        if self.is_restored_from_dump(service) {
            return;
        }
        let PlanInput { topology: new, request, options, .. } = self.input;
        let Some(image) = new[service].image() else { return };
        let name = new[service].name.to_string();
        if request.is_rollback() && mismatch.kind.stops_rollback() {
            let danger = match mismatch.kind {
                MismatchKind::SortOrder => "which has another sort order than the current indexes",
                _ => "and a rollback starts no older database on newer files",
            };
            let reason = format!(
                "{name} would go back to {image}, {danger}.\n\
                 Use the earlier file, and restore a backup. After --upgrade, this brings the old files back: \
                 rancher-gen restore FILE {name} --undo"
            );
            plan.refuse(Obstacle::new(Refusal::DataFormat, reason));
        } else if !mismatch.kind.stops_deployment() || options.leave.contains(&name) {
            plan.add_unchecked(message);
        } else if mismatch.loads_dump && self.can_upgrade(service) {
            // `--upgrade` replaces the advice to make a dump by hand.
            let reason = match mismatch.kind {
                MismatchKind::Unreadable => {
                    format!("{name} cannot start with {image} on the data of its current version.")
                }
                MismatchKind::SortOrder => format!(
                    "{name} would miss rows with {image}, which has another sort order than its indexes."
                ),
                _ => format!("{message}."),
            };
            let obstacle = Obstacle::new(Refusal::DataFormat, reason).unless(
                "To stop its clients, convert the data and keep the old files",
                Consent::Upgrade(name.clone()),
            );
            plan.refuse(obstacle.unless("If you have converted it yourself", Consent::Leave(name)));
        } else {
            if mismatch.loads_dump
                && mismatch.kind != MismatchKind::SystemTables
                && new.backup_of(service).is_none()
            {
                message.push_str("\nFor one container of the same product, deploy `backup` with the old image first. Then --upgrade does all that");
            }
            let obstacle = Obstacle::new(Refusal::DataFormat, message);
            plan.refuse(obstacle.unless("When the data is ready", Consent::Leave(name)));
        }
    }

    /// True if both versions of a service make and load the same kind of dump.
    fn can_upgrade(&self, service: ServiceId) -> bool {
        let new = self.input.topology;
        let Some(backup) = new.backup_of(service) else { return false };
        let mut old_backups = self.old.all_backups().iter();
        matches!(backup.method, BackupMethod::Dump(_))
            && old_backups
                .any(|old| self.old[old.service].name == new[service].name && old.method == backup.method)
    }

    fn is_restored_from_dump(&self, service: ServiceId) -> bool {
        let backups = self.input.request.restored_backups(self.input.topology);
        backups
            .iter()
            .any(|backup| backup.service == service && matches!(backup.method, BackupMethod::Dump(_)))
    }
}
