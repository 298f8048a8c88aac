//! `guard.sh` with its lists and units, which protect the firewall and the data of a node between deployments.
//!
//! `templates/guard/guard.sh` describes the lists. Nothing here changes a container's definition, or restarts a process.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use rancher_topology::product::stored_data;
use rancher_topology::rollout::{DataNeed, data_need};
use rancher_topology::topology::{
    InstanceId, Job, NodeId, Process, ServiceId, ServiceNetwork, StartedBy, Topology,
};
use serde::Serialize;

use super::{Context, RenderError, Rendering, compose};
use crate::quote::Format;
use crate::template::{Piece, Raw};
use crate::tree::Mode;

/// A folder or a volume, and an instance that must not start without it.
pub(super) struct GuardedData<'t> {
    pub(super) instance: InstanceId,
    folder: &'t str,
    /// The word of `guarded.list`.
    need: &'static str,
}

#[derive(Serialize)]
struct UnitView<'t> {
    name: &'t str,
    systemd: u16,
}

#[derive(Serialize)]
struct NeedrestartView {
    lines: Vec<Raw>,
}

/// Returns the data that the instances of a node wait for, in the order of the instances.
pub(super) fn guarded_data(topology: &Topology, node: NodeId) -> Vec<GuardedData<'_>> {
    let mut instances = topology.instances_on(node).to_vec();
    // A starter would not start its container again when the data has arrived.
    instances.retain(|instance| topology[topology[*instance].service].started_by == StartedBy::Person);

    let mut needs = BTreeMap::new();
    for instance in &instances {
        let service = topology[*instance].service;
        for folder in stored_data(topology, service) {
            let need = needs.entry(folder).or_insert("mount");
            // Of several services that write to a folder, the one that needs it most decides.
            *need = match (need_of(topology, service), *need) {
                ("mount", earlier) | (_, earlier @ "own") => earlier,
                (stronger, _) => stronger,
            };
        }
    }

    let mut guarded = Vec::new();
    for instance in instances {
        for folder in used_folders(topology, topology[instance].service) {
            if let Some(need) = needs.get(folder) {
                guarded.push(GuardedData { instance, folder, need });
            }
        }
    }
    guarded
}

/// Returns whether any service waits for a folder or a volume that is missing.
pub(crate) fn waits_for_data(topology: &Topology) -> bool {
    topology.node_ids().flat_map(|node| guarded_data(topology, node)).any(|data| data.need != "mount")
}

fn need_of(topology: &Topology, service: ServiceId) -> &'static str {
    // The installer decides whether a node of Kubernetes may join without its data.
    if topology.is_of_kubernetes(service) {
        return "mount";
    }
    match data_need(topology, service) {
        DataNeed::Own => "own",
        DataNeed::AnyMember => "member",
        _ => "mount",
    }
}

/// A container that only reads a volume counts too, because Docker fills an empty one from the container's image.
/// So does the data of the container whose network it uses, because it cannot start without that container.
fn used_folders(topology: &Topology, id: ServiceId) -> BTreeSet<&str> {
    let service = &topology[id];
    let mut folders = BTreeSet::from_iter(stored_data(topology, id));
    folders.extend(service.mounts().map(|mount| mount.source.trim_end_matches('/')));
    if let ServiceNetwork::Of(owner) = service.network {
        folders.extend(stored_data(topology, owner));
    }
    folders
}

pub(super) fn render(cx: &Context<'_>, node: NodeId, out: &mut Rendering) -> Result<(), RenderError> {
    let topology = cx.topology;
    let folder = format!("nodes/{}", topology[node].name);
    let view = UnitView { name: &topology[node].name, systemd: topology.pool_of(node).systemd };
    out.file(&format!("{folder}/installer/guard.sh"), cx.shared("guard/guard.sh.j2")?, Mode::Executable)?;
    // No starter's unit has such a name, because names contain no `@`.
    let unit = format!("{folder}/systemd/rancher-gen-guard@node");
    out.template(cx, &format!("{unit}.service"), "guard/guard.service.j2", &view)?;
    out.file(&format!("{unit}.timer"), cx.shared("guard/guard.timer.j2")?, Mode::Plain)?;
    render_data(cx, node, out)?;
    render_networks(cx, node, out)?;
    render_needrestart(cx, node, out)
}

