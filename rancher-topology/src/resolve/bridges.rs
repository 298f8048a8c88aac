//! Resolves `bridges`, and checks the fixed addresses in them.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use ipnet::{IpNet, Ipv4Net, Ipv6Net};

use super::Resolver;
use super::service_network::PRIVATE;
use crate::diagnostic::{Diagnostic, Span};
use crate::document::{self, Spanned};
use crate::scalar::Name;
use crate::topology::bridges::digest;
use crate::topology::{Bridge, BridgeId, Known, Network, NodeId, Service, Topology};

/// The words that `network` of a service knows without a definition.
const RESERVED: [&str; 4] = ["bridge", "default", "host", "none"];

const CHOSEN: &str =
    "a private range that this topology does not use elsewhere, chosen by the name of the bridge";

fn overlap(one: IpNet, other: IpNet) -> bool {
    one.contains(&other) || other.contains(&one)
}

/// Returns a free range with 256 addresses. The search starts at a place that the name decides, so the range stays
/// when other bridges come and go.
fn free_range(name: &str, taken: &[Ipv4Net]) -> Ipv4Net {
    let ranges = PRIVATE.iter().flat_map(|block| block.parse()).flat_map(|block: Ipv4Net| {
        let count = 1_u32 << (24 - block.prefix_len());
        let start = u32::try_from(digest(name) % u64::from(count)).unwrap_or_default();
        let first = u32::from(block.network());
        (0..count)
            .flat_map(move |step| Ipv4Net::new(Ipv4Addr::from(first + (start + step) % count * 256), 24))
    });
    let is_free = |range: &Ipv4Net| !taken.iter().any(|net| overlap((*net).into(), (*range).into()));
    ranges.into_iter().find(is_free).unwrap_or_default()
}

/// Returns a unique local range (RFC 4193) whose global id comes from the name.
fn private_ipv6_range(name: &str) -> Ipv6Net {
    let address = Ipv6Addr::from((0xfd << 120) | (u128::from(digest(name) >> 24) << 80));
    Ipv6Net::new(address, 64).unwrap_or_default()
}

