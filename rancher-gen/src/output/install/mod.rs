//! `install.sh`, which installs and uninstalls a node's files.
//!
//! All nodes share the script. It reads the node's settings from `node.conf` in the same folder.

mod alerts;
mod backups;
mod certificates;
mod claims;
mod database;
mod disk;
mod engine;
mod kubernetes;
mod members;
mod mesh;
mod passwords;
mod ports;
mod process;
pub(super) mod updates;
mod volumes;

use std::collections::BTreeSet;

use itertools::Itertools as _;
use rancher_topology::document::{ContainerFirewall, Deploy};
use rancher_topology::policy::needs_direct_routing;
use rancher_topology::product::stored_data;
use rancher_topology::rollout::{ActiveCheck, active_check, caching_clients};
use rancher_topology::scalar::{DnsName, Name};
use rancher_topology::topology::{InstanceId, NodeId, Process, StartedBy, Topology};
use serde::Serialize;

use super::{Context, Output, RenderError, Rendering, compose, jobs, systemd};
use crate::tree::Mode;

pub(crate) use process::file_path;
pub(crate) use process::restarted;

/// The `install` output.
#[derive(Debug)]
pub(crate) struct Install;

/// The settings of an engine that lets other hosts reach containers at their own addresses.
const DAEMON: &str = "{\n  \"allow-direct-routing\": true\n}\n";

const SYSCTL_HEADING: &str = "# The kernel parameters of this node. Rendered by rancher-gen.\n";

#[derive(Serialize)]
struct Conf {
    node: String,
    environment: Option<String>,
    addresses: String,
    machine_address: Option<String>,
    kernel_modules: Option<&'static str>,
    selinux_booleans: Option<&'static str>,
    allows_only_keys: bool,
    /// The mode of the container firewall, and whether the file leaves it to the default.
    container_firewall: ContainerFirewall,
    assumes_container_firewall: bool,
    modes: String,
    processes: String,
    has_engine: bool,
    compose: &'static str,
    started: String,
    /// Stack, container and image of each container that units start.
    containers: Vec<String>,
    /// The images that a deployment builds.
    built: String,
    claims: claims::Claims,
    /// Stack and name of each secret that these containers use.
    secrets: Vec<String>,
    /// The name and the check of each member of an active-passive service.
    active: Vec<String>,
    /// Each client over a Docker network, with the containers of its servers.
    clients: Vec<String>,
    /// The health timeout in seconds.
    patience: u64,
    engine: engine::Packages,
}

/// The minimum health timeout in seconds. A database's first start is slow.
const PATIENCE: u64 = 60;

/// Returns how long install.sh waits for the next container to become healthy: until the slowest health check has used
/// all its retries.
fn patience(topology: &Topology, node: NodeId) -> u64 {
    let checks = compose::probes(topology, node).into_iter().map(|(_, health)| {
        let interval = health.interval.milliseconds * u64::from(*health.unhealthy);
        let start = health.start_period.map_or(0, |time| time.milliseconds);
        (interval + health.timeout.milliseconds).saturating_add(start).div_ceil(1_000)
    });
    checks
        .chain(topology.kubernetes_on(node).map(|_| kubernetes::PATIENCE))
        .max()
        .unwrap_or_default()
        .max(PATIENCE)
}

/// Returns a line for each data location on a node: the service and the path. The next update uses the list to find
/// data that a moving service would leave behind.
pub(super) fn data(topology: &Topology, node: NodeId) -> impl Iterator<Item = String> {
    let services: BTreeSet<_> =
        topology.instances_on(node).iter().map(|one| topology[*one].service).collect();
    services.into_iter().flat_map(|service| {
        let name = &topology[service].name;
        stored_data(topology, service).into_iter().map(move |source| format!("{name}\t{source}"))
    })
}

