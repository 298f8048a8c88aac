//! Asks the nodes for a survey. It changes no service.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use rancher_topology::topology::{NodeId, Service};

use super::{Machine, Survey, can_be_asked, copies, identity, recorded};
use crate::deploy::history::{Build, History, Version, origin};
use crate::deploy::locks::first_call;
use crate::deploy::locks::holder::has_ended;
use crate::deploy::other_storage;
use crate::deploy::request::{Options, Request, Source};
use crate::deploy::secrets::Secrets;
use crate::remote::protocol::backups::{ListBackups, Listing};
use crate::remote::protocol::changes::PendingChanges;
use crate::remote::protocol::images::Fetch;
use crate::remote::protocol::reports::{Inspect, Inspection, Status, TakeLock};
use crate::remote::protocol::state::NodeState;
use crate::remote::{Bundle, Host, Nodes, on_all};

struct Surveyor<'a> {
    nodes: &'a dyn Nodes,
    version: &'a Version,
    secrets: &'a Secrets,
    /// The settings for the backups of another environment.
    other_storage: Option<&'a str>,
    request: &'a Request,
    options: &'a Options,
}

impl Survey {
    /// Asks all nodes at the same time, and then the recorded nodes that the topology lacks.
    pub(in crate::deploy) fn take(
        nodes: &dyn Nodes,
        version: &Version,
        secrets: &Secrets,
        other_storage: Option<&str>,
        request: &Request,
        options: &Options,
    ) -> Self {
        let surveyor = Surveyor { nodes, version, secrets, other_storage, request, options };
        let topology = &version.topology;
        let mut machines = surveyor.ask_nodes();

        // This comes before the records are read: those of another cluster must not lead to its machines.
        identity::compare_with_file(topology, Some(&version.record.topology), &mut machines);
        let known_id = request.rollback().and_then(|rollback| rollback.cluster.as_ref());
        let cluster_id = identity::compare_ids(&mut machines, known_id);

        // Only the records of the nodes name the machines that have left the topology. A copy's records name its original.
        let left_cluster = surveyor.cluster_that_copies_leave(&mut machines, cluster_id.as_deref());
        let mut survey;
        if left_cluster.is_some() {
            survey = Self { left_cluster, ..Self::new(topology, machines, Vec::new()) };
            survey.history.leave_cluster();
        } else {
            let ask = |host: &Host| surveyor.ask(host.clone(), None);
            let former_machines = surveyor.former_machines(&machines, cluster_id.as_deref(), ask);
            survey = Self::new(topology, machines, former_machines);
            survey.history.cluster = cluster_id;
        }
        survey.find_earlier(topology, &version.record);
        if copies::take_part(&survey.machines) {
            survey.history.forget_versions();
        }

        // The planner starts no program and reads no file, so these answers have to be in the survey.
        survey.drop_ended_locks();
        survey.find_recreated(version);
        survey.is_behind = lacks_last_commit(&survey.history, options);

        // The next requests put images and restic on a machine, so they come after the checks of identity.
        if identity::obstacles(&survey, options).is_empty() {
            if !options.dry_run {
                surveyor.fetch_pulled_images(&mut survey);
            }
            surveyor.list_restored_backups(&mut survey);
            surveyor.search_backups(&mut survey);
        }
        survey
    }

    fn drop_ended_locks(&mut self) {
        for machine in &mut self.machines {
            machine.state.lock.take_if(|lock| has_ended(&lock.holder));
        }
    }
}

