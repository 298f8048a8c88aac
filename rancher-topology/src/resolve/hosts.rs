//! The nodes that a pool lists under `hosts`, with their public addresses and their destinations for ssh.
//!
//! A derived network has placeholders in `cidr`. Ask `Network::contains`, `ranges` and `Topology::stated_subnets` instead.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv4Addr};

use super::Resolver;
use super::nodes::{MOST_NODES, Place};
use super::process::first;
use crate::diagnostic::Diagnostic;
use crate::document::{self, Spanned};
use crate::product::stored_data;
use crate::scalar::{Name, PortNumber, Text};
use crate::topology::external::is_private;
use crate::topology::nodes::is_ssh_destination;
use crate::topology::{Known, Node, Subnet, SubnetId, Topology};

impl Resolver<'_> {
    pub(super) fn listed_nodes(
        &mut self,
        pool: &Spanned<Name>,
        spec: &document::Pool,
        place: &mut Place<'_>,
    ) {
        for (key, span) in
            [("count", first(&spec.count)), ("first-address", first(spec.first_address.values()))]
        {
            if let Some(span) = span {
                self.contradiction(
                    span,
                    format!("`{key}` contradicts `hosts`"),
                    "remove one of the two keys",
                );
            }
        }
        if place.nodes.len() + spec.hosts.len() > MOST_NODES {
            let error =
                Diagnostic::error("node-count", format!("`{}` has too many nodes", pool.value), pool.span);
            return self.error(error.help(format!("a topology can have up to {MOST_NODES} nodes")));
        }
        for (index, (name, host)) in self.indexes(spec).into_iter().zip(&spec.hosts) {
            let address = host.address.value;
            self.claim(name, &Spanned::new(address.into(), host.address.span), place);
            let public = self.public_addresses(name, host, place);
            let ssh = host.ssh.as_ref().map(|own| self.destination(own));
            let Some(subnet) = self.subnet_with(&host.address, place) else { continue };
            let zone = self.zone_of_host(host, &place.subnets[subnet.0]);
            place.nodes.push(Node {
                name: name.value.clone(),
                pool: place.pool,
                index,
                address: host.mesh_address.as_deref().copied().unwrap_or(address),
                machine_address: address,
                public,
                ssh,
                subnet,
                zone,
                renamed_from: Vec::new(),
            });
        }
    }

    fn public_addresses(&mut self, name: &Name, host: &document::Host, place: &mut Place<'_>) -> Vec<IpAddr> {
        // The internet reaches no address of a VPC, even if its range is public.
        if self.is_on_aws() {
            if let Some(span) = first(&host.public) {
                let help = "remove `public`. For addresses that stay, write `elastic-ip: true` in the pool";
                self.contradiction(span, "AWS chooses the public address of a node", help);
            }
            return Vec::new();
        }
        let mut public = BTreeSet::from_iter(as_public(host.address.value));
        for address in host.public.iter().filter(|address| public.insert(address.value)) {
            if is_private(&address.value.into()) {
                let help = "write the address that the internet reaches, or name this one in `ssh`";
                self.contradiction(address.span, format!("{} is not a public address", address.value), help);
            } else {
                self.claim(name, address, place);
            }
        }
        Vec::from_iter(public)
    }

    fn zone_of_host(&mut self, host: &document::Host, subnet: &Subnet) -> Option<Name> {
        let Some(zone) = &host.zone else { return subnet.zone.clone() };
        if let Some(of_subnet) = &subnet.zone
            && *of_subnet != zone.value
            && subnet.cidr.contains(&host.address.value)
        {
            let help = if self.is_on_aws() {
                "remove `zone` from the host, or give it an address from a subnet in that zone"
            } else {
                "remove `zone` from the host, or from a subnet that spans several zones"
            };
            self.contradiction(
                zone.span,
                format!("the host is in the subnet `{}`, whose zone is `{of_subnet}`", subnet.name),
                help,
            );
        }
        Some(zone.value.clone())
    }

    /// A deployment would take one machine for two nodes.
    pub(super) fn distinct_destinations(&mut self) {
        let mut taken = BTreeMap::new();
        for (name, host) in self.document.nodes.values().flat_map(|pool| &pool.hosts) {
            let Some(ssh) = &host.ssh else { continue };
            let machine = ssh.as_str().trim().trim_start_matches("ssh://").rsplit('@').next();
            if let Some(other) = taken.insert(machine, &name.value) {
                let message =
                    format!("nodes `{other}` and `{}` have the same destination for ssh", name.value);
                self.error(
                    Diagnostic::error("duplicate-address", message, ssh.span)
                        .help("give each node its own host or alias"),
                );
            }
        }
    }

    /// A new node would otherwise start a second, empty database.
    pub(super) fn placement_of_data(&mut self, topology: &Topology) {
        for (id, spec) in topology.service_ids().zip(self.document.services.values()) {
            let service = &topology[id];
            let is_omitted =
                spec.placement.iter().any(|own| own.span.start == own.span.end && own.span.start > 0);
            if is_omitted && service.eligible > 1 && !stored_data(topology, id).is_empty() {
                self.error(
                    Diagnostic::error(
                        "missing-key",
                        format!("`{}` stores data, so it needs a `placement`", service.name),
                        service.span,
                    )
                    .why("each node of the pool would run an instance with data of its own")
                    .help("name the node that has the data, or the pool if you mean all its nodes"),
                );
            }
        }
    }

    fn claim(&mut self, name: &Name, address: &Spanned<IpAddr>, place: &mut Place<'_>) {
        let Spanned { value: address, span } = *address;
        if address.is_unspecified()
            || address.is_loopback()
            || address.is_multicast()
            || address == Ipv4Addr::BROADCAST
        {
            self.contradiction(
                span,
                format!("no other host reaches a node at {address}"),
                "write an address of its network card",
            );
        } else if let Some((other, first)) = place.taken.insert(address, (name.clone(), span)) {
            self.error(
                Diagnostic::error(
                    "duplicate-address",
                    format!("nodes `{other}` and `{name}` both have {address}"),
                    span,
                )
                .also(first, format!("the address of `{other}`"))
                .help("give each node its own address"),
            );
        }
    }

    /// After an error, the first subnet stands in, so that references to the node cause no further errors.
    fn subnet_with(&mut self, address: &Spanned<Ipv4Addr>, place: &Place<'_>) -> Option<SubnetId> {
        let found = place.subnets.iter().position(|subnet| subnet.cidr.contains(&address.value));
        if found.is_none() && !place.network.is_derived() && !self.has_lost("network") {
            let help = if self.is_on_aws() {
                "write an address from one of the `subnets`, or add a subnet for it"
            } else {
                "add a subnet for it, or remove `network`, which then consists of the nodes"
            };
            self.error(
                Diagnostic::error(
                    "address-outside-subnet",
                    format!("{} is in no subnet", address.value),
                    address.span,
                )
                .help(help),
            );
        }
        found.or(place.subnets.first().map(|_| 0)).map(SubnetId)
    }

    fn destination(&mut self, written: &Spanned<Text>) -> String {
        let text = written.as_str().trim();
        if !is_ssh_destination(text) {
            self.contradiction(
                written.span,
                format!("`{text}` is not a destination of ssh"),
                "write `HOST`, `USER@HOST` or `ssh://USER@HOST:PORT`. For other options, define an alias in ~/.ssh/config",
            );
        }
        text.to_owned()
    }
}

