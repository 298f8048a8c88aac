//! systemd units: the firewall (ordered before Docker), and one unit per startable compose file. The installer adds one target
//! per mode, and the units that watch and repair a node.
//!
//! A starter is a service that starts other containers. A node is in exactly one of two modes:
//!
//! - *Managed*: systemd starts `compose.yaml`, and the starters in it start the remaining containers.
//! - *Static*: the starters do not run, and systemd starts their containers from compose files.
//!
//! Every container has exactly one supervisor. It is Docker, except that a unit supervises the owner of a shared
//! network namespace.
//!
//! The two targets exclude each other for that reason. Static mode does not start the containers of a starter with
//! `replaceable: false`; the rendered folder `rancher/STARTER/` has the instructions for those.

mod directives;
mod job;
mod limits;
mod process;
mod sandbox;

pub(super) use limits::{capabilities, limits};
pub(super) use sandbox::sandbox;

use rancher_topology::topology::{NodeId, StartedBy, Topology};
use serde::Serialize;

use super::compose::{self, Dialect, SetupCommand, Stack};
use super::{Context, Output, RenderError, Rendering};
use crate::quote::{Format, Unquotable, systemd_path};
use crate::template::{Piece, Raw};

/// The `systemd` output.
#[derive(Debug)]
pub(crate) struct Systemd;

/// Returns the modes that a node supports: `managed`, plus `static` if a compose file can replace a starter.
#[must_use]
pub(crate) fn modes(topology: &Topology, node: NodeId) -> &'static [&'static str] {
    let replaceable = compose::stacks(topology, node)
        .iter()
        .any(|stack| stack.startable && stack.started_by != StartedBy::Person);
    if replaceable { &["managed", "static"] } else { &["managed"] }
}

#[derive(Serialize)]
#[allow(clippy::struct_excessive_bools, reason = "each one is a condition in the template")]
struct Unit {
    node: String,
    name: String,
    targets: Vec<Raw>,
    conflicts: Vec<Raw>,
    secrets: bool,
    rancher: bool,
    /// The start of the commands that start or watch containers.
    guard: Raw,
    program: Raw,
    project: String,
    file: String,
    unit: Raw,
    /// The script that starts the containers that wait for the health checks of others.
    script: Option<String>,
    /// The script that has to run before the containers start.
    preparation: Option<String>,
    /// The file in which that script stores encoded secrets.
    encoded: Option<String>,
    /// The script that points the mounts of `assets` at the files for their images.
    assets: Option<&'static str>,
    /// The seconds that the containers may need to stop.
    stop_timeout: Option<u64>,
    /// The separate unit that runs the script, if there is one.
    waiting: Option<Raw>,
    /// The unit that repeats a failed start, unless this one supervises its containers.
    retry: Raw,
    /// The containers that this unit starts. Empty means all.
    first: Vec<String>,
    owners: Vec<String>,
    /// `true` if this unit replaces a starter.
    in_place: bool,
    containers: Vec<String>,
    /// The containers that must not run at the same time as this stack.
    replaced: Vec<String>,
    /// The stacks that replace a starter of this stack.
    replacements: Vec<Replacement>,
    since_230: bool,
    sandbox: Vec<Raw>,
    /// Set for the plain form.
    plain: Option<PlainUnit>,
}

#[derive(Serialize)]
struct PlainUnit {
    topology: String,
    setup: Vec<SetupCommand>,
    /// The folders whose disks have to be mounted first.
    mounts: Vec<Raw>,
    /// `true` if systemd can repeat a failed start of the type `oneshot`. Source: systemd's NEWS, 244.
    can_retry: bool,
}

#[derive(Serialize)]
struct Replacement {
    project: String,
    file: String,
}

#[derive(Serialize)]
struct Target {
    node: String,
    mode: &'static str,
    other: Option<&'static str>,
    wants: Vec<Raw>,
}