fn render_data(cx: &Context<'_>, node: NodeId, out: &mut Rendering) -> Result<(), RenderError> {
    let topology = cx.topology;
    let node_folder = format!("nodes/{}", topology[node].name);
    let mut list = String::new();
    let mut processes = BTreeMap::new();
    let mut has_containers = false;
    for GuardedData { instance, folder, need } in guarded_data(topology, node) {
        let service = &topology[topology[instance].service];
        let unit = if service.is_job() {
            format!("{}{}.service", Job::UNIT_PREFIX, service.name)
        } else if let Some(process) = service.process() {
            if !process.is_installed() {
                continue;
            }
            processes.insert(process.unit.as_str(), service.name.as_str());
            process.unit.clone()
        } else {
            has_containers = true;
            "rancher-gen-person.service".to_owned()
        };
        let _ = writeln!(
            list,
            "{}\t{}\t{folder}\t{need}\t{unit}",
            topology.container_name(instance),
            service.name
        );
    }
    if list.is_empty() {
        return Ok(());
    }

    out.file(&format!("{node_folder}/installer/guarded.list"), list, Mode::Plain)?;
    if has_containers {
        let path = format!("{node_folder}/systemd/docker.service.d/20-rancher-gen-data.conf");
        out.file(&path, cx.shared("guard/docker.conf.j2")?, Mode::Plain)?;
    }
    // A line in the process's own unit would count as a new definition, and restart it.
    for (unit, name) in processes {
        let view = UnitView { name, systemd: topology.pool_of(node).systemd };
        let path = format!("{node_folder}/systemd/{unit}{}", Process::DATA_DROP_IN);
        out.template(cx, &path, "guard/process.service.j2", &view)?;
    }
    Ok(())
}

/// Lists the networks whose MTU the topology leaves open. Further options of an existing bridge can name another driver.
fn render_networks(cx: &Context<'_>, node: NodeId, out: &mut Rendering) -> Result<(), RenderError> {
    let topology = cx.topology;
    let mut creations = Vec::new();
    if topology.has_service_network(node) {
        creations.push(compose::network_words(topology));
    }
    for bridge in compose::bridges(topology, topology.instances_on(node)) {
        if bridge.is_created && bridge.mtu.is_none() && (bridge.create_options.is_empty() || !bridge.existing)
        {
            creations.push(compose::bridge_creation(bridge));
        }
    }
    if creations.is_empty() {
        return Ok(());
    }

    let mut list = String::new();
    for mut words in creations {
        // The name is followed by `docker network create`, which guard.sh writes itself.
        words.drain(1..4);
        let _ = writeln!(list, "{}", words.join("\t"));
    }
    let folder = format!("nodes/{}", topology[node].name);
    out.file(&format!("{folder}/installer/networks.list"), list, Mode::Plain)?;
    // A change of that unit itself would keep the node's containers from starting first.
    let path = format!("{folder}/systemd/{}.d/mtu.conf", compose::NETWORK_UNIT);
    out.file(&path, cx.shared("guard/network.conf.j2")?, Mode::Plain)
}

/// Ubuntu 24.04 and later restart services after each automatic update of a library, and Debian can be set to.
/// Source: Ubuntu's Discourse, "needrestart changes in Ubuntu 24.04: service restarts".
fn render_needrestart(cx: &Context<'_>, node: NodeId, out: &mut Rendering) -> Result<(), RenderError> {
    let topology = cx.topology;
    if !topology.pool_of(node).os.as_str().starts_with("ubuntu")
        && !super::install::updates::are_automatic(topology, node)
    {
        return Ok(());
    }
    let mut lines = Vec::new();
    for (_, process) in topology.processes_on(node).filter(|(_, process)| process.is_packaged) {
        // Perl would read `@` as an array, and the name can have other characters with a meaning.
        let mut pattern = String::new();
        for character in process.unit.chars() {
            if !character.is_ascii_alphanumeric() {
                pattern.push('\\');
            }
            pattern.push(character);
        }
        let line = format!("$nrconf{{override_rc}}{{qr(^{pattern}$)}} = 0;");
        lines.push(Raw::quoted(Format::Shell, &[Piece::Checked(&line)])?);
    }
    let path = format!("nodes/{}/needrestart.conf", topology[node].name);
    out.template(cx, &path, "guard/needrestart.conf.j2", &NeedrestartView { lines })
}
