//! TLS certificates of services.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{OneOrMany, Spanned};
use crate::scalar::FileOwner;

/// A TLS certificate for each instance of a service. The rendered `certificates.sh` creates them.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Certificate {
    /// The folder in which the service finds `tls.crt`, `tls.key` and `ca.crt`: `/etc/etcd/tls`.
    pub folder: Spanned<String>,
    /// The only user who can read the key. A container needs a numeric id. Default: `root`.
    #[serde(default)]
    pub owner: Option<Spanned<FileOwner>>,
    /// More host names and IP addresses that clients use. The service, its node and `localhost` are always included.
    #[serde(default)]
    pub names: OneOrMany<Spanned<String>>,
}
