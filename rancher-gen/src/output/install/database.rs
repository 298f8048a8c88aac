//! The programs of a database with `placement`, and their settings.

use std::collections::BTreeMap;
use std::sync::Arc;

use rancher_topology::scalar::FileMode;
use rancher_topology::topology::{
    Archive, ArchiveStorage, Backups, DatabaseCluster, InstanceId, NodeId, PatroniSettings, Process, Topology,
};
use serde::Serialize;
use serde_json::{Value, json};

use crate::output::{Context, RenderError};
use crate::quote::Format;
use crate::template::{Piece, Raw, Templates, built_in_file};

/// It belongs to etcd, which runs on every member's node.
const CERTIFICATE_SCRIPT: &str = "/etc/etcd/certificate.sh";

const UNITS: &str = "/etc/systemd/system";

/// The files of `templates/postgres/member`.
const MODULES: [&str; 22] = [
    "__main__",
    "archive",
    "conversion",
    "delay",
    "disk",
    "dumps",
    "fence",
    "lead",
    "locales",
    "monitor",
    "node",
    "password",
    "positions",
    "recovery",
    "report",
    "repository",
    "room",
    "slots",
    "spans",
    "standalone",
    "store",
    "upload",
];

/// A file of a part of a database. A change of it restarts nothing.
pub(super) struct DatabaseFile {
    pub(super) path: String,
    pub(super) text: Arc<str>,
    pub(super) mode: FileMode,
}

fn readable(path: impl Into<String>, text: impl Into<Arc<str>>) -> DatabaseFile {
    DatabaseFile { path: path.into(), text: text.into(), mode: FileMode::READABLE }
}

fn executable(path: impl Into<String>, text: impl Into<Arc<str>>) -> DatabaseFile {
    DatabaseFile { mode: FileMode::EXECUTABLE, ..readable(path, text) }
}

pub(super) fn files(
    cx: &Context<'_>,
    instance: InstanceId,
    process: &Process,
) -> Result<Vec<DatabaseFile>, RenderError> {
    let topology = cx.topology;
    let (service, node) = (topology[instance].service, topology[instance].node);
    let Some(cluster) = topology.database_cluster_of(service) else { return Ok(Vec::new()) };
    if service == cluster.setup {
        return Ok(vec![readable(DatabaseCluster::SETUP_SCRIPT, cx.shared("postgres/setup.py.j2")?)]);
    }
    let user = if service == cluster.store { "etcd" } else { "postgres" };
    let address = topology[node].address.to_string();
    let view = BTreeMap::from([("script", CERTIFICATE_SCRIPT), ("user", user), ("address", &address)]);
    let drop_in = cx.templates.render("postgres/certificate.service.j2", &view)?;
    let mut files = vec![readable(format!("{UNITS}/{}.d/certificate.conf", process.unit), drop_in)];
    if service == cluster.store {
        files.push(readable(CERTIFICATE_SCRIPT, cx.shared("postgres/certificate.sh.j2")?));
    } else {
        files.push(readable(
            format!("{UNITS}/{}.d/monitor.conf", process.unit),
            cx.shared("postgres/patroni.service.j2")?,
        ));
        files.push(readable(
            format!("{UNITS}/rancher-gen-database.service"),
            cx.shared("postgres/monitor.service.j2")?,
        ));
        files.extend(member_program(cx, cluster, node)?);
    }
    Ok(files)
}

#[derive(Serialize)]
struct PatroniView<'t> {
    node: &'t str,
    address: Raw,
    /// The addresses of the members of etcd.
    voters: Vec<Raw>,
    major: u32,
    port: u16,
    certificate: Raw,
    authority: Raw,
    member_program: Raw,
    replicator: Raw,
    /// The name of the job that applies later changes.
    setup: &'t str,
    settings: PatroniSettings,
    /// The names and values of PostgreSQL's first settings.
    parameters: Vec<(&'static str, &'t str)>,
}

/// Renders [`DatabaseCluster::PATRONI_CONFIG`], the only file of a database that has no text in the topology.
pub(super) fn patroni_configuration(
    cx: &Context<'_>,
    cluster: &DatabaseCluster,
    node: NodeId,
) -> Result<String, RenderError> {
    let node = &cx.topology[node];
    render_patroni(cx.topology, cx.templates, cluster, &node.name, Raw::number(node.address))
}

