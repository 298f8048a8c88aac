//! Simulated nodes that also have host processes, timers, downloads and Kubernetes. They know only their own files.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, SocketAddrV4};
use std::sync::Mutex;

use serde_json::Value;

use super::containers::Simulation;
use super::files::{Files, below, image_in, value};
use crate::remote::protocol::changes::InstalledPath;
use crate::remote::protocol::failure::Problem;
use crate::remote::protocol::installation::Install;
use crate::remote::protocol::jobs::JobState;
use crate::remote::protocol::kubernetes::Registered;
use crate::remote::protocol::reports::{Inspect, Inspection, TakeLock};
use crate::remote::protocol::state::{Container, InstanceHealth, NodeState};
use crate::remote::protocol::{NodeRequest, Remarks, decode, encode};
use crate::remote::{Host, Nodes, locked};

/// The starts of the installed paths that `Simulation` does not compare.
const HOST_FILES: [&str; 7] = [
    "processes/",
    "systemd/",
    "kubernetes.conf",
    "installer/health.sh",
    "start.",
    "prepare.",
    "installer/guarded.list",
];

/// The starts of the lines that name an image, a package or a release of Kubernetes.
const DOWNLOADS: [&str; 3] = ["    image: ", "package\t", "K8S_VERSION="];

#[derive(Default)]
pub(in crate::deploy) struct Complete {
    pub(super) nodes: Simulation,
    pub(super) installed: Mutex<Installations>,
}

type Installations = BTreeMap<Ipv4Addr, Installation>;

/// The whole folder that a node has installed.
pub(super) struct Installation {
    node: String,
    pub(super) files: Files,
}

impl Nodes for Complete {
    fn send(&self, host: &Host, request: &dyn NodeRequest, on_line: &dyn Fn(&str)) -> Result<Value, Problem> {
        if let Some(install) = request.downcast::<Install>() {
            return self.install(host, install, on_line);
        }
        let reply = self.nodes.send(host, request, on_line)?;
        if request.is::<TakeLock>() {
            let mut state: NodeState = decode(reply)?;
            self.add_state(host, &mut state);
            return Ok(encode(&state));
        }
        if request.is::<Inspect>() {
            let mut inspection: Inspection = decode(reply)?;
            self.add_state(host, &mut inspection.state);
            self.add_changes(host, &mut inspection);
            return Ok(encode(&inspection));
        }
        Ok(reply)
    }

    fn copy(&self, from: &Host, to: &Host, folder: &str) -> Result<Remarks, Problem> {
        self.nodes.copy(from, to, folder)
    }
}

impl Complete {
    /// Returns the folder of the running deployment.
    pub(super) fn new_files(&self, host: &Host) -> Files {
        locked(&self.nodes.0).node(host).new.clone()
    }

    pub(super) fn installed_files(&self, host: &Host) -> Files {
        match locked(&self.installed).get(&host.address) {
            Some(installation) => installation.files.clone(),
            None => Files::new(),
        }
    }

    /// Adds the processes, the jobs in containers, and Kubernetes.
    pub(super) fn add_state(&self, host: &Host, state: &mut NodeState) {
        let installations = locked(&self.installed);
        let Some(Installation { files, .. }) = installations.get(&host.address) else { return };
        let release = kubernetes_release(files);
        for name in processes(files) {
            if has_active_check(files, name) && first_with(&installations, name) == Some(host.address) {
                state.active.push(name.to_owned());
            }
            if let Some(release) = release
                && name.starts_with("rke2")
            {
                let image = format!("rke2:{release}");
                state.containers.push(Container { name: name.to_owned(), image, started: String::new() });
            }
            state.health.instances.push(InstanceHealth { name: name.to_owned(), problem: None });
        }
        for (path, text) in files {
            if let Some(job) = path.strip_prefix("compose.job@").and_then(|rest| rest.strip_suffix(".yaml")) {
                state.jobs.push(JobState {
                    name: job.to_owned(),
                    image: image_in(text),
                    ..JobState::default()
                });
            }
        }
        state.targets = haproxy_targets(files);
        if processes(files).contains(&"rke2-server") {
            state.kubernetes.nodes = Some(registered(&installations));
        }
        state.kubernetes.has_joined = release.is_some();
        release.unwrap_or_default().clone_into(&mut state.kubernetes.version);
    }

