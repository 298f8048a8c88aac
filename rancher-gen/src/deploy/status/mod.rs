//! The version and the health of each service on each node. It changes nothing, and takes no lock.

mod advice;
mod databases;
mod instance;
mod reported;

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::Topology;
use rancher_topology::topology::NodeId;
use schemars::JsonSchema;
use serde::Serialize;

use super::history::{Deployment, History};
use super::locks::holder;
use super::refusal::Advice;
use super::report::Certificate;
use super::survey::members::current_members;
use super::survey::{Machine, differences, identify, newest_history, unfinished};
use crate::remote::protocol::kubernetes::split_cluster;
use crate::remote::protocol::state::{NodeState, ProblemKind};
use crate::remote::{Nodes, on_all, statuses};

use super::visits::{self, SiteStatus};
pub use databases::RecoverySpan;
pub use instance::{Absence, InstanceStatus, JobResult, UnreportedInstance};
use reported::{NodeReport, expected_names};

/// The state of a cluster, as its nodes report it.
#[derive(Debug, Clone, Default, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub struct Status {
    /// The containers, host processes and jobs, sorted by name.
    pub services: Vec<InstanceStatus>,
    /// The services that the file places on nodes that do not answer, or have nothing installed.
    pub unreported: Vec<UnreportedInstance>,
    /// The answer of each proxy for each site. One that fails is also among the `problems`.
    pub sites: Vec<SiteStatus>,
    /// The certificates that the proxies order.
    pub certificates: Vec<Certificate>,
    /// The times to which each database with an archive can return.
    pub recovery_spans: Vec<RecoverySpan>,
    /// The nodes that do not answer or have nothing installed, and other problems that belong to no row,
    /// such as a firewall, data or a version that is not the deployed one.
    pub problems: Vec<String>,
    /// Disks that fill, low memory, certificates that expire, past events such as a kill by the kernel,
    /// and nodes that a reporter of alerts cannot reach.
    pub warnings: Vec<String>,
    /// The commands for a cluster that is not healthy, or whose last deployment has not finished.
    /// The next command comes first, and never discards anything.
    pub advice: Vec<Advice>,
    /// The holders of the locks of running deployments.
    pub deployments: BTreeSet<String>,
    /// The newest entry of the history.
    pub last_deployment: Option<Deployment>,
    /// Secrets and builds that differ between nodes, and tags that have moved. They are drift for `--audit`.
    pub differences: Vec<String>,
    /// The nodes that answer, and have something installed.
    #[serde(skip)]
    pub(crate) installed_nodes: Vec<NodeId>,
}

impl Status {
    /// True if there is no problem, all certificates are valid and all services are healthy.
    /// Warnings and differences do not count.
    #[must_use]
    pub fn is_healthy(&self) -> bool {
        self.problems.is_empty()
            && self.certificates.iter().all(Certificate::is_valid)
            && self.services.iter().all(|instance| instance.problem.is_none())
    }

    /// Adds the facts that only a comparison of the nodes shows.
    fn compare_nodes(&mut self, topology: &Topology, machines: &[Machine]) {
        // A machine that has failed can have a part of its state.
        let answering = machines.iter().filter(|machine| machine.problem.is_none());
        let states: Vec<(&str, &NodeState)> =
            answering.map(|machine| (machine.host.name.as_str(), &machine.state)).collect();
        self.differences.extend(differences::secrets(topology, &states));
        self.differences.extend(differences::builds(&states));
        let members = states.iter().map(|(name, state)| (*name, &state.kubernetes));
        self.problems.extend(split_cluster(members));
    }

    /// Gives the rows their roles.
    fn add_roles(&mut self, topology: &Topology, machines: &[Machine]) {
        let reported = machines.iter().flat_map(|machine| &machine.state.members);
        let services: BTreeSet<&str> = reported.map(|member| member.service.as_str()).collect();
        for member in services.iter().flat_map(|service| current_members(machines, service)) {
            let Some(node) = topology.nodes.iter().find(|node| member.is_at(node.address)) else { continue };
            for instance in &mut self.services {
                if instance.name == member.service && instance.node == node.name.as_str() {
                    (instance.role, instance.lag_bytes) = (Some(member.role), member.lag());
                }
            }
        }
    }

    /// Returns the advice for the databases without a leader. There, nothing has checked the synchronous replica.
    fn add_databases(&mut self, topology: &Topology, machines: &[Machine]) -> Vec<Advice> {
        let mut advice = Vec::new();
        for cluster in &topology.database_clusters {
            self.recovery_spans.extend(databases::spans(topology, cluster, machines));
            let is_installed = machines
                .iter()
                .any(|machine| machine.state.health.names().any(|name| name == cluster.name.as_str()));
            if is_installed && current_members(machines, &cluster.name).is_empty() {
                let standstill = databases::standstill(topology, cluster, machines);
                self.problems.push(standstill.problem);
                advice.extend(standstill.advice);
            }
        }
        advice
    }

