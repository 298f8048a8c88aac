//! Nodes in memory, which act on the rendered files as `install.sh` does, and note what a client would notice.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::sync::{Arc, Mutex};

use crate::remote::{Action, Bundle, CopyState, Host, Next, Nodes, Problem, Reply, locked};

/// The KiB of each folder.
pub(super) const SIZE: u64 = 10_240;

pub(super) type Files = BTreeMap<String, Arc<str>>;

#[derive(Clone, Default)]
#[allow(clippy::struct_excessive_bools, reason = "each one is a file on a node")]
pub(super) struct Node {
    /// The folder of the running deployment.
    pub(super) new: Files,
    installed: Files,
    /// The definition and the configuration files that each container started with, and whether it runs.
    pub(super) containers: BTreeMap<String, (String, Files, bool)>,
    /// The service and the path of each folder in use, and of each one that was left.
    pub(super) used: BTreeSet<(String, String)>,
    pub(super) left: BTreeSet<(String, String)>,
    pub(super) copies: BTreeMap<String, (CopyState, String)>,
    /// The free KiB, if they are limited.
    pub(super) room: Option<u64>,
    /// The machine on which the contents of each folder were created.
    pub(super) disk: BTreeMap<String, Ipv4Addr>,
    pub(super) records: BTreeMap<String, String>,
    /// The versions of jobs that have succeeded here.
    succeeded: BTreeSet<String>,
    /// The jobs that the last installation named as succeeded.
    after: Vec<String>,
    kept: Vec<String>,
    held: Vec<String>,
    was_healthy: bool,
    is_unfinished: bool,
    is_unconfirmed: bool,
    pub(super) is_locked: bool,
    pub(super) calls: usize,
    pub(super) machine: String,
    /// Its addresses beside the one at which it is reached.
    pub(super) addresses: Vec<Ipv4Addr>,
    installed_address: Option<Ipv4Addr>,
}

#[derive(Default)]
pub(super) struct Cluster {
    pub(super) nodes: BTreeMap<Ipv4Addr, Node>,
    /// The services that had no running container at some time.
    pub(super) outages: BTreeSet<String>,
    /// The name of each container that started and each job that ran, in that order. A removal has `-` before the name.
    pub(super) events: Vec<String>,
    /// The number of changes after which the connection ends in the middle of an action.
    pub(super) fails_after: Option<usize>,
    /// The number of copies of folders.
    pub(super) copies: usize,
    /// True if a copy differs from its original.
    pub(super) damages_copies: bool,
}

#[derive(Default)]
pub(super) struct Simulation(pub(super) Mutex<Cluster>);

/// Returns the lines of each service in a compose file.
pub(super) fn definitions(files: &Files) -> BTreeMap<String, String> {
    let text = files.get("compose.yaml").map_or("", |text| text);
    let lines =
        text.lines().skip_while(|line| *line != "services:").skip(1).take_while(|line| line.starts_with(' '));
    let (mut all, mut name) = (BTreeMap::<String, String>::new(), "");
    for line in lines {
        if !line.starts_with("   ") {
            name = line.trim().trim_end_matches(':');
        }
        all.entry(name.to_owned()).or_default().push_str(line);
    }
    all
}

pub(super) fn below(files: &Files, prefix: &str) -> Files {
    files
        .iter()
        .filter(|(path, _)| path.starts_with(prefix))
        .map(|(path, text)| (path.clone(), Arc::clone(text)))
        .collect()
}

pub(super) fn image_in(definition: &str) -> String {
    definition
        .split("image: ")
        .nth(1)
        .unwrap()
        .split_whitespace()
        .next()
        .unwrap()
        .trim_matches('"')
        .to_owned()
}

impl Node {
    fn wanted_files(&self) -> Files {
        ["compose", "files/", "iptables/"].iter().flat_map(|prefix| below(&self.new, prefix)).collect()
    }

