//! The reports that a healthy cluster would give, derived from its topology and its rendered files.
//!
//! `plan` uses them. It derives reports, and no steps. The test with accidents compares them with those of real nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::sync::Arc;

use rancher_topology::change::resources::lost_machines;
use rancher_topology::document::Provider;
use rancher_topology::product::stored_data;
use rancher_topology::rollout::{ChangedFiles, active_check, installed_on};
use rancher_topology::topology::{NodeId, Topology};

use super::kubernetes::{process, release};
use super::{Machine, Survey, folders, identity, recorded};
use crate::deploy::history::{Record, Version};
use crate::output::{jobs, second_ports};
use crate::remote::Host;
use crate::remote::protocol::backups::Retention;
use crate::remote::protocol::changes::{ComposeFile, InstalledPath, PendingChanges};
use crate::remote::protocol::failure::Problem;
use crate::remote::protocol::jobs::JobState;
use crate::remote::protocol::kubernetes::{Member, Registered};
use crate::remote::protocol::mesh::{MeshMember, PublicKey};
use crate::remote::protocol::reports::Inspection;
use crate::remote::protocol::state::{ClusterRecord, Container, DataClaim, InstanceHealth, NodeState, Usage};
use crate::rollout::changed_files_of;

/// The contents of rendered files, by their paths.
pub(crate) type Files = BTreeMap<String, Arc<str>>;

/// The starts of the names in a node's folder that `install.sh` only reads.
const NOT_INSTALLED: [&str; 14] = [
    "README.md",
    "iptables/complete/",
    "mesh/",
    "install.sh",
    "node.conf",
    "probe.sh",
    "charts/",
    "installer/data",
    jobs::LIST,
    "installer/waits.list",
    "installer/job-servers.list",
    "installer/ports.list",
    "installer/volumes.list",
    "installer/certificates.list",
];

struct HealthyCluster<'a> {
    old: &'a Topology,
    files: &'a Files,
    version: &'a Version,
    /// The old nodes by their addresses.
    nodes: BTreeMap<Ipv4Addr, NodeId>,
    /// The old nodes that Terraform deletes or replaces.
    lost: BTreeSet<NodeId>,
}

/// The contents of the files in the old and the new folder of a machine, by their names.
struct NodeFolders<'a> {
    old: BTreeMap<&'a str, &'a str>,
    new: BTreeMap<&'a str, &'a str>,
}

/// Returns the survey of a cluster that runs `old` without a fault. Each address is one machine, and each tag
/// one build.
pub(in crate::deploy) fn survey(old: &Topology, files: &Files, version: &Version) -> Survey {
    let new = &version.topology;
    let nodes = old.node_ids().map(|node| (old[node].machine_address, node)).collect();
    let cluster = HealthyCluster { old, files, version, nodes, lost: lost_machines(old, new) };
    let mut machines = cluster.machines();
    if let Some(machine) = machines.iter_mut().min_by_key(|machine| !machine.state.installed) {
        machine.state.cluster = Some(cluster_record(old));
    }
    // This comes before the record is read: that of another cluster must not lead to its machines.
    if let Some(mismatch) =
        identity::compare(old, new, &new.nodes.iter().map(|node| node.machine_address).collect())
    {
        for machine in machines.iter_mut().filter(|machine| machine.state.installed) {
            identity::exclude(machine, mismatch.clone());
        }
    }
    let former_hosts = recorded::former_hosts(new, &machines);
    let former_machines = former_hosts.into_iter().map(|host| cluster.former_machine(host)).collect();
    let mut survey = Survey::new(new, machines, former_machines);
    survey.find_recreated(version);
    survey.earlier = vec![old.clone()];
    survey.history.versions = vec![Record::default()];
    survey.leaves_aws_balancers = *new.network.provider == Provider::Aws;
    survey.is_assumed = true;
    survey
}

