//! Stored data that a service no longer finds, or can no longer read.
//!
//! It adds to `fates` what only two topologies show, such as another version of a database.

use std::collections::{BTreeMap, BTreeSet};

use super::ends::Matched;
use super::successors::successors;
use super::{DataChange, DataRisk, PlacementChange, kept};
use super::{Fate, Folder, fates, replicates, services_on};
use crate::document::Quorum;
use crate::product::{DataFolder, ImageMismatch, Kept, Server, data_folders, is_disposable, stored_data};
use crate::topology::{EnvironmentValue, NodeId, Service, ServiceId, Topology, contains, written_volumes};

/// Returns the changes to stored data, and the fates of the folders that the old nodes would report.
pub(super) fn data(
    old: &Topology,
    new: &Topology,
    matched: &Matched,
    placement: &[PlacementChange],
) -> (Vec<DataChange>, Vec<(Folder, Fate)>) {
    let nodes = node_names(old, new, matched);
    let folders = reported(old, &nodes);
    let fates = fates(&folders, new);
    let (of_successors, their_fates) = under_new_names(old, new, matched, folders);
    let mut by_service: BTreeMap<ServiceId, Vec<DataChange>> = BTreeMap::new();
    for change in in_containers(old, new, matched, placement)
        .into_iter()
        .chain(renamed(old, new, matched))
        .chain(of_successors)
    {
        let known = by_service.entry(change.service).or_default();
        if !known.contains(&change) {
            known.push(change);
        }
    }
    for change in [&fates, &their_fates].into_iter().flat_map(|fates| stops(new, &nodes, fates)) {
        let known = by_service.entry(change.service).or_default();
        if !known.iter().any(|other| other.covers(&change)) {
            known.push(change);
        }
    }
    (by_service.into_values().flatten().collect(), fates)
}

/// Returns the changes and fates that renamed services would have if they had always had their new names.
fn under_new_names(
    old: &Topology,
    new: &Topology,
    matched: &Matched,
    mut folders: Vec<Folder>,
) -> (Vec<DataChange>, Vec<(Folder, Fate)>) {
    let pairs = successors(old, new, matched);
    if pairs.is_empty() {
        return Default::default();
    }
    let names: BTreeMap<&str, &str> =
        pairs.iter().map(|(before, after)| (old[*before].name.as_str(), new[*after].name.as_str())).collect();
    for folder in &mut folders {
        if let Some(name) = names.get(folder.service.as_str()) {
            (*name).clone_into(&mut folder.service);
        }
    }
    let services = pairs.into_iter().map(|(before, after)| (Some(before), Some(after))).collect();
    let matched = Matched { services, ..matched.clone() };
    let placement = super::placement::placement(old, new, &matched);
    (in_containers(old, new, &matched, &placement), fates(&folders, new))
}

/// Returns the old nodes by the names that they have in a [`Folder`].
fn node_names(old: &Topology, new: &Topology, matched: &Matched) -> BTreeMap<String, NodeId> {
    let mut all: BTreeMap<String, NodeId> =
        kept(&matched.nodes).map(|(before, after)| (new[after].name.to_string(), before)).collect();
    for node in matched.nodes.iter().filter(|(_, after)| after.is_none()).filter_map(|(before, _)| *before) {
        let name = &old[node].name;
        let is_taken = new.node_named(name).is_some();
        all.insert(if is_taken { format!("the former {name}") } else { name.to_string() }, node);
    }
    all
}

/// Returns the folders that `install.sh --data` lists on the old nodes. Only known images show their anonymous volumes.
fn reported(old: &Topology, nodes: &BTreeMap<String, NodeId>) -> Vec<Folder> {
    let paths = |id: ServiceId| {
        let mut paths = stored_data(old, id);
        if paths.is_empty() && data_folders(old, id).iter().any(|folder| folder.kept == Kept::Anonymous) {
            paths.push(Folder::ANONYMOUS);
        }
        paths
    };
    let paths: Vec<Vec<&str>> = old.service_ids().map(paths).collect();
    let names: BTreeMap<NodeId, &String> = nodes.iter().map(|(name, node)| (*node, name)).collect();
    let mut all = Vec::new();
    for (node, name) in names {
        for id in services_on(old, node) {
            all.extend(paths[id.0].iter().map(|path| Folder::new(name, old[id].name.as_str(), *path)));
        }
    }
    all
}