/// Returns the stated name for the check of an active member: that of a listener with this check, or of its probe.
fn active_host(topology: &Topology, instance: InstanceId, port: u16) -> Option<&DnsName> {
    let mut balancers =
        topology.load_balancers.iter().filter(|own| own.targets.contains(&topology[instance].node));
    let of_listener = balancers.find_map(|balancer| {
        let mut listeners = balancer
            .listeners
            .iter()
            .filter(|own| own.target_groups.iter().any(|own| own.health_check.port == port));
        listeners.find_map(|listener| listener.health_check_host.as_ref())
    });
    of_listener.or_else(|| topology[topology[instance].service].health.as_ref()?.probe.host())
}

fn active(topology: &Topology, node: NodeId) -> Vec<String> {
    let row = |one: &InstanceId| {
        let name = topology.container_name(*one);
        match active_check(topology, *one)? {
            ActiveCheck::Address(address) => Some(format!("{name} {address}")),
            ActiveCheck::Port(port, path) => {
                let host = active_host(topology, *one, port).filter(|_| !path.is_empty());
                Some(format!("{name} {port} {path}{}", host.map_or_default(|host| format!(" {host}"))))
            }
            ActiveCheck::Command(command) => Some(format!("{name} command {command}")),
            _ => None,
        }
    };
    topology.instances_on(node).iter().filter_map(row).collect()
}

fn built_images(topology: &Topology, node: NodeId) -> String {
    let services = topology.instances_on(node).iter().map(|one| &topology[topology[*one].service]);
    let images: BTreeSet<&str> =
        services.filter(|service| service.build().is_some()).filter_map(|service| service.image()).collect();
    Vec::from_iter(images).join(" ")
}

fn client_row((client, servers): (&Name, &BTreeSet<Name>)) -> String {
    std::iter::once(client).chain(servers).map(Name::as_str).join(" ")
}

/// Returns whether a service of the node has `unit: docker`.
fn describes_engine(topology: &Topology, node: NodeId) -> bool {
    let services = topology.instances_on(node).iter().map(|one| &topology[topology[*one].service]);
    services.filter_map(|service| service.process()).any(Process::is_engine)
}

