//! Nodes in memory, which act on the rendered files as `install.sh` does. They have containers, data and a firewall.
//!
//! In tests, they also note what a client would notice, and lose their connection at a chosen change.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::sync::Mutex;

use serde_json::Value;

use super::files::{below, definitions, image_in, image_of_job, rows};
use super::node::{Container, Node};
use crate::output::jobs;
use crate::remote::protocol::failure::Problem;
use crate::remote::protocol::installation::{
    AddGates, BesideReport, BesideStep, ConfirmFirewall, Install, Installed, Next, RemoveGates,
    RestartOutdated, RunBeside, Uninstall,
};
use crate::remote::protocol::jobs::RunNewJob;
use crate::remote::protocol::lock::Unlock;
use crate::remote::protocol::moves::{
    AcceptCopy, Checksum, FolderChecksum, FolderSize, FreeSpace, GiveUpFolder, MeasureFolder, MeasureRoom,
    ResumeServices, ResumedServices, RoomForFolder,
};
use crate::remote::protocol::records::{WriteRecords, WrittenRecords};
use crate::remote::protocol::reports::{
    CheckHealth, Inspect, Inspection, ReadRecords, Status, TakeLock, VisitSites, VisitedSites,
};
use crate::remote::protocol::{Done, NodeRequest, Remarks, encode};
use crate::remote::{Host, Nodes, locked};

/// The KiB of each folder.
pub(in crate::deploy) const SIZE: u64 = 10_240;

#[derive(Default)]
pub(in crate::deploy) struct Simulation(pub(in crate::deploy) Mutex<Cluster>);

#[derive(Default)]
pub(in crate::deploy) struct Cluster {
    pub(in crate::deploy) nodes: BTreeMap<Ipv4Addr, Node>,
    /// The images whose containers end right after their start.
    pub(super) broken_images: BTreeSet<String>,

    /// The services that had no running container at some time.
    #[cfg(test)]
    pub(in crate::deploy) outages: BTreeSet<String>,
    /// The name of each container that started and each job that ran, in that order. A removal has `-` before the name.
    #[cfg(test)]
    pub(in crate::deploy) events: Vec<String>,
    /// The number of changes after which the connection ends in the middle of a request.
    #[cfg(test)]
    pub(in crate::deploy) fails_after: Option<usize>,
    /// The number of copies of folders.
    #[cfg(test)]
    pub(in crate::deploy) copies: usize,
    /// True if a copy differs from its original.
    #[cfg(test)]
    pub(in crate::deploy) damages_copies: bool,
}

impl Nodes for Simulation {
    fn send(&self, host: &Host, request: &dyn NodeRequest, _: &dyn Fn(&str)) -> Result<Value, Problem> {
        let mut cluster = locked(&self.0);
        let node = cluster.node(host);
        #[cfg(test)]
        {
            node.calls += 1;
        }
        if request.is::<Status>() || request.is::<ReadRecords>() || request.is::<CheckHealth>() {
            return Ok(encode(&node.state()));
        }
        if let Some(TakeLock { bundle }) = request.downcast() {
            node.take(host, bundle);
            return Ok(encode(&node.state()));
        }
        if let Some(Inspect { bundle }) = request.downcast() {
            node.take(host, bundle);
            return Ok(encode(&Inspection { state: node.state(), pending: node.pending_changes() }));
        }
        // No application runs here, so there is no answer to report.
        if request.is::<VisitSites>() {
            return Ok(encode(&VisitedSites::default()));
        }
        if request.is::<Unlock>() {
            node.is_locked = false;
            return Ok(encode(&Done {}));
        }
        cluster.change(host, request)
    }

    fn copy(&self, from: &Host, to: &Host, folder: &str) -> Result<Remarks, Problem> {
        let mut cluster = locked(&self.0);
        for (service, path) in cluster.node(from).used.clone() {
            if path == folder {
                cluster.stop(from, &service);
            }
        }
        #[cfg(test)]
        {
            cluster.count_change()?;
            cluster.copies += 1;
            if cluster.damages_copies {
                cluster.node(to).disk.insert(folder.to_owned(), Ipv4Addr::UNSPECIFIED);
                return Ok(Remarks::default());
            }
        }
        if let Some(origin) = cluster.node(from).disk.get(folder).copied() {
            cluster.node(to).disk.insert(folder.to_owned(), origin);
        }
        Ok(Remarks::default())
    }
}

