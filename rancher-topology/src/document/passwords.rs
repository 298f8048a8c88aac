//! The commands that change a password in a running server.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The `sh` scripts with which `deploy` changes a password of `initial-secrets`. Each script runs in the
/// running container. `$VARIABLE` is the name of the password's variable, `$PASSWORD` is the value to log in
/// with, and `$ADDRESS` is the address of the container.
#[derive(Debug, Clone, PartialEq, Eq, Default, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[non_exhaustive]
pub struct ProductPasswords {
    /// Runs before each of the other scripts, in the same shell.
    #[serde(default)]
    pub setup: String,
    /// Succeeds if the server accepts `$PASSWORD`: `queue login`.
    pub login: String,
    /// Gives the account the password `$NEW_PASSWORD`: `queue set-password`. It can fail on a replica.
    pub change: String,
}
