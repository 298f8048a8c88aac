//! Writes the addresses in the tunnel and the endpoint for its port into a copy of the document, and checks `mesh`.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr};

use ipnet::{IpNet, Ipv4Net};

use super::Resolver;
use super::alerts::owner_of;
use super::hosts::as_public;
use super::kubernetes::{at, connections_to_named_ingress};
use super::service_network::SHORTEST_PEER;
use crate::diagnostic::{Diagnostic, Span};
use crate::document::{Document, External, Host, Lost, NodeMesh, Scope, Spanned, TrafficTo};
use crate::scalar::{Name, Protocol};
use crate::topology::bridges::digest;
use crate::topology::external::is_private;
use crate::topology::{Known, Topology, Wireguard};

const RANGE: Ipv4Net = Ipv4Net::new_assert(Ipv4Addr::new(10, 213, 0, 0), 16);
const PORT: u16 = 51820;
const ENDPOINT: &str = "wireguard";

/// In a smaller range, derived addresses would often be equal.
const LONGEST_PREFIX: u8 = 24;

const OTHER_RANGE: &str = "write a free private range: `mesh: {kind: wireguard, cidr: 10.77.0.0/16}`";

impl NodeMesh {
    /// The default depends on nothing in the file, so that no edit moves the nodes.
    pub(super) fn range(&self) -> Known<Ipv4Net> {
        let written = self.cidr.as_deref().map(Ipv4Net::trunc);
        Known::or(written, || RANGE, "a private range that Docker and Kubernetes do not use by default")
    }

    fn udp_port(&self) -> Known<u16> {
        Known::or(self.port.as_deref().copied(), || PORT, "the usual port of WireGuard")
    }
}

/// Returns `None` if the document has no mesh, or cannot have one.
pub(super) fn expand(document: &Document, lost: &Lost, errors: &mut Vec<Diagnostic>) -> Option<Document> {
    let Some(mesh) = &document.mesh else {
        let help = if document.network.provider.as_deref() == Some(&crate::document::Provider::Aws) {
            "remove the key: a cluster on AWS has no mesh"
        } else {
            "write `mesh: wireguard` at the top level, or remove the key"
        };
        if !lost.values {
            for address in hosts(document).filter_map(|host| host.mesh_address.as_ref()) {
                let error = refused("`mesh-address` needs a mesh", address.span);
                errors.push(error.help(help));
            }
        }
        return None;
    };
    if !document.network.is_derived() {
        errors.push(
            refused("`mesh` contradicts the ranges under `network`", mesh.kind.span)
                .also(document.network.cidr.span, "the network's range")
                .why("the mesh is the network of the nodes")
                .help("remove `network`, and list the nodes under `hosts`; on AWS, remove `mesh`"),
        );
        return None;
    }
    errors.extend(unsuitable_entries(document));
    let range = *mesh.range();
    if let Some(cidr) = &mesh.cidr
        && (!is_private(&range.into()) || range.prefix_len() > LONGEST_PREFIX)
    {
        let message = format!("{range} is not a private range of at least 256 addresses");
        errors.push(refused(message, cidr.span).help(OTHER_RANGE));
        return None;
    }
    let mut expanded = document.clone();
    assign_addresses(&mut expanded, range, errors);
    add_endpoint(&mut expanded, mesh, errors);
    Some(expanded)
}

fn refused(message: impl Into<String>, span: Span) -> Diagnostic {
    Diagnostic::error("wireguard-mesh", message, span)
}

fn hosts(document: &Document) -> impl Iterator<Item = &Spanned<Host>> {
    document.nodes.values().flat_map(|pool| pool.hosts.values())
}

fn unsuitable_entries(document: &Document) -> Vec<Diagnostic> {
    let mut errors = Vec::new();
    for (name, pool) in &document.nodes {
        if let Some(first_address) = pool.first_address.values().next() {
            let error = refused(format!("`mesh` needs the `hosts` of `{}`", name.value), first_address.span);
            errors.push(error.help("write `hosts: {NAME: ADDRESS}` in place of `count` and `first-address`"));
        }
        if let Some(span) = super::vpc::enabled(pool.bastion.as_ref()) {
            errors.push(
                refused("a bastion does not work with `mesh`", span)
                    .why("ssh would pass through the tunnel, so nobody could log in to repair it")
                    .help("allow ssh from the jump host's address under `endpoints`, and write `ProxyJump` in ~/.ssh/config"),
            );
        }
    }
    for (name, balancer) in &document.load_balancers {
        let Some(address) = &balancer.address else { continue };
        let help = if super::kubernetes::is_direct_address(document, name) {
            "write a DNS name that points to the servers"
        } else {
            "remove `address`. Clients inside use the load balancer's name, and DNS gets the addresses of all its nodes"
        };
        errors.push(
            refused("a virtual address does not work with `mesh`", address.span)
                .why("it moves by ARP, and WireGuard ties each address to the key of one node")
                .help(help),
        );
    }
    errors
}

/// Returns the default address of a machine in the tunnel. Running clusters depend on this function never changing.
///
/// The name plays no part. So a renamed host keeps its address, and a successor with the same name can run beside its predecessor.
fn derived_address(machine_address: Ipv4Addr, range: Ipv4Net) -> Ipv4Addr {
    let usable = u64::from(range.hostmask().to_bits() - 1);
    let offset = u32::try_from(digest(&machine_address.to_string()) % usable).unwrap_or_default();
    Ipv4Addr::from_bits(range.network().to_bits() + 1 + offset)
}

