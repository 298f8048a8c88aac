//! The lines for `install.sh --record`, before and after the steps of a deployment.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::collections::CollectBTree as _;
use rancher_topology::topology::NodeId;

use super::history::{DeploymentResult, History, Place};
use super::machine::Machine;
use super::options::Options;
use super::plan::Plan;
use super::steps::Step;
use super::survey::{Survey, folders};
use super::version::{Build, Record, Version, short};
use super::{builds, origin};
use crate::environment::load_earlier;
use crate::remote::{Host, random_id};

/// The number of nodes that get a record between two steps. The newest history counts, so a few are enough.
const WITNESSES: usize = 3;

/// The input of `--record` for some nodes.
pub(super) type Lines<'a> = Vec<(&'a Host, String)>;

pub(super) struct Records<'a> {
    version: &'a Version,
    survey: &'a Survey,
    options: &'a Options,
    /// The history as this deployment has written it last.
    pub(super) history: History,
}

impl<'a> Records<'a> {
    /// Adds what version 0.1.2 and the playbook do not record: the id of the cluster, and the builds that run.
    pub(super) fn new(version: &'a Version, survey: &'a Survey, options: &'a Options) -> Self {
        let mut history = survey.history.clone();
        history.cluster.get_or_insert_with(random_id);
        if let Some(newest) =
            history.versions.first_mut().filter(|one| one.builds.is_empty() && !history.is_unfinished)
        {
            newest.builds = builds::running(&version.topology, survey);
            history.builds.clone_from(&newest.builds);
        }
        Self { version, survey, options, history }
    }