impl Output for Systemd {
    fn name(&self) -> &'static str {
        "systemd"
    }

    fn node(&self, cx: &Context<'_>, node: NodeId, out: &mut Rendering) -> Result<(), RenderError> {
        let (topology, pool) = (cx.topology, cx.topology.pool_of(node));
        let version = pool.systemd;
        let folder = format!("nodes/{}/systemd", topology[node].name);
        let (jobs, mut all): (Vec<Stack>, Vec<Stack>) =
            compose::rendered_stacks(cx, node).into_iter().partition(|stack| stack.is_job(topology));
        all.retain(|stack| stack.startable);

        let firewall = FirewallUnit {
            plain: cx.is_plain,
            service_network: topology
                .has_own_networks(node)
                .then(|| Raw::number(*topology.network.service_network)),
            since_230: version >= 230,
            node: topology[node].name.to_string(),
            has_engine: pool.has_docker(),
            sandbox: directives::sandbox(version, directives::Needs::Network),
        };
        let path = format!("{folder}/rancher-gen-firewall.service");
        out.template(cx, &path, "systemd/firewall.service.j2", &firewall)?;
        process::render(cx, node, &all, version, out)?;
        job::render(cx, node, &jobs, version, out)?;
        sandbox::render_drop_ins(cx, node, out)?;
        for stack in &all {
            let template = if stack.supervised() {
                "systemd/supervised.service.j2"
            } else {
                "systemd/started.service.j2"
            };
            let view = unit(topology, node, stack, &all, version)?;
            out.template(cx, &format!("{folder}/{}", stack.unit()), template, &view)?;
            if stack.supervised() || cx.is_plain {
                continue;
            }
            out.template(cx, &format!("{folder}/{}", retry_unit(stack)), "systemd/retry.service.j2", &view)?;
            if let Some(order) = stack.order(topology) {
                out.template(cx, &format!("{folder}/{}", order.unit), "systemd/waiting.service.j2", &view)?;
            }
        }
        if cx.is_plain { Ok(()) } else { render_for_installer(cx, node, &all, out) }
    }
}

fn render_for_installer(
    cx: &Context<'_>,
    node: NodeId,
    all: &[Stack],
    out: &mut Rendering,
) -> Result<(), RenderError> {
    let (topology, pool) = (cx.topology, cx.topology.pool_of(node));
    let name = topology[node].name.to_string();
    let folder = format!("nodes/{name}/systemd");
    let has_engine = pool.has_docker();
    super::guard::render(cx, node, out)?;
    for (file, template, is_needed) in [
        ("rancher-gen-firewall@boot.service", "systemd/firewall-at-boot.service.j2", true),
        ("containerd.service.d/rancher-gen.conf", "systemd/containerd.conf.j2", pool.has_containerd_unit()),
        ("docker.service.d/10-rancher-gen-firewall.conf", "systemd/docker.conf.j2", has_engine),
    ] {
        if is_needed {
            out.file(&format!("{folder}/{file}"), cx.shared(template)?, crate::tree::Mode::Plain)?;
        }
    }
    let modes = modes(topology, node);
    for mode in modes.iter().filter(|_| has_engine) {
        let other = modes.iter().copied().find(|other| other != mode);
        let wants = wanted(topology, all, mode).map(unit_name).collect::<Result<_, _>>()?;
        let view = Target { node: name.clone(), mode, other, wants };
        out.template(cx, &format!("{folder}/rancher-gen-{mode}.target"), "systemd/mode.target.j2", &view)?;
    }
    if let Some(period) = compose::period(topology, node) {
        let sandbox = directives::sandbox(pool.systemd, directives::Needs::Engine);
        let health = Checks { node: name, period, has_engine, sandbox };
        for file in ["rancher-gen-health.service", "rancher-gen-health.timer"] {
            out.template(cx, &format!("{folder}/{file}"), &format!("systemd/{file}.j2"), &health)?;
        }
    }
    Ok(())
}

#[derive(Serialize)]
struct FirewallUnit {
    plain: bool,
    /// The range of the services' own networks, if the node has one.
    service_network: Option<Raw>,
    since_230: bool,
    has_engine: bool,
    node: String,
    sandbox: Vec<Raw>,
}

#[derive(Serialize)]
struct Checks {
    has_engine: bool,
    node: String,
    /// Seconds between two runs.
    period: u64,
    sandbox: Vec<Raw>,
}

/// Returns the stacks that run in a mode. Managed mode runs the `person` stack. Static mode runs the starters' stacks,
/// and also the `person` stack unless it contains a replaced starter.
fn wanted<'s>(topology: &'s Topology, all: &'s [Stack], mode: &str) -> impl Iterator<Item = &'s Stack> {
    let managed = mode == "managed";
    all.iter().filter(move |stack| match stack.started_by {
        StartedBy::Person => managed || !holds_a_starter(topology, stack),
        StartedBy::Starter(_) => !managed,
    })
}

