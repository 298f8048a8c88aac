//! The users that nodes create in a database.

use std::collections::{BTreeMap, BTreeSet};

use super::Resolver;
use crate::diagnostic::Diagnostic;
use crate::document::{self, Deploy, Spanned};
use crate::scalar::Name;
use crate::topology::{DatabaseId, DatabaseUser, Known, NodeId, Topology, TrafficTarget};

/// Users and databases of the servers and of RDS.
const RESERVED: [&str; 13] = [
    "admin",
    "information_schema",
    "mysql",
    "none",
    "performance_schema",
    "postgres",
    "public",
    "rdsadmin",
    "rdsrepladmin",
    "root",
    "sys",
    "template0",
    "template1",
];

impl Resolver<'_> {
    pub(super) fn database_users(&mut self, topology: &mut Topology) {
        // After another error, a client may be missing from the topology.
        let has_all_clients = self.diagnostics.is_empty() && self.lost.names.is_empty() && !self.lost.values;
        for (position, (server, spec)) in self.document.databases.iter().enumerate() {
            if !self.can_have_users(spec, *topology.deploy) {
                continue;
            }
            let mut owners = BTreeMap::new();
            for (name, user) in &spec.users {
                let (secret, database) = (&user.password.secret, user.database.as_ref());
                self.check_password(secret);
                // The lower limits of MySQL ("Account User Names and Passwords") and PostgreSQL ("Identifiers").
                self.check_sql_name("user", name, 32);
                if let Some(database) = database {
                    self.check_sql_name("database", database, 63);
                }
                let owned = database.unwrap_or(name);
                if let Some(first) =
                    owners.insert(&owned.value, owned.span).filter(|_| spec.engine.is_postgres())
                {
                    self.error(
                        Diagnostic::error(
                            "wrong-value",
                            format!("two users would own `{}`", owned.value),
                            owned.span,
                        )
                        .also(first, "the same database")
                        .why("a database of PostgreSQL has one owner")
                        .help("give each user its own `database`, or let the services share one user"),
                    );
                }
                let created_by = creators(topology, DatabaseId(position), secret);
                if created_by.is_empty() && has_all_clients {
                    self.error(
                        Diagnostic::error(
                            "wrong-value",
                            format!("no node would create the user `{}`", name.value),
                            name.span,
                        )
                        .why("a user is created by the nodes of the services that log in with it")
                        .help(format!(
                            "give a service `traffic-to: {0}` and a variable with `{{secret: {1}}}` or `${{{{ secret {1} }}}}`",
                            server.value, secret.value
                        )),
                    );
                }
                topology.databases[position].users.push(DatabaseUser {
                    name: name.value.clone(),
                    database: Known::or(
                        database.map(|own| own.value.clone()),
                        || name.value.clone(),
                        "the name of the user",
                    ),
                    password: secret.value.clone(),
                    created_by,
                });
            }
        }
    }

    fn can_have_users(&mut self, spec: &document::Database, deploy: Deploy) -> bool {
        let Some(first) = spec.users.keys().next() else { return false };
        let help = if spec.engine.is_cache() {
            "remove the key: a cache has no users, and its security groups decide who connects"
        } else if deploy == Deploy::SystemsManager {
            return true;
        } else {
            "create the user yourself and remove the key: it needs `provider: aws` and `deploy: systems-manager`"
        };
        self.error(Diagnostic::error("wrong-value", "`users` has no effect here", first.span).help(help));
        false
    }

    fn check_password(&mut self, secret: &Spanned<Name>) {
        self.check_secret(secret);
        if secret.starts_with("HOST_OF_") {
            self.error(
                Diagnostic::error(
                    "wrong-value",
                    format!("`{}` cannot hold a password", secret.value),
                    secret.span,
                )
                .why("secrets that begin with `HOST_OF_` carry the values of `host-of`")
                .help("choose another name: `DB_PASSWORD`"),
            );
        }
    }

    /// The nodes put these names into SQL between quotes. A `Name` cannot contain a quote.
    fn check_sql_name(&mut self, what: &str, name: &Spanned<Name>, longest: usize) {
        let lower = name.to_ascii_lowercase();
        let help =
            if RESERVED.contains(&lower.as_str()) || lower.starts_with("pg_") || lower.starts_with("rds_") {
                "this name is reserved for the server; use the name of the application".to_owned()
            } else if name.len() > longest || name.contains('.') {
                format!("write at most {longest} letters, digits, `_` and `-`")
            } else {
                return;
            };
        let message = format!("`{}` cannot be the name of a {what}", name.value);
        self.error(Diagnostic::error("wrong-value", message, name.span).help(help));
    }
}

fn creators(topology: &Topology, database: DatabaseId, password: &Name) -> Vec<NodeId> {
    let clients = topology.services.iter().filter(|service| {
        service.traffic_to.iter().any(|traffic| traffic.to == TrafficTarget::Database(database))
            && service.secrets().any(|secret| secret == password)
    });
    let nodes: BTreeSet<NodeId> = clients.flat_map(|service| service.placement.iter().copied()).collect();
    nodes.into_iter().collect()
}