    /// Names the builds that the nodes have to use.
    pub(super) fn pins(&self, plan: &Plan) -> Lines<'a> {
        let line = |Build { image, id, digest, .. }: &Build| {
            format!("build {image} {id} {}\n", digest.as_deref().unwrap_or_default())
        };
        plan.builds
            .pins
            .iter()
            .map(|(node, own)| (&self.survey.of(*node).host, own.iter().map(line).collect()))
            .collect()
    }

    /// Makes jobs due again, also after an interruption, and gives up the lost folders that their services can do without.
    pub(super) fn resets(&self, plan: &Plan) -> Lines<'a> {
        let jobs =
            self.version.topology.services.iter().filter(|job| plan.reruns.contains(&job.name.to_string()));
        let runs =
            jobs.flat_map(|job| job.placement.iter().map(move |node| (self.survey.of(*node), &job.name)));
        runs.filter(|(one, _)| one.takes_part())
            .map(|(one, job)| (&one.host, format!("rerun {job}\n")))
            .chain(
                plan.dispensable
                    .iter()
                    .map(|(node, path)| (&self.survey.of(*node).host, format!("forget-data {path}\n"))),
            )
            .collect()
    }

    /// Records the deployment, with the nodes and the data of both versions, because the next one can lack some of them.
    pub(super) fn started(&mut self, plan: &Plan, builds: Option<&[Build]>) -> Lines<'a> {
        let Self { version: Version { topology, record, .. }, survey, options, .. } = *self;
        self.history = self.history.started(options.rolls_back().then_some(record));
        self.add_deployment(builds);
        let unfilled = folders(topology).into_iter().filter_map(|folder| {
            let Machine { host, reply, .. } = survey.of(topology.node_named(&folder.node)?);
            let is_filled =
                reply.claims(&folder.service, &folder.path) || survey.had_data(host.address, &folder.path);
            (!is_filled).then_some((host.address, folder.service, folder.path))
        });
        self.history.unfilled = unfilled.collect();
        let mut all = self
            .on_members(&format!("cluster {}\n", json(&survey.cluster_record(topology, false))), |_| true);
        // Only a pull needs the pins earlier, so they usually get no round of their own.
        if !matches!(plan.steps.first(), Some(Step::Pull(_))) {
            let mut pins: BTreeMap<_, _> =
                self.pins(plan).into_iter().map(|(host, lines)| (host.address, lines)).collect_btree();
            for (host, lines) in &mut all {
                lines.extend(pins.remove(&host.address));
            }
        }
        all
    }

    /// Records the folders that have got their first data on these nodes. A later step may never end.
    pub(super) fn filled(&mut self, is_filled: impl Fn(&Place) -> bool) -> Lines<'a> {
        let has_any = self.history.unfilled.iter().any(&is_filled);
        self.history.unfilled.retain(|place| !is_filled(place));
        self.history.serial += u64::from(has_any);
        let witnesses: Vec<NodeId> = self.survey.members().map(|(node, _)| node).take(WITNESSES).collect();
        self.on_members("", |machine| has_any && machine.node.is_some_and(|node| witnesses.contains(&node)))
    }

    pub(super) fn failed(&mut self) -> Lines<'a> {
        self.end(DeploymentResult::Failed);
        self.on_members("", |_| true)
    }

    /// Stores the version on each node that does not have it, and removes the images that no rollback needs.
    pub(super) fn finished(&mut self, has_steps: bool, builds: Vec<Build>) -> Lines<'a> {
        let Self { version, survey, .. } = *self;
        let mut record = version.record.clone();
        record.builds = builds;
        let is_complete = !survey.machines.iter().any(|one| one.is_skipped);
        let cluster = survey.cluster_record(&version.topology, is_complete);
        let mut common = format!("installed\ncluster {}\n", json(&cluster));
        if is_complete {
            self.complete(&record, has_steps);
            common = format!("{common}complete\n{}", self.kept_images());
        } else if has_steps {
            self.end(DeploymentResult::Partial);
        }
        self.on_members(&common, |machine| {
            let own = &machine.history;
            (own.serial, &own.cluster, &own.machine)
                != (self.history.serial, &self.history.cluster, &machine.reply.machine)
                || machine.reply.cluster.as_ref() != Some(&cluster)
                || !runs(machine, &record)
        })
    }

    /// Enters a version that all nodes run into the history.
    fn complete(&mut self, record: &Record, has_steps: bool) {
        let running = self.history.versions.first().filter(|newest| {
            !has_steps
                && newest.has_builds(&record.builds)
                && self.survey.members().all(|(_, one)| runs(one, newest))
        });
        let changes_nothing = running.is_some();
        // A run without steps can still end an earlier deployment, or find the work of the playbook.
        let is_listed = self.history.is_unfinished || !changes_nothing;
        if !is_listed
            && running.is_some_and(|own| own.is_same(record))
            && self.survey.history.builds == record.builds
        {
            return;
        }
        if is_listed && !has_steps {
            self.add_deployment(Some(&record.builds));
        }
        self.history = self.history.with(record, changes_nothing);
        self.history.unfilled.clear();
        self.history.builds.clone_from(&record.builds);
        if is_listed {
            self.end(DeploymentResult::Done);
        }
    }

    /// `builds` is `None` if the nodes could not get them.
    fn add_deployment(&mut self, builds: Option<&[Build]>) {
        let mut deployment = origin::deployment(&self.version.topology, self.options);
        if deployment.is_rollback {
            let original =
                self.history.deployments.iter().find(|one| one.number == self.version.record.number);
            deployment.commit = original.and_then(|one| one.commit.clone());
        }
        if let Some(builds) = builds {
            deployment.builds =
                builds.iter().map(|one| (one.image.clone(), short(&one.id).to_owned())).collect();
            deployment.build_commits = builds
                .iter()
                .filter_map(|build| Some((build.image.clone(), build.commit.clone()?)))
                .collect();
            self.history.builds = builds.to_vec();
        }
        self.history.add(deployment);
    }

    fn end(&mut self, result: DeploymentResult) {
        let history = &mut self.history;
        history.serial = history.serial.saturating_add(1);
        if let Some(last) = history.deployments.first_mut() {
            last.result = result;
            last.version =
                history.versions.first().filter(|_| result == DeploymentResult::Done).map(|one| one.number);
        }
    }

    /// Returns the lines with the builds and the images of the versions that a rollback can install.
    fn kept_images(&self) -> String {
        let builds = self.history.healthy().flat_map(|record| &record.builds).map(|one| &one.id);
        let environment = self.version.topology.environment.as_deref();
        let earlier: Vec<_> = self
            .history
            .healthy()
            .skip(1)
            .filter_map(|one| load_earlier(&one.topology, environment).ok())
            .collect();
        let services = earlier.iter().chain([&self.version.topology]).flat_map(|own| &own.services);
        let images = services.filter(|own| own.is_container()).map(|own| &own.image);
        let words = |all: BTreeSet<&String>| all.into_iter().flat_map(|word| [" ", word]).collect::<String>();
        format!("keep-builds{}\nimages{}\n", words(builds.collect()), words(images.collect()))
    }

    /// Returns some common lines and the history, for the chosen nodes.
    fn on_members(&self, common: &str, is_chosen: impl Fn(&Machine) -> bool) -> Lines<'a> {
        let chosen = self.survey.members().filter(|(_, machine)| is_chosen(machine));
        chosen
            .map(|(node, machine)| {
                (&machine.host, format!("{common}history {}\n", self.history_on(node, machine)))
            })
            .collect()
    }

    /// Returns the history as JSON, with one copy of each `source` file that a node has already or needs now.
    fn history_on(&self, node: NodeId, machine: &Machine) -> String {
        let mut texts: BTreeMap<&str, &str> = machine.records().flat_map(Record::known_texts).collect_btree();
        let needed = self.version.digests_on(node).into_iter();
        texts.extend(needed.filter_map(|digest| Some((digest, self.version.record.text(digest)?))));
        let mut history = History { machine: machine.reply.machine.clone(), ..self.history.clone() };
        for record in history.versions.iter_mut().chain(&mut history.others) {
            *record = record.with_texts(|digest| texts.remove(digest));
        }
        json(&history)
    }
}

fn json(value: &impl serde::Serialize) -> String {
    serde_json::to_string(value).unwrap_or_default()
}

fn runs(machine: &Machine, record: &Record) -> bool {
    machine.record.as_ref().is_some_and(|own| own.is_same(record))
}
