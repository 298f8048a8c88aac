//! Private subnets, NAT gateways and public addresses, and the defaults that depend on them.
//!
//! Source: Amazon VPC User Guide, "Subnets for your VPC" and "NAT gateway basics".

use std::collections::BTreeSet;

use super::Resolver;
use crate::diagnostic::{Diagnostic, Span};
use crate::document::{self, Nat, Provider, Scheme, Spanned, VpcEndpoint};
use crate::scalar::Name;
use crate::topology::{Known, Subnet, SubnetId, Topology, TrafficTarget, one_per_zone};

/// Returns the location of a flag that is set to `true`.
pub(super) fn enabled(flag: Option<&Spanned<bool>>) -> Option<Span> {
    flag.filter(|flag| flag.value).map(|flag| flag.span)
}

/// The subnets of a load balancer, which can have one in each zone.
pub(super) fn balancer_subnets(
    stated: Option<Vec<SubnetId>>,
    subnets: &[Subnet],
    spec: &document::LoadBalancer,
) -> Known<Vec<SubnetId>> {
    let is_internal = spec.scheme.as_ref().is_some_and(|scheme| scheme.value == Scheme::Internal);
    let because = match (subnets.iter().any(|subnet| subnet.private), is_internal) {
        (false, _) => "one subnet per zone",
        (true, false) => "one public subnet per zone",
        (true, true) => "one subnet per zone, a private one if the zone has one",
    };
    Known::or(stated, || one_per_zone(subnets, is_internal), because)
}

/// The subnets of a database.
pub(super) fn database_subnets(
    stated: Option<Vec<SubnetId>>,
    subnets: &[Subnet],
    is_cache: bool,
) -> Known<Vec<SubnetId>> {
    let all = (0..subnets.len()).map(SubnetId);
    let zones: BTreeSet<_> = subnets.iter().filter(|own| own.private).map(|own| &own.zone).collect();
    if zones.len() < 2 {
        let because = if is_cache {
            "every subnet; a standby needs a second zone"
        } else {
            "every subnet; RDS requires two zones"
        };
        return Known::or(stated, || all.collect(), because);
    }
    Known::or(stated, || all.filter(|id| subnets[id.0].private).collect(), "every private subnet")
}

