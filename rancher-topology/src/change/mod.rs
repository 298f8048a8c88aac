//! The differences between two topologies in traffic, placement, stored data, quorum and addresses.
//!
//! Items are matched by name or by `renamed-from`. Nodes are also matched by address. Handles belong to the new
//! topology unless documented otherwise.

mod container_firewall;
mod data;
mod ends;
mod fates;
pub mod kubernetes;
pub mod named;
mod placement;
pub mod resources;
mod successors;
mod traffic;
mod values;

use serde::{Serialize, Serializer};

pub use self::fates::{Fate, Folder, fates};
pub(crate) use self::fates::{replicates, services_on};
use self::named::{Comparison, NamedChanges};
pub use self::placement::earlier_nodes;
use crate::flow::FlowGraph;
use crate::policy::{SecurityPolicy, ServiceRange, Services};
use crate::product::ImageMismatch;
use crate::reach::{Reach, ReachEndpoint};
use crate::scalar::DifferenceKind;

use crate::topology::{DatabaseId, LoadBalancerId, NodeId, ServiceId, Topology};

/// The differences between two topologies in images, traffic, placement, stored data, quorums and addresses.
///
/// Other settings, such as commands, variables, limits, health checks and the size of a database, are not compared. To see
/// whether anything differs, compare the two [`Document`](crate::Document)s. `rancher_gen::deploy::plan` lists each restart.
///
/// The fields have handles. `Display` and serde print names in their place, like `rancher-gen diff`. They describe the
/// whole comparison, also if you remove entries from the fields.
///
/// ```
/// use rancher_topology::prelude::*;
///
/// let old = "
/// name: shop
/// nodes: {app: {os: debian-13, engine: docker-29, hosts: {shop-1: 10.0.0.2}}}
/// services: {web: {image: 'example/shop:1.0.0'}}
/// ";
/// let new = old.replace("1.0.0", "1.1.0").replace("10.0.0.2", "10.0.0.2, shop-2: 10.0.0.3");
/// let changes = Changes::between(&Topology::from_yaml(old)?, &Topology::from_yaml(&new)?);
///
/// let text = changes.to_string();
/// assert!(text.starts_with("images:\n  web: example/shop:1.1.0, was example/shop:1.0.0\n"));
/// assert!(text.contains("placement:\n  node added: shop-2\n  service grows: web: now on shop-2\n"));
/// assert_eq!(serde_json::to_value(&changes)?["placement"][0]["name"], "shop-2");
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Changes {
    /// Newly allowed and newly blocked traffic between machines. `None` if there are too many endpoint classes to
    /// compare ([`Reach::matrix`]).
    pub traffic: Option<Vec<TrafficChange>>,
    /// Changes to the IPv6 ranges of security group rules. `traffic` covers only IPv4, because nodes have no IPv6
    /// addresses in a topology.
    pub over_v6: Vec<ValueChange>,
    /// Changes to outbound rules that nothing enforces. They change no `traffic`.
    pub unenforced_rules: Vec<ValueChange>,
    /// The mode of `container-firewall`, and the declared connections of the services that it covers.
    pub container_firewall: Vec<ValueChange>,
    /// Ports whose listener changes, on machines that are in both topologies.
    pub listening: Vec<ListeningChange>,
    /// Load balancers: listeners, targets.
    pub load_balancers: Vec<ValueChange>,
    /// Added, removed and renamed nodes, and the placement of services.
    pub placement: Vec<PlacementChange>,
    /// Stored data that services no longer find or read.
    pub data: Vec<DataChange>,
    /// Changes to the size of quorums.
    pub quorum: Vec<QuorumChange>,
    /// Changes to addresses and address ranges.
    pub addresses: Vec<ValueChange>,
    /// Changes to the versions of Kubernetes, Rancher and cert-manager.
    pub versions: Vec<ValueChange>,
    /// The services that get another image. [`Self::is_empty`] does not count them.
    pub images: Vec<ValueChange>,
    named: NamedChanges,
}

impl Serialize for Changes {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        #[derive(Serialize)]
        struct WithImages<'a> {
            #[serde(flatten)]
            named: &'a NamedChanges,
            images: &'a [ValueChange],
        }

        WithImages { named: &self.named, images: &self.images }.serialize(serializer)
    }
}

