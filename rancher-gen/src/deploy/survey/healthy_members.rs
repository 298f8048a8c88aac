//! The members that a node of a healthy cluster would report.

use rancher_topology::product::member_scripts;
use rancher_topology::topology::{DatabaseCluster, NodeId, Topology};

use crate::remote::protocol::database::DatabaseState;
use crate::remote::protocol::members::{ListedMember, MemberRole};
use crate::remote::protocol::state::NodeState;

/// The first node of a service is assumed to lead.
pub(super) fn add(state: &mut NodeState, topology: &Topology, node: NodeId) {
    for (instance, _) in topology.processes_on(node) {
        let id = topology[instance].service;
        let Some(scripts) = member_scripts(topology, id) else { continue };
        let service = &topology[id];
        state.once_healthy.push(service.name.to_string());
        if let Some(cluster) = topology.database_cluster_of(id) {
            state.member_key_digest = Some(cluster.name.to_string());
            if cluster.server == id {
                state.postgresql_folder = Some(DatabaseCluster::data_folder(cluster.major));
                let leads = service.placement.first() == Some(&node);
                state.database = Some(DatabaseState { runs: true, leads, ..DatabaseState::default() });
            }
        }
        let votes = !scripts.add.is_empty();
        if !votes && service.placement.first() != Some(&node) {
            continue;
        }
        for member in &service.placement {
            let role = match (votes, *member == node) {
                (true, _) => MemberRole::Voter,
                (false, true) => MemberRole::Leader,
                (false, false) => MemberRole::Replica,
            };
            state.members.push(ListedMember {
                service: service.name.to_string(),
                role,
                name: topology[*member].name.to_string(),
                address: topology[*member].address.to_string(),
                number: u8::from(votes).to_string(),
            });
        }
    }
}
