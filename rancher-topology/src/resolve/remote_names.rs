//! Derives the published port and the entry in `/etc/hosts` for a server on another node.
//!
//! Both would change the deployed containers of a stored file that has neither `hosts` nor a derived network. So such a
//! file gets only the names whose absence is an error.
//!
//! The ports are only in the topology (`derived_ports`), and not in the document.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use crate::document::{Allowance, Document, Scope, Spanned};
use crate::product::uses_host;
use crate::scalar::{Ports, Protocol, Publish};
use crate::topology::{NodeId, ServiceId, ServiceNetwork, Topology, Traffic, TrafficTarget};

/// The id of the lint whose `allow` permits connections over public addresses.
pub(crate) const PUBLIC_TRAFFIC: &str = "public-node-traffic";

pub(super) fn derive(document: &Document, topology: &mut Topology) {
    let allowances = document.allowances();
    let is_complete = topology.derives_names();
    for client in topology.service_ids() {
        for (position, traffic) in topology[client].traffic_to.clone().into_iter().enumerate() {
            if traffic.through.is_some() || traffic.scope == Scope::OwnNode || topology.is_isolated(client) {
                continue;
            }
            let connection = Connection { client, traffic: &traffic, allowances: &allowances, is_complete };
            match &traffic.to {
                TrafficTarget::Services(servers)
                    if is_complete && servers.iter().all(|own| connection.stays_on_node(topology, *own)) =>
                {
                    topology.parts.services[client.0].traffic_to[position].scope = Scope::OwnNode;
                }
                TrafficTarget::Services(servers) => connection.to_services(topology, servers),
                TrafficTarget::LoadBalancer(id) if is_complete => {
                    let nodes = topology[*id].listening_nodes().iter().map(|node| topology[*node].address);
                    let addresses: Vec<_> = nodes.chain(topology[*id].virtual_address()).collect();
                    add_host(topology, client, &traffic.word, &addresses, None);
                }
                _ => {}
            }
        }
    }
}

struct Connection<'a> {
    client: ServiceId,
    traffic: &'a Traffic,
    allowances: &'a [Allowance],
    /// False if the file has neither `hosts` nor a derived network.
    is_complete: bool,
}

impl Connection<'_> {
    fn is_allowed(&self, id: &str) -> bool {
        self.allowances.iter().any(|own| own.id.as_str() == id && own.holds_at(self.traffic.span))
    }

    /// Returns whether each client finds a replica beside it, and nothing suggests that it uses the others.
    fn stays_on_node(&self, topology: &Topology, id: ServiceId) -> bool {
        let (client, server) = (&topology[self.client], &topology[id]);
        let nodes: BTreeSet<_> = server.placement.iter().collect();
        self.traffic.scope == Scope::EveryNode
            && self.client != id
            && nodes.len() > 1
            && server.publish.len() == server.derived_ports.len()
            && topology.share_names(self.client, id)
            && client.placement.iter().all(|node| nodes.contains(node))
            && !client.member_lists().keys().any(|name| topology.services_named(name).contains(&id))
            && client.files.iter().all(|file| file.source.is_none())
    }

    fn to_services(&self, topology: &mut Topology, servers: &[ServiceId]) {
        let client = self.client;
        for &server in servers {
            let (clients, nodes) = (&topology[client].placement, &topology[server].placement);
            let is_public = topology.public_pair(clients, nodes).is_some();
            if !has_plain_network(topology, server) || is_public && !self.is_allowed(PUBLIC_TRAFFIC) {
                continue;
            }
            let only = nodes.first().copied().filter(|first| nodes.iter().all(|node| node == first));
            let is_remote = clients.iter().any(|node| Some(*node) != only);
            let ports = self.ports(topology, server);
            if self.is_complete && is_remote {
                self.publish(topology, server, &ports);
            }
            let Some(node) = only.filter(|_| servers.len() == 1 && client != server) else { continue };
            let is_local = topology.share_names(client, server);
            // A name translates no port.
            if is_local && !is_remote
                || ports.is_empty()
                || !ports.iter().all(|own| keeps_port(topology, server, *own))
            {
                continue;
            }
            let mut names = vec![topology[server].name.clone()];
            if self.is_complete {
                names.push(self.traffic.word.clone());
                names.extend(
                    topology[server]
                        .options
                        .aliases
                        .iter()
                        .chain(&topology[server].options.container_name)
                        .cloned(),
                );
            } else if !is_remote
                || self.is_allowed("container-address-unknown")
                || !uses_host(&topology[client], &names[0])
            {
                continue;
            }
            for name in names {
                // The entry would hide another container of that name.
                let namesakes =
                    topology.services_named(&name).iter().copied().filter(|own| topology.finds(client, *own));
                if namesakes.chain(topology.aliased(client, &name)).all(|own| own == server) {
                    add_host(topology, client, &name, &[topology[node].address], is_local.then_some(node));
                }
            }
        }
    }

    /// Returns the ports of the connection on which the server listens.
    fn ports(&self, topology: &Topology, server: ServiceId) -> Vec<Ports> {
        let mut all =
            self.traffic.ports.map_or_else(|| topology[server].client_ports().collect(), |own| vec![own]);
        all.retain(|asked| {
            let has_it = |own: &Ports| own.protocol == asked.protocol && own.range.overlaps(asked.range);
            asked.protocol != Protocol::Ip && topology[server].listen.iter().any(has_it)
        });
        all
    }

    /// Binds all addresses, so that the container also starts before the node has its private one.
    fn publish(&self, topology: &mut Topology, server: ServiceId, ports: &[Ports]) {
        let owner = topology.namespace_service(server);
        let owner = &mut topology.parts.services[owner.0];
        for &Ports { protocol, range } in ports {
            let is_stated =
                owner.publish.iter().any(|own| own.protocol == protocol && own.container.overlaps(range));
            if !is_stated && owner.network != ServiceNetwork::Host {
                let publish = Publish { address: None, host: range, container: range, protocol };
                owner.publish.push(publish);
                owner.derived_ports.push(Spanned::new(publish, self.traffic.span));
            }
        }
    }
}

/// Overlays, tunnels and Kubernetes have their own names and routes.
fn has_plain_network(topology: &Topology, server: ServiceId) -> bool {
    let network = &topology[topology.namespace_service(server)].network;
    (*network == ServiceNetwork::Host || network.is_only_bridged())
        && !topology.is_isolated(server)
        && !topology.is_of_kubernetes(server)
        && topology.meshes.iter().all(|mesh| mesh.carries != server)
}

/// Returns whether the node of a server has its ports under the same numbers.
fn keeps_port(topology: &Topology, server: ServiceId, Ports { protocol, range }: Ports) -> bool {
    let owner = &topology[topology.namespace_service(server)];
    owner.network == ServiceNetwork::Host
        || owner.publish.iter().any(|own| {
            own.protocol == protocol
                && !own.is_on_loopback()
                && own.host_port_of(range.first()) == Some(range.first())
        })
}

/// Containers with `network-of` have the `/etc/hosts` of that service.
fn add_host(
    topology: &mut Topology,
    client: ServiceId,
    name: &str,
    addresses: &[Ipv4Addr],
    except: Option<NodeId>,
) {
    let owner = topology.namespace_service(client);
    let owner = &mut topology.parts.services[owner.0];
    if owner.is_container()
        && !owner.options.extra_hosts.iter().any(|(own, _)| own.eq_ignore_ascii_case(name))
    {
        owner.options.extra_hosts.extend(addresses.iter().map(|own| (name.to_owned(), own.to_string())));
        owner.options.remote_hosts.push((name.to_owned(), except));
    }
}
