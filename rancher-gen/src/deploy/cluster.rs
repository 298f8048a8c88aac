//! The operations on a running cluster.

use std::collections::BTreeMap;
use std::sync::Arc;

use rancher_topology::Topology;
use rancher_topology::topology::Sources;

use super::event::{Event, Listener};
use super::history::Deployment;
use super::machine::{Machine, history};
use super::maintenance::Maintenance;
use super::options::{Consent, Options};
use super::plan::Plan;
use super::progress::Progress;
use super::report::{End, Report};
use super::rollback::Earlier;
use super::secrets::Secrets;
use super::session::{Confirm, Outcome, Session};
use super::tasks::State;
use super::version::Version;
use super::{aws, firewalls, holder, identity};
use crate::error::Error;
use crate::exit::Exit;
use crate::remote::{Access, Announced, Answer, Connection, Installer, Nodes, statuses};
use crate::template::Templates;

/// The connection to the nodes of a topology.
pub struct Cluster<'t> {
    topology: &'t Topology,
    access: Access,
    connection: Box<dyn Connection>,
    progress: Progress,
    listener: Arc<Listener>,
}

impl<'t> Cluster<'t> {
    /// Prepares the connection. The first operation contacts the nodes, and `listener` gets its events.
    ///
    /// # Errors
    /// Fails if `access` does not fit the topology, or if Terraform does not name the nodes on AWS.
    pub fn open(
        topology: &'t Topology,
        access: Access,
        listener: impl Fn(Event<'_>) + Send + Sync + 'static,
    ) -> Result<Self, Error> {
        let listener: Arc<Listener> = Arc::new(listener);
        let notices = Progress::new(Arc::clone(&listener));
        let connection = access.open(topology, Arc::new(move |text| notices.notice(text)))?;
        Ok(Self { topology, access, connection, progress: Progress::new(Arc::clone(&listener)), listener })
    }

    /// Brings a version to the nodes. A plan without obstacles runs if `confirm` returns true; the nodes are locked meanwhile.
    ///
    /// # Errors
    /// Fails if no plan can be made, or with the error of `confirm`. A refusal or a failed step is in the report.
    pub fn deploy(
        &self,
        version: &Version,
        secrets: &Secrets,
        options: &Options,
        confirm: impl Fn(&Plan) -> Result<bool, Error>,
    ) -> Result<Report, Error> {
        options.check(&version.topology)?;
        secrets.check_builds(&version.topology, &options.folder)?;
        self.check_applied(version, options)?;
        let (mut report, outcome) = self.run(version, secrets, options, &[], &confirm)?;
        let has_changed =
            report.plan.tasks.iter().any(|task| task.action != "pull" && task.state != State::Planned);
        if options.rollback_on_failure
            && report.result == End::Failed
            && has_changed
            && !report.lacks_certificates
            && !report.lacks_record
        {
            report.can_roll_back = false;
            let undone = Earlier::before(version, &outcome).and_then(|earlier| {
                (self.listener)(Event::RollingBack(&report));
                self.undo(&earlier, options.clone(), &mut report.not_restored)
            });
            match undone {
                Ok(rollback) => report.rollback = Some(Box::new(rollback)),
                Err(error) => report.errors.push(format!("Nothing was rolled back: {error}")),
            }
        }
        Ok(report)
    }

    /// Finds the version of the deployment with a `number`, or else the one before the last deployment.
    /// `sources` serves for `source` files that no node has any more.
    ///
    /// # Errors
    /// Fails if no node answers, or if the nodes do not have that version.
    pub fn earlier(
        &self,
        number: Option<u64>,
        sources: Option<&dyn Sources>,
        templates: &Arc<Templates>,
    ) -> Result<Earlier, Error> {
        let machines = self.ask()?;
        Earlier::choose(self.topology, &machines, &history(&machines), number, sources, templates)
    }

    /// Installs an earlier version. It runs no job, and keeps the data and the secrets.
    ///
    /// # Errors
    /// As for [`Cluster::deploy`].
    pub fn roll_back(
        &self,
        earlier: &Earlier,
        options: &Options,
        confirm: impl Fn(&Plan) -> Result<bool, Error>,
    ) -> Result<Report, Error> {
        let (options, mut notes) = (earlier.options(options), earlier.notes.clone());
        options.check(&earlier.version.topology)?;
        if self.check_applied(&earlier.version, &Options::default()).is_err() {
            notes.push("Terraform has applied another version, so a replaced node may not come up with this one. Render and apply the earlier file soon".to_owned());
        }
        Ok(self.run(&earlier.version, &Secrets::default(), &options, &notes, &confirm)?.0)
    }

    /// Reboots nodes, restarts a service or removes the cluster. `version` is the one that runs.
    ///
    /// # Errors
    /// As for [`Cluster::deploy`].
    pub fn maintain(
        &self,
        version: &Version,
        work: &Maintenance,
        options: &Options,
        confirm: impl Fn(&Plan) -> Result<bool, Error>,
    ) -> Result<Report, Error> {
        options.check(&version.topology)?;
        work.check(&version.topology)?;
        let options = Options { maintenance: Some(work.clone()), operation: None, ..options.clone() };
        Ok(self.run(version, &Secrets::default(), &options, &[], &confirm)?.0)
    }

    /// Returns the recorded deployments, the newest first.
    ///
    /// # Errors
    /// Fails if no node of this cluster answers.
    pub fn history(&self) -> Result<Vec<Deployment>, Error> {
        Ok(history(&self.ask()?).deployments)
    }

    /// Fails if Terraform has to apply the version first.
    #[doc(hidden)]
    pub fn check_applied(&self, version: &Version, options: &Options) -> Result<(), Error> {
        let reason = self
            .connection
            .systems_manager()
            .and_then(|manager| aws::unapplied(manager, version, &options.skip));
        reason
            .map_or(Ok(()), |reason| Err(Error::said(Exit::No, format!("{reason}, and no node was changed"))))
    }

    #[doc(hidden)]
    pub fn open_firewalls(&self, version: &Version, options: &Options) -> Result<usize, Error> {
        firewalls::open(&*self.connection, version, options, &|text| self.progress.notice(text))
    }

    /// Returns the seconds after which the locks of an interrupted deployment expire.
    #[doc(hidden)]
    pub fn lease(&self) -> u64 {
        self.connection.lease()
    }

    /// Rolls back without a question. The failure can have been the loss of a node, which is added to `silent`.
    fn undo(
        &self,
        earlier: &Earlier,
        mut options: Options,
        silent: &mut Vec<String>,
    ) -> Result<Report, Error> {
        options.adopt.clear();
        options.skip.retain(|name| earlier.version.topology.node_named(name).is_some());
        let report = self.roll_back(earlier, &options, |_| Ok(true))?;
        let mut consents = report.plan.obstacles.iter().filter_map(|one| one.option.clone());
        let Some(Consent::Skip(names)) = consents.find(|one| matches!(one, Consent::Skip(_))) else {
            return Ok(report);
        };
        silent.clone_from(&names);
        options.skip.extend(names);
        self.roll_back(earlier, &options, |_| Ok(true))
    }

    /// Asks the nodes for their records. One answer is enough, because the loss of a node can be the reason.
    fn ask(&self) -> Result<Vec<Machine>, Error> {
        let installer = Installer::new(&*self.connection, None, Vec::new());
        let answers =
            statuses(&Announced::new(&installer, &|text| self.progress.notice(text)), self.topology);
        let (machines, others) = identify(self.topology, answers);
        let problems: Vec<String> =
            machines.iter().filter_map(|one| Some(one.problem.as_ref()?.of(&one.host.name))).collect();
        if problems.len() == machines.len() {
            return Err(problems.into_iter().fold(Error::said(Exit::No, "no node answers"), Error::and));
        }
        if !others.is_empty() && machines.iter().all(|one| one.mismatch.is_some() || !one.reply.installed) {
            let error = Error::said(Exit::No, format!("no node runs the cluster {}", self.topology.name));
            return Err(others.iter().flat_map(|text| text.lines()).fold(error, Error::and));
        }
        Ok(machines)
    }

    fn run(
        &self,
        version: &Version,
        secrets: &Secrets,
        options: &Options,
        notes: &[String],
        confirm: &Confirm<'_>,
    ) -> Result<(Report, Outcome), Error> {
        let Self { connection, progress, .. } = self;
        let nodes =
            Installer::new(&**connection, (!options.dry_run).then(holder::own), options.for_installer());
        let notice = |text: &str| progress.notice(text);
        let recorded = connection
            .systems_manager()
            .map(|manager| aws::Recorded::new(&nodes, manager, version, options, &notice))
            .transpose()?;
        let nodes = recorded.as_ref().map_or(&nodes as &dyn Nodes, |own| own);
        let balancers = &aws::balancers(&self.access, &**connection, &version.topology);
        let session = Session { nodes, balancers, version, secrets, options, progress };
        let outcome = session.run(notes, &|plan| {
            let starts = confirm(plan)?;
            recorded.iter().filter(|_| starts).try_for_each(|own| own.begin(options))?;
            Ok(starts)
        })?;
        let healthy =
            recorded.as_ref().filter(|_| outcome.result == Some(Ok(())) && options.maintenance.is_none());
        let stored = healthy.map(|own| own.complete(&outcome.history.builds, &options.skip));
        let mut report = session.report(&outcome);
        if let Some(Err(reason)) = stored {
            report.result = End::Failed;
            report.lacks_record = true;
            report.errors.push(reason);
        }
        Ok((report, outcome))
    }
}

/// Returns the machines behind some answers, and a text for each other cluster among them.
fn identify(topology: &Topology, answers: Vec<Answer>) -> (Vec<Machine>, Vec<String>) {
    let mut machines: Vec<Machine> = topology
        .node_ids()
        .zip(answers)
        .map(|(node, (host, answer))| Machine::new(host, Some(node), answer))
        .collect();
    identity::compare_with_file(topology, None, &mut machines);
    identity::compare_ids(&mut machines, None);
    let others =
        identity::obstacles(&machines, &Options::default()).into_iter().map(|one| one.reason).collect();
    (machines, others)
}

/// Returns the last deployment that some nodes know, and a text for each other cluster among them.
#[must_use]
pub fn last_deployment(topology: &Topology, answers: Vec<Answer>) -> (Option<Deployment>, Vec<String>) {
    let (machines, others) = identify(topology, answers);
    (history(&machines).deployments.into_iter().next(), others)
}

/// Returns the Git commit of each build from source that some nodes have recorded, by the id of the build.
#[must_use]
pub fn build_commits(topology: &Topology, answers: Vec<Answer>) -> BTreeMap<String, String> {
    let mut commits = BTreeMap::new();
    for build in history(&identify(topology, answers).0).all_builds() {
        if let Some(commit) = &build.commit {
            commits.entry(build.id.clone()).or_insert_with(|| commit.clone());
        }
    }
    commits
}
