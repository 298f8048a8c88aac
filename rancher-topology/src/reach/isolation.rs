//! The effects of internal and separate bridges on a path.

use super::Reach;
use super::answer::{Cause, ReachEndpoint, Refusal};
use super::path::Path;
use crate::flow::FlowEndpoint;
use crate::topology::ServiceId;

impl Reach<'_> {
    /// Blocks the first hop of a client that has only internal networks, or none.
    ///
    /// An internal network still reaches its own node, at the address of the bridge. Source: Docker Docs,
    /// `docker network create`, "Network internal mode".
    pub(super) fn leaving<'q>(
        &self,
        mut path: Path<'q>,
        client: &ReachEndpoint,
        stays_on_node: bool,
    ) -> Path<'q> {
        let topology = self.topology;
        let Some(FlowEndpoint::Service(id)) = self.party(client) else { return path };
        if !topology.is_isolated(id) {
            return path;
        }
        let words = self.isolation(id);
        if !stays_on_node || topology.bridges_of(id).is_empty() {
            let note = Some(self.end_of_isolation(id));
            return path.refused(Refusal { cause: Cause::NoRoute, words, change: None, note });
        }
        if let Some(last) = path.last() {
            last.doubts.push(format!("{words}, so it reaches its node only at the address of the bridge"));
        }
        path
    }

    /// Replaces the advice to publish a port where that cannot work, or where a shared bridge would do.
    pub(super) fn with_bridges(
        &self,
        refusal: Refusal,
        client: &ReachEndpoint,
        server: ServiceId,
    ) -> Refusal {
        let topology = self.topology;
        let neighbour = match self.party(client) {
            Some(FlowEndpoint::Service(id)) if self.has_own_network(client) => {
                Some(topology.namespace_service(id))
            }
            _ => None,
        };
        let is_near = self.node(client).is_some_and(|node| topology.instance_on(server, node).is_some());
        let shared = neighbour.zip(topology.bridges_of(server).first()).filter(|_| is_near).map(|(client, bridge)| {
            let (client, bridge) = (&topology[client].name, &topology[*bridge].name);
            format!("the two services share no network: to connect them, add `{bridge}` to `network` of `{client}`")
        });
        if !topology.is_isolated(server) {
            return Refusal { note: shared, ..refusal };
        }
        Refusal {
            words: format!("{}, so Docker publishes none of its ports", self.isolation(server)),
            change: None,
            note: shared.or_else(|| Some(self.end_of_isolation(server))),
            ..refusal
        }
    }

    fn isolation(&self, service: ServiceId) -> String {
        let networks = if self.topology.bridges_of(service).is_empty() {
            "no network"
        } else {
            "only internal networks"
        };
        format!("`{}` has {networks}", self.topology[service].name)
    }

    fn end_of_isolation(&self, service: ServiceId) -> String {
        let owner = &self.topology[self.topology.namespace_service(service)].name;
        format!("`network` of `{owner}` needs `default`, or a bridge that is not internal")
    }
}