impl Output for Install {
    fn name(&self) -> &'static str {
        "install"
    }

    fn cluster(&self, cx: &Context<'_>, out: &mut Rendering) -> Result<(), RenderError> {
        certificates::render_script(cx, out)
    }

    fn node(&self, cx: &Context<'_>, node: NodeId, out: &mut Rendering) -> Result<(), RenderError> {
        let topology = cx.topology;
        let folder = format!("nodes/{}", topology[node].name);
        let engine = &topology.pool_of(node).engine;
        let stacks = compose::stacks_with_jobs(topology, node);
        let needs_engine = stacks.iter().any(|stack| stack.startable) || describes_engine(topology, node);
        let by_starters = stacks.iter().filter(|stack| stack.started_by != StartedBy::Person);
        let started = by_starters.flat_map(|stack| &stack.instances);
        let own = || stacks.iter().filter(|stack| stack.startable);
        let containers = own().flat_map(|stack| {
            stack.instances.iter().filter_map(|one| {
                let image = topology[topology[*one].service].image()?;
                Some(format!("{} {} {image}", stack.name, topology.container_name(*one)))
            })
        });
        let secrets = own().flat_map(|stack| {
            stack.secrets(topology).into_iter().map(|name| format!("{} {name}", stack.name))
        });
        super::charts::render(cx, node, out)?;
        super::second_ports::render(cx, node, out)?;
        let processes: Vec<InstanceId> = topology.processes_on(node).map(|(instance, _)| instance).collect();
        let secrets = secrets
            .chain(compose::secrets_of(topology, &processes).into_iter().map(|name| format!("- {name}")))
            .chain(topology.alert_secrets(node).map(|name| format!("- {name}")));
        let conf = Conf {
            node: topology[node].name.to_string(),
            environment: topology.environment.as_ref().map(ToString::to_string),
            addresses: topology[node].address.to_string(),
            machine_address: topology.wireguard.as_ref().map(|_| topology[node].machine_address.to_string()),
            kernel_modules: topology.pool_of(node).platform().kernel_modules,
            // Without it, HAProxy may bind and connect to a few web ports only. Source: fedora-selinux/selinux-policy, rhcs.te.
            selinux_booleans: topology
                .haproxies()
                .any(|(_, own)| !own.is_direct && own.nodes.contains(&node))
                .then_some("haproxy_connect_any"),
            allows_only_keys: *topology.deploy == Deploy::Ssh,
            container_firewall: *topology.container_firewall,
            assumes_container_firewall: topology.container_firewall.is_assumed(),
            modes: systemd::modes(topology, node).join(" "),
            processes: process::in_order(topology, node).join(" "),
            has_engine: engine.is_docker(),
            started: started.map(|one| topology.container_name(*one).to_string()).join(" "),
            compose: if needs_engine { compose::Dialect::of(engine).program() } else { "" },
            containers: containers.collect(),
            built: built_images(topology, node),
            claims: claims::Claims::of(
                topology,
                node,
                &own().flat_map(|stack| &stack.instances).copied().collect::<Vec<_>>(),
            ),
            secrets: secrets.collect(),
            active: active(topology, node),
            clients: caching_clients(topology, node).iter().map(client_row).collect(),
            patience: patience(topology, node),
            engine: engine::packages(topology.pool_of(node).os, engine),
        };
        out.template(cx, &format!("{folder}/node.conf"), "install/node.conf.j2", &conf)?;
        FilesOfUnits.node(cx, node, out)?;
        certificates::render_list(topology, node, out)?;
        super::held::render_list(topology, node, out)?;
        jobs::render_lists(cx, node, out)?;
        passwords::render(topology, node, out)?;
        ports::render_list(topology, node, out)?;
        volumes::render_list(topology, node, out)?;
        updates::render(topology, node, out)?;
        let data: String = data(topology, node).map(|line| line + "\n").collect();
        if !data.is_empty() {
            out.file(&format!("{folder}/installer/data"), data, Mode::Plain)?;
        }
        out.file(&format!("{folder}/install.sh"), cx.shared("install/install.sh.j2")?, Mode::Executable)
    }
}

/// The part of [`Install`] that units and their programs read. A selection with `systemd` and without `install` has it too.
pub(super) struct FilesOfUnits;

impl Output for FilesOfUnits {
    fn name(&self) -> &'static str {
        systemd::Systemd.name()
    }

    fn node(&self, cx: &Context<'_>, node: NodeId, out: &mut Rendering) -> Result<(), RenderError> {
        let topology = cx.topology;
        let folder = format!("nodes/{}", topology[node].name);
        for (instance, process) in topology.processes_on(node) {
            process::render(cx, instance, process, out)?;
        }
        if needs_direct_routing(topology, topology[node].pool) {
            out.file(&format!("{folder}/docker/daemon.json"), DAEMON, Mode::Plain)?;
        }
        if !cx.is_plain {
            render_sysctls(topology, node, "sysctl.conf", out)?;
            alerts::render(cx, node, out)?;
        }
        backups::render(cx, node, out)?;
        disk::render(cx, node, out)?;
        mesh::render(cx, node, out)?;
        super::haproxy::acme::render_timer(cx, node, out)
    }
}

/// Renders the kernel parameters of a node into a file of its folder, if it has any.
pub(super) fn render_sysctls(
    topology: &Topology,
    node: NodeId,
    file: &str,
    out: &mut Rendering,
) -> Result<(), RenderError> {
    let sysctls = &topology.pool_of(node).sysctls;
    if sysctls.is_empty() {
        return Ok(());
    }
    let lines = sysctls.iter().map(|(name, value)| format!("{name} = {}\n", value.value));
    let text: String = std::iter::once(SYSCTL_HEADING.to_owned()).chain(lines).collect();
    out.file(&format!("nodes/{}/{file}", topology[node].name), text, Mode::Plain)
}
