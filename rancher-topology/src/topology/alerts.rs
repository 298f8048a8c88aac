//! The messages about failures of the running cluster.

use super::{Known, NodeId, PoolId, Topology, Traffic};
use crate::scalar::Name;

/// The receivers of alerts, and the nodes that send them.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Alerts {
    /// The secret with the URL for messages.
    pub webhook: Name,
    /// The secret with the URL of the heartbeat.
    pub heartbeat: Option<Name>,
    /// The nodes that watch all others. The first one that works sends the messages.
    pub reporters: Known<Vec<NodeId>>,
    /// The connections from the reporters to the two URLs.
    pub traffic_to: Known<Vec<Traffic>>,
    /// The TCP port on which each node answers the reporters. A single node has none.
    pub port: Option<Known<u16>>,
    /// All connections of the reporters, each with the pool of its clients.
    pub(crate) connections: Vec<(PoolId, Traffic)>,
}

impl Alerts {
    /// The name of the watcher's units, without their endings.
    pub const UNIT: &str = "rancher-gen-alerts";

    /// Returns the secrets that the reporters need.
    pub fn secrets(&self) -> impl Iterator<Item = &Name> {
        std::iter::once(&self.webhook).chain(&self.heartbeat)
    }
}

impl Topology {
    /// Returns the secrets that a node needs as a reporter of alerts.
    pub fn alert_secrets(&self, node: NodeId) -> impl Iterator<Item = &Name> {
        self.alerts.iter().filter(move |own| own.reporters.contains(&node)).flat_map(Alerts::secrets)
    }

    pub(crate) fn alert_connections(&self) -> &[(PoolId, Traffic)] {
        self.alerts.as_ref().map_or(&[], |own| &own.connections)
    }
}
