//! Compose files. A node has one file per starter, that is, per person or service that starts containers on it.
//!
//! `compose.yaml` has the containers that the operator starts. `compose.STARTER.yaml` has the containers that a service
//! of the cluster starts. The format depends on the node's Docker version. Nothing here is specific to a product.

mod assets;
mod definitions;
mod dialect;
mod files;
mod health;
mod mounted;
mod network;
mod options;
mod plain;
mod prepare;
mod recreated;
pub(super) mod scratch;
mod stand_in;
mod start;
mod twin;
mod view;
mod words;

use std::collections::BTreeSet;

use itertools::Itertools as _;
use rancher_topology::document::Restart;
use rancher_topology::scalar::Name;
use rancher_topology::topology::{
    InstanceId, NodeId, Service, ServiceId, ServiceNetwork, StartedBy, Topology,
};

use definitions::Definitions;
pub(crate) use dialect::Dialect;
pub(super) use files::place as file_place;
pub(crate) use files::{path as file_path, volumes as file_volumes};
pub(super) use health::has_plain_check;
pub(crate) use health::{period, probes};
pub(super) use network::{
    UNIT as NETWORK_UNIT, aliases, bridges, creation as bridge_creation, words as network_words,
};
pub(super) use options::grace_seconds;
pub(crate) use options::{Additions, lines as option_lines};
pub(super) use plain::SetupCommand;
pub(super) use recreated::on_nodes;
pub(crate) use recreated::{Recreated, outdated, recreated};
pub(crate) use start::Order;
pub(crate) use start::later;
pub(super) use start::needs;
use twin::Twin;
pub(crate) use view::{Logging, policy_for_docker};

use super::{Context, Output, RenderError, Rendering};
use crate::tree::Mode;

/// The `compose` output.
#[derive(Debug)]
pub(crate) struct Compose;

/// The containers of one compose file on one node.
#[derive(Debug, Clone)]
pub(crate) struct Stack {
    /// The name used in units and compose projects: `person`, or the starter's name.
    pub name: String,
    /// The file in the node's folder.
    pub file: String,
    /// The person or service that normally starts these containers.
    pub started_by: StartedBy,
    /// `false` if only the starter can start the containers. The file is then for reference only.
    pub startable: bool,
    /// The containers, in the order of the topology file.
    pub instances: Vec<InstanceId>,
    /// The containers that share their network namespace with others in this stack.
    pub owners: Vec<InstanceId>,
    twin: Option<Twin>,
    plain: Option<plain::PlainForm>,
}

impl Stack {
    /// Returns the stack of a job. No starter has its name, because names contain no `@`.
    pub(super) fn of_job(topology: &Topology, instance: InstanceId) -> Self {
        Self::of_one(format!("job@{}", topology[topology[instance].service].name), instance)
    }

    fn of_one(name: String, instance: InstanceId) -> Self {
        Self {
            file: format!("compose.{name}.yaml"),
            name,
            started_by: StartedBy::Person,
            startable: true,
            instances: vec![instance],
            owners: Vec::new(),
            twin: None,
            plain: None,
        }
    }

    pub(super) fn is_job(&self, topology: &Topology) -> bool {
        // A job is alone in its stack.
        self.services(topology).next().is_some_and(Service::is_job)
    }

    /// Returns the start of each command that starts or watches the containers. It is empty unless one can be held,
    /// or can have to wait for its data.
    pub(super) fn guard(&self, topology: &Topology) -> &'static str {
        if self.is_plain() {
            return "";
        }
        if super::held::can_be_held(topology, &self.instances) {
            return super::jobs::GUARD;
        }
        let Some(first) = self.instances.first() else { return "" };
        let guarded = super::guard::guarded_data(topology, topology[*first].node);
        if guarded.iter().any(|data| self.instances.binary_search(&data.instance).is_ok()) {
            super::jobs::GUARD
        } else {
            ""
        }
    }

    /// Returns the compose project name. It is unique per file, so `--remove-orphans` spares the containers of other
    /// files.
    #[must_use]
    pub(crate) fn project(&self) -> String {
        match &self.plain {
            Some(form) => form.project.clone(),
            None => project_name(&format!("rancher-gen-{}", self.name)),
        }
    }

    /// Returns the name of the stack's systemd unit.
    #[must_use]
    pub(crate) fn unit(&self) -> String {
        match &self.plain {
            Some(form) => form.unit.clone(),
            None => format!("rancher-gen-{}.service", self.name),
        }
    }

    /// Returns the path of the compose file on the node.
    #[must_use]
    pub(crate) fn path(&self) -> String {
        format!("/etc/rancher-gen/{}", self.file)
    }

    /// Returns the start order, if any container waits for another one's health check. In the plain form, Compose waits.
    #[must_use]
    pub(crate) fn order(&self, topology: &Topology) -> Option<Order> {
        (!self.is_plain() && start::waits(topology, self)).then(|| Order::of(topology, self))
    }

    /// Returns whether systemd watches the [`owners`](Self::owners), and restarts the whole stack when one exits.
    ///
    /// If Docker restarted an owner, the other containers would stay in its old, dead network namespace. Containers
    /// that no unit starts are still restarted by Docker.
    #[must_use]
    pub(crate) fn supervised(&self) -> bool {
        self.startable && !self.owners.is_empty()
    }

    /// Returns the secrets that the containers use, without duplicates.
    #[must_use]
    pub(crate) fn secrets(&self, topology: &Topology) -> Vec<Name> {
        if !self.is_plain() {
            return secrets_of(topology, &self.instances);
        }
        // Only the installer logs in to a registry.
        self.services(topology).flat_map(Service::secrets_of_server).cloned().sorted().dedup().collect()
    }

    /// Returns whether any container uses a secret.
    pub(crate) fn takes_secrets(&self, topology: &Topology) -> bool {
        !self.secrets(topology).is_empty()
    }

    /// Returns Docker's restart policy for a container.
    #[must_use]
    pub(crate) fn restart(&self, topology: &Topology, instance: InstanceId) -> Restart {
        let owner = self.supervised() && self.owners.contains(&instance);
        if owner { Restart::No } else { *topology[topology[instance].service].restart }
    }
}

