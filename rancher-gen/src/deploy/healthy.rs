//! The reports that a healthy cluster would give, derived from its topology and its rendered files.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::sync::Arc;

use rancher_topology::change::resources::lost_machines;
use rancher_topology::collections::CollectBTree as _;
use rancher_topology::rollout::planning::{installed_on, is_on_data_disk};
use rancher_topology::rollout::{ChangedFiles, active_check, stored_data};
use rancher_topology::topology::{NodeId, Service, Topology};

use super::identity;
use super::kubernetes::{process, release};
use super::machine::Machine;
use super::survey::{Survey, folders};
use super::version::{Record, Version};
use crate::output::jobs;
use crate::remote::{ClusterRecord, Host, JobState, Member, Problem, Registered, Reply};
use crate::rollout::changed_files_of;

/// The contents of rendered files, by their paths.
pub type Files = BTreeMap<String, Arc<str>>;

/// The same for the folder of one node.
type Folder<'f> = BTreeMap<&'f str, &'f str>;

/// The starts of the names in a node's folder that `install.sh` only reads.
const NOT_INSTALLED: [&str; 11] = [
    "install.sh",
    "node.conf",
    "probe.sh",
    "charts/",
    "data",
    "jobs.list",
    "waits.list",
    "job-servers.list",
    "ports.list",
    "volumes.list",
    "certificates.list",
];

struct Healthy<'a> {
    old: &'a Topology,
    files: &'a Files,
    version: &'a Version,
    /// The old nodes by their addresses.
    nodes: BTreeMap<Ipv4Addr, NodeId>,
    /// The old nodes that Terraform deletes or replaces.
    lost: BTreeSet<NodeId>,
}

/// Returns the survey of a cluster that runs `old` without a fault. Each address is one machine, and each tag one build.
pub(super) fn survey(old: &Topology, files: &Files, version: &Version) -> Survey {
    let new = &version.topology;
    let nodes = old.node_ids().map(|node| (old[node].address, node)).collect();
    let cluster = Healthy { old, files, version, nodes, lost: lost_machines(old, new) };
    let pairs = new.node_ids().filter_map(|node| Some((node, cluster.at(new[node].address)?))).collect();
    let changes = changed_files_of(&pairs, (old, files), (new, &version.tree));
    let answer =
        |node| Machine::new(Host::of(new, node), Some(node), Ok(cluster.inspect(node, changes.get(&node))));
    let mut machines: Vec<Machine> = new.node_ids().map(answer).collect();
    if let Some(first) = machines.iter_mut().min_by_key(|one| !one.reply.installed) {
        first.reply.cluster = Some(ClusterRecord {
            ssh: std::collections::BTreeMap::new(),
            nodes: old.nodes.iter().map(|node| (node.name.to_string(), node.address)).collect(),
            data: folders(old)
                .iter()
                .map(|one| format!("{}\t{}\t{}", one.node, one.service, one.path))
                .collect(),
        });
    }
    if let Some(mismatch) = identity::compare(old, new, &new.nodes.iter().map(|node| node.address).collect())
    {
        for machine in machines.iter_mut().filter(|one| one.reply.installed) {
            identity::exclude(machine, mismatch.clone());
        }
    }
    let former = |host: &Host| {
        let state = cluster.at(host.address).map(|node| cluster.state(node));
        Machine::new(
            host.clone(),
            None,
            state.ok_or_else(|| Problem::Unreachable("Terraform deletes it".to_owned())),
        )
    };
    let mut survey = Survey::new(new, machines, &|_, hosts| hosts.iter().map(former).collect());
    (survey.earlier, survey.history.versions, survey.is_assumed) =
        (vec![old.clone()], vec![Record::default()], true);
    survey
}

