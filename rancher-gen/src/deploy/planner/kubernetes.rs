//! The additions to a plan for a cluster of Kubernetes. They follow from the reports of the nodes, never from their position.

use std::collections::BTreeMap;

use rancher_topology::Topology;
use rancher_topology::topology::{Kubernetes, NodeId};

use crate::answers::failure::words::listed;
use crate::deploy::machine::Machine;
use crate::deploy::obstacle::Obstacle;
use crate::deploy::options::{Operation, Options};
use crate::deploy::plan::Plan;
use crate::deploy::steps::{Change, Step};
use crate::deploy::survey::Survey;
use crate::remote::{Host, Member, Registered, split_cluster};

use crate::deploy::kubernetes::{Errand, Part, Start, Work, process, release};

const DRAIN_NOTE: &str = "a drain moves the pods of a node to the others, and deletes their emptyDir volumes";

pub(super) struct Cluster<'a> {
    topology: &'a Topology,
    own: &'a Kubernetes,
    survey: &'a Survey,
    operation: Option<&'a Operation>,
    /// The servers that the deployment may change. Those that are fit to act for the cluster come first.
    servers: Vec<NodeId>,
    /// The nodes that the API lists. `None` if no API answers, or if a restore replaces the list.
    registered: Option<&'a [Registered]>,
}

/// The nodes that may be installed at the same time.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Group {
    /// It founds or restores the cluster.
    First,
    /// Servers without a quorum, which become healthy only together.
    Quorum,
    /// One at a time, because etcd accepts only one learner.
    Server,
    Agent,
    Other,
}

fn member(machine: &Machine) -> &Member {
    &machine.reply.kubernetes
}

impl<'a> Cluster<'a> {
    pub(super) fn of(topology: &'a Topology, survey: &'a Survey, options: &'a Options) -> Option<Self> {
        let own = topology.kubernetes.as_ref()?;
        let operation = options.operation.as_ref();
        let mut servers: Vec<NodeId> =
            survey.members().map(|(node, _)| node).filter(|node| own.is_server(*node)).collect();
        servers.sort_by_key(|node| {
            let (reply, state) = (&survey.of(*node).reply, member(survey.of(*node)));
            let has_snapshot =
                matches!(operation, Some(Operation::Restore(name)) if state.snapshots.contains(name));
            (
                !has_snapshot,
                state.nodes.is_none(),
                !state.has_joined,
                !state.is_founding,
                reply.unhealthy().count(),
            )
        });
        let first = servers.first().filter(|_| !matches!(operation, Some(Operation::Restore(_))));
        let registered = first.and_then(|node| member(survey.of(*node)).nodes.as_deref());
        Some(Self { topology, own, survey, operation, servers, registered })
    }

