//! The key `update`: its default, and the services that cannot run twice on a node.

use std::collections::BTreeSet;

use super::{Resolver, second_ports};
use crate::collections::CollectBTree as _;
use crate::diagnostic::Diagnostic;
use crate::document::{Provider, Quorum, Update};
use crate::product::{named_or_recognised, written_volumes};
use crate::topology::{Known, ServiceId, ServiceNetwork, StartedBy, StopFirstReason, Topology};

impl Resolver<'_> {
    pub(super) fn updates(&mut self, topology: &mut Topology) {
        let owners = topology.services.iter().filter_map(|own| match own.network {
            ServiceNetwork::Of(owner) => Some(owner),
            _ => None,
        });
        let owners: BTreeSet<ServiceId> = owners.collect_btree();
        for (id, spec) in topology.service_ids().zip(self.document.services.values()) {
            let conflict = || conflict(topology, id, owners.contains(&id));
            // After an error, the placements and the ports can be incomplete.
            let is_site = !spec.domain.is_empty() && self.diagnostics.is_empty();
            let second_port = if is_site { second_ports::of(topology, id) } else { None };
            let update = match &spec.update {
                None if spec.domain.is_empty() => continue,
                None => {
                    let reason =
                        conflict().or_else(|| reason_to_stop_first(topology, id, second_port.is_some()));
                    topology.services[id.position()].stop_first_reason = reason;
                    match reason {
                        Some(reason) => Known::assumed(Update::StopFirst, reason.text()),
                        None if topology[id].placement.len() > 1 => {
                            Known::assumed(Update::StartFirst, "it has a domain, and no writable volume")
                        }
                        None => {
                            Known::assumed(Update::StartFirst, "it is the only instance behind its domain")
                        }
                    }
                }
                Some(update) => {
                    let is_checked = update.value == Update::StartFirst && !self.lost.values;
                    self.diagnostics.extend(conflict().filter(|_| is_checked).map(|reason| {
                        let message = format!("`{}` cannot start first, because {}", topology[id].name, reason.text());
                        Diagnostic::error("wrong-value", message, update.span)
                            .why("two containers would run side by side, until a health check lets the new one take over")
                            .help(if reason == StopFirstReason::NoHealthCheck { "add one, such as `health: /up`" } else { "remove `update`" })
                    }));
                    Known::stated(update.value)
                }
            };
            let service = &mut topology.services[id.position()];
            service.update = Some(update);
            if service.starts_first() {
                service.second_port = second_port;
            }
        }
    }
}

fn first(reasons: &[(bool, &'static str)]) -> Option<&'static str> {
    reasons.iter().find(|(holds, _)| *holds).map(|(_, reason)| *reason)
}

/// Returns why no second container of a service can run beside the first.
fn conflict(topology: &Topology, id: ServiceId, shares_network: bool) -> Option<StopFirstReason> {
    let own = &topology[id];
    let setting = first(&[
        (own.is_job(), "it is a job"),
        (!own.is_container(), "it is no container"),
        (own.started_by != StartedBy::Person, "another service starts it"),
        (
            named_or_recognised(topology, id).is_some_and(crate::document::Product::has_single_writer),
            "it is a database",
        ),
        (*own.active_passive || *own.quorum == Quorum::Majority, "its instances form a cluster"),
        (own.network == ServiceNetwork::Host, "it uses the network of the host"),
        (shares_network || matches!(own.network, ServiceNetwork::Of(_)), "it shares a network namespace"),
        (!own.options.addresses.is_empty(), "it has a fixed address"),
        (own.certificate.is_some(), "it has its own `certificate`"),
    ]);
    if let Some(text) = setting {
        return Some(StopFirstReason::CannotRunTwice(text));
    }
    if own.health.is_none() {
        return Some(StopFirstReason::NoHealthCheck);
    }
    None
}

fn reason_to_stop_first(
    topology: &Topology,
    id: ServiceId,
    has_second_port: bool,
) -> Option<StopFirstReason> {
    let writes = written_volumes(&topology[id]).next().is_some();
    if topology[id].placement.len() > 1 && (writes || !has_second_port) {
        return Some(StopFirstReason::OtherInstancesServe);
    }
    if *topology.network.provider == Provider::Aws {
        return Some(StopFirstReason::AwsKeepsConnections);
    }
    if writes {
        return Some(StopFirstReason::WritableVolume);
    }
    None
}
