//! The analysis that all commands share that install a version.

use std::collections::BTreeMap;

use rancher_topology::topology::{NodeId, ServiceId};

use super::data::Data;
use super::kubernetes::KubernetesCluster;
use super::members::Members;
use super::order::{self, Order};
use super::restore::Restoration;
use super::{
    availability, backups, changes, indexes, jobs, notes, preflight, promises, replacements, single_jobs,
    versions,
};
use crate::deploy::builds::Builds;
use crate::deploy::plan::{PlanInput, Schedule};
use crate::deploy::step::Change;
use crate::deploy::step::stand_in::EarlyStarts;

/// The changes that bring a version to the nodes. The phases turn them into steps.
pub(in crate::deploy::plan) struct Rollout<'a> {
    pub(in crate::deploy::plan) input: PlanInput<'a>,
    pub(in crate::deploy::plan) kubernetes: Option<KubernetesCluster<'a>>,
    pub(in crate::deploy::plan) data: Data,
    pub(in crate::deploy::plan) members: Members,
    pub(in crate::deploy::plan) restoration: Restoration<'a>,
    /// The changes of all nodes, also of those that only restart containers.
    pub(in crate::deploy::plan) order: Order,
    /// The changes that need an installation, in their order.
    pub(in crate::deploy::plan) installations: Vec<Change>,
    pub(in crate::deploy::plan) due_jobs: BTreeMap<ServiceId, Vec<NodeId>>,
    /// The stand-ins that the steps so far have started before the turns of their nodes.
    pub(in crate::deploy::plan) early_starts: EarlyStarts,
    /// The place of these two pieces of work depends on the installations, so several phases offer one.
    pub(in crate::deploy::plan) has_deleted_stale_nodes: bool,
    pub(in crate::deploy::plan) has_removed_former_members: bool,
}

impl<'a> Rollout<'a> {
    /// Adds the obstacles to the plan. Returns `None` if the answers of the nodes allow no steps at all.
    pub(in crate::deploy::plan) fn analyse(input: PlanInput<'a>, schedule: &mut Schedule) -> Option<Self> {
        let PlanInput { topology, record, request, options, survey } = input;
        let kubernetes = KubernetesCluster::of(input);
        schedule.plan.obstacles = preflight::for_new_version(input, kubernetes.as_ref());
        // A plan without the nodes shows its steps anyway, because its reader reviews an edit.
        if !schedule.plan.obstacles.is_empty() && !survey.is_assumed {
            return None;
        }

        // A new build or an emptied database makes a job run again, so these two come before the jobs.
        let (builds, obstacles) = Builds::choose(topology, record, survey, request, options);
        let data = Data::of(input);
        schedule.plan.obstacles.extend(obstacles);
        schedule.plan.obstacles.extend(data.obstacles.iter().cloned());
        schedule.reruns = jobs::reruns(input, &builds.changed, &data.emptied);
        schedule.builds = builds;
        let mut due_jobs = jobs::due(topology, survey, &schedule.reruns);
        single_jobs::hand_over(input, &mut due_jobs, schedule);
        single_jobs::check_schedules(input, &mut schedule.plan);
        schedule.plan.obstacles.extend(backups::unfinished(input));
        backups::shorter_keep(input, &mut schedule.plan);
        promises::check(input, &mut schedule.plan);
        versions::check(input, &mut schedule.plan);
        indexes::check(input, &data.moves, &mut schedule.plan);
        let members = Members::of(input, &mut schedule.plan);
        schedule.managed_quorums.clone_from(&members.managed);
        schedule.refounded_quorums.clone_from(&members.refounded);
        let restoration = Restoration::choose(input, &mut schedule.plan);

        // The order depends on the services that stop, so the changes are complete before it.
        let mut changes = changes::all(input, &schedule.builds);
        let dividing_jobs = jobs::between_installations(input, &due_jobs, &changes, &data.moves);
        for change in changes.values_mut() {
            replacements::choose(input, &dividing_jobs, change);
        }
        for change in changes.values() {
            let services = [&change.services[..], &change.outdated].concat();
            promises::check_unsaved_data(input, change.node, &services, &mut schedule.plan);
        }
        if let Some(cluster) = &kubernetes {
            cluster.complete_changes(&mut changes);
        }
        members.complete_changes(&mut changes);
        restoration.complete_changes(&mut changes);

        let order = order::order(input, changes, &mut schedule.plan);
        let mut installations: Vec<Change> =
            order.changes.iter().filter(|change| change.installs).cloned().collect();
        if let Some(cluster) = &kubernetes {
            cluster.order_members(&mut installations);
        }
        schedule.plan.obstacles.extend(jobs::obstacles(input, &installations));

        Some(Self {
            input,
            kubernetes,
            data,
            members,
            restoration,
            order,
            installations,
            due_jobs,
            early_starts: EarlyStarts::new(),
            has_deleted_stale_nodes: false,
            has_removed_former_members: false,
        })
    }

    /// True if the installation of a node drains it in Kubernetes.
    pub(in crate::deploy::plan) fn drains(&self, node: NodeId) -> bool {
        self.installations.iter().any(|change| change.node == node && change.kubernetes.drained_by.is_some())
    }

    /// Adds the interruptions, the last obstacles, notes and warnings. They follow from the final steps, so this comes after all phases.
    pub(in crate::deploy::plan) fn describe(self, schedule: &mut Schedule) {
        availability::check(self.input, schedule);
        backups::explain_interrupted_undo(self.input, &mut schedule.plan);
        self.restoration.describe(schedule);
        self.order.describe(schedule);
        self.data.describe(self.input, schedule);
        if let Some(cluster) = &self.kubernetes {
            cluster.describe(schedule);
        }
        if let Some(obstacle) = super::sites::moved_port(self.input) {
            schedule.plan.refuse(obstacle);
        }
        notes::add(self.input, schedule);
    }
}
