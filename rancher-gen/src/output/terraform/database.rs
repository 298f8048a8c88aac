//! Databases: an RDS instance or an ElastiCache replication group each, with its subnet group and its parameters.

use rancher_topology::policy::Member;
use rancher_topology::topology::{DatabaseId, Described, Known, Origin};
use serde::Serialize;

use super::assumed::{Assumed, assumed};
use super::described::{Argument, Maps, maps};
use super::label::label;
use super::{groups_of, heading, names_of};
use crate::output::Context;
use crate::quote::Unquotable;
use crate::template::Raw;

#[derive(Serialize)]
#[allow(clippy::struct_excessive_bools, reason = "each one is a condition in the template")]
pub(super) struct Database {
    label: Raw,
    name: String,
    heading: String,
    stated: String,
    observed: Option<String>,
    host_name: String,
    /// The name in lowercase, as RDS stores it. The next two names derive from it.
    identifier: String,
    subnet_group: String,
    prefix: String,
    product: &'static str,
    line: String,
    family: String,
    port: u16,
    instance_type: String,
    storage: u32,
    max_storage: Option<u32>,
    max_connections: Option<String>,
    character_set: Option<String>,
    settings: Vec<(String, String)>,
    is_cache: bool,
    tls: bool,
    /// RDS does not store a parameter that has its default value, so each plan would show it again.
    overrides_tls: bool,
    host_secret: Option<String>,
    backup_days: u32,
    /// The windows for maintenance and for backups. AWS refuses an overlap, so both are set together.
    windows: Option<[String; 2]>,
    standby: bool,
    subnets: Vec<String>,
    groups: Vec<Raw>,
    existing_groups: Vec<String>,
    assumed: Vec<Assumed>,
    /// The user of a cache with a password.
    user: Maps,
    /// The `for_each` of the log groups. It is empty if the logs stay on the server.
    log_groups: Vec<(Raw, Vec<Argument>)>,
}

/// A setting that the engine lacks has no default to report.
fn origin<T>(setting: Option<&Known<T>>) -> Origin {
    setting.map_or(Origin::Stated, |known| known.origin)
}

pub(super) fn view(
    cx: &Context<'_>,
    id: DatabaseId,
    described: &[Described],
) -> Result<Database, Unquotable> {
    let topology = cx.topology;
    let database = &topology[id];
    let engine = &*database.create_as;
    let line = engine.release_line();
    let family = match (engine.product, engine.version.major()) {
        ("redis", 6) => "redis6.x".to_owned(),
        (product, major) if engine.is_cache() => format!("{product}{major}"),
        (product, _) => format!("{product}{line}"),
    };
    let [class, multi_az] =
        if engine.is_cache() { ["node_type", "multi_az_enabled"] } else { ["instance_class", "multi_az"] };
    let identifier = database.name.to_ascii_lowercase();
    let mut user = maps(described, Some(&database.name))?;
    let log_groups = user.remove("aws_cloudwatch_log_group").unwrap_or_default();
    Ok(Database {
        label: label(&database.name),
        name: database.name.to_string(),
        heading: heading(&database.name, database.title.as_ref()),
        stated: database.engine.to_string(),
        observed: database.observed_address.map(|address| address.to_string()),
        host_name: database.host_name(&topology.network),
        subnet_group: format!("{identifier}-subnets"),
        prefix: format!("{identifier}-"),
        identifier,
        product: engine.product,
        family,
        line,
        port: database.port,
        instance_type: database.instance_type.to_string(),
        storage: *database.storage,
        max_storage: database.max_storage,
        max_connections: database.connection_limit().map(|limit| limit.value.to_string()),
        character_set: database.server_character_set().map(|set| set.value.to_string()),
        settings: database.settings.clone().into_iter().collect(),
        is_cache: engine.is_cache(),
        tls: *database.tls,
        overrides_tls: *database.tls != engine.requires_tls(),
        host_secret: database.host_secret.as_ref().map(ToString::to_string),
        backup_days: *database.backup_days,
        windows: database.maintenance_window.map(|window| [window.to_string(), window.hour_before()]),
        standby: *database.standby,
        subnets: names_of(topology, &database.subnets),
        groups: groups_of(cx, Member::Database(id)),
        existing_groups: super::existing::groups_of(cx, Member::Database(id)),
        assumed: assumed([
            // The version is not a default if RDS still offers the requested one.
            (
                "engine_version",
                if *engine == database.engine { Origin::Stated } else { database.create_as.origin },
            ),
            ("port", database.port_origin),
            (class, database.instance_type.origin),
            ("allocated_storage", origin(database.disk())),
            (multi_az, database.standby.origin),
            ("subnet_ids", database.subnets.origin),
            ("max_connections", origin(database.connection_limit())),
            ("character_set_server", origin(database.server_character_set())),
        ]),
        user,
        log_groups,
    })
}
