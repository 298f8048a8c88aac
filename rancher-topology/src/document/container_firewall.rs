//! The mode of the firewall for the connections that containers open.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The action for a container's connection that no `traffic-to` declares.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum ContainerFirewall {
    /// The connection is allowed, and `status` lists it.
    Report,
    /// The connection is blocked, and both `status` and an alert report it.
    Enforce,
    /// The connection is allowed and not recorded, and the containers of a node share one network.
    Off,
}

impl fmt::Display for ContainerFirewall {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.pad(match self {
            Self::Report => "report",
            Self::Enforce => "enforce",
            Self::Off => "off",
        })
    }
}
