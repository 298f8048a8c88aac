//! The changes that a deployment makes to a recorded topology. No handle and no derived value depends on them.

use super::{Origin, Runtime, ServiceId, Topology};
use crate::scalar::{Days, Name};

impl Topology {
    /// Sets the environment. Nodes keep theirs, also with a version that is older than the section `environments`.
    pub fn set_environment(&mut self, environment: Option<Name>) {
        self.parts.environment = environment;
    }

    /// Adds to `renamed_from`, so that a rollback can undo a rename.
    pub fn add_former_names(&mut self, names: impl IntoIterator<Item = Name>) {
        self.parts.renamed_from.extend(names);
    }

    /// Treats the mode of the container firewall as written, because this version has run with it. So a rollback can change the mode.
    pub const fn confirm_container_firewall(&mut self) {
        self.parts.container_firewall.origin = Origin::Stated;
    }

    /// Raises the `keep` of the backups, so that a rollback deletes no backup.
    pub fn keep_backups_at_least(&mut self, days: Days) {
        if let Some(backups) = &mut self.parts.backups
            && days.count() > backups.keep.count()
        {
            backups.keep.value = days;
        }
    }

    /// Replaces the image of a service with the one that really runs. The defaults of the former image stay.
    pub fn set_running_image(&mut self, service: ServiceId, image: &str) {
        if let Runtime::Container(container) = &mut self.parts.services[service.0].runtime {
            image.clone_into(&mut container.image);
        }
    }
}
