//! The previous render in a folder, which shows what runs. A new default must not change that silently.

use std::cell::OnceCell;
use std::path::Path;

use rancher_topology::Topology;
use rancher_topology::document::{self, ContainerFirewall, Edition, LoadBalancerKind};
use rancher_topology::topology::{AwsRule, Service};

use super::{Failure, environment};
use crate::exit::Exit;
use crate::template::built_in_file;
use crate::tree;

/// The user deletes this file, so it is not in the manifest.
const STOP_FILE: &str = "terraform/moved-listener-rules.tf";

/// A folder that `render` has written before, or an empty one.
pub(super) struct EarlierRender<'a> {
    out: &'a Path,
    environment: Option<&'a str>,
    /// The recorded mode of the container firewall. No folder of rancher-gen 0.1 has one.
    mode: Option<String>,
    /// The topology file of the last complete render, in the present format.
    pub(super) source: Option<String>,
    topology: OnceCell<Option<Topology>>,
}

impl<'a> EarlierRender<'a> {
    pub(super) fn open(out: &'a Path, environment: Option<&'a str>) -> Result<Self, Failure> {
        let mode = tree::container_firewall(out)?;
        let mut earlier = Self { out, environment, mode, source: None, topology: OnceCell::new() };
        earlier.source = tree::source(out)?.map(|text| earlier.migrated(text));
        Ok(earlier)
    }

    /// Returns the topology of the last complete render, if it still loads.
    pub(super) fn topology(&self) -> Option<&Topology> {
        self.topology
            .get_or_init(|| environment::load_earlier(self.source.as_ref()?, self.environment).ok())
            .as_ref()
    }

    /// Like [`Self::topology`], for the last render of the Terraform files.
    pub(super) fn terraform_topology(&self) -> Result<Option<Topology>, Failure> {
        let text = tree::terraform_source(self.out)?.map(|text| self.migrated(text));
        Ok(text.and_then(|text| environment::load_earlier(&text, self.environment).ok()))
    }

    fn migrated(&self, text: String) -> String {
        if self.mode.is_some() { text } else { environment::migrated(&text, self.environment) }
    }
}

/// Records the mode of the container firewall, which also marks the folder as one of the present format.
pub(super) fn keep_mode(out: &Path, topology: &Topology) -> Result<(), Failure> {
    Ok(tree::keep_container_firewall(out, &mode_of(topology).map_or_default(|mode| mode.to_string()))?)
}

/// Returns `None` for a topology without containers.
fn mode_of(topology: &Topology) -> Option<ContainerFirewall> {
    topology.services.iter().any(Service::is_container).then_some(*topology.container_firewall)
}

/// Returns whether the containers of a folder have a firewall, or `None` if it has no containers.
fn had_firewall(earlier: &EarlierRender<'_>) -> Result<Option<bool>, Failure> {
    let outputs = tree::outputs_below(earlier.out, "nodes/")?;
    if !outputs.contains("compose") && !outputs.contains("iptables") {
        return Ok(None);
    }
    Ok(match &earlier.mode {
        Some(mode) if mode.is_empty() => None,
        Some(mode) => Some(*mode != ContainerFirewall::Off.to_string()),
        // A folder of rancher-gen 0.1 has only its topology file, and a partial one not even that.
        None => match earlier.topology() {
            Some(old) => mode_of(old).map(|mode| mode != ContainerFirewall::Off),
            None => Some(false),
        },
    })
}

/// Refuses a default that turns the container firewall of a folder on or off.
pub(super) fn check_container_firewall(
    earlier: &EarlierRender<'_>,
    topology: &Topology,
) -> Result<(), Failure> {
    if !topology.container_firewall.is_assumed() || mode_of(topology).is_none() {
        return Ok(());
    }
    let has_firewall = topology.has_container_firewall();
    if had_firewall(earlier)?.is_none_or(|before| before == has_firewall) {
        return Ok(());
    }
    let folder = earlier.out.display();
    if !has_firewall {
        let message = format!(
            "the containers in {folder} would lose their firewall, because a pool has a Docker before 20.10"
        );
        return Err(Failure::said(Exit::No, message)
            .and("update that `engine`, or write at the top of the file: container-firewall: off"));
    }
    let message =
        format!("{folder} was rendered without a firewall for containers, and the file names no mode");
    Err(Failure::said(Exit::No, message)
        .and("nothing was written. Write one of these at the top of the file:")
        .and(
            "container-firewall: report  # replaces each container once, and lists what `enforce` would block",
        )
        .and("container-firewall: off     # keeps the containers as they are"))
}

/// Stops the next `terraform apply`, if the folder has listener rules that were numbered by their positions. Returns a warning.
///
/// Terraform deletes the old rules and creates the new ones in no order, so requests can reach another site meanwhile.
pub(super) fn stop_moving_listener_rules(earlier: &EarlierRender<'_>) -> Result<String, Failure> {
    let (out, chosen) = (earlier.out, earlier.environment);
    if earlier.mode.is_some()
        || !tree::terraform_source(out)?.is_some_and(|text| had_rules_by_position(&text, chosen))
    {
        return Ok(String::new());
    }
    let path = out.join(STOP_FILE);
    std::fs::write(&path, built_in_file("terraform/moved-listener-rules.tf"))
        .map_err(|error| Failure::io(path.display(), &error))?;
    Ok(format!(
        "warning: the listener rules of the sites get new priorities once, so requests can reach the wrong site during the next apply.\n  \
         Terraform stops until you delete {}. Do that at a quiet time\n",
        path.display()
    ))
}

fn had_rules_by_position(text: &str, chosen: Option<&str>) -> bool {
    let written = document::read_in(text, environment::of_earlier(text, chosen)).document;
    if written.and_then(|file| file.edition).is_some_and(|edition| *edition >= Edition::E2027) {
        return false;
    }
    let Ok(old) = environment::load_earlier(&environment::migrated(text, chosen), chosen) else {
        return false;
    };
    let balancers =
        old.load_balancers.iter().filter(|balancer| *balancer.kind == LoadBalancerKind::Application);
    let mut listeners = balancers.flat_map(|balancer| &balancer.listeners);
    listeners.any(|listener| listener.aws_rules().iter().any(AwsRule::has_fixed_priority))
}

/// Returns the path that a rendered file has today. rancher-gen 0.1 wrote the installer's files to the top of a node's folder.
pub(super) fn present_path(path: String) -> String {
    const FILES: [&str; 8] =
        ["assets.sh", "containers.sh", "guard.sh", "health.sh", "job.sh", "data", "folders", "mounted"];
    const FOLDERS: [&str; 3] = ["profile.d", "second-ports", "stand-ins"];
    let Some((node, file)) = tree::node_and_file(&path) else {
        return path;
    };
    let has_moved = match file.split_once('/') {
        Some((folder, _)) => FOLDERS.contains(&folder),
        None => FILES.contains(&file) || Path::new(file).extension().is_some_and(|ending| ending == "list"),
    };
    if has_moved { format!("nodes/{node}/installer/{file}") } else { path }
}