/// Equal addresses are an error, because only the user knows which of the two hosts runs already.
fn assign_addresses(document: &mut Document, range: Ipv4Net, errors: &mut Vec<Diagnostic>) {
    let mut owners: BTreeMap<Ipv4Addr, (&Name, Ipv4Addr, Span)> = BTreeMap::new();
    for (name, host) in document.nodes.values_mut().flat_map(|pool| &mut pool.value.hosts) {
        let machine_address = *host.address;
        let derived = Spanned::new(derived_address(machine_address, range), host.address.span);
        let Spanned { value: address, span } = *host.mesh_address.get_or_insert(derived);
        if address <= range.network() || address >= range.broadcast() {
            let error = refused(format!("{address} is not a host address of the mesh"), span);
            errors.push(error.help(format!("choose one inside {range}")));
        }
        // Two hosts with the same written address have their own error.
        if let Some((other, other_machine, other_span)) =
            owners.insert(address, (name, machine_address, span))
            && other_machine != machine_address
        {
            let message = format!("nodes `{other}` and `{}` both have {address} in the mesh", name.value);
            errors.push(
                Diagnostic::error("duplicate-address", message, span)
                    .also(other_span, format!("the address of `{other}`"))
                    .help(format!("give the newer host a free address of {range} as its `mesh-address`")),
            );
        }
    }
}

/// Returns the public IPv4 address of each host. If one lacks it, the hosts share a network, and use their written addresses.
fn endpoints(document: &Document) -> Vec<Ipv4Addr> {
    let public: Option<Vec<Ipv4Addr>> = hosts(document).map(|host| public_address(host)).collect();
    public.unwrap_or_else(|| hosts(document).map(|host| *host.address).collect())
}

fn public_address(host: &Host) -> Option<Ipv4Addr> {
    let mut addresses =
        as_public(*host.address).into_iter().chain(host.public.iter().map(|public| public.value));
    addresses.find_map(|address| if let IpAddr::V4(address) = address { Some(address) } else { None })
}

fn add_endpoint(document: &mut Document, mesh: &NodeMesh, errors: &mut Vec<Diagnostic>) {
    let span = mesh.kind.span;
    let name: Spanned<Name> = at(ENDPOINT, span);
    if let Some((written, _)) = document.endpoints.get_key_value(&name) {
        let message = format!("`mesh` creates the endpoint `{ENDPOINT}`");
        let error = Diagnostic::error("reserved-name", message, written.span);
        return errors.push(error.help("remove this one, or rename it if it belongs to another tunnel"));
    }
    let mut endpoint =
        External { title: Some(at("The nodes, outside their tunnel", span)), ..External::default() };
    endpoint.addresses.0.extend(endpoints(document).iter().map(|address| at(&address.to_string(), span)));
    for pool in document.nodes.keys() {
        let Ok(to) = format!("pool:{}:{}/udp", pool.value, *mesh.udp_port()).parse() else { continue };
        endpoint
            .traffic_to
            .push(Spanned::new(TrafficTo { to, through: None, scope: Scope::EveryNode }, span));
    }
    // Rancher's agent uses the public name, which leads to the outer addresses.
    endpoint.traffic_to.0.extend(connections_to_named_ingress(document));
    if !endpoint.addresses.is_empty() {
        document.endpoints.insert(name, Spanned::new(endpoint, span));
    }
}

impl Resolver<'_> {
    pub(super) fn wireguard(&mut self, topology: &Topology) -> Option<Wireguard> {
        let mesh = self.document.mesh.as_ref()?;
        let (cidr, port) = (mesh.range(), mesh.udp_port());
        if let Some(written) = &mesh.cidr {
            self.without_host_bits(written);
        }
        let overlaps = |(range, _): &(Ipv4Net, String)| cidr.contains(range) || range.contains(&*cidr);
        if let Some((range, owner)) = other_ranges(topology).into_iter().find(overlaps) {
            let span = mesh.cidr.as_ref().map_or(mesh.kind.span, |written| written.span);
            self.error(
                refused(format!("the range {} of the mesh overlaps {owner}", *cidr), span)
                    .here(format!("shares addresses with {range}"))
                    .why("the nodes send all packets for this range into the tunnel")
                    .help(OTHER_RANGE),
            );
        }
        if let Some(owner) = owner_of(topology, Protocol::Udp, *port) {
            let span = mesh.port.as_ref().map_or(mesh.kind.span, |written| written.span);
            let error = refused(format!("the mesh needs port {}/udp, which `{owner}` uses", *port), span);
            self.error(error.help("write a free port: `mesh: {kind: wireguard, port: 51830}`"));
        }
        Some(Wireguard { cidr, port, endpoints: endpoints(self.document) })
    }
}

/// Returns the addresses that the nodes reach outside the tunnel, each with a description.
fn other_ranges(topology: &Topology) -> Vec<(Ipv4Net, String)> {
    let mut ranges = vec![(*topology.network.service_network, "the service network".to_owned())];
    for node in &topology.nodes {
        ranges.push((node.machine_address.into(), format!("the address of `{}`", node.name)));
    }
    for pool in &topology.pools {
        for range in pool.container_networks.iter() {
            ranges.push((*range, format!("a container network of `{}`", pool.name)));
        }
    }
    for bridge in &topology.bridges {
        ranges.extend(bridge.cidr.as_ref().map(|range| (**range, format!("the bridge `{}`", bridge.name))));
    }
    for overlay in &topology.overlays {
        ranges.push((overlay.cidr, format!("the overlay `{}`", overlay.name)));
    }
    for endpoint in &topology.externals {
        for range in &endpoint.addresses {
            if let IpNet::V4(range) = range
                && range.prefix_len() >= SHORTEST_PEER
            {
                ranges.push((*range, format!("the endpoint `{}`", endpoint.name)));
            }
        }
    }
    ranges
}
