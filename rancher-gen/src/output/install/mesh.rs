//! The folder `mesh/`: the script, the settings and the unit of a node's WireGuard tunnel.
//!
//! It names no other node. Their keys exist only on the machines, so a deployment passes the members to the script.

use rancher_topology::topology::NodeId;
use serde::Serialize;

use crate::output::{Context, RenderError, Rendering};
use crate::tree::Mode;

#[derive(Serialize)]
struct MeshSettings<'t> {
    node: &'t str,
    address: String,
    range: String,
    endpoint: String,
    machine_address: String,
}

pub(super) fn render(cx: &Context<'_>, node: NodeId, out: &mut Rendering) -> Result<(), RenderError> {
    let topology = cx.topology;
    let Some(mesh) = &topology.wireguard else { return Ok(()) };
    let settings = MeshSettings {
        node: &topology[node].name,
        address: topology[node].address.to_string(),
        range: mesh.cidr.to_string(),
        endpoint: mesh.endpoint(node).to_string(),
        machine_address: topology[node].machine_address.to_string(),
    };
    let folder = format!("nodes/{}/mesh", settings.node);
    out.template(cx, &format!("{folder}/mesh.conf"), "mesh/mesh.conf.j2", &settings)?;
    out.file(&format!("{folder}/mesh.service"), cx.shared("mesh/mesh.service.j2")?, Mode::Plain)?;
    out.file(&format!("{folder}/mesh.sh"), cx.shared("mesh/mesh.sh.j2")?, Mode::Executable)
}
