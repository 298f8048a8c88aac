//! The names, ports, data and networks that a node's containers need. The installer compares them with the containers
//! that are there already.

use std::collections::BTreeSet;

use itertools::Itertools as _;
use rancher_topology::product::stored_data;
use rancher_topology::scalar::{Ports, Protocol};
use rancher_topology::topology::{InstanceId, Namespace, NodeId, Topology};
use serde::Serialize;

use crate::output::compose;

/// The rows of `node.conf`, whose template describes their fields.
#[derive(Serialize, Default)]
pub(super) struct Claims {
    takes_over: String,
    names: Vec<String>,
    ports: Vec<String>,
    mounts: Vec<String>,
    networks: Vec<String>,
}

impl Claims {
    pub(super) fn of(topology: &Topology, node: NodeId, instances: &[InstanceId]) -> Self {
        let takes_over: Vec<&str> =
            topology.pool_of(node).takes_over.iter().map(rancher_topology::scalar::Name::as_str).collect();
        let mut claims = Self { takes_over: takes_over.join(" "), ..Self::default() };
        for &instance in instances {
            claims.add(topology, instance);
        }
        if topology.has_service_network(node) {
            claims.networks.push(format!(
                "{} {}",
                topology.service_network_name(),
                *topology.network.service_network
            ));
        }
        for bridge in compose::bridges(topology, instances) {
            // The installer demands a network without ranges, and removes the networks that overlap one with ranges.
            if bridge.existing && bridge.is_created {
                continue;
            }
            let ipv4 = bridge.cidr.iter().map(|range| range.to_string());
            let ranges = ipv4
                .chain(bridge.ipv6_cidr.iter().map(|range| range.to_string()))
                .filter(|_| !bridge.existing);
            claims.networks.push(std::iter::once(bridge.docker_name()).chain(ranges).join(" "));
        }
        claims
    }

    fn add(&mut self, topology: &Topology, instance: InstanceId) {
        let (id, name) = (topology[instance].service, topology.container_name(instance));
        let service = &topology[id];
        let names = [&name, &service.name].into_iter().chain(&service.options.aliases);
        self.names.push(names.map(rancher_topology::scalar::Name::as_str).join(" "));

        let published = service
            .publish_with_second_port()
            .map(|own| (Ports { protocol: own.protocol, range: own.host }, own.address));
        let is_on_host = matches!(topology.namespace_of(instance), Namespace::Node(_));
        let listened = service.listen.iter().filter(|own| is_on_host && own.protocol != Protocol::Ip);
        for (Ports { protocol, range }, address) in published.chain(listened.map(|ports| (*ports, None))) {
            let address = address.filter(|own| !own.is_unspecified()).map_or_default(|own| format!(" {own}"));
            self.ports.push(format!("{name} {protocol} {} {}{address}", range.first(), range.last()));
        }

        let data: BTreeSet<&str> = stored_data(topology, id).into_iter().collect();
        let volumes = service.volumes.iter().filter_map(|volume| volume.split_once(':'));
        for (source, rest) in volumes.chain(service.tmpfs.iter().map(|folder| ("", folder.as_str()))) {
            let (source, target) = (source.trim_end_matches('/'), rest.split(':').next().unwrap_or_default());
            let mut modes = rest.split(':').nth(1).unwrap_or_default().split(',');
            let kind = if data.contains(source) {
                "data"
            } else if modes.any(|mode| mode == "ro") {
                "read-only"
            } else {
                "other"
            };
            self.mounts.push(format!("{name}:{}:{kind}:{source}", target.trim_end_matches('/')));
        }
    }
}