impl HealthyCluster<'_> {
    /// Returns the nodes of the new topology with their answers.
    fn machines(&self) -> Vec<Machine> {
        let new = &self.version.topology;
        let pairs = new
            .node_ids()
            .filter_map(|node| Some((node, self.node_at(new[node].machine_address)?)))
            .collect();
        let changes = changed_files_of(&pairs, (self.old, self.files), (new, &self.version.tree));
        let mut machines = Vec::new();
        for node in new.node_ids() {
            let inspection = self.inspect(node, changes.get(&node));
            machines.push(Machine::new(Host::of(new, node), Some(node), Ok(inspection)));
        }
        machines
    }

    fn former_machine(&self, host: Host) -> Machine {
        let answer = match self.node_at(host.address) {
            Some(old_node) => Ok(Inspection::from(self.state(old_node))),
            None => Err(Problem::Unreachable("Terraform deletes it".to_owned())),
        };
        Machine::new(host, None, answer)
    }

    /// Returns the old node whose machine has an address after `terraform apply`.
    fn node_at(&self, address: Ipv4Addr) -> Option<NodeId> {
        self.nodes.get(&address).copied().filter(|node| !self.lost.contains(node))
    }

    /// Returns the answer of an old node to `--status`.
    fn state(&self, old_node: NodeId) -> NodeState {
        let mut state = NodeState {
            installed: true,
            was_healthy: true,
            kubernetes: self.member(old_node),
            targets: haproxy_targets(self.old, old_node),
            retention: retention(self.old, old_node),
            ..NodeState::default()
        };
        add_running_services(&mut state, self.old, old_node);
        add_data_and_roles(&mut state, self.old, old_node);
        add_mesh(&mut state, self.old, old_node);
        super::healthy_members::add(&mut state, self.old, old_node);
        state
    }

    fn member(&self, old_node: NodeId) -> Member {
        let Some(kubernetes) = self.old.kubernetes_on(old_node) else { return Member::default() };
        let mut member =
            Member { version: kubernetes.version.to_string(), has_joined: true, ..Member::default() };
        if kubernetes.is_server(old_node) {
            let nodes = kubernetes.servers.iter().chain(&kubernetes.agents);
            member.nodes = Some(nodes.map(|node| self.registered(*node, &member.version)).collect());
        }
        member
    }

    fn registered(&self, old_node: NodeId, version: &str) -> Registered {
        Registered {
            name: self.old[old_node].name.to_string(),
            address: self.old[old_node].address.to_string(),
            is_ready: !self.lost.contains(&old_node),
            version: version.to_owned(),
            is_drained: false,
        }
    }

    /// Returns the answer of a new node to `--inspect`.
    fn inspect(&self, node: NodeId, changes: Option<&ChangedFiles>) -> Inspection {
        let new = &self.version.topology;
        let old_node = self.node_at(new[node].machine_address);
        let folders = NodeFolders {
            old: old_node.map_or_default(|old_node| self.old_folder(old_node)),
            new: self.new_folder(node),
        };
        let differing = folders.differing_names();

        let mut state = old_node.map_or_default(|old_node| self.state(old_node));
        state.kubernetes.has_charts = !differing.iter().any(|name| name.starts_with("charts/"));

        let firewall = old_node.is_none() || changes.is_some_and(|changes| changes.firewall);
        let has_downloads =
            old_node.is_some_and(|old_node| downloads(new, node).is_subset(&downloads(self.old, old_node)));
        let mut pending = PendingChanges {
            changed: firewall,
            firewall,
            joins_mesh: differing.iter().any(|name| name.starts_with("mesh/")),
            pull: !has_downloads || differing.contains("disk.sh"),
            due_jobs: Vec::from_iter(jobs::due(folders.old_text(jobs::LIST), folders.new_text(jobs::LIST))),
            empty_data: self.empty_data(node, &state),
            second_ports: second_ports::in_folder(folders.new.keys().copied()),
            ..PendingChanges::default()
        };
        add_changed_files(&mut pending, &folders, &differing);
        self.add_wanted_services(&mut pending, node, &folders, changes);
        Inspection { state, pending }
    }

    /// Adds the services of a new node, and their restarts and reloads.
    fn add_wanted_services(
        &self,
        pending: &mut PendingChanges,
        node: NodeId,
        folders: &NodeFolders<'_>,
        changes: Option<&ChangedFiles>,
    ) {
        for (name, service) in installed_on(&self.version.topology, node) {
            let name = name.to_string();
            let has_new_certificate = changes.is_some_and(|changes| changes.certificates.contains(&name));
            let has_new_settings = changes.is_some_and(|changes| changes.recreated.contains(&name));
            if has_new_certificate || (has_new_settings && !service.is_container()) {
                pending.restarts.push(name.clone());
            } else if folders.reloads(&name) {
                pending.reloads.push(name.clone());
            }
            pending.wanted.push(name);
        }
    }

    /// Returns the data folders of a new node that its machine lacks.
    fn empty_data(&self, node: NodeId, state: &NodeState) -> Vec<String> {
        let new = &self.version.topology;
        let mut paths = Vec::new();
        for instance in new.instances_on(node) {
            for path in stored_data(new, new[*instance].service) {
                let is_claimed = state.data.iter().any(|claim| claim.path == path);
                if !is_claimed && !self.is_on_kept_disk(node, path) {
                    paths.push(path.to_owned());
                }
            }
        }
        paths
    }

    /// True if Terraform replaces the machine of a new node, and this folder stays on its data disk.
    fn is_on_kept_disk(&self, node: NodeId, path: &str) -> bool {
        let new = &self.version.topology;
        let Some(old_node) = self.nodes.get(&new[node].machine_address) else { return false };
        self.lost.contains(old_node)
            && new.is_on_data_disk(node, path)
            && self.old.is_on_data_disk(*old_node, path)
    }

    fn old_folder(&self, old_node: NodeId) -> BTreeMap<&str, &str> {
        let folder = format!("nodes/{}/", self.old[old_node].name);
        self.files
            .range(folder.clone()..)
            .map_while(|(path, text)| Some((path.strip_prefix(&folder)?, &**text)))
            .collect()
    }

    fn new_folder(&self, node: NodeId) -> BTreeMap<&str, &str> {
        let folder = format!("nodes/{}/", self.version.topology[node].name);
        self.version
            .tree
            .below(&folder)
            .map(|(path, file)| (&path.as_str()[folder.len()..], &*file.contents))
            .collect()
    }
}

