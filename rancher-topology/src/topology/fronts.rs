//! The visitors that a CDN or a tunnel brings to a site. None of their packets reaches a node, so no rule shows them.

use ipnet::IpNet;

use super::external::is_private;
use super::{DomainRoute, Endpoint, RuleSettings, TargetGroup, Topology};
use crate::scalar::{Name, Ports, Protocol};

impl Topology {
    /// Returns the entry of `behind` that can pass the requests of one of these clients to a route.
    #[must_use]
    pub fn front_of_route(&self, clients: &[Endpoint], route: &DomainRoute) -> Option<&Name> {
        let front = self[route.balancer].fronts().first()?;
        if self.has_visitor(clients, &route.settings) { Some(front) } else { None }
    }

    /// Like [`Self::front_of_route`], for any site of these servers.
    #[must_use]
    pub fn front_between(
        &self,
        clients: &[Endpoint],
        servers: &[Endpoint],
        ports: Option<Ports>,
    ) -> Option<&Name> {
        let unrestricted = RuleSettings::default();
        for balancer in self.load_balancers.iter().filter(|balancer| !balancer.fronts().is_empty()) {
            for listener in &balancer.listeners {
                let rules = listener.rules.iter().map(|rule| (listener.group_of(rule), &rule.settings));
                for (group, settings) in
                    rules.chain(listener.default_group().map(|group| (group, &unrestricted)))
                {
                    if servers.iter().any(|server| self.is_target(*server, group, ports))
                        && self.has_visitor(clients, settings)
                    {
                        return balancer.fronts().first();
                    }
                }
            }
        }
        None
    }

    fn is_target(&self, server: Endpoint, group: &TargetGroup, ports: Option<Ports>) -> bool {
        let service = match server {
            Endpoint::Service(id) => id,
            Endpoint::Instance(id) => self[id].service,
            _ => return false,
        };
        let Some(port) = self.served_port(&self[service], group, group.forward.port) else { return false };
        ports.is_none_or(|ports| ports.protocol == Protocol::Tcp && ports.range.contains(port))
    }

    /// True if a client has a public address that a rule accepts.
    fn has_visitor(&self, clients: &[Endpoint], settings: &RuleSettings) -> bool {
        let allowed = settings.client_ranges();
        let is_allowed = |range: &IpNet| {
            let overlaps = |visitors: &IpNet| visitors.contains(range) || range.contains(visitors);
            !is_private(range) && (allowed.is_empty() || allowed.iter().any(overlaps))
        };
        clients.iter().any(|client| match client {
            Endpoint::Internet => allowed.is_empty() || !allowed.iter().all(is_private),
            Endpoint::Network(range) => is_allowed(range),
            Endpoint::External(id) => self[*id].networks().iter().any(is_allowed),
            _ => false,
        })
    }
}
