//! Writes the services, listeners and connections of a Kubernetes cluster into a copy of the document.
//!
//! Each derived value has the location of the key that causes it.

use std::net::Ipv4Addr;
use std::str::FromStr;

use super::{WEB_PORTS, external_tls, process, refused};
use crate::diagnostic::{Diagnostic, Edit, Span, nearest};
use crate::document::{
    Document, Kubernetes, Listener, LoadBalancer, LoadBalancerKind, Lost, OneOrMany, Provider, Scheme, Scope,
    Service, Spanned, TrafficTo,
};
use crate::scalar::{
    Connection, DnsName, Duration, EndpointKind, HealthTarget, ListenerPort, ListenerProtocol, Name,
    PortNumber,
};
use crate::topology::{self, ServiceId};

const API_PORT: u16 = topology::Kubernetes::API_PORT;

/// The names of the load balancers for an IP address or a DNS name in `address` and in `ingress`.
const VIRTUAL: [&str; 2] = ["kubernetes-address", "ingress-address"];

/// Parses a text of this module, and gives it a location.
pub(in crate::resolve) fn at<T: FromStr<Err: std::fmt::Debug>>(text: &str, span: Span) -> Spanned<T> {
    #[expect(clippy::expect_used, reason = "literals of this program and checked names")]
    Spanned::new(text.parse().expect("derived values are valid"), span)
}

/// Returns `address` if it is a DNS name, whose records lead to the servers' own addresses.
pub(super) fn dns_name(document: &Document, spec: &Kubernetes) -> Option<DnsName> {
    let (_, last_label) = spec.address.rsplit_once('.')?;
    // A mistyped IP address must stay an error. On AWS, the addresses of the servers do not last.
    if !last_label.starts_with(char::is_alphabetic)
        || document.load_balancers.contains_key(&spec.address)
        || document.network.provider.as_deref() == Some(&Provider::Aws)
    {
        return None;
    }
    spec.address.to_ascii_lowercase().parse().ok()
}

/// Returns the names of the load balancers of `address` and `ingress`.
pub(super) fn balancers(document: &Document, spec: &Kubernetes) -> [Spanned<Name>; 2] {
    let ingress = spec.ingress.as_ref().unwrap_or(&spec.address);
    let is_named = dns_name(document, spec).is_some();
    [(0, &spec.address), (1, ingress)].map(|(position, written)| match written.parse::<Ipv4Addr>() {
        Ok(_) => at(VIRTUAL[usize::from(*written != spec.address)], written.span),
        // With a separate entry, the ports 80 and 443 can be public while the API is not.
        Err(_) if is_named && *written == spec.address => at(VIRTUAL[position], written.span),
        Err(_) => written.clone(),
    })
}

/// Returns the service that answers at a load balancer that is only the DNS name of the servers.
pub(in super::super) fn service_behind_name(document: &Document, balancer: &Name) -> Option<ServiceId> {
    let spec = document.kubernetes.as_ref()?;
    let name = match VIRTUAL.iter().position(|name| *name == balancer.as_str())? {
        0 => spec.service("server"),
        _ => spec.ingress_service()?.to_owned(),
    };
    document.services.keys().position(|service| service.as_str() == name).map(ServiceId)
}

/// Returns the connections from the pods to an ingress that has the DNS name of the servers. It needs the expanded document.
pub(in super::super) fn connections_to_named_ingress(document: &Document) -> Vec<Spanned<TrafficTo>> {
    let Some(spec) = &document.kubernetes else { return Vec::new() };
    if dns_name(document, spec).is_none() {
        return Vec::new();
    }
    let servers = document.services.iter().filter(|(name, _)| name.as_str() == spec.service("server"));
    let connections = servers.flat_map(|(_, service)| service.traffic_to.iter());
    connections
        .filter(|connection| Some(connection.to.to.as_str()) == spec.ingress_service())
        .cloned()
        .collect()
}

/// Returns whether a load balancer is only an address that moves between the servers, or their DNS name.
pub(in super::super) fn is_direct_address(document: &Document, name: &Name) -> bool {
    document.kubernetes.is_some() && VIRTUAL.contains(&name.as_str())
}

