//! The comparison of the nodes' data with the backups in the storage.

use rancher_topology::Topology;
use rancher_topology::topology::Backup;

use super::{Machine, Survey};
use crate::deploy::history::Terms;
use crate::remote::protocol::backups::{Retention, Snapshot};

impl Survey {
    /// Returns the terms of a service's present data.
    pub(in crate::deploy) fn backup_terms(&self, service: &str) -> Terms {
        let (terms, later) = (self.recorded_terms(service), self.later_backups(service));
        if later.is_empty() { terms } else { terms.after_reset(&later, self.unused_term()) }
    }

    /// Returns the backups that are later than a service's data, as after a reset of its server to a snapshot.
    pub(in crate::deploy) fn later_backups(&self, service: &str) -> Vec<&Snapshot> {
        // They belong to the original, which goes on.
        if self.left_cluster.as_ref().is_some_and(|answering| !answering.is_empty()) {
            return Vec::new();
        }
        let terms = self.recorded_terms(service);
        let last_maker = self.last_makers.get(service);
        let mut later = Vec::new();
        for snapshot in self.backups.get(service).into_iter().flatten() {
            let is_forgotten =
                terms.owns(snapshot) && last_maker.is_some_and(|maker| snapshot.follows(maker));
            if is_forgotten || terms.are_behind(snapshot) {
                later.push(snapshot);
            }
        }
        later
    }

    /// Returns a number above all terms. The serial of the history goes back with the disk of the only server.
    pub(in crate::deploy) fn unused_term(&self) -> u64 {
        let terms = self.backups.values().flatten().map(|snapshot| snapshot.term);
        terms.fold(self.history.serial, u64::max).saturating_add(1)
    }

    /// True if no node has seen since its boot that the data of a service is as new as its backups.
    pub(super) fn can_be_behind_backups(&self, service: &str) -> bool {
        // A retired original has seen only its own data.
        let mut retentions =
            self.members().filter_map(|(_, machine)| machine.state.retention_of(service)).peekable();
        self.history.backup_terms.contains_key(service)
            && retentions.peek().is_some()
            && retentions.all(|retention| retention.can_be_behind)
    }

    /// True if a node has found later backups of a service, and makes none until a new term begins.
    pub(super) fn is_behind_backups(&self, service: &str) -> bool {
        self.retentions(service).any(|retention| retention.is_behind)
    }

    /// True if a service would start with empty folders, and no machine has any data of it.
    pub(in crate::deploy) fn starts_anew(&self, topology: &Topology, backup: &Backup) -> bool {
        let service = &topology[backup.service];
        let mut claims = self.machines.iter().flat_map(|machine| &machine.state.data);
        if claims.any(|claim| claim.service == service.name.as_str()) {
            return false;
        }
        let mut nodes = service.placement.iter().filter(|node| !self.of(**node).is_skipped).peekable();
        nodes.peek().is_some()
            && nodes.all(|node| {
                let Machine { state, pending, .. } = self.of(*node);
                backup.folders.iter().all(|path| {
                    // A new machine has not mounted its data disk yet, which outlasts its predecessor.
                    let is_hidden = !state.installed && topology.is_on_data_disk(*node, path);
                    pending.empty_data.contains(path) && !is_hidden
                })
            })
    }

    /// Returns the services whose storage has backups that are later than their data.
    pub(in crate::deploy) fn services_with_later_backups(&self) -> impl Iterator<Item = &String> {
        self.backups.keys().filter(|service| !self.later_backups(service).is_empty())
    }

    /// Before the first record, the backups of a service name no cluster.
    fn recorded_terms(&self, service: &str) -> Terms {
        if let Some(terms) = self.history.backup_terms.get(service) {
            return terms.clone();
        }
        let is_installed = self.retentions(service).next().is_some();
        if is_installed && self.left_cluster.is_none() { Terms::without_cluster() } else { Terms::default() }
    }

    fn retentions(&self, service: &str) -> impl Iterator<Item = &Retention> {
        self.machines.iter().filter_map(move |machine| machine.state.retention_of(service))
    }
}
