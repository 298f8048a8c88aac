//! The second ports of sites, as far as the nodes can use them.

use rancher_topology::Topology;
use rancher_topology::topology::{NodeId, SecondPort};

use super::Survey;
use crate::output::second_ports::proxies_of;

impl Survey {
    /// Returns the second port of a container. With older templates, the node's folder has none.
    pub(in crate::deploy) fn second_port(
        &self,
        topology: &Topology,
        node: NodeId,
        container: &str,
    ) -> Option<SecondPort> {
        let known = &self.of(node).pending.second_ports;
        if known.is_empty() {
            return None;
        }
        let instance = topology.containers_on(node).find(|id| topology.container_name(*id) == container)?;
        topology[topology[instance].service].second_port.filter(|second| known.contains(&second.port))
    }

    /// Like `second_port`, if the container's stand-in can stay.
    pub(in crate::deploy) fn alternating_port(
        &self,
        topology: &Topology,
        node: NodeId,
        container: &str,
    ) -> Option<SecondPort> {
        self.second_port(topology, node, container).filter(|second| second.alternates)
    }

    /// Returns the running nodes that need an installation before a container of `node` can use its second port.
    pub(in crate::deploy) fn unprepared_for(
        &self,
        topology: &Topology,
        node: NodeId,
        second: SecondPort,
    ) -> Vec<NodeId> {
        let is_new_port = self.of(node).pending.learns_second_port(second.port);
        let mut nodes = proxies_of(topology, second);
        nodes.push(node);
        nodes.retain(|other| {
            let machine = self.of(*other);
            if machine.is_skipped {
                return is_new_port;
            }
            machine.state.installed && machine.pending.learns_second_port(second.port)
        });
        nodes
    }
}
