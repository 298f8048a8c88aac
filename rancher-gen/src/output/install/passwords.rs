//! The folder `passwords/CONTAINER`: a template for each password that the container reads only at its first start, and
//! the scripts of its product that change them.

use std::collections::BTreeMap;

use rancher_topology::Topology;
use rancher_topology::rollout::{initial_passwords, password_scripts};
use rancher_topology::topology::NodeId;

use crate::output::{RenderError, Rendering, secrets};
use crate::tree::Mode;

pub(super) fn render(topology: &Topology, node: NodeId, out: &mut Rendering) -> Result<(), RenderError> {
    for &instance in topology.instances_on(node) {
        let id = topology[instance].service;
        let passwords = initial_passwords(topology, id);
        if passwords.is_empty() || !topology[id].is_container() || topology[id].is_job() {
            continue;
        }
        let folder = format!("nodes/{}/passwords/{}", topology[node].name, topology.container_name(instance));
        // With a variable and its `_FILE`, the image refuses to start.
        let texts: BTreeMap<&str, String> =
            passwords.into_iter().filter_map(|password| Some((password.variable, password.text?))).collect();
        for (variable, text) in texts {
            let template = secrets::template(&topology.segments_on(node, &text));
            out.file(&format!("{folder}/{variable}.template"), template, Mode::Plain)?;
        }
        let Some(scripts) = password_scripts(topology, id) else { continue };
        for (name, script) in [("login", &scripts.login), ("change", &scripts.change)] {
            let text = format!("{}\n{}\n", scripts.setup.trim_end(), script.trim_end());
            out.file(&format!("{folder}/{name}"), text, Mode::Plain)?;
        }
    }
    Ok(())
}