/// Returns a change for each path at which an update stops.
fn stops(new: &Topology, nodes: &BTreeMap<String, NodeId>, fates: &[(Folder, Fate)]) -> Vec<DataChange> {
    #[derive(Default)]
    struct Group {
        from: Vec<NodeId>,
        to: BTreeSet<NodeId>,
        is_copied: bool,
        changes_node: bool,
    }
    let mut groups: BTreeMap<(ServiceId, &str), Group> = BTreeMap::new();
    for (folder, fate) in fates {
        let Some((service, to)) = fate.stops() else { continue };
        let group = groups.entry((service, &folder.path)).or_default();
        let stays = new.node_named(&folder.node).and_then(|node| new.instance_on(service, node));
        group.from.extend(nodes.get(&folder.node));
        group.to.insert(to);
        group.is_copied |= matches!(fate, Fate::Copied { .. });
        group.changes_node |= stays.is_none();
    }
    let change = |((service, path), group): ((ServiceId, &str), Group)| {
        let target = if group.is_copied { Some(path) } else { stored_data(new, service).last().copied() };
        let target = target.map(ToOwned::to_owned);
        let risk = if group.changes_node {
            DataRisk::OtherNode { from: group.from, to: group.to.into_iter().collect(), target }
        } else {
            DataRisk::OtherFolder { target }
        };
        DataChange {
            service,
            folder: (path != Folder::ANONYMOUS).then(|| path.to_owned()),
            risk,
            mismatch: None,
        }
    };
    groups.into_iter().map(change).collect()
}

impl DataChange {
    /// Returns true if the update can copy the data: to another node, into the same folder. A new node takes the data
    /// of only one old node.
    #[must_use]
    pub fn can_be_copied(&self) -> bool {
        matches!(&self.risk, DataRisk::OtherNode { from, to, target }
            if from.len() <= to.len() && target.is_some() && *target == self.folder)
    }

    /// Returns true if this change is about data in the folder of `stop`, and promises no more than `stop`.
    fn covers(&self, stop: &Self) -> bool {
        let is_inside = match (&stop.folder, &self.folder) {
            (Some(folder), Some(own)) => contains(folder, own),
            (folder, own) => folder == own,
        };
        let is_stop = matches!(
            self.risk,
            DataRisk::OtherNode { .. }
                | DataRisk::OtherFolder { .. }
                | DataRisk::OtherVersion { remedy: Some(_), .. }
        );
        is_inside && is_stop && (stop.can_be_copied() || !self.can_be_copied())
    }
}

/// Returns the new services that take over the folder of a removed one with an image that treats it differently.
fn renamed(old: &Topology, new: &Topology, matched: &Matched) -> Vec<DataChange> {
    let folders = |topology, id| data_folders(topology, id).into_iter().filter_map(|own| on_node(&own));
    let gone = matched.services.iter().filter(|(_, after)| after.is_none()).filter_map(|(before, _)| *before);
    let gone: BTreeMap<String, ServiceId> =
        gone.flat_map(|id| folders(old, id).map(move |folder| (folder, id))).collect();
    let added =
        matched.services.iter().filter(|(before, _)| before.is_none()).filter_map(|(_, after)| *after);
    let change = |service| {
        let (before, folder) = folders(new, service)
            .filter(|folder| !is_disposable(&new[service], folder))
            .find_map(|folder| Some((*gone.get(&folder)?, folder)))?;
        other_image(old, before, new, service, Some(folder))
    };
    added.filter_map(change).collect()
}

/// Compares what each service finds at the paths in its containers. Only the old topology shows this: a folder that a
/// node reports can stay in use, and still be mounted elsewhere or be read by another version.
fn in_containers(
    old: &Topology,
    new: &Topology,
    matched: &Matched,
    placement: &[PlacementChange],
) -> Vec<DataChange> {
    let mut all = Vec::new();
    for (before, after) in kept(&matched.services) {
        // The new file decides about a volume that it still has.
        let counts = |path: &str| {
            let is_mounted = written_volumes(&new[after]).any(|(source, _)| contains(source, path));
            !is_disposable(if is_mounted { &new[after] } else { &old[before] }, path)
        };
        let is_stored = |folder: &DataFolder| {
            folder.kept != Kept::Memory && on_node(folder).is_none_or(|path| counts(&path))
        };
        let (stored, stores) = (data_folders(old, before), data_folders(new, after));
        let first = stored.iter().find(|folder| is_stored(folder));
        if let Some(change) = first.and_then(|folder| other_image(old, before, new, after, on_node(folder))) {
            let is_refused = matches!(change.risk, DataRisk::OtherVersion { remedy: Some(_), .. });
            all.push(change);
            if is_refused {
                // The remedy moves the data too.
                continue;
            }
        }
        if let Some(folder) = first
            && let Some(setting) = folder.named_by
            && name_of_data(&old[before], setting) != name_of_data(&new[after], setting)
        {
            all.push(DataChange {
                service: after,
                folder: on_node(folder),
                risk: DataRisk::OtherHostName,
                mismatch: None,
            });
        }
        let moved = moved(new, after, placement);
        let removed = removed(new, after, placement, first.is_some());
        let mut add = |folder: Option<String>, target: Option<String>| {
            if let Some(from) = removed {
                let risk = DataRisk::FewerMembers { from: from.to_owned() };
                all.push(DataChange { service: after, folder: folder.clone(), risk, mismatch: None });
            }
            let risk = match moved {
                Some((from, to)) => DataRisk::OtherNode { from: from.to_owned(), to: to.to_owned(), target },
                None if folder != target => DataRisk::OtherFolder { target },
                None => return,
            };
            all.push(DataChange { service: after, folder, risk, mismatch: None });
        };
        for (was, is) in stored.iter().zip(&stores).filter(|(was, _)| is_stored(was)) {
            add(on_node(was), on_node(is));
        }
        // Other volumes can hold data too, including the volumes of unknown products.
        let known: Vec<String> = stored.iter().filter_map(on_node).collect();
        for (source, target) in written_volumes(&old[before]).filter(|(source, _)| counts(source)) {
            let now = written_volumes(&new[after]).find(|(_, other)| *other == target);
            // No path in a container connects the old folder of a host process with its new one.
            let has_process = !old[before].is_container() || !new[after].is_container();
            let now = now.or_else(|| {
                let is_kept = |folder: &str| {
                    written_volumes(&old[before]).any(|(other, _)| other == folder && other != source)
                };
                written_volumes(&new[after])
                    .filter(|(folder, _)| has_process && !is_kept(folder))
                    .min_by_key(|(folder, _)| *folder != source)
            });
            let Some((now, _)) = now.filter(|_| !known.iter().any(|folder| contains(source, folder))) else {
                continue;
            };
            add(Some(source.to_owned()), Some(now.to_owned()));
        }
    }
    all
}

