//! Where is the data? Its copies, its backups, and how much a failure can lose.

use std::collections::BTreeMap;

use indexmap::{IndexMap, IndexSet};
use rancher_topology::Topology;
use rancher_topology::document::{FolderCopy, Provider};
use rancher_topology::failure::{Durability, Thing, Writes};
use rancher_topology::product::{data_without_volume, stored_data};
use rancher_topology::topology::{Backup, BackupMethod, Backups, Database, Kubernetes, ServiceId};
use serde::Serialize;

use super::{NodeClass, node_names};
use crate::answers::data::place;
use crate::answers::failure::data::{extent, has_own_data};
use crate::answers::failure::writes::explanation;
use crate::output::docs::many;

const EVERYTHING: &str = "everything";

#[derive(Serialize)]
pub(super) struct DataPage {
    stores: Vec<StoreRow>,
    backups: Vec<BackupRow>,
    keep_days: Option<u16>,
    passwords: IndexSet<String>,
    is_storage_on_node: bool,
}

#[derive(Serialize)]
struct StoreRow {
    name: String,
    places: Vec<String>,
    nodes: String,
    protection: Protection,
}

/// The folders of a service share a row if this is equal.
#[derive(Serialize, PartialEq, Eq, Hash)]
struct Protection {
    copies: String,
    backup: Option<String>,
    loss_with_one: String,
    loss_with_all: String,
    /// True if it needs a backup on another machine, and has none.
    #[serde(skip)]
    lacks_backup: bool,
}

#[derive(Serialize)]
struct BackupRow {
    service: String,
    method: &'static str,
    stops_service: bool,
    schedule: String,
    repository: String,
    jobs: String,
    excluded: String,
}

impl DataPage {
    pub(super) const fn is_empty(&self) -> bool {
        self.stores.is_empty()
    }

    pub(super) fn without_backup(&self) -> IndexSet<&str> {
        let stores = self.stores.iter().filter(|store| store.protection.lacks_backup);
        stores.map(|store| store.name.as_str()).collect()
    }
}

pub(super) fn page(topology: &Topology, classes: &[NodeClass]) -> DataPage {
    let mut writes: Vec<&Writes> = classes.iter().flat_map(|class| &class.damage.writes).collect();
    // The last entry for a service stays, which is the worst one.
    writes.sort_by_key(|writes| writes.durability);
    let worst_writes: BTreeMap<Thing, &Writes> =
        writes.into_iter().map(|writes| (writes.thing, writes)).collect();

    let mut stores = Vec::new();
    for id in topology.service_ids().filter(|id| has_own_data(topology, *id)) {
        stores.extend(of_service(topology, id, worst_writes.get(&Thing::Service(id)).copied()));
    }
    stores.extend(topology.kubernetes.as_ref().and_then(|cluster| of_kubernetes(topology, cluster)));
    stores.extend(topology.databases.iter().map(|database| of_database(topology, database)));
    DataPage {
        stores,
        backups: topology.all_backups().iter().map(|backup| backup_row(topology, backup)).collect(),
        keep_days: topology.backups.as_ref().map(|backups| backups.keep.count()),
        passwords: topology.all_backups().iter().map(|backup| backup.secret(Backups::PASSWORD)).collect(),
        is_storage_on_node: topology.backups.as_ref().is_some_and(|backups| backups.to.is_folder()),
    }
}

/// Describes the loss of a folder, given the most hours that its backup lacks.
pub(super) fn loss_in_words(hours: Option<u32>, backup: Option<&Backup>) -> String {
    match hours {
        None => EVERYTHING.to_owned(),
        Some(_) if backup.is_some_and(|backup| backup.archive.is_some()) => {
            "up to a minute of writes".to_owned()
        }
        Some(hours) if backup.is_some_and(|backup| !backup.exclude.is_empty()) => {
            format!("up to {hours} h of writes and all excluded files")
        }
        Some(hours) => format!("up to {hours} h of writes"),
    }
}

pub(super) const fn stops_service(backup: &Backup) -> bool {
    matches!(backup.method, BackupMethod::Copy(FolderCopy::Stopped))
}

fn of_service(topology: &Topology, id: ServiceId, writes: Option<&Writes>) -> Vec<StoreRow> {
    let service = &topology[id];
    let mut folders: IndexMap<Protection, Vec<String>> = IndexMap::new();
    for path in stored_data(topology, id) {
        let Some(protection) = protection(topology, id, path, writes) else { continue };
        folders.entry(protection).or_default().push(place(path));
    }
    for path in data_without_volume(topology, id) {
        let protection = Protection {
            copies: "no volume, so a new container can lose it too".to_owned(),
            backup: None,
            loss_with_one: "that container's data".to_owned(),
            loss_with_all: EVERYTHING.to_owned(),
            lacks_backup: true,
        };
        folders.entry(protection).or_default().push(format!("{} in the container", path.escape_debug()));
    }
    let is_election = topology.database_clusters.iter().any(|cluster| cluster.store == id);
    let rows = folders.into_iter().map(|(mut protection, places)| {
        if is_election {
            protection.lacks_backup = false;
            protection.backup = Some("not needed".to_owned());
            "only the state of the election".clone_into(&mut protection.loss_with_all);
        }
        StoreRow {
            name: service.name.to_string(),
            places,
            nodes: node_names(topology, &service.placement),
            protection,
        }
    });
    rows.collect()
}

