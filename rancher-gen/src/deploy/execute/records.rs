//! The records that the nodes get before, between and after the steps of a deployment. Nothing here sends them.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::Topology;
use rancher_topology::topology::NodeId;

use crate::deploy::builds;
use crate::deploy::history::{Build, DeploymentResult, History, Place, Record, Version, origin, short};
use crate::deploy::plan::Schedule;
use crate::deploy::request::{Options, Request, Source};
use crate::deploy::step::Stage;
use crate::deploy::step::members::switching_services;
use crate::deploy::survey::{Machine, Survey, folders};
use crate::environment::load_earlier;
use crate::remote::protocol::records::{RecordEntry, WriteRecords};
use crate::remote::protocol::state::ClusterRecord;
use crate::remote::{Host, random_id};

/// The number of nodes that get a record between two steps. The newest history counts, so a few are enough.
const WITNESSES: usize = 3;

/// The records for one node.
pub(super) struct NodeRecords<'a> {
    pub(super) host: &'a Host,
    pub(super) request: WriteRecords,
}

impl<'a> NodeRecords<'a> {
    const fn new(machine: &'a Machine, entries: Vec<RecordEntry>) -> Self {
        Self { host: &machine.host, request: WriteRecords { entries } }
    }
}

pub(super) struct Records<'a> {
    version: &'a Version,
    survey: &'a Survey,
    request: &'a Request,
    options: &'a Options,
    /// The history as this deployment has written it last.
    pub(super) history: History,
}

impl<'a> Records<'a> {
    /// Adds what a history can lack: the id of the cluster, and the builds that run.
    pub(super) fn new(
        version: &'a Version,
        survey: &'a Survey,
        request: &'a Request,
        options: &'a Options,
    ) -> Self {
        let mut history = survey.history.clone();
        history.cluster.get_or_insert_with(random_id);
        // The new serial also brings these terms to the nodes of a deployment without steps.
        for service in survey.services_with_later_backups() {
            history.backup_terms.insert(service.clone(), survey.backup_terms(service));
            history.serial = survey.unused_term();
        }
        if !history.is_unfinished
            && let Some(newest) = history.versions.first_mut()
            && newest.builds.is_empty()
        {
            newest.builds = builds::running(&version.topology, survey);
            history.builds.clone_from(&newest.builds);
        }
        Self { version, survey, request, options, history }
    }

