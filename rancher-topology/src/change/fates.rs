//! The rule that decides what happens to each folder with data.
//!
//! It needs only the folders that the nodes report, so it also serves nodes that have no record of their topology.
//! The playbook and `update.py` pass the same cases, which are in `tests/data/decisions/data.json`.
//!
//! A folder that is not used in place is copied, replicated or stranded.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use crate::product::{Server, stored_data};
use crate::topology::{Membership, NodeId, ServiceId, Topology};

/// A place where a service has stored data.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct Folder {
    /// The name of the node in the new topology, or any other text for a node that has left it.
    pub node: String,
    /// The name of the service that wrote the data.
    pub service: String,
    /// A folder of the node, a named volume, or [`Folder::ANONYMOUS`].
    pub path: String,
}

impl Folder {
    /// The path of data in a volume that Docker created for the image.
    pub const ANONYMOUS: &str = "an anonymous volume";

    /// Creates a folder.
    pub fn new(node: impl Into<String>, service: impl Into<String>, path: impl Into<String>) -> Self {
        Self { node: node.into(), service: service.into(), path: path.into() }
    }

    fn line(&self) -> Line<'_> {
        (&self.node, &self.service, &self.path)
    }
}

/// The future of a folder that no service uses in place.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Fate {
    /// The update can copy the folder to the same path on another node, if the user asks for that.
    Copied {
        /// The node that gets the data.
        to: NodeId,
        /// The service that uses the data there. It can have another name than before.
        service: ServiceId,
    },
    /// A new member gets the data from the members that stay.
    Replicated {
        /// The node of the new member.
        to: NodeId,
        /// The service.
        service: ServiceId,
    },
    /// The data stays behind.
    Stranded {
        /// The node where the service starts without the data. `None` if no instance starts in its place, so the
        /// update does not have to stop.
        to: Option<NodeId>,
        /// The service, unless the new topology lacks it.
        service: Option<ServiceId>,
    },
}

impl Fate {
    /// Returns the service that starts without this data unless the update copies it. The user has to decide then.
    #[must_use]
    pub const fn stops(self) -> Option<(ServiceId, NodeId)> {
        match self {
            Self::Copied { to, service } | Self::Stranded { to: Some(to), service: Some(service) } => {
                Some((service, to))
            }
            Self::Replicated { .. } | Self::Stranded { .. } => None,
        }
    }
}

/// A node, a service and a path.
type Line<'a> = (&'a str, &'a str, &'a str);

/// Returns the fate of each folder that the new topology does not use in place, in the order of `stored`.
///
/// If several folders could be copied to one node, the first one is. List the folders in use before the folders that an
/// earlier update left behind. A folder that a new service takes over is `Copied`, also if its old service runs on
/// without any folder. A folder that the new topology lists under `disposable` has no fate.
///
/// ```
/// use rancher_topology::change::{Fate, Folder, fates};
///
/// let new = rancher_topology::load("
/// name: tiny
/// network: {name: lan, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
/// nodes: {n: {count: 2, first-address: 10.0.1.10, os: debian-13, engine: docker-29}}
/// services: {db: {image: shop/db:1, placement: n-2, volumes: '/srv/db:/data'}}
/// ")?;
/// let found = fates(&[Folder::new("n-1", "db", "/srv/db")], &new);
/// assert!(matches!(found[..], [(_, Fate::Copied { to, .. })] if new[to].name.as_str() == "n-2"));
/// # Ok::<(), Vec<rancher_topology::Diagnostic>>(())
/// ```
#[must_use]
pub fn fates(stored: &[Folder], new: &Topology) -> Vec<(Folder, Fate)> {
    let mut was = BTreeSet::new();
    let stored: Vec<&Folder> = stored.iter().filter(|folder| was.insert(folder.line())).collect();
    let wanted = Wanted::of(new, &was);
    let (in_place, left): (Vec<&Folder>, Vec<&Folder>) = stored
        .into_iter()
        .filter(|folder| !is_given_up(new, folder))
        .partition(|folder| wanted.lines.contains(&folder.line()));
    let copies = copies(&left, &was, &wanted);
    let replicated = replicated(new, &wanted, &in_place, &left);
    let fate = |(position, folder): (usize, &&Folder)| {
        let (node, name, path) = folder.line();
        let service = wanted.services.get(name).copied();
        let to = wanted.starts.get(name).copied().filter(|_| !wanted.paths.contains(&(name, path)));
        let fate = match copies.get(&position) {
            Some(&(to, service)) => Fate::Copied { to, service },
            None if to.is_none() && wanted.places.contains(&(node, path)) => return None,
            None => Fate::Stranded { to, service },
        };
        let fate = match fate.stops() {
            Some((service, to)) if replicated.contains(name) => Fate::Replicated { to, service },
            _ => fate,
        };
        Some(((*folder).clone(), fate))
    };
    left.iter().enumerate().filter_map(fate).collect()
}

/// Returns whether a folder is disposable for its service or, if that service is gone, for all services that use it.
fn is_given_up(new: &Topology, folder: &Folder) -> bool {
    let is_listed = |id: ServiceId| new[id].disposable.contains(&folder.path);
    let is_stored = |id| stored_data(new, id).contains(&folder.path.as_str());
    match new.service_named(&folder.service) {
        Some(service) => is_listed(service),
        None => new.service_ids().any(is_listed) && !new.service_ids().any(is_stored),
    }
}

