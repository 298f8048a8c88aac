//! Lists for the installer: the files and folders that a node needs before its containers start.

use std::fmt::Write as _;

use rancher_topology::topology::{NodeId, Topology};

use crate::output::{RenderError, Rendering};
use crate::tree::Mode;

/// Renders two lists with tabs between their columns:
///
/// - `mounted`, the files that the operator provides: a path on the node, and a container.
/// - `folders`, the folders that the installer creates: an owner, a path on the node, and a container or a process.
pub(super) fn render(topology: &Topology, node: NodeId, out: &mut Rendering) -> Result<(), RenderError> {
    let (mut files, mut folders) = (String::new(), Vec::new());
    for stack in super::stacks_with_jobs(topology, node).iter().filter(|stack| stack.startable) {
        for instance in &stack.instances {
            let service = &topology[topology[*instance].service];
            let mounted = service.mounted_files().map(|file| file.on_node);
            for path in mounted.chain(service.options.env_files.iter().map(String::as_str)) {
                let _ = writeln!(files, "{path}\t{}", topology.container_name(*instance));
            }
            let Some(owner) = &service.options.volume_owner else { continue };
            for path in service.writable_folders() {
                folders
                    .push((path, format!("{}\t{path}\t{}\n", **owner, topology.container_name(*instance))));
            }
        }
    }
    // The package of a service with `unit` creates its own folders.
    for instance in topology.instances_on(node) {
        let service = &topology[topology[*instance].service];
        let Some(process) = service.process().filter(|_| !service.command.is_empty()) else { continue };
        let owner = service.user.as_deref().filter(|user| !matches!(*user, "root" | "0")).unwrap_or("0:0");
        folders.extend(
            process.data.iter().map(|path| (path.as_str(), format!("{owner}\t{path}\t{}\n", service.name))),
        );
    }
    // A folder is no longer empty once another one has been created in it.
    folders.sort_by_key(|(path, _)| path.trim_end_matches('/').matches('/').count());
    let folders: String = folders.into_iter().map(|(_, line)| line).collect();
    for (name, list) in [("mounted", files), ("folders", folders)] {
        if !list.is_empty() {
            out.file(&format!("nodes/{}/installer/{name}", topology[node].name), list, Mode::Plain)?;
        }
    }
    Ok(())
}
