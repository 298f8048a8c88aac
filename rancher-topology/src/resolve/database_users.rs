//! The users that nodes create in a database, and the password of a cache.

use std::collections::{BTreeMap, BTreeSet};

use super::Resolver;
use crate::diagnostic::Diagnostic;
use crate::document::{self, Deploy, Spanned};
use crate::scalar::Name;
use crate::topology::{DatabaseId, DatabaseUser, NodeId, Topology, TrafficTarget};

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
            if let Some(password) = &spec.password {
                self.cache_password(topology, DatabaseId(position), password, has_all_clients);
            }
            if !self.can_have_users(spec, *topology.deploy) {
                continue;
            }
            self.check_database_users(spec);
            for (name, user) in &spec.users {
                let secret = &user.password.secret;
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
                topology.parts.databases[position].users.push(DatabaseUser::new(name, user, created_by));
            }
        }
    }

    pub(super) fn check_database_users(&mut self, spec: &document::Database) {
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
            if let Some(first) = owners.insert(&owned.value, owned.span).filter(|_| spec.engine.is_postgres())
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
        }
    }

    fn cache_password(
        &mut self,
        topology: &Topology,
        id: DatabaseId,
        password: &Spanned<document::DatabasePassword>,
        has_all_clients: bool,
    ) {
        let (cache, secret) = (&topology[id], &password.secret);
        self.check_password(secret);
        let mut traffic = topology.services.iter().flat_map(|service| &service.traffic_to);
        let (message, help) = if !cache.create_as.is_cache() {
            (
                "only a cache has a `password`",
                "AWS manages the administrator; for an application, write `users: {shop: {password: {secret: NAME}}}`".to_owned(),
            )
        } else if *topology.deploy != Deploy::SystemsManager {
            (
                "`password` has no effect here",
                "set the password yourself and remove the key: it needs `provider: aws` and `deploy: systems-manager`".to_owned(),
            )
        } else if !*cache.tls {
            ("ElastiCache accepts a password only with TLS", "write `tls: true`".to_owned())
        } else if has_all_clients
            && traffic.any(|one| one.to == TrafficTarget::Database(id))
            && creators(topology, id, secret).is_empty()
        {
            (
                "no client of this cache has the password",
                format!(
                    "give them a variable with `{{secret: {0}}}` or `${{{{ secret {0} }}}}`",
                    secret.value
                ),
            )
        } else {
            return;
        };
        self.error(Diagnostic::error("wrong-value", message, password.span).help(help));
    }

    fn can_have_users(&mut self, spec: &document::Database, deploy: Deploy) -> bool {
        let Some(first) = spec.users.keys().next() else { return false };
        let help = if spec.engine.is_cache() {
            "a cache has one password for all clients: write `password: {secret: NAME}` instead"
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
