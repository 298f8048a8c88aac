//! The answer of `reach`. Its JSON Schema is generated from the same types.

mod words;

use std::collections::BTreeSet;

use itertools::Itertools as _;
use rancher_topology::Topology;
use rancher_topology::diagnostic::nearest;
use rancher_topology::flow::ConnectionEndpoint;
use rancher_topology::policy::{Direction, Verdict};
use rancher_topology::reach::{
    Alike, Cause, Change, Hop, Pairs, ReachEndpoint, Reachability, Refusal, Via, Way,
};
use rancher_topology::scalar::Ports;
use rancher_topology::topology::{DatabaseCluster, DomainRoute, Endpoint, EndpointError};
use schemars::JsonSchema;
use serde::Serialize;

use super::names::names;
use super::{Analysis, InvalidQuestion};
use crate::report::place::Position;

/// The answer to "can FROM connect to TO?".
#[derive(Serialize, JsonSchema)]
#[schemars(title = "Reach")]
pub(crate) struct Reached {
    /// The FROM argument.
    pub from: String,
    /// The TO argument.
    pub to: String,
    /// The value of `--port`, if given.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub port: Option<String>,
    /// The overall answer: the worst of `answers` with `--port`, and the best without it.
    pub verdict: Said,
    /// The answers, with equal ones grouped.
    pub answers: Vec<Group>,
    /// The assumptions about routes and rules that another configuration owns. Absent without an existing VPC.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub assumes: Vec<String>,
    /// For a site: the way through a CDN or a tunnel, and the responses of the load balancer itself, such as a redirect. Absent without any.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub remarks: Vec<String>,
    /// Present if the nodes allow more outbound traffic than their rules do.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<&'static str>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Said {
    /// The connection is allowed.
    Admitted,
    /// The answer is unknown before deployment.
    Possible,
    /// The connection is blocked.
    Refused,
}

/// Client and server pairs with the same answer.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Group {
    /// The endpoints that open connections.
    pub clients: Vec<String>,
    /// The endpoints that accept connections. Every client is paired with every server.
    pub servers: Vec<String>,
    /// Restricts the pairs by node.
    pub pairs: Which,
    /// The destination ports on the server. Absent if it has no listener.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ports: Option<String>,
    /// The verdict of the best path.
    pub verdict: Said,
    /// The paths of the first pair, best first.
    pub ways: Vec<OneWay>,
    /// The clients and the servers in a few words each.
    #[serde(skip)]
    pub names: [String; 2],
    /// The answer as a sentence.
    #[serde(skip)]
    pub headline: String,
    /// The deciding rule or obstacle.
    #[serde(skip)]
    pub reason: String,
    #[serde(skip)]
    pub first_pair: [ReachEndpoint; 2],
}

#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Which {
    /// All pairs.
    All,
    /// Pairs on the same node.
    SameNode,
    /// Pairs on different nodes.
    OtherNode,
}

/// A path from a client to a server.
#[derive(Serialize, JsonSchema)]
pub(crate) struct OneWay {
    /// `loopback`, `tunnels`, `tunnel-entry`, `overlay`, `published`, `direct`, `bridge`, `routed`, `balanced`.
    pub via: &'static str,
    /// The mesh, overlay or load balancer on the path.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub through: Option<String>,
    /// The verdict for the whole path.
    pub verdict: Said,
    /// The hops of the path. Each address translation starts a new hop.
    pub hops: Vec<Packet>,
    /// The additions to the topology file that would allow the connection.
    pub changes: Vec<ToWrite>,
    /// The kind of path in words.
    #[serde(skip)]
    pub description: String,
    /// The obstacles that no addition removes.
    #[serde(skip)]
    pub notes: Vec<String>,
    #[serde(skip)]
    pub kind: Via,
}

/// One hop: a packet between two address translations.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) struct Packet {
    /// The step that starts this hop: `opens`, `masquerade`, `gateway`, `published port`, `tunnel out`, `tunnel in`,
    /// `load balancer`, `handed on`, `NAT gateway` or `overlay`.
    pub kind: &'static str,
    /// The source address, or a container's name if Docker assigns the address. The kernel picks the source port.
    pub source: String,
    /// The destination address or name.
    pub destination: String,
    /// The destination port or port range, or the number of a whole protocol.
    pub port: String,
    /// The listener at the destination.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub taken_by: Option<String>,
    /// The outer packet, if `mesh` encrypts this hop.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub wireguard: Option<String>,
    /// The rules that allow this hop.
    pub admitted_by: Vec<By>,
    /// The reasons why this hop is blocked.
    pub refused: Vec<String>,
    /// The reasons why the verdict of this hop is unknown.
    pub doubts: Vec<String>,
    /// The missing rules that block nothing, because nothing enforces the rules of that side.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unenforced: Vec<String>,
    /// The source, the destination and the port in one line.
    #[serde(skip)]
    pub line: String,
    /// The action of the listener at the destination.
    #[serde(skip)]
    pub arrival: Option<String>,
    /// True if the packet cannot leave its source.
    #[serde(skip)]
    pub is_blocked_at_source: bool,
}

