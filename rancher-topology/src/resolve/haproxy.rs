//! Resolves load balancers of the kind `haproxy`.
//!
//! `haproxy` and `keepalived` become two services (`ServiceKind::Balancer`). Their files have no text here: an output renders it.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use super::Resolver;
use super::haproxy_processes::add_processes;
use super::process::first;
use crate::diagnostic::{Diagnostic, Span};
use crate::document::{self, LoadBalancerKind, Provider, Scheme, Spanned};
use crate::scalar::Duration;
use crate::topology::derived::ShortForm;
use crate::topology::{Haproxy, Known, Listener, LoadBalancerId, NodeId, Topology};

/// 24 days in milliseconds. `haproxy` refuses timers that do not fit into 31 bits.
const MOST_IDLE: u64 = 24 * 86_400_000;

impl Resolver<'_> {
    pub(super) fn haproxies(&mut self, topology: &mut Topology) {
        for (id, spec) in topology.load_balancer_ids().zip(self.document.load_balancers.values()) {
            let Some(nodes) = self.haproxy_keys(topology, id, spec) else { continue };
            let is_direct = super::kubernetes::is_direct_address(self.document, &topology[id].name);
            let address = first(&spec.address).unwrap_or(topology[id].span);
            let place = first(&spec.placement).filter(|_| !is_direct).unwrap_or(address);
            // `kubernetes` refuses the same systems.
            if !is_direct {
                self.haproxy_system(topology, &nodes, place);
            }
            if let Some(address) = &spec.address {
                self.failover_nodes(topology, &nodes, place, is_direct);
                self.virtual_address(topology, address, &nodes);
            }
            let services = match super::kubernetes::service_behind_name(self.document, &topology[id].name) {
                Some(service) if spec.address.is_none() => [service; 2],
                _ => add_processes(topology, id, &nodes, is_direct, spec.address.is_some()),
            };
            let mut trusted_proxies = self.front_ranges(topology, spec, &nodes);
            trusted_proxies.extend(spec.trusted_proxies.iter().map(|range| range.0));
            let own = Haproxy {
                address: spec.address.as_deref().copied().unwrap_or(Ipv4Addr::UNSPECIFIED),
                services,
                nodes,
                is_direct,
                trusted_proxies,
                fronts: spec.behind.iter().map(|name| name.value.clone()).collect(),
                metrics: spec.metrics.as_deref().copied(),
            };
            self.shared_nodes(topology, &own, place, address);
            self.haproxy_listeners(topology, id, &own);
            let subnets: BTreeSet<_> = own.nodes.iter().map(|node| topology[*node].subnet).collect();
            let balancer = &mut topology.parts.load_balancers[id.0];
            balancer.subnets = Known::assumed(Vec::from_iter(subnets), "the subnet of its nodes");
            if spec.scheme.is_none() && !spec.behind.is_empty() {
                balancer.scheme =
                    Known::assumed(Scheme::Internal, "visitors come through the proxy in `behind`");
            } else if spec.scheme.is_none() && spec.listeners.iter().all(|own| own.domain.is_empty()) {
                balancer.scheme = Known::assumed(Scheme::Internal, "its address belongs to the network");
            }
            if spec.idle_timeout.is_none() {
                balancer.idle_timeout = Known::assumed(*balancer.idle_timeout, "enough for web requests");
            }
            if spec.drain_timeout.is_none() {
                let time = Duration { milliseconds: 30_000 };
                balancer.drain_timeout = Known::assumed(time, "enough for ordinary requests");
            }
            balancer.haproxy = Some(own);
        }
        self.exporters(topology);
    }

    /// Checks the keys that depend on the kind. Returns the nodes of a load balancer that has some.
    fn haproxy_keys(
        &mut self,
        topology: &Topology,
        id: LoadBalancerId,
        spec: &document::LoadBalancer,
    ) -> Option<Vec<NodeId>> {
        let is_of_cluster =
            self.document.kubernetes.as_ref().is_some_and(|own| *own.address == topology[id].name);
        let keys = [
            ("placement", first(&spec.placement), Some("name the nodes that run HAProxy: `placement: POOL`")),
            (
                "address",
                first(&spec.address),
                is_of_cluster
                    .then_some("the nodes of Kubernetes join at a free address in the subnet of its nodes"),
            ),
            ("metrics", first(&spec.metrics), None),
            ("behind", first(&spec.behind), None),
            ("trusted-proxies", first(&spec.trusted_proxies), None),
        ];
        let kind = spec.kind.as_ref().filter(|kind| kind.value == LoadBalancerKind::Haproxy);
        let is_on_aws = *topology.network.provider == Provider::Aws;
        if let Some(kind) = kind.filter(|_| is_on_aws) {
            // The `placement` of the database has that error.
            if is_of_database(topology, id) {
                return None;
            }
            self.error(
                misplaced("`kind: haproxy` does not work on AWS", kind.span)
                    .why("a VPC ignores the ARP announcements that move the virtual address")
                    .help("write `kind: network` or `kind: application`, without `placement` and `address`"),
            );
            return None;
        }
        for (key, written, help) in keys {
            match (kind, written, help) {
                // An invalid value has been dropped and reported.
                _ if self.lost.values => {}
                (None, Some(span), _) => self.error(
                    without_effect(format!("`{key}` has no effect on this kind of load balancer"), span)
                        .help(if is_on_aws {
                            "remove the key"
                        } else {
                            "write `kind: haproxy`, or remove the key"
                        }),
                ),
                (Some(_), None, Some(help)) => self.error(
                    Diagnostic::error("missing-key", format!("`{key}` is missing"), topology[id].span)
                        .help(help),
                ),
                _ => {}
            }
        }
        kind?;
        if let Some(span) = first(&spec.health_check)
            .filter(|_| spec.listeners.iter().all(|own| own.health_check.is_some()) && !self.lost.values)
        {
            self.error(
                without_effect("`health-check` has no effect here", span)
                    .help("remove the key: each listener has its own check"),
            );
        }
        if let Some(span) = spec.subnets.as_ref().and_then(first) {
            self.error(
                without_effect("`subnets` has no effect with `kind: haproxy`", span)
                    .help("remove the key: the load balancer is in the subnet of its nodes"),
            );
        }
        if let Some(idle) =
            spec.idle_timeout.as_ref().filter(|idle| !(1..=MOST_IDLE).contains(&idle.milliseconds))
        {
            self.error(
                Diagnostic::error("wrong-value", "HAProxy cannot use this idle timeout", idle.span)
                    .help("write a time above zero and up to `576h`"),
            );
        }
        if let Some(span) =
            spec.groups.as_ref().and_then(first).filter(|_| spec.address.is_none() && !self.lost.values)
        {
            self.error(
                without_effect("`groups` has no effect without `address`", span)
                    .help("remove the key: the load balancer has the addresses and the groups of its nodes"),
            );
        }
        for range in &spec.trusted_proxies {
            self.host_bits(range.0, range.span, false);
        }
        for secret in spec.listeners.iter().filter_map(|own| own.certificate_secret.as_ref()) {
            self.check_secret(secret);
        }
        Some(self.node_list(&spec.placement)).filter(|nodes| !nodes.is_empty())
    }

    /// Refuses a port that HAProxy would bind twice, and certificates that no challenge can prove.
    fn haproxy_listeners(&mut self, topology: &Topology, id: LoadBalancerId, own: &Haproxy) {
        let all = &topology[id].listeners;
        let neighbours = topology.haproxies().filter(|(_, other)| {
            other.services[0] == own.services[0]
                && own.virtual_address().and(other.virtual_address()).is_none()
        });
        for (neighbour, _) in neighbours {
            let help = if is_of_database(topology, id) || is_of_database(topology, neighbour) {
                "give the database another `port`"
            } else {
                "write one listener with `rules`. The `domain` of a service joins the load balancer `sites`"
            };
            for other in &topology[neighbour].listeners {
                let Some(twin) = all.iter().find(|own| own.listen.port == other.listen.port) else {
                    continue;
                };
                self.error(
                    Diagnostic::error(
                        "duplicate-listener",
                        format!("two listeners on port {}", other.listen.port),
                        twin.span,
                    )
                    .also(other.span, "the other listener")
                    .why("a load balancer without `address` has its ports on all addresses of its nodes")
                    .help(help),
                );
            }
        }
        let answers = all.iter().any(Listener::takes_http_challenges);
        if let Some(domain) = all
            .iter()
            .flat_map(Listener::issued)
            .next()
            .filter(|_| !answers && !self.lost.values && !self.may_prove_by_dns())
        {
            self.error(
                Diagnostic::error(
                    "listener-certificate",
                    format!("{} cannot get a certificate", domain.name),
                    domain.span,
                )
                .why("the certificate authority checks the name on port 80")
                .help(if all.iter().any(|own| own.listen.port == 80) {
                    "write `80/http` for the listener on that port"
                } else {
                    "add the listener `{listen: 80/http, redirect: 443/https}`, or name a DNS provider in `dns` under `acme`"
                }),
            );
        }
    }

    fn failover_nodes(&mut self, topology: &Topology, nodes: &[NodeId], place: Span, is_direct: bool) {
        if nodes.len() < 2 && !is_direct {
            self.error(
                misplaced("the virtual address has no second node to move to", place)
                    .help("place the load balancer on two or more nodes, or remove `address`"),
            );
        }
        if let Some([one, other]) =
            nodes.windows(2).find(|two| topology[two[0]].subnet != topology[two[1]].subnet)
        {
            let (one, other) = (&topology[*one].name, &topology[*other].name);
            self.error(
                misplaced(format!("`{one}` and `{other}` are in different subnets"), place)
                    .why("a virtual address can move only within its subnet")
                    .help(if is_direct {
                        "put the servers into one subnet, or name a load balancer here"
                    } else {
                        "place the load balancer on nodes of one subnet"
                    }),
            );
        }
    }

    fn haproxy_system(&mut self, topology: &Topology, nodes: &[NodeId], place: Span) {
        // The table of platforms has no package versions. Systems as old as systemd 219 have HAProxy 1.5.
        if let Some(pool) =
            nodes.iter().map(|node| topology.pool_of(*node)).find(|pool| pool.platform().systemd <= 219)
        {
            self.error(
                misplaced(format!("the operating system of `{}` is too old", pool.name), place)
                    .help("use a system whose packages have HAProxy 2.4 and keepalived 2.2, or later"),
            );
        }
    }

    fn virtual_address(&mut self, topology: &Topology, address: &Spanned<Ipv4Addr>, nodes: &[NodeId]) {
        let Spanned { value: address, span } = *address;
        let Some(subnet) = nodes.first().and_then(|node| topology.subnets.get(topology[*node].subnet.0))
        else {
            return;
        };
        let range = (!topology.network.is_derived()).then_some(subnet.cidr);
        let help = format!(
            "choose a free address in {}",
            range.map_or("the subnet of the nodes".to_owned(), |own| own.to_string())
        );
        if range
            .map_or(address.is_unspecified(), |own| address <= own.network() || address >= own.broadcast())
        {
            let message =
                format!("{address} is not a host address of `{}`, the subnet of the nodes", subnet.name);
            return self.error(Diagnostic::error("address-outside-subnet", message, span).help(help));
        }
        let of_nodes = topology.nodes.iter().map(|node| (node.address, &node.name));
        let of_databases =
            topology.databases.iter().filter_map(|own| Some((own.observed_address?, &own.name)));
        let of_balancers = topology.haproxies().map(|(id, own)| (own.address, &topology[id].name));
        if let Some((_, name)) = of_nodes.chain(of_databases).chain(of_balancers).find(|own| own.0 == address)
        {
            let message = format!("`{name}` already has the address {address}");
            self.error(Diagnostic::error("duplicate-address", message, span).help(help));
        }
    }

    /// Compares a load balancer with the earlier ones that use the same processes.
    fn shared_nodes(&mut self, topology: &Topology, own: &Haproxy, placement: Span, address: Span) {
        for (id, other) in topology.haproxies().filter(|(_, other)| other.services[0] == own.services[0]) {
            let name = &topology[id].name;
            let error = if other.nodes != own.nodes {
                misplaced(format!("this load balancer shares only some nodes with `{name}`"), placement)
                    .why("a node runs one HAProxy for all its load balancers")
                    .help("give both the same `placement`, or separate nodes")
            } else if other.router_id() == own.router_id()
                && own.virtual_address().zip(other.virtual_address()).is_some_and(|(own, other)| own != other)
            {
                misplaced(format!("`{name}` already has the VRRP router id {}", own.router_id()), address)
                    .why("the id is the last number of the address")
                    .help("choose an address that ends in another number")
            } else {
                continue;
            };
            return self.error(error.also(topology[id].span, "the other load balancer"));
        }
    }
}

fn is_of_database(topology: &Topology, balancer: LoadBalancerId) -> bool {
    topology.short_form_of(&topology[balancer].name) == Some(ShortForm::Database)
}

fn without_effect(message: impl Into<String>, span: Span) -> Diagnostic {
    Diagnostic::error("load-balancer-key", message, span)
}

fn misplaced(message: impl Into<String>, span: Span) -> Diagnostic {
    Diagnostic::error("haproxy-placement", message, span)
}
