//! Chooses the address range of the service network, which the containers of a node share.

use ipnet::{IpNet, Ipv4Net, Ipv4Subnets};

use super::Resolver;
use crate::document::{Document, Spanned};
use crate::scalar::Peer;
use crate::topology::Known;

/// Room for every container that a bridge can have: 1023 ports (Linux, `BR_MAX_PORTS` in `net/bridge/br_private.h`).
const PREFIX: u8 = 22;

/// With `container-firewall`, room for the networks of 1,024 services.
const DIVIDED_PREFIX: u8 = 16;

/// Private address blocks in search order. Each block is searched from its end.
///
/// Docker's default address pools do not include the first block, and use the second block from its start. Source:
/// moby, `daemon/libnetwork/ipamutils/utils.go`.
pub(super) const PRIVATE: [&str; 3] = ["172.16.0.0/16", "10.0.0.0/8", "100.64.0.0/10"];

/// A peer with a shorter prefix, such as `10.0.0.0/8`, means "any private address" rather than a real network.
pub(super) const SHORTEST_PEER: u8 = 13;

impl Resolver<'_> {
    /// Returns the configured range, or else a range that the topology does not use.
    ///
    /// The default depends only on other ranges, so adding nodes or services does not change it.
    pub(super) fn service_network(&mut self) -> Known<Ipv4Net> {
        let stated =
            self.document.network.service_network.as_ref().map(|range| self.without_host_bits(range));
        Known::or(
            stated,
            || self.document.free_range(),
            "a private range that this topology does not use elsewhere and Docker does not assign \
             automatically",
        )
    }
}

impl Document {
    /// Returns a private range that nothing else in the document uses.
    pub(crate) fn free_range(&self) -> Ipv4Net {
        let taken = self.ranges();
        let is_free = |range: &Ipv4Net| !taken.iter().any(|net| net.contains(range) || range.contains(net));
        // The first block has the networks of the mode `off`, which exist until their containers are replaced.
        let (prefix, blocks) = if self.has_container_firewall() {
            (DIVIDED_PREFIX, &PRIVATE[1..])
        } else {
            (PREFIX, &PRIVATE[..])
        };
        let ranges =
            |block: Ipv4Net| -> Vec<Ipv4Net> { block.subnets(prefix).into_iter().flatten().collect() };
        let blocks = blocks.iter().flat_map(|block| block.parse());
        let mut all = blocks.flat_map(|block| ranges(block).into_iter().rev());
        // If nothing is free, the collision is a finding.
        let first = all.next().unwrap_or_default();
        if is_free(&first) { first } else { all.find(is_free).unwrap_or(first) }
    }

    /// Returns the range of the network, or the addresses of a derived one.
    pub(crate) fn network_ranges(&self) -> Vec<Spanned<Ipv4Net>> {
        if !self.network.is_derived() {
            return vec![self.network.cidr.clone()];
        }
        let hosts = self.nodes.values().flat_map(|pool| pool.hosts.values());
        let listed = hosts.map(|host| host.mesh_address.as_ref().unwrap_or(&host.address));
        let moving = self.load_balancers.values().filter_map(|own| own.address.as_ref());
        let mut all: Vec<_> =
            listed.chain(moving).map(|own| Spanned::new(own.value.into(), own.span)).collect();
        for pool in self.nodes.values() {
            let more = pool.count.as_ref().map_or(0, |count| count.saturating_sub(1));
            for first in pool.first_address.values() {
                let last = first.to_bits().saturating_add(u32::try_from(more).unwrap_or(u32::MAX));
                all.extend(
                    Ipv4Subnets::new(first.value, last.into(), 0).map(|own| Spanned::new(own, first.span)),
                );
            }
        }
        all
    }