/// A rule that allows a hop.
#[derive(Serialize, JsonSchema)]
pub(crate) struct By {
    /// A description of the rule.
    pub rule: String,
    /// The rule's position in the file. Absent if the rule is derived from the declared flows.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub place: Option<Position>,
}

/// A suggested addition to the topology file.
#[derive(Serialize, JsonSchema)]
pub(crate) struct ToWrite {
    /// The section to add the line to.
    pub to: String,
    /// The line to add.
    pub line: String,
    /// Defaults that must be added too, because setting the key replaces them.
    pub with: Vec<String>,
    /// The position of the section in the file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub place: Option<Position>,
}

impl Said {
    const fn of(verdict: Verdict) -> Self {
        match verdict {
            Verdict::Yes => Self::Admitted,
            Verdict::Possible => Self::Possible,
            Verdict::No => Self::Refused,
        }
    }

    pub(crate) const fn word(self) -> &'static str {
        match self {
            Self::Admitted => "yes",
            Self::Possible => "unknown",
            Self::Refused => "no",
        }
    }
}

impl Packet {
    /// Returns the rules, doubts and obstacles of the hop, and its listener. `before_line` precedes each line number.
    pub(crate) fn remarks(&self, before_line: &str) -> Vec<String> {
        let rules = self.admitted_by.iter().map(|by| match by.place {
            Some(place) => format!("{} ({before_line}{})", by.rule, place.line),
            None => format!("{} (derived from the declared flows)", by.rule),
        });
        rules
            .chain(self.wireguard.iter().map(|packet| format!("WireGuard encrypts it: {packet}")))
            .chain(self.doubts.iter().map(|doubt| format!("unknown: {doubt}")))
            .chain(self.unenforced.iter().map(|rule| format!("not enforced: {rule}")))
            .chain(self.refused.iter().map(|refusal| format!("blocked: {refusal}")))
            .chain(self.arrival.clone())
            .collect()
    }
}

/// Reads the value of `--port`.
pub(crate) fn port(word: &str) -> Result<Ports, InvalidQuestion> {
    Ports::or_protocol(word).map_err(|error| {
        let help = "write it as `2181/tcp` or `80-81/tcp`, or a protocol as `vrrp` or `115/ip`";
        InvalidQuestion::new(format!("--port: {error}"), help)
    })
}

/// The parts of each [`Group`] that the caller prints.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Detail {
    Everything,
    /// Only the first of `ways`, and neither `clients` nor `servers`.
    BestPath,
}

/// Returns the port of PostgreSQL itself, if the question is about the clients' port of a database with `placement`.
fn port_behind_proxy(topology: &Topology, to: &str, asked: Option<Ports>) -> Option<Ports> {
    let cluster = topology.database_clusters.iter().find(|cluster| cluster.name.as_str() == to)?;
    let [outer, inner] =
        [cluster.port, DatabaseCluster::SERVER_PORT].map(|number| port(&number.to_string()).ok());
    inner.filter(|_| asked == outer)
}

fn front_remark(front: Option<&rancher_topology::scalar::Name>, client: &str) -> Option<String> {
    let front = front.filter(|front| front.as_str() != client)?;
    Some(format!(
        "this answer is about direct connections. Requests of `{client}` can arrive through `{front}`"
    ))
}

