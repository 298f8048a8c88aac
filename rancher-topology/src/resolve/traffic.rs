//! Resolves `traffic-to`, `after` and `requires`. This runs after all services are resolved.

use std::collections::{BTreeMap, BTreeSet};

use super::Resolver;
use crate::diagnostic::{Diagnostic, Edit, Span};
use crate::document::{self, Scope, Spanned};
use crate::product::Server;
use crate::scalar::{Connection, EndpointKind, Name, PortRange, Ports, Protocol};
use crate::topology::{
    Dependency, Known, LoadBalancerId, PoolId, Requirement, ServiceId, ServiceNetwork, Topology, Traffic,
    TrafficTarget,
};

impl Resolver<'_> {
    pub(super) fn traffic(&mut self, topology: &mut Topology) {
        let document = self.document;
        for (position, spec) in document.services.values().enumerate() {
            topology.parts.services[position].traffic_to = self.connections(topology, &spec.traffic_to);
            topology.parts.services[position].after = self.started_before(&spec.after);
            topology.parts.services[position].requires =
                spec.requires.iter().filter_map(|name| self.requirement(name)).collect();
        }
        for (position, spec) in document.tunnels.values().enumerate() {
            let after = self.started_before(&spec.after);
            let Some(mesh) = topology.meshes.get(position) else { break };
            for service in mesh.services.clone() {
                topology.parts.services[service.0].after.clone_from(&after);
            }
        }
        for (position, spec) in document.nodes.values().enumerate() {
            let stated = spec.traffic_to.as_ref().map(|list| self.connections(topology, list));
            topology.parts.pools[position].traffic_to =
                Known::or(stated, node_traffic, "images and packages over HTTP and HTTPS, and time over NTP");
        }
        for (position, spec) in document.endpoints.values().enumerate() {
            let mut all = self.connections(topology, &spec.traffic_to);
            all.retain(|traffic| self.enters_cluster(traffic));
            topology.parts.externals[position].traffic_to = all;
        }
        self.reject_start_cycles(topology);
        listen_for_clients(topology);
        topology.parts.inherited_traffic = inherited_traffic(document, topology);
    }

    /// Reports `traffic-to: ssh`, which means port 22 of the nodes.
    fn refuse_ssh(&mut self, span: Span) {
        let pools = self.document.nodes.iter();
        let entries: Vec<String> =
            pools.map(|(name, pool)| super::ssh_entry(self.document, name, pool)).collect();
        let error = Diagnostic::error("unknown-name", "`ssh` is no service of this file", span);
        let value = crate::fix::list(entries.iter().map(String::as_str));
        self.error(match &entries[..] {
            [only] => error.help(format!("write `{only}`")).fix(vec![Edit::replace(span, only)]),
            _ => error.help(format!("name the port of each pool: `traffic-to: {value}`")),
        });
    }

    fn started_before(&mut self, names: &[Spanned<Name>]) -> Vec<ServiceId> {
        let mut ids: Vec<ServiceId> = Vec::new();
        for name in names {
            if matches!(self.targets.get(&name.value), Some((TrafficTarget::Database(_), _))) {
                let message = format!("`{}` is a database, and `after` takes only services", name.value);
                self.error(
                    Diagnostic::error("unknown-name", message, name.span).help("move it to `traffic-to`"),
                );
            } else {
                ids.extend(self.services_named(name));
            }
        }
        ids.sort_unstable();
        ids.dedup();
        ids
    }

    fn requirement(&mut self, name: &Spanned<Name>) -> Option<Requirement> {
        let what = match self.targets.get(&name.value) {
            Some((TrafficTarget::Services(ids), _)) => Dependency::Services(ids.clone()),
            Some((TrafficTarget::Database(id), _)) => Dependency::Database(*id),
            Some((TrafficTarget::LoadBalancer(id), _)) => Dependency::LoadBalancer(*id),
            Some((TrafficTarget::Pool(_), span)) => {
                let span = *span;
                self.error(
                    Diagnostic::error("required-pool", format!("`{}` is a pool", name.value), name.span)
                        .also(span, "defined here")
                        .why(
                            "a service cannot require a pool; its containers already fail when their \
                             node fails",
                        )
                        .help("require a service that runs on that pool"),
                );
                return None;
            }
            Some((TrafficTarget::Internet | TrafficTarget::External(_), _)) | None => {
                let targets = self.targets.iter().filter(|(_, (target, _))| {
                    !matches!(target, TrafficTarget::Pool(_) | TrafficTarget::External(_))
                });
                let known: Vec<String> = targets.map(|(name, _)| name.to_string()).collect();
                self.dangling(
                    "service, role, database or load balancer",
                    &["services", "tunnels", "databases", "load-balancers"],
                    name,
                    known.iter().map(String::as_str),
                );
                return None;
            }
        };
        Some(Requirement { word: name.value.clone(), what, is_implied: false, span: name.span })
    }

    pub(super) fn connections(
        &mut self,
        topology: &Topology,
        spec: &[Spanned<document::TrafficTo>],
    ) -> Vec<Traffic> {
        spec.iter().filter_map(|traffic| self.connection(topology, traffic)).collect()
    }

    fn connection(&mut self, topology: &Topology, spec: &Spanned<document::TrafficTo>) -> Option<Traffic> {
        let through = match &spec.through {
            Some(through) => Some(self.through(topology, through)?),
            None => None,
        };
        let to = self.traffic_target(&spec.to, spec.span)?;
        if let Some(error) = unsupported(topology, spec, &to) {
            self.error(error);
            return None;
        }
        let needs_port = match to {
            TrafficTarget::Internet | TrafficTarget::Pool(_) => true,
            TrafficTarget::External(id) => {
                self.document.endpoints[id.0].ports.is_empty() && !self.lost.values
            }
            _ => false,
        };
        if needs_port && spec.to.ports.is_none() {
            let message = format!("the connection to `{}` needs a port", spec.to);
            let help = match to {
                // The other ports of a node belong to its services.
                TrafficTarget::Pool(id) => {
                    format!("write `{}:{}` for SSH, or name a service", spec.to, *topology[id].ssh_port)
                }
                _ => format!("write `{}:443`", spec.to),
            };
            self.error(Diagnostic::error("missing-port", message, spec.span).help(help));
            return None;
        }
        Some(Traffic {
            word: spec.to.to.clone(),
            to,
            ports: spec.to.ports,
            through,
            scope: spec.scope,
            span: spec.span,
        })
    }

    fn traffic_target(&mut self, spec: &Connection, span: Span) -> Option<TrafficTarget> {
        let document = self.document;
        let name = Spanned::new(spec.to.clone(), span);
        let target = match spec.kind {
            None if name.as_str() == "internet" => return Some(TrafficTarget::Internet),
            // A service can have the same name.
            Some(EndpointKind::Pool) => {
                return self
                    .find("pool", "nodes", &document.nodes, &name)
                    .map(PoolId)
                    .map(TrafficTarget::Pool);
            }
            Some(EndpointKind::Service) => {
                return Some(self.services_named(&name))
                    .filter(|ids| !ids.is_empty())
                    .map(TrafficTarget::Services);
            }
            Some(EndpointKind::Database) => return self.database_named(&name).map(TrafficTarget::Database),
            Some(EndpointKind::LoadBalancer) => {
                let found = self.find("load balancer", "load-balancers", &document.load_balancers, &name);
                return found.map(LoadBalancerId).map(TrafficTarget::LoadBalancer);
            }
            None => self.targets.get(&name.value),
        };
        if let Some((target, _)) = target {
            return Some(target.clone());
        }
        if let Some(exporter) = self.future_exporter(&name) {
            return Some(exporter);
        }
        if name.eq_ignore_ascii_case("ssh") && !document.nodes.is_empty() && !self.has_lost("services") {
            self.refuse_ssh(span);
            return None;
        }
        let known: Vec<String> =
            self.targets.keys().map(ToString::to_string).chain(["internet".to_owned()]).collect();
        let sections = ["services", "tunnels", "databases", "load-balancers", "nodes", "endpoints"];
        self.dangling(
            "service, role, database, load balancer or pool",
            &sections,
            &name,
            known.iter().map(String::as_str),
        );
        None
    }

    fn through(&mut self, topology: &Topology, spec: &Spanned<Connection>) -> Option<(LoadBalancerId, u16)> {
        let document = self.document;
        let name = Spanned::new(spec.to.clone(), spec.span);
        let position = self.find("load balancer", "load-balancers", &document.load_balancers, &name)?;
        let balancer = topology.load_balancers.get(position)?;
        let port = spec.ports.filter(|ports| ports.range.len() == 1).map(|ports| ports.range.first());
        let forwarding =
            balancer.listeners.iter().filter(|own| own.redirect.is_none() || !own.rules.is_empty());
        let listener = forwarding.clone().find(|listener| Some(listener.listen.port) == port);
        if listener.is_none() {
            let ports: Vec<String> =
                forwarding.map(|l| format!("`{}:{}`", balancer.name, l.listen.port)).collect();
            self.error(
                Diagnostic::error(
                    "no-such-listener",
                    format!("`{}` has no such listener", balancer.name),
                    spec.span,
                )
                .help(format!("available listeners: {}", ports.join(", "))),
            );
        }
        listener.map(|listener| (LoadBalancerId(position), listener.listen.port))
    }

    /// Rejects cycles in the start order.
    fn reject_start_cycles(&mut self, topology: &Topology) {
        let needs = |service: ServiceId| {
            let owner = match topology[service].network {
                ServiceNetwork::Of(owner) => Some(owner),
                _ => None,
            };
            topology[service].after.iter().copied().chain(owner)
        };
        let mut waiting: Vec<ServiceId> = topology.service_ids().collect();
        loop {
            let before = waiting.len();
            let set: BTreeSet<ServiceId> = waiting.iter().copied().collect();
            waiting.retain(|service| needs(*service).any(|first| set.contains(&first)));
            if waiting.is_empty() {
                return;
            }
            if waiting.len() == before {
                break;
            }
        }
        let names: Vec<String> =
            waiting.iter().take(8).map(|id| format!("`{}`", topology[*id].name)).collect();
        let span = waiting.first().map_or(self.document.name.span, |id| topology[*id].span);
        self.error(
            Diagnostic::error("start-circle", "the start order of these services has a cycle", span)
                .here(names.join(", "))
                .help("remove one of the `after` entries"),
        );
    }
}

