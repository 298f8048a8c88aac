//! systemd units: the firewall (ordered before Docker), one unit per startable compose file, and one target per mode.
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

use super::compose::{self, Dialect, Stack};
use super::{Context, Output, RenderError, Rendering};
use crate::quote::{Format, Unquotable};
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
        let topology = cx.topology;
        let version = topology.pool_of(node).systemd;
        let folder = format!("nodes/{}/systemd", topology[node].name);
        let name = topology[node].name.to_string();
        let all: Vec<Stack> =
            compose::stacks(topology, node).into_iter().filter(|stack| stack.startable).collect();
        let modes = modes(topology, node);
        let has_engine = topology.pool_of(node).has_docker();

        let firewall = Plain {
            since_230: version >= 230,
            node: name.clone(),
            has_engine,
            sandbox: directives::sandbox(version, directives::Needs::Network),
        };
        out.template(
            cx,
            &format!("{folder}/rancher-gen-firewall.service"),
            "systemd/firewall.service.j2",
            &firewall,
        )?;
        out.file(
            &format!("{folder}/rancher-gen-firewall@boot.service"),
            cx.shared("systemd/firewall-at-boot.service.j2")?,
            crate::tree::Mode::Plain,
        )?;
        super::guard::render(cx, node, out)?;
        process::render(cx, node, &all, version, out)?;
        job::render(cx, node, version, out)?;
        sandbox::render_drop_ins(topology, node, out)?;
        if topology.pool_of(node).has_containerd_unit() {
            out.file(
                &format!("{folder}/containerd.service.d/rancher-gen.conf"),
                cx.shared("systemd/containerd.conf.j2")?,
                crate::tree::Mode::Plain,
            )?;
        }
        if has_engine {
            out.file(
                &format!("{folder}/docker.service.d/10-rancher-gen-firewall.conf"),
                cx.shared("systemd/docker.conf.j2")?,
                crate::tree::Mode::Plain,
            )?;
        }
        for stack in &all {
            let template = if stack.supervised() {
                "systemd/supervised.service.j2"
            } else {
                "systemd/started.service.j2"
            };
            let view = unit(topology, node, stack, &all, version)?;
            out.template(cx, &format!("{folder}/{}", stack.unit()), template, &view)?;
            if stack.supervised() {
                continue;
            }
            out.template(cx, &format!("{folder}/{}", retry_unit(stack)), "systemd/retry.service.j2", &view)?;
            if let Some(order) = stack.order(topology) {
                out.template(cx, &format!("{folder}/{}", order.unit), "systemd/waiting.service.j2", &view)?;
            }
        }
        for mode in modes.iter().filter(|_| has_engine) {
            let other = modes.iter().copied().find(|other| other != mode);
            let wants = wanted(topology, &all, mode).map(unit_name).collect::<Result<_, _>>()?;
            let view = Target { node: name.clone(), mode, other, wants };
            out.template(
                cx,
                &format!("{folder}/rancher-gen-{mode}.target"),
                "systemd/mode.target.j2",
                &view,
            )?;
        }
        if let Some(period) = compose::period(topology, node) {
            let health = Checks {
                node: name,
                period,
                has_engine,
                sandbox: directives::sandbox(version, directives::Needs::Engine),
            };
            for file in ["rancher-gen-health.service", "rancher-gen-health.timer"] {
                out.template(cx, &format!("{folder}/{file}"), &format!("systemd/{file}.j2"), &health)?;
            }
        }
        Ok(())
    }
}

#[derive(Serialize)]
struct Plain {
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
    })
}