/// Answers whether the endpoints named `from` can connect to those named `to`, or to the site with that domain.
pub(crate) fn ask(
    analysis: &Analysis<'_>,
    from: &str,
    to: &str,
    port: Option<Ports>,
    detail: Detail,
) -> Result<Reached, InvalidQuestion> {
    let topology = analysis.topology;
    let clients = named(topology, from)?;
    let (mut answer, mut remarks) = match named(topology, to) {
        Ok(servers) => {
            let mut remarks = Vec::new();
            if topology.has_domain(to) {
                remarks.push(format!("`{to}` is a domain too. To ask about its site, write `{to}/`"));
            }
            remarks.extend(front_remark(topology.front_between(&clients, &servers, port), from));
            let behind_proxy = port_behind_proxy(topology, to, port);
            remarks.extend(behind_proxy.map(|inner| {
                format!("this port of `{to}` belongs to its proxies, which forward to {inner}")
            }));
            (analysis.reach().ask(&clients, &servers, behind_proxy.or(port)), remarks)
        }
        Err(unknown) => {
            let (answer, routes) = analysis.reach().ask_domain(&clients, to, port).ok_or(unknown)?;
            let mut remarks = words::responses(&routes);
            let front = routes.iter().find_map(|route| topology.front_of_route(&clients, route));
            remarks.extend(front_remark(front, from));
            (answer, remarks)
        }
    };
    if answer.alike.is_empty() {
        let help = "an endpoint can always reach itself, because no rule applies";
        return Err(InvalidQuestion::new(format!("`{from}` and `{to}` are the same endpoint"), help));
    }
    if answer.asked.is_none() && answer.verdict() == Verdict::Yes {
        let closed = answer.alike.extract_if(.., |alike| is_closed_port_of_members(topology, alike));
        let ports: BTreeSet<Ports> = closed.filter_map(|alike| alike.ports).collect();
        if !ports.is_empty() {
            let ports = ports.iter().join(", ");
            remarks.push(format!(
                "the ports for the members and operators of `{to}` are closed to `{from}`: {ports}"
            ));
        }
    }
    Ok(Reached {
        from: from.to_owned(),
        to: to.to_owned(),
        port: answer.asked.map(|ports| ports.to_string()),
        verdict: Said::of(answer.verdict()),
        answers: answer.alike.iter().map(|alike| group(analysis, alike, detail)).collect(),
        assumes: topology.assumptions_about_network(),
        remarks,
        note: leaves_without_rule(topology, &answer).then_some(
            "a node's firewall filters only inbound packets, so connections leave the node without an outbound rule",
        ),
    })
}

/// True if a port is blocked that no client of the server uses, so that advice to open it would be wrong.
fn is_closed_port_of_members(topology: &Topology, alike: &Alike) -> bool {
    let service = |end: &ReachEndpoint| match end {
        ReachEndpoint::End(ConnectionEndpoint::Instance(id)) => Some(topology[*id].service),
        _ => None,
    };
    let [client, server] = alike.first_pair.each_ref().map(service);
    let (Some(server), Some(ports)) = (server, alike.ports) else { return false };
    let Some(product) = &topology[server].product else { return false };
    alike.verdict == Verdict::No
        && client.is_none_or(|client| !product.members.contains(&client))
        && topology[server].listen.contains(&ports)
        && !topology[server].client_ports().any(|open| open.range.overlaps(ports.range))
}

/// True if an open path lacks an outbound rule, or if the answer lists only the ports of such rules.
fn leaves_without_rule(topology: &Topology, answer: &Reachability) -> bool {
    let is_outbound = |refusal: &Refusal| matches!(refusal.cause, Cause::NoRule(Direction::Outbound, _));
    let mut open = answer.alike.iter().filter(|alike| alike.verdict != Verdict::No);
    open.any(|alike| {
        let lists_rules = answer.asked.is_none()
            && matches!(alike.first_pair, [ReachEndpoint::End(_), ReachEndpoint::Internet(_)]);
        let is_confined = matches!(alike.first_pair[0], ReachEndpoint::End(ConnectionEndpoint::Instance(id)) if topology.confines(topology[id].service));
        (lists_rules && !is_confined && !topology.enforces_outbound_rules())
            || alike.ways.iter().take(1).flat_map(Way::unenforced).any(is_outbound)
    })
}

fn named(topology: &Topology, word: &str) -> Result<Vec<Endpoint>, InvalidQuestion> {
    topology.endpoints_named(word).map_err(|wrong| {
        if topology.has_domain(word) {
            return InvalidQuestion::new(
                format!("the domain `{word}` cannot open a connection"),
                "write the domain as TO, or the name of its service as FROM",
            );
        }
        InvalidQuestion::new(
            wrong.of(word),
            match wrong {
                EndpointError::Tunnel(carries) => format!("use the service behind the tunnel: `{carries}`"),
                EndpointError::Elsewhere(words) if words.is_empty() => {
                    "`@NODE` applies only to services".to_owned()
                }
                EndpointError::Several(words) | EndpointError::Elsewhere(words) => {
                    format!("write {}", words.join(" or "))
                }
                EndpointError::NoAddress => {
                    "write an address as `10.0.1.5`, or a network as `10.0.1.0/24`".to_owned()
                }
                EndpointError::Unknown(Some(near)) => format!("did you mean `{near}`?"),
                _ => help_for_unknown_name(topology, word),
            },
        )
    })
}

