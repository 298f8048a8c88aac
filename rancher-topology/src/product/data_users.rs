//! The one answer to "who uses this data?". Moves, backups, restores and lints ask here.
//!
//! `users_of` in `templates/node/facts/data-users.sh` applies the same rule to the containers that really run.

use super::stored_data;
use crate::scalar::Mount;
use crate::topology::{NodeId, Service, ServiceId, Topology, contains};

/// A service, a job or a host process that has some data among its folders.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct DataUser {
    /// The service or job.
    pub service: ServiceId,
    /// False if all its mounts of the data are read-only.
    pub writes: bool,
}

impl Topology {
    /// Returns the users of a folder or a named volume on a node, in file order.
    ///
    /// A user mounts the folder, a part of it, or a folder around it in which some service stores data. So a monitor that
    /// mounts `/` is no user.
    ///
    /// ```
    /// let topology = rancher_topology::load("
    /// name: tiny
    /// nodes: {n: {os: debian-13, engine: docker-29, hosts: {a: 10.0.0.2}}}
    /// services:
    ///   web: {image: shop/app:1, volumes: '/srv/shop:/data'}
    ///   files: {image: nginx:1.29.1, volumes: '/srv/shop/uploads:/www:ro'}
    ///   monitor: {image: shop/monitor:1, volumes: '/:/host:ro'}
    /// ")?;
    /// let node = topology.node_ids().next().ok_or(vec![])?;
    /// let users = topology.data_users(node, "/srv/shop");
    /// let found: Vec<_> = users.iter().map(|user| (topology[user.service].name.as_str(), user.writes)).collect();
    /// assert_eq!(found, [("web", true), ("files", false)]);
    /// # Ok::<(), Vec<rancher_topology::Diagnostic>>(())
    /// ```
    #[must_use]
    pub fn data_users(&self, node: NodeId, path: &str) -> Vec<DataUser> {
        let mut services: Vec<ServiceId> =
            self.instances_on(node).iter().map(|instance| self[*instance].service).collect();
        services.sort_unstable();
        services.dedup();
        let mut around: Vec<&str> = services.iter().flat_map(|id| stored_data(self, *id)).collect();
        around.retain(|folder| contains(folder, path));

        let mut users = Vec::new();
        for service in services {
            let mut mounts = mounts_of(&self[service]);
            mounts.retain(|mount| contains(path, mount.source) || around.contains(&mount.source));
            if !mounts.is_empty() {
                users.push(DataUser { service, writes: mounts.iter().any(|mount| !mount.is_read_only) });
            }
        }
        users
    }

    /// Returns the other users of some folders of a service on a node, each once.
    #[must_use]
    pub fn data_sharers<P: AsRef<str>>(
        &self,
        service: ServiceId,
        node: NodeId,
        paths: &[P],
    ) -> Vec<DataUser> {
        let mut sharers: Vec<DataUser> = Vec::new();
        for user in paths.iter().flat_map(|path| self.data_users(node, path.as_ref())) {
            if let Some(known) = sharers.iter_mut().find(|known| known.service == user.service) {
                known.writes |= user.writes;
            } else if user.service != service {
                sharers.push(user);
            }
        }
        sharers
    }

    /// Returns true if a service has a folder or a named volume, a part of it, or a folder around it, on whichever node.
    pub(crate) fn mounts_data(&self, service: ServiceId, path: &str) -> bool {
        mounts_of(&self[service]).iter().any(|mount| contains(path, mount.source))
            || stored_data(self, service).iter().any(|folder| contains(folder, path))
    }
}

/// Returns the volumes of a container, or the data folders of a host process. No source ends with a slash.
fn mounts_of(service: &Service) -> Vec<Mount<'_>> {
    let volumes = service.mounts().map(|mount| Mount { source: mount.source.trim_end_matches('/'), ..mount });
    let folders = service.process().into_iter().flat_map(|process| &process.data);
    volumes
        .chain(folders.map(|folder| Mount { source: folder, target: folder, is_read_only: false }))
        .collect()
}

#[cfg(test)]
mod tests {
    use crate::validate::complete;

    #[test]
    fn a_user_has_the_folder_a_part_of_it_or_stored_data_around_it() {
        for (keys, expected) in [
            ("image: 'a:1', placement: node-1, volumes: '/srv/shop/files/:/f'", Some(true)),
            ("image: 'a:1', placement: node-1, volumes: '/srv/shop/files:/f:ro'", Some(false)),
            ("image: 'a:1', placement: node-1, volumes: '/srv/shop/files/new:/f', job: true", Some(true)),
            ("image: 'a:1', placement: node-1, volumes: '/srv/shop:/f', schedule: '@daily'", Some(true)),
            ("run: /bin/sync, placement: node-1, data: /srv/shop/files/new", Some(true)),
            ("image: 'a:1', placement: node-1, volumes: '/srv/shop/files-2:/f'", None),
            ("image: 'a:1', placement: node-1, volumes: '/srv:/f:ro'", None),
            ("image: 'a:1', placement: node-1, volumes: '/:/host'", None),
            ("image: 'a:1', placement: node-2, volumes: '/srv/shop/files:/f'", None),
        ] {
            let text = format!(
                "services:
  web: {{image: 'a:1', placement: node-1, volumes: '/srv/shop/files:/files'}}
  second: {{{keys}}}
"
            );
            let topology = crate::load(&complete(&text)).unwrap();
            let web = topology.service_named("web").unwrap();
            let sharers = topology.data_sharers(web, topology[web].placement[0], &["/srv/shop/files"]);
            assert_eq!(sharers.first().map(|user| user.writes), expected, "{keys}");
        }
    }
}
