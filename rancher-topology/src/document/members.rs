//! The commands that list and change the members of a product.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::OneOrMany;
use crate::scalar::Text;

/// The scripts for `sh` that let `deploy` and `status` manage the members of a host process. Each runs beside a running
/// member, with its user and its variables. `$MEMBER` and `$ADDRESS` are the name and the address of the member in question.
#[derive(Debug, Clone, PartialEq, Eq, Default, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[non_exhaustive]
pub struct ProductMembers {
    /// The variables that a service has to set for these scripts: `needs: QUEUE_URL`.
    #[serde(default)]
    pub needs: OneOrMany<Text>,
    /// Runs before each other script, in the same shell. `$ARGUMENTS` has the server's arguments, one on each line.
    #[serde(default)]
    pub setup: String,
    /// Prints `ROLE NAME ADDRESS NUMBER` for each member, and nothing unless this member knows the present state. The roles
    /// are `voter` and `learner`, with the number 1 once they have started; `leader`, with the Unix time of its promotion or 0;
    /// and `synchronous` and `replica`, with their lag in bytes.
    #[serde(default)]
    pub list: String,
    /// Announces a member as a learner, unless it is known. Prints the variables for its first start, as `NAME=VALUE`.
    #[serde(default)]
    pub add: String,
    /// Gives a learner its vote. It is repeated until it succeeds.
    #[serde(default)]
    pub promote: String,
    /// Removes a member, if it is known.
    #[serde(default)]
    pub remove: String,
    /// If this member leads, it hands the lead over and prints a line. It runs before each planned stop.
    #[serde(default)]
    pub switch: String,
    /// Makes this member the leader, so that it can load the dump of an upgrade. It is repeated until it succeeds.
    #[serde(default)]
    pub take_lead: String,
    /// The command that adds a member, for the plan to print if no script does that: `queue join ADDRESS`.
    /// The words `MEMBER` and `ADDRESS` are replaced.
    #[serde(default)]
    pub add_by_hand: Option<Text>,
    /// The same for a member that leaves.
    #[serde(default)]
    pub remove_by_hand: Option<Text>,
}
