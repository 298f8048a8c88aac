//! The trial of one file and environment: it brings its containers in line with the topology, and leads `deploy` to them.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;

use crate::deploy::{Options, Request, Secrets, Source};
use crate::exit::Exit;
use crate::template::built_in_file;
use crate::tree::digest;
use rancher_topology::Topology;
use rancher_topology::topology::{Node, NodeId};

use super::containers::{self, Container};
use super::{INTERNET_SCRIPT, NODE_SCRIPT, docker, images, limits, secrets, settings};
use crate::cli::input::Input;
use crate::cli::remote::{Access, on_all};
use crate::cli::simulate::words::listed;
use crate::cli::table::paragraph;
use crate::cli::{Failure, tell};

#[derive(Debug)]
pub(in crate::cli) struct Trial {
    /// The name of its volume, and the start of the names of its containers.
    pub(super) name: String,
    /// The folder on this machine with the settings of ssh and curl. It is outside the project, and so in no build.
    pub(super) folder: PathBuf,
    /// The file and its environment, as words of a command.
    pub(super) file: String,
}

impl Trial {
    /// Returns the trial of a file, whether it exists or not. The path identifies it, so it outlasts each edit.
    pub(super) fn of(input: &Input) -> Result<Self, Failure> {
        let Some(path) = input.file() else {
            return Err(Failure::said(
                Exit::Usage,
                "a trial belongs to a file, so it cannot read the standard input",
            ));
        };
        let parent = input.folder().canonicalize().map_err(|error| Failure::io(path.display(), &error))?;
        let identity = format!(
            "{}\n{}",
            parent.join(path.file_name().unwrap_or_default()).display(),
            input.environment().unwrap_or_default()
        );
        let name = format!("trial-{}", &digest(identity.as_bytes())[..8]);
        let folder = state_folder()?.join(&name);
        docker::check_is_local()?;
        Ok(Self { name, folder, file: input.words() })
    }

    /// Returns the running trial of a file, and tells the user that the command is about it.
    pub(in crate::cli) fn enter(input: &Input, topology: &Topology) -> Result<Self, Failure> {
        limits::check(topology)?;
        let trial = Self::of(input)?;
        let containers = trial.containers()?;
        let is_running =
            containers.iter().any(|container| container.address.is_none() && container.is_running);
        if !is_running || !trial.folder.join("ssh").exists() {
            return Err(trial.is_not_running());
        }
        let is_off = |address| {
            containers.iter().any(|container| container.address == Some(address) && !container.is_running)
        };
        let off: Vec<&str> = topology
            .nodes
            .iter()
            .filter(|node| is_off(node.machine_address))
            .map(|node| node.name.as_str())
            .collect();
        let off = if off.is_empty() { String::new() } else { format!("; switched off: {}", listed(&off)) };
        tell(&format!(
            "trial: this is the trial of {} on this machine, and not the real cluster{off}\n",
            topology.name
        ));
        Ok(trial)
    }

    /// Returns the second trial in which the drill restores the backups.
    pub(super) fn spare(&self) -> Self {
        let name = format!("{}-spare", self.name);
        Self { folder: self.folder.with_file_name(&name), name, file: self.file.clone() }
    }

    pub(in crate::cli) fn access(&self) -> Access {
        let mut access = Access::default();
        (access.user, access.ssh_config) = (Some("root".to_owned()), Some(self.folder.join("ssh")));
        access.is_trial = true;
        access
    }

    /// Starts the internet and the nodes that exist. A trial keeps its image, even one that an earlier release has built.
    pub(super) fn start(&self, base: Option<&str>) -> Result<(), Failure> {
        let existing = self.internet_container()?;
        match &existing {
            Some(internet) if base.is_some_and(|base| base != internet.title) => {
                return Err(Failure::said(
                    Exit::No,
                    format!("this trial has another base, {}", internet.title),
                )
                .and(format!("remove it with its data first: rancher-gen trial down {}", self.file)));
            }
            Some(_) => {}
            None => {
                let base = base.unwrap_or(images::DEFAULT_BASE);
                let image = images::build_node_image(base)?;
                self.create_internet(&image, base)?;
            }
        }
        if !existing.is_some_and(|internet| internet.is_running) {
            self.start_internet()?;
        }
        self.write_client_settings()?;
        let mut nodes = self.containers()?;
        nodes.retain(|container| container.address.is_some());
        on_all(&nodes, Container::switch_on).into_iter().collect()
    }

    fn is_not_running(&self) -> Failure {
        Failure::said(Exit::No, "this file has no running trial")
            .and(format!("to start it: rancher-gen trial up {}", self.file))
    }

