//! Checks the limits of RDS and ElastiCache. Source: their User Guides and API References; each check names its section.

use super::{names_place, place, zones_of};
use crate::diagnostic::Diagnostic;
use crate::document;
use crate::scalar::OnRds;
use crate::topology::{Database, Topology};

pub(super) fn refuse(
    topology: &Topology,
    database: &Database,
    spec: &document::Database,
    names_are_known: bool,
    diagnostics: &mut Vec<Diagnostic>,
) {
    name(database, diagnostics);
    let (is_cache, service) = (database.create_as.is_cache(), database.create_as.service());
    let needs_two_zones = !is_cache || *database.standby;
    if names_are_known
        && needs_two_zones
        && zones_of(topology, &database.subnets).is_some_and(|zones| zones.len() < 2)
    {
        diagnostics.push(
            Diagnostic::error(
                "aws-database-zones",
                format!("the subnets of `{}` are in one zone", database.name),
                names_place(spec.subnets.as_ref(), database.span),
            )
            .why(if is_cache {
                "the standby needs a second zone"
            } else {
                "RDS requires subnets in two zones, even for a single instance \
                 (CreateDBSubnetGroup: DBSubnetGroupDoesNotCoverEnoughAZs)"
            })
            .help("add a subnet in a second zone; it may be empty"),
        );
    }
    version(database, spec, diagnostics);
    let (prefix, size) = if is_cache { ("cache.", "t4g.small") } else { ("db.", "t3.medium") };
    if !database.instance_type.starts_with(prefix) {
        let message = format!("`{}` is not an {service} instance class", *database.instance_type);
        diagnostics.push(
            Diagnostic::error(
                "aws-instance-type",
                message,
                place(spec.instance_type.as_ref(), database.span),
            )
            .why(format!("{service} instance classes begin with `{prefix}`"))
            .help(format!("write `instance-type: {prefix}{size}`")),
        );
    }
    sizes(database, spec, diagnostics);
    upkeep(database, spec, diagnostics);
}

/// CreateDBInstance and CreateReplicationGroup: the retention of backups, and PreferredMaintenanceWindow.
fn upkeep(database: &Database, spec: &document::Database, diagnostics: &mut Vec<Diagnostic>) {
    if let Some(days) = spec.backup_days.as_ref().filter(|days| days.value > 35) {
        diagnostics.push(
            Diagnostic::error(
                "wrong-value",
                format!("AWS cannot keep backups for {} days", days.value),
                days.span,
            )
            .help("write a number from 1 to 35, or 0 for no backups"),
        );
    }
    let shortest = if database.create_as.is_cache() { 60 } else { 30 };
    if let Some(window) = &spec.maintenance_window
        && !(shortest..=22 * 60).contains(&window.minutes())
    {
        let message = format!("the maintenance window lasts {} minutes", window.minutes());
        diagnostics.push(
            Diagnostic::error("wrong-value", message, window.span)
                .why(format!(
                    "AWS needs {shortest} minutes, and the daily backup needs time outside the window"
                ))
                .help(format!("write a period of {shortest} minutes to 22 hours: `sun:03:00-sun:04:00`")),
        );
    }
}

fn name(database: &Database, diagnostics: &mut Vec<Diagnostic>) {
    let name = database.name.as_str();
    // ReplicationGroupId has 40 characters. With TLS, `HOST_OF_` and the name form the name of a secret.
    let needs_secret = *database.tls && !(database.create_as.is_mysql() && database.tls.is_assumed());
    let longest = if database.create_as.is_cache() {
        40
    } else if needs_secret {
        55
    } else {
        63
    };
    if name.len() > longest {
        diagnostics.push(
            Diagnostic::error("aws-database-name", format!("`{name}` is too long"), database.span)
                .help(format!("choose a name of at most {longest} characters")),
        );
    }
    let known = |b: u8| b.is_ascii_alphanumeric() || b == b'-';
    if !name.bytes().all(known)
        || !name.starts_with(|c: char| c.is_ascii_alphabetic())
        || name.ends_with('-')
        || name.contains("--")
    {
        diagnostics.push(
            Diagnostic::error(
                "aws-database-name",
                format!("`{name}` is not a valid {} identifier", database.create_as.service()),
                database.span,
            )
            .why(
                "an identifier has only letters, digits and single hyphens, begins with a letter \
                 and does not end in a hyphen (CreateDBInstance)",
            )
            .help("rename the database, for example to `orders-db`"),
        );
    }
}

