//! The container in which `backup.sh` restores a dump. It has no network, and mounts nothing that the service writes to.

use rancher_topology::topology::{Backup, InstanceId, Topology};

use super::{Dialect, Stack, Twin, prepare, view};
use crate::output::{Context, RenderError, Rendering};

/// Renders the files into a folder. Returns the other writable mounts, of which the node makes copies.
pub(in crate::output) fn render(
    cx: &Context<'_>,
    instance: InstanceId,
    backup: &Backup,
    folder: &str,
    out: &mut Rendering,
) -> Result<Vec<String>, RenderError> {
    let topology = cx.topology;
    let stack = Stack::of_twin(Twin::Scratch(topology[backup.service].name.to_string()), instance);
    let dialect = Dialect::of(&topology.pool_of(topology[instance].node).engine);
    let (volumes, others) = volumes(topology, backup, &stack.root());
    let view = view::scratch(cx, instance, &stack, dialect, &volumes)?;
    out.template(cx, &format!("{folder}/compose.yaml"), "compose/compose.yaml.j2", &view)?;
    prepare::render(cx, &format!("{folder}/prepare.sh"), &stack, out)?;
    Ok(others)
}

/// Returns an entry for each of the service's `volumes`, and the sources of the other writable mounts.
fn volumes(topology: &Topology, backup: &Backup, root: &str) -> (Vec<String>, Vec<String>) {
    let mut others = Vec::new();
    let all = topology[backup.service].volumes.iter().map(|volume| {
        let Some((source, rest)) = volume.split_once(':') else { return volume.clone() };
        let source = source.trim_end_matches('/');
        if rest.split([':', ',']).skip(1).any(|option| option == "ro") {
            return volume.clone();
        }
        match backup.folder_with(source) {
            // A new volume gets the owner of the image's folder.
            Some(_) if !source.starts_with('/') => format!("{source}.rancher-gen-scratch:{rest}"),
            Some(position) => {
                let below = source.strip_prefix(&backup.folders[position]).unwrap_or_default();
                format!("{root}/data/{position}{below}:{rest}")
            }
            None => {
                others.push(source.to_owned());
                format!("{root}/mounts/{}:{rest}", others.len() - 1)
            }
        }
    });
    (all.collect(), others)
}