    /// Returns the columns of each line of a list in the new folder.
    fn rows(&self, list: &str) -> Vec<Vec<String>> {
        let lines = self.new.get(list).into_iter().flat_map(|text| text.lines());
        lines.map(|line| line.split('\t').map(str::to_owned).collect()).collect()
    }

    fn has_new_rules(&self) -> bool {
        self.is_unconfirmed || below(&self.new, "iptables/") != below(&self.installed, "iptables/")
    }

    fn outdated(&self) -> Vec<String> {
        let differs = |name: &str, files: &Files| *files != below(&self.installed, &format!("files/{name}/"));
        self.containers
            .iter()
            .filter(|(name, (_, files, _))| differs(name, files))
            .map(|(name, _)| name.clone())
            .collect()
    }

    fn state(&self) -> Reply {
        let data = [("used", &self.used), ("left", &self.left)];
        let is_running = |name: &str| self.containers.get(name).is_some_and(|(.., runs)| *runs);
        let health = |name: String| (name.clone(), (!is_running(&name)).then(|| "it is stopped".to_owned()));
        Reply {
            installed: self.installed.contains_key("node"),
            was_healthy: self.was_healthy,
            health: (definitions(&self.installed)
                .into_keys()
                .chain(self.held.clone())
                .collect::<BTreeSet<_>>())
            .into_iter()
            .filter(|name| !self.held.contains(name) || self.containers.contains_key(name))
            .map(health)
            .collect(),
            held: self.held.clone(),
            machine: Some(self.machine.clone()),
            addresses: self.addresses.clone(),
            installed_address: self.installed_address,
            topology: self
                .installed
                .get("compose.yaml")
                .and_then(|text| Some(text.split("topology ").nth(1)?.split('.').next()?.to_owned())),
            containers: self
                .containers
                .iter()
                .map(|(name, (definition, ..))| [name.clone(), image_in(definition), String::new()])
                .collect(),
            data: (data.iter())
                .flat_map(|(kind, all)| {
                    all.iter().map(|(service, path)| [(*kind).to_owned(), service.clone(), path.clone()])
                })
                .collect(),
            copies: self
                .copies
                .iter()
                .map(|(path, (state, id))| (*state, path.clone(), id.clone()))
                .collect(),
            cluster: self.records.get("cluster").and_then(|text| serde_json::from_str(text).ok()),
            record: self.records.get("record").cloned(),
            history: self.records.get("history").filter(|_| self.installed.contains_key("node")).cloned(),
            ..Reply::default()
        }
    }

    fn inspect(&self) -> Reply {
        let (wanted, mut installed) = (self.wanted_files(), self.installed.clone());
        let is_installed = installed.remove("node").is_some();
        let put = wanted.iter().filter(|(path, text)| installed.get(*path) != Some(text));
        Reply {
            changed: wanted != installed || !is_installed || self.is_unfinished || self.is_unconfirmed,
            wanted: definitions(&wanted).into_keys().collect(),
            put: put.map(|(path, _)| format!("/etc/rancher-gen/{path}")).collect(),
            compose_files: below(&installed, "compose")
                .into_iter()
                .map(|(path, text)| [path, text.to_string()])
                .collect(),
            firewall: self.has_new_rules(),
            interrupted: self.is_unfinished,
            due_jobs: (self.rows("jobs.list").iter())
                .filter(|row| row[2] == "once" && !self.succeeded.contains(&row[1]))
                .map(|row| row[0].clone())
                .collect(),
            outdated: self.outdated(),
            empty_data: self
                .rows("data")
                .into_iter()
                .map(|row| row[1].clone())
                .filter(|path| !self.disk.contains_key(path))
                .collect(),
            ..self.state()
        }
    }

    fn take(&mut self, host: &Host, bundle: &Bundle) {
        let folder = format!("nodes/{}/", host.name);
        let files = bundle
            .files
            .iter()
            .map(|(path, text, _)| (path.replace(&folder, "").replace("cluster/", ""), Arc::clone(text)));
        (self.new, self.is_locked) = (files.collect(), true);
    }
}

