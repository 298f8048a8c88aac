//! The questions about a topology that depend on the products of its services.

use super::named_or_recognised;
use crate::scalar::Text;
use crate::topology::{Endpoint, ServiceId, Topology, Workload};

impl Topology {
    /// Returns all services, and then the databases of a provider. [`Workload`] has an example.
    ///
    /// A database with `placement` is the service of its name. Its other parts are derived from it.
    pub fn workloads(&self) -> impl Iterator<Item = Workload<'_>> {
        let services = self.service_ids().map(|id| {
            let service = &self[id];
            let cluster = self.database_with_server(id);
            Workload {
                endpoint: Endpoint::Service(id),
                name: &service.name,
                labels: cluster.map_or(&service.labels, |cluster| &cluster.labels),
                is_database: named_or_recognised(self, id).is_some_and(|product| product.database),
                derived_from: self.derived_from(Endpoint::Service(id)),
                span: service.span,
            }
        });
        let databases = self.database_ids().map(|id| Workload {
            endpoint: Endpoint::Database(id),
            name: &self[id].name,
            labels: &self[id].labels,
            is_database: true,
            derived_from: None,
            span: self[id].span,
        });
        services.chain(databases)
    }

    /// Returns the steps that start a service's cluster while no member runs. Most products need none.
    #[must_use]
    pub fn cold_start(&self, service: ServiceId) -> &[Text] {
        named_or_recognised(self, service).map_or(&[], |product| &product.cold_start)
    }
}
