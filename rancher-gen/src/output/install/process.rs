//! The folder `processes/NAME` of a host process: its `files`, its `environment`, the templates of its `variables` with
//! secrets, and the `settings` for `install.sh`.
//!
//! A line of `settings` is a key, a tab and a value. Two digests there decide what an update does:
//!
//! - `definition` covers the texts as written. If it changes, the process restarts.
//! - `contents` covers the texts with their references expanded. If only it changes, the process reloads or runs on.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::net::Ipv4Addr;
use std::sync::Arc;

use rancher_topology::document::{OnChange, Quorum};
use rancher_topology::product::{KnownFaults, stored_data, without_replica};
use rancher_topology::scalar::{FileMode, FileOwner, Name, Os};
use rancher_topology::topology::{
    DatabaseCluster, EnvironmentValue, Haproxy, InstanceId, NodeId, Process, ServiceId, ServiceKind, Topology,
};

use crate::output::{Context, RenderError, Rendering, compose, haproxy, secrets, systemd};
use crate::quote::systemd_variable;
use crate::tree::{Mode, Tree, digest};

/// A file of a process on one node.
struct File {
    path: String,
    text: Arc<str>,
    /// The text before its references are expanded. `None` if the process does not read the file.
    written: Option<Arc<str>>,
    mode: FileMode,
    owner: FileOwner,
}

/// Returns all files of a process. The rendered files of a derived service belong here too.
fn files(
    cx: &Context<'_>,
    instance: InstanceId,
    process: &Process,
    out: &mut Rendering,
) -> Result<Vec<File>, RenderError> {
    let own = cx.topology[instance];
    let mut all = Vec::new();
    for file in &cx.topology[own.service].files {
        let texts = secrets::file_on(cx.topology, own.node, file).zip(file.text.clone());
        let (text, written) = if let Some(texts) = texts {
            texts
        } else {
            let text: Arc<str> = match cx.topology.database_cluster_of(own.service) {
                Some(cluster) => super::database::patroni_configuration(cx, cluster, own.node)?.into(),
                None => haproxy::contents(cx, own.node, file, out)?.into(),
            };
            (Arc::clone(&text), text)
        };
        all.push(File {
            path: file.path.clone(),
            text,
            written: Some(written),
            mode: *file.mode,
            owner: file.owner.value.clone(),
        });
    }
    for super::kubernetes::File { path, text, written } in
        super::kubernetes::render(cx, instance, process, out)?
    {
        all.push(File { path, written, text, mode: FileMode::READABLE, owner: FileOwner::default() });
    }
    for super::database::DatabaseFile { path, text, mode } in super::database::files(cx, instance, process)? {
        all.push(File { path, text, written: None, mode, owner: FileOwner::default() });
    }
    Ok(all)
}

/// Returns the node's address if the settings of a process have addresses of the mesh. Unlike a new member, a new mesh has to
/// restart it, because all its old addresses end. A reload is enough for `haproxy`.
fn address_in_mesh(topology: &Topology, instance: InstanceId, contents: &BTreeSet<String>) -> Option<String> {
    let mesh = topology.wireguard.as_ref()?;
    if topology[topology[instance].service].kind == ServiceKind::Balancer {
        return None;
    }
    let is_separator = |character: char| !character.is_ascii_digit() && character != '.';
    let mut words = contents.iter().flat_map(|text| text.split(is_separator));
    let has_address =
        words.any(|word| word.parse::<Ipv4Addr>().is_ok_and(|address| mesh.cidr.contains(&address)));
    if has_address { Some(topology[topology[instance].node].address.to_string()) } else { None }
}

fn folder(topology: &Topology, instance: InstanceId) -> String {
    let own = topology[instance];
    format!("nodes/{}/processes/{}", topology[own.node].name, topology[own.service].name)
}

/// Returns the place in the rendered tree of the file that a process has at `path`.
pub(crate) fn file_path(topology: &Topology, instance: InstanceId, path: &str) -> String {
    format!("{}/files{path}", folder(topology, instance))
}