/// Returns the document with the derived entries, or `None` if it has no cluster.
pub(in super::super) fn expand(
    written: &Document,
    lost: &Lost,
    errors: &mut Vec<Diagnostic>,
) -> Option<Document> {
    let spec = written.kubernetes.as_ref()?;
    let pools = written.nodes.iter().filter(|(_, pool)| pool.engine.distribution().is_some());
    let names = pools.map(|(name, _)| Spanned::new(name.value.clone(), spec.version.span));
    let (mut servers, mut agents): (Vec<_>, Vec<_>) = names.partition(|name| spec.servers.contains(name));
    if servers.is_empty() {
        // The checks report the cause. With a substitute, the services and listeners add no errors of their own.
        servers = written.nodes.keys().take(1).cloned().collect();
        agents.retain(|name| !servers.contains(name));
    }
    let mut all =
        Expansion { spec, lost, errors, servers, agents, routes: Vec::new(), document: written.clone() };
    all.reserved_names();
    all.listeners();
    all.services();
    all.lead_through_addresses();
    all.snapshot_access();
    all.cis_sysctls();
    Some(all.document)
}

struct Expansion<'a> {
    spec: &'a Kubernetes,
    lost: &'a Lost,
    errors: &'a mut Vec<Diagnostic>,
    /// The pools of the servers.
    servers: Vec<Spanned<Name>>,
    /// The pools of the agents.
    agents: Vec<Spanned<Name>>,
    routes: Vec<Route>,
    document: Document,
}

/// A listener of the cluster.
struct Route {
    balancer: Spanned<Name>,
    listen: u16,
    /// The port on the nodes. `None` for a redirect.
    forward: Option<u16>,
}