/// Packets that the two topologies treat differently.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct TrafficChange {
    /// The kind of change.
    pub kind: DifferenceKind,
    /// The sources.
    pub from: Vec<Ends>,
    /// The destinations.
    pub to: Vec<Ends>,
    /// The protocols and ports.
    pub services: Services,
    /// The listeners on these ports, in the topology that allows the packets. `None` if they are unknown or the traffic
    /// has no ports.
    pub listening: Option<Vec<String>>,
    /// One of the packets.
    pub example: Example,
}

/// A group of endpoints that are equivalent in both topologies.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct Ends {
    /// The endpoints. Removed endpoints have handles of the old topology.
    pub members: Vec<ReachEndpoint>,
    /// Kept, added or removed.
    pub life: Life,
}

/// The presence of an item in the old and the new topology.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Life {
    /// In both topologies.
    Stays,
    /// Only in the new topology.
    Comes,
    /// Only in the old topology.
    Goes,
}

/// An example packet.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Example {
    /// The source address, or the name of an endpoint without a fixed address.
    pub source: String,
    /// The destination, in the same form.
    pub destination: String,
    /// The protocol, with a single port if the protocol has ports.
    pub service: ServiceRange,
}

/// Ports whose listener changes.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ListeningChange {
    /// The machines.
    pub at: Ends,
    /// The protocols and ports.
    pub services: Services,
    /// The old listeners.
    pub before: Vec<String>,
    /// The new listeners.
    pub after: Vec<String>,
}

/// A changed value.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct ValueChange {
    /// The item that has the value: "node mgmt-host-1".
    pub what: String,
    /// The old value. `None` if the item is added.
    pub before: Option<String>,
    /// The new value. `None` if the item is removed.
    pub after: Option<String>,
}

/// A change to the nodes or to the placement of services.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum PlacementChange {
    /// A node is added.
    NodeComes(NodeId),
    /// A node of the old topology is removed.
    NodeGoes(NodeId),
    /// A node is renamed. Holds the old and the new handle.
    NodeRenamed(NodeId, NodeId),
    /// A service is added.
    ServiceComes(ServiceId),
    /// A service of the old topology is removed.
    ServiceGoes(ServiceId),
    /// The placement of a service changes.
    ServiceMoves {
        /// The service.
        service: ServiceId,
        /// The node of each added container.
        comes: Vec<NodeId>,
        /// The node of each removed container, in the old topology.
        goes: Vec<NodeId>,
    },
}

/// Stored data that a service no longer finds or reads.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct DataChange {
    /// The service.
    pub service: ServiceId,
    /// The folder of the old nodes that has the data; `None` if the data is in the container or an anonymous volume.
    pub folder: Option<String>,
    /// The reason.
    pub risk: DataRisk,
    /// The details of [`DataRisk::OtherVersion`]. `None` for any other risk.
    pub mismatch: Option<ImageMismatch>,
}

/// The reason why a service loses its data.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum DataRisk {
    /// The service moves to other nodes.
    OtherNode {
        /// The nodes with the data, as nodes of the old topology.
        from: Vec<NodeId>,
        /// The nodes without the data.
        to: Vec<NodeId>,
        /// The folder on these nodes; `None` without a volume.
        target: Option<String>,
    },
    /// The service stores its data in another folder.
    OtherFolder {
        /// The folder; `None` without a volume.
        target: Option<String>,
    },
    /// Another server, version or C library has to read the files.
    OtherVersion {
        /// The old image.
        from: String,
        /// The new image.
        to: String,
        /// The steps that keep the data if the new version cannot work with the old files. `None` if it can, although
        /// the old version may be unable to read them afterwards.
        remedy: Option<String>,
    },
    /// The server stores its data under the host name of the container, which changes.
    OtherHostName,
    /// Members leave without a replacement, and the remaining ones may not have all their data.
    FewerMembers {
        /// The nodes with the data, as nodes of the old topology.
        from: Vec<NodeId>,
    },
}

/// A change to the quorum of a service.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct QuorumChange {
    /// The service.
    pub service: String,
    /// The old quorum. `None` if the service is added.
    pub before: Option<Quorum>,
    /// The new quorum. `None` if the service is removed.
    pub after: Option<Quorum>,
}