    /// Adds the nodes that the last deployment has skipped. A node without a history was installed in another way.
    fn find_skipped_nodes(&mut self, machines: &[Machine], history: &History) {
        // A running deployment may not have recorded its start on all nodes yet.
        let Some(last) = self.last_deployment.as_ref().filter(|_| self.deployments.is_empty()) else {
            return;
        };
        let purpose = "To bring it up to date".to_owned();
        let advice = Advice { purpose, ..unfinished::installation(history) };
        for machine in machines {
            if machine.history.deployments.first().is_some_and(|newest| newest.number < last.number) {
                self.problems.push(format!(
                    "{} has missed deployment {}. It can serve an earlier version than the other nodes. {advice}",
                    machine.host.name, last.number
                ));
            }
        }
    }

    fn visit_sites(&mut self, nodes: &dyn Nodes, topology: &Topology, machines: &[Machine]) {
        let visit =
            |node: &NodeId| visits::of_installed_sites(nodes, topology, *node, &machines[node.position()]);
        for answers in on_all(&self.installed_nodes, visit) {
            match answers {
                Ok(answers) => self.sites.extend(answers),
                Err(reason) => self.warnings.push(format!("the sites of a proxy are unchecked: {reason}")),
            }
        }
        self.sites.sort_by(|site, next| site.url.cmp(&next.url));
        for SiteStatus { url, node, problem, .. } in &self.sites {
            if let Some(problem) = problem {
                self.problems.push(format!("{node}: {url} {problem} through its proxy"));
            }
        }
    }

    fn add_unreported(&mut self, topology: &Topology, node: NodeId, state: Absence) {
        for name in expected_names(topology, node) {
            self.unreported.push(UnreportedInstance { name, node: topology[node].name.to_string(), state });
        }
    }

    fn add_installed(&mut self, report: &NodeReport<'_>) {
        let NodeReport { topology, node, state, .. } = *report;
        self.services.extend(report.instances());
        self.add_problems(topology[node].name.as_str(), state);
        self.certificates.extend(Certificate::all_on(topology, node, &state.domains));
        if let Some(lock) = &state.lock
            && !holder::has_ended(&lock.holder)
        {
            self.deployments.insert(lock.holder.clone());
        }
        self.installed_nodes.push(node);
    }

    fn add_problems(&mut self, node: &str, state: &NodeState) {
        for problem in &state.problems {
            let text = format!("{node}: {}", problem.text);
            match problem.kind {
                // `services` and `certificates` have these.
                ProblemKind::Service | ProblemKind::Job | ProblemKind::Update | ProblemKind::Domain => {}
                ProblemKind::Disk
                | ProblemKind::Certificate
                | ProblemKind::Maintenance
                | ProblemKind::Neighbour
                | ProblemKind::Failover
                | ProblemKind::Gap
                | ProblemKind::Copy
                | ProblemKind::Memory
                | ProblemKind::Vanished
                | ProblemKind::DatabaseCopy
                | ProblemKind::Undeclared
                | ProblemKind::Upkeep
                | ProblemKind::Restart
                | ProblemKind::Record => self.warnings.push(text),
                ProblemKind::Docker
                | ProblemKind::Data
                | ProblemKind::Mount
                | ProblemKind::Version
                | ProblemKind::Timer
                | ProblemKind::Backup
                | ProblemKind::Archive
                | ProblemKind::Machine
                | ProblemKind::Other => self.problems.push(text),
            }
        }
    }
}

/// Asks all nodes. A machine of another cluster is a problem: its history is ignored, and its health is shown.
pub(super) fn ask(nodes: &dyn Nodes, topology: &Topology) -> Status {
    let (mut machines, foreign_clusters) = identify(topology, statuses(nodes, topology));
    let history = newest_history(&machines);
    advice::update_skipped_nodes(&mut machines, &history);
    let commits = commits_by_build(&history);
    let last_deployment = history.deployments.first().cloned();
    let was_restore = last_deployment.as_ref().is_some_and(|last| !last.restores.is_empty());
    let mut status = Status { problems: foreign_clusters, last_deployment, ..Status::default() };
    status.compare_nodes(topology, &machines);
    // A silent node and a database without a leader come first, because they cause the other problems.
    status
        .problems
        .extend(machines.iter().filter_map(|machine| Some(machine.problem.as_ref()?.of(&machine.host.name))));
    let for_databases = status.add_databases(topology, &machines);
    for (node, machine) in topology.node_ids().zip(&machines) {
        if machine.problem.is_some() {
            status.add_unreported(topology, node, Absence::Unknown);
        } else if machine.state.installed {
            status.add_installed(&NodeReport {
                topology,
                node,
                state: &machine.state,
                commits: &commits,
                was_restore,
            });
        } else {
            status.problems.push(format!("{}: nothing is installed", machine.host.name));
            status.add_unreported(topology, node, Absence::Missing);
        }
    }
    status.add_roles(topology, &machines);
    status.find_skipped_nodes(&machines, &history);
    status.visit_sites(nodes, topology, &machines);
    status.services.sort_by(|instance, next| instance.name.cmp(&next.name));
    status.advice = advice::all(topology, &status, &machines, &history, for_databases);
    status
}

/// Returns the Git commit of each recorded build from source, by the id of the build. The newest record wins.
fn commits_by_build(history: &History) -> BTreeMap<String, String> {
    let mut commits = BTreeMap::new();
    for build in history.all_builds() {
        if let Some(commit) = &build.commit {
            commits.entry(build.id.clone()).or_insert_with(|| commit.clone());
        }
    }
    commits
}
