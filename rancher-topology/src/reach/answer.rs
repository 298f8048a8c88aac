//! The answer to "can A connect to B?": the paths between them, and the rules that allow or block each hop.
//!
//! Start with [`Reachability::verdict`]. [`Reachability::alike`] has the details, with equal answers grouped.

use crate::diagnostic::Span;
use crate::flow::ConnectionEndpoint;
use crate::policy::{Direction, Endpoints, GroupRef, RuleRef, Verdict};
use crate::scalar::{PortRange, Ports};
use crate::topology::{MeshId, OverlayId, Topology};

/// A client or server in an answer.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ReachEndpoint {
    /// A node, container, load balancer, database or DNS name. Never [`ConnectionEndpoint::Internet`].
    End(ConnectionEndpoint),
    /// All public addresses, or a subset that the rules treat the same.
    Internet(Endpoints),
    /// Other addresses, which the topology assigns to no endpoint.
    Addresses(Endpoints),
}

/// The answer to a reachability query.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Reachability {
    /// The groups of equal answers, ordered by client, server and ports.
    pub alike: Vec<Alike>,
    /// The ports of the query, if it named any.
    pub asked: Option<Ports>,
}

/// Client and server pairs with the same answer.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Alike {
    /// The endpoints that open connections.
    pub clients: Vec<ReachEndpoint>,
    /// The endpoints that accept connections. Every client is paired with every server except itself.
    pub servers: Vec<ReachEndpoint>,
    /// Restricts the pairs by node.
    pub pairs: Pairs,
    /// The destination ports on the server. `None` if it has no listener and the query named no port.
    pub ports: Option<Ports>,
    /// The verdict of the best path.
    pub verdict: Verdict,
    /// The client and the server that stand for all pairs in `ways`.
    pub first_pair: [ReachEndpoint; 2],
    /// The paths of the first pair, best first. Never empty.
    pub ways: Vec<Way>,
}

/// Selects client and server pairs by their nodes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Pairs {
    /// All pairs.
    All,
    /// Pairs on the same node.
    SameNode,
    /// Pairs on different nodes.
    OtherNode,
}

/// A path from a client to a server.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Way {
    /// The kind of path.
    pub via: Via,
    /// The verdict for the whole path.
    pub verdict: Verdict,
    /// The hops, from client to server.
    pub hops: Vec<Hop>,
    /// The address sets that rules on this path allow. Used to split an endpoint that is an address range.
    pub(super) cuts: Vec<Endpoints>,
}

/// A kind of path.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Via {
    /// Inside one network namespace.
    Loopback,
    /// Through the tunnels of a mesh.
    Tunnels(MeshId),
    /// Directly to a mesh's entry port, without a local tunnel. The traffic must be encrypted with the mesh's key.
    TunnelEntry(MeshId),
    /// Over an overlay network.
    Overlay(OverlayId),
    /// Through ports that the server's node publishes.
    Published(PortRange),
    /// Straight to an address.
    Direct,
    /// Over a Docker bridge on one node.
    Bridge,
    /// To a container's own address, from a network listed under `routed`.
    Routed,
    /// Through a load balancer's listener.
    Balanced(crate::topology::LoadBalancerId, u16),
}

/// One step of a path: a packet between two address translations.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Hop {
    /// The event that starts this hop.
    pub kind: HopKind,
    /// The source address or name. The kernel picks the source port.
    pub source: String,
    /// The destination address, or a name if the address is unknown before deployment.
    pub destination: String,
    /// The destination ports, or the protocol number if the question is about a whole protocol.
    pub ports: PortRange,
    /// The listener at the destination, if any.
    pub taken_by: Option<String>,
    /// The outer packet, if `mesh` encrypts this hop: `203.0.113.17 -> 198.51.100.42:51820/udp`.
    pub wireguard: Option<String>,
    /// The rules that allow this hop.
    pub admitted: Vec<Admitted>,
    /// The reasons why this hop is blocked.
    pub refused: Vec<Refusal>,
    /// The reasons why the verdict of this hop is unknown.
    pub doubts: Vec<String>,
    /// The missing rules that block nothing, because nothing enforces the rules of that side.
    pub unenforced: Vec<Refusal>,
}

/// The event that starts a hop.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum HopKind {
    /// The client opens the connection.
    Opens,
    /// The node replaces the container's source address with its own.
    Masquerade,
    /// The provider's gateway translates between a node's public and private address.
    Gateway,
    /// The node forwards a published port to a container.
    Published,
    /// A tunnel encrypts the traffic and opens a new connection.
    TunnelOut,
    /// A tunnel decrypts the traffic and opens a new connection.
    TunnelIn,
    /// A load balancer opens a new connection to a target.
    Balanced,
    /// The listener proxies the traffic, as the topology file declares.
    HandedOn,
    /// The overlay encapsulates the packet between two nodes.
    Overlay,
    /// A NAT gateway replaces a private node's address with its own public one.
    Nat,
}

impl HopKind {
    /// Returns the name used in text and JSON output.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Opens => "opens",
            Self::Masquerade => "masquerade",
            Self::Gateway => "gateway",
            Self::Nat => "NAT gateway",
            Self::Published => "published port",
            Self::TunnelOut => "tunnel out",
            Self::TunnelIn => "tunnel in",
            Self::Balanced => "load balancer",
            Self::HandedOn => "handed on",
            Self::Overlay => "overlay",
        }
    }
}