impl Surveyor<'_> {
    fn ask_nodes(&self) -> Vec<Machine> {
        let topology = &self.version.topology;
        let ids: Vec<NodeId> = topology.node_ids().collect();
        let mut machines = on_all(&ids, |node| self.ask(Host::of(topology, *node), Some(*node)));
        super::machine::migrate_records(&mut machines);
        machines
    }

    /// Returns `Survey::left_cluster`, and marks the copies in that case. It takes no lock on a former node, which can be
    /// the original in production.
    fn cluster_that_copies_leave(
        &self,
        machines: &mut Vec<Machine>,
        cluster_id: Option<&str>,
    ) -> Option<Vec<Ipv4Addr>> {
        if machines.iter().all(|machine| machine.former_address().is_none()) {
            return None;
        }
        let look_at = |host: &Host| {
            let answer = self.nodes.ask(host, &Status { bundle: Bundle::bare(host) });
            Machine::new(host.clone(), None, answer.map(Inspection::from))
        };
        let mut with_former_nodes = machines.clone();
        with_former_nodes.extend(self.former_machines(machines, cluster_id, look_at));
        identity::follow_addresses(&mut with_former_nodes);
        if !copies::leave_their_cluster(&with_former_nodes, self.options) {
            return None;
        }
        let answering = copies::answering_former_nodes(&with_former_nodes);
        with_former_nodes.truncate(machines.len());
        *machines = with_former_nodes;
        Some(answering)
    }

    /// Asks the recorded machines that the topology lacks. `machines` are its nodes.
    fn former_machines(
        &self,
        machines: &[Machine],
        cluster_id: Option<&str>,
        ask: impl Fn(&Host) -> Machine + Sync,
    ) -> Vec<Machine> {
        let hosts = recorded::former_hosts(&self.version.topology, machines);
        let mut former_machines = on_all(&hosts, ask);
        super::machine::migrate_records(&mut former_machines);
        let addresses = identity::present_and_former_addresses(machines);
        for machine in &mut former_machines {
            // Another cluster can have the address by now.
            if !is_of_cluster(machine, cluster_id, &addresses) {
                forget_answer(machine);
            }
        }
        former_machines
    }

    fn ask(&self, host: Host, node: Option<NodeId>) -> Machine {
        let is_skipped = self.options.skips(&host.name);
        let is_removed = self.request.removes_node(&host.name);
        let bundle = match node {
            Some(node) if !is_skipped => self.bundle(node, &host),
            _ => Bundle::bare(&host),
        };
        let takes_lock = self.options.take_lock;
        let answer = if is_skipped {
            first_call(self.nodes, &host, &Status { bundle: bundle.clone() }, takes_lock)
                .map(Inspection::from)
        } else if node.is_some() {
            first_call(self.nodes, &host, &Inspect { bundle: bundle.clone() }, takes_lock)
        } else {
            first_call(self.nodes, &host, &TakeLock { bundle: bundle.clone() }, takes_lock)
                .map(Inspection::from)
        };
        Machine { is_skipped, is_removed, bundle, ..Machine::new(host, node, answer) }
    }

    /// Returns the new files of a node, with its secrets and the record of the version.
    fn bundle(&self, node: NodeId, host: &Host) -> Bundle {
        let version = self.version;
        let used_digests = version.digests_on(node);
        let record = version.record.with_texts(|digest| {
            if used_digests.contains(digest) { version.record.text(digest) } else { None }
        });
        let mut bundle = Bundle::of(&version.tree, host);
        bundle.add(host, "record.json", serde_json::to_string(&record).unwrap_or_default().into(), 0o600);
        bundle.secrets = self.secrets.lines_for(&version.topology, node);
        let restored = self.request.restored_backups(&version.topology);
        if let Some(settings) = self.other_storage
            && restored.iter().any(|backup| version.topology[backup.service].placement.contains(&node))
        {
            bundle.files.push((other_storage::PATH.to_owned(), settings.into(), 0o600));
        }
        bundle
    }

    /// Asks the registries for the present builds of the services in `--pull`.
    fn fetch_pulled_images(&self, survey: &mut Survey) {
        for service in &self.version.topology.services {
            let is_pulled = self.options.pull.contains(&service.name.to_string());
            if is_pulled
                && service.build().is_none()
                && let Some(image) = service.image()
            {
                self.fetch_image(service, image, survey);
            }
        }
    }

    /// Asks one node of each architecture.
    fn fetch_image(&self, service: &Service, image: &str, survey: &mut Survey) {
        for node in &service.placement {
            let machine = &mut survey.machines[node.position()];
            // A new node can lack Docker.
            let may_lack_docker = !machine.state.installed && machine.state.tags.is_empty();
            let architecture = machine.state.architecture.clone();
            let is_fetched = survey.fetched.iter().any(|build| build.is_of(image, &architecture));
            if !can_be_asked(machine) || may_lack_docker || is_fetched {
                continue;
            }
            let fetched = match self.nodes.ask(&machine.host, &Fetch { image: image.to_owned() }) {
                Ok(fetched) => fetched,
                Err(problem) => {
                    machine.problem = Some(problem);
                    continue;
                }
            };
            machine.state.builds.extend(fetched.builds);
            if let Some(id) = fetched.id {
                survey.fetched.push(Build {
                    image: image.to_owned(),
                    architecture,
                    id,
                    digest: None,
                    source: None,
                    commit: None,
                });
            }
        }
    }

    fn list_restored_backups(&self, survey: &mut Survey) {
        let topology = &self.version.topology;
        if let Request::StartCopy(copy) = self.request
            && let Ok(service) = crate::find::service(topology, &copy.database)
        {
            let listing = if copy.time.is_some() { Listing::Spans } else { Listing::Backups };
            self.list_backups(&topology[service], listing, survey);
        }
        let Some(restore) = self.request.restore() else { return };
        for backup in self.request.restored_backups(topology) {
            let listing = match restore.source_for(backup) {
                Source::SetAside => Listing::SetAside,
                Source::Time(_) => Listing::Spans,
                source if source.has_list() => Listing::Backups,
                _ => continue,
            };
            self.list_backups(&topology[backup.service], listing, survey);
        }
    }

    /// Only the storage knows of a lost server's data, and of the backups that a reset server has forgotten.
    fn search_backups(&self, survey: &mut Survey) {
        let topology = &self.version.topology;
        let is_refused = survey.members().any(|(_, machine)| machine.problem.is_some());
        if !self.request.installs_version() || is_refused {
            return;
        }
        for backup in topology.all_backups() {
            let service = &topology[backup.service];
            let name = service.name.to_string();
            let is_new =
                !self.request.decides_data_of(&name, self.options) && survey.starts_anew(topology, backup);
            // Each search of a silent storage takes a minute, and a rollback is urgent. The next backup finds a reset too.
            let is_precaution = survey.can_be_behind_backups(&name) && survey.unreadable_backups.is_empty();
            let is_due =
                survey.is_behind_backups(&name) || (!self.request.is_rollback() && (is_new || is_precaution));
            if is_due && !survey.backups.contains_key(&name) {
                self.list_backups(service, Listing::Search, survey);
            }
        }
    }

    /// Asks one node of a service. An empty machine gets restic for that, except in a dry run.
    fn list_backups(&self, service: &Service, listing: Listing, survey: &mut Survey) {
        let Some(node) = node_for_backups(service, survey) else { return };
        let machine = &mut survey.machines[node.position()];
        let mut request = ListBackups { service: service.name.to_string(), listing, dry_run_with: None };
        if self.options.dry_run {
            request.dry_run_with = Some(self.bundle(node, &machine.host));
        }
        let list = match self.nodes.ask(&machine.host, &request) {
            Ok(list) => list,
            Err(problem) => {
                machine.problem = Some(problem);
                return;
            }
        };
        if let Some(reason) = list.unreadable {
            survey.unreadable_backups.insert(request.service, reason);
        } else if listing == Listing::SetAside {
            survey.set_aside.insert(request.service, list.set_aside);
        } else if list.lacks_program {
            // The plan says that a dry run cannot list them.
        } else if listing == Listing::Spans {
            survey.spans.insert(request.service, list.spans);
        } else {
            survey.last_makers.extend(list.last_maker.map(|maker| (request.service.clone(), maker)));
            survey.backups.insert(request.service, list.snapshots);
        }
    }
}