impl<'a> NodeFolders<'a> {
    fn differing_names(&self) -> BTreeSet<&'a str> {
        let names = self.old.keys().chain(self.new.keys()).copied();
        names.filter(|name| self.old.get(*name) != self.new.get(*name)).collect()
    }

    fn old_text(&self, name: &str) -> &'a str {
        self.old.get(name).copied().unwrap_or_default()
    }

    fn new_text(&self, name: &str) -> &'a str {
        self.new.get(name).copied().unwrap_or_default()
    }

    /// True if a process can reload, and the contents of its files change.
    fn reloads(&self, process: &str) -> bool {
        let file = format!("processes/{process}/settings");
        let old_settings = self.old_text(&file);
        let new_settings = self.new_text(&file);
        setting(new_settings, "reloads\t").is_some()
            && setting(old_settings, "contents\t") != setting(new_settings, "contents\t")
    }
}

fn setting<'s>(settings: &'s str, key: &str) -> Option<&'s str> {
    settings.lines().find(|line| line.starts_with(key))
}

fn cluster_record(topology: &Topology) -> ClusterRecord {
    ClusterRecord {
        nodes: topology.nodes.iter().map(|node| (node.name.to_string(), node.machine_address)).collect(),
        ssh: BTreeMap::new(),
        data: recorded::lines(&folders(topology)),
    }
}

