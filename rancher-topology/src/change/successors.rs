//! Recognises a service with stored data under a new name. Services have no `renamed-from`.
//!
//! It needs both topologies, so `fates` does not know it.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::ends::Matched;
use crate::product::{named_or_recognised, stored_data};
use crate::scalar::Image;
use crate::topology::{NodeId, Runtime, Service, ServiceId, Topology, TrafficTarget, written_volumes};

/// Pairs each removed service that has stored data with the new service that takes its place, if there is one.
pub(super) fn successors(old: &Topology, new: &Topology, matched: &Matched) -> Vec<(ServiceId, ServiceId)> {
    let gone = matched.services.iter().filter_map(|(before, after)| before.filter(|_| after.is_none()));
    let gone: Vec<Traits<'_>> =
        gone.filter(|id| !stored_data(old, *id).is_empty()).map(|id| Traits::of(old, id)).collect();
    if gone.is_empty() {
        return Vec::new();
    }
    let nodes: BTreeMap<NodeId, NodeId> = super::kept(&matched.nodes).collect();
    let added = matched.services.iter().filter_map(|(before, after)| after.filter(|_| before.is_none()));
    let mut candidates = Vec::new();
    for is in added.filter(|id| !new[*id].kind.is_tunnel()).map(|id| Traits::of(new, id)) {
        candidates.extend(
            gone.iter().filter_map(|was| Some((Reverse(was.likeness(&is, new, &nodes)?), was.id, is.id))),
        );
    }
    candidates.sort_unstable();
    let mut pairs: Vec<(ServiceId, ServiceId)> = Vec::new();
    for (_, before, after) in candidates {
        if pairs.iter().all(|pair| pair.0 != before && pair.1 != after) {
            pairs.push((before, after));
        }
    }
    pairs
}

/// The properties of a service that a rename usually keeps.
struct Traits<'t> {
    id: ServiceId,
    service: &'t Service,
    product: Option<&'t str>,
    /// The image without registry and tag, or the program or unit of a host process.
    program: &'t str,
    volumes: Vec<(&'t str, &'t str)>,
    clients: BTreeSet<&'t str>,
}

impl<'t> Traits<'t> {
    fn of(topology: &'t Topology, id: ServiceId) -> Self {
        let service = &topology[id];
        let is_client = |other: &&Service| {
            other.name != service.name
                && other
                    .traffic_to
                    .iter()
                    .any(|own| matches!(&own.to, TrafficTarget::Services(all) if all.contains(&id)))
        };
        Self {
            id,
            service,
            product: named_or_recognised(topology, id).map(|product| product.title.as_str()),
            program: match &service.runtime {
                Runtime::Process(process) => service.command.first().unwrap_or(&process.unit),
                Runtime::Container(container) => Image::of(&container.image).path(),
            },
            volumes: written_volumes(service).collect(),
            clients: topology.services.iter().filter(is_client).map(|own| own.name.as_str()).collect(),
        }
    }

    /// Returns the signs that `other` is this service in `new`, the strongest first. `None` if it is another service.
    fn likeness(&self, other: &Self, new: &Topology, nodes: &BTreeMap<NodeId, NodeId>) -> Option<[bool; 6]> {
        let (was, is) = (self.service, other.service);
        let same_source = self.volumes.iter().any(|own| other.volumes.iter().any(|volume| volume.0 == own.0));
        let same_target = self.volumes.iter().any(|own| other.volumes.iter().any(|volume| volume.1 == own.1));
        let same_client = !self.clients.is_disjoint(&other.clients);
        let same_port = was.listen.iter().any(|ports| is.listen.contains(ports));
        let same_server = match (self.product, other.product) {
            (Some(before), Some(after)) => before == after,
            // An image such as `python` runs many programs, and the image of a database also runs its clients.
            (before, after) if self.program == other.program => {
                before == after
                    && (same_target
                        || !other.volumes.is_empty() && (was.command == is.command || !is.is_container()))
            }
            _ => same_target && same_client && same_port,
        };
        // A client that is gone can have a new name too, so only a client that stays tells two servers apart.
        let serves_others = !same_client
            && !other.clients.is_empty()
            && self.clients.iter().any(|name| new.service_named(name).is_some());
        (same_server && (same_source || !serves_others)).then(|| {
            let same_node = was
                .placement
                .iter()
                .filter_map(|node| nodes.get(node))
                .any(|node| is.placement.contains(node));
            let same_host_port =
                was.publish.iter().any(|own| is.publish.iter().any(|port| port.host == own.host));
            [same_source, same_client, same_node, same_host_port, same_target, was.image() == is.image()]
        })
    }
}