pub(super) fn render(
    cx: &Context<'_>,
    instance: InstanceId,
    process: &Process,
    out: &mut Rendering,
) -> Result<(), RenderError> {
    let topology = cx.topology;
    let (id, node) = (topology[instance].service, topology[instance].node);
    let (service, folder) = (&topology[id], folder(topology, instance));
    let reloads = *process.on_change == OnChange::Reload;
    let mut settings =
        String::from("# The settings of this process for install.sh. Rendered by rancher-gen.\n");
    let mut set = |key: &str, value: &str| {
        let _ = writeln!(settings, "{key}\t{value}");
    };
    set_facts(topology, instance, process, &mut set);
    // These are sets, so that another order of variables or files restarts nothing.
    let user = service.user.as_deref().unwrap_or_default();
    let mut definition = BTreeSet::from([format!("{} {user} {}", process.unit, service.command.join("\0"))]);
    definition.extend(systemd::limits(service, topology.pool_of(node).systemd));
    definition.extend(systemd::capabilities(topology, service, node));
    // A process that its sandbox breaks has to fail in the deployment. A proxy fits its own, and a restart would cut its clients.
    if service.kind != ServiceKind::Balancer {
        definition.extend(systemd::sandbox(topology, instance));
    }
    let mut contents = BTreeSet::from([topology.command_of(instance).join("\0")]);
    let mut environment = String::new();
    let mut variables: Vec<_> = service.environment.iter().collect();
    variables.sort_by_key(|(name, _)| name.as_str());
    let in_command = service.command.iter().flat_map(|word| topology.segments_on(node, word));
    let mut templates: BTreeMap<String, String> = in_command
        .filter_map(|part| part.secret)
        .map(|secret| (secrets::variable(&secret), secret.to_string()))
        .collect();
    for (name, value) in variables {
        let text = topology.environment_on(node, value).unwrap_or_default();
        let written = match value {
            EnvironmentValue::Secret(secret) => {
                set("secret", &format!("{name}\t{secret}"));
                definition.insert(format!("{name} is {secret}"));
                continue;
            }
            EnvironmentValue::Literal(written) => written,
            _ => &text,
        };
        definition.insert(format!("{name}={written}"));
        let segments = topology.segments_on(node, written);
        if secrets::has_secret(&segments) {
            templates.insert(name.to_string(), secrets::template(&segments));
        } else {
            let _ = writeln!(environment, "{name}={}", systemd_variable(&text)?);
        }
    }
    for (name, template) in templates.into_iter().filter(|_| !cx.is_plain) {
        set("variable", &name);
        contents.insert(format!("{name}={template}"));
        out.file(&format!("{folder}/variables/{name}"), template, Mode::Plain)?;
    }
    for file in service.files.iter().filter(|file| file.has_secret()) {
        set("template", &file.path);
    }
    // A new value restarts the process. The list leaves out the secrets of a health command.
    let texts = service.environment.iter().filter_map(|(_, value)| match value {
        EnvironmentValue::Literal(text) => Some(text.as_str()),
        _ => None,
    });
    let segments = texts
        .chain(service.command.iter().map(String::as_str))
        .flat_map(|text| topology.segments_on(node, text));
    for name in segments.filter_map(|part| Some(part.secret?.name)).collect::<BTreeSet<Name>>() {
        set("starts-with", &name);
    }
    for name in service.secrets_in_files().collect::<BTreeSet<_>>() {
        set(if reloads { "reloads-with" } else { "starts-with" }, name);
    }
    if !environment.is_empty() {
        out.file(&format!("{folder}/environment"), environment.as_str(), Mode::Plain)?;
        contents.insert(environment);
    }
    for File { path, text, written, mode, owner } in files(cx, instance, process, out)? {
        set("file", &format!("{mode}\t{owner}\t{path}"));
        contents.insert(format!("{path}\0{text}"));
        if let Some(written) = written.filter(|_| !reloads) {
            definition.insert(format!("{path}\0{written}"));
        }
        let mode = if mode.is_executable() { Mode::Executable } else { Mode::Plain };
        out.file(&file_path(topology, instance, &path), text, mode)?;
    }
    if cx.is_plain {
        return Ok(());
    }
    // Patroni reads its name only at its start.
    if topology.database_cluster_of(id).is_some_and(|cluster| cluster.server == id) {
        definition.insert(topology[node].name.to_string());
    }
    definition.extend(address_in_mesh(topology, instance, &contents));
    for (name, text) in super::members::scripts(topology, id) {
        out.file(&format!("{folder}/members/{name}"), text, Mode::Plain)?;
    }
    set_order(topology, instance, &mut set);
    if reloads {
        set("reloads", "yes");
    }
    for (key, parts) in [("definition", definition), ("contents", contents)] {
        let parts: String = parts.iter().map(|part| digest(part.as_bytes())).collect();
        set(key, &digest(parts.as_bytes()));
    }
    out.file(&format!("{folder}/settings"), settings, Mode::Plain)
}

