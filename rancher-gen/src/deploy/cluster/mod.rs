//! The operations on a running cluster. Each one that changes it becomes a `Request` for a `Session`.

mod operations;

use std::sync::Arc;

use rancher_topology::Topology;
use rancher_topology::topology::Sources;

use super::balancers::Balancers;
use super::execute::{Confirm, NodesKind, Outcome, Session, aws, open_firewalls};
use super::history::{Deployment, Version};
use super::locks::holder;
use super::progress::Progress;
use super::refusal::{Consent, Refusal};
use super::report::{End, Event, Listener, Plan, Report};
use super::request::{Maintenance, Operation, Options, Request, Restore, Source};
use super::rollback::Earlier;
use super::secrets::Secrets;
use super::simulation::SimulatedNodes;
use super::stored_secrets;
use super::survey::{Machine, identify, newest_history};
use crate::error::{Error, ErrorKind};
use crate::exit::Exit;
use crate::remote::protocol::reports::ReadRecords;
use crate::remote::{Access, Announced, Bundle, Connection, Host, Installer, Nodes, SystemsManager, on_all};
use crate::template::Templates;
pub use operations::JobOutput;

/// The connection to the nodes of a topology.
pub struct Cluster<'t> {
    topology: &'t Topology,
    transport: Transport,
    progress: Progress,
    listener: Arc<Listener>,
}

