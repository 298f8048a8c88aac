//! Fills in the values of a service that come from its product.

use super::Resolver;
use crate::diagnostic::Diagnostic;
use crate::document::{self, ProductPort};
use crate::scalar::{Ports, Publish};
use crate::topology::{Known, Membership, Runtime, Service, ServiceNetwork};

/// The longest range that is published by default. Docker starts a proxy process for each published port.
const MOST_PUBLISHED: u32 = 100;

impl Resolver<'_> {
    pub(super) fn product_defaults(&mut self, service: &mut Service, spec: &document::Service) {
        let Some(mut product) = service.product.take() else { return };
        if spec.quorum.is_none() && product.is_voter() {
            service.quorum = Known::assumed(product.facts.quorum, Membership::REASON);
        }
        if spec.active_passive.is_none() {
            service.active_passive =
                Known::assumed(product.is_active_passive(service.placement.len()), Membership::REASON);
        }
        if spec.listen.is_none() {
            let mut all: Vec<Ports> = Vec::new();
            let own = product.open_ports().filter_map(ProductPort::ports);
            for ports in own.chain(service.listen.iter().copied()) {
                if !includes(&all, ports) {
                    all.push(ports);
                }
            }
            service.listen = Known::assumed(all, Membership::REASON);
        }
        if let Runtime::Process(process) = &mut service.runtime
            && process.data.is_empty()
        {
            process.data.extend(product.data.iter().cloned());
        }
        product.publishes = spec.publish.is_empty()
            && !spec.publishes_nothing
            && (service.network.has_service_network() || !self.are_internal(service.network.bridges()))
            && service.network.is_only_bridged();
        if product.publishes {
            let same = |ports: &Ports| Publish {
                address: None,
                host: ports.range,
                container: ports.range,
                protocol: ports.protocol,
            };
            service.publish = service.listen.iter().map(same).collect();
        }
        self.check_publishable(service, &product);
        service.product = Some(product);
    }

    fn check_publishable(&mut self, service: &Service, product: &Membership) {
        if service.network == ServiceNetwork::Host {
            return;
        }
        let protocol = product.open_ports().find(|port| port.ports().is_none());
        let long =
            service.listen.iter().find(|ports| product.publishes && ports.range.len() > MOST_PUBLISHED);
        let why = match (protocol, long) {
            (Some(port), _) => format!("Docker cannot publish the protocol {}", port.port.value),
            (None, Some(ports)) => format!("Docker would start a proxy process for each port of {ports}"),
            (None, None) => return,
        };
        self.error(
            Diagnostic::error(
                "missing-key",
                format!("`{}` needs the host network", service.name),
                product.span,
            )
            .why(why)
            .help("write `network: host`"),
        );
    }
}

/// Returns whether each port of `ports` is in `all`.
fn includes(all: &[Ports], ports: Ports) -> bool {
    ports
        .range
        .iter()
        .all(|port| all.iter().any(|own| own.protocol == ports.protocol && own.range.contains(port)))
}