fn project_name(text: &str) -> String {
    text.to_ascii_lowercase().replace('.', "-").replace('@', "_")
}

/// Returns the containers that share their network namespace with others in `instances`.
fn owners(topology: &Topology, instances: &[InstanceId]) -> Vec<InstanceId> {
    let shared: BTreeSet<ServiceId> = instances
        .iter()
        .filter_map(|instance| match topology[topology[*instance].service].network {
            ServiceNetwork::Of(owner) => Some(owner),
            _ => None,
        })
        .collect();
    instances.iter().copied().filter(|instance| shared.contains(&topology[*instance].service)).collect()
}

/// Returns the stacks of a node: `person` first, then the starters in the order of the topology file. Jobs are in
/// none of them.
pub(crate) fn stacks(topology: &Topology, node: NodeId) -> Vec<Stack> {
    let containers = || topology.containers_on(node).filter(|i| !topology[topology[*i].service].is_job());
    let mut starters: Vec<StartedBy> =
        containers().map(|i| topology[topology[i].service].started_by).collect();
    starters.sort_unstable();
    starters.dedup();
    let of = |started_by: StartedBy| {
        let own = containers();
        let instances: Vec<InstanceId> =
            own.filter(|i| topology[topology[*i].service].started_by == started_by).collect();
        let owners = owners(topology, &instances);
        match started_by {
            StartedBy::Person => Stack {
                name: "person".into(),
                file: "compose.yaml".into(),
                started_by,
                startable: true,
                instances,
                owners,
                twin: None,
                plain: None,
            },
            StartedBy::Starter(id) => Stack {
                name: topology[id].name.to_string(),
                file: format!("compose.{}.yaml", topology[id].name),
                started_by,
                startable: is_startable(topology, started_by),
                instances,
                owners,
                twin: None,
                plain: None,
            },
        }
    };
    starters.into_iter().map(of).collect()
}

/// Returns the stacks of a node, and one more for each job in a container.
pub(super) fn stacks_with_jobs(topology: &Topology, node: NodeId) -> Vec<Stack> {
    let jobs = topology.containers_on(node).filter(|i| topology[topology[*i].service].is_job());
    stacks(topology, node).into_iter().chain(jobs.map(|job| Stack::of_job(topology, job))).collect()
}

/// Like [`stacks_with_jobs`], in the form that is being rendered.
pub(super) fn rendered_stacks(cx: &Context<'_>, node: NodeId) -> Vec<Stack> {
    let mut stacks = stacks_with_jobs(cx.topology, node);
    if cx.is_plain {
        plain::convert(cx.topology, node, &mut stacks);
    }
    stacks
}

/// Returns each container of a node that has a `container-name`, with its service.
pub(super) fn renamed_containers(topology: &Topology, node: NodeId) -> Vec<(String, String)> {
    let mut renamed = Vec::new();
    for instance in topology.containers_on(node) {
        let service = &topology[topology[instance].service];
        if service.options.container_name.is_some() {
            renamed.push((topology.container_name(instance).to_string(), service.name.to_string()));
        }
    }
    renamed
}

/// Returns whether a compose file can start the containers of `started_by`.
pub(super) fn is_startable(topology: &Topology, started_by: StartedBy) -> bool {
    match started_by {
        StartedBy::Person => true,
        StartedBy::Starter(id) => topology[id].replaceable,
    }
}