/// Gives a known server without any port the ports that its clients ask for, as far as its product has them.
fn listen_for_clients(topology: &mut Topology) {
    let of_services = topology.services.iter().flat_map(|service| &service.traffic_to);
    let mut asked: BTreeMap<ServiceId, BTreeSet<Ports>> = BTreeMap::new();
    for traffic in of_services {
        let TrafficTarget::Services(servers) = &traffic.to else { continue };
        for id in servers {
            let server = &topology[*id];
            let is_carried = topology.meshes.iter().any(|mesh| mesh.carries == *id);
            if !server.listen.is_empty()
                || !server.listen.is_assumed()
                || server.product.is_some()
                || is_carried
            {
                continue;
            }
            // The ports of a product with roles depend on the role.
            let Some(Server { product, .. }) =
                Server::of(topology, *id).filter(|own| own.product.roles.is_empty())
            else {
                continue;
            };
            let port = traffic.ports.or_else(|| product.client_port());
            let is_known = |port: &Ports| product.ports.iter().any(|own| own.ports() == Some(*port));
            asked.entry(*id).or_default().extend(port.filter(is_known));
        }
    }
    for (id, ports) in asked.into_iter().filter(|(_, ports)| !ports.is_empty()) {
        topology.parts.services[id.0].listen = Known::assumed(
            ports.into_iter().collect(),
            "the usual port of its image, which a client asks for",
        );
    }
}