fn help_for_unknown_name(topology: &Topology, word: &str) -> String {
    // A user can paste a URL.
    let address = word.split_once("://").map_or(word, |(_, address)| address);
    let (server, path) = address.split_at(address.find('/').unwrap_or(address.len()));
    if let Some((host, port)) = server.split_once(':')
        && port.parse::<u16>().is_ok()
        && topology.has_domain(host)
    {
        return format!("did you mean `{host}{path} --port {port}`?");
    }
    if topology.has_domain(address) {
        return format!("did you mean `{address}`?");
    }
    let domains: Vec<String> = topology.domain_routes().iter().map(DomainRoute::address).collect();
    match nearest(address, domains.iter().map(String::as_str)) {
        Some(near) => format!("did you mean `{near}`?"),
        None => "`rancher-gen show FILE` lists all names".to_owned(),
    }
}

fn group(analysis: &Analysis<'_>, alike: &Alike, detail: Detail) -> Group {
    let topology = analysis.topology;
    let (most_ends, most_ways) = if detail == Detail::BestPath { (0, 1) } else { (usize::MAX, usize::MAX) };
    let all = |ends: &[ReachEndpoint]| ends.iter().take(most_ends).map(|end| end.name(topology)).collect();
    let (pairs, limit) = match alike.pairs {
        Pairs::All => (Which::All, ""),
        Pairs::SameNode => (Which::SameNode, " (same node)"),
        Pairs::OtherNode => (Which::OtherNode, " (different nodes)"),
    };
    let (clients, servers) = (names(topology, &alike.clients), names(topology, &alike.servers));
    let on = alike.ports.map_or_else(String::new, |ports| format!(" on {ports}"));
    let verdict = Said::of(alike.verdict);
    Group {
        clients: all(&alike.clients),
        servers: all(&alike.servers),
        pairs,
        ports: alike.ports.map(|ports| ports.to_string()),
        verdict,
        ways: alike.ways.iter().take(most_ways).map(|own| way(analysis, own, alike.ports)).collect(),
        headline: format!(
            "{}: {clients} {} {servers}{on}{limit}",
            verdict.word(),
            words::verb(topology, alike)
        ),
        names: [clients, servers + limit],
        reason: words::reason(analysis, alike),
        first_pair: alike.first_pair.clone(),
    }
}

fn way(analysis: &Analysis<'_>, way: &Way, ports: Option<Ports>) -> OneWay {
    let topology = analysis.topology;
    let (via, through) = match way.via {
        Via::Loopback => ("loopback", None),
        Via::Tunnels(mesh) => ("tunnels", Some(topology[mesh].name.to_string())),
        Via::TunnelEntry(mesh) => ("tunnel-entry", Some(topology[mesh].name.to_string())),
        Via::Overlay(overlay) => ("overlay", Some(topology[overlay].name.to_string())),
        Via::Published(_) => ("published", None),
        Via::Direct => ("direct", None),
        Via::Bridge => ("bridge", None),
        Via::Routed => ("routed", None),
        Via::Balanced(id, port) => ("balanced", Some(format!("{}:{port}", topology[id].name))),
    };
    let hops = way.hops.iter().enumerate();
    OneWay {
        via,
        through,
        verdict: Said::of(way.verdict),
        hops: hops.map(|(position, hop)| packet(analysis, hop, way.hops.get(position + 1), ports)).collect(),
        changes: way.changes().into_iter().map(|change| to_write(analysis, change)).collect(),
        description: words::via(topology, way),
        notes: words::unsolved(way),
        kind: way.via,
    }
}

fn packet(analysis: &Analysis<'_>, hop: &Hop, next: Option<&Hop>, ports: Option<Ports>) -> Packet {
    let by = hop.admitted.iter().map(|admitted| By {
        rule: admitted.words.clone(),
        place: admitted.place.map(|place| analysis.position(place)),
    });
    let protocol = ports.filter(|ports| ports.whole_protocol().is_some());
    let port = protocol.map_or_else(|| format!(":{}", hop.ports), |own| format!(" ({own})"));
    Packet {
        kind: hop.kind.as_str(),
        source: hop.source.clone(),
        destination: hop.destination.clone(),
        port: hop.ports.to_string(),
        taken_by: hop.taken_by.clone(),
        wireguard: hop.wireguard.clone(),
        admitted_by: by.collect(),
        refused: hop.refused.iter().map(|refusal| refusal.words.clone()).collect(),
        doubts: hop.doubts.clone(),
        unenforced: hop.unenforced.iter().map(|refusal| refusal.words.clone()).collect(),
        line: format!("{} -> {}{port}", hop.source, hop.destination),
        arrival: words::at_listener(hop, next),
        is_blocked_at_source: hop
            .refused
            .iter()
            .any(|own| matches!(own.cause, Cause::NoRule(Direction::Outbound, _) | Cause::Undeclared)),
    }
}

fn to_write(analysis: &Analysis<'_>, change: &Change) -> ToWrite {
    let place = change.place.map(|place| analysis.position(place));
    ToWrite { to: change.to.clone(), line: change.line.clone(), with: change.with.clone(), place }
}