    fn add_changes(&self, host: &Host, Inspection { state, pending }: &mut Inspection) {
        let old = self.installed_files(host);
        let new = self.new_files(host);
        for name in processes(&new) {
            let settings = format!("processes/{name}/settings");
            let differs = |key| value(&old, &settings, key) != value(&new, &settings, key);
            if differs("definition") {
                pending.restarts.push(name.to_owned());
            }
            if differs("contents") && value(&new, &settings, "reloads").is_some() {
                pending.reloads.push(name.to_owned());
            }
            pending.wanted.push(name.to_owned());
        }
        for prefix in HOST_FILES {
            let wanted = below(&new, prefix);
            pending.changed |= below(&old, prefix) != wanted;
            for (path, text) in wanted {
                if old.get(&path) != Some(&text) {
                    pending.put.push(InstalledPath(path));
                }
            }
        }
        pending.pull = !state.installed || !downloads(&new).is_subset(&downloads(&old));
        state.kubernetes.has_charts = below(&old, "charts/") == below(&new, "charts/");
    }

    fn install(&self, host: &Host, install: &Install, on_line: &dyn Fn(&str)) -> Result<Value, Problem> {
        let plain = Install { succeeded_jobs: None, held: Vec::new(), server_start: None };
        let request = if install.server_start.is_some() { &plain } else { install };
        let reply = self.nodes.send(host, request, on_line)?;
        let installation = Installation { node: host.name.clone(), files: self.new_files(host) };
        locked(&self.installed).insert(host.address, installation);
        Ok(reply)
    }
}

fn processes(files: &Files) -> Vec<&str> {
    value(files, "node.conf", "PROCESSES=").unwrap_or_default().split_whitespace().collect()
}

fn kubernetes_release(files: &Files) -> Option<&str> {
    value(files, "kubernetes.conf", "K8S_VERSION=")
}

/// True if only the active member of a process passes some check.
fn has_active_check(files: &Files, process: &str) -> bool {
    let rows = files.get("node.conf").and_then(|text| text.split("ACTIVE=(").nth(1));
    rows.is_some_and(|rows| rows.contains(&format!("'{process} ")))
}

/// Returns the lowest address that has a process. It stands for the active member.
fn first_with(installations: &Installations, process: &str) -> Option<Ipv4Addr> {
    for (address, installation) in installations {
        if processes(&installation.files).contains(&process) {
            return Some(*address);
        }
    }
    None
}

/// Returns the nodes that the API of Kubernetes lists.
fn registered(installations: &Installations) -> Vec<Registered> {
    let mut nodes = Vec::new();
    for (address, installation) in installations {
        let Some(release) = kubernetes_release(&installation.files) else { continue };
        nodes.push(Registered {
            name: installation.node.clone(),
            address: address.to_string(),
            is_ready: true,
            version: release.to_owned(),
            is_drained: false,
        });
    }
    nodes
}

fn downloads(files: &Files) -> BTreeSet<&str> {
    let lines = files.values().flat_map(|text| text.lines());
    lines.filter(|line| DOWNLOADS.iter().any(|start| line.starts_with(start))).collect()
}

/// Returns the addresses in the lines `server NAME ADDRESS:PORT` of the node's `haproxy`.
fn haproxy_targets(files: &Files) -> Vec<Ipv4Addr> {
    let mut targets = BTreeSet::new();
    for (_, text) in files.iter().filter(|(path, _)| path.ends_with("/haproxy.cfg")) {
        for line in text.lines() {
            if let ["server", _, socket, ..] = line.split_whitespace().collect::<Vec<_>>()[..]
                && let Ok(socket) = socket.parse::<SocketAddrV4>()
            {
                targets.insert(*socket.ip());
            }
        }
    }
    Vec::from_iter(targets)
}