/// RDS cannot create withdrawn versions ("Supported MariaDB versions", "Supported MySQL versions on Amazon RDS").
fn version(database: &Database, spec: &document::Database, diagnostics: &mut Vec<Diagnostic>) {
    let engine = &*database.create_as;
    let lines: Vec<String> = engine
        .lines_on_rds()
        .iter()
        .map(|line| format!("{}-{}", engine.product, engine.line_text(*line)))
        .collect();
    let Some(oldest) = lines.first() else { return };
    let service = engine.service();
    let key = if engine.is_mysql() || spec.create_as.is_some() { "create-as" } else { "engine" };
    let why = match engine.on_rds() {
        OnRds::Withdrawn if engine.is_cache() => {
            format!("the oldest version with standard support is {oldest}")
        }
        OnRds::Never if engine.product == "redis" && engine.version.at_least(7, 2) => {
            "after Redis 7.1, ElastiCache continues with Valkey, as in `valkey-8.2`".to_owned()
        }
        OnRds::Withdrawn => format!("the oldest version that RDS offers is {oldest}"),
        _ if engine.version.is_major_only() && !engine.is_postgres() => {
            format!("a {} version needs two numbers, as in {oldest}", engine.product)
        }
        OnRds::Never => format!("{service} has never offered this version"),
        OnRds::Made | OnRds::Later => return,
    };
    diagnostics.push(
        Diagnostic::error(
            "aws-database-version",
            format!("{service} does not offer {engine}"),
            spec.create_as.as_ref().unwrap_or(&spec.engine).span,
        )
        .why(why)
        .help(format!("set `{key}` to an available version: {}", lines.join(", "))),
    );
}

/// CreateDBInstance: ports from 1150; General Purpose SSD storage, 20 to 65536 GiB. Parameter `max_connections`:
/// MariaDB 10 and MySQL 1 to 100000.
fn sizes(database: &Database, spec: &document::Database, diagnostics: &mut Vec<Diagnostic>) {
    let engine = &*database.create_as;
    // The API Reference of ElastiCache has no range. Its error has one, as cdk-preflight quotes it: "1150-8004,8006-65535".
    if database.port < 1150 || (engine.is_cache() && database.port == 8005) {
        let except = if engine.is_cache() { ", except 8005" } else { "" };
        let message = format!("`{}` cannot listen on port {}", database.name, database.port);
        diagnostics.push(
            Diagnostic::error("aws-database-port", message, spec.port.span)
                .why(format!("{} accepts ports from 1150 to 65535{except}", engine.service()))
                .help(format!("use port 1150 or higher{except}; clients expect {}", engine.default_port())),
        );
    }
    if engine.is_cache() {
        return;
    }
    if !(20..=65_536).contains(&*database.storage) {
        let message = format!("`{}` has {} GiB of storage", database.name, *database.storage);
        diagnostics.push(
            Diagnostic::error("aws-database-storage", message, place(spec.storage.as_ref(), database.span))
                .why("RDS supports 20 to 65536 GiB")
                .help("set `storage` to a number from 20 to 65536"),
        );
    }
    // Source: Amazon RDS User Guide, "Managing capacity automatically with Amazon RDS storage autoscaling".
    let least = database.storage.saturating_add(database.storage.div_ceil(10));
    if let Some(most) = spec.max_storage.as_ref().filter(|most| !(least..=65_536).contains(&most.value)) {
        let message =
            format!("`{}` cannot grow from {} to {} GiB", database.name, *database.storage, most.value);
        diagnostics.push(
            Diagnostic::error("aws-database-storage", message, most.span)
                .why("RDS grows by at least a tenth, and supports 65536 GiB")
                .help(format!("set `max-storage` to a number from {least} to 65536, or remove it")),
        );
    }
    if !(10..=100_000).contains(&*database.max_connections) {
        let message = format!("`{}` accepts {} connections", database.name, *database.max_connections);
        diagnostics.push(
            Diagnostic::error(
                "aws-database-connections",
                message,
                place(spec.max_connections.as_ref(), database.span),
            )
            .why("`max_connections` must be from 10 to 100000")
            .help("set `max-connections` to a number in that range, or remove it"),
        );
    }
}