fn inherited_traffic(document: &document::Document, topology: &Topology) -> BTreeMap<Span, Vec<String>> {
    let values = document.inherited_values();
    let services = topology.services.iter().map(|service| ("services", &service.name, service.span));
    let pools = topology.pools.iter().map(|pool| ("nodes", &pool.name, pool.span));
    let mut entries = BTreeMap::new();
    for (section, name, span) in services.chain(pools) {
        if let Some(inherited) = values.get(&[section, name.as_str(), "traffic-to"]) {
            entries.insert(span, inherited.to_vec());
        }
    }
    entries
}

/// Returns the default connections of a node, for software downloads and time synchronisation.
fn node_traffic() -> Vec<Traffic> {
    [("internet", 443, Protocol::Tcp), ("internet", 80, Protocol::Tcp), ("internet", 123, Protocol::Udp)]
        .into_iter()
        .filter_map(|(word, port, protocol)| {
            Some(Traffic {
                word: word.parse().ok()?,
                to: TrafficTarget::Internet,
                ports: Some(Ports { protocol, range: PortRange::single(port).ok()? }),
                through: None,
                scope: Scope::EveryNode,
                span: crate::diagnostic::Span::default(),
            })
        })
        .collect()
}

/// Returns the error for a key or a protocol that the server of a connection cannot have.
fn unsupported(
    topology: &Topology,
    spec: &Spanned<document::TrafficTo>,
    to: &TrafficTarget,
) -> Option<Diagnostic> {
    let error = |message: String| Diagnostic::error("wrong-value", message, spec.span);
    let name = &spec.to.to;
    if matches!(to, TrafficTarget::External(_)) && (spec.through.is_some() || spec.scope != Scope::EveryNode)
    {
        let message = format!("`scope` and `through` have no effect for the endpoint `{name}`");
        return Some(error(message).help(format!("write only `{}`", spec.to)));
    }
    let protocol = spec.to.ports.filter(|ports| ports.protocol == Protocol::Ip)?;
    let has_own_network = |id: &ServiceId| {
        let service = topology.services.get(id.0);
        service.is_some_and(|service| service.network != ServiceNetwork::Host)
    };
    let (why, help) = match to {
        _ if spec.through.is_some() => ("a load balancer forwards only ports", "remove `through`"),
        TrafficTarget::Database(_) | TrafficTarget::LoadBalancer(_) => {
            ("databases and load balancers serve only ports", "write one of its ports")
        }
        TrafficTarget::Services(ids) if ids.iter().any(has_own_network) => {
            ("Docker publishes only ports", "give the server `network: host`, or write its pool instead")
        }
        _ => return None,
    };
    Some(error(format!("`{name}` cannot receive {protocol}")).why(why).help(help))
}
