//! The nodes that have yet to learn the second port of a site.

use rancher_topology::Topology;
use rancher_topology::topology::{NodeId, SecondPort};

use super::Survey;
use crate::output::second_ports::proxies_of;

impl Survey {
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