    fn state(&self, node: NodeId) -> &'a Member {
        member(self.survey.of(node))
    }

    fn host(&self, node: NodeId) -> &'a Host {
        &self.survey.of(node).host
    }

    fn names(&self, nodes: impl Iterator<Item = NodeId>) -> Vec<&'a str> {
        nodes.map(|node| self.host(node).name.as_str()).collect()
    }

    fn agents(&self) -> impl Iterator<Item = NodeId> {
        self.survey.members().map(|(node, _)| node).filter(|node| self.own.agents.binary_search(node).is_ok())
    }

    /// Returns the nodes that the deployment may change, the servers first.
    fn members(&self) -> impl Iterator<Item = NodeId> {
        self.own.servers.iter().copied().filter(|node| self.servers.contains(node)).chain(self.agents())
    }

    fn snapshot(&self) -> Option<&'a str> {
        if let Some(Operation::Restore(name)) = self.operation { Some(name) } else { None }
    }

    fn exists(&self) -> bool {
        self.snapshot().is_some() || self.servers.iter().any(|node| self.state(*node).has_joined)
    }

    fn is_founded_now(&self) -> bool {
        !self.own.has_datastore && !self.exists()
    }

    fn upgrades(&self, node: NodeId) -> bool {
        self.state(node).has_joined && self.state(node).version != self.own.version.to_string()
    }

    fn rotates_token(&self) -> bool {
        let mut joined = self.servers.iter().map(|node| self.state(*node)).filter(|state| state.has_joined);
        self.snapshot().is_none() && self.exists() && joined.all(|state| state.token_changes)
    }

    fn registration(&self, name: &str) -> Option<&'a Registered> {
        self.registered?.iter().find(|one| one.name == name)
    }

    /// Returns the registration of a machine that is in the cluster with its present address.
    fn registration_of(&self, host: &Host) -> Option<&'a Registered> {
        self.registered?.iter().find(|one| one.address == host.address.to_string())
    }

    /// Returns the machines that leave, and can still be told so.
    fn leaving(&self) -> impl Iterator<Item = &'a Machine> {
        self.survey.machines.iter().filter(|one| one.leaves() && one.takes_part() && member(one).has_joined)
    }

    /// Returns the reasons why the deployment must not start.
    pub(super) fn obstacles(&self) -> impl Iterator<Item = Obstacle> {
        self.problems().into_iter().map(|reason| Obstacle::new("kubernetes-state", reason))
    }

    fn problems(&self) -> Vec<String> {
        let Some(first) = self.servers.first() else {
            return vec!["No server of Kubernetes takes part. Leave out --skip, or keep a server".to_owned()];
        };
        let skipped =
            self.names(self.own.servers.iter().copied().filter(|node| self.survey.of(*node).is_skipped));
        if let Some(name) = self.snapshot() {
            return self.missing_snapshot(name, *first).into_iter().collect();
        }
        let answers = self.survey.machines.iter().filter(|one| !one.leaves());
        let mut all = Vec::from_iter(split_cluster(answers.map(|one| (one.host.name.as_str(), &one.reply))));
        let mut add = |applies: bool, text: String| all.extend(applies.then_some(text));

        let witnesses =
            self.survey.machines.iter().filter(|one| member(one).has_joined).map(|one| &one.host.name);
        let witnesses: Vec<&String> = witnesses.collect();
        add(
            self.is_founded_now() && !skipped.is_empty(),
            format!(
                "No server that answers has the data of a cluster, but {} can have it.\nA new cluster starts only if all servers answer",
                listed(&skipped)
            ),
        );
        add(
            self.is_founded_now() && !witnesses.is_empty(),
            format!(
                "No server has the data of the cluster that {} joined, and a new cluster would be empty.\n\
                 To bring it back: rancher-gen kubernetes restore FILE SNAPSHOT\nTo start again, reinstall those machines",
                listed(&witnesses)
            ),
        );
        let stopped = self.names(self.servers.iter().copied().filter(|node| self.state(*node).is_stopped));
        add(
            !stopped.is_empty() && stopped.len() < self.own.servers.len(),
            format!(
                "A restore was interrupted, and the data of {} can be that from before it.\nRun `rancher-gen kubernetes restore` again",
                listed(&stopped)
            ),
        );
        let is_whole = self.registered.is_some()
            && self.own.servers.iter().all(|node| self.state(*node).has_joined)
            && skipped.is_empty();
        add(
            self.rotates_token() && !is_whole,
            "KUBERNETES_TOKEN is not the token of the cluster, and it can be rotated only while all servers work.\n\
             Deploy with the present token first"
                .to_owned(),
        );
        let is_old =
            |name: &&str| self.registration(name).is_some_and(|one| !one.runs(&self.own.version.to_string()));
        let old: Vec<&str> = skipped.iter().copied().filter(is_old).collect();
        add(
            !old.is_empty() && self.agents().any(|node| self.upgrades(node) || !self.state(node).has_joined),
            format!(
                "An agent must not be newer than a server, and {} would keep an earlier version.\nSkip the agents too",
                listed(&old)
            ),
        );
        for Machine { host, .. } in self.leaving() {
            add(
                self.registered.is_none(),
                format!(
                    "{} cannot leave the cluster while no API server answers. Repair the servers first",
                    host.name
                ),
            );
            add(
                host.name.contains('@') && self.registration_of(host).is_some(),
                format!(
                    "{} is still in the cluster, and a new machine has its name.\nRemove it first, or choose another name",
                    host.name
                ),
            );
        }
        all
    }

    fn missing_snapshot(&self, name: &str, first: NodeId) -> Option<String> {
        let has_bucket = self.own.snapshots.as_ref().is_some_and(|own| own.bucket.is_some());
        if has_bucket || self.state(first).snapshots.iter().any(|own| own == name) {
            return None;
        }
        let lines = self.members().flat_map(|node| {
            self.state(node).snapshots.iter().map(move |own| format!("\n  {own} on {}", self.host(node).name))
        });
        let (lines, program) = (lines.collect::<String>(), self.own.distribution.as_str());
        Some(format!(
            "No server has the snapshot {name}. The servers have{}{lines}\nTo use another file, copy it into /var/lib/rancher/{program}/server/db/snapshots of a server",
            if lines.is_empty() { " none." } else { ":" }
        ))
    }

    /// Adds the versions, the kind of start and the draining to the installations.
    pub(super) fn complete(&self, changes: &mut BTreeMap<NodeId, Change>) {
        for node in self.members() {
            let start = match (self.snapshot(), self.own.is_server(node), self.servers.first() == Some(&node))
            {
                (Some(name), _, true) => Some(Start::Restore(name.to_owned())),
                (Some(_), true, false) => Some(Start::Rejoin),
                (None, _, true) if self.is_founded_now() => Some(Start::Found),
                _ => None,
            };
            if start.is_some() {
                changes.entry(node).or_insert_with(|| Change::without_effects(node)).installs = true;
            }
            let Some(change) = changes.get_mut(&node).filter(|change| change.installs) else { continue };
            let name = process(self.topology, node);
            for service in change.services.iter_mut().filter(|one| Some(one.name.as_str()) == name) {
                service.new = release(self.topology);
            }
            let was_drained = self.registration(&self.host(node).name).is_some_and(|one| one.is_drained);
            let drains = self.state(node).has_joined
                && (was_drained || self.upgrades(node) && self.has_room_without(node));
            change.kubernetes = Part { start, drained_by: drains.then(|| self.server_for(node)) };
        }
    }

    fn has_room_without(&self, node: NodeId) -> bool {
        self.registered
            .is_some_and(|all| all.iter().any(|one| one.is_ready && one.name != self.host(node).name))
    }

    /// Adds the draining to reboots. Nodes that an interrupted run has left drained come back first, to make room.
    pub(super) fn prepare_reboots(&self, changes: &mut BTreeMap<NodeId, Change>, plan: &mut Plan) {
        for node in self.members() {
            let name = &self.host(node).name;
            if self.registration(name).is_some_and(|one| one.is_drained) {
                plan.steps.extend(self.by_server(Work::Uncordon, Some(name)));
            }
            match changes.get_mut(&node) {
                Some(change) if self.has_room_without(node) => {
                    change.kubernetes.drained_by = Some(self.server_for(node));
                }
                Some(_) => plan.doubt(format!(
                    "the pods of {name} stop with it, because no other node is known to be ready"
                )),
                None => {}
            }
        }
        plan.notes.extend(
            changes.values().any(|one| one.kubernetes.drained_by.is_some()).then(|| DRAIN_NOTE.to_owned()),
        );
    }

    /// Returns a server that can act on a node, if possible another one.
    fn server_for(&self, node: NodeId) -> NodeId {
        let other =
            self.servers.iter().find(|server| **server != node && self.state(**server).nodes.is_some());
        *other.or(self.servers.first()).unwrap_or(&node)
    }

    fn group(&self, change: &Change) -> Group {
        let lacks_quorum =
            self.registered.is_none() && self.state(change.node).has_joined && self.snapshot().is_none();
        match (&change.kubernetes.start, self.topology.kubernetes_on(change.node)) {
            (Some(Start::Found | Start::Restore(_)), _) => Group::First,
            (_, None) => Group::Other,
            _ if !self.own.is_server(change.node) => Group::Agent,
            _ if lacks_quorum => Group::Quorum,
            _ => Group::Server,
        }
    }

    /// Orders the members among themselves. Nodes join through the load balancer, so it comes before a cluster that starts.
    pub(super) fn order(&self, changes: &mut [Change]) {
        let mut members: Vec<Change> =
            changes.iter().filter(|one| self.group(one) != Group::Other).cloned().collect();
        // A replaced server restores the quorum's margin before any other one stops.
        let is_replaced =
            |node| !self.state(node).has_joined && self.survey.is_recorded(self.survey.of(node));
        // New agents make room for the pods of those that leave. In an upgrade, they have to wait for the servers.
        let makes_room = self.leaving().next().is_some()
            && !self.members().any(|node| self.upgrades(node))
            && self.registered.is_some();
        let is_early = |one: &Change| makes_room && one.is_new && self.group(one) == Group::Agent;
        members.sort_by_key(|one| (!is_early(one), self.group(one), !is_replaced(one.node)));
        for (place, member) in changes.iter_mut().filter(|one| self.group(one) != Group::Other).zip(members) {
            *place = member;
        }
        if self.registered.is_none() {
            let proxies = self.topology[self.own.address].haproxy.as_ref().filter(|own| !own.is_direct);
            changes.sort_by_key(|one| {
                (!proxies.is_some_and(|own| own.nodes.contains(&one.node)), self.group(one) == Group::Other)
            });
        }
    }

    /// Splits installations into those that run at the same time. `size` is the limit for nodes that are no servers.
    pub(super) fn batches<'c>(&self, changes: &'c [Change], size: usize) -> Vec<&'c [Change]> {
        let groups = changes.chunk_by(|one, other| self.group(one) == self.group(other));
        let size = |group: &[Change]| match self.group(&group[0]) {
            Group::First | Group::Server => 1,
            Group::Quorum => group.len(),
            Group::Agent | Group::Other => size,
        };
        groups.flat_map(|group| group.chunks(size(group))).collect()
    }

    /// Returns a step that the first server does for the cluster, or for the node with a name.
    fn by_server(&self, work: Work, name: Option<&str>) -> Option<Step> {
        let host = self.host(*self.servers.first()?);
        Some(Step::Kubernetes(Errand { work, on: host.clone(), node: name.unwrap_or(&host.name).to_owned() }))
    }

    fn on_itself(work: Work, host: &Host) -> Step {
        Step::Kubernetes(Errand { work, on: host.clone(), node: host.name.clone() })
    }

    /// Returns the steps that delete the predecessors of empty machines, and the nodes whose machines are gone.
    fn deletions(&self, notes: &mut Vec<String>) -> Vec<Step> {
        let is_empty = |node: &NodeId| !self.state(*node).has_joined && self.servers.first() != Some(node);
        let may_be_known =
            |node: &NodeId| self.registered.is_none() || self.registration(&self.host(*node).name).is_some();
        let replaced = self.members().filter(is_empty).filter(may_be_known).filter(|_| self.exists());
        let mut steps: Vec<Step> = replaced
            .filter_map(|node| self.by_server(Work::Replace(node), Some(&self.host(node).name)))
            .collect();
        for one in self.registered.into_iter().flatten() {
            let is_wanted = self.topology.node_named(&one.name).is_some_and(|node| {
                self.topology.kubernetes_on(node).is_some() && !self.survey.of(node).leaves()
            });
            let is_here = |host: &Host| host.address.to_string() == one.address;
            if is_wanted || self.leaving().any(|machine| is_here(&machine.host)) {
                continue;
            }
            if one.is_ready && !self.members().filter(is_empty).any(|node| is_here(self.host(node))) {
                notes.push(format!("Kubernetes has the node {}, which is Ready and not in the file. The first deployment after its end deletes it", one.name));
            } else {
                steps.extend(self.by_server(Work::Forget, Some(&one.name)));
            }
        }
        steps
    }

    /// Puts the work on the cluster around the installations.
    pub(super) fn add_steps(&self, plan: &mut Plan) {
        let mut steps = std::mem::take(&mut plan.steps);
        let drained: Vec<NodeId> = steps
            .iter()
            .flat_map(Step::changes)
            .filter(|one| one.kubernetes.drained_by.is_some())
            .map(|one| one.node)
            .collect();
        let (is_up, upgrades) = (self.registered.is_some(), self.members().any(|node| self.upgrades(node)));
        let has_charts = is_up && self.servers.first().is_some_and(|node| self.state(*node).has_charts);
        let mut charts =
            self.by_server(Work::Charts, None).filter(|_| self.own.rancher.is_some() && !has_charts);
        let changes_charts = charts.is_some() && !self.survey.history.versions.is_empty();

        let (mut before, mut deletions) = (Vec::new(), self.deletions(&mut plan.notes));
        if is_up {
            before.extend(
                self.by_server(Work::Snapshot, None)
                    .filter(|_| !self.own.has_datastore && (upgrades || changes_charts)),
            );
            before.append(&mut deletions);
            let is_left = |node: &NodeId| {
                !drained.contains(node)
                    && self.state(*node).has_joined
                    && self.registration(&self.host(*node).name).is_some_and(|one| one.is_drained)
            };
            before.extend(
                self.members()
                    .filter(is_left)
                    .filter_map(|node| self.by_server(Work::Uncordon, Some(&self.host(node).name))),
            );
            // The present Rancher can refuse the new Kubernetes.
            before.extend(charts.take_if(|_| upgrades));
            before.extend(self.by_server(Work::RotateToken, None).filter(|_| self.rotates_token()));
        } else if self.snapshot().is_some() {
            before.extend(
                self.members()
                    .filter(|node| self.own.is_server(*node))
                    .map(|node| Self::on_itself(Work::Stop, self.host(node))),
            );
            // A machine can have been replaced since the snapshot.
            let joined = self
                .members()
                .filter(|node| self.state(*node).has_joined && self.servers.first() != Some(node));
            deletions.extend(
                joined.filter_map(|node| self.by_server(Work::ForgetPassword, Some(&self.host(node).name))),
            );
        }
        let start = steps.iter().take_while(|step| matches!(step, Step::Pull(_) | Step::Open(_))).count();
        let starts_api =
            |step: &Step| step.changes().iter().any(|one| self.servers.first() == Some(&one.node));
        let with_api = steps.iter().position(starts_api).map_or(start, |position| position + 1);
        steps.splice(with_api..with_api, deletions);
        steps.splice(start..start, before);

        self.add_removals(&mut steps);
        let restarts = self.restarts(&steps);
        steps.extend(restarts.into_iter().chain(charts));
        plan.steps = steps;
    }

    /// Takes members out of the cluster before they are uninstalled, and before the other firewalls stop allowing them.
    fn add_removals(&self, steps: &mut Vec<Step>) {
        let mut removals = Vec::new();
        steps.retain(|step| {
            let Step::Uninstall(host, _) = step else { return true };
            let Some(Registered { name, .. }) = self.registration_of(host) else { return true };
            removals.extend(self.by_server(Work::Drain, Some(name)));
            removals.push(Self::on_itself(Work::Leave, host));
            removals.extend(self.by_server(Work::Forget, Some(name)));
            removals.push(step.clone());
            false
        });
        let closes = |step: &Step| step.changes().iter().any(|one| one.firewall && !one.is_new);
        let position = steps.iter().position(closes).unwrap_or(steps.len());
        steps.splice(position..position, removals);
    }

    fn restarts(&self, steps: &[Step]) -> Vec<Step> {
        let stops = |node: &NodeId| {
            steps
                .iter()
                .flat_map(Step::changes)
                .any(|one| one.node == *node && one.services.iter().any(|own| own.effect.stops()))
        };
        match self.operation {
            Some(Operation::RotateCertificates) => self
                .members()
                .map(|node| Self::on_itself(Work::RotateCertificates(node), self.host(node)))
                .collect(),
            // Their caches are newer than the cluster.
            Some(Operation::Restore(_)) => {
                let running = self.agents().filter(|node| self.state(*node).has_joined && !stops(node));
                running.map(|node| Self::on_itself(Work::Restart, self.host(node))).collect()
            }
            _ => Vec::new(),
        }
    }

    pub(super) fn add_warnings(&self, plan: &mut Plan) {
        let upgrades = self.members().any(|node| self.upgrades(node));
        let server = self.topology[self.own.server_service].name.to_string();
        if let (Some(name), Some(first)) = (self.snapshot(), self.servers.first())
            && self.missing_snapshot(name, *first).is_none()
            && !self.state(*first).snapshots.iter().any(|own| own == name)
        {
            plan.notes.push(format!(
                "no server has {name}, and the bucket is asked only after all servers have stopped: check that the name is there"
            ));
        }
        let drains = |step: &Step| {
            matches!(step, Step::Kubernetes(Errand { work: Work::Drain, .. }))
                || step.changes().iter().any(|one| one.kubernetes.drained_by.is_some())
        };
        if plan.steps.iter().any(drains) {
            plan.notes.push(DRAIN_NOTE.to_owned());
        }
        if upgrades && self.own.has_datastore {
            plan.notes.push("an upgrade cannot be undone without a backup of the database, and this deployment takes none".to_owned());
        }
        if self.is_founded_now() && !self.survey.history.versions.is_empty() {
            plan.notes.push("no server has data, so the new cluster is empty. `rancher-gen kubernetes restore` brings an earlier one back".to_owned());
        }
        plan.is_final = upgrades || self.operation.is_some();
        match self.operation {
            Some(Operation::Restore(name)) => {
                plan.interruptions.retain(|one| one.name != server);
                plan.interrupt(&server, None, format!("all servers and their pods stop, and every change in the cluster since {name} is lost"));
                for Machine { host, .. } in
                    self.own.servers.iter().map(|node| self.survey.of(*node)).filter(|one| one.is_skipped)
                {
                    plan.notes.push(format!(
                        "{} has the data from before the restore. Keep it switched off, and reinstall it",
                        host.name
                    ));
                }
            }
            Some(Operation::RotateCertificates)
                if self.servers.len() < if self.own.has_datastore { 2 } else { 3 } =>
            {
                plan.interrupt(&server, None, "it has too few servers to restart one".to_owned());
            }
            Some(Operation::Remove(name)) => {
                plan.unchecked.push(format!("the cluster was not checked without {name}"));
                plan.notes
                    .push(format!("remove {name} from the file next, or the next deployment adds it again"));
            }
            _ => {}
        }
    }
}
