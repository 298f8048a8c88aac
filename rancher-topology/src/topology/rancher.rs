//! Resolved settings for Rancher 1.0 and 1.1.

use super::{DatabaseId, Known, LoadBalancerId, Service, ServiceId};
use crate::diagnostic::Span;
use crate::scalar::{HttpsUrl, Name};

/// A Rancher 1.0 or 1.1 installation.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Rancher1 {
    /// The cluster manager's service.
    pub cluster_manager: ServiceId,
    /// The database.
    pub database: DatabaseId,
    /// The load balancer through which hosts and users connect.
    pub load_balancer: LoadBalancerId,
    /// The URL that hosts register at.
    pub registration_url: Known<HttpsUrl>,
    /// The name of the database in the server.
    pub database_name: Known<Name>,
    /// The database's user.
    pub database_user: Known<Name>,
    /// The location in the topology file.
    pub span: Span,
}

impl Rancher1 {
    /// Returns whether a service belongs to Rancher's own stack, which has only locks and caches on the nodes.
    pub(crate) fn keeps_data_in_database(service: &Service) -> bool {
        service.image_reference().is_some_and(|image| image.path().starts_with("rancher/"))
    }
}