impl Resolver<'_> {
    pub(super) fn bridges(&mut self, network: &Network) -> Vec<Bridge> {
        let document = self.document;
        let mut taken = document.ranges();
        taken.push(*network.service_network);
        let mut bridges = Vec::new();
        for (name, spec) in &document.bridges {
            self.check_bridge_name(name);
            let stated = spec.cidr.as_ref().map(|range| self.without_host_bits(range));
            let cidr = (stated.is_some() || !spec.existing)
                .then(|| Known::or(stated, || free_range(name, &taken), CHOSEN));
            taken.extend(cidr.as_deref());
            let stated = spec.ipv6_cidr.as_ref().and_then(|range| self.ipv6_range(range));
            let ipv6_cidr = (stated.is_some() || spec.ipv6 && !spec.existing)
                .then(|| Known::or(stated, || private_ipv6_range(name), CHOSEN));
            let (internal, existing) = (spec.internal, spec.existing);
            self.check_creation(spec);
            let ipv6 = (spec.create && spec.ipv6 && ipv6_cidr.is_none()).then(|| "--ipv6".to_owned());
            bridges.push(Bridge {
                name: name.value.clone(),
                internal,
                existing,
                cidr,
                ipv6_cidr,
                mtu: spec.mtu.as_deref().copied(),
                is_created: !existing || spec.create,
                create_options: spec.create_options.iter().map(|own| own.value.clone()).chain(ipv6).collect(),
                span: name.span,
            });
        }
        bridges
    }

    fn check_creation(&mut self, spec: &document::Bridge) {
        // Sources: RFC 791, section 3.2; RFC 8200, section 5.
        let least = if spec.ipv6 || spec.ipv6_cidr.is_some() { 1280 } else { 68 };
        if let Some(mtu) = spec.mtu.as_ref().filter(|mtu| mtu.value < least) {
            let error = Diagnostic::error("wrong-value", format!("this `mtu` is below {least}"), mtu.span);
            self.error(error.help("write the value that `ip link` shows for the node's interface"));
        }
        let is_plain = |sign: char| sign.is_ascii_alphanumeric() || "-_.:/=,".contains(sign);
        for option in &spec.create_options {
            let help = if !(spec.existing && spec.create) {
                "add `existing: true` and `create: true`"
            } else if !option.starts_with("--") || !option.chars().all(is_plain) {
                "write each option as `--name=value`, without spaces or quotes"
            } else {
                continue;
            };
            let message = format!("the bridge cannot have the option `{}`", option.escape_debug());
            self.error(Diagnostic::error("wrong-value", message, option.span).help(help));
        }
    }

    fn check_bridge_name(&mut self, name: &Spanned<Name>) {
        if RESERVED.contains(&name.as_str()) {
            let message = format!("`{}` is a reserved name", name.value);
            self.error(Diagnostic::error("reserved-name", message, name.span).help("choose another name"));
        } else if let Some((overlay, _)) = self.document.overlays.get_key_value(name) {
            let message = format!("the name `{}` is used twice", name.value);
            let error =
                Diagnostic::error("duplicate-name", message, name.span).also(overlay.span, "also used here");
            self.error(error.help("rename the bridge or the overlay"));
        }
    }

    fn ipv6_range(&mut self, written: &Spanned<String>) -> Option<Ipv6Net> {
        let range = written.trim().parse().ok().filter(|range: &Ipv6Net| range.trunc() == *range);
        if range.is_none() {
            let message = format!("`{}` is not an IPv6 network", written.escape_debug());
            let help = "write its first address and its prefix length: `fd4d:6169:6c63::/64`";
            self.error(Diagnostic::error("wrong-value", message, written.span).help(help));
        }
        range
    }

    /// Returns the entries of `bridges` that a service names, without duplicates.
    pub(super) fn bridges_named(&self, spec: &document::Service) -> Vec<BridgeId> {
        let names = spec.network.iter().flat_map(|names| names.iter());
        let ids = names.filter_map(|name| self.document.bridges.get_index_of(name).map(BridgeId));
        ids.collect::<indexmap::IndexSet<_>>().into_iter().collect()
    }

    /// Returns whether there are bridges, and all of them are internal.
    pub(super) fn are_internal(&self, bridges: &[BridgeId]) -> bool {
        !bridges.is_empty() && bridges.iter().all(|id| self.document.bridges[id.0].internal)
    }

    pub(super) fn check_bridges(&mut self, topology: &Topology) {
        self.check_ranges(topology);
        let mut taken = BTreeMap::new();
        for (spec, service) in self.document.services.values().zip(&topology.services) {
            let mut families = Vec::new();
            for written in &spec.address {
                let Ok(address) = written.trim().parse::<IpAddr>() else { continue };
                let Some(bridge) = self.bridge_of(topology, service, address, written.span) else { continue };
                if families.contains(&(bridge, address.is_ipv4())) {
                    let message =
                        format!("`{}` has two addresses in `{}`", service.name, topology[bridge].name);
                    self.error(wrong_bridge(message, written.span, "keep one of them"));
                    continue;
                }
                families.push((bridge, address.is_ipv4()));
                let mut claim = |node: &NodeId| Some((*node, taken.insert((*node, address), written.span)?));
                if let Some((node, first)) = service.placement.iter().find_map(&mut claim) {
                    let message =
                        format!("two containers on `{}` have the address {address}", topology[node].name);
                    self.error(if first == written.span {
                        wrong_bridge(message, first, "remove `address`, or run one container on each node")
                    } else {
                        wrong_bridge(message, written.span, "choose another address")
                            .also(first, "also used here")
                    });
                }
            }
        }
    }

    /// Returns the bridge of a service that can assign `address`.
    fn bridge_of(
        &mut self,
        topology: &Topology,
        service: &Service,
        address: IpAddr,
        span: Span,
    ) -> Option<BridgeId> {
        let Some(id) = service.network.bridges().iter().copied().find(|id| topology[*id].contains(address))
        else {
            let key = if address.is_ipv4() { "cidr" } else { "ipv6-cidr" };
            let message = format!("{address} is in no bridge of `{}`", service.name);
            let help =
                format!("list a bridge under `network`, and write its range as `{key}` under `bridges`");
            self.error(wrong_bridge(message, span, help));
            return None;
        };
        let range = ranges(&topology[id]).find(|range| range.contains(&address))?;
        // Docker gives the first address to the node. An existing network can have another gateway.
        let gateway = range.hosts().find(|host| *host != range.network()).filter(|_| !topology[id].existing);
        if [Some(range.network()), Some(range.broadcast()), gateway].contains(&Some(address)) {
            let help = "choose another address: the first two and the last one of a range are reserved";
            self.error(wrong_bridge(format!("{address} is reserved in {range}"), span, help));
        }
        Some(id)
    }

    /// Rejects ranges that Docker would refuse, or that would cut a node off from its network.
    fn check_ranges(&mut self, topology: &Topology) {
        let mut nodes = vec![std::collections::BTreeSet::new(); topology.bridges.len()];
        for service in &topology.services {
            service
                .network
                .bridges()
                .iter()
                .for_each(|id| nodes[id.0].extend(service.placement.iter().copied()));
        }
        for (position, (bridge, spec)) in
            topology.bridges.iter().zip(self.document.bridges.values()).enumerate()
        {
            for range in ranges(bridge).filter(|_| !nodes[position].is_empty()) {
                let written = match range {
                    IpNet::V4(_) => spec.cidr.as_ref().map(|range| range.span),
                    IpNet::V6(_) => spec.ipv6_cidr.as_ref().map(|range| range.span),
                };
                let Some(span) = written else { continue };
                let meets = |other: Ipv4Net| !bridge.existing && overlap(range, other.into());
                let earlier = topology.bridges[..position].iter().zip(&nodes).find(|(other, theirs)| {
                    ranges(other).any(|other| overlap(range, other)) && !theirs.is_disjoint(&nodes[position])
                });
                let has_services = || nodes[position].iter().any(|node| topology.has_service_network(*node));
                let other = if topology.network.ranges.iter().copied().any(meets) {
                    "the network of the nodes".to_owned()
                } else if meets(*topology.network.service_network) && has_services() {
                    "the service network".to_owned()
                } else if let Some((other, _)) = earlier {
                    format!("the bridge `{}`", other.name)
                } else {
                    continue;
                };
                let help = "write another range, or remove the key to get a free one";
                self.error(wrong_bridge(format!("{range} overlaps {other}"), span, help));
            }
        }
    }
}

fn ranges(bridge: &Bridge) -> impl Iterator<Item = IpNet> {
    let ipv4 = bridge.cidr.iter().map(|range| IpNet::V4(range.value));
    ipv4.chain(bridge.ipv6_cidr.iter().map(|range| IpNet::V6(range.value)))
}

fn wrong_bridge(message: String, span: Span, help: impl Into<String>) -> Diagnostic {
    Diagnostic::error("bridge-address", message, span).help(help)
}
