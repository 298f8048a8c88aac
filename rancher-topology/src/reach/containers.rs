//! The effect of `container-firewall` on the first hop of a container's connection.

use ipnet::Ipv4Net;

use super::answer::{Cause, Change, ReachEndpoint, Refusal, Via};
use super::path::{Path, Question, covers};
use super::words::entry;
use super::{Reach, ports_of};
use crate::document::{Provider, Scheme};
use crate::flow::ConnectionEndpoint;
use crate::policy::containers::{
    ContainerDestination, ContainerRule, container_rules, endpoints, fixed_address,
};
use crate::policy::{Endpoints, Services, Verdict};
use crate::scalar::Ports;
use crate::topology::{InstanceId, NodeId, ServiceId, ServiceKind, SubnetId};

impl Reach<'_> {
    /// Returns the rules of a client that the file describes, unless `container-firewall` is off.
    fn rules_of(&self, client: &ReachEndpoint) -> Option<(InstanceId, Vec<ContainerRule>)> {
        let topology = self.topology;
        if !topology.has_container_firewall() {
            return None;
        }
        let ReachEndpoint::End(ConnectionEndpoint::Instance(instance)) = client else { return None };
        let (service, node) = (topology[*instance].service, topology[*instance].node);
        if topology[service].kind == ServiceKind::Balancer {
            return None;
        }
        Some((*instance, container_rules(topology, self.flows, service, node)))
    }

    /// Returns the port ranges at whose boundaries the answer for a client can change.
    pub(super) fn ports_in_container_rules(&self, client: &ReachEndpoint) -> Vec<Ports> {
        let rules = self.rules_of(client).into_iter().flat_map(|(_, rules)| rules);
        rules.map(|rule| rule.ports).collect()
    }

    /// Returns the ports that a confined client may use at some of these outside addresses.
    pub(super) fn ports_of_confined(
        &self,
        client: &ReachEndpoint,
        server: &ReachEndpoint,
    ) -> Option<Vec<Ports>> {
        let (instance, rules) = self.rules_of(client)?;
        let (service, node) = (self.topology[instance].service, self.topology[instance].node);
        let target = self.dialled_addresses(server);
        let mut allowed = Services::default();
        for rule in rules.iter().filter(|rule| self.addresses_in(rule, node).meets(&target)) {
            allowed = allowed.union(&rule.ports.into());
        }
        // Without any port, the answer would lack its reason.
        if !self.topology.confines(service) || allowed.is_empty() {
            return None;
        }
        Some(ports_of(&allowed))
    }

    /// Judges the first hop, to a node's port or beyond the node.
    pub(super) fn leaving_container<'q>(
        &self,
        mut path: Path<'q>,
        client: &ReachEndpoint,
        server: &ReachEndpoint,
        ports: Ports,
    ) -> Path<'q> {
        let Some((instance, rules)) = self.rules_of(client) else { return path };
        let node = self.topology[instance].node;
        let matching = rules.iter().filter(|rule| covers(rule.ports, ports));
        let allowed = Endpoints::union_of(matching.map(|rule| self.addresses_in(rule, node)));
        let target = self.dialled_addresses(server);

        // A client needs only one of the nodes of a load balancer.
        let is_choice = matches!(server, ReachEndpoint::End(ConnectionEndpoint::LoadBalancer(id)) if self.topology[*id].haproxy.is_some());
        let verdict = if !target.meets(&allowed) {
            Verdict::No
        } else if is_choice || target.is_subset(&allowed) {
            Verdict::Yes
        } else {
            Verdict::Possible
        };
        let is_range = matches!(server, ReachEndpoint::Internet(_) | ReachEndpoint::Addresses(_));
        if is_range && verdict == Verdict::Possible {
            path.cuts.push(allowed);
        }
        let question = path.question;
        self.judged(path, instance, verdict, || self.entry_for(question, server, ports))
    }

    /// Judges a connection to the own address of a container on the same node.
    pub(super) fn between_containers<'q>(&self, path: Path<'q>, server: ServiceId) -> Path<'q> {
        let (client, ports) = (path.question.client, path.question.ports);
        let Some((instance, rules)) = self.rules_of(client) else { return path };
        let topology = self.topology;
        let owner = topology.namespace_service(server);
        let Some(network) = topology.own_network(owner) else { return path };
        let destination = ContainerDestination::Containers(network.subnet);
        let is_allowed = topology.namespace_service(topology[instance].service) == owner
            || rules.iter().any(|rule| rule.destination == destination && covers(rule.ports, ports));
        let verdict = if is_allowed { Verdict::Yes } else { Verdict::No };
        self.judged(path, instance, verdict, || Some(entry(&topology[server].name, ports)))
    }

    /// Judges a connection to the own address of a container on another node. No `traffic-to` can declare it.
    pub(super) fn to_routed_container<'q>(&self, path: Path<'q>) -> Path<'q> {
        match self.rules_of(path.question.client) {
            Some((instance, _)) => self.judged(path, instance, Verdict::No, || None),
            None => path,
        }
    }

    /// Returns whether the routes and firewalls let a container's packets get to a server, whether or not it listens.
    pub(crate) fn first_hop(&self, client: InstanceId, server: ConnectionEndpoint, ports: Ports) -> Verdict {
        let client = &ReachEndpoint::End(ConnectionEndpoint::Instance(client));
        let question = Question { client, server: &ReachEndpoint::End(server), ports, route: None };
        match server {
            ConnectionEndpoint::Instance(server) => {
                self.over_bridge(&question, server).map_or(Verdict::No, |way| way.verdict)
            }
            _ => self.cross(Path::new(&question), client, question.server, ports).done(Via::Direct).verdict,
        }
    }

    fn judged<'q>(
        &self,
        mut path: Path<'q>,
        client: InstanceId,
        verdict: Verdict,
        missing_entry: impl FnOnce() -> Option<String>,
    ) -> Path<'q> {
        let topology = self.topology;
        let id = topology[client].service;
        let (name, is_confined) = (&topology[id].name, topology.confines(id));
        let Some(hop) = path.hops.first_mut() else { return path };
        if verdict == Verdict::Possible && is_confined {
            hop.doubts.push(format!(
                "`traffic-to` of `{name}` allows only some of the addresses that the server may have"
            ));
        }
        if verdict != Verdict::No {
            return path;
        }

        let line = missing_entry();
        let note = match line {
            Some(_) => None,
            None => Some("name the server under `endpoints`, and add it to `traffic-to`".to_owned()),
        };
        let mut refusal = Refusal {
            cause: Cause::Undeclared,
            words: format!("`traffic-to` of `{name}` lacks this connection"),
            note,
            change: line.map(|line| Change {
                to: format!("`traffic-to` of service `{name}`"),
                line,
                with: super::words::inherited_entries(topology, topology[id].span),
                place: Some(topology[id].span),
            }),
        };
        let loophole = topology.loophole_in_namespace(client);
        let cause = loophole
            .map(|(service, loophole)| format!("`{}` {}", topology[service].name, loophole.cause(topology)));
        match (is_confined, cause) {
            (true, None) => hop.refused.push(refusal),
            (true, Some(cause)) => {
                hop.doubts.push(format!("{}, but {cause}", refusal.words));
                hop.unenforced.push(refusal);
            }
            (false, cause) => {
                let cause = cause.as_deref().unwrap_or("`container-firewall` only reports");
                refusal.words = format!("{} ({cause})", refusal.words);
                hop.unenforced.push(refusal);
            }
        }
        path
    }

    /// Returns the entry of `traffic-to` for the first hop. It is `None` for private addresses without a name.
    fn entry_for(&self, question: &Question<'_>, server: &ReachEndpoint, ports: Ports) -> Option<String> {
        let topology = self.topology;
        if let Some(endpoint) = server.externals(topology).first() {
            return Some(entry(&topology[*endpoint].name, ports));
        }
        let end = match server {
            ReachEndpoint::Internet(_) => return Some(entry("internet", ports)),
            ReachEndpoint::Addresses(_) => return None,
            ReachEndpoint::End(end) => end,
        };
        Some(match (end, question.server) {
            (ConnectionEndpoint::LoadBalancer(id), _) => match topology.database_behind(*id) {
                Some(database) => format!("- \"{}\"", database.name),
                None => entry(&topology[*id].name, ports),
            },
            (_, ReachEndpoint::End(ConnectionEndpoint::Instance(instance))) => {
                entry(&topology[topology[*instance].service].name, question.ports)
            }
            (ConnectionEndpoint::Node(node), _) => entry(&topology.pool_of(*node).endpoint, ports),
            _ => entry(&end.name(topology), ports),
        })
    }

    fn addresses_in(&self, rule: &ContainerRule, node: NodeId) -> Endpoints {
        match &rule.destination {
            ContainerDestination::Containers(_) => Endpoints::default(),
            ContainerDestination::OwnNode => {
                // The holder of a virtual address has it as one of its own.
                let held =
                    self.topology.virtual_balancers().filter(|(_, haproxy)| haproxy.nodes.contains(&node));
                Endpoints::hosts(
                    held.map(|(_, haproxy)| haproxy.address).chain([self.topology[node].address]),
                )
            }
            ContainerDestination::Networks(networks) => endpoints(networks),
            ContainerDestination::Outside => self.address_classes().outside(),
            ContainerDestination::Internet => self.address_classes().internet(),
        }
    }

    /// Returns the addresses that a client can dial for a server.
    fn dialled_addresses(&self, server: &ReachEndpoint) -> Endpoints {
        let topology = self.topology;
        let classes = self.address_classes();
        let in_subnets = |subnets: &[SubnetId]| {
            if *topology.network.provider != Provider::Aws {
                return classes.outside();
            }
            let ranges: Vec<Ipv4Net> = subnets.iter().map(|subnet| topology[*subnet].cidr).collect();
            endpoints(&ranges).intersection(&classes.outside())
        };
        match server {
            ReachEndpoint::Internet(addresses) | ReachEndpoint::Addresses(addresses) => {
                // A question about the internet is no question about the few nodes in it.
                let outside = addresses.intersection(&classes.outside());
                if outside.is_empty() { addresses.clone() } else { outside }
            }
            ReachEndpoint::End(ConnectionEndpoint::LoadBalancer(id)) => {
                let balancer = &topology[*id];
                if balancer.haproxy.is_some() {
                    let nodes = balancer.listening_nodes().iter().map(|node| topology[*node].address);
                    Endpoints::hosts(nodes.chain(balancer.virtual_address()))
                } else if *balancer.scheme == Scheme::InternetFacing {
                    classes.internet()
                } else {
                    in_subnets(&balancer.subnets)
                }
            }
            ReachEndpoint::End(ConnectionEndpoint::Database(id)) => match fixed_address(topology, *id) {
                Some(address) => Endpoints::hosts([address]),
                None => in_subnets(&topology[*id].subnets),
            },
            ReachEndpoint::End(_) if self.is_on_internet(server) => classes.internet(),
            ReachEndpoint::End(end) => match end.node(topology) {
                Some(node) => Endpoints::hosts([topology[node].address]),
                None => classes.outside().difference(&classes.internet()),
            },
        }
    }
}