fn protection(topology: &Topology, id: ServiceId, path: &str, writes: Option<&Writes>) -> Option<Protection> {
    let nodes = &topology[id].placement;
    // The node with the least protection counts.
    let node = *nodes.iter().min_by_key(|node| {
        (topology.backup_with(id, **node, path).is_some(), topology.is_on_data_disk(**node, path))
    })?;
    let backup = topology.backup_with(id, node, path);
    let (hours, _) = extent(topology, id, node, path, &|lost| nodes.contains(lost));
    let loss_with_all = loss_in_words(hours, backup);
    let backup = match (backup, hours) {
        (Some(backup), _) if backup.service != id => Some(format!("with {}", topology[backup.service].name)),
        (Some(_), Some(_)) => Some("yes".to_owned()),
        (Some(_), None) => Some("yes, but possibly on the same machine".to_owned()),
        (None, Some(_)) => Some("daily snapshots of the disk".to_owned()),
        (None, None) => None,
    };
    let copies = match writes {
        Some(writes) => explanation(writes),
        None if nodes.len() == 1 => "one".to_owned(),
        None => "each node has its own files".to_owned(),
    };
    let loss_with_one = match writes.map(|writes| writes.durability) {
        Some(Durability::Kept) => "no confirmed write".to_owned(),
        Some(Durability::AtRisk) => "confirmed writes".to_owned(),
        Some(_) => "not known".to_owned(),
        None if nodes.iter().all(|node| topology.is_on_data_disk(*node, path)) => {
            "nothing: the data disk stays".to_owned()
        }
        None if nodes.len() == 1 => loss_with_all.clone(),
        None => "that node's files".to_owned(),
    };
    Some(Protection { copies, backup, loss_with_one, loss_with_all, lacks_backup: hours.is_none() })
}

/// Returns `None` if a database stores the cluster.
fn of_kubernetes(topology: &Topology, cluster: &Kubernetes) -> Option<StoreRow> {
    let snapshots = cluster.snapshots.as_ref()?;
    let (place, loss_with_all) = match &snapshots.bucket {
        Some(bucket) => (format!("in the bucket {bucket}"), "the changes since the last snapshot"),
        None => ("only on these nodes".to_owned(), EVERYTHING),
    };
    Some(StoreRow {
        name: "Kubernetes".to_owned(),
        places: vec!["etcd".to_owned()],
        nodes: node_names(topology, &cluster.servers),
        protection: Protection {
            copies: "one on each node".to_owned(),
            backup: Some(format!("snapshots {place}, with the schedule {}", *snapshots.cron)),
            loss_with_one: if cluster.servers.len() > 1 { "no confirmed write" } else { loss_with_all }
                .to_owned(),
            loss_with_all: loss_with_all.to_owned(),
            lacks_backup: snapshots.bucket.is_none(),
        },
    })
}

/// Sources: Amazon RDS User Guide, "Multi-AZ DB instance deployments"; Amazon ElastiCache User Guide, "Multi-AZ".
fn of_database(topology: &Topology, database: &Database) -> StoreRow {
    let (is_on_aws, is_cache, days) =
        (*topology.network.provider == Provider::Aws, database.create_as.is_cache(), *database.backup_days);
    let (backup, loss_with_all) = match days {
        _ if !is_on_aws => (Some("not known".to_owned()), "not known"),
        0 => (None, EVERYTHING),
        _ => (Some(format!("by AWS, kept for {days} d")), "the writes since the last backup"),
    };
    let (copies, loss_with_one) = match (is_on_aws, *database.standby) {
        (false, _) => ("not known", "not known"),
        (true, false) => ("one", loss_with_all),
        (true, true) if is_cache => ("an asynchronous replica in a second zone", "the latest writes"),
        (true, true) => ("a synchronous standby in a second zone", "no confirmed write"),
    };
    StoreRow {
        name: database.name.to_string(),
        places: vec![database.host_name(&topology.network)],
        nodes: String::new(),
        protection: Protection {
            copies: copies.to_owned(),
            backup,
            loss_with_one: loss_with_one.to_owned(),
            loss_with_all: loss_with_all.to_owned(),
            lacks_backup: is_on_aws && days == 0 && !is_cache,
        },
    }
}

fn backup_row(topology: &Topology, backup: &Backup) -> BackupRow {
    BackupRow {
        service: topology[backup.service].name.to_string(),
        method: match backup.method {
            BackupMethod::Copy(_) => "a copy of the files",
            _ if backup.archive.is_some() => "a dump, a base backup and the continuous log",
            _ => "a dump",
        },
        stops_service: stops_service(backup),
        schedule: backup.schedule.to_string(),
        repository: backup.repository.clone(),
        jobs: many::listed(backup.jobs.map(|job| &topology[job].name)),
        excluded: many::listed(backup.exclude.iter().map(|pattern| pattern.escape_debug())),
    }
}
