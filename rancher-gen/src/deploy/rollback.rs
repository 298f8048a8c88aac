//! The version that a rollback installs.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;

use rancher_topology::collections::CollectBTree as _;
use rancher_topology::fix::Editor;
use rancher_topology::rollout::{Interruption, Reason, planning::Outline};
use rancher_topology::topology::{Service, Sources};
use rancher_topology::validate::validate_in;
use rancher_topology::{Applicability, Edit, Fix, Severity, Topology};

use super::builds;
use super::history::{DeploymentResult, History};
use super::machine::Machine;
use super::options::Options;
use super::session::Outcome;
use super::steps::Move;
use super::survey::Survey;
use super::version::{Record, Version};
use crate::environment::{load_earlier, of_earlier};
use crate::error::Error;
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
}

impl Earlier {
    /// Chooses the version of the deployment with a number, or else the one before the last deployment.
    pub(super) fn choose(
        topology: &Topology,
        machines: &[Machine],
        history: &History,
        number: Option<u64>,
        sources: Option<&dyn Sources>,
        templates: &Arc<Templates>,
    ) -> Result<Self, Error> {
        let running = machines.iter().filter(|one| one.reply.installed).map(|one| one.record.as_ref());
        let Some(record) =
            number.map_or_else(|| history.before(running), |number| history.version_of(number))
        else {
            return Err(no_version(history, number));
        };
        let goal = match &history.versions[..] {
            [newest, older @ ..] if number.is_none() && newest.number == record.number => {
                let more =
                    if older.is_empty() { "" } else { ". Another rollback would go back one more version" };
                format!("this undoes the deployment that did not finish{more}")
            }
            _ if number.is_none() => format!(
                "this installs the version before the one that runs, from deployment {}",
                record.number
            ),
            _ => format!("this installs the version of deployment {}", number.unwrap_or(record.number)),
        };
        let mut earlier = Self::restore(record, topology, machines, history, sources, templates)?;
        earlier.notes.splice(..0, [goal, "no job runs, and migrations of the data stay".to_owned()]);
        Ok(earlier)
    }

    /// Returns the version that ran before a failed deployment. Services whose data has moved stay on their new nodes.
    pub(super) fn before(
        failed: &Version,
        Outcome { plan, survey, history, moved, .. }: &Outcome,
    ) -> Result<Self, Error> {
        let refusal = |reason: &str| Error::said(Exit::No, reason);
        if plan.is_final {
            return Err(refusal("this change of Kubernetes cannot be undone"));
        }
        let mut record = ran_before(&failed.topology, survey, history)
            .ok_or_else(|| refusal("the nodes have no record of a healthy version that ran before"))?;
        if !moved.is_empty() {
            record.topology = with_moves(&record.topology, &failed.topology, moved).ok_or_else(|| {
                refusal("data has moved, and the earlier file does not work with its new node")
            })?;
        }
        Self::restore(&record, &failed.topology, &survey.machines, history, None, &failed.templates)
    }

    fn restore(
        record: &Record,
        present: &Topology,
        machines: &[Machine],
        history: &History,
        sources: Option<&dyn Sources>,
        templates: &Arc<Templates>,
    ) -> Result<Self, Error> {
        let records: Vec<&Record> = machines.iter().flat_map(Machine::records).collect();
        let read = |path: &str| sources.ok_or(io::ErrorKind::NotFound)?.read(path);
        let environment = present.environment.as_deref();
        let mut version = Version::restore(record, &records, environment, read, templates)?;
        // The rollback can undo a rename.
        let texts: BTreeSet<&str> =
            machines.iter().filter_map(|one| Some(one.records().next()?.topology.as_str())).collect_btree();
        let names = texts.into_iter().filter_map(|text| Some(load_earlier(text, environment).ok()?.name));
        version.topology.renamed_from.extend(names.chain([present.name.clone()]));
        let is_unknown =
            record.builds.is_empty() && version.topology.services.iter().any(Service::is_container);
        let notes = is_unknown.then(|| {
            "the builds of this version were not recorded, so its tags count as they are now".to_owned()
        });
        Ok(Self {
            version,
            notes: Vec::from_iter(notes),
            serial: history.serial,
            cluster: history.cluster.clone(),
        })
    }

    /// Returns the text of its topology file.
    #[must_use]
    pub fn text(&self) -> &str {
        &self.version.record.topology
    }

    /// Adds a note to the plan of the rollback.
    #[doc(hidden)]
    pub fn note(&mut self, text: &str) {
        self.notes.push(text.to_owned());
    }

