//! The networks that the containers of a service join.

use super::{BridgeId, OverlayId, ServiceId};

/// The network that a service's containers are in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ServiceNetwork {
    /// The node's service network, a user-defined bridge with name resolution.
    Services {
        /// The entries of `bridges` that the containers join too.
        bridges: Vec<BridgeId>,
    },
    /// Only these entries of `bridges`.
    Bridges(Vec<BridgeId>),
    /// Docker's default bridge, which resolves no names.
    DefaultBridge {
        /// The overlays that the containers join too.
        overlays: Vec<OverlayId>,
    },
    /// Only these overlays.
    Overlays(Vec<OverlayId>),
    /// The node's own network.
    Host,
    /// The network namespace of another service's container on the same node.
    Of(ServiceId),
    /// No network.
    None,
}

impl ServiceNetwork {
    /// Returns whether the containers join the node's service network.
    #[must_use]
    pub const fn has_service_network(&self) -> bool {
        matches!(self, Self::Services { .. })
    }

    /// Returns the entries of `bridges` that the containers join.
    #[must_use]
    pub fn bridges(&self) -> &[BridgeId] {
        match self {
            Self::Services { bridges } | Self::Bridges(bridges) => bridges,
            _ => &[],
        }
    }

    /// Returns the overlays that the containers join.
    #[must_use]
    pub fn overlays(&self) -> &[OverlayId] {
        match self {
            Self::DefaultBridge { overlays } | Self::Overlays(overlays) => overlays,
            _ => &[],
        }
    }

    /// Returns whether the containers are on any bridge of their node.
    pub(crate) const fn is_bridged(&self) -> bool {
        matches!(self, Self::Services { .. } | Self::Bridges(_) | Self::DefaultBridge { .. })
    }

    /// Returns whether they are on bridges and in no overlay, so that other nodes reach only their published ports.
    pub(crate) fn is_only_bridged(&self) -> bool {
        self.is_bridged() && self.overlays().is_empty()
    }
}
