//! Checks that databases can be installed, survive a zone failure and accept enough connections.

mod database_connections;
mod database_one_zone;
mod database_package;
mod database_replica_zone;

use super::{Context, Family};
use crate::document;
use crate::topology::{Database, DatabaseId};

/// Lints about databases.
pub const FAMILY: Family = Family {
    name: "Databases",
    lints: &[
        &database_one_zone::LINT,
        &database_connections::LINT,
        &database_package::LINT,
        &database_replica_zone::LINT,
    ],
};

/// Returns each database with its declaration, in file order.
pub(super) fn databases<'a>(
    cx: &Context<'a>,
) -> impl Iterator<Item = (DatabaseId, &'a Database, &'a document::Database)> + use<'a> {
    let (topology, document) = (cx.topology, cx.document);
    topology.database_ids().filter_map(move |id| {
        let (_, declared) = document.databases.get_index(id.position())?;
        Some((id, &topology[id], &declared.value))
    })
}
