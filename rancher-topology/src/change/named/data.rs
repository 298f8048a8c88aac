//! Stored data that a topology change leaves behind, and how to keep it.

use crate::Topology;
use crate::change::{DataChange, DataRisk};
use crate::product::{DataFolder, ImageMismatch, Kept, MismatchKind, copy_out_of, data_folders};
use crate::topology::NodeId;
use itertools::Itertools as _;
use schemars::JsonSchema;
use serde::Serialize;

/// Stored data that a service can no longer find or read.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Data {
    service: String,
    /// `other node`, `other folder`, `other version` or `fewer members`.
    change: &'static str,
    /// The data folder on the old nodes; null if the data is in the container or an anonymous volume.
    folder: Option<String>,
    /// The problem, and how to keep the data.
    pub message: String,
}

/// Describes each change in words.
#[must_use]
pub fn all(old: &Topology, new: &Topology, changes: &[DataChange]) -> Vec<Data> {
    changes.iter().map(|change| one(old, new, change)).collect()
}

fn one(old: &Topology, new: &Topology, change: &DataChange) -> Data {
    let service = new[change.service].name.to_string();
    let stored = change.folder.as_deref().map_or_else(|| "the container".to_owned(), place);
    let noun = new[change.service].noun(1);
    let (kind, message) = match &change.risk {
        DataRisk::OtherNode { from, to, .. } if from.len() > to.len() => {
            let (from, to) = (names(old, from), names(new, to));
            let message = format!(
                "{service} moves from {from} to {to}; its data in {stored} stays on {from} and is not copied, because more \
                 nodes go than come: move or remove one member per update"
            );
            ("other node", message)
        }
        DataRisk::FewerMembers { from } => {
            let message = format!(
                "{service} leaves {}, and the remaining members may not have all the data in {stored}: hand it over with the \
                 server's own tool first, one member at a time",
                names(old, from)
            );
            ("fewer members", message)
        }
        DataRisk::OtherNode { from, to, target } => {
            let (from, to) = (names(old, from), names(new, to));
            let copy = match target {
                Some(target) if Some(target) == change.folder.as_ref() => format!("copy it to {to}"),
                Some(target) => format!("copy it to {} on {to}", place(target)),
                None => format!("copy it to a new volume on {to}"),
            };
            let message = format!(
                "{service} moves from {from} to {to}; its data in {stored} stays on {from}: stop the old {noun} and {copy} \
                 before the new one starts"
            );
            ("other node", message)
        }
        DataRisk::OtherFolder { target: Some(target) } => {
            let command =
                copy_command(old, new, change, target).map_or_default(|command| format!(": {command}"));
            let target = place(target);
            let message = format!(
                "{service} now looks for its data in {target}; the data stays in {stored}: stop the old {noun} and copy the \
                 data before the new one starts{command}"
            );
            ("other folder", message)
        }
        DataRisk::OtherFolder { target: None } => {
            let message = format!(
                "{service} has no volume for its data any more; the data stays in {stored}: mount this folder again"
            );
            ("other folder", message)
        }
        DataRisk::OtherVersion { from, to, .. } => {
            let effect = change.mismatch.as_ref().map(|mismatch| effect_of_image(mismatch, from, &stored));
            ("other version", format!("{service} changes from {from} to {to}{}", effect.unwrap_or_default()))
        }
        DataRisk::OtherHostName => {
            let message = format!(
                "{service} gets another host name or node name, and will not find its data in {stored}: keep the current name, \
                 which `docker exec CONTAINER hostname` prints"
            );
            ("other folder", message)
        }
    };
    Data { service, change: kind, folder: change.folder.clone(), message }
}

/// Returns the command for data that is in the old container, or in its anonymous volume.
fn copy_command(old: &Topology, new: &Topology, change: &DataChange, target: &str) -> Option<String> {
    if change.folder.is_some() {
        return None;
    }
    let is_target =
        |folder: &DataFolder| matches!(&folder.kept, Kept::Volume(_, on_node) if on_node == target);
    let folder = data_folders(new, change.service).into_iter().find(is_target)?;
    let instance = old.instances_of(old.service_named(&new[change.service].name)?).next()?;
    let container = old.container_name(instance);
    Some(format!("`docker stop {container} && {}`", copy_out_of(&container, &folder.path, target)))
}

/// Returns the rest of a sentence that ends with the new image.
fn effect_of_image(mismatch: &ImageMismatch, old_image: &str, stored: &str) -> String {
    let data = format!("its data in {stored}");
    let effect = match mismatch.kind {
        MismatchKind::Unreadable => format!(", which does not start with {data}"),
        MismatchKind::SortOrder => {
            format!(", which has another sort order than the indexes of {data}, so queries would miss rows")
        }
        MismatchKind::SystemTables => {
            format!(", which does not upgrade the system tables of {data}, so dumps can fail")
        }
        MismatchKind::Older => {
            format!(", which is older and may not start with {data}, so back that up first")
        }
        MismatchKind::LibraryVersion => {
            format!(", whose C library can have another sort order than the indexes of {data}")
        }
        MismatchKind::UnknownVersion => {
            format!(": back up {data} first, because the tags do not show whether its format changes")
        }
        _ => format!(": back up {data} first, because {old_image} may not start with it afterwards"),
    };
    match &mismatch.advice {
        Some(condition) if mismatch.kind == MismatchKind::OneWay => format!("{effect}; {condition}"),
        Some(advice) => format!("{effect}: {advice}"),
        None => effect,
    }
}

/// Describes a folder of the node, or a path that starts with the name of a volume.
#[must_use]
pub fn place(path: &str) -> String {
    match path.split_once('/') {
        Some(("", _)) => path.to_owned(),
        Some((volume, folder)) => format!("{folder} of the volume {volume}"),
        None => format!("the volume {path}"),
    }
}

fn names(topology: &Topology, nodes: &[NodeId]) -> String {
    nodes.iter().map(|node| topology[*node].name.as_str()).join(", ")
}
