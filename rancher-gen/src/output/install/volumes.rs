//! The list from which the installer gives new named volumes to the users that write to them.
//!
//! A volume with files is never changed.

use std::fmt::Write as _;

use rancher_topology::topology::{NodeId, Service, Topology};

use crate::output::{RenderError, Rendering, compose};
use crate::tree::Mode;

/// Renders `volumes.list`. `templates/node/tables/lists.sh` describes its columns.
pub(super) fn render_list(topology: &Topology, node: NodeId, out: &mut Rendering) -> Result<(), RenderError> {
    // The first writer of a volume decides its owner, so a stated owner comes first.
    let (mut stated, mut writers, mut readers) = (String::new(), String::new(), String::new());
    let stacks = compose::stacks_with_jobs(topology, node);
    for instance in stacks.iter().filter(|stack| stack.startable).flat_map(|stack| &stack.instances) {
        let service = &topology[topology[*instance].service];
        let container = topology.container_name(*instance);
        for mount in service.volumes.iter().filter(|mount| !mount.starts_with('/')) {
            let volume = mount.split(':').next().unwrap_or_default();
            let (list, writer) = match stated_owner(service) {
                _ if !service.writable_named_volumes().any(|name| name == volume) => {
                    (&mut readers, "none".to_owned())
                }
                Some(owner) => (&mut stated, format!("owner={owner}")),
                None => {
                    (&mut writers, format!("user={}", service.user.as_deref().unwrap_or_default().trim()))
                }
            };
            let _ = writeln!(list, "{volume}\t{container}\t{writer}\t{mount}");
        }
    }
    if stated.is_empty() && writers.is_empty() {
        return Ok(());
    }
    out.file(
        &format!("nodes/{}/installer/volumes.list", topology[node].name),
        stated + &writers + &readers,
        Mode::Plain,
    )
}

/// The default of `volume-owner` is for folders. For a named volume, the node asks the image.
fn stated_owner(service: &Service) -> Option<String> {
    let owner = service.options.volume_owner.as_ref().filter(|owner| !owner.is_assumed())?;
    Some(owner.value.to_string())
}
