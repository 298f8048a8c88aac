//! The version that a rollback installs.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::io;
use std::net::Ipv4Addr;
use std::sync::Arc;

use itertools::Itertools as _;
use rancher_topology::fix::Editor;
use rancher_topology::lint::Report;
use rancher_topology::rollout::{Outline, Reason};
use rancher_topology::scalar::Days;
use rancher_topology::topology::{Service, Sources};
use rancher_topology::validate::validate_in;
use rancher_topology::{Applicability, Edit, Fix, Severity, Topology};

use super::builds;
use super::execute::Outcome;
use super::history::{DeploymentResult, History, Record, Version};
use super::request::{Options, Request, Rollback};
use super::step::move_data::DataMove;
use super::survey::{Machine, Survey, copies};
use crate::environment::{load_earlier, of_earlier};
use crate::error::{Error, ErrorKind};
use crate::exit::Exit;
use crate::template::Templates;

const FROM_GIT: &str =
    "deploy the earlier file instead, for example from: git worktree add ../earlier HEAD~1";

/// A version that the nodes have recorded, as the goal of a rollback.
pub struct Earlier {
    pub(super) version: Version,
    /// Sentences for the plan.
    pub(super) notes: Vec<String>,
    serial: u64,
    cluster: Option<String>,
    last_success: Option<u64>,
}

impl Earlier {
    /// Returns the topology of that version.
    #[must_use]
    pub(crate) fn topology(&self) -> &Topology {
        self.version.topology()
    }

    /// Returns the text of its topology file.
    #[must_use]
    pub fn text(&self) -> &str {
        &self.version.record.topology
    }

    /// Adds a note to the plan of the rollback.
    pub(crate) fn note(&mut self, text: &str) {
        self.notes.push(text.to_owned());
    }

    /// Chooses the version of the deployment with a number, or else the one before the last deployment.
    pub(super) fn choose(
        topology: &Topology,
        machines: &[Machine],
        history: &History,
        number: Option<u64>,
        sources: Option<&dyn Sources>,
        templates: &Arc<Templates>,
    ) -> Result<Self, Error> {
        // The recorded versions name the addresses of the original.
        for machine in machines {
            let Some(address) = machine.former_address() else { continue };
            let problem = format!(
                "{} was installed at {address}, so it is a copy or has a new address. \
                 A rollback would change the machine at {address}",
                machine.host.name
            );
            return Err(Error::said(Exit::No, problem).and("to use this machine: rancher-gen deploy FILE"));
        }
        let installed = machines.iter().filter(|machine| machine.state.installed);
        let record = match number {
            Some(number) => history.version_of(number),
            None => history.before(installed.map(|machine| machine.record.as_ref())),
        };
        let Some(record) = record else { return Err(no_version(history, number)) };
        let mut earlier = Self::restore(record, topology, machines, history, sources, templates)?;
        let goal = describe_goal(history, record, number);
        earlier.notes.splice(..0, [goal, "no job runs, and migrations of the data stay".to_owned()]);
        Ok(earlier)
    }

    /// Returns the version that ran before a failed deployment. Services whose data has moved stay on their new
    /// nodes.
    pub(super) fn before(failed: &Version, outcome: &Outcome) -> Result<Self, Error> {
        let Outcome { schedule, survey, history, moved, .. } = outcome;
        let refuse = |reason: &str| Err(Error::said(Exit::No, reason));
        if outcome.was_taken_over {
            return refuse("another deployment has taken the lock over");
        }
        if copies::take_part(&survey.machines) {
            return refuse("the earlier version names the original machines");
        }
        if schedule.is_final {
            return refuse("a rollback undoes neither new data nor such a change of Kubernetes");
        }
        let Some(mut record) = ran_before(&failed.topology, survey, history) else {
            return refuse("the nodes have no record of a healthy version that ran before");
        };
        if !moved.is_empty() {
            let Some(text) = with_moves(&record.topology, &failed.topology, moved) else {
                return refuse("data has moved, and the earlier file does not work with its new node");
            };
            record.topology = text;
        }
        // The nodes keep no large folder, and it is usually the same in both versions.
        let record = record.with_texts(|digest| failed.record.text(digest));
        Self::restore(&record, &failed.topology, &survey.machines, history, None, &failed.templates)
    }

    /// Returns the request of its rollback.
    pub(super) fn request(&self) -> Request {
        Request::Rollback(Rollback {
            serial: self.serial,
            cluster: self.cluster.clone(),
            last_success: self.last_success,
            notes: self.notes.clone(),
        })
    }

