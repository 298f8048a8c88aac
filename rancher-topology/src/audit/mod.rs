//! Finds drift: certain and possible differences between a topology and the running cluster.
//!
//! Hosts, security groups, resources and containers each have a separate comparison. The caller parses the input and
//! decides how severe a difference is.

mod containers;
mod described;
mod essential;
mod groups;
mod host;
mod image;
mod options;
mod resources;
mod units;

pub use containers::{
    ContainerDifference, LiveContainer, LiveNetwork, Published, containers, containers_with_exits,
};
pub use described::{AttributeDifference, attributes};
pub use groups::{
    DifferentPeer, GroupDifference, GroupsAudit, LiveGroup, LivePeer, LiveRule, all_ports, groups,
};
pub use host::{Addresses, HostAudit, HostDifference, NeededBy, Unneeded, assumed_interfaces, host};
pub use resources::{
    Destination, Fact, Item, LiveResource, ResourceDifference, ResourceKind, ResourcesAudit, Route, Value,
    Way, resources,
};
pub use units::{LiveUnit, UnitDifference, units};
