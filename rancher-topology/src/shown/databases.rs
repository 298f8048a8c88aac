//! A database of a provider, or on the nodes.

use crate::Topology;
use crate::document::{DatabaseReplication, Provider};
use crate::topology::{Database, DatabaseCluster, DatabaseUser};

use super::Shown;
use super::values::{Fields, from, known, number, places, subnets, text};

pub(super) fn database(topology: &Topology, database: &Database) -> Shown {
    let mut own = Fields::default();
    own.maybe("title", database.title.as_ref().map(text));
    own.list("renamed-from", database.renamed_from.iter().map(text));
    own.add("engine", text(&database.engine));
    own.add("create-as", known(&database.create_as, text));
    own.add("port", from(database.port_origin, number(&database.port)));
    own.add("host", text(&database.host_name(&topology.network)));
    own.maybe("observed-address", database.observed_address.as_ref().map(text));
    own.add("subnets", subnets(topology, &database.subnets));
    own.list("groups", database.groups.iter().map(|id| text(&topology[*id].name)));
    own.list("attached-groups", database.attached_groups.iter().map(text));
    own.add("instance-type", known(&database.instance_type, text));
    own.maybe("storage", database.disk().map(|size| known(size, number)));
    own.maybe("max-storage", database.max_storage.as_ref().map(number));
    own.maybe("max-connections", database.connection_limit().map(|limit| known(limit, number)));
    own.maybe("character-set", database.server_character_set().map(|set| known(set, text)));
    own.add("standby", known(&database.standby, |standby| Shown::Truth(*standby)));
    if *topology.network.provider == Provider::Aws {
        own.add("tls", known(&database.tls, |tls| Shown::Truth(*tls)));
        own.add("backup-days", known(&database.backup_days, number));
    }
    own.maybe("endpoint-in-secret", database.host_secret.as_ref().map(text));
    own.maybe("password-in-secret", database.password.as_ref().map(text));
    own.maybe("maintenance-window", database.maintenance_window.as_ref().map(text));
    own.named("settings", database.settings.iter().map(|(name, value)| (name.clone(), text(value))));
    own.named("labels", database.labels.iter().map(|(key, value)| (key.to_string(), text(value))));
    own.list("users", database.users.iter().map(|own| user(topology, own)));
    own.done()
}

/// Its parts have their entries under `services` and `load-balancers`.
pub(super) fn database_cluster(topology: &Topology, cluster: &DatabaseCluster) -> Shown {
    let mode = |mode: &DatabaseReplication| text(&format!("{mode:?}").to_lowercase());
    let mut fields = Fields::default();
    fields.maybe("title", cluster.title.as_ref().map(text));
    fields.add("engine", text(&format!("postgres-{}", cluster.major)));
    fields.add("port", number(&cluster.port));
    fields.add("host", text(&cluster.name));
    fields.add("replication", known(&cluster.replication, mode));
    fields.add("locale", known(&cluster.locale, text));
    fields.named(
        "derived-settings",
        cluster.derived_settings.iter().map(|(name, value)| (name.clone(), text(value))),
    );
    fields.list(
        "services",
        [cluster.server, cluster.store, cluster.setup].iter().map(|id| text(&topology[*id].name)),
    );
    fields.list("load-balancers", cluster.proxies.iter().map(|id| text(&topology[*id].name)));
    fields.named("labels", cluster.labels.iter().map(|(key, value)| (key.to_string(), text(value))));
    fields.list("users", cluster.users.iter().map(|entry| user(topology, entry)));
    fields.done()
}

fn user(topology: &Topology, user: &DatabaseUser) -> Shown {
    let mut own = Fields::default();
    own.add("name", text(&user.name));
    own.add("database", known(&user.database, text));
    own.add("password-in-secret", text(&user.password));
    own.named("slots", user.slots.iter().map(|(slot, plugin)| (slot.clone(), text(plugin))));
    own.add("created-by", places(topology, &user.created_by));
    own.done()
}