/// Returns whether the stack contains a starter that a compose file can replace.
fn holds_a_starter(topology: &Topology, stack: &Stack) -> bool {
    let replaced =
        topology.starters.iter().filter(|starter| starter.replaceable).flat_map(|starter| &starter.services);
    let own: Vec<_> = stack.instances.iter().map(|instance| topology[*instance].service).collect();
    replaced.into_iter().any(|service| own.contains(service))
}

fn unit_name(stack: &Stack) -> Result<Raw, Unquotable> {
    Raw::quoted(Format::Systemd, &[Piece::Checked(&stack.unit())])
}

/// `templates/node/changes/host/units.sh` has this name too.
fn retry_unit(stack: &Stack) -> String {
    format!("rancher-gen-retry@{}.service", stack.name)
}

fn unit(
    topology: &Topology,
    node: NodeId,
    stack: &Stack,
    all: &[Stack],
    version: u16,
) -> Result<Unit, Unquotable> {
    let in_mode = |mode: &&&str| wanted(topology, all, mode).any(|other| other.name == stack.name);
    let targets = modes(topology, node).iter().filter(in_mode).map(|mode| match *mode {
        "managed" => Raw::word("rancher-gen-managed.target"),
        _ => Raw::word("rancher-gen-static.target"),
    });
    let excluded = |other: &&Stack| {
        let replaces =
            |a: &Stack, b: &Stack| a.started_by != StartedBy::Person && holds_a_starter(topology, b);
        replaces(stack, other) || replaces(other, stack)
    };
    let containers = |stack: &Stack| -> Vec<String> {
        stack.instances.iter().map(|instance| topology.container_name(*instance).to_string()).collect()
    };
    let excluded_stacks = || all.iter().filter(excluded);
    let in_place = stack.started_by != StartedBy::Person;
    let replacement = |stack: &Stack| Replacement { project: stack.project(), file: stack.path() };
    let manager = topology.rancher_1.as_ref().map(|rancher| rancher.cluster_manager);
    let order = stack.order(topology);
    let replaced: Vec<String> = excluded_stacks().filter(|_| in_place).flat_map(containers).collect();
    let waiting = order
        .as_ref()
        .filter(|_| !stack.supervised())
        .map(|order| Raw::quoted(Format::Systemd, &[Piece::Checked(&order.unit)]));
    Ok(Unit {
        retry: Raw::quoted(Format::Systemd, &[Piece::Checked(&retry_unit(stack))])?,
        node: topology[node].name.to_string(),
        name: stack.name.clone(),
        targets: targets.collect(),
        conflicts: excluded_stacks().map(unit_name).collect::<Result<_, _>>()?,
        secrets: stack.takes_secrets(topology),
        rancher: manager.is_some()
            && stack.instances.iter().any(|instance| Some(topology[*instance].service) == manager),
        guard: Raw::word(stack.guard(topology)),
        program: Raw::word(Dialect::of(&topology.pool_of(node).engine).program()),
        project: stack.project(),
        file: stack.path(),
        unit: unit_name(stack)?,
        script: order.as_ref().map(|order| order.script.clone()),
        preparation: stack.preparation(topology),
        encoded: stack.encoded_secrets(topology),
        assets: if stack.has_assets(topology) { Some("/etc/rancher-gen/assets.sh") } else { None },
        stop_timeout: stack.stop_timeout(topology),
        waiting: waiting.transpose()?,
        first: order.map_or_default(|order| order.first),
        owners: stack.owners.iter().map(|owner| topology.container_name(*owner).to_string()).collect(),
        in_place,
        containers: containers(stack),
        replaced,
        replacements: excluded_stacks().filter(|_| !in_place).map(replacement).collect(),
        since_230: version >= 230,
        sandbox: directives::sandbox(version, directives::Needs::Engine),
        plain: plain_unit(topology, node, stack)?,
    })
}

fn plain_unit(topology: &Topology, node: NodeId, stack: &Stack) -> Result<Option<PlainUnit>, Unquotable> {
    if !stack.is_plain() {
        return Ok(None);
    }
    let pool = topology.pool_of(node);
    let path = |folder: &str| Raw::quoted(Format::Systemd, &[Piece::Checked(&systemd_path(folder))]);
    Ok(Some(PlainUnit {
        topology: topology.name.to_string(),
        setup: stack.setup_commands(topology, Dialect::of(&pool.engine))?,
        mounts: stack.data_folders(topology).into_iter().map(path).collect::<Result<_, _>>()?,
        can_retry: pool.systemd >= 244,
    }))
}
