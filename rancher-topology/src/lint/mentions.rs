//! Finds the names of servers in the commands and environment variables of services.

use std::collections::{BTreeMap, BTreeSet};

use crate::flow::FlowEndpoint;
use crate::topology::{EnvironmentValue, ServiceId, Topology};
use crate::wording::words;

/// Maps each service to the services and databases that its command or environment mentions, if any.
///
/// A matching word can mean something else, such as a user name. The caller has to check the setting.
pub(crate) fn mentions(topology: &Topology) -> BTreeMap<ServiceId, BTreeSet<FlowEndpoint>> {
    let services = topology.service_ids().map(|id| (topology[id].name.as_str(), FlowEndpoint::Service(id)));
    let databases =
        topology.database_ids().map(|id| (topology[id].name.as_str(), FlowEndpoint::Database(id)));
    let servers: BTreeMap<&str, FlowEndpoint> = services.chain(databases).collect();
    let mentioned = |id: ServiceId| {
        let service = &topology[id];
        let variables = service.environment.iter().filter_map(|(_, value)| match value {
            EnvironmentValue::Literal(text) => Some(text),
            _ => None,
        });
        let arguments = service.arguments();
        let words = arguments.iter().chain(variables).flat_map(|text| words(text));
        let server = |word| {
            topology
                .aliased(id, word)
                .next()
                .map(FlowEndpoint::Service)
                .or_else(|| servers.get(word).copied())
        };
        let all: BTreeSet<FlowEndpoint> = words.filter_map(server).collect();
        (!all.is_empty()).then_some((id, all))
    };
    topology.service_ids().filter_map(mentioned).collect()
}
