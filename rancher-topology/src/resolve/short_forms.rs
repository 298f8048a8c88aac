//! Replaces the short forms by ordinary entries in a copy of the document, and records which entries they add.
//!
//! A short form refuses each written key that its entries could not live with, and goes on with a substitute. So the resolver
//! finds no fault in a derived entry. Only a name can clash with any section, and [`Expansion::report_taken_names`] handles that for all.

use super::database_clusters::{self, Placed};
use super::{backups, fronts, kubernetes, sites, wireguard};
use crate::diagnostic::Diagnostic;
use crate::document::{Document, Lost, Spanned};
use crate::scalar::Name;
use crate::topology::derived::{DerivedEntry, ShortForm};

/// A document with the entries that follow from its short forms.
pub(super) struct Expansion<'d> {
    written: &'d Document,
    /// `None` if the file has no short form.
    pub(super) expanded: Option<Document>,
    pub(super) derived: Vec<DerivedEntry>,
    pub(super) placed_databases: Vec<Placed>,
}

impl<'d> Expansion<'d> {
    pub(super) fn of(written: &'d Document, lost: &Lost, errors: &mut Vec<Diagnostic>) -> Self {
        let mut expansion =
            Self { written, expanded: None, derived: Vec::new(), placed_databases: Vec::new() };
        expansion.take(ShortForm::Domain, sites::expand(written, lost, errors));
        expansion.take(ShortForm::Kubernetes, kubernetes::expand(expansion.document(), lost, errors));
        // The sites come first, because they give their load balancer the kind that `behind` needs. It adds no entry.
        expansion.expanded = fronts::expand(expansion.document()).or(expansion.expanded.take());
        let (with_databases, placed_databases) =
            database_clusters::expand(expansion.document(), lost, errors);
        expansion.placed_databases = placed_databases;
        expansion.take(ShortForm::Database, with_databases);
        expansion.take(ShortForm::Backup, backups::expand(expansion.document(), lost, errors));
        expansion.take(ShortForm::Mesh, wireguard::expand(expansion.document(), lost, errors));
        expansion
    }

    pub(super) fn document(&self) -> &Document {
        self.expanded.as_ref().unwrap_or(self.written)
    }

    /// Goes on with the result of a short form. New entries are at the end of their sections.
    fn take(&mut self, form: ShortForm, result: Option<Document>) {
        let Some(after) = result else { return };
        let (before, written) = (self.document(), self.written);
        let added = (after.services.keys().skip(before.services.len()))
            .chain(after.load_balancers.keys().skip(before.load_balancers.len()))
            .chain(after.endpoints.keys().skip(before.endpoints.len()));
        self.derived.extend(added.map(|name| DerivedEntry {
            name: name.value.clone(),
            form,
            has_written_name: written.databases.contains_key(name) || written.nodes.contains_key(name),
        }));
        self.expanded = Some(after);
    }

    /// Leaves one error, at the written entry, for each name that a short form needs too.
    ///
    /// The other errors about that name come from derived references that have found the wrong entry.
    pub(super) fn report_taken_names(&self, errors: &mut Vec<Diagnostic>) {
        for entry in &self.derived {
            if !errors.iter().any(|error| error.id == "duplicate-name" && entry.is_named_in(error)) {
                continue;
            }
            let Some(written) = written_names(self.written).find(|name| name.value == entry.name) else {
                continue;
            };
            errors.retain(|error| !entry.is_named_in(error));
            errors.push(
                Diagnostic::error(
                    "reserved-name",
                    format!("`{}` is a reserved name", entry.name),
                    written.span,
                )
                .why(format!("{} creates an entry with this name", entry.form.title()))
                .help("choose another name"),
            );
        }
    }
}

/// Returns the names that `traffic-to` looks up. A database with `placement` gives its name to a derived service.
fn written_names(document: &Document) -> impl Iterator<Item = &Spanned<Name>> {
    let roles = document.services.values().filter_map(|service| service.role.as_ref());
    let databases = document.databases.iter().filter(|(_, database)| database.placement.is_empty());
    (document.services.keys().chain(roles))
        .chain(databases.map(|(name, _)| name))
        .chain(document.load_balancers.keys())
        .chain(document.endpoints.keys())
}