impl Resolver<'_> {
    /// Returns the first private or public subnet of a pool, with the location of its name or of a host's address.
    fn subnet_of_kind(&self, pool: &document::Pool, private: bool) -> Option<Spanned<Name>> {
        let subnets = &self.document.network.subnets;
        let is_of_kind = |subnet: &document::Subnet| enabled(subnet.private.as_ref()).is_some() == private;
        for host in pool.hosts.values() {
            let found = subnets.iter().find(|(_, subnet)| subnet.cidr.contains(&host.address.value));
            if let Some((name, subnet)) = found
                && is_of_kind(subnet)
            {
                return Some(Spanned::new(name.value.clone(), host.address.span));
            }
        }
        let mut named = pool.first_address.keys();
        named.find(|name| subnets.get(*name).is_some_and(|subnet| is_of_kind(subnet))).cloned()
    }

    /// Resolves `nat`, and assigns a gateway to each private subnet.
    pub(super) fn nat(&self, subnets: &mut [Subnet]) -> Known<Nat> {
        if self.document.network.id.is_some() {
            let stated = self.document.network.nat.as_deref().copied();
            return Known::or(
                stated,
                || Nat::PerZone,
                "an existing VPC is assumed to route its private subnets to the internet",
            );
        }
        let nat = match &self.document.network.nat {
            Some(nat) => Known::stated(nat.value),
            None if self.document.nodes.values().any(|pool| self.subnet_of_kind(pool, true).is_some()) => {
                Known::assumed(
                    Nat::PerZone,
                    "private nodes need the internet, also while another zone is down",
                )
            }
            None => Known::assumed(Nat::None, "no private subnet has nodes"),
        };
        let public: Vec<_> =
            one_per_zone(subnets, false).into_iter().map(|id| (subnets[id.0].zone.clone(), id)).collect();
        // The single gateway is one of those that `per-zone` has, so it keeps its address when `nat` changes.
        let single = public
            .iter()
            .find(|(zone, _)| subnets.iter().any(|subnet| subnet.private && subnet.zone == *zone))
            .or(public.first());
        for subnet in subnets.iter_mut().filter(|subnet| subnet.private) {
            let gateway = match *nat {
                Nat::PerZone => public.iter().find(|(zone, _)| *zone == subnet.zone),
                Nat::Single => single,
                Nat::None => None,
            };
            subnet.nat = gateway.map(|(_, id)| *id);
        }
        nat
    }

    pub(super) fn vpc_endpoints(&self) -> Vec<VpcEndpoint> {
        let all: BTreeSet<_> = self.document.network.vpc_endpoints.iter().map(|own| own.value).collect();
        all.into_iter().collect()
    }

    pub(super) fn public_address(&self, pool: &document::Pool) -> Known<bool> {
        let mut subnets = self.document.network.subnets.values();
        match &pool.public_address {
            Some(public) => Known::stated(public.value),
            None if self.subnet_of_kind(pool, true).is_some() => {
                Known::assumed(false, "the nodes are in private subnets")
            }
            None if subnets.any(|subnet| enabled(subnet.private.as_ref()).is_some()) => {
                Known::assumed(true, "a node in a public subnet needs one to reach the internet")
            }
            None => Known::assumed(true, "images come from the internet, and the network has no NAT gateway"),
        }
    }

    /// Reports a value that contradicts another part of the file.
    pub(super) fn contradiction(&mut self, span: Span, message: impl Into<String>, help: &str) {
        // The other part may be a value that was dropped and reported.
        if !self.lost.values {
            self.error(Diagnostic::error("wrong-value", message.into(), span).help(help));
        }
    }

    /// Rejects settings that cannot work in their subnets.
    pub(super) fn vpc(&mut self, topology: &Topology) {
        if *topology.network.provider != Provider::Aws {
            return self.keys_of_aws();
        }
        self.existing_network();
        self.pool_subnets(topology);
        self.public_clients(topology);
        // `aws-zone` reports subnets without a zone.
        if topology.subnets.iter().all(|subnet| subnet.region().is_some()) {
            self.gateways(topology);
            self.public_balancers(topology);
        }
    }

    fn keys_of_aws(&mut self) {
        let network = &self.document.network;
        let mut keys = vec![
            ("id", network.id.as_ref().map(|id| id.span)),
            ("nat", network.nat.as_ref().map(|nat| nat.span)),
            ("vpc-endpoints", network.vpc_endpoints.first().map(|first| first.span)),
        ];
        keys.extend(network.subnets.values().map(|subnet| ("private", enabled(subnet.private.as_ref()))));
        let ids = network.subnets.values().map(|subnet| &subnet.id);
        let ids = ids.chain(self.document.security_groups.values().map(|group| &group.id));
        keys.extend(ids.map(|id| ("id", id.as_ref().map(|id| id.span))));
        for pool in self.document.nodes.values() {
            keys.push(("data-disk", pool.data_disk.as_ref().map(|disk| disk.span)));
            keys.push(("tags", pool.tags.first().map(|(key, _)| key.span)));
            keys.push(("elastic-ip", enabled(pool.elastic_ip.as_ref())));
            keys.push(("access", pool.access.as_ref().map(|access| access.span)));
        }
        for (key, span) in keys.into_iter().filter_map(|(key, span)| Some((key, span?))) {
            let help = "remove the key, or write `provider: aws` under `network`";
            self.contradiction(span, format!("`{key}` has an effect only on AWS"), help);
        }
    }

    fn pool_subnets(&mut self, topology: &Topology) {
        for (pool, spec) in topology.pools.iter().zip(self.document.nodes.values()) {
            let private = self.subnet_of_kind(spec, true);
            if let (Some(private), Some(public)) = (&private, self.subnet_of_kind(spec, false)) {
                let message = format!(
                    "`{}` is in the private subnet `{}` and in the public subnet `{}`",
                    pool.name, private.value, public.value
                );
                self.contradiction(public.span, message, "use subnets of one kind, or write two pools");
            }
            let keys = [
                ("public-address", &spec.public_address),
                ("elastic-ip", &spec.elastic_ip),
                ("bastion", &spec.bastion),
            ];
            for (key, flag) in keys {
                let Some(span) = enabled(flag.as_ref()) else { continue };
                if let Some(private) = &private {
                    let message =
                        format!("`{key}` needs a public subnet, and `{}` is private", private.value);
                    let help = if pool.is_listed {
                        "remove the key, or give the hosts addresses from a public subnet"
                    } else {
                        "remove the key, or name a public subnet in `first-address`"
                    };
                    self.contradiction(span, message, help);
                } else if !*pool.public_address {
                    let message = format!("`{key}` contradicts `public-address: false`");
                    self.contradiction(span, message, "remove one of the two keys");
                }
            }
        }
    }

    fn public_clients(&mut self, topology: &Topology) {
        // A DNS name as a client has its own error.
        let clients = topology.externals.iter().filter(|own| own.is_internet() || !own.is_anywhere());
        for client in clients.filter(|own| own.is_public(&topology.network)) {
            for traffic in client.traffic_to.iter().filter(|traffic| traffic.through.is_none()) {
                let nodes: Vec<_> = match &traffic.to {
                    TrafficTarget::Pool(id) => topology[*id].nodes.iter().collect(),
                    TrafficTarget::Services(ids) => {
                        ids.iter().flat_map(|id| &topology[*id].placement).collect()
                    }
                    _ => continue,
                };
                if !nodes.is_empty() && nodes.iter().all(|node| topology.is_private(topology[**node].pool)) {
                    self.contradiction(
                        traffic.span,
                        format!("the public addresses of `{}` cannot reach `{}` in private subnets", client.name, traffic.word),
                        "connect to a load balancer or a bastion; or, for a VPN, write the endpoint's private addresses",
                    );
                }
            }
        }
    }

    fn gateways(&mut self, topology: &Topology) {
        if *topology.network.nat == Nat::None || topology.network.id.is_some() {
            return;
        }
        let used: BTreeSet<SubnetId> = topology.nodes.iter().map(|node| node.subnet).collect();
        let lacking: Vec<&Subnet> =
            used.iter().map(|id| &topology[*id]).filter(|own| own.private && own.nat.is_none()).collect();
        let help = if topology.subnets.iter().all(|subnet| subnet.private) {
            "add a subnet without `private` in that zone, or write `nat: none` under `network`"
        } else {
            "add a subnet without `private` in that zone, or write `nat: single` under `network`"
        };
        for subnet in &lacking {
            let zone = subnet.zone.as_deref().unwrap_or_default();
            let message = format!("{zone} has no public subnet for the NAT gateway of `{}`", subnet.name);
            self.contradiction(subnet.span, message, help);
        }
        if let Some(nat) = &self.document.network.nat
            && lacking.is_empty()
            && topology.nat_gateways().is_empty()
        {
            self.contradiction(
                nat.span,
                "`nat` needs a private and a public subnet",
                "write `private: true` in the subnets of the nodes, and keep a public subnet in each zone; or remove `nat`",
            );
        }
    }

    fn public_balancers(&mut self, topology: &Topology) {
        let public: BTreeSet<_> =
            topology.subnets.iter().filter(|own| !own.private).filter_map(|own| own.zone.as_ref()).collect();
        for (balancer, spec) in topology.load_balancers.iter().zip(self.document.load_balancers.values()) {
            if *balancer.scheme != Scheme::InternetFacing {
                continue;
            }
            for name in spec.subnets.iter().flatten() {
                if topology.subnets.iter().any(|subnet| subnet.private && subnet.name == name.value) {
                    let message = format!(
                        "the internet cannot reach `{}` in the private subnet `{}`",
                        balancer.name, name.value
                    );
                    let help = "name a public subnet of the same zone, or write `scheme: internal`. The targets can stay private";
                    self.contradiction(name.span, message, help);
                }
            }
            let zones: BTreeSet<_> = balancer
                .targets
                .iter()
                .filter_map(|id| topology[topology[*id].subnet].zone.as_ref())
                .collect();
            for zone in zones.difference(&public) {
                let message =
                    format!("`{}` has targets in {zone}, which has no public subnet", balancer.name);
                let help = "add a subnet without `private` in that zone, or write `scheme: internal`";
                self.contradiction(balancer.span, message, help);
            }
        }
    }
}
