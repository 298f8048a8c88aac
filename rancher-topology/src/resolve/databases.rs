//! Databases and caches.

use std::collections::BTreeMap;

use super::Resolver;
use super::renamed::former_names;
use crate::diagnostic::Diagnostic;
use crate::document::{self, Provider};
use crate::provider::aws::memory;
use crate::provider::switches::as_reported;
use crate::scalar::{DatabaseEngine, Name, OnRds};
use crate::topology::{Database, EnvironmentValue, Known, Subnet, Topology};

impl Resolver<'_> {
    pub(super) fn databases(&mut self, subnets: &[Subnet], nodes: usize) -> Vec<Database> {
        let document = self.document;
        let mut all = Vec::new();
        for (name, spec) in &document.databases {
            let own = spec
                .subnets
                .as_ref()
                .map(|names| names.iter().filter_map(|name| self.subnet(name)).collect());
            let port = Known::or(spec.stated_port(), || spec.engine.default_port(), "the engine's port");
            if *port == 0 {
                self.error(
                    Diagnostic::error("wrong-value", "0 is not a valid port", spec.port.span)
                        .help("write the database's port, from 1 to 65535, or remove the key"),
                );
            }
            let create_as = match &spec.create_as {
                Some(engine) => Known::stated(engine.value.clone()),
                None => creatable(&spec.engine),
            };
            let is_cache = create_as.is_cache();
            let max_connections = match &spec.max_connections {
                Some(count) => Known::stated(count.value),
                None => connection_limit(spec, nodes),
            };
            all.push(Database {
                name: name.value.clone(),
                labels: spec.label_list(),
                engine: spec.engine.value.clone(),
                port: port.value,
                port_origin: port.origin,
                tls: Known::or(
                    spec.tls.as_ref().map(|tls| tls.value),
                    || create_as.requires_tls(),
                    "the default for this engine and version",
                ),
                host_secret: None,
                backup_days: Known::or(spec.backup_days.as_ref().map(|days| days.value), || 7, "one week"),
                maintenance_window: spec.maintenance_window.as_ref().map(|window| window.value),
                settings: self.database_settings(spec),
                users: Vec::new(),
                password: spec.password.as_ref().map(|own| own.secret.value.clone()),
                observed_address: spec.observed_address.as_ref().map(|address| address.value),
                create_as,
                subnets: super::vpc::database_subnets(own, subnets, is_cache),
                groups: spec.groups.as_ref().map_or_default(|names| self.group_list(names)),
                attached_groups: spec.groups.as_ref().map_or_default(|names| self.attached_groups(names)),
                instance_type: Known::or(
                    spec.instance_type.as_ref().map(|kind| kind.value.clone()),
                    || Name::literal(if is_cache { "cache.t4g.small" } else { "db.t3.medium" }),
                    if is_cache { "1.37 GiB of memory" } else { "4 GiB of memory" },
                ),
                storage: Known::or(
                    spec.storage.as_ref().map(|size| size.value),
                    || 20,
                    "the RDS minimum, in GiB",
                ),
                max_storage: spec.max_storage.as_deref().copied(),
                max_connections,
                character_set: match &spec.character_set {
                    Some(set) => Known::stated(set.value.clone()),
                    None if document
                        .rancher_1
                        .as_ref()
                        .is_some_and(|own| own.database.value == name.value) =>
                    {
                        Known::assumed(
                            Name::literal("utf8"),
                            "keeps indexes within 767 bytes, the limit of older servers",
                        )
                    }
                    None => Known::assumed(Name::literal("utf8mb4"), "all of Unicode; `utf8` has no emoji"),
                },
                standby: Known::or(
                    spec.standby.as_ref().map(|standby| standby.value),
                    || false,
                    "the file requests no standby",
                ),
                title: spec.title.as_ref().map(|title| title.value.clone()),
                span: name.span,
                renamed_from: former_names(name, &spec.renamed_from),
            });
        }
        all
    }

    fn database_settings(&self, spec: &document::Database) -> BTreeMap<String, String> {
        let mut settings = BTreeMap::new();
        for (name, value) in &spec.settings {
            let (name, value) = (name.to_ascii_lowercase(), value.trim());
            let value = if self.is_on_aws() { as_reported(&spec.engine, &name, value) } else { value };
            settings.insert(name, value.to_owned());
        }
        settings
    }

    /// Resolves the parts of databases that depend on the provider and on their clients.
    pub(super) fn database_clients(&mut self, topology: &mut Topology) {
        let is_on_aws = *topology.network.provider == Provider::Aws;
        for (database, spec) in topology.parts.databases.iter_mut().zip(self.document.databases.values()) {
            self.database_keys(spec, is_on_aws);
            // Running clients of MySQL and MariaDB keep their host name until the file has `tls`.
            if is_on_aws && *database.tls && (spec.tls.is_some() || !database.create_as.is_mysql()) {
                let name = database.name.to_ascii_uppercase().replace(['-', '.'], "_");
                database.host_secret = format!("HOST_OF_{name}").parse().ok();
            }
        }
        for (_, value) in topology.parts.services.iter_mut().flat_map(|service| &mut service.environment) {
            if let EnvironmentValue::HostOf(id) = value
                && let Some(secret) = &topology.parts.databases[id.0].host_secret
            {
                *value = EnvironmentValue::Secret(secret.clone());
            }
        }
        self.database_users(topology);
    }

    /// Reports keys that do not fit the engine or the provider.
    fn database_keys(&mut self, spec: &document::Database, is_on_aws: bool) {
        let engine = &spec.engine.value;
        let cache = |why| engine.is_cache().then_some(why);
        let elsewhere = (!is_on_aws).then_some("the database is only created with `provider: aws`");
        let not_mysql = (!engine.is_mysql()).then_some("only MySQL and MariaDB have this setting");
        let keys = [
            (
                "storage",
                spec.storage.as_ref().map(|own| own.span),
                cache("`instance-type` sets the size of a cache"),
            ),
            (
                "max-storage",
                spec.max_storage.as_ref().map(|size| size.span),
                cache("`instance-type` sets the size of a cache").or(elsewhere),
            ),
            (
                "max-connections",
                spec.max_connections.as_ref().map(|own| own.span),
                cache("the limit of a cache is fixed"),
            ),
            ("character-set", spec.character_set.as_ref().map(|own| own.span), not_mysql),
            ("tls", spec.tls.as_ref().map(|own| own.span), elsewhere),
            ("backup-days", spec.backup_days.as_ref().map(|own| own.span), elsewhere),
            ("maintenance-window", spec.maintenance_window.as_ref().map(|own| own.span), elsewhere),
        ];
        for (key, span, why) in keys {
            if let Some((span, why)) = span.zip(why) {
                let error = Diagnostic::error("wrong-value", format!("`{key}` has no effect here"), span);
                self.error(error.why(why).help("remove the key"));
            }
        }
        let protocol = |own: &DatabaseEngine| (own.is_mysql(), own.is_cache());
        if let Some(other) = spec.create_as.as_ref().filter(|other| protocol(other) != protocol(engine)) {
            let message = format!("clients of {engine} cannot use {}", other.value);
            self.error(
                Diagnostic::error("wrong-value", message, other.span)
                    .help(format!("write `create-as: {}`, or change `engine`", engine.successor())),
            );
        }
    }
}