    /// Returns all ranges and addresses in use, except the service network.
    pub(super) fn ranges(&self) -> Vec<Ipv4Net> {
        let mut taken: Vec<Ipv4Net> = self.network_ranges().iter().map(|range| range.value).collect();
        if let Some(mesh) = &self.mesh {
            taken.push(*mesh.range());
            let hosts = self.nodes.values().flat_map(|pool| pool.hosts.values());
            taken.extend(hosts.map(|host| Ipv4Net::from(*host.address)));
        }
        taken.extend(self.network.subnets.values().map(|subnet| subnet.cidr.value));
        taken.extend(self.overlays.values().map(|overlay| overlay.cidr.value));
        taken.extend(self.bridges.values().filter_map(|bridge| bridge.cidr.as_deref()));
        for pool in self.nodes.values() {
            let own = pool.container_networks.iter().flat_map(|networks| networks.iter());
            taken.extend(own.chain(pool.routed.iter()).map(|range| range.value));
        }
        let outside = self.endpoints.values().flat_map(|endpoint| endpoint.addresses.iter());
        taken.extend(outside.filter_map(|range| match range.value.0 {
            IpNet::V4(net) if net.prefix_len() >= SHORTEST_PEER => Some(net),
            _ => None,
        }));
        let observed = self.databases.values().filter_map(|database| database.observed_address.as_ref());
        taken.extend(observed.map(|address| Ipv4Net::from(address.value)));
        for group in self.security_groups.values() {
            let inbound = group.inbound.iter().flat_map(|rule| rule.from.iter());
            let outbound = group.outbound.iter().flatten().flat_map(|rule| rule.to.iter());
            taken.extend(inbound.chain(outbound).filter_map(|peer| match &peer.value {
                Peer::Network(IpNet::V4(net)) if net.prefix_len() >= SHORTEST_PEER => Some(*net),
                _ => None,
            }));
        }
        taken
    }
}

#[cfg(test)]
mod tests {
    use crate::validate::complete;

    fn range(text: &str) -> String {
        crate::load(&complete(&format!("container-firewall: off\n{text}")))
            .unwrap()
            .network
            .service_network
            .to_string()
    }

    #[test]
    fn the_range_stays_when_the_topology_grows() {
        let small = "services: {web: {image: 'web:1', placement: node-1}}\n";
        assert_eq!(range(small), "172.16.252.0/22");
        let large = "\
nodes:
  node: {count: 200, first-address: {a: 10.0.1.10}, os: debian-13, engine: docker-29, groups: nodes}
  other: {count: 50, first-address: {b: 10.0.2.10}, os: debian-13, engine: docker-29, groups: nodes}
databases: {store: {engine: mysql-8.4, port: 3306, observed-address: 10.0.3.9}}
overlays: {mesh: {cidr: 10.42.0.0/16}}
security-groups: {nodes: {inbound: [{port: 22/tcp, from: [172.16.0.0/12, 10.0.0.0/8, 203.0.113.0/24]}]}}
services: {web: {image: 'web:1', placement: node}, api: {image: 'api:1', placement: other}}
";
        assert_eq!(range(large), "172.16.252.0/22");
    }

    #[test]
    fn the_range_is_used_by_nothing_else() {
        let network = |cidr: &str, more: &str| {
            format!("network: {{name: lab, cidr: {cidr}, {more}subnets: {{a: {{cidr: {cidr}}}}}}}\n")
                + "nodes: {node: {first-address: {a: 172.16.0.9}, os: debian-13, engine: docker-29, groups: nodes}}\n"
        };
        assert_eq!(range(&network("172.16.0.0/16", "")), "10.255.252.0/22");
        assert_eq!(range(&network("172.16.0.0/16", "service-network: 10.9.0.0/24, ")), "10.9.0.0/24");
        for other in [
            "overlays: {mesh: {cidr: 172.16.240.0/20}}",
            "databases: {store: {engine: mysql-8.4, port: 3306, observed-address: 172.16.255.7}}",
            "security-groups: {nodes: {inbound: [{port: 22/tcp, from: 172.16.254.0/23}]}}",
        ] {
            assert_ne!(range(&format!("{other}\n")), "172.16.252.0/22", "{other}");
        }
    }
}