/// Returns the `NAME@HOST` after which RabbitMQ names its data folder. `setting` is `VARIABLE=NAME@HOST`, with the default name.
fn name_of_data(service: &Service, setting: &str) -> Option<String> {
    let (variable, default) = setting.split_once('=')?;
    let name = match service.environment.iter().find(|(name, _)| name.as_str() == variable) {
        Some((_, EnvironmentValue::Literal(name))) if name.contains('@') => return Some(name.clone()),
        Some((_, EnvironmentValue::Literal(name))) => name,
        Some(_) => return None,
        None => default.split('@').next()?,
    };
    Some(format!("{name}@{}", service.options.hostname.as_deref().unwrap_or_default()))
}

/// The old and the new nodes of a service that moves away from its data.
fn moved<'p>(
    new: &Topology,
    service: ServiceId,
    placement: &'p [PlacementChange],
) -> Option<(&'p [NodeId], &'p [NodeId])> {
    placement.iter().find_map(|change| match change {
        PlacementChange::ServiceMoves { service: own, comes, goes } if *own == service => {
            // A new member gets the data from the remaining ones. Two members can hold the only current copies of some data.
            let is_replicated =
                goes.len() == 1 && comes.len() < new[service].placement.len() && replicates(new, service);
            (!comes.is_empty() && !goes.is_empty() && !is_replicated).then_some((&goes[..], &comes[..]))
        }
        _ => None,
    })
}

/// The nodes that a product or quorum leaves without a replacement, unless the other members have the data.
fn removed<'p>(
    new: &Topology,
    service: ServiceId,
    placement: &'p [PlacementChange],
    has_known_folder: bool,
) -> Option<&'p [NodeId]> {
    let votes = *new[service].quorum == Quorum::Majority;
    let is_stateful = votes || has_known_folder || new[service].product.is_some();
    placement.iter().find_map(|change| match change {
        PlacementChange::ServiceMoves { service: own, comes, goes }
            if *own == service && comes.is_empty() =>
        {
            let is_replicated = goes.len() == 1 && (votes || replicates(new, service));
            (is_stateful && !is_replicated).then_some(&goes[..])
        }
        _ => None,
    })
}

fn on_node(folder: &DataFolder) -> Option<String> {
    match &folder.kept {
        Kept::Volume(_, on_node) => Some(on_node.clone()),
        Kept::Container | Kept::Anonymous | Kept::Memory => None,
    }
}

/// Returns the change for the data in `folder` if the two services have images that treat it differently.
fn other_image(
    old: &Topology,
    before: ServiceId,
    new: &Topology,
    after: ServiceId,
    folder: Option<String>,
) -> Option<DataChange> {
    let mismatch = ImageMismatch::between(&Server::of(old, before)?, &Server::of(new, after)?)?;
    let remedy = if mismatch.kind.stops_deployment() { mismatch.advice.clone() } else { None };
    let risk = DataRisk::OtherVersion {
        from: old[before].image()?.to_owned(),
        to: new[after].image()?.to_owned(),
        remedy,
    };
    Some(DataChange { service: after, folder, risk, mismatch: Some(mismatch) })
}
