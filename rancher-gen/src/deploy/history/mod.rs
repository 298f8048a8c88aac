//! The record of a cluster's deployments and healthy versions, of which each node has a copy.

pub(super) mod origin;
mod stored;
mod terms;
mod version;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::net::Ipv4Addr;

use rancher_topology::Topology;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub(super) use terms::{Handover, Terms};
pub use version::Version;
pub(super) use version::{Build, DIRTY, Record, is_too_large_to_keep, short};
pub(crate) use version::{build_name, split_image};

/// The number of healthy versions that stay, with their images: the present one and five earlier ones.
const MOST_VERSIONS: usize = 6;

/// The number of deployments that stay, beside those that installed the kept versions.
const MOST_DEPLOYMENTS: usize = 50;

/// The address of a node, a service and its folder.
pub(super) type Place = (Ipv4Addr, String, String);

/// The JSON in a node's record `history`. [`History::read`] opens all its formats.
///
/// `versions` has at most two entries, so that a repeated `rollback` stops.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct History {
    /// It grows with each change, so a node that missed a deployment cannot outvote the others.
    pub(super) serial: u64,
    /// The healthy versions between which a rollback without a number chooses: at most two, the newest first.
    pub(super) versions: Vec<Record>,
    /// True if a deployment has started since, and has not reached all nodes.
    pub(super) is_unfinished: bool,
    /// The other versions that were healthy on the whole cluster, the newest first.
    pub(super) others: Vec<Record>,
    /// The newest one comes first.
    pub(super) deployments: Vec<Deployment>,
    /// The random id of the cluster.
    pub(super) cluster: Option<String>,
    /// The id of the machine for which this copy was written.
    pub(super) machine: Option<String>,
    /// The number of the last deployment that the cluster completed without that machine.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) joined_after: Option<u64>,
    /// The builds of the last deployment, also if it has not finished.
    pub(super) builds: Vec<Build>,
    /// The folders in the cluster's record whose services have not started yet, so that they have no data to lose.
    pub(super) unfilled: BTreeSet<Place>,
    /// The owners of the backups, by the name of the service.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) backup_terms: BTreeMap<String, Terms>,
    /// The options that finish the last deployment, so that a colleague gets the whole command.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) last_options: Vec<String>,
    /// The file of the last deployment, if that was `restore --from-file`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) last_dump: Option<String>,
    /// The data that the last deployment has chosen for each restored service, as the nodes record it.
    /// The node that has this record can be the one that is lost.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) last_choices: BTreeMap<String, String>,
    /// The jobs with `scale: 1` and without a schedule, by their names.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) single_jobs: BTreeMap<String, SingleJob>,
}

/// The state of a job that can change its node. A node knows only its own runs.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct SingleJob {
    /// The name of the node that the last deployment has given it.
    pub(super) node: String,
    pub(super) is_on_spare_node: bool,
    pub(super) version: String,
    pub(super) has_succeeded: bool,
}

/// A deployment or a rollback whose steps have started. `Display` prints one line about it.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub struct Deployment {
    /// Its number, from 1.
    pub number: u64,
    /// The user and the machine that ran it. An entry can lack this and the time.
    pub who: Option<String>,
    /// Its start in UTC, such as `2026-03-01T09:30:00Z`.
    pub time: Option<String>,
    /// The Git commit of the topology file, followed by `-dirty` if the work tree had other contents.
    pub commit: Option<String>,
    /// The image of each service.
    pub images: BTreeMap<String, String>,
    /// The start of the id of each image's build.
    pub builds: BTreeMap<String, String>,
    /// The Git commit of each image that was built from source, followed by `-dirty` if its files differed from it.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub build_commits: BTreeMap<String, String>,
    /// True for a rollback.
    pub is_rollback: bool,
    /// For a restore, its services.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub restores: Vec<String>,
    /// True if a site of its version has `maintenance`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_in_maintenance: bool,
    /// The way in which it ended.
    pub result: DeploymentResult,
    /// The number of the deployment that first installed its version. It is set while a rollback can reach that version.
    pub version: Option<u64>,
}

/// The recorded end of a deployment.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum DeploymentResult {
    /// All nodes were healthy.
    Done,
    /// Some nodes were skipped, and the others were healthy.
    Partial,
    /// A step failed.
    Failed,
    /// It is running, or was interrupted.
    #[default]
    Unfinished,
}

impl fmt::Display for DeploymentResult {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Done => "done",
            Self::Partial => "partial",
            Self::Failed => "failed",
            Self::Unfinished => "unfinished",
        })
    }
}

