//! The state of one node with containers, and its reports.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::sync::Arc;

use super::files::{Files, below, definitions, image_in, rows};
use super::mesh::Tunnel;
use crate::output::{jobs, second_ports};
use crate::remote::protocol::changes::{ComposeFile, InstalledPath, PendingChanges};
use crate::remote::protocol::encode;
use crate::remote::protocol::failure::Problem;
use crate::remote::protocol::moves::VerifiedCopy;
use crate::remote::protocol::records::RecordEntry;
use crate::remote::protocol::state::{
    self, CopyState, DataClaim, FolderCopy, Health, InstanceHealth, NodeState, Usage,
};
use crate::remote::{Bundle, Host};

/// The file that only an installed node has.
const MARK: &str = "node";

#[derive(Clone, Default)]
#[allow(clippy::struct_excessive_bools, reason = "each one is a file on a node")]
pub(in crate::deploy) struct Node {
    /// The folder of the running deployment.
    pub(super) new: Files,
    pub(super) installed: Files,
    pub(in crate::deploy) containers: BTreeMap<String, Container>,
    /// The service and the path of each folder in use.
    pub(in crate::deploy) used: BTreeSet<(String, String)>,
    /// The same for each folder that was left.
    pub(in crate::deploy) left: BTreeSet<(String, String)>,
    /// The state and the id of each copy, by its path.
    pub(in crate::deploy) copies: BTreeMap<String, (CopyState, String)>,
    /// The machine on which the contents of each folder were created.
    pub(in crate::deploy) disk: BTreeMap<String, Ipv4Addr>,
    /// The JSON of `cluster`, `record` and `history`.
    pub(in crate::deploy) records: BTreeMap<String, String>,
    /// The versions of jobs that have succeeded here.
    pub(super) succeeded: BTreeSet<String>,
    /// The jobs that the last installation named as succeeded.
    pub(super) after: Vec<String>,
    /// The services that the last installation was told to leave as they are.
    pub(super) kept: Vec<String>,
    /// These, and the services that wait for a job.
    pub(super) held: Vec<String>,
    pub(super) has_gates: bool,
    pub(super) was_healthy: bool,
    pub(super) is_unfinished: bool,
    pub(super) is_unconfirmed: bool,
    pub(in crate::deploy) is_locked: bool,
    pub(super) installed_address: Option<Ipv4Addr>,
    pub(in crate::deploy) tunnel: Tunnel,

    /// The free KiB, if they are limited.
    #[cfg(test)]
    pub(in crate::deploy) room: Option<u64>,
    #[cfg(test)]
    pub(in crate::deploy) calls: usize,
    #[cfg(test)]
    pub(in crate::deploy) machine: String,
    /// Its addresses beside the one at which it is reached.
    #[cfg(test)]
    pub(in crate::deploy) addresses: Vec<Ipv4Addr>,
}

#[derive(Clone)]
pub(in crate::deploy) struct Container {
    pub(in crate::deploy) definition: String,
    /// The configuration files that it started with.
    pub(super) files: Files,
    pub(in crate::deploy) runs: bool,
}

impl Node {
    pub(super) fn is_installed(&self) -> bool {
        self.installed.contains_key(MARK)
    }

    pub(super) fn runs(&self, name: &str) -> bool {
        self.containers.get(name).is_some_and(|container| container.runs)
    }

    pub(super) fn has_new_rules(&self) -> bool {
        self.is_unconfirmed || below(&self.new, "iptables/") != below(&self.installed, "iptables/")
    }

    /// Returns the containers that started with other configuration files than the installed ones.
    pub(super) fn outdated(&self) -> Vec<String> {
        let mut names = Vec::new();
        for (name, container) in &self.containers {
            if container.files != below(&self.installed, &format!("files/{name}/")) {
                names.push(name.clone());
            }
        }
        names
    }

    /// Returns the files of the new folder that the containers and the firewall depend on.
    pub(super) fn wanted_files(&self) -> Files {
        ["compose", "files/", "iptables/", second_ports::FOLDER]
            .iter()
            .flat_map(|prefix| below(&self.new, prefix))
            .collect()
    }

    pub(super) fn state(&self) -> NodeState {
        let mut state = NodeState {
            installed: self.is_installed(),
            was_healthy: self.was_healthy,
            health: self.health(),
            held: self.held.clone(),
            has_gates: self.has_gates,
            #[cfg(test)]
            machine: Some(self.machine.clone()),
            #[cfg(test)]
            addresses: self.addresses.clone(),
            installed_address: self.installed_address,
            mesh_address: self.tunnel.address(),
            mesh_members: self.tunnel.members.clone(),
            topology: self.topology_name(),
            data: self.claims(),
            cluster: self.records.get("cluster").and_then(|json| serde_json::from_str(json).ok()),
            record: self.records.get("record").cloned(),
            ..NodeState::default()
        };
        if state.installed {
            state.history = self.records.get("history").cloned();
        }
        for (name, container) in &self.containers {
            let image = image_in(&container.definition);
            state.containers.push(state::Container { name: name.clone(), image, started: String::new() });
        }
        for (path, (copy_state, id)) in &self.copies {
            state.copies.push(FolderCopy { state: *copy_state, path: path.clone(), id: id.clone() });
        }
        state
    }

