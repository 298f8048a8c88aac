//! The table and the CSV of `matrix --services`.

use std::fmt::Write as _;

use crate::answers::matrix::{ByService, Certainty};
use rancher_topology::Topology;
use rancher_topology::document::ContainerFirewall;
use rancher_topology::topology::Origin;

use super::topology::wrap;

/// The width at which each column wraps.
const WIDTHS: [usize; 4] = [26, 16, 24, 8];

pub(super) fn table(topology: &Topology, connections: &[ByService]) -> String {
    let mut rows = Vec::new();
    let mut is_uncertain = false;
    for connection in connections {
        let mut ports = connection.ports.join(", ");
        ports.extend(connection.through.as_ref().map(|listener| format!(" through {listener}")));
        if matches!(connection.admitted, Certainty::Possibly) {
            ports.push_str(" (?)");
            is_uncertain = true;
        }
        let declared = if connection.declared { "yes" } else { "no" };
        let row = [connection.clients.join(", "), connection.server.clone(), ports, declared.to_owned()];
        rows.extend(wrap(&row, WIDTHS));
    }
    let mut text = crate::cli::table::table(["FROM", "TO", "PORTS", "DECLARED"], &rows);
    if rows.is_empty() {
        text.push_str("No service or endpoint reaches a service.\n");
    }
    if is_uncertain {
        text.push_str("(?) depends on addresses or routes that are unknown before deployment.\n");
    }
    match *topology.container_firewall {
        ContainerFirewall::Enforce => {}
        ContainerFirewall::Report => text.push_str(
            "`container-firewall: enforce` would block the undeclared connections of containers.\n",
        ),
        _ if topology.enforces_outbound_rules() => {}
        _ => text.push_str("No node filters outbound traffic, apart from that of internal bridges.\n"),
    }
    if let Origin::Assumed(reason) = topology.container_firewall.origin
        && !topology.has_container_firewall()
    {
        let _ = writeln!(text, "`container-firewall` is off, because {reason}.");
    }
    text
}

pub(super) fn csv(connections: &[ByService]) -> String {
    let mut text = "from,to,ports,through,declared,admitted\n".to_owned();
    for ByService { clients, server, ports, through, declared, admitted, .. } in connections {
        let (ports, through) = (ports.join(" "), through.as_deref().unwrap_or_default());
        for client in clients {
            let _ = writeln!(text, "{client},{server},{ports},{through},{declared},{}", admitted.as_str());
        }
    }
    text
}
