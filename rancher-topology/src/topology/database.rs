//! The users of a database, and the settings that only some engines have.

use super::{Database, Known, NodeId};
use crate::scalar::Name;

/// A user for an application, with all rights in one database.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct DatabaseUser {
    /// The name.
    pub name: Name,
    /// The name of its database on the server.
    pub database: Known<Name>,
    /// The secret with its password.
    pub password: Name,
    /// The nodes that create the user: a service there has the password and connects to the server.
    pub created_by: Vec<NodeId>,
    /// The plugin of each of its slots for logical replication.
    pub slots: std::collections::BTreeMap<String, String>,
}

impl DatabaseUser {
    pub(crate) fn new(name: &Name, written: &crate::document::DatabaseUser, created_by: Vec<NodeId>) -> Self {
        Self {
            name: name.clone(),
            database: Known::or(
                written.database.as_deref().cloned(),
                || name.clone(),
                "the name of the user",
            ),
            password: written.password.secret.value.clone(),
            created_by,
            slots: written.slots.iter().map(|(slot, plugin)| (slot.to_string(), plugin.clone())).collect(),
        }
    }
}

impl Database {
    /// The storage in GiB. A cache has none.
    #[must_use]
    pub fn disk(&self) -> Option<&Known<u32>> {
        (!self.create_as.is_cache()).then_some(&self.storage)
    }

    /// The connection limit, unless the server keeps its own default.
    #[must_use]
    pub fn connection_limit(&self) -> Option<&Known<u32>> {
        let is_stated = self.create_as.is_postgres() && !self.max_connections.is_assumed();
        (self.create_as.is_mysql() || is_stated).then_some(&self.max_connections)
    }

    /// The character set. Only MySQL and MariaDB have this setting.
    #[must_use]
    pub fn server_character_set(&self) -> Option<&Known<Name>> {
        self.create_as.is_mysql().then_some(&self.character_set)
    }

    /// Returns whether a node creates a user, and so may read the administrator's secret.
    pub(crate) fn has_creator(&self, node: NodeId) -> bool {
        self.users.iter().any(|user| user.created_by.binary_search(&node).is_ok())
    }

    /// Returns the secrets that nodes on AWS obtain without a person: the endpoint, and the passwords of the users.
    pub fn supplied_secrets(&self) -> impl Iterator<Item = &Name> {
        self.host_secret.iter().chain(self.users.iter().map(|user| &user.password))
    }
}
