//! The state of a cluster of Kubernetes. All answers follow from the reports of the nodes, never from their position.

mod installations;
mod notes;
mod obstacles;

use rancher_topology::Topology;
use rancher_topology::topology::{Kubernetes, NodeId};

use crate::deploy::plan::PlanInput;
use crate::deploy::request::Request;
use crate::deploy::step::Change;
use crate::deploy::survey::{Machine, Survey};
use crate::remote::Host;
use crate::remote::protocol::kubernetes::{Member, Registered};

#[derive(Clone)]
pub(in crate::deploy::plan) struct KubernetesCluster<'a> {
    pub(in crate::deploy::plan) topology: &'a Topology,
    pub(in crate::deploy::plan) settings: &'a Kubernetes,
    survey: &'a Survey,
    request: &'a Request,
    /// The servers that the deployment may change. Those that are fit to act for the cluster come first.
    servers: Vec<NodeId>,
    /// The nodes that the API lists. `None` if no API answers, or if a restore replaces the list.
    registered: Option<&'a [Registered]>,
}

impl<'a> KubernetesCluster<'a> {
    pub(in crate::deploy::plan) fn of(
        PlanInput { topology, survey, request, .. }: PlanInput<'a>,
    ) -> Option<Self> {
        let settings = topology.kubernetes.as_ref()?;
        let snapshot = request.kubernetes_snapshot();
        let mut servers: Vec<NodeId> = survey.members().map(|(node, _)| node).collect();
        servers.retain(|node| settings.is_server(*node));
        servers.sort_by_key(|node| {
            let state = &survey.of(*node).state;
            let member = &state.kubernetes;
            let has_snapshot = member.snapshots.iter().any(|name| Some(name.as_str()) == snapshot);
            let unhealthy = state.health.unhealthy().count();
            (!has_snapshot, member.nodes.is_none(), !member.has_joined, !member.is_founding, unhealthy)
        });
        let registered = match (servers.first(), snapshot) {
            (Some(first), None) => survey.of(*first).state.kubernetes.nodes.as_deref(),
            _ => None,
        };
        Some(Self { topology, settings, survey, request, servers, registered })
    }

