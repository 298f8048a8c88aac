//! The backups that a restore can use, the choice among them, and the work of the nodes.

use std::time::{Duration, SystemTime};

use rancher_topology::topology::NodeId;
use schemars::JsonSchema;
use serde::Serialize;

use super::obstacle::Obstacle;
use crate::remote::Snapshot;
use crate::table::narrow_table;

/// A backup of a service.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub struct Backup {
    /// The name of the service.
    pub service: String,
    /// The id, as `--backup` takes it.
    pub id: String,
    /// The time in UTC.
    pub time: String,
    /// The identity of the data. A replacement has another one.
    pub data: String,
    /// The size of the dump or the files.
    pub bytes: u64,
    /// True if the plan restores it.
    pub is_chosen: bool,
}

/// The part of a restore on one node.
#[derive(Debug, Clone)]
pub(super) struct Errand {
    pub(super) node: NodeId,
    /// The text for `install.sh --backup`.
    pub(super) words: String,
    pub(super) description: String,
}

/// Errands that run at the same time.
#[derive(Debug, Clone, Default)]
pub(super) struct Phase {
    pub(super) errands: Vec<Errand>,
    pub(super) stops_users: bool,
    /// The service whose data is replaced. Of several members, only the active one does that.
    pub(super) replaces: Option<String>,
    /// The actions that then mark a restore as begun or as ended, each with its node.
    pub(super) marks: Vec<(NodeId, String)>,
}

pub(super) fn time_of(snapshot: &Snapshot) -> String {
    let time = SystemTime::UNIX_EPOCH + Duration::from_secs(snapshot.time.into());
    humantime::format_rfc3339_seconds(time).to_string().replace('T', " ").replace('Z', " UTC")
}

fn size(bytes: u64) -> String {
    let (shift, unit) = [(30, "GiB"), (20, "MiB"), (10, "KiB")]
        .into_iter()
        .find(|(shift, _)| bytes >> shift >= 10)
        .unwrap_or((0, "B"));
    format!("{} {unit}", bytes >> shift)
}

/// Returns the backup that the user has named, or else the newest one, unless that can be of an empty replacement.
pub(super) fn choose<'s>(
    service: &str,
    all: &'s [Snapshot],
    named: &[String],
) -> Result<&'s Snapshot, Obstacle> {
    let refuse = |reason| Err(Obstacle::new("backup-choice", reason));
    match all.iter().filter(|one| named.contains(&one.id)).collect::<Vec<_>>()[..] {
        [one] => return Ok(one),
        [] => {}
        _ => return refuse(format!("--backup names several backups of {service}")),
    }
    let Some(newest) = all.first() else { return refuse(format!("{service} has no backup yet")) };
    let is_larger = |one: &&Snapshot| {
        one.bytes > newest.bytes.saturating_mul(if one.data == newest.data { 10 } else { 1 })
    };
    let Some(larger) = all.iter().find(is_larger) else { return Ok(newest) };
    refuse(format!(
        "The newest backup of {service} can be of an emptied or replaced server: it has {}, and that of {} has {}.\n\
         For that earlier one, add: --backup {}\nFor the newest one, add: --backup {}",
        size(newest.bytes),
        time_of(larger),
        size(larger.bytes),
        larger.id,
        newest.id
    ))
}

pub(super) fn table(all: &[Backup]) -> String {
    let row = |one: &Backup| {
        let chosen = if one.is_chosen { "yes" } else { "" };
        [
            one.service.clone(),
            one.id.clone(),
            one.time.clone(),
            size(one.bytes),
            one.data.clone(),
            chosen.to_owned(),
        ]
    };
    narrow_table(
        ["SERVICE", "BACKUP", "MADE", "SIZE", "SERIES", "CHOSEN"],
        &all.iter().map(row).collect::<Vec<_>>(),
    )
}

#[test]
fn the_newest_backup_is_chosen_unless_it_can_be_empty() {
    let chosen = |all: &[(&str, u64)], named: &[&str]| {
        let snapshot = |(id, (data, bytes)): (u8, &(&str, u64))| Snapshot {
            time: 0,
            id: id.to_string(),
            data: (*data).to_owned(),
            bytes: *bytes,
        };
        let all: Vec<_> = (0..).zip(all).map(snapshot).collect();
        choose("db", &all, &named.iter().map(ToString::to_string).collect::<Vec<_>>())
            .ok()
            .map(|one| one.id.clone())
    };
    for (all, named, expected) in [
        (&[("a", 90), ("a", 100)][..], &[][..], Some("0")),
        (&[("b", 100), ("a", 100)], &[], Some("0")),
        (&[("b", 90), ("b", 90), ("a", 100)], &[], None),
        (&[("a", 9), ("a", 100)], &[], None),
        (&[("b", 9), ("a", 100)], &["0"], Some("0")),
        (&[("a", 100), ("a", 100)], &["1", "of another service"], Some("1")),
        (&[("a", 100), ("a", 100)], &["0", "1"], None),
        (&[], &[], None),
    ] {
        assert_eq!(chosen(all, named).as_deref(), expected, "{all:?}, {named:?}");
    }
}