    /// Returns the options that apply to its rollback.
    pub(super) fn options(&self, options: &Options) -> Options {
        let Options { interrupt, skip, adopt, accept, dry_run, force, .. } = options.clone();
        let (rollback_from, cluster) = (Some(self.serial), self.cluster.clone());
        Options {
            interrupt,
            skip,
            adopt,
            accept,
            dry_run,
            force,
            rollback_from,
            cluster,
            ..Options::default()
        }
    }
}

/// Returns the last healthy version, unless a deployment with `--skip` or the playbook has brought a newer one.
/// `history` is the one after the failure, which can have more builds.
fn ran_before(topology: &Topology, survey: &Survey, history: &History) -> Option<Record> {
    let installed = || survey.members().map(|(_, one)| one).filter(|one| one.reply.installed);
    let all_run =
        |record: &&Record| installed().all(|one| one.record.as_ref().is_some_and(|own| own.is_same(record)));
    let mut results = survey.history.deployments.iter().map(|one| one.result);
    if results.find(|one| matches!(one, DeploymentResult::Done | DeploymentResult::Partial))?
        == DeploymentResult::Partial
    {
        let mut record = installed().next()?.record.as_ref().filter(all_run)?.clone();
        record.builds = builds::running(topology, survey);
        return Some(record);
    }
    let newest =
        survey.history.versions.first().filter(|one| survey.history.is_unfinished || all_run(one))?;
    Some(history.healthy().find(|one| one.number == newest.number).unwrap_or(newest).clone())
}

fn no_version(history: &History, number: Option<u64>) -> Error {
    let problem = match (number, history.deployments.iter().find(|one| Some(one.number) == number)) {
        (None, _) if history.others.is_empty() => {
            "the nodes know no earlier version that was healthy on the whole cluster".to_owned()
        }
        (None, _) => {
            "a rollback has installed the version that runs, so the next one needs a number".to_owned()
        }
        (Some(number), None) => format!("the nodes have no record of a deployment {number}"),
        (_, Some(one)) if one.result == DeploymentResult::Done => {
            format!("the version of deployment {} is no longer kept", one.number)
        }
        (_, Some(one)) => format!("deployment {} did not become healthy on the whole cluster", one.number),
    };
    let numbers: BTreeSet<u64> =
        history.deployments.iter().filter(|one| one.version.is_some()).map(|one| one.number).collect_btree();
    let error = Error::said(Exit::No, problem);
    if history.healthy().count() < 2 {
        return error.and("they record only versions of `deploy`").and(FROM_GIT);
    }
    let numbers: Vec<String> = numbers.iter().map(u64::to_string).collect();
    error
        .and(format!(
            "--to can reach the deployments {}, which `rancher-gen history` describes",
            numbers.join(", ")
        ))
        .and(format!("for any other, {FROM_GIT}"))
}

/// Returns an earlier file in which the moved services are on their new nodes, if that has no errors.
fn with_moves(text: &str, new: &Topology, moved: &[Move]) -> Option<String> {
    let environment = of_earlier(text, new.environment.as_deref());
    let old = load_earlier(text, environment).ok()?;
    let mut placements: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for Move { folder, from, to } in moved {
        let service = old.services.iter().find(|own| own.name.as_str() == folder.service)?;
        let nodes = placements
            .entry(&service.name)
            .or_insert_with(|| service.placement.iter().map(|node| old[*node].name.as_str()).collect());
        let name =
            |address| old.nodes.iter().find(|node| node.address == address).map(|node| node.name.as_str());
        nodes.remove(name(from.address)?);
        nodes.insert(name(new[*to].address)?);
    }
    let mut text = text.to_owned();
    for (service, nodes) in placements {
        let keys = environment.into_iter().flat_map(|name| ["environments", name]).chain([
            "services",
            service,
            "placement",
        ]);
        let edit = Edit::Set {
            within: None,
            keys: keys.map(str::to_owned).collect(),
            value: serde_json::to_string(&nodes).ok()?,
        };
        text = Editor::new(&text)
            .ok()?
            .apply(&[&Fix { edits: vec![edit], applicability: Applicability::Safe }])?;
    }
    let changed = validate_in(&text, environment, None);
    // A client with the old address in its settings would lose its server.
    let is_stale = |one: &Interruption| matches!(one.reason, Reason::ServerMoves { .. });
    let works = changed.worst() != Some(Severity::Error)
        && !Outline::new(&old, changed.topology.as_ref()?).check(false).interruptions.iter().any(is_stale);
    works.then_some(text)
}
