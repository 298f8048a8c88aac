//! The previous render in a folder, which stands for what runs. A default must not change that without a word.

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

/// Returns the topology file of the previous complete render, in the present format.
pub(super) fn source(out: &Path, chosen: Option<&str>) -> Result<Option<String>, Failure> {
    migrated(out, tree::source(out)?, chosen)
}

/// Like [`source`], for the previous render of the Terraform files.
pub(super) fn terraform_source(out: &Path, chosen: Option<&str>) -> Result<Option<String>, Failure> {
    migrated(out, tree::terraform_source(out)?, chosen)
}

fn migrated(out: &Path, text: Option<String>, chosen: Option<&str>) -> Result<Option<String>, Failure> {
    if tree::container_firewall(out)?.is_some() {
        return Ok(text);
    }
    Ok(text.map(|text| environment::migrated(&text, chosen)))
}

/// Returns the mode to record for a topology.
pub(super) fn container_firewall(topology: &Topology) -> String {
    let has_containers = topology.services.iter().any(Service::is_container);
    if has_containers { topology.container_firewall.to_string() } else { String::new() }
}

/// Refuses a default that turns the container firewall of a folder on or off.
pub(super) fn check_container_firewall(out: &Path, topology: &Topology) -> Result<(), Failure> {
    let (off, chosen) = (ContainerFirewall::Off.to_string(), topology.environment.as_deref());
    let outputs = tree::outputs_below(out, "nodes/")?;
    let before = match tree::container_firewall(out)? {
        Some(mode) => mode,
        // A folder of rancher-gen 0.1 has only its topology file, and a partial one not even that.
        None => (source(out, chosen)?.and_then(|text| environment::load_earlier(&text, chosen).ok()))
            .map_or_else(|| off.clone(), |old| container_firewall(&old)),
    };
    let after = container_firewall(topology);
    let is_unaffected = before.is_empty()
        || after.is_empty()
        || !outputs.contains("compose") && !outputs.contains("iptables");
    if is_unaffected || !topology.container_firewall.is_assumed() || (before == off) == (after == off) {
        return Ok(());
    }
    let folder = out.display();
    if after == off {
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
pub(super) fn stop_moving_listener_rules(out: &Path, chosen: Option<&str>) -> Result<String, Failure> {
    let text = if tree::container_firewall(out)?.is_none() { terraform_source(out, chosen)? } else { None };
    if !text.is_some_and(|text| had_rules_by_position(&text, chosen)) {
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
    let Ok(old) = environment::load_earlier(text, chosen) else { return false };
    let balancers =
        old.load_balancers.iter().filter(|balancer| *balancer.kind == LoadBalancerKind::Application);
    let mut listeners = balancers.flat_map(|balancer| &balancer.listeners);
    listeners.any(|listener| listener.aws_rules().iter().any(AwsRule::has_fixed_priority))
}
