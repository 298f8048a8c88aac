//! Secret files and private registries.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Environment, Spanned};
use crate::scalar::{FileMode, FileOwner, Name, Text};

/// A secret that containers read from a file.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct SecretFile {
    /// The name of the secret: `DB_PASSWORD`.
    pub source: Spanned<Name>,
    /// The file in the container: an absolute path, or a name in `/run/secrets`. Default: the name of the secret.
    #[serde(default)]
    pub target: Option<Spanned<String>>,
    /// The permissions. Default: `0644`, so that any user in the container can read the file.
    #[serde(default)]
    pub mode: Option<FileMode>,
    /// The ids of the user and group that own the file: `999:999`. Default: root.
    #[serde(default)]
    pub owner: Option<Spanned<FileOwner>>,
}

/// The login for a private registry.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Registry {
    /// The user name.
    pub user: Spanned<Text>,
    /// The password or access token, as a secret: `{secret: REGISTRY_TOKEN}`.
    #[schemars(schema_with = "super::schema::secret")]
    pub password: Spanned<Environment>,
}
