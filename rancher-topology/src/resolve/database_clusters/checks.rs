//! The mistakes in a database with `placement`.

use std::collections::{BTreeMap, BTreeSet};

use super::{Placed, nodes_of};
use crate::diagnostic::{Diagnostic, Span};
use crate::document::{Database, DatabaseReplication, Document, Provider, Spanned};
use crate::topology::{DatabaseCluster, Topology};

/// This leaves room for `check-backup-` and for the suffixes of the derived entries.
pub(super) const LONGEST_NAME: usize = 40;

/// More voters make each write to etcd slower, and five already survive two failures.
const MOST_VOTERS: usize = 5;

/// The major versions that Patroni 4.0.7 and our settings support. Source: Patroni's README.
const MAJORS: std::ops::RangeInclusive<u32> = 15..=18;

/// The settings on which failover and the promise about confirmed writes depend, with the remedy.
const FIXED_SETTINGS: [(&[&str], &str); 3] = [
    (&["synchronous_commit", "synchronous_standby_names"], "remove it, and choose with `replication`"),
    (&["port"], "remove it; `port` of the database sets the port for clients"),
    (
        &[
            "cluster_name",
            "config_file",
            "data_directory",
            "fsync",
            "full_page_writes",
            "hba_file",
            "hot_standby",
            "ident_file",
            "listen_addresses",
            "password_encryption",
            "primary_conninfo",
            "primary_slot_name",
            "ssl",
            "ssl_ca_file",
            "ssl_cert_file",
            "ssl_key_file",
            "unix_socket_directories",
            "wal_log_hints",
        ],
        "remove it: replication and failover depend on its value",
    ),
];

fn wrong(message: impl Into<String>, span: Span) -> Diagnostic {
    Diagnostic::error("wrong-value", message, span)
}

fn span_of<'d, T: 'd>(values: impl IntoIterator<Item = &'d Spanned<T>>) -> Option<Span> {
    values.into_iter().next().map(|value| value.span)
}

pub(super) fn keys_that_need_placement(document: &Document, spec: &Database, errors: &mut Vec<Diagnostic>) {
    let is_on_aws = document.network.provider.as_deref() == Some(&Provider::Aws);
    let failover = "remove the key; with `standby: true`, AWS keeps a copy and fails over";
    // The last column has the way on AWS, where `placement` is refused. `settings` works there.
    let keys = [
        ("witness", span_of(&spec.witness), Some(failover)),
        ("replication", span_of(&spec.replication), Some(failover)),
        ("settings", span_of(spec.settings.keys()), None),
        (
            "extensions",
            span_of(&spec.extensions),
            Some("remove the key, and run `CREATE EXTENSION` in a migration or as the administrator"),
        ),
        (
            "packages",
            span_of(&spec.packages),
            Some("remove the key: AWS installs all extensions that it offers"),
        ),
        (
            "backup",
            spec.wanted_backup().map(|backup| backup.span),
            Some("remove the key: AWS keeps daily backups for `backup-days`"),
        ),
        ("locale", span_of(&spec.locale), Some("remove the key: RDS sorts like `en_US.UTF-8`")),
        (
            "slots",
            span_of(spec.users.values().flat_map(|user| user.slots.keys())),
            Some("remove the key, and create the slot as the administrator"),
        ),
    ];
    for (key, span, help_on_aws) in keys {
        let Some(span) = span else { continue };
        if !is_on_aws {
            let error = wrong(format!("`{key}` has no effect without `placement`"), span);
            errors.push(error.help(if spec.engine.is_postgres() {
                "to run PostgreSQL on your nodes, add `placement: POOL`; otherwise remove the key"
            } else {
                "remove the key; to run this server on your nodes, write it under `services`"
            }));
        } else if let Some(help) = help_on_aws {
            errors.push(wrong(format!("`{key}` has no effect on AWS"), span).help(help));
        }
    }
}

pub(super) fn separate_nodes(document: &Document, all: &[Placed], errors: &mut Vec<Diagnostic>) {
    let mut owners = BTreeMap::new();
    for database in all {
        for node in nodes_of(document, database.spec.placement.iter().chain(&database.spec.witness)) {
            if let Some(other) = owners.insert(node.clone(), database) {
                let message =
                    format!("`{}` and `{}` would share {node}", other.name.value, database.name.value);
                errors.push(
                    wrong(message, database.span)
                        .also(other.span, "the other database")
                        .why("a node runs one etcd and one Patroni")
                        .help("list all `users` in one of them, since each user gets a separate database; or use other nodes"),
                );
                break;
            }
        }
    }
}