impl Cluster {
    /// A machine exists from the first request to its address.
    pub(super) fn node(&mut self, host: &Host) -> &mut Node {
        self.nodes.entry(host.address).or_default()
    }

    /// Fails if a job with this image would.
    pub(super) fn check_job(&self, job: &str, image: &str) -> Result<(), Problem> {
        if self.broken_images.contains(image) {
            return Err(Problem::failed(format!("the job {job} has failed: its image {image} is broken")));
        }
        Ok(())
    }

    /// Runs a request that needs the lock. One that it does not know succeeds with an empty reply.
    fn change(&mut self, host: &Host, request: &dyn NodeRequest) -> Result<Value, Problem> {
        #[cfg(test)]
        self.count_change()?;
        let node = self.node(host);
        if !node.is_locked {
            return Err(Problem::failed(format!("{request:?} has arrived without the lock")));
        }
        if let Some(reply) = node.tunnel.answer(request, &node.new) {
            return Ok(reply);
        }
        if let Some(reply) = answer_about_data(node, request) {
            return Ok(reply);
        }
        if let Some(install) = request.downcast::<Install>() {
            return Ok(encode(&self.install(host, install)?));
        }
        if let Some(beside) = request.downcast() {
            return Ok(encode(&self.run_beside(host, beside)?));
        }
        if request.is::<ConfirmFirewall>() {
            return Ok(encode(&self.install_services(host)?));
        }
        if let Some(WriteRecords { entries }) = request.downcast() {
            for entry in entries {
                node.write_record(entry)?;
            }
            return Ok(encode(&WrittenRecords { unlocked: !node.is_locked, ..WrittenRecords::default() }));
        }
        if request.is::<AddGates>() || request.is::<RemoveGates>() {
            node.has_gates = request.is::<AddGates>();
        } else if let Some(RunNewJob { job, .. }) = request.downcast() {
            self.run_job(host, job)?;
        } else if request.is::<RestartOutdated>() {
            self.restart_outdated(host);
        } else if request.is::<Uninstall>() {
            self.uninstall(host);
        }
        Ok(encode(&Done {}))
    }

    /// A stand-in leaves no state here. The installation then replaces the container.
    fn run_beside(&mut self, host: &Host, request: &RunBeside) -> Result<BesideReport, Problem> {
        let mut opened = BesideReport::default();
        for (name, definition) in definitions(&self.node(host).wanted_files()) {
            if !request.containers.contains(&name) {
                continue;
            }
            let image = image_in(&definition);
            if request.steps.contains(&BesideStep::Start) && self.broken_images.contains(&image) {
                return Err(Problem::failed(format!("{name} is not healthy: its image {image} is broken")));
            }
            if request.steps.contains(&BesideStep::Serve) {
                opened.switches.push(format!("{}:OLD:NEW", host.address));
            }
        }
        Ok(opened)
    }

    fn install(&mut self, host: &Host, install: &Install) -> Result<Installed, Problem> {
        let node = self.node(host);
        if let Some(jobs) = &install.succeeded_jobs {
            node.after.clone_from(jobs);
        }
        node.kept.clone_from(&install.held);
        if node.has_new_rules() {
            node.install_firewall();
            return Ok(Installed { next: Some(Next::Confirm), ..Installed::default() });
        }
        self.install_services(host)
    }

    fn install_services(&mut self, host: &Host) -> Result<Installed, Problem> {
        let node = self.node(host);
        node.install_files(host)?;
        let mut wanted = definitions(&node.installed);
        wanted.retain(|name, _| !node.held.contains(name));
        self.remove_unwanted(host, &wanted);
        for (name, definition) in &wanted {
            #[cfg(test)]
            self.count_change()?;
            let container = self.node(host).containers.get(name);
            if container.is_none_or(|container| container.definition != *definition || !container.runs) {
                self.start(host, name, definition.clone());
            }
        }

        let node = self.node(host);
        node.is_unfinished = false;
        if let Some((name, definition)) = wanted.iter().find(|(name, _)| !node.runs(name)) {
            let image = image_in(definition);
            return Err(Problem::failed(format!("{name} is not healthy: its image {image} is broken")));
        }
        if !node.outdated().is_empty() {
            return Ok(Installed { next: Some(Next::Restart), ..Installed::default() });
        }
        node.was_healthy |= node.held.is_empty();
        Ok(Installed::default())
    }

