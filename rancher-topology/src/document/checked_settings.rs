//! The settings of a product whose values are checked.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{OneOrMany, Spanned};
use crate::scalar::{Name, Text};

/// A setting whose value has to fit the members of the cluster, or the keys of its service.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[non_exhaustive]
pub struct CheckedSetting {
    /// The names of the setting: `node.id`. A name also matches a variable with one more word in front, and `-`, `_` and `.` are
    /// treated as equal. A name that ends in a dot matches numbered settings: `server.` matches `server.1`.
    pub set_by: OneOrMany<Text>,
    /// The meaning of the value: `id`.
    pub holds: Meaning,
    /// The position of the value among the words after the name, from 1. Default: the first word.
    #[serde(default)]
    pub word: Option<std::num::NonZeroUsize>,
    /// For a `shared` value, the names of the clients' settings that have to repeat it: `in-clients: replicaSet`.
    #[serde(default)]
    pub in_clients: OneOrMany<Text>,
    /// The row does not apply if the service's settings contain one of these words.
    #[serde(default)]
    pub unless: OneOrMany<Text>,
    /// The roles that have the setting. Default: all roles.
    #[serde(default)]
    pub role: OneOrMany<Spanned<Name>>,
}

/// The meaning of a setting's value.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Meaning {
    /// The id or name of a member. No two members may have the same.
    Id,
    /// A value that all members must share, such as the name of the cluster.
    Shared,
    /// The list of all voters. An entry of the form `ID@HOST` or `ID=HOST` must have the id of that member.
    Voters,
    /// Like `voters`, for a list that only helps the members to find each other. A mistake in it is a warning.
    Seeds,
    /// The number of voters that found the cluster. It must be a majority of them.
    Founders,
    /// The number of members that store each piece of data.
    Copies,
    /// The number of members that must answer. After a row with `copies`, it counts those copies.
    Required,
    /// Like `required`, but the member that asks does not count.
    RequiredOthers,
    /// The zone of a member. The product spreads the copies over its values.
    Zone,
    /// The ports, addresses or URLs that the server listens on.
    Listener,
    /// An amount of memory that the server fills.
    Memory,
    /// The path of a file that the image lacks, such as a key.
    File,
    /// The folder for the data, in a configuration file.
    DataFolder,
}

impl Meaning {
    /// Returns whether the value has to fit the keys of its service, and not the other members.
    pub(crate) const fn is_about_service(self) -> bool {
        matches!(self, Self::Listener | Self::Memory | Self::File | Self::DataFolder)
    }
}

/// A setting that is known to do harm.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[non_exhaustive]
pub struct ProductPitfall {
    /// Words to search for in a service's settings. Any one of them is the mistake: `when: sync=never`.
    pub when: OneOrMany<Text>,
    /// The consequence: `harm: a power loss destroys confirmed writes`.
    pub harm: Text,
    /// The advice: `remedy: remove the setting`.
    pub remedy: Text,
    /// With this key, `when` names a setting, and only a smaller number is the mistake: `below: 100`.
    #[serde(default)]
    pub below: Option<u64>,
    /// The position of that number among the words after the name, from 1. Default: the first word.
    #[serde(default)]
    pub word: Option<std::num::NonZeroUsize>,
    /// The row applies only if the settings of a member of the cluster contain one of these words.
    #[serde(default)]
    pub with: OneOrMany<Text>,
    /// The row does not apply if the settings contain one of these words.
    #[serde(default)]
    pub unless: OneOrMany<Text>,
    /// If `true`, the row applies only to a cluster on several nodes.
    #[serde(default)]
    pub in_cluster: bool,
    /// If `true`, `when` and `unless` are words of the services that connect to the server.
    #[serde(default)]
    pub of_clients: bool,
    /// The roles that the row applies to. Default: all roles.
    #[serde(default)]
    pub role: OneOrMany<Spanned<Name>>,
}

/// A role that stops working without another role of its cluster.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[non_exhaustive]
pub struct RoleRequirement {
    /// The dependent roles: `broker`.
    pub role: OneOrMany<Spanned<Name>>,
    /// The role that they need: `controller`.
    pub requires: Spanned<Name>,
}
