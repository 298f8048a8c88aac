//! Logging settings of containers.

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::Spanned;
use crate::scalar::Key;

/// The logging settings of containers, as in a Compose file. `{}` uses the Docker daemon's settings.
#[derive(Debug, Clone, PartialEq, Eq, Default, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Logging {
    /// The logging driver, such as `json-file`, `journald` or `syslog`. Default: the Docker daemon's driver.
    #[serde(default)]
    pub driver: Option<Spanned<String>>,
    /// Options of the driver: `{max-size: 50m, max-file: 5}`.
    #[serde(default)]
    pub options: IndexMap<Spanned<Key>, Spanned<String>>,
}