pub(super) fn database(document: &Document, database: &Placed, errors: &mut Vec<Diagnostic>) {
    if document.network.provider.as_deref() == Some(&Provider::Aws) {
        errors.push(
            wrong("a database with `placement` does not work on AWS", database.span)
                .help("remove `placement`, and write `standby: true`: RDS then fails over"),
        );
    }
    errors.extend(engine(database));
    errors.extend(size(document, database));
    names(document, database, errors);
    keys_of_providers(&database.spec, errors);
    settings(database, errors);
    errors.extend(locale(&database.spec));
    slots(document, database, errors);
}

fn engine(database: &Placed) -> Option<Diagnostic> {
    let engine = &database.spec.engine;
    if !engine.is_postgres() || !MAJORS.contains(&database.major()) {
        let error = wrong(format!("{} cannot have a `placement`", engine.value), engine.span);
        let help = format!("write {}; run any other database under `services`", DatabaseCluster::choices());
        return Some(error.help(help));
    }
    if engine.version.is_major_only() {
        return None;
    }
    let error = wrong("the system's packages decide the minor version", engine.span);
    Some(error.help(format!("write `postgres-{}`", database.major())))
}

fn size(document: &Document, database: &Placed) -> Option<Diagnostic> {
    let Placed { name, spec, span, .. } = database;
    let (data_nodes, witnesses) = (nodes_of(document, &spec.placement), nodes_of(document, &spec.witness));
    let known = nodes_of(document, document.nodes.keys());
    if !data_nodes.is_subset(&known) || !witnesses.is_subset(&known) {
        return None;
    }
    if let Some(node) = data_nodes.intersection(&witnesses).next() {
        let error = wrong(format!("{node} has the data, and votes already"), span_of(&spec.witness)?);
        return Some(error.help("name a node outside `placement`, or remove `witness`"));
    }
    let voters = data_nodes.len() + witnesses.len();
    let (problem, help) = if database.is_single && voters > 1 {
        (
            "has only one node for its data, so a witness has nothing to vote on",
            "remove `witness`, or add a node to `placement`",
        )
    } else if database.is_single && *database.replication() == DatabaseReplication::Strict {
        (
            "has only one node, so `replication: strict` would confirm no write",
            "remove `replication`, or name three nodes",
        )
    } else if voters == 2 {
        (
            "has two nodes, and one alone is no majority",
            "add a third node to `placement`, or name a small one as `witness`",
        )
    } else if voters > MOST_VOTERS {
        ("has more than five nodes", "name three or five nodes; the clients can run on any node")
    } else {
        return None;
    };
    Some(wrong(format!("`{}` {problem}", name.value), *span).help(help))
}

fn names(document: &Document, database: &Placed, errors: &mut Vec<Diagnostic>) {
    let name = &database.name;
    if name.len() > LONGEST_NAME {
        let error = wrong(format!("the name `{}` is too long", name.value), name.span);
        errors.push(error.help(format!("write at most {LONGEST_NAME} characters")));
    }
    let proxy = database.part("proxy");
    for taken in document.services.keys().chain(document.load_balancers.keys()) {
        let is_proxy =
            taken.trim_end_matches(|sign: char| sign.is_ascii_digit() || sign == '-') == proxy.as_str();
        if is_proxy || [name, &database.store(), &database.setup()].contains(&taken) {
            let message = format!("`{}` is the name of a part of the database `{}`", taken.value, name.value);
            errors.push(
                Diagnostic::error("reserved-name", message, taken.span).help("rename or remove this entry"),
            );
        }
    }
}

fn keys_of_providers(spec: &Database, errors: &mut Vec<Diagnostic>) {
    let of_rds = "remove the key: it is for a provider's database";
    let keys = [
        ("observed-address", span_of(&spec.observed_address), of_rds),
        ("create-as", span_of(&spec.create_as), of_rds),
        ("subnets", spec.subnets.as_ref().and_then(span_of), of_rds),
        ("groups", spec.groups.as_ref().and_then(span_of), of_rds),
        ("instance-type", span_of(&spec.instance_type), of_rds),
        ("storage", span_of(&spec.storage), of_rds),
        ("max-storage", span_of(&spec.max_storage), of_rds),
        ("character-set", span_of(&spec.character_set), of_rds),
        ("maintenance-window", span_of(&spec.maintenance_window), of_rds),
        ("renamed-from", span_of(&spec.renamed_from), of_rds),
        ("standby", span_of(&spec.standby), "remove the key: each further node has a replica"),
        (
            "tls",
            span_of(&spec.tls),
            "remove the key; `mesh: wireguard` encrypts all traffic between the nodes",
        ),
        ("max-connections", span_of(&spec.max_connections), "write `settings: {max_connections: 200}`"),
        ("backup-days", span_of(&spec.backup_days), "write `backup` here, and `keep` under `backups`"),
        ("password", span_of(&spec.password), "write `users: {shop: {password: {secret: DB_PASSWORD}}}`"),
    ];
    for (key, span, help) in keys {
        errors.extend(
            span.map(|span| wrong(format!("`{key}` has no effect with `placement`"), span).help(help)),
        );
    }
    if let Some(backup) = spec.wanted_backup().filter(|backup| backup.copy.is_some()) {
        errors.push(wrong("the backups of this database are dumps", backup.span).help("remove `copy`"));
    }
    if let Some(span) = span_of(&spec.extensions).filter(|_| spec.users.is_empty()) {
        let error = wrong("`extensions` has no effect without `users`", span);
        errors.push(error.help("add a user: the extensions are created in each user's database"));
    }
    for user in spec.users.keys().filter(|user| user.as_str() == DatabaseCluster::REPLICATOR) {
        let error = wrong(format!("the replicas log in as `{}`", user.value), user.span);
        errors.push(error.help("use the name of the application"));
    }
}