/// Returns the secrets that a node needs, sorted and without duplicates.
#[must_use]
pub(crate) fn secrets(topology: &Topology, node: NodeId) -> Vec<Name> {
    let instances = topology.instances_on(node);
    let mut names = secrets_of(topology, instances);
    names.extend(instances.iter().filter_map(|one| topology.certificate_secret(*one)));
    names.extend(topology.alert_secrets(node).cloned());
    names.sort_unstable();
    names.dedup();
    names
}

pub(crate) fn secrets_of(topology: &Topology, instances: &[InstanceId]) -> Vec<Name> {
    let services = instances.iter().map(|instance| &topology[topology[*instance].service]);
    let mut names: Vec<_> = services.flat_map(Service::secrets).cloned().collect();
    names.sort_unstable();
    names.dedup();
    names
}

/// Returns whether a service uses the network namespace of the host or of another container.
///
/// Such a container can neither publish nor expose ports. Source: Docker's `runconfig/errors.go`.
fn shares_a_namespace(service: &Service) -> bool {
    matches!(service.network, ServiceNetwork::Of(_) | ServiceNetwork::Host)
}

impl Output for Compose {
    fn name(&self) -> &'static str {
        "compose"
    }

    fn node(&self, cx: &Context<'_>, node: NodeId, out: &mut Rendering) -> Result<(), RenderError> {
        let topology = cx.topology;
        let folder = format!("nodes/{}", topology[node].name);
        let dialect = Dialect::of(&topology.pool_of(node).engine);
        let stacks = rendered_stacks(cx, node);
        let mut definitions = Definitions::new(&topology.name);
        for stack in &stacks {
            let text =
                cx.templates.render("compose/compose.yaml.j2", &view::stack(cx, node, stack, dialect)?)?;
            if !cx.is_plain {
                definitions.add(&stack.file, &text);
            }
            out.file(&format!("{folder}/{}", stack.file), text, Mode::Plain)?;
            prepare::render(cx, &format!("{folder}/prepare.{}.sh", stack.name), stack, out)?;
            if let Some(order) = stack.order(topology) {
                let view = start::script(topology, node, stack, order)?;
                out.template(cx, &format!("{folder}/start.{}.sh", stack.name), "compose/start.sh.j2", &view)?;
            }
            if let Some(entries) = stack.tmpfiles(topology) {
                entries.render(&topology[node].name, out)?;
            }
        }
        files::render(cx, node, out)?;
        note_omitted_ports(topology, node, out);

        let names = if cx.is_plain {
            super::install::render_sysctls(
                topology,
                node,
                &format!("sysctl.d/59-{}.conf", topology.name),
                out,
            )?;
            stacks.iter().flat_map(|stack| stack.secrets(topology)).sorted().dedup().collect()
        } else {
            if !stacks.is_empty() {
                out.file(&format!("{folder}/{}", definitions::FILE), definitions.into_text(), Mode::Plain)?;
                let script = cx.shared("compose/containers.sh.j2")?;
                out.file(&format!("{folder}/installer/containers.sh"), script, Mode::Executable)?;
            }
            render_for_installer(cx, node, dialect, out)?;
            secrets(topology, node)
        };
        if !names.is_empty() {
            let path = format!("{folder}/secrets.env.example");
            out.template(cx, &path, "compose/secrets.env.example.j2", &view::secrets(cx, &names))?;
        }
        Ok(())
    }
}

fn render_for_installer(
    cx: &Context<'_>,
    node: NodeId,
    dialect: Dialect,
    out: &mut Rendering,
) -> Result<(), RenderError> {
    let topology = cx.topology;
    let folder = format!("nodes/{}", topology[node].name);
    stand_in::render(cx, node, dialect, out)?;
    assets::render(cx, node, out)?;
    mounted::render(topology, node, out)?;
    if let Some(view) = network::unit(topology, node)? {
        let path = format!("{folder}/systemd/{}", network::UNIT);
        out.template(cx, &path, "systemd/network.service.j2", &view)?;
    }
    if let Some(view) = health::script(cx, node)? {
        out.template(cx, &format!("{folder}/installer/health.sh"), "compose/health.sh.j2", &view)?;
    }
    for note in health::notes(topology, node) {
        out.note(note);
    }
    Ok(())
}

fn note_omitted_ports(topology: &Topology, node: NodeId, out: &mut Rendering) {
    for instance in topology.instances_on(node) {
        let service = &topology[topology[*instance].service];
        if shares_a_namespace(service) && !service.expose.is_empty() {
            out.note(format!(
                "the compose files omit `expose` of {}: Docker rejects it in a shared network namespace",
                service.name
            ));
        }
    }
}