    pub(super) fn pending_changes(&self) -> PendingChanges {
        let wanted = self.wanted_files();
        let mut installed = self.installed.clone();
        installed.remove(MARK);
        let mut pending = PendingChanges {
            changed: wanted != installed || !self.is_installed() || self.is_unfinished || self.is_unconfirmed,
            wanted: definitions(&wanted).into_keys().collect(),
            firewall: self.has_new_rules(),
            joins_mesh: !self.tunnel.is_current(&self.new),
            interrupted: self.is_unfinished,
            outdated: self.outdated(),
            second_ports: second_ports::in_folder(wanted.keys().map(String::as_str)),
            ..PendingChanges::default()
        };
        for (path, text) in &wanted {
            if installed.get(path) != Some(text) {
                pending.put.push(InstalledPath::of(path));
            }
        }
        for (name, text) in below(&installed, "compose") {
            pending.compose_files.push(ComposeFile { name, text: text.to_string() });
        }
        for row in rows(&self.new, jobs::LIST) {
            if let [job, version, "once", ..] = row[..]
                && !self.succeeded.contains(version)
            {
                pending.due_jobs.push(job.to_owned());
            }
        }
        for row in rows(&self.new, "installer/data") {
            if let [_, path, ..] = row[..]
                && !self.disk.contains_key(path)
            {
                pending.empty_data.push(path.to_owned());
            }
        }
        pending
    }

    pub(super) fn claims(&self) -> Vec<DataClaim> {
        let mut claims = Vec::new();
        for (usage, folders) in [(Usage::Used, &self.used), (Usage::Left, &self.left)] {
            for (service, path) in folders {
                claims.push(DataClaim { usage, service: service.clone(), path: path.clone() });
            }
        }
        claims
    }

    /// Takes the files of a deployment, and the lock with them.
    pub(super) fn take(&mut self, host: &Host, bundle: &Bundle) {
        let folder = format!("nodes/{}/", host.name);
        self.new.clear();
        for (path, text, _) in &bundle.files {
            self.new.insert(path.replace(&folder, "").replace("cluster/", ""), Arc::clone(text));
        }
        self.is_locked = true;
    }

    /// Installs only the new firewall, which then waits for its confirmation.
    pub(super) fn install_firewall(&mut self) {
        self.installed.retain(|path, _| !path.starts_with("iptables/"));
        self.installed.extend(below(&self.new, "iptables/"));
        self.is_unconfirmed = true;
        self.records.remove("record");
    }

    /// Does the part of an installation that comes before the containers.
    pub(super) fn install_files(&mut self, host: &Host) -> Result<(), Problem> {
        self.claim_folders();
        self.installed = self.wanted_files();
        self.installed.insert(MARK.to_owned(), "".into());
        self.installed_address = Some(host.address);
        self.is_unconfirmed = false;
        self.is_unfinished = true;
        self.held.clear();
        for row in rows(&self.new, "installer/waits.list") {
            if let [waiting, job, ..] = row[..]
                && !self.after.iter().any(|succeeded| succeeded == job)
            {
                self.held.push(waiting.to_owned());
            }
        }
        self.held.extend(self.kept.iter().cloned());
        self.record_version()
    }

    pub(super) fn write_record(&mut self, entry: &RecordEntry) -> Result<(), Problem> {
        match entry {
            RecordEntry::Cluster(record) => {
                self.records.insert("cluster".to_owned(), encode(record).to_string());
            }
            RecordEntry::History { json, .. } => {
                self.records.insert("history".to_owned(), json.clone());
            }
            RecordEntry::Installed => self.record_version()?,
            RecordEntry::Rerun { .. } => self.succeeded.clear(),
            RecordEntry::Succeeded { version, .. } => {
                self.succeeded.insert(version.clone());
            }
            RecordEntry::Unlock => self.is_locked = false,
            RecordEntry::Complete => self.left.clear(),
            RecordEntry::Pin { .. }
            | RecordEntry::ExpectSwitch
            | RecordEntry::ForgetData { .. }
            | RecordEntry::BackupTerms { .. }
            | RecordEntry::KeepBuilds(_)
            | RecordEntry::KeepImages(_) => {}
        }
        Ok(())
    }

    pub(super) fn accept_copy(&mut self, copy: &VerifiedCopy) {
        self.left.insert((copy.service.clone(), copy.folder.clone()));
        self.copies.insert(copy.folder.clone(), (CopyState::Complete, copy.id.clone()));
    }

    pub(super) fn give_up_folder(&mut self, copy: &VerifiedCopy) {
        let claim = (copy.service.clone(), copy.folder.clone());
        self.used.remove(&claim);
        self.left.remove(&claim);
        self.copies.insert(copy.folder.clone(), (CopyState::Stale, copy.id.clone()));
    }

    fn health(&self) -> Health {
        let mut names: BTreeSet<String> = definitions(&self.installed).into_keys().collect();
        names.extend(self.held.iter().cloned());
        let mut health = Health::default();
        for name in names {
            if self.held.contains(&name) && !self.containers.contains_key(&name) {
                continue;
            }
            let problem = if self.runs(&name) { None } else { Some("it is stopped".to_owned()) };
            health.instances.push(InstanceHealth { name, problem });
        }
        health
    }

    /// Returns the name in the first comment of the installed compose file.
    fn topology_name(&self) -> Option<String> {
        let rest = self.installed.get("compose.yaml")?.split("topology ").nth(1)?;
        Some(rest.split('.').next()?.to_owned())
    }

    /// Uses the folders of the new version, and leaves the others.
    fn claim_folders(&mut self) {
        let mut wanted = BTreeSet::new();
        for row in rows(&self.new, "installer/data") {
            if let [service, path, ..] = row[..] {
                wanted.insert((service.to_owned(), path.to_owned()));
                self.copies.remove(path);
            }
        }
        self.left.extend(self.used.difference(&wanted).cloned());
        self.used = wanted;
    }

    fn record_version(&mut self) -> Result<(), Problem> {
        let Some(json) = self.new.get("record.json") else {
            return Err(Problem::failed("the files of this deployment lack record.json"));
        };
        self.records.insert("record".to_owned(), json.to_string());
        Ok(())
    }
}
