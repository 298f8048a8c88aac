//! The dumps and archives that a file gets only because it names a storage.
//!
//! Only a resolved topology tells which services are databases, and their jobs have to be in the document.
//! So a file with such a default is resolved twice.

use super::kubernetes::at;
use super::{archives, backups};
use crate::diagnostic::Diagnostic;
use crate::document::{Backup, Document, OrNone, Spanned};
use crate::product::named_or_recognised;
use crate::scalar::{Name, Schedule};
use crate::topology::bridges::digest;
use crate::topology::{ServiceId, Topology};

/// The things that a service or a database gets without asking.
pub(crate) struct DefaultBackup {
    name: Name,
    /// True for an entry of `databases`.
    is_placed_database: bool,
    /// The schedule of its dumps, if it has no `backup`.
    schedule: Option<Schedule>,
    adds_archive: bool,
}

impl DefaultBackup {
    /// Returns the key `backup` of its entry.
    pub(crate) fn key_in<'d>(&self, document: &'d mut Document) -> &'d mut Option<OrNone<Backup>> {
        if self.is_placed_database {
            &mut document.databases[self.name.as_str()].value.backup
        } else {
            &mut document.services[self.name.as_str()].value.backup
        }
    }
}

/// `topology` is the result for the `written` document, without these defaults.
pub(crate) fn find(written: &Document, topology: &Topology) -> Vec<DefaultBackup> {
    let Some(section) = written.backup_storage() else { return Vec::new() };
    let mut defaults = Vec::new();
    for id in topology.service_ids() {
        let name = &topology[id].name;
        let is_placed_database = topology.database_with_server(id).is_some();
        let backup = match (written.services.get(name.as_str()), written.databases.get(name.as_str())) {
            (_, Some(database)) if is_placed_database => &database.backup,
            (Some(service), _) => &service.backup,
            _ => continue,
        };
        let (adds_dump, leaves_archive_open) = match backup {
            None => (needs_dump(topology, id), true),
            Some(OrNone::Set(backup)) => (false, backup.archive.is_none()),
            Some(OrNone::None) => continue,
        };
        let adds_archive =
            is_placed_database && leaves_archive_open && archives::is_possible(topology, id, section);
        if adds_dump || adds_archive {
            // The minute spreads the dumps of a node, and other services do not change it.
            let schedule =
                adds_dump.then(|| at(&format!("{} 2 * * *", digest(name) % 60), section.span).value);
            defaults.push(DefaultBackup { name: name.clone(), is_placed_database, schedule, adds_archive });
        }
    }
    defaults
}

fn needs_dump(topology: &Topology, id: ServiceId) -> bool {
    backups::method(topology, id, None).is_ok() && has_unsaved_data(topology, id)
}

fn has_unsaved_data(topology: &Topology, id: ServiceId) -> bool {
    topology.folders_without_backup(id).next().is_some()
}

/// Returns why a database with a known dump gets none, and the remedy.
pub(crate) fn obstacle(topology: &Topology, id: ServiceId) -> Option<backups::Refusal> {
    let has_known_dump = named_or_recognised(topology, id).is_some_and(|product| product.backup.is_some());
    if !has_known_dump || !has_unsaved_data(topology, id) {
        return None;
    }
    backups::method(topology, id, None).err()
}

/// Returns the document with the defaults written out. They have the location of the storage.
pub(super) fn add(written: &Document, defaults: Vec<DefaultBackup>) -> Document {
    let mut document = written.clone();
    let span = written.backup_storage().map_or_default(|section| section.to.span);
    for default in defaults {
        let backup = default.key_in(&mut document);
        if let Some(schedule) = default.schedule {
            let mut dumps = Backup::new(schedule);
            dumps.schedule.span = span;
            *backup = Some(OrNone::Set(Spanned::new(dumps, span)));
        }
        if default.adds_archive
            && let Some(OrNone::Set(backup)) = backup
        {
            backup.value.archive = Some(Spanned::new(true, span));
        }
    }
    document
}

/// Returns the error for a storage that gets nothing, although the file declines no backup.
pub(super) fn unused_storage(written: &Document) -> Option<Diagnostic> {
    let section = written.backup_storage()?;
    let has_decision = written.services.values().any(|service| service.backup.is_some())
        || written.databases.values().any(|database| database.backup.is_some());
    let message = "no service has `backup` or a known dump, so nothing is stored here";
    let help = "write `backup: {schedule: \"@daily\", copy: stopped}` in each service with data";
    (!has_decision).then(|| Diagnostic::error("missing-key", message, section.to.span).help(help))
}