fn locale(spec: &Database) -> Option<Diagnostic> {
    let locale = spec.locale.as_ref()?;
    let text = locale.to_string();
    let is_known = match text.strip_suffix(".UTF-8").and_then(|name| name.split_once('_')) {
        Some((language, country)) => {
            (2..=3).contains(&language.len())
                && language.bytes().all(|letter| letter.is_ascii_lowercase())
                && country.len() == 2
                && country.bytes().all(|letter| letter.is_ascii_uppercase())
        }
        None => text == "C.UTF-8",
    };
    if !is_known {
        let error = wrong(format!("`{}` is no locale of the system", locale.value), locale.span);
        return Some(error.help("write a language and a country, as in `en_US.UTF-8`, or `C.UTF-8`"));
    }
    if spec.users.is_empty() {
        let error = wrong("`locale` has no effect without `users`", locale.span);
        return Some(error.help("add a user: each one gets a database with that locale"));
    }
    None
}

/// Source: PostgreSQL, "Replication Slots". Patroni gives each member a slot with its name.
fn slots(document: &Document, database: &Placed, errors: &mut Vec<Diagnostic>) {
    let is_plain = |text: &str| {
        let is_allowed = |sign: u8| sign.is_ascii_lowercase() || sign.is_ascii_digit() || sign == b'_';
        (1..=63).contains(&text.len()) && text.bytes().all(is_allowed)
    };
    let members = nodes_of(document, &database.spec.placement);
    let mut taken: BTreeSet<String> =
        members.iter().map(|member| member.to_ascii_lowercase().replace(['-', '.'], "_")).collect();
    for (slot, plugin) in database.spec.users.values().flat_map(|user| &user.slots) {
        if !is_plain(slot) || !is_plain(plugin) {
            let error = wrong(format!("`{}` cannot be a slot with this plugin", slot.value), slot.span);
            errors.push(
                error.help("write both with small letters, digits and `_`: `slots: {search: pgoutput}`"),
            );
        } else if !taken.insert(slot.to_string()) {
            let error = wrong(format!("a member or another user has the slot `{}`", slot.value), slot.span);
            errors.push(error.help("choose another name"));
        }
    }
}

fn settings(database: &Placed, errors: &mut Vec<Diagnostic>) {
    let derived = super::configuration::derived_settings(database);
    for (key, value) in &database.spec.settings {
        let name = key.to_ascii_lowercase();
        let help = if let Some((_, help)) =
            FIXED_SETTINGS.iter().find(|(names, _)| names.contains(&name.as_str()))
        {
            help
        } else if name.starts_with("archive_") && database.has_archive() {
            "remove it: `archive` sets up the archive"
        } else if name == "wal_level" && derived.get(&name).is_some_and(|needed| needed != value) {
            "remove it: `slots` needs `logical`"
        } else if !name.chars().all(|sign| sign.is_ascii_alphanumeric() || sign == '_' || sign == '.') {
            "write the name as PostgreSQL does, with underscores: `work_mem`"
        } else if value.contains("${{") || value.contains(char::is_control) {
            "write the value on one line, and without a reference: all members have the same settings"
        } else {
            continue;
        };
        errors.push(wrong(format!("`{}` cannot be set here", key.value), key.span).help(help));
    }
}

/// Debian 12 has a Patroni that loses writes, and Ubuntu 24.04 has one that can read from a stale member of etcd.
pub(super) fn systems(topology: &Topology, cluster: &DatabaseCluster, span: Span) -> Option<Diagnostic> {
    let mut pools = topology[cluster.store].placement.iter().map(|node| topology.pool_of(*node));
    let pool = pools.find(|pool| DatabaseCluster::packaged_major(pool.os).is_none())?;
    Some(
        wrong(format!("`{}` cannot run on {}", cluster.name, pool.os.title()), span)
            .also(pool.span, "has this system")
            .why("it needs the system's packages of etcd and of Patroni 4.0.6 or later; earlier versions can lose confirmed writes")
            .help(format!("write {}", DatabaseCluster::choices())),
    )
}
