//! Opens the topologies that nodes and rendered folders have stored.

use crate::document::{self, ContainerFirewall, OrNone};
use crate::resolve::default_backups;
use crate::resolve::{MovedJobs, without_default_backups};

/// Returns a text that rancher-gen 0.1 has stored, with the defaults of that time written out: no firewall for containers,
/// and only the backups that it names. So a rollback to it moves no container to another network, and restarts no database.
///
/// A text that needs such a key is written anew, for its environment alone, because an edit would fail at a YAML anchor.
#[must_use]
pub fn from_0_1(text: &str, environment: Option<&str>) -> String {
    let read = document::read_in(text, environment);
    let Some(mut document) = read.document.filter(|_| read.diagnostics.is_empty()) else {
        return text.to_owned();
    };

    let lacks_mode = document.container_firewall.is_none() && document.has_container_firewall();
    if lacks_mode {
        document.container_firewall = Some(ContainerFirewall::Off.into());
    }
    let mut defaults = Vec::new();
    if document.backup_storage().is_some()
        && let Some(topology) = without_default_backups(&document, &read.lost, MovedJobs::new()).topology
    {
        defaults = default_backups::find(&document, &topology);
    }
    if !lacks_mode && defaults.is_empty() {
        return text.to_owned();
    }
    for default in &defaults {
        match default.key_in(&mut document) {
            Some(OrNone::Set(dumps)) => dumps.value.archive = Some(false.into()),
            missing => *missing = Some(OrNone::None),
        }
    }
    // The folder of the backups has the name of the environment.
    document.to_yaml() + &environment.map_or_default(|name| format!("environments: {{\"{name}\": {{}}}}\n"))
}
