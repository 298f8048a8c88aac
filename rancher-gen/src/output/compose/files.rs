//! Configuration files of a node's containers, and the list with their modes and owners for the installer.

use std::fmt::Write as _;

use rancher_topology::topology::{ConfigFile, InstanceId, NodeId, Topology};

use crate::output::{Context, RenderError, Rendering, secrets};
use crate::tree::Mode;

/// Returns a configuration file's path relative to the node's folder, which is installed as `/etc/rancher-gen`.
pub(in crate::output) fn place(topology: &Topology, instance: InstanceId, file: &ConfigFile) -> String {
    // An earlier version can have had single files below this path.
    let ending = if file.archive.is_some() { ".rancher-gen-folder" } else { "" };
    format!("files/{}{}{ending}", topology.container_name(instance), file.path)
}

/// Returns a configuration file's path in the rendered tree.
pub(crate) fn path(topology: &Topology, instance: InstanceId, file: &ConfigFile) -> String {
    format!("nodes/{}/{}", topology[topology[instance].node].name, place(topology, instance, file))
}

/// Returns the paths of a container's configuration files relative to the node's folder.
pub(super) fn places(topology: &Topology, instance: InstanceId) -> impl Iterator<Item = String> + '_ {
    let files = &topology[topology[instance].service].files;
    files.iter().map(move |file| place(topology, instance, file))
}

/// Returns the volumes that mount a container's certificate and its configuration files without secrets.
pub(crate) fn volumes(topology: &Topology, instance: InstanceId) -> impl Iterator<Item = String> + '_ {
    let service = &topology[topology[instance].service];
    let certificate = service.certificate.as_ref().map(|own| {
        format!("/etc/rancher-gen/certificates/{}:{}:ro", topology.container_name(instance), own.folder)
    });
    service
        .files
        .iter()
        .filter(|file| !file.has_secret() && file.archive.is_none())
        .map(move |file| format!("/etc/rancher-gen/{}:{}:ro", place(topology, instance, file), file.path))
        .chain(certificate)
}

/// Renders a node's configuration files and `files.list`. Each line of the list has mode, owner and path, separated by
/// tabs.
pub(super) fn render(cx: &Context<'_>, node: NodeId, out: &mut Rendering) -> Result<(), RenderError> {
    let topology = cx.topology;
    let folder = format!("nodes/{}", topology[node].name);
    let mut list = String::new();
    for instance in topology.containers_on(node) {
        for file in &topology[topology[instance].service].files {
            let text = file.archive.clone().or_else(|| secrets::file_on(topology, node, file));
            let text = text.ok_or_else(|| {
                RenderError::Source(file.source.clone().unwrap_or_else(|| file.path.clone()))
            })?;
            let place = place(topology, instance, file);
            let mode = if file.mode.is_executable() { Mode::Executable } else { Mode::Plain };
            out.file(&path(topology, instance, file), text, mode)?;
            let _ = writeln!(list, "{}\t{}\t{place}", *file.mode, *file.owner);
        }
    }
    if !list.is_empty() && !cx.is_plain {
        out.file(&format!("{folder}/installer/files.list"), list, Mode::Plain)?;
    }
    Ok(())
}