enum Transport {
    Real { access: Access, connection: Box<dyn Connection> },
    Simulated(SimulatedNodes),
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
        Ok(Self::new(topology, Transport::Real { access, connection }, listener))
    }

    /// Like [`Cluster::open`], for tests. It contacts no machine, and builds no image.
    pub fn simulated(
        topology: &'t Topology,
        nodes: &SimulatedNodes,
        listener: impl Fn(Event<'_>) + Send + Sync + 'static,
    ) -> Self {
        Self::new(topology, Transport::Simulated(nodes.clone()), Arc::new(listener))
    }

    fn new(topology: &'t Topology, transport: Transport, listener: Arc<Listener>) -> Self {
        Self { topology, transport, progress: Progress::new(Arc::clone(&listener)), listener }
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
        self.install(version, secrets, &Request::deployment(options), options, &confirm)
    }

    /// Like [`Cluster::deploy`], and replaces the data of some services on the way.
    ///
    /// # Errors
    /// As for [`Cluster::deploy`].
    pub fn restore(
        &self,
        version: &Version,
        secrets: &Secrets,
        restore: Restore,
        options: &Options,
        confirm: impl Fn(&Plan) -> Result<bool, Error>,
    ) -> Result<Report, Error> {
        self.install(version, secrets, &Request::Restore(restore), options, &confirm)
    }

    /// Like [`Cluster::deploy`], with further work on Kubernetes.
    ///
    /// # Errors
    /// As for [`Cluster::deploy`].
    pub fn operate_kubernetes(
        &self,
        version: &Version,
        secrets: &Secrets,
        operation: Operation,
        options: &Options,
        confirm: impl Fn(&Plan) -> Result<bool, Error>,
    ) -> Result<Report, Error> {
        self.install(version, secrets, &Request::Kubernetes { operation }, options, &confirm)
    }

    pub(crate) fn install(
        &self,
        version: &Version,
        secrets: &Secrets,
        request: &Request,
        options: &Options,
        confirm: &Confirm<'_>,
    ) -> Result<Report, Error> {
        request.check(&version.topology, options)?;
        secrets.check_builds(&version.topology, &options.folder)?;
        if let Some(Source::File(path)) = request.source() {
            std::fs::File::open(path).map_err(|error| Error::io(path.display(), &error))?;
        }
        self.check_applied(version, options)?;
        let with_moved_jobs = version.without_nodes(&options.skip)?;
        let version = with_moved_jobs.as_ref().unwrap_or(version);
        let (mut report, outcome) = self.run(version, secrets, request, options, confirm)?;

        // If only the certificates or the bucket have failed, the version is healthy, and stays.
        let has_failed = report.result == End::Failed && !report.lacks_certificates && !report.lacks_record;
        let is_harmless = || {
            matches!(request, Request::Deploy)
                && report.can_roll_back
                && outcome.is_harmless_to_undo(&version.topology, &report.plan.tasks)
                && Earlier::before(version, &outcome).is_ok()
        };
        let goes_back = options.rollback_on_failure || !options.no_rollback && is_harmless();
        if goes_back && has_failed && outcome.has_changed_nodes(&report.plan.tasks) {
            report.can_roll_back = false;
            if let Err(error) = self.undo(version, secrets, &outcome, options, &mut report) {
                report.errors.push(format!("Nothing was rolled back: {error}"));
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
        let machines = self.ask_for_records()?;
        Earlier::choose(self.topology, &machines, &newest_history(&machines), number, sources, templates)
    }

    /// Installs an earlier version. It keeps the data and the secrets, except for the passwords of databases and backups
    /// that an unfinished deployment has changed.
    ///
    /// # Errors
    /// As for [`Cluster::deploy`].
    pub fn roll_back(
        &self,
        earlier: &Earlier,
        options: &Options,
        confirm: impl Fn(&Plan) -> Result<bool, Error>,
    ) -> Result<Report, Error> {
        self.roll_back_with(earlier, &Secrets::default(), options, &confirm)
    }

    fn roll_back_with(
        &self,
        earlier: &Earlier,
        secrets: &Secrets,
        options: &Options,
        confirm: &Confirm<'_>,
    ) -> Result<Report, Error> {
        let options = Earlier::options(options);
        let mut request = earlier.request();
        request.check(&earlier.version.topology, &options)?;
        // A rollback is urgent, so it does not wait for Terraform.
        if self.check_applied(&earlier.version, &Options::default()).is_err()
            && let Request::Rollback(rollback) = &mut request
        {
            rollback.notes.push("Terraform has applied another version, so a replaced node may not come up with this one. Render and apply the earlier file soon".to_owned());
        }
        Ok(self.run(&earlier.version, secrets, &request, &options, confirm)?.0)
    }

    /// Reboots nodes, restarts a service or removes the cluster. `version` has to run, unless a rollback has replaced it.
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
        let request = Request::from_maintenance(work);
        request.check(&version.topology, options)?;
        work.check(&version.topology)?;
        let (report, _) = self.run(version, &Secrets::default(), &request, options, &confirm)?;

        let has = |report: &Report, refusal| {
            report.plan.obstacles.iter().any(|obstacle| obstacle.refusal == refusal)
        };
        let is_undeployed = has(&report, Refusal::Undeployed);
        // A reboot or a promotion can be urgent, so it does not wait for the first deployment after an upgrade.
        if (is_undeployed || has(&report, Refusal::NodeFailed))
            && let Ok(Some(running)) = version.as_deployed_by_0_1()
        {
            let (second, _) = self.run(&running, &Secrets::default(), &request, options, &confirm)?;
            if !has(&second, Refusal::Undeployed) {
                return Ok(second);
            }
        }
        // A deployment without the same nodes has left their jobs on others.
        if is_undeployed
            && report.plan.last_rollback.is_none()
            && let Some(running) = version.without_nodes(&options.skip)?
        {
            return Ok(self.run(&running, &Secrets::default(), &request, options, &confirm)?.0);
        }

        // After a rollback, the file still has the release that failed.
        let Some(number) = report.plan.last_rollback.filter(|_| is_undeployed) else { return Ok(report) };
        let Ok(Earlier { version: running, .. }) = self.earlier(Some(number), None, &version.templates)
        else {
            return Ok(report);
        };
        if running.record.is_same(&version.record) {
            return Ok(report);
        }
        work.check(&running.topology)?;
        self.progress.notice(
            "note: this keeps the version that the rollback has installed, which differs from the file",
        );
        Ok(self.run(&running, &Secrets::default(), &request, options, &confirm)?.0)
    }

    /// Returns the recorded deployments, the newest first.
    ///
    /// # Errors
    /// Fails if no node of this cluster answers.
    pub fn history(&self) -> Result<Vec<Deployment>, Error> {
        Ok(newest_history(&self.ask_for_records()?).deployments)
    }

    /// Fails if Terraform has to apply the version first.
    pub(crate) fn check_applied(&self, version: &Version, options: &Options) -> Result<(), Error> {
        match self.systems_manager().and_then(|manager| aws::unapplied(manager, version, &options.skip)) {
            Some(reason) => Err(Error::said(Exit::No, format!("{reason}, and no node was changed"))
                .with_kind(ErrorKind::NotApplied)),
            None => Ok(()),
        }
    }

    pub(crate) fn open_firewalls(&self, version: &Version, options: &Options) -> Result<usize, Error> {
        let Some(connection) = self.connection() else { return Ok(0) };
        open_firewalls::open(connection, version, options, &|text| self.progress.notice(text))
    }

    /// Returns the seconds after which the locks of an interrupted deployment expire.
    pub(crate) fn lease(&self) -> u64 {
        self.connection().map_or(0, Connection::lease)
    }

    /// Returns `None` for simulated nodes.
    pub(crate) fn connection(&self) -> Option<&dyn Connection> {
        match &self.transport {
            Transport::Real { connection, .. } => Some(connection.as_ref()),
            Transport::Simulated(_) => None,
        }
    }

    fn systems_manager(&self) -> Option<&SystemsManager> {
        self.connection()?.systems_manager()
    }

    /// Lets some work ask the nodes without a lock. Its waits become events.
    fn with_nodes<R>(&self, work: impl FnOnce(&dyn Nodes) -> R) -> R {
        match &self.transport {
            Transport::Real { connection, .. } => {
                let installer = Installer::new(connection.as_ref(), None, Vec::new());
                work(&Announced::new(&installer, &|text| self.progress.notice(text)))
            }
            Transport::Simulated(simulation) => work(simulation.nodes()),
        }
    }

    /// One answer is enough, because the loss of a node can be the reason for a rollback.
    fn ask_for_records(&self) -> Result<Vec<Machine>, Error> {
        let answers = self.with_nodes(|nodes| {
            on_all(&Host::all(self.topology, &[]), |host| {
                (host.clone(), nodes.ask(host, &ReadRecords { bundle: Bundle::bare(host) }))
            })
        });
        let (machines, other_clusters) = identify(self.topology, answers);
        let problems =
            machines.iter().filter_map(|machine| Some(machine.problem.as_ref()?.of(&machine.host.name)));
        let problems: Vec<String> = problems.collect();
        if problems.len() == machines.len() {
            let error = Error::said(Exit::No, "no node answers").with_kind(ErrorKind::NoNodeAnswers);
            return Err(problems.into_iter().fold(error, Error::and));
        }
        let has_own_node =
            machines.iter().any(|machine| machine.mismatch.is_none() && machine.state.installed);
        if !other_clusters.is_empty() && !has_own_node {
            let error = Error::said(Exit::No, format!("no node runs the cluster {}", self.topology.name))
                .with_kind(ErrorKind::AnotherCluster);
            return Err(other_clusters.iter().flat_map(|text| text.lines()).fold(error, Error::and));
        }
        Ok(machines)
    }

    /// Rolls a failed deployment back without a question, and adds the result to its report.
    fn undo(
        &self,
        failed: &Version,
        secrets: &Secrets,
        outcome: &Outcome,
        options: &Options,
        report: &mut Report,
    ) -> Result<(), Error> {
        let earlier = Earlier::before(failed, outcome)?;
        (self.listener)(Event::RollingBack(report));
        // The saved survey has to stay that of the deployment.
        let mut options =
            Options { adopt: Vec::new(), save_survey: None, take_lock: false, ..options.clone() };
        options.skip.retain(|name| earlier.version.topology.node_named(name).is_some());
        // The user has changed these in their databases, so the clients that the deployment has not reached need them too.
        let secrets = secrets.only(&stored_secrets::changed_by_hand(&failed.topology));
        let mut rollback = self.roll_back_with(&earlier, &secrets, &options, &|_| Ok(true))?;

        // The failure can have been the loss of a node. The other nodes go back without it.
        if let Some(silent_nodes) = nodes_to_skip(&rollback.plan) {
            options.skip.extend(silent_nodes.iter().cloned());
            report.not_restored = silent_nodes;
            rollback = self.roll_back_with(&earlier, &secrets, &options, &|_| Ok(true))?;
        }
        report.rollback = Some(Box::new(rollback));
        Ok(())
    }

    fn run(
        &self,
        version: &Version,
        secrets: &Secrets,
        request: &Request,
        options: &Options,
        confirm: &Confirm<'_>,
    ) -> Result<(Report, Outcome), Error> {
        let progress = &self.progress;
        let (access, connection) = match &self.transport {
            Transport::Real { access, connection } => (access, connection.as_ref()),
            Transport::Simulated(simulation) => {
                let nodes = simulation.nodes();
                let balancers = &Balancers::default();
                let session = Session {
                    nodes,
                    balancers,
                    version,
                    secrets,
                    request,
                    options,
                    progress,
                    kind: NodesKind::Simulated,
                };
                let outcome = session.run(confirm)?;
                return Ok((session.report(&outcome), outcome));
            }
        };
        let holder = if options.dry_run { None } else { Some(holder::own()) };
        let nodes =
            &Installer::new(connection, holder, request.installer_options(options, &version.topology));
        let notice = |text: &str| progress.notice(text);
        // This waits for new nodes, so it comes before the question to the load balancers.
        let bucket = match connection.systems_manager() {
            Some(manager) => Some(aws::Recorded::new(nodes, manager, version, options, &notice)?),
            None => None,
        };
        let balancers = &aws::balancers(access, connection, &version.topology);
        let session = Session {
            nodes,
            balancers,
            version,
            secrets,
            request,
            options,
            progress,
            kind: if access.is_trial { NodesKind::Trial } else { NodesKind::Real },
        };
        if let Some(bucket) = &bucket {
            return run_with_bucket(&Session { nodes: bucket, ..session }, bucket, confirm);
        }
        let outcome = session.run(confirm)?;
        Ok((session.report(&outcome), outcome))
    }
}

/// Runs a session on nodes that install themselves. The bucket has the release that a replaced node boots.
fn run_with_bucket(
    session: &Session<'_>,
    bucket: &aws::Recorded<'_>,
    confirm: &Confirm<'_>,
) -> Result<(Report, Outcome), Error> {
    let outcome = session.run(&|plan| {
        let starts = confirm(plan)?;
        if starts {
            bucket.begin(session.request)?;
        }
        Ok(starts)
    })?;
    let mut report = session.report(&outcome);
    // Only a healthy version becomes the release.
    if outcome.result == Some(Ok(()))
        && session.request.installs_version()
        && let Err(reason) = bucket.complete(&outcome.history.builds, &session.options.skip)
    {
        report.result = End::Failed;
        report.lacks_record = true;
        report.errors.push(reason);
    }
    Ok((report, outcome))
}

/// Returns the nodes that a refused plan advises to leave out.
fn nodes_to_skip(plan: &Plan) -> Option<Vec<String>> {
    for obstacle in &plan.obstacles {
        if let Some(Consent::Skip(nodes)) = &obstacle.option {
            return Some(nodes.clone());
        }
    }
    None
}
