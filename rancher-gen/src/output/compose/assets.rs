//! The mounts for `assets`, and the files with which a node fills them: `assets.sh` and `assets.list`.
//!
//! A mount's source is a link, which the script points at the files for the container's image. So a definition does not
//! depend on the build.

use std::fmt::Write as _;

use rancher_topology::topology::{InstanceId, NodeId, Service, Topology};

use super::{Stack, Twin};
use crate::output::{Context, RenderError, Rendering};
use crate::tree::Mode;

/// Returns the entries of `volumes` for the assets of a container.
pub(super) fn volumes(topology: &Topology, stack: &Stack, instance: InstanceId) -> Vec<String> {
    // A scratch copy has no clients, and reads the files of its image. So does a container without the installer.
    if matches!(stack.twin, Some(Twin::Scratch(_))) || stack.is_plain() {
        return Vec::new();
    }
    let service = &topology[topology[instance].service];
    let container = stack.container(topology, instance);
    let volume = |folder: &String| {
        format!("/var/lib/rancher-gen/assets/{}/containers/{container}:{folder}:ro", store(service, folder))
    };
    service.assets.iter().map(volume).collect()
}

/// Renders the script, and a line for each folder of each container: the container, its image, the folder and its store.
pub(super) fn render(cx: &Context<'_>, node: NodeId, out: &mut Rendering) -> Result<(), RenderError> {
    let topology = cx.topology;
    let mut list = String::new();
    for instance in topology.containers_on(node) {
        let service = &topology[topology[instance].service];
        let Some(image) = service.image() else { continue };
        for folder in &service.assets {
            let container = topology.container_name(instance);
            let _ = writeln!(list, "{container}\t{image}\t{folder}\t{}", store(service, folder));
        }
    }
    if list.is_empty() {
        return Ok(());
    }
    let folder = format!("nodes/{}", topology[node].name);
    out.file(&format!("{folder}/installer/assets.list"), list, Mode::Plain)?;
    out.file(&format!("{folder}/installer/assets.sh"), cx.shared("compose/assets.sh.j2")?, Mode::Executable)
}

/// Returns the name of the node's folder with all versions of some assets. Neither a name nor the path has a `+`.
fn store(service: &Service, folder: &str) -> String {
    format!("{}/{}", service.name, folder.trim_start_matches('/').replace('/', "+"))
}

impl Stack {
    /// Returns whether the unit has to run `assets.sh` before the containers start.
    pub(in crate::output) fn has_assets(&self, topology: &Topology) -> bool {
        !self.is_plain()
            && self.instances.iter().any(|instance| !topology[topology[*instance].service].assets.is_empty())
    }
}