fn render_patroni(
    topology: &Topology,
    templates: &Templates,
    cluster: &DatabaseCluster,
    node: &str,
    address: Raw,
) -> Result<String, RenderError> {
    let [certificate, authority] = DatabaseCluster::certificate_files("postgres");
    let voters = topology[cluster.store].placement.iter();
    let view = PatroniView {
        node,
        address,
        voters: voters.map(|voter| Raw::number(topology[*voter].address)).collect(),
        major: cluster.major,
        port: DatabaseCluster::SERVER_PORT,
        certificate: Raw::quoted(Format::Yaml, &[Piece::Checked(&certificate)])?,
        authority: Raw::quoted(Format::Yaml, &[Piece::Checked(&authority)])?,
        member_program: Raw::word(DatabaseCluster::MEMBER_PROGRAM),
        replicator: Raw::word(DatabaseCluster::REPLICATOR),
        setup: &topology[cluster.setup].name,
        settings: cluster.patroni_settings(),
        parameters: cluster.settings_for_restore(),
    };
    Ok(templates.render("postgres/patroni.yml.j2", &view)?)
}

fn member_program(
    cx: &Context<'_>,
    cluster: &DatabaseCluster,
    node: NodeId,
) -> Result<Vec<DatabaseFile>, RenderError> {
    let folder = DatabaseCluster::MEMBER_PROGRAM;
    let mut files = vec![
        executable(format!("{folder}/run"), cx.shared("postgres/run.sh.j2")?),
        readable(format!("{folder}/settings.json"), format!("{:#}\n", settings(cx.topology, cluster, node))),
    ];
    for module in MODULES {
        let text = built_in_file(&format!("postgres/member/{module}.py"));
        files.push(readable(format!("{folder}/{module}.py"), text));
    }
    let view = BTreeMap::from([
        ("data", DatabaseCluster::data_folder(cluster.major)),
        ("programs", format!("/usr/lib/postgresql/{}/bin", cluster.major)),
    ]);
    let wrapper: Arc<str> = cx.templates.render("postgres/program.sh.j2", &view)?.into();
    for program in ["pg_ctl", "pg_rewind", "postgres"] {
        files.push(executable(format!("{folder}/bin/{program}"), Arc::clone(&wrapper)));
    }
    Ok(files)
}

fn settings(topology: &Topology, cluster: &DatabaseCluster, node: NodeId) -> Value {
    let members = topology[cluster.server].placement.iter().map(|member| &topology[*member]);
    let voters = topology[cluster.store].placement.iter().map(|voter| topology[*voter].address);
    let owners = cluster.users.iter().map(|user| (user.database.as_str(), user.name.as_str()));
    let [certificate, authority] = DatabaseCluster::certificate_files("postgres");
    json!({
        "service": cluster.name.as_str(),
        "name": topology[node].name.as_str(),
        "address": topology[node].address,
        "members": members.map(|member| (member.name.as_str(), member.address)).collect::<BTreeMap<_, _>>(),
        "voters": voters.collect::<Vec<_>>(),
        "major": cluster.major,
        "port": DatabaseCluster::SERVER_PORT,
        "data": DatabaseCluster::data_folder(cluster.major),
        "certificate": certificate,
        "authority": authority,
        "locale": *cluster.locale,
        "databases": owners.collect::<BTreeMap<_, _>>(),
        "archive": archive(topology, cluster),
    })
}

fn archive(topology: &Topology, cluster: &DatabaseCluster) -> Option<Value> {
    let backup = topology.backup_of(cluster.server)?;
    let archive = backup.archive.as_ref()?;
    let secrets = Backups::SECRETS.map(|secret| (Archive::file_of_secret(secret), backup.secret(secret)));
    let mut settings = json!({
        "host": archive.host,
        "port": archive.port,
        "path": archive.path,
        "keep-days": topology.backups.as_ref()?.keep.count(),
        "secrets": BTreeMap::from(secrets),
    });
    match &archive.storage {
        ArchiveStorage::Sftp { user, .. } => settings["user"] = json!(user),
        ArchiveStorage::Bucket { name, region, .. } => {
            settings["bucket"] = json!(name);
            settings["region"] = json!(region);
        }
        _ => {}
    }
    Some(settings)
}