pub(super) fn as_public(address: Ipv4Addr) -> Option<IpAddr> {
    Some(IpAddr::V4(address)).filter(|own| !is_private(&(*own).into()))
}

/// Returns the entry of `traffic-to` for the SSH port of a pool.
pub(crate) fn ssh_entry(
    document: &document::Document,
    name: &Spanned<Name>,
    pool: &document::Pool,
) -> String {
    let kind = if document.services.contains_key(name) { "pool:" } else { "" };
    format!("{kind}{}:{}", name.value, *ssh_port(pool))
}

pub(super) fn ssh_port(spec: &document::Pool) -> Known<u16> {
    let mut ports = spec.hosts.values().map(|host| {
        let (_, port) = host.ssh.as_ref()?.as_str().trim().strip_prefix("ssh://")?.rsplit_once(':')?;
        port.parse::<PortNumber>().ok()
    });
    // Different ports are those of a router in front of the nodes.
    match (&spec.ssh_port, ports.next().flatten().filter(|first| ports.all(|own| own == Some(*first)))) {
        (Some(port), _) => Known::stated(port.value),
        (None, Some(port)) => Known::assumed(port.get(), "the port in `ssh`"),
        (None, None) => Known::assumed(PortNumber::SSH.get(), "the usual port"),
    }
}