    /// Names the builds that the nodes have to use.
    pub(super) fn pins(&self, schedule: &Schedule) -> Vec<NodeRecords<'a>> {
        let mut records = Vec::new();
        for (node, pins) in &schedule.builds.pins {
            records.push(NodeRecords::new(self.survey.of(*node), pins.iter().map(pin_entry).collect()));
        }
        records
    }

    /// Tells the members of the databases that a new leader is no failover.
    pub(super) fn expected_switches(&self, schedule: &Schedule) -> Vec<NodeRecords<'a>> {
        let topology = &self.version.topology;
        if !schedule.can_switch_over(topology) {
            return Vec::new();
        }
        let nodes: BTreeSet<_> =
            switching_services(topology).flat_map(|service| &topology[service].placement).collect();
        let machines =
            nodes.into_iter().map(|node| self.survey.of(*node)).filter(|machine| machine.takes_part());
        machines.map(|machine| NodeRecords::new(machine, vec![RecordEntry::ExpectSwitch])).collect()
    }

    /// Makes jobs due again, also after an interruption, and tells nodes of the jobs that have succeeded elsewhere.
    /// It also gives up the lost folders that their services can do without.
    pub(super) fn resets(&self, schedule: &Schedule) -> Vec<NodeRecords<'a>> {
        let mut records = Vec::new();
        for service in &self.version.topology.services {
            let job = service.name.to_string();
            if !schedule.reruns.contains(&job) {
                continue;
            }
            for machine in service.placement.iter().map(|node| self.survey.of(*node)) {
                if machine.takes_part() {
                    records.push(NodeRecords::new(machine, vec![RecordEntry::Rerun { job: job.clone() }]));
                }
            }
        }
        for (node, job) in &schedule.adopted_jobs {
            let version = schedule.single_jobs[job].version.clone();
            let entry = RecordEntry::Succeeded { job: job.clone(), version };
            records.push(NodeRecords::new(self.survey.of(*node), vec![entry]));
        }
        for (node, folder) in &schedule.dispensable {
            let entry = RecordEntry::ForgetData { folder: folder.clone() };
            records.push(NodeRecords::new(self.survey.of(*node), vec![entry]));
        }
        records
    }

    /// Records the deployment, with the nodes and the data of both versions, because the next one can lack some
    /// of them. `builds` is `None` if the nodes could not get them.
    pub(super) fn started(&mut self, schedule: &Schedule, builds: Option<&[Build]>) -> Vec<NodeRecords<'a>> {
        let rollback_to = if self.request.is_rollback() { Some(&self.version.record) } else { None };
        self.history = self.history.started(rollback_to);
        self.add_deployment(builds);
        let mut members = self.survey.members();
        let brings_secrets = members
            .any(|(_, machine)| !machine.state.installed || !machine.pending.changed_secrets.is_empty());
        self.history.last_options = self.options.words_to_repeat(brings_secrets);
        self.history.last_dump = match self.request.source() {
            Some(Source::File(path)) => Some(path.display().to_string()),
            _ => None,
        };
        self.history.last_choices.clone_from(&schedule.choices);
        self.history.unfilled = self.unfilled_places();
        self.start_backup_terms(schedule);
        // Without the builds, the nodes have not got the `resets` that these states count on.
        if builds.is_some() {
            self.history.single_jobs.extend(schedule.single_jobs.clone());
        }

        let cluster = self.survey.cluster_record(&self.version.topology, false);
        // Only a pull needs the pins earlier, so they usually get no round of their own.
        let has_sent_pins = !schedule.steps_of(Stage::Download).is_empty();
        let mut records = Vec::new();
        for (node, machine) in self.survey.members() {
            let mut entries = vec![RecordEntry::Cluster(cluster.clone()), self.history_entry(node, machine)];
            entries.extend(self.backup_entries(node));
            if !has_sent_pins {
                entries.extend(schedule.builds.pins_on(node).iter().map(pin_entry));
            }
            records.push(NodeRecords::new(machine, entries));
        }
        records
    }

    /// Records the folders that have got their first data in a step. A later step may never end.
    pub(super) fn filled(&mut self, is_filled: impl Fn(&Place) -> bool) -> Vec<NodeRecords<'a>> {
        if !self.history.unfilled.iter().any(&is_filled) {
            return Vec::new();
        }
        self.history.unfilled.retain(|place| !is_filled(place));
        self.history.serial += 1;
        self.history_for(self.survey.members().take(WITNESSES))
    }

    /// Notes the success of a job. That on a spare node is recorded at once, because the usual node can return at any time.
    pub(super) fn job_succeeded(&mut self, job: &str) -> Vec<NodeRecords<'a>> {
        let Some(state) = self.history.single_jobs.get_mut(job) else { return Vec::new() };
        state.has_succeeded = true;
        if !state.is_on_spare_node {
            return Vec::new();
        }
        self.history.serial += 1;
        self.history_for(self.survey.members().take(WITNESSES))
    }

    pub(super) fn failed(&mut self) -> Vec<NodeRecords<'a>> {
        self.end_deployment(DeploymentResult::Failed);
        self.history_for(self.survey.members())
    }

    /// Stores the version on each node that does not have it, and removes the images that no rollback needs.
    pub(super) fn finished(&mut self, schedule: &Schedule, builds: Vec<Build>) -> Vec<NodeRecords<'a>> {
        let has_steps = schedule.plan.changes_nodes();
        self.finish_backup_terms(schedule);
        let mut record = self.version.record.clone();
        record.builds = builds;
        let is_complete = !self.survey.machines.iter().any(|machine| machine.is_skipped);
        let cluster = self.survey.cluster_record(&self.version.topology, is_complete);

        let mut common_entries = vec![RecordEntry::Installed, RecordEntry::Cluster(cluster.clone())];
        if is_complete {
            // This comes first, because it decides which versions a rollback can still install.
            self.add_healthy_version(&record, has_steps);
            common_entries.push(RecordEntry::Complete);
            common_entries.push(RecordEntry::KeepBuilds(self.kept_builds()));
            common_entries.push(RecordEntry::KeepImages(self.kept_images()));
        } else if has_steps {
            self.end_deployment(DeploymentResult::Partial);
        } else if self.request.is_rollback() {
            // Only the skipped nodes have the release that failed. The advice at their return depends on this record.
            self.history = self.history.started(Some(&self.version.record));
            self.add_deployment(Some(&record.builds));
            self.end_deployment(DeploymentResult::Partial);
        }

        let mut records = Vec::new();
        for (node, machine) in self.survey.members() {
            if !self.is_up_to_date(machine, &cluster, &record) {
                let mut entries = common_entries.clone();
                entries.push(self.history_entry(node, machine));
                entries.extend(self.backup_entries(node));
                records.push(NodeRecords::new(machine, entries));
            }
        }
        records
    }

    /// A new term is harmless if the deployment fails, because it keeps the backups of the data that the service has then.
    fn start_backup_terms(&mut self, schedule: &Schedule) {
        let topology = &self.version.topology;
        let cluster = self.history.cluster.clone().unwrap_or_default();
        for backup in topology.all_backups() {
            let service = topology[backup.service].name.to_string();
            let handover = schedule.handovers.get(&service);
            let terms = self.survey.backup_terms(&service).started(&cluster, self.history.serial, handover);
            self.history.backup_terms.insert(service, terms);
        }
    }

    fn finish_backup_terms(&mut self, schedule: &Schedule) {
        for (service, handover) in &schedule.handovers {
            if let Some(terms) = self.history.backup_terms.get_mut(service) {
                terms.finish(handover);
            }
        }
    }

    fn backup_entries(&self, node: NodeId) -> Vec<RecordEntry> {
        let topology = &self.version.topology;
        let mut entries = Vec::new();
        for service in topology.all_backups().iter().map(|backup| &topology[backup.service]) {
            if service.placement.contains(&node)
                && let Some(terms) = self.history.backup_terms.get(service.name.as_str())
            {
                entries.push(RecordEntry::BackupTerms {
                    service: service.name.to_string(),
                    terms: terms.to_string(),
                });
            }
        }
        entries
    }

    /// Returns the folders of the version that have never had data on their nodes.
    fn unfilled_places(&self) -> BTreeSet<Place> {
        let topology = &self.version.topology;
        let mut places = BTreeSet::new();
        for folder in folders(topology) {
            let Some(node) = topology.node_named(&folder.node) else { continue };
            let Machine { host, state, .. } = self.survey.of(node);
            let is_filled = state.claims(&folder.service, &folder.path)
                || self.survey.had_data(host.address, &folder.path);
            if !is_filled {
                places.insert((host.address, folder.service, folder.path));
            }
        }
        places
    }

    /// True if a machine had all these records already when it was surveyed.
    fn is_up_to_date(&self, machine: &Machine, cluster: &ClusterRecord, record: &Record) -> bool {
        let has_history = machine.history.serial == self.history.serial
            && machine.history.cluster == self.history.cluster
            && machine.history.machine == machine.state.machine;
        has_history && machine.state.cluster.as_ref() == Some(cluster) && machine.runs(record)
    }

    /// Enters a version that all nodes run into the history.
    fn add_healthy_version(&mut self, record: &Record, has_steps: bool) {
        let changes_nothing = !has_steps && self.nodes_run_newest_version(&record.builds);
        // A run without steps can still end an earlier deployment, or find the work of the playbook.
        let counts_as_deployment = self.history.is_unfinished || !changes_nothing;
        if !counts_as_deployment && self.is_recorded_as_newest(record) {
            return;
        }
        // With steps, `started` has added it.
        if counts_as_deployment && !has_steps {
            self.add_deployment(Some(&record.builds));
        }
        self.history = self.history.with(record, changes_nothing);
        self.history.unfilled.clear();
        self.history.builds.clone_from(&record.builds);
        if counts_as_deployment {
            self.end_deployment(DeploymentResult::Done);
        }
    }

    /// True if all nodes run the newest version of the history, and it has these builds.
    fn nodes_run_newest_version(&self, builds: &[Build]) -> bool {
        let Some(newest) = self.history.versions.first() else { return false };
        newest.has_builds(builds) && self.survey.members().all(|(_, machine)| machine.runs(newest))
    }

    fn is_recorded_as_newest(&self, record: &Record) -> bool {
        let has_files = self.history.versions.first().is_some_and(|newest| newest.is_same(record));
        has_files && self.survey.history.builds == record.builds
    }

    /// `builds` is `None` if the nodes could not get them.
    fn add_deployment(&mut self, builds: Option<&[Build]>) {
        let mut deployment = origin::deployment(&self.version.topology, self.request, self.options);
        if deployment.is_rollback {
            let original = self.history.deployment(self.version.record.number);
            deployment.commit = original.and_then(|original| original.commit.clone());
        }
        if let Some(builds) = builds {
            for build in builds {
                deployment.builds.insert(build.image.clone(), short(&build.id).to_owned());
                if let Some(commit) = &build.commit {
                    deployment.build_commits.insert(build.image.clone(), commit.clone());
                }
            }
            self.history.builds = builds.to_vec();
        }
        self.history.add(deployment);
    }

    fn end_deployment(&mut self, result: DeploymentResult) {
        let history = &mut self.history;
        history.serial = history.serial.saturating_add(1);
        let Some(last) = history.deployments.first_mut() else { return };
        last.result = result;
        last.version = match result {
            DeploymentResult::Done => history.versions.first().map(|newest| newest.number),
            _ => None,
        };
    }

    /// Returns the ids of the builds of the versions that a rollback can install.
    fn kept_builds(&self) -> BTreeSet<String> {
        let builds = self.history.healthy().flat_map(|record| &record.builds);
        builds.map(|build| build.id.clone()).collect()
    }

    /// Returns the images of this version, and of those that a rollback can install.
    fn kept_images(&self) -> BTreeSet<String> {
        let topology = &self.version.topology;
        let mut images: BTreeSet<String> = images_of(topology).collect();
        for record in self.history.healthy().skip(1) {
            if let Ok(earlier) = load_earlier(&record.topology, topology.environment.as_deref()) {
                images.extend(images_of(&earlier));
            }
        }
        images
    }

    /// Returns only the history, for each of these nodes.
    fn history_for(&self, members: impl Iterator<Item = (NodeId, &'a Machine)>) -> Vec<NodeRecords<'a>> {
        let mut records = Vec::new();
        for (node, machine) in members {
            records.push(NodeRecords::new(machine, vec![self.history_entry(node, machine)]));
        }
        records
    }

    /// Returns the history with one copy of each `source` file that a node has already or needs now.
    fn history_entry(&self, node: NodeId, machine: &Machine) -> RecordEntry {
        let mut texts: BTreeMap<&str, &str> = machine.records().flat_map(Record::known_texts).collect();
        for digest in self.version.digests_on(node) {
            if let Some(text) = self.version.record.text(digest) {
                texts.insert(digest, text);
            }
        }
        let mut history = History {
            machine: machine.state.machine.clone(),
            joined_after: machine.joined_after(&self.survey.history),
            ..self.history.clone()
        };
        for record in history.versions.iter_mut().chain(&mut history.others) {
            // The first version that uses a text takes it.
            *record = record.with_texts(|digest| texts.remove(digest));
        }
        let json = serde_json::to_string(&history).unwrap_or_default();
        RecordEntry::History { json, summary: history.summary() }
    }
}

fn pin_entry(build: &Build) -> RecordEntry {
    RecordEntry::Pin { image: build.image.clone(), build: build.id.clone(), digest: build.digest.clone() }
}

fn images_of(topology: &Topology) -> impl Iterator<Item = String> {
    topology.services.iter().filter_map(|service| service.image()).map(str::to_owned)
}
