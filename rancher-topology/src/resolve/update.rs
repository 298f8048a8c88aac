//! Decides how each service is replaced. The key `update` and the second port follow from that.

use std::collections::BTreeSet;

use super::Resolver;
use super::second_ports::SecondPorts;
use crate::diagnostic::{Diagnostic, Span};
use crate::document::{Provider, Quorum, Update};
use crate::product::named_or_recognised;
use crate::topology::{
    Known, NodeId, Replacement, ReplacementReason as Reason, Service, ServiceId, ServiceNetwork, StartedBy,
    Topology, written_volumes,
};

/// The starts of the labels with which Traefik and caddy-docker-proxy find their servers. Both can also run on the host.
const ROUTING_LABELS: [&str; 2] = ["traefik.", "caddy"];

impl Resolver<'_> {
    pub(super) fn updates(&mut self, topology: &mut Topology) {
        let owners = topology.services.iter().filter_map(|own| match own.network {
            ServiceNetwork::Of(owner) => Some(owner),
            _ => None,
        });
        let owners: BTreeSet<ServiceId> = owners.collect();
        let label_readers = topology.services.iter().filter(|service| service.mounts_docker_socket());
        let nodes_with_readers: BTreeSet<NodeId> =
            label_readers.flat_map(|service| service.placement.iter().copied()).collect();
        // After an error, the placements and the ports can be incomplete.
        let ports = self.diagnostics.is_empty().then(|| SecondPorts::new(topology));

        for (id, spec) in topology.service_ids().zip(self.document.services.values()) {
            let written = spec.update.as_ref().map(|update| update.value);
            let conflict = conflict(topology, id, owners.contains(&id));
            if let (Some(update), Some(reason)) = (&spec.update, conflict)
                && update.value == Update::StartFirst
                && !self.lost.values
            {
                self.diagnostics.push(cannot_start_first(&topology[id], reason, update.span));
            }

            // The ways depend on whether the file leaves the choice to us.
            topology.parts.services[id.position()].update = written.map(Known::stated);
            let service = &topology[id];
            let reason = match conflict {
                // A health check alone would not change the way of such a service.
                Some(Reason::NoHealthCheck) if written.is_none() && !service.has_domain => {
                    reason_to_stop_first(topology, service, written)
                }
                _ => conflict.or_else(|| reason_to_stop_first(topology, service, written)),
            };
            let mut replacement = match (reason, &ports) {
                (Some(reason), _) => Replacement::StopFirst(reason),
                (None, Some(ports)) => ports.replacement(topology, id),
                (None, None) => Replacement::StartTwice { reason: Reason::NoSiteProxy, second_port: None },
            };
            if let Some(reason) = reason_to_start_twice(topology, id, &nodes_with_readers) {
                replacement = replacement.limited_by(reason, service);
            }
            set_replacement(&mut topology.parts.services[id.position()], replacement);
        }
    }
}

fn set_replacement(service: &mut Service, replacement: Replacement) {
    service.replacement = replacement;
    service.second_port = replacement.second_port();
    if service.update.is_some() || !service.has_domain {
        return;
    }
    service.update = Some(match replacement {
        Replacement::StopFirst(reason) => Known::assumed(Update::StopFirst, reason.cause()),
        _ if service.placement.len() > 1 => {
            Known::assumed(Update::StartFirst, "it has a domain, and no writable volume")
        }
        _ => Known::assumed(Update::StartFirst, "it is the only instance behind its domain"),
    });
}

fn cannot_start_first(service: &Service, reason: Reason, span: Span) -> Diagnostic {
    let help = if reason == Reason::NoHealthCheck { reason.remedy() } else { None };
    Diagnostic::error("wrong-value", format!("`{}` cannot start first, because {reason}", service.name), span)
        .why("two containers would run side by side, until a health check lets the new one take over")
        .help(help.unwrap_or("remove `update`"))
}

fn first(reasons: &[(bool, Reason)]) -> Option<Reason> {
    reasons.iter().find(|(holds, _)| *holds).map(|(_, reason)| *reason)
}

/// Returns why no second container of a service can run beside the first.
fn conflict(topology: &Topology, id: ServiceId, shares_network: bool) -> Option<Reason> {
    let own = &topology[id];
    first(&[
        (own.is_job(), Reason::Job),
        (!own.is_container(), Reason::HostProcess),
        (own.started_by != StartedBy::Person, Reason::Starter),
        (
            named_or_recognised(topology, id).is_some_and(crate::document::Product::has_single_writer),
            Reason::Database,
        ),
        (*own.active_passive || *own.quorum == Quorum::Majority, Reason::Cluster),
        (own.network == ServiceNetwork::Host, Reason::HostNetwork),
        (shares_network || matches!(own.network, ServiceNetwork::Of(_)), Reason::SharedNamespace),
        (!own.options.addresses.is_empty(), Reason::FixedAddress),
        (own.certificate.is_some(), Reason::OwnCertificate),
        (own.health.is_none(), Reason::NoHealthCheck),
    ])
}

/// Returns why a service stops first although two containers could run.
fn reason_to_stop_first(topology: &Topology, service: &Service, written: Option<Update>) -> Option<Reason> {
    match written {
        Some(Update::StartFirst) => None,
        Some(Update::StopFirst) => Some(Reason::Written),
        // The volume comes before the missing `domain`, because the service can be a database that we do not know.
        None => first(&[
            (service.has_domain && *topology.network.provider == Provider::Aws, Reason::AwsBalancer),
            (written_volumes(service).next().is_some(), Reason::WritableVolume),
            (!service.has_domain, Reason::NotASite),
        ]),
    }
}

/// A container that stays has its final names, labels and log from its start, and so before it is healthy.
fn reason_to_start_twice(
    topology: &Topology,
    id: ServiceId,
    nodes_with_readers: &BTreeSet<NodeId>,
) -> Option<Reason> {
    let service = &topology[id];
    let has_other_name =
        topology.instances_of(id).any(|instance| topology.container_name(instance) != service.name);
    let has_reader = service.placement.iter().any(|node| nodes_with_readers.contains(node));
    let has_read_label = service
        .labels
        .iter()
        .any(|(key, _)| has_reader || ROUTING_LABELS.iter().any(|start| key.starts_with(start)));
    let driver = service.logging.driver.as_deref();
    first(&[
        (has_other_name || !service.options.aliases.is_empty(), Reason::Aliases),
        (has_read_label, Reason::Labels),
        (!matches!(driver, None | Some("json-file" | "local" | "none")), Reason::LogDriver),
    ])
}
