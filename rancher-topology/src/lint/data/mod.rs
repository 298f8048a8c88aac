//! Checks that a server's data survives when its container is replaced or moved.

mod backup_cannot_log_in;
mod backup_exclude;
mod backup_on_node;
mod data_divided;
mod data_folder_shared;
mod data_left_behind;
mod data_owner;
mod data_owner_conflict;
mod data_partly_in_container;
mod data_read_only;
mod data_under_host_name;
mod data_volume_refused;
mod data_without_volume;
mod database_without_dump;
mod volume_hides_release;

use std::collections::BTreeSet;

use super::{Context, Family};
use crate::diagnostic::Edit;
use crate::document::Spanned;
use crate::fix::word;
use crate::product::{DataFolder, Kept, Needs, copy_out_of};
use crate::scalar::{FileOwner, Name};
use crate::topology::{ServiceId, StartedBy, contains};

/// Lints about stored data.
pub const FAMILY: Family = Family {
    name: "Stored data",
    lints: &[
        &data_without_volume::LINT,
        &data_volume_refused::LINT,
        &data_read_only::LINT,
        &data_owner::LINT,
        &data_owner_conflict::LINT,
        &data_partly_in_container::LINT,
        &data_under_host_name::LINT,
        &data_folder_shared::LINT,
        &data_divided::LINT,
        &data_left_behind::LINT,
        &volume_hides_release::LINT,
        &database_without_dump::LINT,
        &backup_on_node::LINT,
        &backup_cannot_log_in::LINT,
        &backup_exclude::LINT,
    ],
};

/// Returns the help text and the edits that add volumes for a service's `folders`.
///
/// `None` if several of its containers run on one node: they would share the folder.
fn missing_volumes(cx: &Context<'_>, id: ServiceId, folders: &[&DataFolder]) -> Option<(String, Vec<Edit>)> {
    let service = &cx.topology[id];
    let nodes: BTreeSet<_> = service.placement.iter().collect();
    if nodes.len() < service.placement.len() {
        return None;
    }
    let written = &cx.document.services.get_index(id.position())?.1;
    let all = cx.topology.service_ids().flat_map(|id| cx.topology[id].mounts());
    let mut taken: Vec<String> = all.map(|mount| mount.source.to_owned()).collect();
    let container = cx.topology.container_name(cx.topology.instances_of(id).next()?);
    let (mut mounts, mut steps, mut copies) = (BTreeSet::new(), Vec::new(), Vec::new());
    let (mut added, mut edits, mut has_folder) = (Vec::new(), Vec::new(), false);
    for folder in folders {
        let mount = folder.mount.as_str();
        if !mounts.insert(mount) {
            continue;
        }
        if matches!(folder.kept, Kept::Memory) {
            // Docker refuses to mount both on one folder.
            edits.push(without_memory(&service.name, &written.tmpfs, mount)?);
        }
        let near = misplaced(&written.volumes, mount).map(|(old, on_node)| (old, on_node.to_owned()));
        let (old, on_node) = match &folder.kept {
            Kept::Volume(position, _) => (written.volumes.get(*position), None),
            _ => near.map_or((None, None), |(old, on_node)| (Some(old), Some(on_node))),
        };
        let is_one_of_several = folders.len() > 1 || folder.holds.is_some();
        let on_node = on_node.unwrap_or_else(|| free_folder(&service.name, mount, is_one_of_several, &taken));
        let volume = format!("{on_node}:{mount}");
        if let Some(old) = old {
            steps.push(format!("replace `{}` with `{volume}`", old.value));
            edits.push(Edit::replace(old.span, volume));
        } else {
            steps.push(format!("add `{volume}` to `volumes`"));
            added.push(word(&volume));
        }
        if !matches!(folder.kept, Kept::Memory) {
            copies.push(format!("`{}`", copy_out_of(&container, mount, &on_node)));
        }
        has_folder |= on_node.starts_with('/');
        taken.push(on_node);
    }
    // `user` and `product` give the owner a default.
    let is_open = has_folder && service.user.is_none() && service.product.is_none();
    if let Some(owner) = owner_to_write(cx, id).filter(|_| is_open) {
        let value = word(&owner.to_string());
        steps.push(format!("write `volume-owner: {value}`"));
        edits.push(Edit::set(None, ["services", &service.name, "volume-owner"], value));
    }
    if !added.is_empty() {
        edits.push(Edit::append(None, ["services", &service.name, "volumes"], added));
    }
    let mut help = steps.join(" and ");
    if !copies.is_empty() {
        help += "; if the container exists, stop it and copy its data first: ";
        help += &copies.join(" and ");
    }
    Some((help, edits))
}

/// Returns the `volume-owner` that a service lacks if it stores data in a folder of the node.
fn owner_to_write(cx: &Context<'_>, id: ServiceId) -> Option<FileOwner> {
    let service = &cx.topology[id];
    if service.options.volume_owner.is_some() || service.started_by != StartedBy::Person {
        return None;
    }
    Needs::of(cx.topology, id)?.volume_owner()
}

/// Finds a volume that is mounted on a parent of `mount`, and returns it with its folder on the node. A volume on a
/// subfolder holds other files and is left alone.
fn misplaced<'d>(volumes: &'d [Spanned<String>], mount: &str) -> Option<(&'d Spanned<String>, &'d str)> {
    volumes.iter().find_map(|volume| {
        let mut parts = volume.split(':');
        let (on_node, target) = (parts.next()?, parts.next()?);
        let is_above = target != "/" && contains(target, mount);
        is_above.then_some((volume, on_node))
    })
}

fn without_memory(service: &str, folders: &[Spanned<String>], mount: &str) -> Option<Edit> {
    if let [_] = folders {
        Some(Edit::set(None, ["services", service, "tmpfs"], "[]"))
    } else {
        let folder =
            folders.iter().find(|folder| folder.split(':').next().is_some_and(|f| contains(f, mount)))?;
        Some(Edit::Remove { span: folder.span })
    }
}

/// A folder of the node that no volume uses, named after the service.
fn free_folder(service: &Name, mount: &str, is_one_of_several: bool, taken: &[String]) -> String {
    let short = format!("/srv/{service}");
    let long = format!("{short}-{}", mount.rsplit('/').next().unwrap_or_default());
    let numbered = (2..).map(|number| format!("{long}-{number}"));
    let first = (!is_one_of_several).then_some(short);
    // Ignore a volume for all of `/srv`, or no folder would count as free.
    let taken: Vec<&String> = taken.iter().filter(|other| !contains(other, "/srv")).collect();
    let is_free =
        |folder: &String| !taken.iter().any(|other| contains(other, folder) || contains(folder, other));
    let mut all = first.into_iter().chain([long.clone()]).chain(numbered);
    all.find(is_free).unwrap_or(long)
}

impl Kept {
    /// Returns true if the data survives both a new container and a reboot of the node.
    fn is_lasting(&self) -> bool {
        const VOLATILE: [&str; 4] = ["/tmp", "/run", "/var/run", "/dev/shm"];
        match self {
            Self::Volume(_, on_node) => !VOLATILE.iter().any(|folder| contains(folder, on_node)),
            Self::Container | Self::Anonymous | Self::Memory => false,
        }
    }
}