impl Expansion<'_> {
    fn is_on_aws(&self) -> bool {
        self.document.network.provider.as_deref() == Some(&Provider::Aws)
    }

    fn all_pools(&self) -> OneOrMany<Spanned<Name>> {
        self.servers.iter().chain(&self.agents).cloned().collect()
    }

    fn reserved_names(&mut self) {
        let own = ["server", "agent"].map(|role| self.spec.service(role));
        let ingress = self.spec.ingress_service().into_iter().flat_map(|name| [name, "ingress"]);
        let reserved: Vec<&str> =
            own.iter().map(String::as_str).chain(VIRTUAL).chain(["kubernetes"]).chain(ingress).collect();
        let document = &self.document;
        let roles = document.services.values().filter_map(|service| service.role.as_ref());
        let names = document.services.keys().chain(roles).chain(document.load_balancers.keys());
        for name in names.chain(document.databases.keys()).chain(document.endpoints.keys()) {
            if reserved.contains(&name.as_str()) {
                self.errors.push(
                    Diagnostic::error(
                        "reserved-name",
                        format!("`{}` is a reserved name", name.value),
                        name.span,
                    )
                    .why("it names a part of the Kubernetes cluster")
                    .help("choose another name"),
                );
            }
        }
    }

    fn listeners(&mut self) {
        let spec = self.spec;
        let [address, ingress] = balancers(&self.document, spec);
        let mut ports = vec![API_PORT, spec.distribution().join_port()];
        ports.dedup();
        // `ingress` without a controller is an error already. With listeners, its load balancer adds none.
        let web =
            if spec.ingress_service().is_some() || spec.ingress.is_some() { &WEB_PORTS[..] } else { &[] };
        if ingress == address || web.is_empty() {
            self.balancer(&spec.address, &address, &[&ports, web].concat());
        } else {
            self.balancer(&spec.address, &address, &ports);
            self.balancer(spec.ingress.as_ref().unwrap_or(&spec.address), &ingress, web);
        }
    }

    fn is_ingress(&self, name: &Name) -> bool {
        self.spec.ingress_service().is_some_and(|own| [own, "ingress"].contains(&name.as_str()))
    }

    /// Returns the location of a connection from the whole internet to the ingress.
    fn public_client(&self) -> Option<Span> {
        let endpoints = self.document.endpoints.values();
        let public = endpoints.filter(|own| own.addresses.iter().any(|range| range.0.prefix_len() == 0));
        public
            .flat_map(|own| own.traffic_to.iter())
            .find(|own| self.is_ingress(&own.to.to))
            .map(|own| own.span)
    }

    /// Gives a load balancer its targets and a listener for each port.
    fn balancer(&mut self, written: &Spanned<Name>, name: &Spanned<Name>, ports: &[u16]) {
        let span = written.span;
        let public = self.public_client();
        let has_api = ports.contains(&API_PORT);
        let address = written.parse::<Ipv4Addr>().ok();
        let is_direct = written != name;
        let servers = OneOrMany(self.servers.clone());
        // The ingress controller runs on every node, so the servers can serve all ports.
        let targets = if has_api || is_direct { servers.clone() } else { self.all_pools() };
        let is_on_aws = self.is_on_aws();
        let kind = if is_on_aws { LoadBalancerKind::Network } else { LoadBalancerKind::Haproxy };
        let ends_tls = !has_api && external_tls::is_used(&self.document, self.spec);
        if is_direct {
            if is_on_aws {
                return self.errors.push(
                    refused("a virtual address does not work on AWS", span)
                        .why("a VPC ignores the ARP announcements that move the address")
                        .help("write `load-balancers: {api: {kind: network}}`, and name `api` here"),
                );
            }
            let own = LoadBalancer {
                placement: servers,
                address: address.map(|address| Spanned::new(address, span)),
                targets: OneOrMany::default(),
                ..LoadBalancer::new(name.value.clone())
            };
            self.document.load_balancers.insert(name.clone(), Spanned::new(own, span));
        }
        if name.as_str() == LoadBalancer::SITES
            && self.document.services.values().any(|own| !own.domain.is_empty())
        {
            return self.errors.push(
                refused("the cluster cannot share the load balancer of the services with `domain`", span)
                    .help("give the cluster a load balancer with another name"),
            );
        }
        let Some(balancer) = self.document.load_balancers.get_mut(name) else {
            return self.unknown_balancer(written);
        };
        match unsuitable_kind(balancer, ends_tls, is_on_aws) {
            Some(error) => {
                self.errors.push(error);
                // The written listeners are meant for that kind. With a substitute, they add no errors of their own.
                balancer.kind = None;
                balancer.listeners.clear();
            }
            None if ends_tls => {}
            None => self.errors.extend(written_listeners(balancer, ports)),
        }
        self.errors.extend(contradictions(balancer, ports));
        balancer.kind.get_or_insert(Spanned::new(kind, span));
        (balancer.targets, balancer.health_check) = (targets, None);
        if has_api {
            balancer.scheme.get_or_insert(Spanned::new(Scheme::Internal, span));
        }
        match public.filter(|_| ports.contains(&WEB_PORTS[0])) {
            Some(place) if has_api => self.errors.push(
                refused("the internet cannot share an address with the Kubernetes API", place)
                    .help("give the ports 80 and 443 a second address or load balancer, with `ingress` under `kubernetes`"),
            ),
            Some(_) if balancer.scheme.is_none() => balancer.scheme = Some(Spanned::new(Scheme::InternetFacing, span)),
            _ => {}
        }
        // `kubectl logs --follow` and the tunnels of Rancher's agents can be silent for a long time.
        balancer.idle_timeout.get_or_insert(Spanned::new(Duration { milliseconds: 3_600_000 }, span));
        if ends_tls {
            external_tls::add_listeners(balancer, self.spec, span, self.lost.values, self.errors);
            let [plain, secure] = WEB_PORTS;
            self.routes.push(Route { balancer: name.clone(), listen: plain, forward: None });
            self.routes.push(Route { balancer: name.clone(), listen: secure, forward: Some(plain) });
            return;
        }
        for &port in ports {
            let tcp = Spanned::new(ListenerPort { port, protocol: ListenerProtocol::Tcp }, span);
            // RKE2 answers on the port for joining before it is a member. Source: rancher/rke2-docs, pull request 231.
            let checked = if WEB_PORTS.contains(&port) { port } else { API_PORT };
            let check = HealthTarget { protocol: ListenerProtocol::Tcp, port: checked, path: String::new() };
            let listener = Listener {
                listen: tcp.clone(),
                health_check: Some(Spanned::new(check, span)),
                forward: tcp.clone(),
                ..Listener::new(tcp.value)
            };
            balancer.listeners.retain(|own| own.listen.port != port);
            balancer.listeners.push(Spanned::new(listener, span));
            self.routes.push(Route { balancer: name.clone(), listen: port, forward: Some(port) });
        }
    }

    fn unknown_balancer(&mut self, name: &Spanned<Name>) {
        if self.lost.names.iter().any(|section| section == "load-balancers") {
            return;
        }
        let message = format!("`{}` is neither an IP address nor a load balancer", name.value);
        let error = Diagnostic::error("unknown-name", message, name.span);
        self.errors.push(match nearest(name, self.document.load_balancers.keys().map(|own| own.as_str())) {
            Some(near) => error.help(format!("did you mean `{near}`?")).suggest(vec![Edit::replace(name.span, near)]),
            None => error.help(
                "write a free IP address in a subnet that all servers share, or an entry of `load-balancers`. Outside AWS, \
                 `address` can also be a DNS name of the servers",
            ),
        });
    }

    /// Returns a connection to each port of `service` that has a listener and passes the filter.
    fn connections(
        &self,
        service: &Name,
        span: Span,
        is_wanted: impl Fn(u16) -> bool,
    ) -> Vec<Spanned<TrafficTo>> {
        let is_api = service.as_str() == "kubernetes";
        let routes = self
            .routes
            .iter()
            .filter(|route| WEB_PORTS.contains(&route.listen) != is_api && is_wanted(route.listen));
        let to = |name: &Name, port| Connection {
            kind: None,
            to: name.clone(),
            ports: Some(PortNumber::saturating(port).tcp()),
        };
        let connection = |route: &Route| {
            let listener = to(&route.balancer, route.listen);
            let (to, through) = match route.forward {
                Some(port) => (to(service, port), Some(Spanned::new(listener, span))),
                None => (Connection { kind: Some(EndpointKind::LoadBalancer), ..listener }, None),
            };
            Spanned::new(TrafficTo { to, through, scope: Scope::EveryNode }, span)
        };
        routes.map(connection).collect()
    }

    fn services(&mut self) {
        let spec = self.spec;
        let place = spec.servers.first().map_or(spec.version.span, |name| name.span);
        let ingress = spec.ingress_service().map(|name| at::<Name>(name, spec.version.span));
        // Nodes join through the fixed address. Pods have the address of their node when they connect to the ingress.
        let mut traffic = self.connections(&at::<Name>("kubernetes", place), spec.address.span, |_| true);
        traffic.extend(ingress.iter().flat_map(|name| self.connections(name, spec.address.span, |_| true)));
        for (role, pools, span) in
            [("server", &self.servers, place), ("agent", &self.agents, spec.version.span)]
        {
            if pools.is_empty() && role == "agent" {
                continue;
            }
            let mut service = Service {
                product: Some(at(spec.distribution().as_str(), span)),
                product_role: OneOrMany(vec![at(role, span)]),
                cluster: Some(at("kubernetes", span)),
                features: features(spec).into_iter().map(|name| at(name, span)).collect(),
                placement: OneOrMany(pools.clone()),
                traffic_to: OneOrMany(traffic.clone()),
                ..process::process(spec, role == "server", span)
            };
            if role == "server" {
                service.role = Some(at("kubernetes", span));
                process::add_secrets(&mut service, spec, &mut self.document, span);
            }
            self.document.services.insert(at(&spec.service(role), span), Spanned::new(service, span));
        }
        let Some(name) = ingress else { return };
        let span = name.span;
        let service = Service {
            role: Some(at("ingress", span)),
            unit: Some(at("pods", span)),
            placement: self.all_pools(),
            listen: Some(WEB_PORTS.map(|port| Spanned::new(PortNumber::saturating(port).tcp(), span)).into()),
            // Rancher stores everything in the API. Other pods go on without it.
            requires: spec.rancher.iter().map(|_| at("kubernetes", span)).collect(),
            ..Service::default()
        };
        self.document.services.insert(name, Spanned::new(service, span));
    }

    /// Makes the user's connections to `kubernetes`, `ingress` and `rancher` go through their load balancers.
    fn lead_through_addresses(&mut self) {
        let mut document = self.document.clone();
        let of_pools = document.nodes.values_mut().filter_map(|pool| pool.traffic_to.as_mut());
        let of_services = document.services.values_mut().map(|service| &mut service.value.traffic_to);
        let of_endpoints = document.endpoints.values_mut().map(|endpoint| &mut endpoint.value.traffic_to);
        for list in of_pools.chain(of_services).chain(of_endpoints) {
            *list = list.iter().flat_map(|written| self.through_address(written)).collect();
        }
        self.document = document;
    }

    fn through_address(&self, written: &Spanned<TrafficTo>) -> Vec<Spanned<TrafficTo>> {
        let Connection { kind, to, ports } = &written.to;
        let is_ingress = self.is_ingress(to);
        let is_ours = (is_ingress || to.as_str() == "kubernetes")
            && matches!(kind, None | Some(EndpointKind::Service))
            && written.through.is_none()
            && written.scope == Scope::EveryNode;
        let is_wanted = |port| match ports {
            Some(ports) => *ports == PortNumber::saturating(port).tcp(),
            None => is_ingress || port == API_PORT,
        };
        let all = self.connections(to, written.span, is_wanted);
        if is_ours && !all.is_empty() { all } else { vec![written.clone()] }
    }

    /// Sets the kernel parameters without which RKE2 refuses the CIS profile. Source: docs.rke2.io, "CIS Hardening Guide".
    fn cis_sysctls(&mut self) {
        let Some(profile) = &self.spec.profile else { return };
        let all = [
            ("vm.panic_on_oom", "0"),
            ("vm.overcommit_memory", "1"),
            ("kernel.panic", "10"),
            ("kernel.panic_on_oops", "1"),
        ];
        for pool in self.document.nodes.values_mut().filter(|pool| pool.engine.distribution().is_some()) {
            for (name, value) in all {
                let entry = pool.sysctls.entry(at(name, profile.span));
                let span = entry.key().span;
                if entry.or_insert_with(|| value.to_owned()).trim() != value {
                    let error = refused(format!("the CIS profile needs `{name}: {value}`"), span);
                    self.errors.push(error.help("remove the entry"));
                }
            }
        }
    }

    /// Lets the servers on AWS write to the bucket for snapshots.
    fn snapshot_access(&mut self) {
        let Some(bucket) = self.spec.bucket().filter(|_| self.is_on_aws()) else { return };
        for (_, pool) in self.document.nodes.iter_mut().filter(|(name, _)| self.servers.contains(name)) {
            let access = pool
                .access
                .get_or_insert_with(|| Spanned::new(crate::document::Access::default(), bucket.span));
            if !access.write_buckets.contains(bucket) {
                access.write_buckets.push(bucket.clone());
            }
        }
    }
}

