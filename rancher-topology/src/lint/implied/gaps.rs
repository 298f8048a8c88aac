//! Decides whether the rules block an implied connection, and suggests its declaration.

use std::collections::{BTreeMap, BTreeSet};

use ipnet::Ipv4Net;
use itertools::Itertools as _;

use super::servers::{self, Connection, Host, Servers};
use crate::diagnostic::{Diagnostic, Edit, Span};
use crate::document::{Product, Provider};
use crate::fix::{list, word};
use crate::flow::{Flow, FlowEndpoint};
use crate::lint::{Context, Lint};
use crate::policy::haproxy::balancer_endpoints;
use crate::policy::{
    Direction, Endpoints, Gates, Member, ServiceRange, Side, Unfixed, Verdict, is_large,
    leaves_outbound_to_flows, public, yaml,
};
use crate::product::named_or_recognised;
use crate::scalar::{Ports, Protocol};
use crate::topology::external::is_private;
use crate::topology::{External, NodeId, PoolId, ServiceId};

/// The default ports of Squid and apt-cacher-ng. A client with such a connection needs no other one for HTTP.
const PROXIES: [u16; 2] = [3128, 3142];

/// A topology, prepared for questions about implied connections.
pub(crate) struct Gaps<'c> {
    pub(super) cx: &'c Context<'c>,
    pub(super) servers: Servers<'c>,
    gates: Gates<'c>,
}

/// The advice that declares connections. `edits` is empty if only the user knows what to write.
pub(crate) struct Declaration {
    pub(crate) help: String,
    pub(crate) edits: Vec<Edit>,
}

impl Declaration {
    pub(super) fn on(self, finding: Diagnostic) -> Diagnostic {
        let finding = finding.help(self.help);
        if self.edits.is_empty() { finding } else { finding.suggest(self.edits) }
    }
}

impl<'c> Gaps<'c> {
    pub(crate) fn of(cx: &'c Context<'c>) -> Self {
        Self { cx, servers: Servers::of(cx.topology), gates: Gates::of(cx.topology, &cx.policy) }
    }

    /// Returns whether the rules block a connection that the client does not declare. Other lints report declared ones.
    pub(super) fn is_gap(&self, client: FlowEndpoint, connection: &Connection) -> bool {
        if self.is_declared(client, connection) {
            return false;
        }
        if self.is_confined(client, connection) {
            return true;
        }
        let (clients, servers) = (self.nodes(client), self.servers.nodes_of(connection));
        // Outside AWS, only the host firewalls filter the packets of nodes, and only inbound ones.
        let is_on_aws = *self.cx.topology.network.provider == Provider::Aws;
        // They answer every ping.
        if !is_on_aws && connection.port.is_icmp() {
            return false;
        }
        self.blocking(Direction::Inbound, clients, &servers, connection)
            .iter()
            .any(|member| is_on_aws || self.cx.topology.is_behind_host_firewall(*member))
            || is_on_aws && !self.blocking(Direction::Outbound, clients, &servers, connection).is_empty()
    }

    /// Returns whether the container firewall blocks a connection. It knows only the flows of the client's network namespace.
    ///
    /// The rendered rules cannot answer this, because they have addresses, and a text often has only a name.
    fn is_confined(&self, client: FlowEndpoint, connection: &Connection) -> bool {
        let topology = self.cx.topology;
        let FlowEndpoint::Service(client) = client else { return false };
        if !topology.confines(client) {
            return false;
        }
        // A service often has its own address only to pass it on.
        let has_port = |product: &Product| product.ports.iter().any(|port| port.is_among(connection.port));
        let may_be_own = matches!(connection.server, FlowEndpoint::Pool(_))
            && named_or_recognised(topology, client).is_some_and(has_port);
        if may_be_own || connection.server == FlowEndpoint::Service(client) {
            return false;
        }
        let allows = |sharer: ServiceId| {
            let sharer = FlowEndpoint::Service(sharer);
            let is_outside =
                |flow: &Flow| self.is_on_internet(connection) && covers(flow.ports, connection.port);
            let leads_there = |flow: &Flow| match flow.server {
                // The rule for a DNS name allows every outside address.
                FlowEndpoint::External(id)
                    if topology[id].is_anywhere() && flow.server != connection.server =>
                {
                    is_outside(flow)
                }
                FlowEndpoint::Internet => is_outside(flow),
                server => server == connection.server && covers(flow.ports, connection.listener),
            };
            self.is_declared(sharer, connection) || self.cx.flows.from(sharer).any(leads_there)
        };
        !topology.services_in_namespace(topology.namespace_service(client)).any(allows)
    }