impl Deployment {
    pub(super) fn of(topology: &Topology) -> Self {
        let listeners = topology.load_balancers.iter().flat_map(|balancer| &balancer.listeners);
        Self {
            is_in_maintenance: listeners
                .flat_map(|listener| &listener.rules)
                .any(|rule| rule.settings.is_in_maintenance),
            images: topology
                .services
                .iter()
                .filter_map(|service| Some((service.name.to_string(), service.image()?.to_owned())))
                .collect(),
            ..Self::default()
        }
    }

    #[must_use]
    pub(crate) fn short_commit(&self) -> Option<String> {
        let commit = self.commit.as_deref()?;
        Some(short(commit).to_owned() + commit.find('-').map_or("", |at| &commit[at..]))
    }
}

impl fmt::Display for Deployment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({}{})", self.number, if self.is_rollback { "a rollback, " } else { "" }, self.result)?;
        let parts = [("by", &self.who), ("at", &self.time), ("from commit", &self.short_commit())];
        for (word, part) in parts {
            if let Some(part) = part {
                write!(f, " {word} {part}")?;
            }
        }
        Ok(())
    }
}

impl History {
    /// Leaves no version for a rollback.
    pub(super) fn forget_versions(&mut self) {
        self.versions.clear();
        self.others.clear();
        for deployment in &mut self.deployments {
            deployment.version = None;
        }
    }

    /// Makes this the history of copies that become a new cluster.
    pub(super) fn leave_cluster(&mut self) {
        self.cluster = None;
        for terms in self.backup_terms.values_mut() {
            terms.forget_those_without_cluster();
        }
    }

    pub(super) fn deployment(&self, number: u64) -> Option<&Deployment> {
        self.deployments.iter().find(|deployment| deployment.number == number)
    }

    /// Returns the number for `rollback --to` that installs the wanted version again, if the cluster is rolled back.
    /// The file then has the release that failed, and a rollback without a number can go back further.
    pub(super) fn rolled_back_to(&self) -> Option<u64> {
        // A restore keeps the images and the builds.
        for deployment in self.deployments.iter().filter(|deployment| deployment.restores.is_empty()) {
            match (deployment.is_rollback, deployment.result) {
                (true, DeploymentResult::Done) => return Some(deployment.number),
                // The first version is its goal, or else the last one that was healthy on all nodes.
                (true, _) => return Some(self.versions.first()?.number),
                (false, DeploymentResult::Done | DeploymentResult::Partial) => return None,
                (false, DeploymentResult::Failed | DeploymentResult::Unfinished) => {}
            }
        }
        None
    }

    /// Describes the last deployment in one line, for the scripts on a node. They have no parser for JSON.
    pub(super) fn summary(&self) -> String {
        let Some(last) = self.deployments.first() else { return String::new() };
        let mut words = vec![format!("number={}", last.number), format!("result={}", last.result)];
        words.extend(last.version.map(|number| format!("version={number}")));
        words.extend(self.rolled_back_to().map(|number| format!("rollback-to={number}")));
        words.join(" ")
    }

    /// Returns all kept versions that were healthy on the whole cluster.
    pub(super) fn healthy(&self) -> impl Iterator<Item = &Record> {
        self.versions.iter().chain(&self.others)
    }

    /// Returns the recorded builds, the newest first.
    pub(super) fn all_builds(&self) -> impl Iterator<Item = &Build> {
        self.builds.iter().chain(self.healthy().flat_map(|record| &record.builds))
    }

    /// Returns the version of a deployment, if it was healthy and is kept.
    pub(super) fn version_of(&self, number: u64) -> Option<&Record> {
        let first = self.deployment(number)?.version?;
        self.healthy().find(|record| record.number == first)
    }

    /// Returns the number of the last deployment that made a version healthy on all nodes.
    pub(super) fn last_success_of(&self, version: &Record) -> Option<u64> {
        let mut newest_first = self.deployments.iter();
        Some(newest_first.find(|deployment| deployment.version == Some(version.number))?.number)
    }

