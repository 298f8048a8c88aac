//! The answer of `matrix --services`, in the names of the file.

use rancher_topology::Topology;
use rancher_topology::reach::ServiceConnection;
use schemars::JsonSchema;
use serde::Serialize;

use super::Certainty;
use crate::answers::names;

/// Open connections from some clients to one server.
#[derive(Serialize, JsonSchema)]
pub(crate) struct ByService {
    /// The names of services and endpoints, or `internet`.
    pub clients: Vec<String>,
    /// The name of a service or a database.
    pub server: String,
    /// The ports that the server listens on: `5432/tcp`.
    pub ports: Vec<String>,
    /// The listener of a load balancer, if the declared or the only path leads through it: `sites:443`.
    pub through: Option<String>,
    /// False if the file has no `traffic-to` or site that needs these connections.
    pub declared: bool,
    /// `possibly` if the answer depends on addresses that are unknown before deployment.
    pub admitted: Certainty,
}

/// Joins the clients that have the same connection to a server.
pub(crate) fn by_service(topology: &Topology, connections: &[ServiceConnection]) -> Vec<ByService> {
    let mut rows = Vec::new();
    for to_server in connections.chunk_by(|one, next| one.server == next.server) {
        let mut groups: indexmap::IndexMap<_, Vec<String>> = indexmap::IndexMap::new();
        for one in to_server {
            let key = (names::services(&one.ports), one.through, one.is_declared, one.verdict);
            groups.entry(key).or_default().push(one.client.name(topology).to_owned());
        }
        for ((ports, through, declared, verdict), clients) in groups {
            rows.push(ByService {
                clients,
                server: to_server[0].server.name(topology).to_owned(),
                ports,
                through: through.map(|(id, port)| format!("{}:{port}", topology[id].name)),
                declared,
                admitted: Certainty::of(verdict),
            });
        }
    }
    rows
}
