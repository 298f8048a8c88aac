//! The way in which a product copies its data between members.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{OneOrMany, Spanned};
use crate::scalar::{Name, Text};

/// The way in which members copy a write before they confirm it. The first row that applies decides.
///
/// A word of the form `NAME=VALUE` matches the setting in any syntax. `on` and `yes` count as `true`, and `off` and `no`
/// as `false`.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[non_exhaustive]
pub struct ProductReplication {
    /// The members that have a write when it is confirmed: `synchronous`.
    pub mode: ReplicationMode,
    /// The explanation that `simulate` prints: `because: each queue has one copy`. Default: a description of the mode.
    #[serde(default)]
    pub because: Option<Text>,
    /// For the mode `unknown`, the setting that decides. For `none` and `asynchronous`, the setting that keeps confirmed
    /// writes: `setting: --copies=3`.
    #[serde(default)]
    pub setting: Option<Text>,
    /// If `true`, a member with an empty disk can become the active one, and the others then copy its empty data. So
    /// `deploy` does not count on the other members to fill it.
    #[serde(default)]
    pub can_lead_empty: bool,
    /// The roles that replicate in this way. Default: all roles.
    #[serde(default)]
    pub role: OneOrMany<Spanned<Name>>,
    /// The row applies only if the service's settings have one of these words.
    #[serde(default)]
    pub when: OneOrMany<Text>,
    /// The row does not apply if the service's settings have one of these words.
    #[serde(default)]
    pub unless: OneOrMany<Text>,
}

/// The members that have a write when it is confirmed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum ReplicationMode {
    /// One member, and the others never get it. That data is unavailable while its member is down.
    None,
    /// One member. The others get it later, so a failover can lose it.
    Asynchronous,
    /// Two members, or the only one that is left.
    Synchronous,
    /// Two members. A member that is alone accepts no write.
    Strict,
    /// Each member that has a copy, of which there are at least two. A write waits while one of them is down.
    All,
    /// A majority of the members. The row applies only to a service with `quorum: majority`.
    Majority,
    /// It depends on something that the topology file does not show.
    Unknown,
}

impl ReplicationMode {
    /// Returns a description of the mode, as a clause.
    #[must_use]
    pub const fn description(self) -> &'static str {
        match self {
            Self::None => "some data has only one copy",
            Self::Asynchronous => "it replicates asynchronously, so a failover loses the latest writes",
            Self::Synchronous | Self::Strict => "a second member has each write before it is confirmed",
            Self::All => "each copy has a write before it is confirmed",
            Self::Majority => "a majority has each write before it is confirmed",
            Self::Unknown => "the file does not show how it replicates",
        }
    }
}

impl ProductReplication {
    /// Returns `because`, or else the description of the mode.
    #[must_use]
    pub fn explanation(&self) -> &str {
        self.because.as_ref().map_or(self.mode.description(), Text::as_str)
    }
}