/// Returns the addresses to which the `haproxy` of a node sends clients.
fn haproxy_targets(topology: &Topology, node: NodeId) -> Vec<Ipv4Addr> {
    let mut addresses = BTreeSet::new();
    for (id, haproxy) in topology.haproxies() {
        if !haproxy.is_direct && haproxy.nodes.contains(&node) {
            addresses.extend(topology[id].targets.iter().map(|target| topology[*target].address));
        }
    }
    Vec::from_iter(addresses)
}

/// Returns the installed `backup` of each service on a node. The age of the backups is unknown.
fn retention(topology: &Topology, node: NodeId) -> Vec<Retention> {
    let Some(backups) = &topology.backups else { return Vec::new() };
    let services = backups.services.iter().map(|backup| &topology[backup.service]);
    services
        .filter(|service| service.placement.contains(&node))
        .map(|service| Retention {
            service: service.name.to_string(),
            days: backups.keep.count(),
            has_backups: true,
            oldest: None,
            can_be_behind: false,
            is_behind: false,
        })
        .collect()
}

fn add_running_services(state: &mut NodeState, topology: &Topology, node: NodeId) {
    for (name, service) in installed_on(topology, node) {
        let name = name.to_string();
        let image = if process(topology, node) == Some(name.as_str()) {
            release(topology)
        } else {
            service.image().map(str::to_owned)
        };
        if let Some(image) = image {
            state.containers.push(Container { name: name.clone(), image, started: String::new() });
        }
        state.health.instances.push(InstanceHealth { name, problem: None });
    }
}

/// Adds the data, the jobs and the active members of a node.
fn add_data_and_roles(state: &mut NodeState, topology: &Topology, node: NodeId) {
    for instance in topology.instances_on(node) {
        let id = topology[*instance].service;
        let service = &topology[id];
        for path in stored_data(topology, id) {
            let claim =
                DataClaim { usage: Usage::Used, service: service.name.to_string(), path: path.to_owned() };
            state.data.push(claim);
        }
        let name = topology.container_name(*instance).to_string();
        if service.is_job() {
            state.jobs.push(JobState {
                name,
                image: service.image().map_or_default(str::to_owned),
                ..JobState::default()
            });
        } else if service.placement.first() == Some(&node) && active_check(topology, *instance).is_some() {
            state.active.push(name);
        }
    }
}

fn add_mesh(state: &mut NodeState, topology: &Topology, node: NodeId) {
    let Some(mesh) = &topology.wireguard else { return };
    state.mesh_address = Some(topology[node].address);
    for member in topology.node_ids() {
        state.mesh_members.push(MeshMember::of(
            topology,
            mesh,
            member,
            PublicKey::invented(member.position()),
        ));
    }
}

fn add_changed_files(pending: &mut PendingChanges, folders: &NodeFolders<'_>, differing: &BTreeSet<&str>) {
    for &name in differing {
        if NOT_INSTALLED.iter().any(|start| name.starts_with(start)) {
            continue;
        }
        pending.changed = true;
        if folders.new.contains_key(name) {
            pending.put.push(InstalledPath::of(name));
        }
        if name.starts_with("compose")
            && let Some(&text) = folders.old.get(name)
        {
            pending.compose_files.push(ComposeFile { name: name.to_owned(), text: text.to_owned() });
        }
    }
}

/// Returns the images, the packages and the release of Kubernetes that a node needs.
fn downloads(topology: &Topology, node: NodeId) -> BTreeSet<String> {
    let mut downloads = BTreeSet::new();
    for instance in topology.instances_on(node) {
        let service = &topology[topology[*instance].service];
        if let Some(process) = service.process() {
            downloads.extend(process.packages.iter().map(ToString::to_string));
        }
        downloads.extend(service.image().map(str::to_owned));
    }
    if topology.wireguard.is_some() {
        downloads.insert("wireguard-tools".to_owned());
    }
    if topology.alert_secrets(node).next().is_some() {
        downloads.insert("curl".to_owned());
    }
    if topology.kubernetes_on(node).is_some() {
        downloads.extend(release(topology));
    }
    downloads
}