impl Healthy<'_> {
    /// Returns the old node whose machine has an address after `terraform apply`.
    fn at(&self, address: Ipv4Addr) -> Option<NodeId> {
        self.nodes.get(&address).copied().filter(|node| !self.lost.contains(node))
    }

    /// Returns the answer of an old node to `--status`.
    fn state(&self, node: NodeId) -> Reply {
        let old = self.old;
        let mut reply =
            Reply { installed: true, was_healthy: true, kubernetes: self.member(node), ..Reply::default() };
        for (name, service) in installed_on(old, node) {
            let image = if process(old, node) == Some(&name) {
                release(old)
            } else {
                service.is_container().then(|| service.image.clone())
            };
            reply.containers.extend(image.map(|image| [name.to_string(), image, String::new()]));
            reply.health.push((name.to_string(), None));
        }
        for instance in old.instances_on(node) {
            let (id, name) = (old[*instance].service, old.container_name(*instance).to_string());
            reply.data.extend(
                stored_data(old, id).into_iter().map(|path| ["used", &old[id].name, path].map(str::to_owned)),
            );
            if old[id].is_job() {
                reply.jobs.push(JobState { name, image: old[id].image.clone(), ..JobState::default() });
            } else if old[id].placement.first() == Some(&node) && active_check(old, *instance).is_some() {
                reply.active.push(name);
            }
        }
        reply
    }

    fn member(&self, node: NodeId) -> Member {
        let Some(own) = self.old.kubernetes_on(node) else { return Member::default() };
        let version = own.version.to_string();
        let registered = own.servers.iter().chain(&own.agents).map(|node| Registered {
            name: self.old[*node].name.to_string(),
            address: self.old[*node].address.to_string(),
            is_ready: !self.lost.contains(node),
            version: version.clone(),
            is_drained: false,
        });
        let nodes = own.is_server(node).then(|| registered.collect());
        Member { version, has_joined: true, nodes, ..Member::default() }
    }

    /// Returns the answer of a new node to `--inspect`.
    fn inspect(&self, node: NodeId, changes: Option<&ChangedFiles>) -> Reply {
        let (old, new) = (self.old, &self.version.topology);
        let was = self.at(new[node].address);
        let mut reply = was.map(|was| self.state(was)).unwrap_or_default();
        let (before, after) =
            (was.map(|was| self.old_folder(was)).unwrap_or_default(), self.new_folder(node));
        let differing =
            before.keys().chain(after.keys()).filter(|name| before.get(*name) != after.get(*name));
        let differing: BTreeSet<&str> = differing.copied().collect_btree();
        for name in differing.iter().filter(|name| !NOT_INSTALLED.iter().any(|start| name.starts_with(start)))
        {
            reply.changed = true;
            reply.put.extend(after.contains_key(name).then(|| format!("/etc/rancher-gen/{name}")));
            let earlier = before.get(name).filter(|_| name.starts_with("compose"));
            reply.compose_files.extend(earlier.map(|text| [*name, text].map(str::to_owned)));
        }
        reply.firewall = was.is_none() || changes.is_some_and(|own| own.firewall);
        reply.changed |= reply.firewall;
        reply.kubernetes.has_charts = !differing.iter().any(|name| name.starts_with("charts/"));
        let both = |name: &str| [&before, &after].map(|folder| folder.get(name).copied().unwrap_or_default());
        let [earlier_jobs, present_jobs] = both(jobs::LIST);
        reply.due_jobs = Vec::from_iter(jobs::due(earlier_jobs, present_jobs));
        for (name, service) in installed_on(new, node) {
            let name = name.to_string();
            let settings = both(&format!("processes/{name}/settings"));
            let setting = |key: &str| settings.map(|text| text.lines().find(|line| line.starts_with(key)));
            if changes.is_some_and(|own| {
                own.certificates.contains(&name) || !service.is_container() && own.recreated.contains(&name)
            }) {
                reply.restarts.push(name.clone());
            } else if setting("reloads\t")[1].is_some()
                && setting("contents\t")[0] != setting("contents\t")[1]
            {
                reply.reloads.push(name.clone());
            }
            reply.wanted.push(name);
        }
        reply.pull = was.is_none_or(|was| !downloads(new, node).is_subset(&downloads(old, was)))
            || differing.contains("disk.sh");
        let keeps_disk = |path: &str| {
            is_on_data_disk(new, node, path)
                && self.nodes.get(&new[node].address).is_some_and(|was| is_on_data_disk(old, *was, path))
        };
        let paths = new.instances_on(node).iter().flat_map(|one| stored_data(new, new[*one].service));
        let is_filled =
            |path: &str| was.is_none() && keeps_disk(path) || reply.data.iter().any(|[.., own]| own == path);
        reply.empty_data = paths.filter(|path| !is_filled(path)).map(str::to_owned).collect();
        reply
    }

    fn old_folder(&self, node: NodeId) -> Folder<'_> {
        let folder = format!("nodes/{}/", self.old[node].name);
        self.files
            .range(folder.clone()..)
            .map_while(|(path, text)| Some((path.strip_prefix(&folder)?, &**text)))
            .collect()
    }

    fn new_folder(&self, node: NodeId) -> Folder<'_> {
        let folder = format!("nodes/{}/", self.version.topology[node].name);
        self.version
            .tree
            .below(&folder)
            .map(|(path, file)| (&path.as_str()[folder.len()..], &*file.contents))
            .collect()
    }
}

/// Returns the images, the packages and the release of Kubernetes that a node needs.
fn downloads(topology: &Topology, node: NodeId) -> BTreeSet<String> {
    let of = |own: &Service| match &own.process {
        Some(process) => process.packages.iter().map(ToString::to_string).collect(),
        None => Vec::from_iter(own.is_container().then(|| own.image.clone())),
    };
    let services = topology.instances_on(node).iter().flat_map(|one| of(&topology[topology[*one].service]));
    let curl = topology.alert_secrets(node).map(|_| "curl".to_owned());
    services.chain(curl).chain(topology.kubernetes_on(node).and_then(|_| release(topology))).collect_btree()
}
