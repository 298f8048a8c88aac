//! The unit of a host process: a drop-in for the unit of a package, or a whole unit for a command.

use std::collections::BTreeSet;

use rancher_topology::document::OnChange;
use rancher_topology::product::member_scripts;
use rancher_topology::topology::{EnvironmentValue, InstanceId, NodeId, Process, Topology};
use serde::Serialize;

use crate::output::compose::Stack;
use crate::output::tmpfiles::Tmpfiles;
use crate::output::{Context, RenderError, Rendering, secrets};
use crate::quote::Format;
use crate::template::{Piece, Raw};

#[derive(Serialize)]
#[allow(clippy::struct_excessive_bools, reason = "each one is a condition in the template")]
pub(super) struct Unit<'t> {
    node: &'t str,
    name: &'t str,
    /// Empty for the unit of a package.
    command: Vec<Raw>,
    after: BTreeSet<String>,
    /// The units of containers that start after the process.
    before: BTreeSet<String>,
    user: Option<&'t str>,
    group: Option<&'t str>,
    environment: bool,
    pub(super) secrets: bool,
    joins: bool,
    reloads: bool,
    restart: &'static str,
    limits: Vec<Raw>,
    since_230: bool,
    /// Set for the plain form.
    plain: Option<PlainProcess>,
}

/// The steps that the installer would take for a process.
#[derive(Serialize)]
struct PlainProcess {
    packages: String,
    /// The path of the entries for its folders and files.
    tmpfiles: Option<String>,
    /// The variables whose values have a secret, each with its template.
    secret_variables: Vec<String>,
    /// The files in which the operator has to replace references to secrets.
    templates: Vec<String>,
    /// `true` if the prefix `+` runs a command as root. Source: systemd's NEWS, 231.
    has_root_prefix: bool,
}

pub(super) fn render(
    cx: &Context<'_>,
    node: NodeId,
    stacks: &[Stack],
    version: u16,
    out: &mut Rendering,
) -> Result<(), RenderError> {
    let topology = cx.topology;
    for (instance, process) in
        topology.processes_on(node).filter(|(one, _)| !topology[topology[*one].service].is_job())
    {
        let view = unit(cx, instance, process, stacks, version, out)?;
        let drop_in = if process.is_packaged { Process::DROP_IN } else { "" };
        let path = format!("nodes/{}/systemd/{}{drop_in}", view.node, process.unit);
        out.template(cx, &path, "systemd/process.service.j2", &view)?;
    }
    Ok(())
}

/// Returns the view of a unit, and renders the entries of `tmpfiles.d` that it applies.
pub(super) fn unit<'t>(
    cx: &Context<'t>,
    instance: InstanceId,
    process: &Process,
    stacks: &[Stack],
    version: u16,
    out: &mut Rendering,
) -> Result<Unit<'t>, RenderError> {
    let topology = cx.topology;
    let node = topology[instance].node;
    let service_of = |one: InstanceId| &topology[topology[one].service];
    let unit_of = |one: InstanceId| match service_of(one).process() {
        Some(_) if service_of(one).is_job() => None,
        Some(process) => Some(process.unit.clone()),
        None => stacks.iter().find(|stack| stack.instances.contains(&one)).map(Stack::unit),
    };
    let service = service_of(instance);
    let mut command = service.command.clone();
    // systemd before 239 needs an absolute path (systemd's NEWS).
    if command.first().is_some_and(|program| !program.starts_with('/')) {
        command.insert(0, "/usr/bin/env".to_owned());
    }
    let later = topology
        .containers_on(node)
        .filter(|one| service_of(*one).after.contains(&topology[instance].service));
    let mut account = service.user.iter().flat_map(|user| user.split(':'));
    let is_secret = |value: &EnvironmentValue| match value {
        EnvironmentValue::Literal(text) => secrets::has_secret(&topology.segments_on(node, text)),
        _ => matches!(value, EnvironmentValue::Secret(_)),
    };
    let words: Vec<_> = command.iter().map(|word| topology.segments_on(node, word)).collect();
    Ok(Unit {
        node: &topology[node].name,
        name: &service.name,
        command: words
            .iter()
            .map(|word| secrets::word(Format::Systemd, word, secrets::variable))
            .collect::<Result<_, _>>()?,
        after: service
            .after
            .iter()
            .filter_map(|first| unit_of(topology.instance_on(*first, node)?))
            .collect(),
        before: later.filter_map(unit_of).collect(),
        user: account.next(),
        group: account.next(),
        environment: service.environment.iter().any(|(_, value)| !is_secret(value)),
        joins: member_scripts(topology, topology[instance].service)
            .is_some_and(|scripts| !scripts.add.is_empty()),
        secrets: service.environment.iter().any(|(_, value)| is_secret(value))
            || words.iter().any(|word| secrets::has_secret(word)),
        reloads: *process.on_change == OnChange::Reload,
        restart: service.restart.in_systemd(),
        limits: (super::limits(service, version).iter())
            .chain(&super::capabilities(topology, service, node))
            .chain(&super::sandbox(topology, instance))
            .map(|line| Raw::quoted(Format::Systemd, &[Piece::Checked(line)]))
            .collect::<Result<_, _>>()?,
        since_230: version >= 230,
        plain: if cx.is_plain { Some(plain_process(topology, instance, process, out)?) } else { None },
    })
}

fn plain_process(
    topology: &Topology,
    instance: InstanceId,
    process: &Process,
    out: &mut Rendering,
) -> Result<PlainProcess, RenderError> {
    let (service, node) = (&topology[topology[instance].service], topology[instance].node);
    let tmpfiles = Tmpfiles::of(topology, &format!("process@{}", service.name), &[instance]);
    if let Some(entries) = &tmpfiles {
        entries.render(&topology[node].name, out)?;
    }

    let mut secret_variables = BTreeSet::new();
    for (name, value) in &service.environment {
        let segments = match value {
            EnvironmentValue::Literal(text) => topology.segments_on(node, text),
            _ => Vec::new(),
        };
        if let EnvironmentValue::Secret(secret) = value {
            secret_variables.insert(format!("{name}=${{{{ secret {secret} }}}}"));
        } else if secrets::has_secret(&segments) {
            secret_variables.insert(format!("{name}={}", secrets::template(&segments)));
        }
    }
    for secret in service
        .command
        .iter()
        .flat_map(|word| topology.segments_on(node, word))
        .filter_map(|part| part.secret)
    {
        secret_variables.insert(format!("{}={secret}", secrets::variable(&secret)));
    }
    Ok(PlainProcess {
        packages: process.packages.join(" "),
        tmpfiles: tmpfiles.map(|entries| entries.path()),
        secret_variables: Vec::from_iter(secret_variables),
        templates: service
            .files
            .iter()
            .filter(|file| file.has_secret())
            .map(|file| file.path.clone())
            .collect(),
        has_root_prefix: topology.pool_of(node).systemd >= 231,
    })
}