    /// Returns whether `internet` covers the server of a connection. It never covers a node.
    fn is_on_internet(&self, connection: &Connection) -> bool {
        let topology = self.cx.topology;
        match connection.host {
            Host::Name(_) => true,
            Host::Address(address) => !is_private(&Ipv4Net::from(address).into()),
            Host::External(id) => topology[id].is_public(&topology.network),
            Host::LoadBalancer(id) => topology[id].haproxy.is_none() && public(topology, connection.server),
            Host::Node(_) | Host::Members(_) | Host::Database(_) => false,
        }
    }

    pub(super) fn is_declared(&self, client: FlowEndpoint, connection: &Connection) -> bool {
        let topology = self.cx.topology;
        let node = match connection.host {
            Host::Node(id) => Some(FlowEndpoint::Pool(topology[id].pool)),
            _ => None,
        };
        let is_name = matches!(connection.host, Host::Name(_));
        let is_web = is_name && [80, 443].contains(&connection.port.range.first());
        self.cx.flows.from(client).filter_map(|flow| flow.crossing(topology)).any(|(server, ports)| {
            // A name can belong to an endpoint that has only addresses.
            let is_server = server == connection.server
                || Some(server) == node
                || is_name && matches!(server, FlowEndpoint::External(id) if topology[id].host.is_none());
            is_server && covers(ports, connection.port)
                || is_web && ports.range.len() == 1 && PROXIES.contains(&ports.range.first())
        })
    }

    /// Returns the members whose rules block a connection in one direction.
    fn blocking(
        &self,
        direction: Direction,
        clients: &[NodeId],
        servers: &[NodeId],
        connection: &Connection,
    ) -> BTreeSet<Member> {
        let (own, peers) = match direction {
            Direction::Inbound => (servers, self.hosts(clients)),
            Direction::Outbound => (clients, self.destination(servers, connection)),
        };
        let mut pools: BTreeMap<PoolId, BTreeSet<NodeId>> = BTreeMap::new();
        for node in own {
            pools.entry(self.cx.topology[*node].pool).or_default().insert(*node);
        }
        // A connection to the own node passes no rule.
        let pools = pools.into_iter().map(|(id, nodes)| {
            let alone = nodes.first().copied().filter(|_| nodes.len() == 1);
            (Member::Pool(id), peers.difference(&self.hosts(alone.as_slice())))
        });
        // A public load balancer sees addresses that the topology does not know.
        let other = Member::of(connection.server).filter(|_| {
            direction == Direction::Inbound
                && servers.is_empty()
                && !public(self.cx.topology, connection.server)
        });
        let is_blocked = |(member, peers): &(Member, Endpoints)| {
            let verdict = || self.gates.judge(direction, *member, peers, connection.port).verdict;
            match &connection.host {
                _ if peers.is_empty() => false,
                Host::Name(_) if connection.entry(self.cx.topology).is_some() => !is_large(
                    &self.gates.admitted(direction, *member, connection.port)[0].intersection(peers),
                ),
                _ if direction == Direction::Inbound || !servers.is_empty() => verdict() != Verdict::Yes,
                _ => verdict() == Verdict::No,
            }
        };
        let all = pools.chain(other.map(|member| (member, peers.clone())));
        all.filter(is_blocked).map(|(member, _)| member).collect()
    }