    /// Makes the nodes ready for a deployment, and adds the secrets that the user has not named. Returns the names of the random ones.
    pub(in crate::cli) fn prepare_deployment(
        &self,
        topology: &Topology,
        request: &Request,
        options: &Options,
        values: &mut Secrets,
    ) -> Result<Vec<String>, Failure> {
        if matches!(request.source(), Some(Source::Environment(_))) {
            return Err(Failure::said(
                Exit::Usage,
                "a trial cannot reach the storage of another environment",
            )
            .and("save a dump from there with --fetch, and restore it here with --from-file"));
        }
        let is_pulled = |name: &str| options.pull.iter().any(|pulled| pulled == name);
        let mut pulled =
            topology.services.iter().filter(|service| is_pulled(&service.name) && service.build().is_none());
        if let Some(image) = pulled.find_map(|service| service.image()) {
            return Err(Failure::said(
                Exit::Usage,
                "the nodes of a trial get their images from your Docker, and not from a registry",
            )
            .and(format!("run `docker pull {image}`, and deploy without --pull")));
        }
        let random_secrets = secrets::complete(self, topology, values, options.dry_run)?;
        secrets::check_master_key(topology, &options.folder, &random_secrets)?;
        self.tell_differences(topology, &random_secrets)?;
        self.prepare(topology)?;
        Ok(random_secrets)
    }

    /// Prints the differences from production that this trial has not printed before.
    fn tell_differences(&self, topology: &Topology, random_secrets: &[String]) -> Result<(), Failure> {
        let told = self.read("told")?;
        let sentences = limits::differences(topology, self.ask_internet(&["system"])?.trim(), random_secrets);
        let new: Vec<&String> =
            sentences.iter().filter(|sentence| told.lines().all(|line| line != *sentence)).collect();
        if new.is_empty() {
            return Ok(());
        }
        let list: String = new.iter().map(|sentence| paragraph("  - ", sentence)).collect();
        tell(&format!("How the trial differs from production:\n{list}\n"));
        self.write(&BTreeMap::from([("told".to_owned(), sentences.join("\n"))]))
    }

    /// Gives the internet its names, starts the nodes that are new, and gives each running node its images.
    /// A node that the user has switched off stays off.
    pub(in crate::cli) fn prepare(&self, topology: &Topology) -> Result<(), Failure> {
        let image = self.internet_container()?.ok_or_else(|| self.is_not_running())?.image;
        let mut ids = BTreeMap::new();
        for name in
            topology.node_ids().flat_map(|node| images::needed_on(topology, node)).collect::<BTreeSet<_>>()
        {
            ids.insert(name, images::fetch(topology, name)?);
        }
        self.write(&settings::files(topology))?;
        self.follow_new_addresses(topology)?;
        self.fetch_packages(topology, &image)?;

        let containers = self.containers()?;
        let container_of = |node: NodeId| {
            containers.iter().find(|container| container.address == Some(topology[node].machine_address))
        };
        let nodes: Vec<NodeId> = topology.node_ids().collect();
        let new: Vec<&str> = nodes
            .iter()
            .filter(|node| container_of(**node).is_none())
            .map(|node| topology[*node].name.as_str())
            .collect();
        if !new.is_empty() {
            docker::check_capacity(containers.len() - 1 + new.len())?;
            tell(&format!("starting {}\n", listed(&new)));
        }
        let prepared = on_all(&nodes, |node| {
            let Some(container) = self.ready_node(topology, *node, container_of(*node), &image)? else {
                return Ok(());
            };
            if topology.acme.as_ref().is_some_and(|acme| acme.dns.is_some()) {
                replace_lego(&container)?;
            }
            images::needed_on(topology, *node)
                .iter()
                .try_for_each(|name| images::copy(name, &ids[name], &container))
        });
        prepared.into_iter().collect()
    }

    /// Returns the name of a node's container once it has the present settings, or `None` if the node is off.
    fn ready_node(
        &self,
        topology: &Topology,
        node: NodeId,
        existing: Option<&Container>,
        image: &str,
    ) -> Result<Option<String>, Failure> {
        let Some(container) = existing else {
            let Node { name, machine_address, .. } = &topology[node];
            let container =
                self.create_node(name, *machine_address, image, limits::raises_ulimits(topology, node))?;
            container.switch_on()?;
            return Ok(Some(container.name));
        };
        if !container.is_running {
            return Ok(None);
        }
        docker::run(&["exec", &container.name, NODE_SCRIPT, "configure"])?;
        Ok(Some(container.name.clone()))
    }