impl Cluster {
    fn node(&mut self, host: &Host) -> &mut Node {
        self.nodes.entry(host.address).or_default()
    }

    /// Counts a change, and fails from the chosen one on.
    fn step(&mut self) -> Result<(), Problem> {
        match &mut self.fails_after {
            Some(0) => return Err(Problem::Unreachable("the connection ended".to_owned())),
            Some(count) => *count -= 1,
            None => {}
        }
        Ok(())
    }

    fn stop(&mut self, host: &Host, name: &str) {
        let runs = self.node(host).containers.get_mut(name).is_some_and(|(.., runs)| std::mem::take(runs));
        if runs && !self.nodes.values().any(|node| node.containers.get(name).is_some_and(|(.., runs)| *runs))
        {
            self.outages.insert(name.to_owned());
        }
    }

    fn start(&mut self, host: &Host, name: &str, definition: String) {
        self.stop(host, name);
        self.events.push(name.to_owned());
        let node = self.node(host);
        let files = below(&node.installed, &format!("files/{name}/"));
        node.containers.insert(name.to_owned(), (definition, files, true));
        for (_, path) in &node.used {
            node.disk.entry(path.clone()).or_insert(host.address);
        }
    }

    fn install(&mut self, host: &Host) -> Result<Reply, Problem> {
        let node = self.node(host);
        let data =
            node.new.get("data").map_or("", |text| text).lines().filter_map(|line| line.split_once('\t'));
        let data: BTreeSet<_> = data.map(|(service, path)| (service.to_owned(), path.to_owned())).collect();
        node.copies.retain(|path, _| data.iter().all(|(_, own)| own != path));
        node.left.extend(node.used.difference(&data).cloned());
        (node.used, node.installed, node.is_unfinished) = (data, node.wanted_files(), true);
        node.installed_address = Some(host.address);
        node.installed.insert("node".to_owned(), "".into());
        node.records.insert("record".to_owned(), node.new["record.json"].to_string());
        let open = node.rows("waits.list").into_iter().filter(|row| !node.after.contains(&row[1]));
        node.held = open.map(|row| row[0].clone()).chain(node.kept.clone()).collect();
        let (wanted, held) = (definitions(&node.installed), node.held.clone());
        let removed =
            node.containers.keys().filter(|name| !wanted.contains_key(*name) && !held.contains(name));
        for name in removed.cloned().collect::<Vec<_>>() {
            self.events.push(format!("-{name}"));
            self.stop(host, &name);
            self.node(host).containers.remove(&name);
        }
        for (name, definition) in wanted.into_iter().filter(|(name, _)| !held.contains(name)) {
            self.step()?;
            if self.node(host).containers.get(&name).is_none_or(|(own, _, runs)| *own != definition || !runs)
            {
                self.start(host, &name, definition);
            }
        }
        let node = self.node(host);
        node.is_unfinished = false;
        node.was_healthy |= node.outdated().is_empty() && node.held.is_empty();
        Ok(Reply { next: (!node.outdated().is_empty()).then_some(Next::Restart), ..Reply::default() })
    }

