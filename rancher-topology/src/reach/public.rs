//! Questions about the public addresses of nodes, and about the proxies that listen there.

use std::net::IpAddr;

use ipnet::IpNet;

use super::{Reach, ReachEndpoint, Role};
use crate::flow::ConnectionEndpoint;
use crate::policy::{Endpoints, Services};
use crate::scalar::Ports;
use crate::topology::{Endpoint, LoadBalancer};

impl Reach<'_> {
    /// Returns the clients and servers of a question, if it asks for public addresses of nodes.
    ///
    /// A node reaches them over the internet, so the server sees its public address.
    pub(super) fn over_internet(
        &self,
        from: &[Endpoint],
        to: &[Endpoint],
    ) -> Option<[Vec<ReachEndpoint>; 2]> {
        let (topology, [Endpoint::Network(range)]) = (self.topology, to) else { return None };
        let nodes =
            topology.node_ids().filter(|id| topology[*id].other_addresses().any(|own| range.contains(&own)));
        let nodes: Vec<_> = nodes.collect();
        if nodes.is_empty() || topology.nodes.iter().any(|own| range.contains(&IpAddr::V4(own.address))) {
            return None;
        }
        let family = Endpoints::networks([IpNet::new(range.addr(), 0).ok()?.trunc()]);
        let (strangers, anyone) =
            (self.strangers(), self.gates.public().intersection(&family).difference(&self.named_addresses()));
        let mut clients = self.ends(from, Role::Client);
        for client in &mut clients {
            let own = match self.node(client) {
                Some(node) if nodes != [node] => {
                    topology[node].public.iter().find(|own| family.contains(**own))
                }
                None if matches!(client, ReachEndpoint::Internet(all) if *all == strangers) => None,
                _ => continue,
            };
            *client = ReachEndpoint::Internet(
                own.map_or_else(|| anyone.clone(), |own| Endpoints::networks([(*own).into()])),
            );
        }
        clients.sort();
        clients.dedup();
        Some([
            clients,
            nodes.into_iter().map(|node| ReachEndpoint::End(ConnectionEndpoint::Node(node))).collect(),
        ])
    }

    /// Returns the reason why some nodes of a server may give another answer than the rules do.
    pub(super) fn doubtful_entrance(
        &self,
        client: &ReachEndpoint,
        server: &ReachEndpoint,
    ) -> Option<&'static str> {
        let topology = self.topology;
        let mut groups = self
            .proxy(server)
            .into_iter()
            .flat_map(LoadBalancer::listening_nodes)
            .map(|id| &topology.pool_of(*id).groups);
        if groups.next().is_some_and(|first| groups.any(|own| own != first)) {
            return Some("its nodes are in different groups, so ask about each node");
        }
        let is_hidden =
            self.has_public_nodes && self.node(server).is_some_and(|id| topology[id].public.is_empty());
        (is_hidden && matches!(client, ReachEndpoint::Internet(_)))
            .then_some("the topology has no public address for this node")
    }

    /// Returns the ports of HAProxy without a virtual address. The other rules of its pools are for other programs.
    pub(super) fn ports_of_proxy(&self, client: &ReachEndpoint, server: &ReachEndpoint) -> Option<Services> {
        let ports = if self.proxy(server).is_some() {
            self.sockets(client, server)
        } else {
            let groups = self.proxy(client)?.target_groups();
            groups.flat_map(|own| own.forward.sockets().chain(Ports::tcp(own.health_check.port))).collect()
        };
        Some(Services::union_of(ports))
    }

    fn proxy(&self, endpoint: &ReachEndpoint) -> Option<&LoadBalancer> {
        let ReachEndpoint::End(ConnectionEndpoint::LoadBalancer(id)) = endpoint else { return None };
        Some(&self.topology[*id]).filter(|own| !own.listening_nodes().is_empty())
    }

    /// Returns the known public addresses at which a client on the internet reaches a server.
    pub(super) fn public_addresses(&self, client: &ReachEndpoint, server: &ReachEndpoint) -> Option<String> {
        let ReachEndpoint::Internet(sources) = client else { return None };
        let nodes = match server {
            ReachEndpoint::End(ConnectionEndpoint::LoadBalancer(id)) => {
                self.topology[*id].listening_nodes().to_vec()
            }
            _ => vec![self.node(server)?],
        };
        let is_v4 = sources.count_v4() > 0;
        let all = nodes
            .iter()
            .filter_map(|node| self.topology[*node].public.iter().find(|own| own.is_ipv4() == is_v4));
        let all: Vec<_> = all.map(|own| if is_v4 { own.to_string() } else { format!("[{own}]") }).collect();
        (!all.is_empty()).then(|| all.join(" or "))
    }
}