/// Returns the features of the product that the cluster uses.
fn features(spec: &Kubernetes) -> Vec<&'static str> {
    if spec.distribution() == crate::scalar::Distribution::K3s {
        return Vec::new();
    }
    let plug_in = Some(spec.plug_in().as_str()).filter(|name| *name != "canal");
    let is_exposed = |(key, value): (&Spanned<crate::scalar::Key>, &Spanned<serde_json::Value>)| {
        key.as_str() == "etcd-expose-metrics" && value.value == true
    };
    let has_metrics = spec.datastore.is_none() && spec.server_config.iter().any(is_exposed);
    plug_in.into_iter().chain(has_metrics.then_some("metrics")).collect()
}

fn unsuitable_kind(balancer: &LoadBalancer, ends_tls: bool, is_on_aws: bool) -> Option<Diagnostic> {
    let kind = balancer.kind.as_ref()?;
    let (why, help) = match kind.value {
        LoadBalancerKind::Network if is_on_aws => return None,
        LoadBalancerKind::Haproxy if !is_on_aws => return None,
        LoadBalancerKind::Application if ends_tls => return None,
        _ if !is_on_aws => ("it is a load balancer of AWS", "write `kind: haproxy`"),
        LoadBalancerKind::Application => (
            "the clients of the API log in with certificates, so the servers have to end TLS themselves",
            "write `kind: network`. To end TLS for the ports 80 and 443, name a second load balancer with \
             `kind: application` in `ingress`",
        ),
        LoadBalancerKind::Haproxy => {
            ("a VPC ignores the ARP announcements that move its address", "write `kind: network`")
        }
        _ => ("each port of the cluster needs its own health check", "write `kind: network`"),
    };
    let message = format!("`kind: {}` does not suit this load balancer of `kubernetes`", kind.as_str());
    Some(refused(message, kind.span).why(why).help(help))
}

