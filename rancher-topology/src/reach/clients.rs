//! The `clients` of listener rules, as a gate on the path through a load balancer.

use std::net::IpAddr;

use super::Reach;
use super::answer::{Cause, ReachEndpoint, Refusal};
use super::path::Path;
use crate::flow::ConnectionEndpoint;
use crate::policy::Endpoints;
use crate::topology::{Listener, LoadBalancerId, RuleClient, RuleClientId, TargetGroup};

impl Reach<'_> {
    /// Checks the last hop of a path, which ends at a listener, against the clients of the groups that lead on to the server.
    pub(super) fn among_clients<'q>(
        &self,
        path: Path<'q>,
        balancer: LoadBalancerId,
        listener: &Listener,
        leads_on: impl Fn(&TargetGroup) -> bool,
    ) -> Path<'q> {
        // Several rules can lead to one server, and a request for a domain passes only one of them.
        let clients = match path.question.route {
            Some(route) => route.settings.clients.iter().collect(),
            None => listener.clients_of(leads_on).unwrap_or_default(),
        };
        self.only_for(path, balancer, &clients)
    }

    /// Checks the last hop of a path against `clients`. An empty list allows every client.
    pub(super) fn only_for<'q>(
        &self,
        mut path: Path<'q>,
        balancer: LoadBalancerId,
        clients: &[&RuleClient],
    ) -> Path<'q> {
        if clients.is_empty() {
            return path;
        }
        if let ReachEndpoint::End(ConnectionEndpoint::Instance(id)) = path.question.client
            && clients.iter().any(|client| client.id == RuleClientId::Service(self.topology[*id].service))
        {
            return path;
        }
        let balancer = &self.topology[balancer];
        let allowed = Endpoints::networks(clients.iter().flat_map(|client| &client.addresses).copied());
        let proxies = balancer.haproxy.iter().flat_map(|haproxy| &haproxy.trusted_proxies);
        let trusted = Endpoints::networks(proxies.copied());
        let is_tunnel = matches!(path.question.client, ReachEndpoint::End(ConnectionEndpoint::Instance(id))
            if balancer.fronts().contains(&self.topology[self.topology[*id].service].name));
        let (sources, is_certain) = self.possible_sources(path.question.client);
        path.cuts.extend([allowed.clone(), trusted.clone()]);
        if is_certain && sources.is_subset(&allowed) && !sources.meets(&trusted) {
            return path;
        }
        let names: Vec<String> = clients.iter().map(|client| format!("`{}`", client.name)).collect();
        let limit = format!("`{}` forwards these requests only for {}", balancer.name, names.join(" and "));
        let doubt = if is_tunnel || sources.meets(&trusted) {
            format!("{limit}, and a trusted proxy names the client")
        } else if sources.meets(&allowed) {
            format!("{limit}, and the client can have another address")
        } else {
            return path.refused(Refusal {
                cause: Cause::NotAmongClients,
                words: limit,
                change: None,
                note: Some(
                    "to allow this client, add an endpoint with its addresses to `clients`".to_owned(),
                ),
            });
        };
        if let Some(last) = path.last() {
            last.doubts.push(doubt);
        }
        path
    }

    /// Returns the possible source addresses of a client, and `true` if the client is that whole set and not one unknown member.
    fn possible_sources(&self, client: &ReachEndpoint) -> (Endpoints, bool) {
        match client {
            ReachEndpoint::Internet(addresses) | ReachEndpoint::Addresses(addresses) => {
                (addresses.clone(), true)
            }
            ReachEndpoint::End(ConnectionEndpoint::External(id)) => (self.addresses_of_host(*id), false),
            ReachEndpoint::End(_) => {
                let Some(node) = self.node(client) else { return (Endpoints::default(), false) };
                let node = &self.topology[node];
                let addresses = node.public.iter().copied().chain([IpAddr::V4(node.address)]);
                (Endpoints::networks(addresses.map(ipnet::IpNet::from)), false)
            }
        }
    }
}
