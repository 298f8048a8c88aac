//! The questions that a policy asks: which services and databases exist, who wrote them, and what their labels say.

use super::derived::ShortForm;
use super::{Endpoint, ServiceId, ServiceKind, Topology};
use crate::diagnostic::Span;
use crate::document::KeyPath;

use crate::scalar::{Key, Name};

/// A service of any kind or a database, from [`Topology::workloads`].
///
/// ```
/// use rancher_topology::Topology;
///
/// let topology = Topology::from_yaml("
/// name: shop
/// nodes: {app: {os: debian-13, engine: docker-29, hosts: {shop-1: 10.0.0.2}}}
/// backups: {to: s3://shop-backups}
/// services:
///   db: {image: postgres:17.6, volumes: 'db:/var/lib/postgresql/data', backup: 30 2 * * *, labels: {owner: shop}}
/// ")?;
/// let workloads: Vec<_> = topology.workloads().collect();
/// assert!(workloads[0].is_database);
/// assert_eq!(workloads[0].label("owner"), Some("shop"));
///
/// let job = &workloads[1];
/// assert_eq!(job.name, "backup-db");
/// assert_eq!(job.derived_from, Some(["services", "db", "backup"].into()));
/// assert_eq!(topology.derived_from(job.endpoint), job.derived_from);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Workload<'t> {
    /// The service or the database of a provider. [`Reach::ask`](crate::reach::Reach::ask) takes it.
    pub endpoint: Endpoint,
    /// The name.
    pub name: &'t Name,
    /// The labels, in file order.
    pub labels: &'t [(Key, String)],
    /// True for each entry of `databases`, and for a service whose `product` or image is a known database or cache.
    pub is_database: bool,
    /// The key that it follows from, such as `services.db.backup`. `None` if the file has the entry itself.
    pub derived_from: Option<KeyPath>,
    /// The location for a finding about it. An `allow` in its entry covers that location.
    pub span: Span,
}

impl<'t> Workload<'t> {
    /// Returns the value of a label.
    #[must_use]
    pub fn label(&self, key: &str) -> Option<&'t str> {
        self.labels.iter().find(|(own, _)| own.as_str() == key).map(|(_, value)| value.as_str())
    }
}

impl Topology {
    /// Returns the key from which a service, a load balancer or an entry of `endpoints` follows. [`Workload`] has an example.
    ///
    /// `None` means that the file has the entry itself. If several keys share one entry, the result is the first of them.
    /// For a single value, [`Known`](super::Known) tells whether it is a default.
    #[must_use]
    pub fn derived_from(&self, endpoint: Endpoint) -> Option<KeyPath> {
        match endpoint {
            Endpoint::Service(id) => self.origin_of_service(id),
            Endpoint::Instance(id) => self.origin_of_service(self[id].service),
            Endpoint::LoadBalancer(id) => {
                match self.database_clusters.iter().find(|cluster| cluster.proxies.contains(&id)) {
                    Some(cluster) => Some(["databases", &cluster.name, "placement"].into()),
                    None => self.origin_of_name(&self[id].name),
                }
            }
            Endpoint::External(id) => self.origin_of_name(&self[id].name),
            _ => None,
        }
    }

    fn origin_of_service(&self, id: ServiceId) -> Option<KeyPath> {
        match self[id].kind {
            ServiceKind::Tunnel { mesh, .. } => return Some(["tunnels", &self[mesh].name].into()),
            ServiceKind::Balancer => {
                let (balancer, _) = self.haproxies().find(|(_, haproxy)| haproxy.services.contains(&id))?;
                let written = || ["load-balancers", &self[balancer].name].into();
                return Some(self.derived_from(Endpoint::LoadBalancer(balancer)).unwrap_or_else(written));
            }
            ServiceKind::Declared => {}
        }
        if let Some(cluster) = self.database_cluster_of(id) {
            // The server has the name of the database, so it counts as the written entry.
            if cluster.server == id {
                return None;
            }
            return Some(["databases", &cluster.name, "placement"].into());
        }
        let mut backups = self.backups.iter().flat_map(|backups| &backups.services);
        if let Some(backup) = backups.find(|backup| backup.jobs.contains(&id)) {
            let section =
                if self.database_with_server(backup.service).is_some() { "databases" } else { "services" };
            return Some([section, &self[backup.service].name, "backup"].into());
        }
        self.origin_of_name(&self[id].name)
    }

    fn origin_of_name(&self, name: &Name) -> Option<KeyPath> {
        Some(match self.short_form_of(name)? {
            ShortForm::Domain => {
                let site = self.services.iter().find(|service| service.has_domain)?;
                ["services", &site.name, "domain"].into()
            }
            ShortForm::Kubernetes => ["kubernetes"].into(),
            ShortForm::Database => ["databases"].into(),
            ShortForm::Backup => ["backups"].into(),
            ShortForm::Mesh => ["mesh"].into(),
        })
    }
}
