//! The folder `installer/second-ports`, which tells that a node and its proxy are ready for the second port of a site.
//!
//! A file has the number of that port as its name. It contains the first port, and `alternates` or `temporary`.

use std::collections::BTreeMap;

use rancher_topology::topology::{NodeId, SecondPort, Topology};

use super::{Context, RenderError, Rendering};
use crate::tree::Mode;

pub(crate) const FOLDER: &str = "installer/second-ports/";

/// The start of the variable of a compose file that has the present host port of a site.
const VARIABLE: &str = "${RANCHER_GEN_PORT_";

pub(super) fn render(cx: &Context<'_>, node: NodeId, out: &mut Rendering) -> Result<(), RenderError> {
    for (port, second) in on_node(cx.topology, node) {
        let usage = if second.alternates { "alternates" } else { "temporary" };
        let path = format!("nodes/{}/{FOLDER}{port}", cx.topology[node].name);
        out.file(&path, format!("{} {usage}\n", second.first.host), Mode::Plain)?;
    }
    Ok(())
}

/// Returns the second ports of a node's own sites, and of the sites behind its proxy.
fn on_node(topology: &Topology, node: NodeId) -> BTreeMap<u16, SecondPort> {
    let own =
        topology.containers_on(node).filter_map(|instance| topology[topology[instance].service].second_port);
    let proxies = topology.haproxies().filter(|(_, haproxy)| haproxy.nodes.contains(&node));
    let groups = proxies.flat_map(|(id, _)| topology[id].target_groups());
    let behind = groups.filter_map(|group| topology.second_port_behind(group));
    own.chain(behind).map(|second| (second.port, second)).collect()
}

/// Returns the second ports that a folder with these files has.
pub(crate) fn in_folder<'a>(paths: impl Iterator<Item = &'a str>) -> Vec<u16> {
    paths.filter_map(|path| path.strip_prefix(FOLDER)?.parse().ok()).collect()
}

/// Returns the nodes whose proxies forward to a second port.
pub(crate) fn proxies_of(topology: &Topology, second: SecondPort) -> Vec<NodeId> {
    let mut nodes = Vec::new();
    for (id, haproxy) in topology.haproxies() {
        let mut groups =
            topology[id].target_groups().filter(|group| second.first.host.contains(group.forward.port));
        if groups.any(|group| topology.second_port_behind(group) == Some(second)) {
            nodes.extend(&haproxy.nodes);
        }
    }
    nodes
}

/// Returns the entry of `ports` for a site whose ports take turns, with its quotes.
pub(super) fn variable_entry(second: SecondPort) -> String {
    let first = second.first.host;
    format!("\"{VARIABLE}{first}:-{first}}}:{}\"", second.first.container)
}

/// Returns a line of a compose file as Compose reads it while the container has its first port.
pub(super) fn at_first_port(line: &str) -> String {
    if let Some((start, variable)) = line.split_once(VARIABLE)
        && let Some((_, default)) = variable.split_once(":-")
    {
        return format!("{start}{}", default.replacen('}', "", 1));
    }
    line.to_owned()
}
