//! Requests for a domain.
//!
//! Such a request always passes a listener of the domain's load balancer, so other paths to the service do not count.

use super::Reach;
use super::answer::{Alike, Cause, Reachability, Refusal, Via};
use super::path::{Asked, Path};
use crate::scalar::Ports;
use crate::topology::{DomainRoute, Endpoint, RouteAction};

impl Reach<'_> {
    /// Follows the requests for `DOMAIN` or `DOMAIN/PATH` to their services. `ports` are ports of the load balancer.
    ///
    /// Returns the answer and the routes that it is about, or `None` if no listener names the domain. For a route without
    /// a service, such as a redirect, the answer is about the load balancer.
    #[must_use]
    pub fn ask_domain(
        &self,
        from: &[Endpoint],
        address: &str,
        ports: Option<Ports>,
    ) -> Option<(Reachability, Vec<DomainRoute>)> {
        let balancers = self.topology.balancers_of_domain(address);
        if balancers.is_empty() {
            return None;
        }
        let mut routes = Vec::new();
        let mut without_listener = Vec::new();
        if let Some(ports) = ports {
            for balancer in balancers {
                let own_routes = self.topology.routes_on_ports(address, balancer, ports);
                let mut all = self.ask(from, &[Endpoint::LoadBalancer(balancer)], Some(ports)).alike;
                all.retain(|alike| own_routes.iter().all(|route| alike.ports != Ports::tcp(route.port)));
                without_listener.extend(all);
                routes.extend(own_routes);
            }
        } else {
            routes = self.topology.routes_of_domain(address);
            // One open port is enough for a yes, and the redirect to HTTPS is open for everyone.
            let changes_port = |route: &DomainRoute| matches!(route.action, RouteAction::RedirectToPort(_));
            if !routes.iter().all(changes_port) {
                routes.retain(|route| !changes_port(route));
            }
        }
        let mut alike = Vec::new();
        for one in routes.iter().flat_map(|route| self.follow(from, route)) {
            if !alike.contains(&one) {
                alike.push(one);
            }
        }
        alike.extend(without_listener);
        Some((Reachability { alike, asked: ports }, routes))
    }

    fn follow(&self, from: &[Endpoint], route: &DomainRoute) -> Vec<Alike> {
        let ask = |server, port| {
            self.answer(from, &[server], Asked { ports: Ports::tcp(port), route: Some(route) })
        };
        let mut forwarded = Vec::new();
        for (service, port) in &route.servers {
            for mut alike in ask(Endpoint::Service(*service), *port) {
                alike.ways.retain(|way| way.via == Via::Balanced(route.balancer, route.port));
                let Some(best) = alike.ways.first() else { continue };
                alike.verdict = best.verdict;
                forwarded.push(alike);
            }
        }
        // An instance that asks for its own domain has no path to itself.
        if forwarded.is_empty() { ask(Endpoint::LoadBalancer(route.balancer), route.port) } else { forwarded }
    }

    /// Checks the last hop of a path, which ends at a listener, against the route of the query.
    pub(super) fn served_by_route<'q>(&self, path: Path<'q>) -> Path<'q> {
        let Some(route) = path.question.route else { return path };
        if route.action == RouteAction::NotFound {
            let balancer = &self.topology[route.balancer].name;
            return path.refused(Refusal {
                cause: Cause::NothingListens,
                words: format!(
                    "`{balancer}` has no site for this address on port {}, and answers 404",
                    route.port
                ),
                change: None,
                note: Some(
                    "check the path and the port, or give a service this address as its `domain`".to_owned(),
                ),
            });
        }
        self.only_for(path, route.balancer, &route.settings.clients.iter().collect::<Vec<_>>())
    }
}