    /// Removes the containers that are neither wanted nor held.
    fn remove_unwanted(&mut self, host: &Host, wanted: &BTreeMap<String, String>) {
        let node = self.node(host);
        let mut names: Vec<String> = node.containers.keys().cloned().collect();
        names.retain(|name| !wanted.contains_key(name) && !node.held.contains(name));
        for name in names {
            #[cfg(test)]
            self.events.push(format!("-{name}"));
            self.stop(host, &name);
            self.node(host).containers.remove(&name);
        }
    }

    fn run_job(&mut self, host: &Host, job: &str) -> Result<(), Problem> {
        let node = self.node(host);
        if !node.is_installed() {
            return Err(Problem::failed(format!("{job} runs before the installation of its node")));
        }
        let image = image_of_job(&node.new, job);
        self.check_job(job, &image)?;
        #[cfg(test)]
        self.events.push(job.to_owned());
        let node = self.node(host);
        for row in rows(&node.new, jobs::LIST) {
            if let [name, version, ..] = row[..]
                && name == job
            {
                node.succeeded.insert(version.to_owned());
            }
        }
        Ok(())
    }

    fn restart_outdated(&mut self, host: &Host) {
        let node = self.node(host);
        node.was_healthy = true;
        for name in node.outdated() {
            if let Some(container) = self.node(host).containers.get(&name) {
                let definition = container.definition.clone();
                self.start(host, &name, definition);
            }
        }
    }

    /// Only the data stays.
    fn uninstall(&mut self, host: &Host) {
        let names: Vec<String> = self.node(host).containers.keys().cloned().collect();
        for name in names {
            self.stop(host, &name);
        }
        let node = self.node(host);
        *node = Node { disk: std::mem::take(&mut node.disk), is_locked: node.is_locked, ..Node::default() };
    }

    fn start(&mut self, host: &Host, name: &str, definition: String) {
        self.stop(host, name);
        #[cfg(test)]
        self.events.push(name.to_owned());
        let runs = !self.broken_images.contains(&image_in(&definition));
        let node = self.node(host);
        let files = below(&node.installed, &format!("files/{name}/"));
        node.containers.insert(name.to_owned(), Container { definition, files, runs });
        for (_, path) in &node.used {
            node.disk.entry(path.clone()).or_insert(host.address);
        }
    }

    fn stop(&mut self, host: &Host, name: &str) {
        #[cfg(test)]
        if self.node(host).runs(name) && self.nodes.values().filter(|node| node.runs(name)).count() == 1 {
            self.outages.insert(name.to_owned());
        }
        if let Some(container) = self.node(host).containers.get_mut(name) {
            container.runs = false;
        }
    }

    /// Counts a change, and fails from the chosen one on.
    #[cfg(test)]
    fn count_change(&mut self) -> Result<(), Problem> {
        match &mut self.fails_after {
            Some(0) => return Err(Problem::Unreachable("the connection ended".to_owned())),
            Some(count) => *count -= 1,
            None => {}
        }
        Ok(())
    }
}

/// Runs a request around a move of data. Returns `None` for any other request.
fn answer_about_data(node: &mut Node, request: &dyn NodeRequest) -> Option<Value> {
    if request.is::<MeasureFolder>() {
        return Some(encode(&FolderSize { kibibytes: Some(SIZE) }));
    }
    if request.is::<MeasureRoom>() {
        let kibibytes = u64::MAX;
        #[cfg(test)]
        let kibibytes = node.room.unwrap_or(kibibytes);
        let room = FreeSpace { file_system: "/".to_owned(), kibibytes };
        return Some(encode(&RoomForFolder { room: Some(room) }));
    }
    if let Some(Checksum { folder }) = request.downcast() {
        return Some(encode(&FolderChecksum { checksum: Some(format!("{:?}", node.disk.get(folder))) }));
    }
    if let Some(AcceptCopy(copy)) = request.downcast() {
        node.accept_copy(copy);
        return Some(encode(&Done {}));
    }
    if let Some(GiveUpFolder(copy)) = request.downcast() {
        node.give_up_folder(copy);
        return Some(encode(&Done {}));
    }
    if request.is::<ResumeServices>() {
        for container in node.containers.values_mut() {
            container.runs = true;
        }
        return Some(encode(&ResumedServices { has_started_any: true, data: node.claims() }));
    }
    None
}