    /// Returns the version to go back to, if the nodes run these. `None` is an installation without a record.
    pub(super) fn before<'r>(
        &self,
        mut running: impl Iterator<Item = Option<&'r Record>>,
    ) -> Option<&Record> {
        let newest = self.versions.first()?;
        let is_complete =
            !self.is_unfinished && running.all(|record| record.is_some_and(|record| record.is_same(newest)));
        if is_complete { self.versions.get(1) } else { Some(newest) }
    }

    /// Adds a deployment, with the next number.
    pub(super) fn add(&mut self, deployment: Deployment) {
        let number = self.deployments.first().map_or(1, |last| last.number.saturating_add(1));
        self.deployments.insert(0, Deployment { number, ..deployment });
        let oldest = self.deployments.split_off(self.deployments.len().min(MOST_DEPLOYMENTS));
        self.deployments.extend(oldest.into_iter().filter(|old| old.version == Some(old.number)));
    }

    /// Returns the history during the steps. The goal of a rollback comes first, so that a second attempt has the same one.
    pub(super) fn started(&self, rollback_to: Option<&Record>) -> Self {
        let mut versions = self.versions.clone();
        if let Some(wanted) = rollback_to
            && let Some(goal) = self.find_healthy(wanted)
            && !versions.first().is_some_and(|newest| newest.is_same_version(goal))
        {
            versions = vec![goal.clone()];
        }
        Self { is_unfinished: true, ..self.with_versions(versions) }
    }

    /// Returns the history after a version has become healthy everywhere. `replaces_newest` is for one that changes no node.
    pub(super) fn with(&self, version: &Record, replaces_newest: bool) -> Self {
        let known = match self.versions.first() {
            Some(newest) if replaces_newest => Some(newest),
            _ => self.find_healthy(version),
        };
        let mut version = version.clone();
        version.number = match known {
            Some(known) => known.number,
            None => self.deployments.first().map_or(self.serial, |last| last.number),
        };
        let earlier = self.versions.iter().find(|record| record.number != version.number).cloned();
        Self { is_unfinished: false, ..self.with_versions([version].into_iter().chain(earlier).collect()) }
    }

    fn find_healthy(&self, version: &Record) -> Option<&Record> {
        self.healthy().find(|record| record.is_same_version(version))
    }

    /// Returns the history with these `versions`. The rest of the healthy ones stays as far as there is room.
    fn with_versions(&self, versions: Vec<Record>) -> Self {
        let mut kept: BTreeSet<u64> = versions.iter().map(|record| record.number).collect();
        let mut others = Vec::new();
        for record in self.healthy() {
            if kept.len() < MOST_VERSIONS && kept.insert(record.number) {
                others.push(record.clone());
            }
        }
        let mut history = Self { serial: self.serial.saturating_add(1), versions, others, ..self.clone() };
        for deployment in &mut history.deployments {
            deployment.version.take_if(|number| !kept.contains(number));
        }
        history
    }
}

#[test]
fn a_rollback_goes_to_the_version_that_was_healthy_last() {
    let [one, two, three] = ["1", "2", "3"].map(|text| Record::of(text.to_owned()));
    let goal = |history: &History, running: &[&Record]| {
        history.before(running.iter().copied().map(Some)).map_or_default(|record| record.topology.clone())
    };
    let healthy = History::default().with(&one, false).started(None).with(&two, false);
    assert_eq!(goal(&healthy, &[&two, &two]), "1");
    // A deployment fails before its first node, or after it.
    assert_eq!(goal(&healthy.started(None), &[&two, &two]), "2");
    assert_eq!(goal(&healthy.started(None), &[&three, &two]), "2");
    assert_eq!(goal(&healthy.started(Some(&two)).with(&two, true), &[&two, &two]), "1");
    // A rollback is interrupted, and then completed.
    assert_eq!(goal(&healthy.started(Some(&one)), &[&one, &two]), "1");
    assert_eq!(goal(&healthy.started(Some(&one)).with(&one, true), &[&one, &one]), "");
    // A new comment or a new secret is no new version.
    assert_eq!(goal(&healthy.with(&three, true), &[&three, &three]), "1");
    assert_eq!(goal(&healthy.started(None).with(&two, false), &[&two, &two]), "1");
}

#[test]
fn a_cluster_is_rolled_back_until_a_later_release_succeeds() {
    use DeploymentResult::{Done, Failed, Partial};
    let (deploy, rollback) = (false, true);
    for (later_deployments, expected) in [
        (vec![(deploy, Failed)], None),
        (vec![(deploy, Failed), (rollback, Done)], Some(3)),
        (vec![(deploy, Failed), (rollback, Partial)], Some(1)),
        (vec![(deploy, Failed), (rollback, Failed), (deploy, Failed)], Some(1)),
        (vec![(deploy, Failed), (rollback, Done), (deploy, Failed)], Some(3)),
        (vec![(deploy, Failed), (rollback, Done), (deploy, Partial)], None),
        (vec![(deploy, Failed), (rollback, Partial), (deploy, Done)], None),
    ] {
        let mut history = History::default();
        history.add(Deployment { result: Done, ..Deployment::default() });
        history = history.with(&Record::of("healthy".to_owned()), false);
        for &(is_rollback, result) in &later_deployments {
            history.add(Deployment { is_rollback, result, ..Deployment::default() });
        }
        assert_eq!(history.rolled_back_to(), expected, "{later_deployments:?}");
    }
}