    /// Downloads the packages of the host processes and the mesh, so that the installer finds them without a network.
    fn fetch_packages(&self, topology: &Topology, image: &str) -> Result<(), Failure> {
        let processes = topology.services.iter().filter_map(|service| service.process());
        let of_mesh = topology.wireguard.iter().flat_map(|_| ["wireguard-tools", "wireguard-go"]);
        let names = processes.flat_map(|process| &process.packages).map(String::as_str).chain(of_mesh);
        let names: Vec<&str> =
            names.filter(|name| !images::has_package(name)).collect::<BTreeSet<_>>().into_iter().collect();
        if names.is_empty() || self.read("packages/names")?.trim() == names.join(" ") {
            return Ok(());
        }
        tell(&format!("downloading the packages {}\n", listed(&names)));
        self.run_once(&[&[image, INTERNET_SCRIPT, "fetch-packages"], &names[..]].concat()).map_err(|failure| {
            failure.and("the nodes of a trial run Debian 13. If it has other `packages`, name those in an environment")
        })
    }

    /// Removes the machines that a deployment has taken out of the cluster.
    pub(in crate::cli) fn remove_former_nodes(&self, topology: &Topology) -> Result<(), Failure> {
        for container in self.containers()? {
            if let Some(address) = container.address
                && topology.nodes.iter().all(|node| node.machine_address != address)
            {
                tell(&format!(
                    "removing the former container of {}, because the file no longer has {address}\n",
                    container.title
                ));
                containers::remove(&container.name)?;
            }
        }
        Ok(())
    }

    /// Removes all that belongs to this trial.
    pub(super) fn remove(&self) -> Result<(), Failure> {
        self.remove_containers()?;
        match fs::remove_dir_all(&self.folder) {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                Err(Failure::io(self.folder.display(), &error))
            }
            _ => Ok(()),
        }
    }

    /// Runs an action of `templates/trial/internet`, and returns its output.
    pub(super) fn ask_internet(&self, words: &[&str]) -> Result<String, Failure> {
        self.ask_internet_with(words, &[])
    }

    pub(super) fn ask_internet_with(&self, words: &[&str], input: &[u8]) -> Result<String, Failure> {
        docker::exec_with_input(&self.internet(), &[&[INTERNET_SCRIPT], words].concat(), input)
    }

    /// Returns a file of the volume. A missing one is empty.
    pub(super) fn read(&self, path: &str) -> Result<String, Failure> {
        self.ask_internet(&["read", path])
    }

    /// Writes files into the volume, and lets the internet apply its settings.
    pub(super) fn write(&self, files: &BTreeMap<String, String>) -> Result<(), Failure> {
        let archive = archive_of(files).map_err(|error| Failure::io("the trial's settings", &error))?;
        // The browser's requests wait while DNS restarts. The script cannot see to that, because an existing trial keeps its image.
        let script = r#"pkill -STOP tinyproxy; trap 'pkill -CONT tinyproxy || true' EXIT; "$0" configure"#;
        docker::exec_with_input(&self.internet(), &["bash", "-c", script, INTERNET_SCRIPT], &archive)
            .map(drop)
    }
}

fn state_folder() -> Result<PathBuf, Failure> {
    let stated = std::env::var_os("XDG_STATE_HOME").map(PathBuf::from).filter(|path| path.is_absolute());
    match stated.or_else(|| Some(std::env::home_dir()?.join(".local/state"))) {
        Some(folder) => Ok(folder.join("rancher-gen")),
        None => {
            Err(Failure::said(Exit::Io, "a trial needs a folder for its keys")
                .and("set HOME or XDG_STATE_HOME"))
        }
    }
}

fn archive_of(files: &BTreeMap<String, String>) -> std::io::Result<Vec<u8>> {
    let mut archive = tar::Builder::new(Vec::new());
    for (path, text) in files {
        let mut header = tar::Header::new_gnu();
        header.set_size(text.len() as u64);
        header.set_mode(0o600);
        header.set_uid(0);
        header.set_gid(0);
        header.set_mtime(1);
        archive.append_data(&mut header, path, text.as_bytes())?;
    }
    archive.into_inner()
}

/// Puts a program that starts no DNS provider in the place of a node's lego.
fn replace_lego(container: &str) -> Result<(), Failure> {
    const SCRIPT: &str = "{ [ -e /usr/bin/lego.real ] || mv /usr/bin/lego /usr/bin/lego.real; } && install /dev/stdin /usr/bin/lego";
    docker::exec_with_input(container, &["sh", "-c", SCRIPT], built_in_file("trial/lego").as_bytes())?;
    Ok(())
}