/// The size of a service's quorum.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Quorum {
    /// The number of containers.
    pub members: usize,
    /// The number of containers that must run.
    pub needed: usize,
}

impl Quorum {
    /// Returns the number of containers that may fail.
    #[must_use]
    pub const fn tolerated(self) -> usize {
        self.members.saturating_sub(self.needed)
    }
}

/// The part of [`Changes`] that an update of the nodes depends on, with the handles of both topologies.
pub(crate) struct Moves {
    /// The matching nodes of the old and the new topology.
    pub(crate) nodes: Vec<ends::Pair<NodeId>>,
    pub(crate) services: Vec<ends::Pair<ServiceId>>,
    pub(crate) load_balancers: Vec<ends::Pair<LoadBalancerId>>,
    pub(crate) databases: Vec<ends::Pair<DatabaseId>>,
    pub(crate) placement: Vec<PlacementChange>,
    pub(crate) data: Vec<DataChange>,
    pub(crate) fates: Vec<(Folder, Fate)>,
}

impl Moves {
    pub(crate) fn between(old: &Topology, new: &Topology) -> Self {
        let matched = ends::Matched::of(old, new);
        let placement = placement::placement(old, new, &matched);
        let (data, fates) = data::data(old, new, &matched, &placement);
        let ends::Matched { nodes, services, load_balancers, databases } = matched;
        Self { nodes, services, load_balancers, databases, placement, data, fates }
    }
}

/// Returns the pairs that have both sides.
pub(crate) fn kept<Id: Copy>(pairs: &[ends::Pair<Id>]) -> impl Iterator<Item = (Id, Id)> {
    pairs.iter().filter_map(|(before, after)| before.zip(*after))
}

impl Changes {
    /// Compares two topologies.
    #[must_use]
    pub fn between(old: &Topology, new: &Topology) -> Self {
        let matched = ends::Matched::of(old, new);
        let [before, after] = [old, new].map(|topology| {
            let flows = FlowGraph::of(topology);
            let policy = SecurityPolicy::of(topology, &flows);
            (Reach::of(topology, &flows, &policy).matrix(), policy)
        });
        let [over_v6, unenforced_rules] = [values::RuleKind::OverV6, values::RuleKind::Unenforced]
            .map(|kind| values::rules(kind, [(old, &before.1), (new, &after.1)]));
        let (before, after) = (before.0, after.0);
        let joint =
            before.zip(after).map(|(before, after)| traffic::Joint::of(old, new, &matched, before, after));
        let placement = placement::placement(old, new, &matched);
        let mut changes = Self {
            data: data::data(old, new, &matched, &placement).0,
            listening: joint.as_ref().map_or_default(traffic::Joint::listening),
            traffic: joint.map(|joint| joint.traffic()),
            over_v6,
            unenforced_rules,
            container_firewall: container_firewall::changes(old, new, &matched),
            load_balancers: values::load_balancers(old, new, &matched),
            placement,
            quorum: placement::quorum(old, new, &matched),
            addresses: values::addresses(old, new, &matched),
            versions: values::versions(old, new),
            images: values::images(old, new, &matched),
            named: NamedChanges::default(),
        };
        changes.named = Comparison { old, new, changes: &changes }.named();
        changes
    }

    /// Returns the changes with names in place of handles, which need neither topology.
    #[must_use]
    pub const fn named(&self) -> &NamedChanges {
        &self.named
    }

    /// Returns whether none of the fields has a change, apart from `images`.
    ///
    /// The topologies can still differ in what [`Changes`] does not compare.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.traffic.as_ref().is_some_and(Vec::is_empty) && self.is_only_traffic()
    }

    /// Returns whether all fields other than `traffic` and `images` are empty.
    #[must_use]
    pub const fn is_only_traffic(&self) -> bool {
        self.over_v6.is_empty()
            && self.unenforced_rules.is_empty()
            && self.container_firewall.is_empty()
            && self.listening.is_empty()
            && self.load_balancers.is_empty()
            && self.placement.is_empty()
            && self.data.is_empty()
            && self.quorum.is_empty()
            && self.addresses.is_empty()
            && self.versions.is_empty()
    }
}
