//! The certificate authority for the domains of `haproxy`.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::Spanned;
use crate::scalar::Text;

/// A certificate authority with the protocol ACME.
#[derive(Debug, Clone, PartialEq, Eq, Default, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[non_exhaustive]
pub struct Acme {
    /// The HTTPS URL of its directory. The nodes have to trust that server. Default: Let's Encrypt.
    #[serde(default)]
    pub directory: Option<Spanned<Text>>,
    /// The contact address of a new account. Default: `hostmaster@` and the first domain.
    #[serde(default)]
    pub email: Option<Spanned<Text>>,
}