/// The folders of the new topology.
#[derive(Default)]
struct Wanted<'a> {
    services: BTreeMap<&'a str, ServiceId>,
    /// All folders. A service without one can have an anonymous volume.
    lines: BTreeSet<Line<'a>>,
    /// The pairs of a service and a path.
    paths: BTreeSet<(&'a str, &'a str)>,
    /// The pairs of a node and a path.
    places: BTreeSet<(&'a str, &'a str)>,
    /// The folders that have no data of their service yet.
    empty: Vec<(Line<'a>, NodeId, ServiceId)>,
    /// The last node on which a service starts without data.
    starts: BTreeMap<&'a str, NodeId>,
}

impl<'a> Wanted<'a> {
    fn of(new: &'a Topology, was: &BTreeSet<Line<'_>>) -> Self {
        let ran: BTreeSet<(&str, &str)> = was.iter().map(|(node, service, _)| (*node, *service)).collect();
        let services = new.service_ids().map(|id| (new[id].name.as_str(), id)).collect();
        let mut all = Self { services, ..Self::default() };
        for node in new.node_ids() {
            for service in services_on(new, node) {
                let (host, name) = (new[node].name.as_str(), new[service].name.as_str());
                let paths = stored_data(new, service);
                if paths.is_empty() {
                    all.lines.insert((host, name, Folder::ANONYMOUS));
                    if !ran.contains(&(host, name)) {
                        all.starts.insert(name, node);
                    }
                }
                for path in paths {
                    all.lines.insert((host, name, path));
                    all.paths.insert((name, path));
                    all.places.insert((host, path));
                    if !was.contains(&(host, name, path)) {
                        all.empty.push(((host, name, path), node, service));
                        all.starts.insert(name, node);
                    }
                }
            }
        }
        all
    }
}

pub(crate) fn services_on(topology: &Topology, node: NodeId) -> BTreeSet<ServiceId> {
    topology.instances_on(node).iter().map(|one| topology[*one].service).collect()
}

/// Pairs each empty folder with one that is left, by its position in `left`.
///
/// A service that had no data can be a renamed one. It takes a folder with the same path whose service is gone.
fn copies(
    left: &[&Folder],
    was: &BTreeSet<Line<'_>>,
    wanted: &Wanted<'_>,
) -> BTreeMap<usize, (NodeId, ServiceId)> {
    let had_data: BTreeSet<&str> = was.iter().map(|(_, service, _)| *service).collect();
    let has_data: BTreeSet<&str> = wanted.paths.iter().map(|(service, _)| *service).collect();
    let filled: BTreeSet<(&str, &str)> = was.iter().map(|(node, _, path)| (*node, *path)).collect();
    // The key has no service for a folder that any new service can take.
    let mut sources: BTreeMap<(Option<&str>, &str), VecDeque<usize>> = BTreeMap::new();
    for (position, folder) in left.iter().enumerate() {
        let (node, service, path) = folder.line();
        if has_data.contains(service) {
            sources.entry((Some(service), path)).or_default().push_back(position);
        } else if !wanted.places.contains(&(node, path)) {
            sources.entry((None, path)).or_default().push_back(position);
        }
    }
    let mut all = BTreeMap::new();
    for &((host, name, path), node, service) in &wanted.empty {
        let owner = had_data.contains(name).then_some(name);
        if owner.is_some() || !filled.contains(&(host, path)) {
            let source = sources.get_mut(&(owner, path)).and_then(VecDeque::pop_front);
            all.extend(source.map(|position| (position, (node, service))));
        }
    }
    all
}

/// Returns the services whose other members have the data that is left.
///
/// Only one member may leave, because two members can hold the only current copies of some data. For a database with
/// `placement`, `deploy` asks the members which of them have it.
fn replicated<'f>(
    new: &Topology,
    wanted: &Wanted<'_>,
    in_place: &[&'f Folder],
    left: &[&'f Folder],
) -> BTreeSet<&'f str> {
    let mut leaving: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for folder in left {
        leaving.entry(&folder.service).or_default().insert(&folder.node);
    }
    let has_other_member = |folder: &&&Folder| {
        let is_asked =
            wanted.services.get(&*folder.service).is_some_and(|id| new.database_cluster_of(*id).is_some());
        leaving
            .get(&*folder.service)
            .is_some_and(|nodes| (is_asked || nodes.len() == 1) && !nodes.contains(&*folder.node))
    };
    let mut names: BTreeSet<&str> =
        in_place.iter().filter(has_other_member).map(|folder| &*folder.service).collect();
    names.retain(|name| wanted.services.get(name).is_some_and(|id| replicates(new, *id)));
    names
}

/// Returns true if the product is known to give a new member the data of the other members.
pub(crate) fn replicates(topology: &Topology, service: ServiceId) -> bool {
    let can_replicate = topology[service].product.as_ref().is_some_and(Membership::replicates)
        || Server::of(topology, service).is_some_and(|server| server.votes());
    can_replicate
        && crate::product::replication(topology, service)
            .is_none_or(|row| row.mode != crate::document::ReplicationMode::None && !row.can_lead_empty)
}