    /// Returns the options that apply to a rollback.
    pub(super) fn options(options: &Options) -> Options {
        let Options {
            take_lock, interrupt, skip, adopt, accept, at_once, dry_run, save_survey, force, ..
        } = options.clone();
        Options {
            take_lock,
            interrupt,
            skip,
            adopt,
            accept,
            at_once,
            dry_run,
            save_survey,
            force,
            ..Options::default()
        }
    }

    /// Renders a recorded version again.
    fn restore(
        record: &Record,
        present: &Topology,
        machines: &[Machine],
        history: &History,
        sources: Option<&dyn Sources>,
        templates: &Arc<Templates>,
    ) -> Result<Self, Error> {
        let records: Vec<&Record> = machines.iter().flat_map(Machine::records).chain([record]).collect();
        let read = |path: &str| sources.ok_or(io::ErrorKind::NotFound)?.read(path);
        let environment = present.environment.as_deref();
        let least_keep = longest_keep(present, machines);
        let mut version = Version::restore(record, &records, environment, least_keep, read, templates)?;
        allow_present_names(&mut version.topology, present, machines);

        let mut notes = Vec::new();
        if record.builds.is_empty() && version.topology.services.iter().any(Service::is_container) {
            let note = "the builds of this version were not recorded, so the rollback uses the builds that its tags have now";
            notes.push(note.to_owned());
        }
        Ok(Self {
            version,
            notes,
            serial: history.serial,
            cluster: history.cluster.clone(),
            last_success: history.last_success_of(record),
        })
    }
}

/// Returns the `keep` that the backups have now. An earlier, shorter one would delete some of them.
fn longest_keep(present: &Topology, machines: &[Machine]) -> Option<Days> {
    let installed =
        machines.iter().flat_map(|machine| &machine.state.retention).map(|retention| retention.days);
    let days = installed.chain(present.backups.as_ref().map(|backups| backups.keep.count())).max()?;
    format!("{days}d").parse().ok()
}

/// Lets an earlier topology take over the names that the cluster has now, because a rollback can undo a rename.
fn allow_present_names(earlier: &mut Topology, present: &Topology, machines: &[Machine]) {
    let newest_records = machines.iter().filter_map(|machine| machine.records().next());
    let texts: BTreeSet<&str> = newest_records.map(|record| record.topology.as_str()).collect();
    let environment = present.environment.as_deref();
    let names = texts.into_iter().filter_map(|text| Some(load_earlier(text, environment).ok()?.name.clone()));
    earlier.add_former_names(names.chain([present.name.clone()]));
}

/// Returns the note that says which version a rollback installs. `number` is the user's choice.
fn describe_goal(history: &History, goal: &Record, number: Option<u64>) -> String {
    if let Some(number) = number {
        return format!("this installs the version of deployment {number}");
    }
    let is_newest = history.versions.first().is_some_and(|newest| newest.number == goal.number);
    if !is_newest {
        return format!(
            "this installs the version before the one that runs, from deployment {}",
            goal.number
        );
    }
    let mut note = "this undoes the deployment that did not finish".to_owned();
    if history.versions.len() > 1 {
        note.push_str(". Another rollback would go back one more version");
    }
    note
}

/// Returns the error for a rollback whose version the nodes do not have, with the other ways back.
fn no_version(history: &History, number: Option<u64>) -> Error {
    let error = Error::said(Exit::No, why_no_version(history, number)).with_kind(ErrorKind::NoSuchVersion);
    if history.healthy().count() < 2 {
        return error.and("they record only versions of `deploy`").and(FROM_GIT);
    }
    let reachable = history.deployments.iter().filter(|deployment| deployment.version.is_some());
    let numbers: BTreeSet<u64> = reachable.map(|deployment| deployment.number).collect();
    let numbers: Vec<String> = numbers.iter().map(u64::to_string).collect();
    error
        .and(format!(
            "--to can reach the deployments {}, which `rancher-gen history` describes",
            numbers.join(", ")
        ))
        .and(format!("for any other, {FROM_GIT}"))
}

fn why_no_version(history: &History, number: Option<u64>) -> String {
    let Some(number) = number else {
        if history.others.is_empty() {
            return "the nodes know no earlier version that was healthy on the whole cluster".to_owned();
        }
        return "a rollback has installed the version that runs, so the next one needs a number".to_owned();
    };
    match history.deployment(number).map(|deployment| deployment.result) {
        None => format!("the nodes have no record of a deployment {number}"),
        Some(DeploymentResult::Done) => format!("the version of deployment {number} is no longer kept"),
        Some(_) => format!("deployment {number} did not become healthy on the whole cluster"),
    }
}

