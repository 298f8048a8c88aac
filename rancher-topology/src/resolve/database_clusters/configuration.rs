//! The settings of etcd and PostgreSQL, and the input of the job.
//!
//! No path and no key in etcd has the name of the database, so a renamed one finds its data.

use std::collections::BTreeMap;

use serde_json::{Map, Value, json};

use super::Placed;
use crate::scalar::Name;
use crate::topology::{Archive, DatabaseCluster, PatroniSettings};

/// The settings of PostgreSQL that `settings` can override.
const DEFAULT_PARAMETERS: [(&str, &str); 4] = [
    // A dead replica cannot fill the leader's disk.
    ("max_slot_wal_keep_size", "5GB"),
    // Commits wait this long for a synchronous replica that has vanished. The default is a minute.
    ("wal_sender_timeout", "10s"),
    // A replica that is cut off counts as healthy for this long.
    ("wal_receiver_timeout", "10s"),
    // After a switch, commits wait until a replica has connected to the new leader.
    ("wal_retrieve_retry_interval", "500ms"),
];

/// The extensions that work only with a library of the same name in `shared_preload_libraries`. Source: the manual of each.
/// Citus has to be the first library, and the two that build on `pg_stat_statements` have to follow it.
const PRELOADED: [&str; 11] = [
    "citus",
    "timescaledb",
    "pg_stat_statements",
    "pg_stat_kcache",
    "pg_stat_monitor",
    "pg_cron",
    "pg_qualstats",
    "pg_squeeze",
    "pg_wait_sampling",
    "pgaudit",
    "pglogical",
];

pub(super) fn derived_settings(database: &Placed) -> BTreeMap<String, String> {
    let mut settings = BTreeMap::new();
    if let Some(libraries) = preloaded_libraries(database) {
        settings.insert("shared_preload_libraries".to_owned(), libraries);
    }
    if database.spec.users.values().any(|user| !user.slots.is_empty()) {
        settings.insert("wal_level".to_owned(), "logical".to_owned());
    }
    if database.has_archive() {
        // pgBackRest makes no base backup unless the command has its name.
        settings.insert("archive_mode".to_owned(), "on".to_owned());
        settings.insert(
            "archive_command".to_owned(),
            format!("{}/run pgbackrest-push %p", DatabaseCluster::MEMBER_PROGRAM),
        );
        settings.insert("archive_timeout".to_owned(), format!("{}s", Archive::TIMEOUT));
    }
    settings
}

/// Returns `None` if `settings` has each library that the extensions need.
fn preloaded_libraries(database: &Placed) -> Option<String> {
    let written = database.written_settings().remove("shared_preload_libraries").unwrap_or_default();
    let mut libraries: Vec<&str> =
        written.split(',').map(str::trim).filter(|name| !name.is_empty()).collect();
    let count = libraries.len();
    for library in PRELOADED {
        let is_needed = database.spec.extensions.iter().any(|extension| extension.as_str() == library);
        if is_needed && !libraries.iter().any(|known| known.trim_matches('"').ends_with(library)) {
            libraries.insert(if library == "citus" { 0 } else { libraries.len() }, library);
        }
    }
    if libraries.len() == count { None } else { Some(libraries.join(",")) }
}

fn parameters(database: &Placed) -> Map<String, Value> {
    let settings = database.written_settings().into_iter().chain(derived_settings(database));
    settings.map(|(name, value)| (name, json!(value))).collect()
}

/// Patroni creates these slots on the leader, and keeps a copy of each on the replicas.
fn slots(database: &Placed) -> Map<String, Value> {
    let mut slots = Map::new();
    for (name, user) in &database.spec.users {
        let owned = user.database.as_ref().unwrap_or(name).as_str();
        for (slot, plugin) in &user.slots {
            slots.insert(slot.to_string(), json!({"type": "logical", "database": owned, "plugin": plugin}));
        }
    }
    slots
}

/// Containers reach other nodes under their node's address, so only a certificate tells a member from an application.
pub(super) fn etcd(database: &Placed) -> Vec<(&'static str, String)> {
    let peers =
        format!("${{{{ members {} \"{{node}}=https://{{address}}:2380\" }}}}", database.store().value);
    let [certificate, authority] = DatabaseCluster::certificate_files("etcd");
    let variables = [
        ("ETCD_NAME", "${{ node }}"),
        // A member that joins a running cluster gets its list from `deploy` instead.
        ("ETCD_INITIAL_CLUSTER", &peers),
        ("ETCD_LISTEN_CLIENT_URLS", "https://0.0.0.0:2379"),
        ("ETCD_LISTEN_PEER_URLS", "https://0.0.0.0:2380"),
        ("ETCD_LISTEN_METRICS_URLS", "http://0.0.0.0:2381"),
        ("ETCD_ADVERTISE_CLIENT_URLS", "https://${{ address }}:2379"),
        ("ETCD_INITIAL_ADVERTISE_PEER_URLS", "https://${{ address }}:2380"),
        ("ETCD_AUTO_COMPACTION_RETENTION", "1h"),
        ("ETCD_CERT_FILE", &certificate),
        ("ETCD_KEY_FILE", &certificate),
        ("ETCD_TRUSTED_CA_FILE", &authority),
        ("ETCD_CLIENT_CERT_AUTH", "true"),
        ("ETCD_PEER_CERT_FILE", &certificate),
        ("ETCD_PEER_KEY_FILE", &certificate),
        ("ETCD_PEER_TRUSTED_CA_FILE", &authority),
        ("ETCD_PEER_CLIENT_CERT_AUTH", "true"),
    ];
    variables.into_iter().map(|(name, text)| (name, text.to_owned())).collect()
}

/// The prefix keeps a secret such as `PGPASSWORD` from configuring the job's own client.
pub(super) fn password_variable(secret: &Name) -> String {
    format!("SECRET_{}", secret.replace(['-', '.'], "_"))
}

pub(super) fn setup(database: &Placed) -> String {
    let spec = &database.spec;
    let mut all_parameters: Map<String, Value> =
        DEFAULT_PARAMETERS.iter().map(|(name, value)| ((*name).to_owned(), json!(value))).collect();
    all_parameters.extend(parameters(database));
    let mut settings = json!(PatroniSettings::new(*database.replication()));
    settings["postgresql"] = json!({"parameters": all_parameters});
    let slots = slots(database);
    if !slots.is_empty() {
        settings["slots"] = Value::Object(slots);
    }
    let users = spec.users.iter().map(|(name, user)| {
        json!({
            "name": name.as_str(),
            "database": user.database.as_ref().unwrap_or(name).as_str(),
            "variable": password_variable(&user.password.secret),
            "replicates": !user.slots.is_empty(),
        })
    });
    let [certificate, authority] = DatabaseCluster::certificate_files("postgres");
    let input = json!({
        "members": format!("${{{{ members {} '{{address}}' }}}}", database.name.value),
        "programs": format!("/usr/lib/postgresql/{}/bin", database.major()),
        "certificate": certificate,
        "authority": authority,
        "settings": settings,
        "locale": *database.locale(),
        "users": users.collect::<Vec<_>>(),
        "extensions": spec.extensions.iter().map(|name| name.as_str()).collect::<Vec<_>>(),
    });
    format!("{input:#}\n")
}