/// A rule that allows a hop.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Admitted {
    /// The rule.
    pub rule: RuleRef,
    /// A description, such as "`server-nodes` allows inbound 2181/tcp from 0.0.0.0/0".
    pub words: String,
    /// The rule's location in the file. `None` if it is derived from the declared flows.
    pub place: Option<Span>,
}

/// A reason why a hop is blocked, with a possible fix.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Refusal {
    /// The cause.
    pub cause: Cause,
    /// A description of the cause, in lower case and without a full stop.
    pub words: String,
    /// The suggested addition to the topology file, if there is one.
    pub change: Option<Change>,
    /// The reason why `change` is `None`, in lower case and without a full stop.
    pub note: Option<String>,
}

/// The cause of a blocked hop.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Cause {
    /// No rule of an endpoint's groups allows the packet. Contains the endpoint's first group.
    NoRule(Direction, Option<GroupRef>),
    /// There is no route to the destination.
    NoRoute,
    /// The container's port is not published.
    NotPublished,
    /// The port has no listener.
    NothingListens,
    /// A load balancer forwards these requests only for other `clients`.
    NotAmongClients,
    /// The file has `container-firewall`, and `traffic-to` of the client lacks the connection.
    Undeclared,
}

/// A suggested addition to the topology file.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct Change {
    /// The section to add to, such as "`inbound` of security group `server-nodes`".
    pub to: String,
    /// The line to add.
    pub line: String,
    /// The defaults, or the entries of an anchor, that must be added too, because setting the key replaces them.
    pub with: Vec<String>,
    /// The location of the section in the file.
    pub place: Option<Span>,
}

impl Reachability {
    /// Returns the overall verdict. If the query named ports, every client must reach every server on them. Otherwise
    /// one client that reaches one port is enough.
    #[must_use]
    pub fn verdict(&self) -> Verdict {
        let all = self.alike.iter().map(|alike| alike.verdict);
        if self.asked.is_some() { all.max() } else { all.min() }.unwrap_or(Verdict::No)
    }
}

impl Way {
    pub(super) fn of(via: Via, hops: Vec<Hop>, cuts: Vec<Endpoints>) -> Self {
        let refused = hops.iter().any(|hop| !hop.refused.is_empty());
        let doubted = hops.iter().any(|hop| !hop.doubts.is_empty());
        let verdict = match (refused, doubted) {
            (true, _) => Verdict::No,
            (false, true) => Verdict::Possible,
            (false, false) => Verdict::Yes,
        };
        Self { via, verdict, hops, cuts }
    }

    /// Adds a refusal to the last hop.
    pub(super) fn refused_at_its_end(mut self, refusal: &Refusal) -> Self {
        if let Some(last) = self.hops.last_mut() {
            last.taken_by = None;
            last.refused.push(refusal.clone());
        }
        Self::of(self.via, self.hops, self.cuts)
    }

    /// Returns every reason why the path is blocked, in hop order.
    pub fn refusals(&self) -> impl Iterator<Item = &Refusal> {
        self.hops.iter().flat_map(|hop| &hop.refused)
    }

    /// Returns the missing rules that would block the path if anything enforced them.
    pub fn unenforced(&self) -> impl Iterator<Item = &Refusal> {
        self.hops.iter().flat_map(|hop| &hop.unenforced)
    }

    /// Returns the distinct additions to the topology file that would allow this path.
    #[must_use]
    pub fn changes(&self) -> Vec<&Change> {
        let mut all: Vec<&Change> = Vec::new();
        if self.refusals().next().is_none() {
            return all;
        }
        // A blocked path needs an edit anyway, and afterwards the written rules should allow it too.
        let missing = self.hops.iter().flat_map(|hop| hop.unenforced.iter().chain(&hop.refused));
        for change in missing.filter_map(|refusal| refusal.change.as_ref()) {
            if !all.contains(&change) {
                all.push(change);
            }
        }
        all
    }
}

impl ReachEndpoint {
    /// Returns the endpoint's name. For addresses, lists at most four ranges.
    #[must_use]
    pub fn name(&self, topology: &Topology) -> String {
        let networks = |endpoints: &Endpoints| {
            let mut words: Vec<String> = endpoints.ranges().iter().take(5).map(ToString::to_string).collect();
            if words.len() > 4 {
                words.truncate(3);
                words.push("others".to_owned());
            }
            words.join(", ")
        };
        if let Self::Internet(own) | Self::Addresses(own) = self {
            if let Some(names) = super::external::names(topology, own) {
                return names;
            }
            if let Some(id) = self.externals(topology).first() {
                return format!("{} ({})", topology[*id].name, networks(own));
            }
        }
        match self {
            Self::End(end) => end.name(topology),
            Self::Internet(endpoints) if endpoints.count_v4() > 1 << 31 => "internet".to_owned(),
            Self::Internet(endpoints) if endpoints.count_v4() == 0 && endpoints.count_v6() > 1 << 120 => {
                "internet over IPv6".to_owned()
            }
            Self::Internet(endpoints) => format!("internet ({})", networks(endpoints)),
            Self::Addresses(endpoints) => networks(endpoints),
        }
    }
}
