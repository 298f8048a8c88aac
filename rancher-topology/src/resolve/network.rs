//! The network, its subnets and its overlays.

use super::Resolver;
use super::renamed::former_names;
use crate::diagnostic::{Diagnostic, Edit, MOST_PLACES, Span};
use crate::document::{LoadBalancer, LoadBalancerKind, Provider, Spanned};
use crate::scalar::Name;
use crate::topology::{Known, Network, Overlay, Subnet};
use ipnet::{IpNet, Ipv4Net};
use std::collections::BTreeSet;
use std::net::IpAddr;

impl Resolver<'_> {
    pub(super) fn network(&mut self) -> (Network, Vec<Subnet>) {
        let spec = &self.document.network;
        let cidr = self.without_host_bits(&spec.cidr);
        let (mut subnets, mut outside): (Vec<Subnet>, _) = (Vec::new(), Vec::new());
        let placeholder = spec.is_derived().then(|| crate::document::Subnet::new(cidr).into());
        for (name, subnet) in spec.subnets.iter().chain(placeholder.iter().map(|own| (&spec.name, own))) {
            let own = subnet.cidr.trunc();
            let others = spec.subnets.values().filter(|other| other.cidr.span != subnet.cidr.span);
            let meets = |other: Ipv4Net| other.contains(&own) || own.contains(&other);
            let is_free = !others.map(|other| other.cidr.trunc()).any(meets);
            self.host_bits(
                subnet.cidr.value.into(),
                subnet.cidr.span,
                is_free && is_a_host(subnet.cidr.value),
            );
            if !cidr.contains(&own) {
                outside.push((name, subnet.cidr.span, own));
            }
            if let Some(other) =
                subnets.iter().find(|other| other.cidr.contains(&own) || own.contains(&other.cidr))
            {
                let diagnostic = Diagnostic::error(
                    "subnet-overlap",
                    format!("subnets `{}` and `{}` overlap", other.name, name.value),
                    subnet.cidr.span,
                )
                .here(format!("shares addresses with {}", other.cidr))
                .also(other.span, "the other subnet")
                .why("routing is ambiguous for an address that is in both subnets")
                .help("give each subnet a separate range");
                self.error(diagnostic);
            }
            subnets.push(Subnet {
                name: name.value.clone(),
                cidr: own,
                zone: subnet.zone.as_ref().map(|zone| zone.value.clone()),
                private: super::vpc::enabled(subnet.private.as_ref()).is_some(),
                id: subnet.id.as_deref().cloned(),
                nat: None,
                title: subnet.title.as_ref().map(|title| title.value.clone()),
                assumed: subnet.assumed.as_ref().map(|why| why.value.clone()),
                span: subnet.cidr.span,
                renamed_from: former_names(name, &subnet.renamed_from),
            });
        }
        self.subnets_outside(cidr, &outside);
        if spec.is_derived() && !self.lost.values {
            self.members_without_subnet();
        }
        let provider = spec.provider.as_ref().map(|provider| provider.value);
        let network = Network {
            name: spec.name.value.clone(),
            cidr,
            ranges: Ipv4Net::aggregate(
                &self.document.network_ranges().iter().map(|own| own.trunc()).collect(),
            ),
            provider: Known::or(provider, Provider::default, "the file names no provider"),
            stated_subnets: spec.stated_subnets.as_ref().map(|count| count.value),
            service_network: self.service_network(),
            span: spec.name.span,
            renamed_from: former_names(&spec.name, &spec.renamed_from),
            terraform_module: spec.terraform_module,
            unique_names: spec.unique_names,
            nat: self.nat(&mut subnets),
            id: spec.id.as_deref().cloned(),
            vpc_endpoints: self.vpc_endpoints(),
            logs: Vec::from_iter(spec.logs.iter().map(|log| log.value).collect::<BTreeSet<_>>()),
            log_days: Known::or(
                spec.log_days.as_deref().copied(),
                || 365,
                "one year, as many audits require",
            ),
            kms_key: spec.kms_key.as_deref().cloned(),
        };
        (network, subnets)
    }

    /// Refuses the things whose only known addresses are their subnets.
    fn members_without_subnet(&mut self) {
        let document = self.document;
        let is_classic =
            |own: &LoadBalancer| own.kind.as_deref().is_none_or(|kind| *kind == LoadBalancerKind::Classic);
        let balancers = document.load_balancers.iter().filter(|(_, own)| is_classic(own)).map(|(name, _)| {
            (
                name,
                "write `kind: haproxy` to run it on the nodes, or describe your provider's under `endpoints`",
            )
        });
        let help = "describe it under `endpoints`: `{host: db.example.com, ports: 5432}`; to run PostgreSQL on your nodes, add `placement`";
        for (name, help) in balancers.chain(document.databases.keys().map(|name| (name, help))) {
            self.contradiction(
                name.span,
                format!("`{}` has no addresses without `network`", name.value),
                help,
            );
        }
    }

    /// Reports subnets outside the network. If all of several subnets are outside, reports the network's range instead.
    fn subnets_outside(&mut self, cidr: Ipv4Net, outside: &[(&Spanned<Name>, Span, Ipv4Net)]) {
        let spec = &self.document.network;
        if outside.len() > 1 && outside.len() == spec.subnets.len() {
            let places = outside.iter().map(|(name, span, _)| (*span, format!("subnet `{}`", name.value)));
            let diagnostic = Diagnostic::error(
                "subnet-outside-network",
                "no subnet is inside the network",
                spec.cidr.span,
            )
            .here("contains none of the subnets")
            .also_up_to(MOST_PLACES, places)
            .help("correct the network's `cidr`, or choose subnet ranges inside it");
            self.error(diagnostic);
            return;
        }
        let help = if spec.id.is_some() {
            "a topology uses only one range of an existing VPC: list subnets of that range, and declare servers in other ranges under `endpoints`"
        } else {
            "choose a range inside the network, or enlarge the network"
        };
        for (name, span, own) in outside {
            self.error(
                Diagnostic::error(
                    "subnet-outside-network",
                    format!("subnet `{}` is not inside the network", name.value),
                    *span,
                )
                .here(format!("{own} is not in {cidr}"))
                .also(spec.cidr.span, "the network's addresses")
                .help(help),
            );
        }
    }

    pub(super) fn overlays(&mut self) -> Vec<Overlay> {
        let document = self.document;
        let mut overlays = Vec::new();
        for (name, overlay) in &document.overlays {
            let carried_by = overlay.carried_by.iter().flat_map(|name| self.services_named(name)).collect();
            overlays.push(Overlay {
                name: name.value.clone(),
                cidr: self.without_host_bits(&overlay.cidr),
                carried_by,
                span: name.span,
            });
        }
        overlays
    }

    pub(super) fn without_host_bits(&mut self, cidr: &Spanned<Ipv4Net>) -> Ipv4Net {
        self.host_bits(cidr.value.into(), cidr.span, is_a_host(cidr.value));
        cidr.trunc()
    }

    /// Rejects a CIDR range with host bits. Offers a fix if `prefix_is_right`, and otherwise names both corrections.
    pub(super) fn host_bits(&mut self, net: IpNet, span: Span, prefix_is_right: bool) {
        let trunc = net.trunc();
        if trunc == net {
            return;
        }
        let message = format!("`{net}` has host bits set");
        let diagnostic = Diagnostic::error("host-bits", message, span)
            .why("AWS rejects such a range, and other programs may not read it as you intend");
        self.error(if prefix_is_right {
            diagnostic
                .help(format!("write `{trunc}`"))
                .fix(vec![Edit::Replace { span, text: trunc.to_string() }])
        } else {
            diagnostic.help(format!(
                "write `{}` if the address is right, or `{trunc}` if the prefix is",
                largest_network_at(net)
            ))
        });
    }
}

/// Returns whether a range looks like a host address with its prefix: `10.0.1.5/24`. `10.0.3.0/23` looks like a
/// network, where either the address or the prefix may be the typo.
fn is_a_host(net: Ipv4Net) -> bool {
    net.addr().octets()[3] != 0
}

/// The largest network that begins at an address.
fn largest_network_at(net: IpNet) -> IpNet {
    let bits = match net.addr() {
        IpAddr::V4(address) => 32 - address.to_bits().trailing_zeros(),
        IpAddr::V6(address) => 128 - address.to_bits().trailing_zeros(),
    };
    u8::try_from(bits).ok().and_then(|bits| IpNet::new(net.addr(), bits).ok()).unwrap_or(net)
}