    /// Returns the possible addresses of a connection's server.
    pub(super) fn destination(&self, servers: &[NodeId], connection: &Connection) -> Endpoints {
        let topology = self.cx.topology;
        match &connection.host {
            Host::Node(_) | Host::Members(_) => self.hosts(servers),
            Host::Database(id) => Endpoints::unfixed(Unfixed::Inside(Member::Database(*id))),
            Host::LoadBalancer(id) if public(topology, connection.server) => {
                Endpoints::unfixed(Unfixed::Public(Member::LoadBalancer(*id)))
            }
            Host::LoadBalancer(id) => balancer_endpoints(topology, *id, Side::Destination),
            Host::External(id) => Endpoints::networks(topology[*id].networks()),
            Host::Name(_) if connection.entry(topology).is_some() => self.gates.internet(),
            Host::Name(_) => Endpoints::addresses(),
            Host::Address(address) => Endpoints::hosts([*address]),
        }
    }

    /// Suggests the `traffic-to` entries for connections, and the rules that the groups in the file then need.
    pub(super) fn declaration(&self, client: FlowEndpoint, connections: &[Connection]) -> Declaration {
        let topology = self.cx.topology;
        let (owner, defaults) = match client {
            FlowEndpoint::Pool(id) => {
                let pool = &topology[id];
                let defaults = pool.traffic_to.iter().filter(|_| pool.traffic_to.is_assumed());
                let defaults = defaults.filter_map(|own| Some(servers::entry(&own.word, own.ports?)));
                (["nodes", pool.name.as_str()], defaults.collect())
            }
            _ => (["services", client.name(topology)], Vec::new()),
        };
        let mut entries = Vec::new();
        for connection in connections {
            let Some(entry) = connection.entry(topology) else {
                let help = undescribed(owner[1], connection)
                    + &self.cx.document.reminder_of_anchor([owner[0], owner[1], "traffic-to"]);
                return Declaration { help, edits: Vec::new() };
            };
            if !entries.contains(&entry) {
                entries.push(entry);
            }
        }
        let mut help = if defaults.is_empty() {
            format!("add {} to `traffic-to` of `{}`", quoted(&entries), owner[1])
        } else {
            entries.extend(defaults);
            let entries = list(entries.iter().map(String::as_str));
            format!(
                "write `traffic-to: {entries}` in the pool `{}`, which keeps its default connections",
                owner[1]
            )
        };
        let entries = entries.iter().map(|entry| word(entry));
        let mut edits = vec![Edit::append(None, [owner[0], owner[1], "traffic-to"], entries)];
        let mut additions: BTreeMap<[&str; 3], Vec<String>> = BTreeMap::new();
        for (place, item) in connections.iter().flat_map(|own| self.additions(client, own)) {
            let items = additions.entry(place).or_default();
            if !items.contains(&item) {
                items.push(item);
            }
        }
        for (place @ [_, name, key], items) in additions {
            help = format!("{help}; and add {} to `{key}` of `{name}`", quoted(&items));
            edits.push(Edit::append(None, place, items));
        }
        Declaration { help, edits }
    }

