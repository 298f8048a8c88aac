//! Settings for Rancher 1.0 and 1.1.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Allow, Spanned};
use crate::scalar::{HttpsUrl, Name};

/// The settings of a Rancher 1.0 or 1.1 installation.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Rancher1 {
    /// The service that runs the cluster manager: `cluster-manager`. An administrator starts it.
    pub cluster_manager: Spanned<Name>,
    /// The entry of `databases` that stores Rancher's data: `store`.
    pub database: Spanned<Name>,
    /// The entry of `load-balancers` through which hosts and users connect to Rancher: `front`.
    pub load_balancer: Spanned<Name>,
    /// The URL at which hosts register: `https://rancher.example.com`. The host name must match the certificate.
    #[serde(default)]
    pub registration_url: Option<Spanned<HttpsUrl>>,
    /// The name of the database on the database server. Default: `cattle`.
    #[serde(default)]
    pub database_name: Option<Spanned<Name>>,
    /// The database user. Default: `cattle`.
    #[serde(default)]
    pub database_user: Option<Spanned<Name>>,
    /// Accepted findings for this section, as `LINT: REASON`.
    #[serde(default, deserialize_with = "super::allow::entries")]
    #[schemars(with = "super::allow::WrittenAllow")]
    pub allow: Allow,
}