/// True if a former machine has no other id, and has recorded a node at one of these addresses.
fn is_of_cluster(machine: &Machine, cluster_id: Option<&str>, addresses: &BTreeSet<Ipv4Addr>) -> bool {
    if let Some(cluster_id) = cluster_id
        && machine.history.cluster.as_deref().is_some_and(|id| id != cluster_id)
    {
        return false;
    }
    let Some(record) = &machine.state.cluster else { return false };
    record.nodes.values().any(|address| addresses.contains(address))
}

fn forget_answer(machine: &mut Machine) {
    machine.state = NodeState::default();
    machine.pending = PendingChanges::default();
    machine.record = None;
    machine.history = History::default();
}

/// True if the user's checkout lacks the commit of the last deployment.
fn lacks_last_commit(history: &History, options: &Options) -> bool {
    let Some(repository) = &options.repository else { return false };
    let Some(last_deployment) = history.deployments.first() else { return false };
    last_deployment.commit.as_ref().is_some_and(|commit| origin::lacks(repository, commit))
}

/// Returns the first installed node of a service that can be asked, or else the first empty one.
/// A leader comes first, because only it knows how far its archive reaches.
fn node_for_backups(service: &Service, survey: &Survey) -> Option<NodeId> {
    let able = service.placement.iter().copied().filter(|node| can_be_asked(survey.of(*node)));
    able.min_by_key(|node| {
        let state = &survey.of(*node).state;
        (!state.installed, !state.database.as_ref().is_some_and(|member| member.leads))
    })
}