    /// Returns the rules and the ports of endpoints that a declared connection needs, each with its list in the file.
    fn additions(&self, client: FlowEndpoint, connection: &Connection) -> Vec<([&'c str; 3], String)> {
        let (topology, policy) = (self.cx.topology, &self.cx.policy);
        let mut all = Vec::new();
        if let FlowEndpoint::External(id) = connection.server
            && let External { name, ports, .. } = &topology[id]
            && !ports.is_empty()
            && !ports.iter().any(|own| covers(*own, connection.port))
        {
            all.push((["endpoints", name.as_str(), "ports"], connection.port.to_string()));
        }
        let (clients, servers) = (self.nodes(client), self.nodes(connection.server));
        for direction in [Direction::Inbound, Direction::Outbound] {
            let mut members = self.blocking(direction, clients, servers, connection);
            members.retain(|member| match direction {
                Direction::Inbound => policy.is_in_stated_group(*member),
                Direction::Outbound => {
                    !policy.groups_of(*member).iter().any(|own| leaves_outbound_to_flows(topology, *own))
                }
            });
            for group in policy.smallest_groups(topology, &members) {
                let narrowest = |peers: Endpoints| {
                    self.gates
                        .narrowest(direction, group, &peers, &peers)
                        .iter()
                        .map(ToString::to_string)
                        .collect()
                };
                let peers: Vec<String> = match (direction, connection.server) {
                    (Direction::Inbound, _) => narrowest(self.hosts(clients)),
                    (_, FlowEndpoint::Internet | FlowEndpoint::External(_)) => {
                        vec![connection.server.name(topology).to_owned()]
                    }
                    _ => narrowest(self.destination(servers, connection)),
                };
                let rule = yaml::rule(ServiceRange::Ports(connection.port), direction, &peers);
                all.push((["security-groups", policy[group].name.as_str(), direction.as_str()], rule));
            }
        }
        all
    }

    /// Returns the finding for a connection to a port that a service has only inside its container.
    pub(super) fn unpublished(
        &self,
        lint: &Lint,
        client: FlowEndpoint,
        connection: &Connection,
        span: Span,
    ) -> Option<Diagnostic> {
        let topology = self.cx.topology;
        let listener = self.servers.unpublished(connection);
        let id = listener
            .or_else(|| self.listed_container(client, connection))
            .filter(|_| !self.is_declared(client, connection))?;
        let (name, port) = (&topology[id].name, connection.port);
        let published = servers::host_ports(topology, id, false);
        let host = published.iter().find(|(_, inside)| covers(*inside, port));
        let help = match host {
            Some((host, inside)) => {
                format!(
                    "write the host port, {}",
                    host.range.first() + (port.range.first() - inside.range.first())
                )
            }
            None => format!(
                "publish the port on `{name}`: `{0}:{0}{1}`",
                port.range,
                if port.protocol == Protocol::Udp { "/udp" } else { "" }
            ),
        };
        let entry = servers::entry(name, port);
        let otherwise = connection.entry(topology).filter(|_| listener.is_none());
        let otherwise = otherwise.map_or_else(String::new, |own| {
            format!(". If another program of the nodes listens there, add `{own}` instead")
        });
        let message = format!(
            "`{}` connects to {port} of a node, but `{name}` does not publish that port",
            client.name(topology)
        );
        Some(
            lint.finding(message, span)
                .why("a node's address leads only to the host ports of its containers")
                .help(format!("{help}. `traffic-to` names the container's port: `{entry}`{otherwise}")),
        )
    }

    /// Returns the container that a `members` reference lists with a port on which its nodes have no known listener.
    fn listed_container(&self, client: FlowEndpoint, connection: &Connection) -> Option<ServiceId> {
        let topology = self.cx.topology;
        let (Host::Members(ids), FlowEndpoint::Pool(_)) = (&connection.host, connection.server) else {
            return None;
        };
        ids.iter().copied().find(|id| {
            !topology.is_in_host_network(*id)
                && (topology[*id].listen.is_empty() || self.is_gap(client, connection))
        })
    }

    /// Describes the server of a connection: `cache` on 6379/tcp.
    pub(super) fn words(&self, connection: &Connection) -> String {
        let name = match &connection.host {
            Host::Name(name) => name.clone(),
            Host::Address(address) => address.to_string(),
            _ => connection.server.name(self.cx.topology).to_owned(),
        };
        format!("`{name}` on {}", connection.port)
    }

    pub(super) fn nodes(&self, endpoint: FlowEndpoint) -> &'c [NodeId] {
        match endpoint {
            FlowEndpoint::Service(id) => &self.cx.topology[id].placement,
            FlowEndpoint::Pool(id) => &self.cx.topology[id].nodes,
            _ => &[],
        }
    }

    pub(super) fn hosts(&self, nodes: &[NodeId]) -> Endpoints {
        Endpoints::hosts(nodes.iter().map(|node| self.cx.topology[*node].address))
    }
}

/// Returns the advice for a host that needs an entry under `endpoints`.
fn undescribed(client: &str, connection: &Connection) -> String {
    let location = match &connection.host {
        Host::Address(address) => format!("addresses: {address}"),
        Host::Name(name) => format!("host: {name}"),
        _ => String::new(),
    };
    format!(
        "add `NAME: {{{location}, ports: {}}}` to `endpoints`, and its name to `traffic-to` of `{client}`",
        connection.port
    )
}

pub(super) fn covers(ports: Ports, port: Ports) -> bool {
    ports.protocol == port.protocol && ports.range.overlaps(port.range)
}

fn quoted(items: &[String]) -> String {
    items.iter().map(|item| format!("`{item}`")).join(" and ")
}