/// Returns the default connection limit: enough for the nodes, and more on a large instance.
///
/// Source: Amazon RDS User Guide, "Maximum number of database connections". MySQL's default is twice that of MariaDB.
fn connection_limit(spec: &document::Database, nodes: usize) -> Known<u32> {
    let for_nodes = u32::try_from(nodes).unwrap_or(u32::MAX).saturating_mul(50).clamp(151, 100_000);
    let class = spec.instance_type.as_ref().filter(|_| spec.engine.is_mysql());
    let mib = class.and_then(|class| memory(class.strip_prefix("db.")?)).filter(|mib| *mib > 4096);
    match mib.map(|mib| (mib / 24).min(12_000)) {
        Some(limit) if limit > for_nodes => {
            Known::assumed(limit, "one per 24 MiB of memory and at most 12,000, as RDS sets for MariaDB")
        }
        _ => {
            Known::assumed(for_nodes, "50 per node, but at least 151 and at most 100,000, the server's limit")
        }
    }
}

/// Returns a version of the engine that RDS still offers.
fn creatable(stated: &DatabaseEngine) -> Known<DatabaseEngine> {
    let current = if stated.product == "mariadb" { "mariadb-10.11" } else { "mysql-8.0" };
    match current.parse() {
        Ok(current) if stated.is_mysql() && stated.on_rds() == OnRds::Withdrawn => Known::assumed(
            current,
            "RDS no longer offers the version in `engine`; this is the closest one that it offers",
        ),
        _ => Known::assumed(stated.clone(), "the version in `engine`"),
    }
}
