//! Finds every path between two endpoints, declared or not.

use std::net::Ipv4Addr;

use super::Reach;
use super::answer::{Cause, Change, Hop, HopKind, ReachEndpoint, Refusal, Via, Way};
use super::path::{Path, Question, covers, hop, nothing_listens, single};
use crate::flow::{ConnectionEndpoint, FlowEndpoint, PortOwner};
use crate::policy::{DirectRouting, Endpoints, Member};
use crate::scalar::{PortRange, Ports, Protocol, Publish};
use crate::topology::{DomainRoute, InstanceId, MeshId, NodeId, ServiceId, ServiceNetwork};

const LOCALHOST: Ipv4Addr = Ipv4Addr::LOCALHOST;

/// The listener behind a host port.
enum Behind {
    /// A container's port.
    Container(InstanceId, PortRange),
    /// The entry port of a tunnel mesh.
    Entry(MeshId),
    /// A process in the host network.
    Host(String),
}

impl Reach<'_> {
    /// Returns every path from `client` to the ports of `server`. If none exists, returns one blocked path.
    pub(super) fn ways(
        &self,
        client: &ReachEndpoint,
        server: &ReachEndpoint,
        ports: Ports,
        route: Option<&DomainRoute>,
    ) -> Vec<Way> {
        let question = &Question { client, server, ports, route };
        let mut ways = match server {
            _ if ports.protocol == Protocol::Ip && self.node(server).is_some() => {
                vec![self.of_protocol(question)]
            }
            ReachEndpoint::End(ConnectionEndpoint::Instance(id)) => self.to_instance(question, *id),
            ReachEndpoint::End(ConnectionEndpoint::Node(node)) => self.to_node(question, *node),
            ReachEndpoint::End(ConnectionEndpoint::LoadBalancer(id)) => {
                let path = self.cross(Path::new(question), client, server, ports);
                vec![self.at_balancer(path, *id, ports).done(Via::Direct)]
            }
            ReachEndpoint::End(ConnectionEndpoint::Database(id)) => {
                let database = &self.topology[*id];
                let path = self.cross(Path::new(question), client, server, ports);
                let listens = ports.protocol == Protocol::Tcp && ports.range == single(database.port);
                let path = if listens {
                    path.taken_by(database.name.to_string())
                } else {
                    path.refused(nothing_listens(&database.name, ports, None))
                };
                vec![path.done(Via::Direct)]
            }
            ReachEndpoint::Internet(_)
            | ReachEndpoint::Addresses(_)
            | ReachEndpoint::End(ConnectionEndpoint::Internet | ConnectionEndpoint::External(_)) => {
                vec![self.to_outside(question)]
            }
        };
        // For a private site, the useful answer is its `clients`, and not a rule that would open its host port.
        let lacks_client = |way: &Way| way.refusals().any(|refusal| refusal.cause == Cause::NotAmongClients);
        ways.sort_by_key(|way| {
            (way.verdict, way.refusals().count(), !lacks_client(way), way.unenforced().count())
        });
        ways
    }

    /// Returns the path of a whole protocol to a node. The kernel receives it, so it needs no listener.
    fn of_protocol(&self, question: &Question<'_>) -> Way {
        let Question { client, server, ports, .. } = *question;
        let path = self.cross(Path::new(question), client, server, ports);
        if !self.has_own_network(server) {
            return path.done(Via::Direct);
        }
        let refusal = Refusal {
            cause: Cause::NotPublished,
            words: format!("Docker cannot publish {ports}"),
            change: None,
            note: Some("give the server `network: host`, or ask about its node".to_owned()),
        };
        path.refused(refusal).done(Via::Direct)
    }

    /// Returns a refusal if the server is a process of a load balancer. The file has no entry for it, so no change is suggested.
    fn balancer_process_asked(&self, server: &ReachEndpoint) -> Option<Refusal> {
        let ReachEndpoint::End(ConnectionEndpoint::Instance(instance)) = server else { return None };
        let topology = self.topology;
        let service = topology[*instance].service;
        if topology.is_of_kubernetes(service) {
            return None;
        }
        let (id, _) = topology.haproxies().find(|(_, own)| own.services.contains(&service))?;
        Some(Refusal {
            cause: Cause::NothingListens,
            words: format!(
                "clients use the {}: ask about `{}`",
                if topology[id].virtual_address().is_some() { "virtual address" } else { "listeners" },
                topology[id].name
            ),
            change: None,
            note: None,
        })
    }

    /// Returns the blocked path for a server without any listener.
    pub(super) fn nothing_to_ask_for(&self, client: &ReachEndpoint, server: &ReachEndpoint) -> Way {
        let name = server.name(self.topology);
        let refusal = self.balancer_process_asked(server).unwrap_or_else(|| Refusal {
            cause: Cause::NothingListens,
            words: format!("{name} has no listener"),
            change: None,
            note: None,
        });
        let hop = Hop { refused: vec![refusal], ..hop(HopKind::Opens, self.source(client), name, single(1)) };
        Way::of(Via::Direct, vec![hop], Vec::new())
    }

    /// Describes the load balancers and databases that listen on `ports` and may get an address in `server`.
    pub(super) fn may_be_there(&self, server: &ReachEndpoint, ports: Ports) -> Vec<String> {
        let ReachEndpoint::Addresses(addresses) = server else { return Vec::new() };
        let topology = self.topology;
        let there = |member| self.may_have_one(member, addresses);
        let tcp = |port| ports.protocol == Protocol::Tcp && ports.range.contains(port);
        let balancers = topology
            .load_balancer_ids()
            .filter(|id| topology[*id].listeners.iter().any(|listener| listener.listen.is_among(ports)))
            .filter(|id| there(Member::LoadBalancer(*id)))
            .map(|id| &topology[id].name);
        let databases = topology
            .database_ids()
            .filter(|id| tcp(topology[*id].port) && there(Member::Database(*id)))
            .map(|id| &topology[id].name);
        balancers
            .chain(databases)
            .map(|name| format!("`{name}` has no fixed address and may get one in this range"))
            .collect()
    }

    fn to_instance(&self, question: &Question<'_>, server: InstanceId) -> Vec<Way> {
        let Question { client, ports, .. } = *question;
        let topology = self.topology;
        let service = topology[server].service;
        let node = topology[server].node;
        let name = ConnectionEndpoint::Instance(server).name(topology);
        let mut ways = Vec::new();
        let mut listens = false;
        for id in topology.mesh_ids().filter(|id| topology[*id].carries == service) {
            if ports.protocol == Protocol::Tcp && ports.range.contains(topology[id].port) {
                listens = true;
                ways.extend(self.through_mesh(question, server, id));
            }
        }
        let has_listener = topology[service].listen.iter().any(|own| covers(*own, ports));
        if !has_listener
            && !listens
            && let Some(refusal) =
                self.balancer_process_asked(question.server).or_else(|| self.host_port_asked(service, ports))
        {
            let path = Path::new(question).from(HopKind::Opens, self.source(client), name, ports.range);
            return vec![path.refused(refusal).done(Via::Direct)];
        }
        if has_listener || !listens {
            if let ReachEndpoint::End(ConnectionEndpoint::Instance(id)) = client
                && topology.namespace_of(*id) == topology.namespace_of(server)
            {
                let local = LOCALHOST.to_string();
                let path = Path::new(question).from(HopKind::Opens, local.clone(), local, ports.range);
                ways.push(path.taken_by(name.clone()).done(Via::Loopback));
            } else {
                ways.extend(self.to_container(question, server));
            }
        }
        if ways.is_empty() {
            // Show the path through a port that could be published, so that all missing rules are reported too.
            let (refusal, free) = self.not_published(service, ports);
            let refusal = self.with_bridges(refusal, client, service);
            let host = free.unwrap_or(ports);
            let path = self.cross(
                Path::new(question),
                client,
                &ReachEndpoint::End(ConnectionEndpoint::Node(node)),
                host,
            );
            let path = path.then(HopKind::Published, name.clone(), ports.range);
            ways.push(path.refused(refusal).taken_by(name).done(Via::Published(host.range)));
        }
        if has_listener || listens {
            return ways;
        }
        // Without a listener, every path is blocked at its last hop.
        let own = &topology[service];
        let line = |ports: Ports| format!("- {}", ports.to_string().trim_end_matches("/tcp"));
        let with = own.listen.iter().filter(|_| own.listen.is_assumed()).map(|ports| line(*ports)).collect();
        let to = format!("`listen` of service `{}`", own.name);
        let change = Change { to, line: line(ports), with, place: Some(own.span) };
        let refusal = nothing_listens(own.name.as_str(), ports, Some(change));
        ways.into_iter().map(|way| way.refused_at_its_end(&refusal)).collect()
    }

    /// Returns a refusal if `ports` are the published host ports of a listener of the service.
    fn host_port_asked(&self, service: ServiceId, ports: Ports) -> Option<Refusal> {
        let topology = self.topology;
        let published = topology[topology.namespace_service(service)].publish_with_second_port();
        let inside = published.filter(|own| own.protocol == ports.protocol).find_map(|own| {
            let first = own.container_port_of(ports.range.first())?;
            let last = own.container_port_of(ports.range.last())?;
            let inside = Ports { range: PortRange::new(first, last).ok()?, ..ports };
            topology[service].listen.iter().any(|listen| covers(*listen, inside)).then_some(inside)
        })?;
        Some(Refusal {
            cause: Cause::NothingListens,
            words: format!("`{}` listens on {inside}; {ports} is its published port", topology[service].name),
            change: None,
            note: Some(format!("ask with --port {inside}, the container's port")),
        })
    }

    /// Returns the refusal for unpublished container ports, and free host ports to publish them on.
    fn not_published(&self, service: ServiceId, ports: Ports) -> (Refusal, Option<Ports>) {
        let owner = &self.topology[self.topology.namespace_service(service)];
        let free = self.free_ports(self.topology.namespace_service(service), ports);
        let container = ports.to_string();
        let line = |host: Ports| format!("- \"{}:{}\"", host.range, container.trim_end_matches("/tcp"));
        let refusal = Refusal {
            cause: Cause::NotPublished,
            words: format!("`{}` does not publish {ports}", owner.name),
            change: free.map(|host| Change {
                to: format!("`publish` of service `{}`", owner.name),
                line: line(host),
                with: Vec::new(),
                place: Some(owner.span),
            }),
            note: None,
        };
        (refusal, free)
    }

    /// Finds the first range of the same size, from `ports` upwards, that is free on all nodes of the service.
    fn free_ports(&self, service: ServiceId, ports: Ports) -> Option<Ports> {
        let topology = self.topology;
        let publishes = |node: NodeId, ports: Ports| {
            let services = topology.instances_on(node).iter().map(|id| &topology[topology[*id].service]);
            let mut published = services.flat_map(|service| &service.publish);
            published.any(|own| own.protocol == ports.protocol && own.host.overlaps(ports.range))
        };
        let is_free = |ports: &Ports| {
            let mut nodes = topology[service].placement.iter();
            nodes.all(|node| self.answers(*node, *ports).is_empty() && !publishes(*node, *ports))
        };
        let (first, last) = (ports.range.first(), ports.range.last());
        let further = (0..=u16::MAX - last).filter_map(|by| PortRange::new(first + by, last + by).ok());
        further.map(|range| Ports { range, ..ports }).find(is_free)
    }

    /// Returns the paths into a container's network namespace from outside.
    fn to_container(&self, question: &Question<'_>, server: InstanceId) -> Vec<Way> {
        let Question { client, ports, .. } = *question;
        let topology = self.topology;
        let (service, node) = (topology[server].service, topology[server].node);
        let owner = topology.namespace_service(service);
        let name = ConnectionEndpoint::Instance(server).name(topology);
        let same_node = self.node(client) == Some(node);
        let mut ways = Vec::new();
        if let ReachEndpoint::End(ConnectionEndpoint::Instance(from)) = client {
            ways.extend(self.over_overlay(question, *from, server));
        }
        if topology[owner].network == ServiceNetwork::Host {
            ways.extend(self.to_port_of(question, node, ports, &Behind::Host(name)));
        } else {
            let published =
                topology[owner].publish_with_second_port().filter(|_| !topology.is_isolated(owner));
            for publish in published.filter(|own| own.protocol == ports.protocol) {
                let bounds =
                    (publish.host_port_of(ports.range.first()), publish.host_port_of(ports.range.last()));
                let (Some(first), Some(last)) = bounds else { continue };
                let Ok(range) = PortRange::new(first, last) else { continue };
                if publish.is_on_loopback() && (!same_node || self.has_own_network(client)) {
                    continue;
                }
                let host = Ports { range, ..ports };
                ways.extend(self.to_port_of(question, node, host, &Behind::Container(server, ports.range)));
            }
            ways.extend(same_node.then(|| self.over_bridge(question, server)).flatten());
            ways.extend(self.routed(question, server));
        }
        if let Some(from) = self.party(client) {
            ways.extend(self.declared_through_balancers(question, from, server));
        }
        ways
    }

    fn over_overlay(&self, question: &Question<'_>, client: InstanceId, server: InstanceId) -> Option<Way> {
        let ports = question.ports;
        let topology = self.topology;
        let overlays = |instance: InstanceId| {
            let owner = topology.namespace_service(topology[instance].service);
            topology[owner].network.overlays()
        };
        let server_service = topology[server].service;
        let overlay = *overlays(client).iter().find(|overlay| {
            overlays(server).contains(overlay) && !topology[**overlay].carried_by.contains(&server_service)
        })?;
        let [from, to] =
            [client, server].map(|instance| ConnectionEndpoint::Instance(instance).name(topology));
        let (here, there) = (topology[client].node, topology[server].node);
        let mut path = Path::new(question).from(HopKind::Opens, from, to.clone(), ports.range);
        if here != there {
            let carriers = &topology[overlay].carried_by;
            let carried = self.flows.flows().filter(|flow| {
                let carries = |party| matches!(party, FlowEndpoint::Service(id) if carriers.contains(&id));
                carries(flow.client) && carries(flow.server)
            });
            for (_, ports) in carried.filter_map(|flow| flow.crossing(topology)) {
                let node = &topology[there];
                path.hops.push(hop(
                    HopKind::Overlay,
                    topology[here].address.to_string(),
                    node.address.to_string(),
                    ports.range,
                ));
                self.gates_on(
                    &mut path,
                    &ReachEndpoint::End(ConnectionEndpoint::Node(here)),
                    &ReachEndpoint::End(ConnectionEndpoint::Node(there)),
                    ports,
                );
            }
        }
        Some(path.taken_by(to).done(Via::Overlay(overlay)))
    }

    /// Returns the path from a node to its own container, or between containers on the same bridge.
    pub(super) fn over_bridge(&self, question: &Question<'_>, server: InstanceId) -> Option<Way> {
        let Question { client, ports, .. } = *question;
        let topology = self.topology;
        let server_service = topology[server].service;
        let connects = match client {
            ReachEndpoint::End(ConnectionEndpoint::Instance(from)) if self.has_own_network(client) => {
                topology.share_a_bridge(topology[*from].service, server_service)
            }
            _ => topology.is_on_bridge(server_service),
        };
        let name = ConnectionEndpoint::Instance(server).name(topology);
        connects.then(|| {
            let path =
                Path::new(question).from(HopKind::Opens, self.source(client), name.clone(), ports.range);
            self.between_containers(path, server_service).taken_by(name).done(Via::Bridge)
        })
    }

    /// Returns the path from a `routed` network directly to a container's address.
    fn routed(&self, question: &Question<'_>, server: InstanceId) -> Option<Way> {
        let Question { client, ports, .. } = *question;
        let topology = self.topology;
        let routed = Endpoints::networks(
            topology.pool_of(topology[server].node).routed.iter().copied().map(Into::into),
        );
        let own = match client {
            ReachEndpoint::End(ConnectionEndpoint::Node(_) | ConnectionEndpoint::Instance(_)) => {
                Endpoints::hosts([topology[self.node(client)?].address])
            }
            ReachEndpoint::Addresses(addresses) | ReachEndpoint::Internet(addresses) => addresses.clone(),
            ReachEndpoint::End(_) => return None,
        };
        let is_isolated = topology.is_isolated(topology[server].service);
        if is_isolated
            || own.intersection(&routed).is_empty()
            || self.node(client) == Some(topology[server].node)
        {
            return None;
        }
        let name = ConnectionEndpoint::Instance(server).name(topology);
        let mut path =
            Path::new(question).from(HopKind::Opens, self.source(client), name.clone(), ports.range);
        path = self.leaving(path, client, false);
        path = self.to_routed_container(path);
        path.cuts.push(routed.clone());
        if !own.is_subset(&routed)
            && let Some(last) = path.last()
        {
            last.doubts.push("only some of these addresses are listed under `routed`".to_owned());
        }
        self.direct(path.taken_by(name), server, ports).map(|path| path.done(Via::Routed))
    }

    /// Applies Docker's rules for packets from other hosts to a container's own address.
    fn direct<'q>(&self, mut path: Path<'q>, server: InstanceId, ports: Ports) -> Option<Path<'q>> {
        let topology = self.topology;
        let (service, node) = (topology[server].service, topology[server].node);
        let owner = &topology[topology.namespace_service(service)];
        let container = |own: &Publish| Ports { protocol: own.protocol, range: own.container };
        let is_published = owner.publish.iter().any(|own| covers(container(own), ports));
        match DirectRouting::of(&topology.pool_of(node).engine) {
            DirectRouting::Blocked => return None,
            DirectRouting::Published if !is_published => {
                path = path.refused(self.not_published(service, ports).0);
            }
            DirectRouting::Forwarded if !is_published => {
                let doubt = format!(
                    "`{}` does not publish {ports}, so the policy of FORWARD on `{}` decides",
                    owner.name, topology[node].name
                );
                if let Some(last) = path.last() {
                    last.doubts.push(doubt);
                }
            }
            _ => {}
        }
        Some(path)
    }

    fn through_mesh(&self, question: &Question<'_>, server: InstanceId, id: MeshId) -> Vec<Way> {
        let client = question.client;
        let topology = self.topology;
        let mesh = &topology[id];
        let there = topology[server].node;
        let local = LOCALHOST.to_string();
        let port = single(mesh.local_port(topology[there].index));
        let name = ConnectionEndpoint::Instance(server).name(topology);
        if let ReachEndpoint::End(ConnectionEndpoint::Instance(from)) = client {
            let here = topology[*from].node;
            if topology.namespace_service(topology[*from].service) == mesh.namespace {
                let path = Path::new(question).from(HopKind::Opens, local.clone(), local.clone(), port);
                if here == there {
                    return vec![path.taken_by(name).done(Via::Loopback)];
                }
                let tunnel = self.tunnel(id, here, there);
                let sender = topology
                    .instance_on(mesh.namespace, here)
                    .map_or(*client_end(client), ConnectionEndpoint::Instance);
                let published = Ports { protocol: Protocol::Tcp, range: single(mesh.published) };
                let mut path = self.cross(
                    path.taken_by(tunnel),
                    &ReachEndpoint::End(sender),
                    &ReachEndpoint::End(ConnectionEndpoint::Node(there)),
                    published,
                );
                // The tunnel opens this connection, not the client.
                if let Some(second) = path.hops.get_mut(1) {
                    second.kind = HopKind::TunnelOut;
                }
                return vec![self.behind(path, there, &Behind::Entry(id)).done(Via::Tunnels(id))];
            }
        }
        let published = Ports { protocol: Protocol::Tcp, range: single(mesh.published) };
        self.to_port_of(question, there, published, &Behind::Entry(id))
    }

    /// Returns the name of the tunnel container on node `on` for node `to`, which can be the same node.
    fn tunnel(&self, mesh: MeshId, on: NodeId, to: NodeId) -> String {
        let topology = self.topology;
        let mesh = &topology[mesh];
        let service = mesh.services.get(topology[to].index.saturating_sub(1)).copied();
        let instance = service.and_then(|service| topology.instance_on(service, on));
        instance.map_or_else(|| mesh.name.to_string(), |id| ConnectionEndpoint::Instance(id).name(topology))
    }

    fn to_node(&self, question: &Question<'_>, node: NodeId) -> Vec<Way> {
        let Question { client, ports, .. } = *question;
        let topology = self.topology;
        let answers = self.answers(node, ports);
        let mut ways = Vec::new();
        for answer in answers {
            let behind = match answer.by {
                PortOwner::Host(service) => topology
                    .instance_on(service, node)
                    .map(|id| Behind::Host(ConnectionEndpoint::Instance(id).name(topology))),
                PortOwner::Published { service, container, .. } => {
                    topology.instance_on(service, node).map(|id| Behind::Container(id, container))
                }
                PortOwner::Tunnel(mesh) => Some(Behind::Entry(mesh)),
                PortOwner::Node => Some(Behind::Host(topology[node].name.to_string())),
            };
            ways.extend(
                behind.iter().flat_map(|behind| self.to_port_of(question, node, answer.ports, behind)),
            );
        }
        if ways.is_empty() {
            let path = self.cross(
                Path::new(question),
                client,
                &ReachEndpoint::End(ConnectionEndpoint::Node(node)),
                ports,
            );
            let name = topology[node].name.as_str();
            ways.push(path.refused(nothing_listens(name, ports, None)).done(Via::Direct));
        }
        ways
    }

    /// Returns the paths to host ports: directly, and through each load balancer that forwards to them.
    fn to_port_of(&self, question: &Question<'_>, node: NodeId, ports: Ports, behind: &Behind) -> Vec<Way> {
        let client = question.client;
        let there = ReachEndpoint::End(ConnectionEndpoint::Node(node));
        let via = match behind {
            Behind::Container(..) => Via::Published(ports.range),
            Behind::Entry(mesh) => Via::TunnelEntry(*mesh),
            Behind::Host(_) => Via::Direct,
        };
        let path = self.cross(Path::new(question), client, &there, ports);
        let mut ways = vec![self.behind(path, node, behind).done(via)];
        for (path, via) in self.through_balancers(question, node, ports) {
            ways.push(self.behind(path, node, behind).done(via));
        }
        ways
    }

    /// Appends the hops from a host port to its listener.
    fn behind<'q>(&self, path: Path<'q>, node: NodeId, behind: &Behind) -> Path<'q> {
        let topology = self.topology;
        match behind {
            Behind::Host(name) => path.taken_by(name.clone()),
            Behind::Container(instance, range) => {
                let owner = topology.namespace_service(topology[*instance].service);
                let owner = topology.instance_on(owner, node).unwrap_or(*instance);
                let inside = ConnectionEndpoint::Instance(owner).name(topology);
                path.then(HopKind::Published, inside, *range)
                    .taken_by(ConnectionEndpoint::Instance(*instance).name(topology))
            }
            Behind::Entry(id) => {
                let mesh = &topology[*id];
                let local = LOCALHOST.to_string();
                let port = single(mesh.local_port(topology[node].index));
                let entry = topology.instance_on(mesh.namespace, node);
                let inside = entry.map_or_else(
                    || mesh.name.to_string(),
                    |id| ConnectionEndpoint::Instance(id).name(topology),
                );
                let path = if topology[mesh.namespace].network == ServiceNetwork::Host {
                    path
                } else {
                    path.then(HopKind::Published, inside, single(mesh.entry))
                };
                let served = topology.instance_on(mesh.carries, node);
                let served = served.map_or_else(
                    || mesh.name.to_string(),
                    |id| ConnectionEndpoint::Instance(id).name(topology),
                );
                path.taken_by(self.tunnel(*id, node, node))
                    .from(HopKind::TunnelIn, local.clone(), local, port)
                    .taken_by(served)
            }
        }
    }
}

fn client_end(client: &ReachEndpoint) -> &ConnectionEndpoint {
    match client {
        ReachEndpoint::End(end) => end,
        ReachEndpoint::Internet(_) | ReachEndpoint::Addresses(_) => &ConnectionEndpoint::Internet,
    }
}