fn set_order(topology: &Topology, instance: InstanceId, set: &mut impl FnMut(&str, &str)) {
    let earlier = earlier(topology, instance);
    set("starts", if earlier.iter().any(|first| topology[*first].is_container()) { "late" } else { "early" });
    if earlier.into_iter().any(|first| needs_quorum(topology, first)) {
        set("quorum", "yes");
    }
}

/// Sets the keys that describe a process to the checks of `install.sh`.
fn set_facts(topology: &Topology, instance: InstanceId, process: &Process, set: &mut impl FnMut(&str, &str)) {
    let (id, node) = (topology[instance].service, topology[instance].node);
    let service = &topology[id];
    set("unit", &process.unit);
    for package in &process.packages {
        set("package", package);
        // The unit of Patroni 4.1.0 waits for a signal that needs this module. Source: patroni/patroni#3480.
        if package == "patroni" && topology.pool_of(node).os == Os::Ubuntu2604 {
            set("package", "python3-systemd");
        }
    }
    match topology.database_cluster_of(id) {
        Some(cluster) if cluster.server == id => {
            set("database", &DatabaseCluster::data_folder(cluster.major));
        }
        Some(cluster) if cluster.store == id => set("votes-for", &cluster.name),
        _ => {}
    }
    if let Some(faults) = KnownFaults::of(topology, id) {
        set("version-of", &format!("{}\t{}", faults.program(), faults.package().unwrap_or("-")));
    }
    if let Some(consequence) = without_replica(topology, id) {
        set("without-replica", consequence);
    }
    for data in stored_data(topology, id) {
        set("data", data);
    }
    if let Some(user) = &service.user {
        set("user", user);
    }
    if service.files.iter().any(|file| file.path == Haproxy::CONFIG) {
        for site in haproxy::sites_in_maintenance(topology, node) {
            set("maintenance", &site);
        }
    }
}

/// Returns the service of an instance, and all that start before it on its node.
fn earlier(topology: &Topology, instance: InstanceId) -> BTreeSet<ServiceId> {
    let (mut seen, mut next) = (BTreeSet::new(), vec![topology[instance].service]);
    while let Some(service) = next.pop() {
        if topology.instance_on(service, topology[instance].node).is_some() && seen.insert(service) {
            next.extend(&topology[service].after);
        }
    }
    seen
}

/// Returns whether a service, or one that it needs, works only with a majority of several members.
fn needs_quorum(topology: &Topology, service: ServiceId) -> bool {
    let votes =
        |id: &ServiceId| *topology[*id].quorum == Quorum::Majority && topology[*id].placement.len() > 1;
    topology.service_ids().filter(votes).any(|id| id == service || compose::needs(topology, service, id))
}

/// Returns the names of a node's processes, each behind those that start before it.
pub(super) fn in_order(topology: &Topology, node: NodeId) -> Vec<&str> {
    let mut all: Vec<InstanceId> = topology.processes_on(node).map(|(one, _)| one).collect();
    all.sort_by_cached_key(|one| earlier(topology, *one).len());
    all.into_iter().map(|one| topology[topology[one].service].name.as_str()).collect()
}

/// Returns the host processes that `install.sh` restarts. `old` returns the previous contents of a file.
#[must_use]
pub(crate) fn restarted(
    topology: &Topology,
    tree: &Tree,
    old: impl Fn(&str) -> Option<String>,
) -> Vec<compose::Recreated> {
    let definition =
        |text: &str| text.lines().find(|line| line.starts_with("definition\t")).map(str::to_owned);
    compose::on_nodes(topology, |node| {
        let servers =
            topology.processes_on(node).filter(|(one, _)| !topology[topology[*one].service].is_job());
        let changed = servers.filter(|(one, _)| {
            let path = format!("{}/settings", folder(topology, *one));
            tree.get(&path)
                .zip(old(&path))
                .is_some_and(|(new, old)| definition(&new.contents) != definition(&old))
        });
        changed.map(|(one, _)| topology.container_name(one).to_string()).collect()
    })
}
