//! `backup.sh`, and the folder `backups/SERVICE` with its settings.
//!
//! The scripts in `templates/backup/` decide on the node, because timers run them.

use rancher_topology::Topology;
use rancher_topology::document::{FolderCopy, ProductBackup};
use rancher_topology::topology::{Backup, BackupMethod, NodeId, Service};
use serde::Serialize;

use crate::output::{Context, RenderError, Rendering, compose};
use crate::tree::Mode;

#[derive(Serialize)]
struct Conf<'t> {
    service: &'t str,
    repository: &'t str,
    region: Option<&'t str>,
    secret_suffix: Option<String>,
    keep_days: u16,
    overdue: u64,
    method: &'static str,
    folders: &'t [String],
    excluded: &'t [String],
    unit: Option<&'t str>,
    user: String,
    format: Option<String>,
    locale: Option<&'t str>,
    has_archive: bool,
    container: String,
    image: Option<String>,
    grace: u64,
    compose: &'static str,
    other_mounts: Vec<String>,
    /// The containers, units and timers that stop for a copy, apart from the service.
    other_writers: Vec<String>,
    scripts: Vec<(&'static str, &'t str)>,
}

pub(super) fn render(cx: &Context<'_>, node: NodeId, out: &mut Rendering) -> Result<(), RenderError> {
    let topology = cx.topology;
    let Some(backups) = &topology.backups else { return Ok(()) };
    let here =
        || backups.services.iter().filter_map(|own| Some((own, topology.instance_on(own.service, node)?)));
    if here().next().is_some() {
        let path = format!("nodes/{}/backup.sh", topology[node].name);
        out.file(&path, cx.shared("backup/backup.sh.j2")?, Mode::Executable)?;
    }
    for (backup, instance) in here() {
        let service = &topology[backup.service];
        let folder = format!("nodes/{}/backups/{}", topology[node].name, service.name);
        let mut other_mounts = Vec::new();
        let (method, scripts) = match &backup.method {
            BackupMethod::Dump(own) => {
                other_mounts = compose::scratch::render(cx, instance, backup, &folder, out)?;
                ("dump", scripts(own))
            }
            BackupMethod::InPlace(own) => {
                let only_in_place = vec![
                    ("discard", own.discard.as_str()),
                    ("earlier-data", &own.earlier_data),
                    ("start-scratch", &own.start_scratch),
                    ("stop-scratch", &own.stop_scratch),
                ];
                ("in-place", [scripts(own), only_in_place].concat())
            }
            BackupMethod::Copy(FolderCopy::Running) => ("running", Vec::new()),
            _ => ("stopped", Vec::new()),
        };
        let cluster = topology.database_cluster_of(backup.service);
        let conf = Conf {
            service: &service.name,
            repository: &backup.repository,
            region: backups.region.as_deref(),
            secret_suffix: backup.secret_suffix.as_ref().map(|suffix| format!("_{suffix}")),
            keep_days: backups.keep.count(),
            overdue: overdue(backup, service),
            method,
            folders: &backup.folders,
            excluded: &backup.exclude,
            unit: service.process().map(|own| own.unit.as_str()),
            user: user(service),
            format: cluster.map(|cluster| format!("postgres-{}", cluster.major)),
            locale: cluster.map(|cluster| cluster.locale.as_str()),
            has_archive: backup.archive.is_some(),
            container: topology.container_name(instance).to_string(),
            image: service.image().map(str::to_owned),
            grace: compose::grace_seconds(service),
            compose: compose::Dialect::of(&topology.pool_of(node).engine).program(),
            other_mounts,
            other_writers: other_writers(topology, backup, node),
            scripts,
        };
        out.template(cx, &format!("{folder}/backup.conf"), "backup/backup.conf.j2", &conf)?;
    }
    Ok(())
}

fn other_writers(topology: &Topology, backup: &Backup, node: NodeId) -> Vec<String> {
    let mut names = Vec::new();
    if backup.method != BackupMethod::Copy(FolderCopy::Stopped) {
        return names;
    }
    let sharers = topology.data_sharers(backup.service, node, &backup.folders);
    for &instance in topology.instances_on(node) {
        let id = topology[instance].service;
        if !sharers.iter().any(|user| user.service == id && user.writes) {
            continue;
        }
        let name = topology.container_name(instance);
        names.push(match topology[id].process() {
            _ if topology[id].is_job() => format!("rancher-gen-job@{name}.timer"),
            Some(process) => process.unit.clone(),
            None => name.to_string(),
        });
    }
    names
}

/// Allows six hours for a run. A standby asks while the active member dumps, so it knows only the backup before that.
fn overdue(backup: &Backup, service: &Service) -> u64 {
    let runs = if service.placement.len() > 1 { 2 } else { 1 };
    (runs * u64::from(backup.schedule.longest_gap()) + 6 * 60) * 60
}

fn user(service: &Service) -> String {
    let of_product = || Some(service.product.as_ref()?.facts.user.as_ref()?.to_string());
    let owner = service.user.clone().or_else(of_product);
    owner.as_deref().and_then(|own| own.split(':').next()).unwrap_or("root").to_owned()
}

fn scripts(own: &ProductBackup) -> Vec<(&'static str, &str)> {
    vec![
        ("setup", &own.setup),
        ("ready", &own.ready),
        ("identity", &own.identity),
        ("active", &own.active),
        ("dump", &own.dump),
        ("facts", &own.facts),
        ("restore", &own.restore),
        ("accounts", &own.accounts),
        ("logins", &own.logins),
        ("import", &own.import),
        ("client", &own.client),
        ("undo", &own.undo),
    ]
}