    fn change(&mut self, host: &Host, action: Action<'_>) -> Result<Reply, Problem> {
        self.step()?;
        let node = self.node(host);
        assert!(node.is_locked, "{action:?} on {} without the lock", host.name);
        if let Action::Install(jobs, kept) = action {
            (node.after, node.kept) = (jobs.unwrap_or(&node.after).to_vec(), kept.to_vec());
        }
        match action {
            Action::Job(job, _) => {
                assert!(
                    node.installed.contains_key("node"),
                    "{job} runs on {} before its installation",
                    host.name
                );
                let rows = node.rows("jobs.list").into_iter().filter(|row| row[0] == job);
                node.succeeded.extend(rows.map(|row| row[1].clone()));
                self.events.push(job.to_owned());
            }
            Action::Install(..) if node.has_new_rules() => {
                node.installed.retain(|path, _| !path.starts_with("iptables/"));
                node.installed.extend(below(&node.new, "iptables/"));
                node.is_unconfirmed = true;
                node.records.remove("record");
                return Ok(Reply { next: Some(Next::Confirm), ..Reply::default() });
            }
            Action::Install(..) | Action::Confirm => {
                node.is_unconfirmed = false;
                return self.install(host);
            }
            Action::Restart => {
                node.was_healthy = true;
                for name in node.outdated() {
                    let definition = self.node(host).containers[&name].0.clone();
                    self.start(host, &name, definition);
                }
            }
            Action::Uninstall => {
                for name in node.containers.keys().cloned().collect::<Vec<_>>() {
                    self.stop(host, &name);
                }
                let node = self.node(host);
                *node = Node { disk: std::mem::take(&mut node.disk), ..Node::default() };
            }
            Action::CanSend(_) => return Ok(Reply { size: Some(SIZE), ..Reply::default() }),
            Action::CanReceive(_) => {
                return Ok(Reply {
                    room: Some(("/".to_owned(), node.room.unwrap_or(u64::MAX))),
                    ..Reply::default()
                });
            }
            Action::Checksum(path) => {
                return Ok(Reply {
                    checksum: Some(format!("{:?}", node.disk.get(path))),
                    ..Reply::default()
                });
            }
            Action::Resume => {
                node.containers.values_mut().for_each(|(.., runs)| *runs = true);
                return Ok(Reply { changed: true, ..node.state() });
            }
            Action::Received(service, path, id) => {
                node.left.insert((service.to_owned(), path.to_owned()));
                node.copies.insert(path.to_owned(), (CopyState::Complete, id.to_owned()));
            }
            Action::Moved(service, path, id) => {
                let line = (service.to_owned(), path.to_owned());
                node.used.remove(&line);
                node.left.remove(&line);
                node.copies.insert(path.to_owned(), (CopyState::Stale, id.to_owned()));
            }
            Action::Record(lines) => {
                for (key, value) in lines.lines().map(|line| line.split_once(' ').unwrap_or((line, ""))) {
                    node.records.insert(key.to_owned(), value.to_owned());
                    match key {
                        "installed" => drop(
                            node.records.insert("record".to_owned(), node.new["record.json"].to_string()),
                        ),
                        "rerun" => node.succeeded.clear(),
                        "complete" => node.left.clear(),
                        _ => {}
                    }
                }
            }
            _ => {}
        }
        Ok(Reply::default())
    }
}

impl Nodes for Simulation {
    fn watch(&self, host: &Host, action: Action<'_>, _: &dyn Fn(&str)) -> Result<Reply, Problem> {
        let mut cluster = locked(&self.0);
        let node = cluster.node(host);
        node.calls += 1;
        match action {
            Action::Status(_) | Action::Health => Ok(node.state()),
            Action::Inspect(bundle) | Action::Claim(bundle) => {
                node.take(host, bundle);
                Ok(if matches!(action, Action::Inspect(_)) { node.inspect() } else { node.state() })
            }
            Action::Unlock(_) => {
                node.is_locked = false;
                Ok(Reply::default())
            }
            _ => cluster.change(host, action),
        }
    }

    fn copy(&self, from: &Host, to: &Host, folder: &str) -> Result<Reply, Problem> {
        let mut cluster = locked(&self.0);
        let users = cluster.node(from).used.iter().filter(|(_, path)| path == folder);
        for service in users.map(|(service, _)| service.clone()).collect::<Vec<_>>() {
            cluster.stop(from, &service);
        }
        cluster.step()?;
        cluster.copies += 1;
        let contents = cluster.node(from).disk.get(folder).copied();
        let contents = if cluster.damages_copies { Some(Ipv4Addr::UNSPECIFIED) } else { contents };
        cluster.node(to).disk.extend(contents.map(|origin| (folder.to_owned(), origin)));
        Ok(Reply::default())
    }
}