/// Returns the last healthy version, unless a deployment with `--skip` or the playbook has brought a newer one.
fn ran_before(topology: &Topology, survey: &Survey, history_after_failure: &History) -> Option<Record> {
    let members = survey.members().map(|(_, machine)| machine);
    let installed: Vec<&Machine> = members.filter(|machine| machine.state.installed).collect();
    let runs_everywhere = |record: &Record| installed.iter().all(|machine| machine.runs(record));

    let mut results = survey.history.deployments.iter().map(|deployment| deployment.result);
    let last_success =
        results.find(|result| matches!(result, DeploymentResult::Done | DeploymentResult::Partial))?;
    // The history lacks the version of a deployment with `--skip`. Only the nodes that got it have its record.
    if last_success == DeploymentResult::Partial {
        let mut record = installed.first()?.record.clone()?;
        if !runs_everywhere(&record) {
            return None;
        }
        record.builds = builds::running(topology, survey);
        return Some(record);
    }

    let newest = survey.history.versions.first()?;
    if !survey.history.is_unfinished && !runs_everywhere(newest) {
        return None;
    }
    // The failed deployment can have added the builds of this version.
    let with_builds = history_after_failure.healthy().find(|record| record.number == newest.number);
    Some(with_builds.unwrap_or(newest).clone())
}

/// Returns an earlier file in which the moved services are on their new nodes, if that causes no error.
fn with_moves(old_text: &str, new: &Topology, moved: &[DataMove]) -> Option<String> {
    let environment = of_earlier(old_text, new.environment.as_deref());
    let old = load_earlier(old_text, environment).ok()?;
    let mut text = old_text.to_owned();
    for (service, nodes) in placements_after_moves(&old, new, moved)? {
        text = with_placement(&text, environment, service, &nodes)?;
    }

    let report = validate_in(&text, environment, None);
    // The earlier file has run, so only an error that the move causes counts.
    let errors_before = errors_by_id(&validate_in(old_text, environment, None));
    if errors_by_id(&report).iter().any(|(id, count)| errors_before.get(id) < Some(count)) {
        return None;
    }
    // A client with the old address in its settings would lose its server.
    let interruptions = Outline::new(&old, report.topology.as_ref()?).check(false).interruptions;
    if interruptions.iter().any(|interruption| matches!(interruption.reason, Reason::ServerMoves { .. })) {
        return None;
    }
    Some(text)
}

fn errors_by_id(report: &Report) -> HashMap<&'static str, usize> {
    let errors = report.findings.iter().filter(|finding| finding.severity == Severity::Error);
    errors.map(|finding| finding.id).counts()
}

/// Returns the nodes of each moved service, with their names in the old topology. Returns `None` if that lacks
/// a service or a node of a move.
fn placements_after_moves<'a>(
    old: &'a Topology,
    new: &Topology,
    moved: &[DataMove],
) -> Option<BTreeMap<&'a str, BTreeSet<&'a str>>> {
    let mut placements: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for DataMove { folder, from, to, .. } in moved {
        let service = old.services.iter().find(|service| service.name.as_str() == folder.service)?;
        let old_nodes = service.placement.iter().map(|node| old[*node].name.as_str());
        let nodes = placements.entry(&service.name).or_insert_with(|| old_nodes.collect());
        nodes.remove(name_of_node_at(old, from.address)?);
        nodes.insert(name_of_node_at(old, new[*to].machine_address)?);
    }
    Some(placements)
}

fn name_of_node_at(topology: &Topology, address: Ipv4Addr) -> Option<&str> {
    topology.nodes.iter().find(|node| node.machine_address == address).map(|node| node.name.as_str())
}

/// Returns a topology file in which a service has this `placement`.
fn with_placement(
    text: &str,
    environment: Option<&str>,
    service: &str,
    nodes: &BTreeSet<&str>,
) -> Option<String> {
    let mut keys = Vec::new();
    if let Some(environment) = environment {
        keys.extend(["environments", environment]);
    }
    keys.extend(["services", service, "placement"]);
    let edit = Edit::Set {
        within: None,
        keys: keys.into_iter().map(str::to_owned).collect(),
        value: serde_json::to_string(nodes).ok()?,
    };
    let fix = Fix { edits: vec![edit], applicability: Applicability::Safe };
    Editor::new(text).ok()?.apply(&[&fix])
}