fn set_by_cluster(what: &str, span: Span) -> Diagnostic {
    refused(format!("`kubernetes` sets {what} of this load balancer"), span).help("remove it here")
}

fn written_listeners(balancer: &LoadBalancer, ports: &[u16]) -> Vec<Diagnostic> {
    let listeners = balancer.listeners.iter().filter(|listener| ports.contains(&listener.listen.port));
    listeners.map(|listener| set_by_cluster("this listener", listener.span)).collect()
}

/// Returns an error for each other written key of a load balancer that does not fit the cluster's ports.
fn contradictions(balancer: &LoadBalancer, ports: &[u16]) -> Vec<Diagnostic> {
    let mut all =
        Vec::from_iter(balancer.targets.first().map(|name| set_by_cluster("the targets", name.span)));
    all.extend(balancer.health_check.as_ref().map(|check| set_by_cluster("the health checks", check.span)));
    let public = balancer.scheme.as_ref().filter(|scheme| scheme.value == Scheme::InternetFacing);
    all.extend(public.filter(|_| ports.contains(&API_PORT)).map(|scheme| {
        refused("the fixed address of the cluster would be open to the internet", scheme.span)
            .why("nodes join through this load balancer, and it serves the Kubernetes API")
            .help("remove `scheme`, and name a second load balancer in `ingress` for the ports 80 and 443")
    }));
    all
}
