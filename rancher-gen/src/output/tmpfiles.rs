//! `tmpfiles.d/` of the plain files: the folders that services need, and the modes and owners of their files.
//!
//! A unit applies its own file before it starts. In `/etc/tmpfiles.d`, that would happen before a late disk is mounted.
//! Source: tmpfiles.d(5).

use std::collections::BTreeSet;
use std::fmt::Write as _;

use rancher_topology::scalar::{FileMode, FileOwner};
use rancher_topology::topology::{InstanceId, NodeId, Topology};

use super::{RenderError, Rendering, compose};
use crate::quote::systemd_path;
use crate::tree::Mode;

/// The entries for the services of one unit.
pub(super) struct Tmpfiles {
    name: String,
    lines: BTreeSet<String>,
}

impl Tmpfiles {
    /// Returns `None` if the instances need no entry.
    pub(super) fn of(topology: &Topology, name: &str, instances: &[InstanceId]) -> Option<Self> {
        let mut lines = BTreeSet::new();
        for &instance in instances {
            lines.extend(folders(topology, instance));
            lines.extend(files(topology, instance));
        }
        if lines.is_empty() { None } else { Some(Self { name: name.to_owned(), lines }) }
    }

    /// Returns the path of the file on the node.
    pub(super) fn path(&self) -> String {
        format!("/etc/rancher-gen/tmpfiles.d/{}.conf", self.name)
    }

    pub(super) fn render(&self, node: &str, out: &mut Rendering) -> Result<(), RenderError> {
        let mut text = "# Folders and files with their modes and owners, for systemd-tmpfiles. Rendered by rancher-gen.\n".to_owned();
        for line in &self.lines {
            writeln!(text, "{line}")?;
        }
        out.file(&format!("nodes/{node}/tmpfiles.d/{}.conf", self.name), text, Mode::Plain)
    }
}

/// Returns whether an entry can set the owner of a new folder, and leave an existing one alone. Source: systemd's NEWS, 252.
pub(super) fn can_spare_existing(topology: &Topology, node: NodeId) -> bool {
    topology.pool_of(node).systemd >= 252
}

fn folders(topology: &Topology, instance: InstanceId) -> Vec<String> {
    let service = &topology[topology[instance].service];
    if let Some(process) = service.process() {
        // A package creates its own folders.
        let folders = process.data.iter().filter(|_| !process.is_packaged);
        let owner = service.user.as_deref().unwrap_or("-");
        return folders.map(|folder| line('d', folder, "-", owner, "")).collect();
    }
    let Some(owner) = &service.options.volume_owner else { return Vec::new() };
    // A default must not take an existing folder away from its owner.
    if owner.is_assumed() && !can_spare_existing(topology, topology[instance].node) {
        return Vec::new();
    }
    let only_if_new = if owner.is_assumed() { ":" } else { "" };
    service.writable_folders().map(|folder| line('d', folder, "-", &owner.to_string(), only_if_new)).collect()
}

/// The node's script sets the mode of a container's file with secrets, and unpacks its folders.
fn files(topology: &Topology, instance: InstanceId) -> Vec<String> {
    let service = &topology[topology[instance].service];
    let mut lines = Vec::new();
    for file in service.files.iter().filter(|file| file.archive.is_none()) {
        if *file.mode == FileMode::READABLE && *file.owner == FileOwner::default() {
            continue;
        }
        let path = if service.process().is_some() {
            file.path.clone()
        } else if file.has_secret() {
            continue;
        } else {
            format!("/etc/rancher-gen/{}", compose::file_place(topology, instance, file))
        };
        lines.push(line('z', &path, &file.mode.to_string(), &file.owner.to_string(), ""));
    }
    lines
}

fn line(kind: char, path: &str, mode: &str, owner: &str, prefix: &str) -> String {
    let is_simple = path.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"/._-".contains(&byte));
    let path = if is_simple { path.to_owned() } else { systemd_path(path) };
    match owner.split_once(':') {
        Some((user, group)) => format!("{kind} {path} {mode} {prefix}{user} {prefix}{group}"),
        None => format!("{kind} {path} {mode} {prefix}{owner} -"),
    }
}
