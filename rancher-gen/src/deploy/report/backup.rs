//! The backups that a restore can use.

use std::time::{Duration, SystemTime};

use schemars::JsonSchema;
use serde::Serialize;

use crate::remote::protocol::backups::Snapshot;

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
    /// The start of the id of the cluster that has made it. A backup can lack this, the node and the machine.
    pub cluster: Option<String>,
    /// The name of the node that has made it.
    pub node: Option<String>,
    /// A digest of the ids of that node's machine.
    pub machine: Option<String>,
    /// True if it is a backup of the data that the service has now.
    pub is_own: bool,
    /// True if the plan restores it.
    pub is_chosen: bool,
}

pub(in crate::deploy) fn time_in_words(snapshot: &Snapshot) -> String {
    let time = SystemTime::UNIX_EPOCH + Duration::from_secs(snapshot.time.into());
    humantime::format_rfc3339_seconds(time).to_string().replace('T', " ").replace('Z', " UTC")
}

/// Shortens the time and the digests to fit 80 columns. Long names widen the table, because `CHOSEN` has to stay in its row.
pub(super) fn table(backups: &[Backup]) -> String {
    let start = |text: &str, length| text.chars().take(length).collect::<String>();
    let mut rows = Vec::new();
    for backup in backups {
        let maker = match (&backup.node, &backup.machine) {
            (Some(node), Some(machine)) => {
                format!("{}/{node}/{}", backup.cluster.as_deref().unwrap_or("-"), start(machine, 4))
            }
            _ => "not recorded".to_owned(),
        };
        let state = match (backup.is_chosen, backup.is_own) {
            (true, _) => "CHOSEN",
            (false, true) => "own",
            (false, false) => "other",
        };
        let (time, size) = (start(&backup.time, 16), crate::table::size_in_words(backup.bytes));
        rows.push([
            backup.service.clone(),
            backup.id.clone(),
            time,
            size,
            maker,
            start(&backup.data, 4),
            state.to_owned(),
        ]);
    }
    crate::table::table(
        ["SERVICE", "BACKUP", "MADE (UTC)", "SIZE", "CLUSTER/NODE/MACHINE", "DATA", "STATE"],
        &rows,
    )
}

#[cfg(test)]
mod tests {
    use super::{Backup, table};

    #[test]
    fn the_choice_stays_in_its_row_beside_long_names() {
        let printed = table(&[Backup {
            service: "orders-database".to_owned(),
            id: "4f1c9a2e".to_owned(),
            time: "2026-12-26 11:00:00 UTC".to_owned(),
            data: "a1".to_owned(),
            bytes: 1,
            cluster: Some("c21f4c74".to_owned()),
            node: Some("n".repeat(63)),
            machine: Some("5941".to_owned()),
            is_own: true,
            is_chosen: true,
        }]);
        let last_words: Vec<&str> =
            printed.lines().filter_map(|line| line.split_whitespace().last()).collect();
        assert_eq!(last_words, ["STATE", "CHOSEN"]);
    }
}
