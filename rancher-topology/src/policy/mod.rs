//! The packets that security groups and host firewalls allow.
//!
//! Where the file sets no rules, this module generates rules that allow only the declared flows, each with its reason.
//! [`Admission`] compares the written rules with the needs of the flows: start there for questions about rules and
//! traffic. Rules are printed by the outputs, not here.

mod admission;
pub(crate) mod aws;
pub mod containers;
mod direct;
mod existing;
pub mod firewall;
mod groups;
pub(crate) mod haproxy;
mod host;
#[cfg(feature = "audit")]
mod host_packets;
mod packets;
mod preserved;
pub(crate) mod private;
mod purpose;
mod renamed;
mod systems_manager;
pub(crate) mod yaml;

pub use admission::{
    Admission, Blocked, Differs, Direction, Excess, Exposure, Extent, Gates, Given, Least, NearMiss, Passage,
    Passing, Quota, RuleId, RuleRef, ShutOut, StatedRule, Usage, Verdict, Wider,
};
pub(crate) use admission::{HostTraffic, is_large};
pub(crate) use direct::published_ports;
pub use direct::{DirectRouting, needs_direct_routing};
pub use groups::{EffectiveGroup, EffectiveRule, GroupRef, Member, RulePeer, RulePlace, SecurityPolicy};
pub(crate) use groups::{leaves_outbound_to_flows, public};
pub use host::{HostPolicy, HostRule, PeerSet, host_policies};
#[cfg(feature = "audit")]
pub(crate) use host_packets::of_traffic;
#[cfg(feature = "audit")]
pub use host_packets::{HostAdmission, Permission, Reason};
pub use packets::{EndpointRange, Endpoints, PacketBox, PacketSet, ServiceRange, Services, Side, Unfixed};
pub use systems_manager::reaches_systems_manager;
pub(crate) use systems_manager::{allows_aws, reaches_aws};
