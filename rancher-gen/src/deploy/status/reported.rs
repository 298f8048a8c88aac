//! Finds the status of each instance in the answer of its node.

use std::collections::BTreeMap;

use rancher_topology::Topology;
use rancher_topology::topology::{NodeId, Process, Service, StartedBy};

use super::instance::{InstanceStatus, JobResult};
use crate::deploy::survey::kubernetes::release;
use crate::remote::protocol::state::{NodeState, ProblemKind};

/// The answer of a node that has something installed.
pub(super) struct NodeReport<'a> {
    pub(super) topology: &'a Topology,
    pub(super) node: NodeId,
    pub(super) state: &'a NodeState,
    /// The Git commit of each build from source, by the id of the build.
    pub(super) commits: &'a BTreeMap<String, String>,
    /// True if the last command was a restore or an upgrade.
    pub(super) was_restore: bool,
}

impl NodeReport<'_> {
    /// Returns the instances that the node has, and those that it lacks.
    pub(super) fn instances(&self) -> Vec<InstanceStatus> {
        let mut instances = Vec::new();
        for health in &self.state.health.instances {
            instances.push(self.instance(&health.name, health.problem.clone()));
        }
        for job in &self.state.jobs {
            instances.push(self.instance(&job.name, self.reported_reason(ProblemKind::Job, &job.name)));
        }
        for name in &self.state.held {
            instances.retain(|instance| instance.name != *name);
            instances.push(self.instance(name, Some(self.problem_of_held())));
        }
        for name in &self.state.stand_ins {
            instances.retain(|instance| instance.name != *name);
            instances.push(self.instance(name, Some(self.problem_with_stand_in(name))));
        }
        for name in expected_names(self.topology, self.node) {
            if !instances.iter().any(|instance| instance.name == name) {
                instances.push(self.instance(&name, Some("it is in the file, and not installed".to_owned())));
            }
        }
        instances
    }

    fn instance(&self, name: &str, problem: Option<String>) -> InstanceStatus {
        let state = self.state;
        let build = self.build_from_source(name);
        let job = state.jobs.iter().find(|job| job.name == name);
        let crashes = state.crashes.iter().find(|crashes| crashes.name == name);
        let certificate = state.certificates.iter().find(|certificate| certificate.name == name);
        let backups = state
            .backup_ages
            .iter()
            .find(|backups| backups.service == self.topology.service_name_of(Some(self.node), name));
        let started = match state.containers.iter().find(|container| container.name == name) {
            Some(container) => Some(container.started.clone()),
            None => job.and_then(|job| job.started.clone()),
        };
        InstanceStatus {
            name: name.to_owned(),
            node: self.topology[self.node].name.to_string(),
            role: None,
            lag_bytes: None,
            image: state.image_of(name).map(str::to_owned),
            build: build.and_then(|id| id.get(..12)).map(str::to_owned),
            commit: build.and_then(|id| self.commits.get(id)).cloned(),
            image_in_file: self.other_image_in_file(name),
            started,
            problem,
            restarts: crashes.map(|crashes| crashes.restarts),
            certificate_expires: certificate.map(|certificate| certificate.day.clone()),
            backups: backups.map(|backups| backups.ages),
            last_run: job.map(JobResult::of),
            exit_code: job.and_then(|job| job.exit_code),
        }
    }

    /// Returns the service of an instance, if the file places it on this node.
    fn service_in_file(&self, name: &str) -> Option<&Service> {
        let topology = self.topology;
        let service = topology.service_of_container(Some(self.node), name)?;
        topology.instance_on(service, self.node)?;
        Some(&topology[service])
    }

    /// Returns the id of an instance's build, if the file builds its image from source.
    fn build_from_source(&self, name: &str) -> Option<&str> {
        let service = self.service_in_file(name).filter(|service| service.build().is_some())?;
        self.state.build_of(name).or_else(|| self.state.tagged(service.image()?))
    }

    fn other_image_in_file(&self, name: &str) -> Option<String> {
        let running = self.state.image_of(name)?;
        let service = self.service_in_file(name)?;
        // The only host processes with a version are those of Kubernetes.
        let wanted = match service.image() {
            Some(image) => image.to_owned(),
            None => release(self.topology)?,
        };
        if wanted == running { None } else { Some(wanted) }
    }

    fn reported_reason(&self, kind: ProblemKind, name: &str) -> Option<String> {
        let mut problems = self.state.problems.iter();
        let problem = problems.find(|problem| problem.kind == kind && problem.name == name)?;
        // The text is also that of an alert, so it starts with its subject, such as `job NAME: `.
        let (_, reason) = problem.text.split_once(": ")?;
        Some(reason.to_owned())
    }

    fn problem_of_held(&self) -> String {
        if self.was_restore {
            return "an unfinished restore or upgrade has stopped it".to_owned();
        }
        let awaited =
            if self.topology.services.iter().any(Service::runs_once) { "a job" } else { "its turn" };
        format!("it waits for {awaited} in an unfinished deployment")
    }

    fn problem_with_stand_in(&self, container: &str) -> String {
        let unfinished = match self.reported_reason(ProblemKind::Update, container) {
            Some(role) => format!("its update has not finished, and {role}"),
            None => "its update has not finished".to_owned(),
        };
        match self.state.health.unhealthy().find(|(name, _)| *name == container) {
            Some((_, reason)) => format!("{reason}; {unfinished}"),
            None => unfinished,
        }
    }
}

/// Returns the names that a node has to report in any mode.
pub(super) fn expected_names(topology: &Topology, node: NodeId) -> Vec<String> {
    let mut names = Vec::new();
    for instance in topology.instances_on(node) {
        let service = &topology[topology[*instance].service];
        let is_installed = service.process().is_none_or(Process::is_installed);
        if service.started_by == StartedBy::Person && is_installed {
            names.push(topology.container_name(*instance).to_string());
        }
    }
    names
}
