//! Opens the topologies that nodes and rendered folders have stored.

use crate::document::{self, KeyPath};
use crate::fix::{EditError, FileEditor};
use crate::resolve::default_backups::{self, DefaultBackup};
use crate::resolve::{MovedJobs, without_default_backups};

/// Returns a text that rancher-gen 0.1 has stored, with the defaults of that time written out: no firewall for containers,
/// and only the backups that it names. So a rollback to it moves no container to another network, and restarts no database.
///
/// # Errors
/// Fails if the text cannot be edited safely.
pub fn from_0_1(text: &str, environment: Option<&str>) -> Result<String, EditError> {
    let mut file = FileEditor::parse(text)?;
    let read = document::read_in(text, environment);
    let Some(mut document) = read.document else { return Ok(text.to_owned()) };
    // The environment has the last word on each key.
    let top = environment.map_or_default(|name| KeyPath::from(["environments", name]));

    if document.container_firewall.is_none() && document.has_container_firewall() {
        document.container_firewall = Some(document::ContainerFirewall::Off.into());
        file.set(top.clone().key("container-firewall"), document::ContainerFirewall::Off)?;
    }
    if document.backup_storage().is_none() {
        return Ok(file.to_string());
    }
    let topology = without_default_backups(&document, &read.lost, MovedJobs::new()).topology;
    for default in topology.iter().flat_map(|topology| default_backups::find(&document, topology)) {
        let DefaultBackup { name, is_placed_database, .. } = default;
        let section = if is_placed_database { "databases" } else { "services" };
        let path = top.clone().key(section).key(name.as_str()).key("backup");
        match document.databases.get(name.as_str()).and_then(|database| database.wanted_backup()) {
            Some(dumps) => {
                file.set(path, document::Backup { archive: Some(false.into()), ..dumps.value.clone() })?
            }
            None => file.set(path, "none")?,
        };
    }
    Ok(file.to_string())
}