    pub(in crate::deploy::plan) fn member(&self, node: NodeId) -> &'a Member {
        &self.survey.of(node).state.kubernetes
    }

    pub(in crate::deploy::plan) fn host(&self, node: NodeId) -> &'a Host {
        &self.survey.of(node).host
    }

    pub(in crate::deploy::plan) fn name(&self, node: NodeId) -> &'a str {
        &self.host(node).name
    }

    /// Returns the server that acts for the cluster, and that founds or restores it.
    pub(in crate::deploy::plan) fn first_server(&self) -> Option<&'a Host> {
        Some(self.host(*self.servers.first()?))
    }

    pub(in crate::deploy::plan) fn is_first_server(&self, node: NodeId) -> bool {
        self.servers.first() == Some(&node)
    }

    pub(in crate::deploy::plan) fn installs_first_server(&self, changes: &[Change]) -> bool {
        changes.iter().any(|change| self.is_first_server(change.node))
    }

    pub(in crate::deploy::plan) fn agents(&self) -> impl Iterator<Item = NodeId> {
        let nodes = self.survey.members().map(|(node, _)| node);
        nodes.filter(|node| self.settings.agents.binary_search(node).is_ok())
    }

    /// Returns the nodes that the deployment may change, the servers first.
    pub(in crate::deploy::plan) fn members(&self) -> impl Iterator<Item = NodeId> {
        let servers = self.settings.servers.iter().copied().filter(|node| self.servers.contains(node));
        servers.chain(self.agents())
    }

    /// Returns the snapshot that the user restores.
    pub(in crate::deploy::plan) fn snapshot(&self) -> Option<&'a str> {
        self.request.kubernetes_snapshot()
    }

    pub(in crate::deploy::plan) const fn api_answers(&self) -> bool {
        self.registered.is_some()
    }

    /// Returns the registration of a machine that is in the cluster with its present address.
    pub(in crate::deploy::plan) fn registration_of(&self, host: &Host) -> Option<&'a Registered> {
        self.registered?.iter().find(|node| is_at(node, host))
    }

    /// Returns the members that an interrupted run has left cordoned.
    pub(in crate::deploy::plan) fn drained_members(&self) -> Vec<NodeId> {
        self.members().filter(|node| self.is_drained(*node)).collect()
    }

    /// Returns the empty machines whose name the cluster can know from a predecessor.
    pub(in crate::deploy::plan) fn replaced_members(&self) -> Vec<NodeId> {
        if !self.exists() {
            return Vec::new();
        }
        let may_be_known =
            |node: &NodeId| !self.api_answers() || self.registration(self.name(*node)).is_some();
        self.empty_members().filter(may_be_known).collect()
    }

    /// Returns the names of the registered nodes whose machines are gone.
    pub(in crate::deploy::plan) fn lost_nodes(&self) -> Vec<&'a str> {
        self.unwanted_nodes().filter(|node| self.is_gone(node)).map(|node| node.name.as_str()).collect()
    }

    pub(in crate::deploy::plan) fn needs_snapshot(&self) -> bool {
        let changes_charts = self.needs_charts() && !self.survey.history.versions.is_empty();
        !self.settings.has_datastore && (self.upgrades_any() || changes_charts)
    }

    pub(in crate::deploy::plan) fn needs_charts(&self) -> bool {
        let has_charts =
            self.api_answers() && self.servers.first().is_some_and(|node| self.member(*node).has_charts);
        (self.settings.rancher.is_some() || self.settings.external_tls.is_some()) && !has_charts
    }

    /// The present Rancher can refuse the new Kubernetes, so in an upgrade the charts come before the nodes.
    pub(in crate::deploy::plan) fn applies_charts_first(&self) -> bool {
        self.api_answers() && self.upgrades_any()
    }

    /// A server that already has the new token shows that an earlier run has rotated it.
    pub(in crate::deploy::plan) fn rotates_token(&self) -> bool {
        let mut joined =
            self.servers.iter().map(|node| self.member(*node)).filter(|member| member.has_joined);
        self.snapshot().is_none() && self.exists() && joined.all(|member| member.token_changes)
    }

    fn exists(&self) -> bool {
        self.snapshot().is_some() || self.servers.iter().any(|node| self.member(*node).has_joined)
    }

    fn is_founded_now(&self) -> bool {
        !self.settings.has_datastore && !self.exists()
    }

    fn upgrades(&self, node: NodeId) -> bool {
        let member = self.member(node);
        member.has_joined && member.version != self.settings.version.to_string()
    }

    fn upgrades_any(&self) -> bool {
        self.members().any(|node| self.upgrades(node))
    }

    fn registration(&self, name: &str) -> Option<&'a Registered> {
        self.registered?.iter().find(|node| node.name == name)
    }

    fn is_drained(&self, node: NodeId) -> bool {
        self.registration(self.name(node)).is_some_and(|registration| registration.is_drained)
    }

    /// Returns the members that leave, and can still be told so.
    fn leaving(&self) -> impl Iterator<Item = &'a Machine> {
        let machines = self.survey.machines.iter();
        machines
            .filter(|machine| machine.leaves() && machine.takes_part() && machine.state.kubernetes.has_joined)
    }

    /// The first server is left out, because it cannot delete its own predecessor.
    fn empty_members(&self) -> impl Iterator<Item = NodeId> {
        self.members().filter(|node| !self.member(*node).has_joined && !self.is_first_server(*node))
    }

    /// Returns the registered nodes that are not in the file, and that do not leave by a step of their own.
    fn unwanted_nodes(&self) -> impl Iterator<Item = &'a Registered> {
        self.registered.into_iter().flatten().filter(|registration| {
            let node = self.topology.node_named(&registration.name);
            let is_wanted = node.is_some_and(|node| {
                self.topology.kubernetes_on(node).is_some() && !self.survey.of(node).leaves()
            });
            !is_wanted && !self.leaving().any(|machine| is_at(registration, &machine.host))
        })
    }

    /// A node can still be listed as ready when an empty machine already has its address.
    fn is_gone(&self, registration: &Registered) -> bool {
        !registration.is_ready || self.empty_members().any(|node| is_at(registration, self.host(node)))
    }
}

fn is_at(registration: &Registered, host: &Host) -> bool {
    registration.address == host.node_address().to_string()
}
