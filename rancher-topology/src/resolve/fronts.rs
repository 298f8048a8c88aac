//! Resolves `behind`: the endpoints and services in front of HAProxy.
//!
//! Each becomes a declared client of an internal load balancer, in a copy of the document. A container gets a separate
//! bridge, because HAProxy could not tell it from its neighbours in the service network.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use ipnet::IpNet;

use super::Resolver;
use crate::diagnostic::Diagnostic;
use crate::document::{self, Document, LoadBalancerKind, OneOrMany, Scheme, Scope, Spanned, TrafficTo};
use crate::scalar::{Connection, Name};
use crate::topology::{NodeId, Service, ServiceNetwork, Topology};

/// Returns the document with the connections and bridges of the fronts, or `None` if it has no front.
pub(super) fn expand(written: &Document) -> Option<Document> {
    written.load_balancers.values().find(|balancer| !balancer.behind.is_empty())?;
    let mut document = written.clone();
    for (name, balancer) in &written.load_balancers {
        if balancer.kind.as_deref() != Some(&LoadBalancerKind::Haproxy) {
            continue;
        }
        for front in &balancer.behind {
            if let Some(endpoint) = document.endpoints.get_mut(front) {
                connect(&mut endpoint.traffic_to, name, front);
            } else if let Some(service) = document.services.get_mut(front) {
                connect(&mut service.traffic_to, name, front);
                if service.is_container() && service.network.is_none() && service.network_of.is_none() {
                    service.network = Some([front.clone()].into_iter().collect());
                    let bridge = Spanned::new(document::Bridge::default(), front.span);
                    document.bridges.entry(front.clone()).or_insert(bridge);
                }
            }
        }
    }
    Some(document)
}

/// A written entry stays, so that it can name a single port.
fn connect(traffic_to: &mut OneOrMany<Spanned<TrafficTo>>, balancer: &Name, front: &Spanned<Name>) {
    if traffic_to.iter().all(|traffic| traffic.to.to != *balancer) {
        let to = Connection { kind: None, to: balancer.clone(), ports: None };
        traffic_to.0.push(Spanned::new(TrafficTo { to, through: None, scope: Scope::default() }, front.span));
    }
}

impl Resolver<'_> {
    /// Returns the source addresses of the fronts of a load balancer, as its `proxies` see them.
    pub(super) fn front_ranges(
        &mut self,
        topology: &Topology,
        spec: &document::LoadBalancer,
        proxies: &[NodeId],
    ) -> Vec<IpNet> {
        let document = self.document;
        self.refuse_keys_beside_fronts(spec);
        let mut ranges = Vec::new();
        for front in &spec.behind {
            if let Some(endpoint) = topology.externals.iter().find(|endpoint| endpoint.name == front.value) {
                // An endpoint with only a `host` has the error of every such client.
                if endpoint.is_anywhere() && endpoint.host.is_none() && !self.lost.values {
                    let message = format!(
                        "`{}` has every address, so everyone could name a false visitor",
                        front.value
                    );
                    self.contradiction(
                        front.span,
                        message,
                        "write the ranges that its provider publishes into its `addresses`",
                    );
                }
                ranges.extend(&endpoint.addresses);
            } else if let Some(service) = topology.services.iter().find(|service| service.name == front.value)
            {
                match ranges_of_tunnel(topology, service, spec, proxies) {
                    Ok(of_tunnel) => ranges.extend(of_tunnel),
                    Err(help) => {
                        let message =
                            format!("the proxy could not tell `{}` from other clients", front.value);
                        self.contradiction(front.span, message, &help);
                    }
                }
            } else {
                let known =
                    document.endpoints.keys().chain(document.services.keys()).map(|name| name.as_str());
                self.dangling("endpoint or service", &["endpoints", "services"], front, known);
            }
        }
        ranges
    }

    fn refuse_keys_beside_fronts(&mut self, spec: &document::LoadBalancer) {
        let Some(front) = spec.behind.first() else { return };
        let public = spec.scheme.as_ref().filter(|scheme| scheme.value == Scheme::InternetFacing);
        let keys = [
            ("scheme", public.map(|scheme| scheme.span)),
            ("trusted-proxies", spec.trusted_proxies.first().map(|range| range.span)),
        ];
        for (key, span) in keys {
            let Some(span) = span else { continue };
            self.error(
                Diagnostic::error("wrong-value", format!("`{key}` contradicts `behind`"), span)
                    .also(front.span, "only this client is allowed and trusted")
                    .help(format!(
                        "remove `{key}`. To keep the ports open for everyone, write only `trusted-proxies`"
                    )),
            );
        }
    }
}

/// Returns the source addresses that only this service has, or else the remedy.
fn ranges_of_tunnel(
    topology: &Topology,
    tunnel: &Service,
    spec: &document::LoadBalancer,
    proxies: &[NodeId],
) -> Result<Vec<IpNet>, String> {
    // From another node, all containers have that node's address.
    if spec.address.is_some() || !tunnel.placement.iter().all(|node| proxies.contains(node)) {
        return Err(format!(
            "run `{}` only on nodes of the load balancer, and give that no `address`",
            tunnel.name
        ));
    }
    if tunnel.network == ServiceNetwork::Host {
        return Ok(vec![IpAddr::V4(Ipv4Addr::LOCALHOST).into(), IpAddr::V6(Ipv6Addr::LOCALHOST).into()]);
    }
    for service in &topology.services {
        if matches!(service.network, ServiceNetwork::Of(owner) if topology[owner].name == tunnel.name) {
            return Err(format!(
                "remove the `network-of` of `{}`, which gives it the same address",
                service.name
            ));
        }
    }
    if let Some(network) = &tunnel.own_network {
        return Ok(vec![network.subnet.into()]);
    }
    if let [bridge] = tunnel.network.bridges()[..]
        && !tunnel.network.has_service_network()
        && !topology[bridge].existing
        && topology.services.iter().filter(|service| service.network.bridges().contains(&bridge)).count() == 1
        && let Some(range) = &topology[bridge].cidr
    {
        return Ok(vec![range.value.into()]);
    }
    Err(format!(
        "remove the `network` of `{}`, so that it gets a bridge that no other service is in",
        tunnel.name
    ))
}
