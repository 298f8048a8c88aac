//! References to other things: peers, connections, and a load balancer's ports and health check.

use std::fmt;
use std::str::FromStr;

use ipnet::IpNet;
use thiserror::Error;

use super::Refusal;
use super::name::Name;
use super::port::{InvalidPort, PortRange, Ports, Protocol};

/// The error for a reference that does not parse.
#[derive(Clone, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum InvalidReference {
    /// The text does not have the expected form.
    #[error("`{0}` is not of the form `{1}`")]
    Form(String, &'static str),
    /// An HTTP health check without a path.
    #[error("the health check `{0}` has no path")]
    NoPath(String),
    /// The port is invalid.
    #[error(transparent)]
    Port(#[from] InvalidPort),
    /// An address without its prefix length.
    #[error("`{0}` has no prefix length")]
    NoPrefix(String, u8),
}

impl Refusal for InvalidReference {
    fn instead(&self) -> Option<String> {
        match self {
            Self::NoPath(word) => Some(format!("the path after the port, as in `{word}/`")),
            Self::NoPrefix(address, bits) => Some(format!("`{address}/{bits}`")),
            Self::Port(port) => port.instead(),
            Self::Form(..) => None,
        }
    }
}

/// The source of an inbound rule, or the destination of an outbound rule.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Peer {
    /// An IPv4 or IPv6 address range.
    Network(IpNet),
    /// `internet`: all IPv4 and IPv6 addresses.
    Internet,
    /// `self`: the members of the group that contains the rule.
    Itself,
    /// The members of another security group, or the addresses of an entry of `endpoints`.
    Group(Name),
}

impl FromStr for Peer {
    type Err = InvalidReference;

    fn from_str(word: &str) -> Result<Self, InvalidReference> {
        if let Ok(address) = word.parse::<std::net::IpAddr>() {
            let bits = if address.is_ipv4() { 32 } else { 128 };
            return Err(InvalidReference::NoPrefix(word.to_owned(), bits));
        }
        if word.contains('/') {
            let form = || InvalidReference::Form(word.to_owned(), "ADDRESS/PREFIX-LENGTH");
            return word.parse().map(Self::Network).map_err(|_| form());
        }
        match word {
            "internet" => Ok(Self::Internet),
            "self" => Ok(Self::Itself),
            _ => word.parse().map(Self::Group).map_err(|_| {
                InvalidReference::Form(word.to_owned(), "ADDRESS/PREFIX-LENGTH, internet, self or NAME")
            }),
        }
    }
}

impl fmt::Display for Peer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Network(network) => network.fmt(f),
            Self::Internet => f.write_str("internet"),
            Self::Itself => f.write_str("self"),
            Self::Group(name) => name.fmt(f),
        }
    }
}

super::one_word!(
    Peer,
    "string",
    "^(internet|self|[0-9a-fA-F.:]+/[0-9]+|(?!([0-9]+\\.){3}[0-9]+$)[A-Za-z0-9][A-Za-z0-9._-]*)$",
    "a peer: a CIDR (`10.0.0.0/16`), `internet`, `self` or the name of a security group or endpoint"
);

/// The kinds of named endpoints.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum EndpointKind {
    /// A service, or all services of a role.
    Service,
    /// A database.
    Database,
    /// A load balancer.
    LoadBalancer,
    /// The nodes of a pool.
    Pool,
}

impl EndpointKind {
    /// The prefix before the name, such as `pool` in `pool:web`.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Service => "service",
            Self::Database => "database",
            Self::LoadBalancer => "load-balancer",
            Self::Pool => "pool",
        }
    }

    /// Splits the kind from a text. `pool:443` is port 443 of an endpoint that is called `pool`.
    fn split(word: &str) -> (Option<Self>, &str) {
        let all = [Self::Service, Self::Database, Self::LoadBalancer, Self::Pool];
        let split = word.split_once(':').filter(|(_, rest)| rest.parse::<Ports>().is_err());
        let found = split.and_then(|(kind, rest)| {
            let kind = all.into_iter().find(|own| own.as_str().eq_ignore_ascii_case(kind))?;
            Some((Some(kind), rest))
        });
        found.unwrap_or((None, word))
    }
}

/// The server of a connection, with optional ports: `zookeeper:2181`.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Connection {
    /// The kind prefix, as in `pool:web`. Without it, a service takes precedence over a pool of the same name.
    pub kind: Option<EndpointKind>,
    /// A role, a service, a database, a load balancer, a pool, or `internet`.
    pub to: Name,
    /// The destination ports. `None` means all ports that the server listens on.
    pub ports: Option<Ports>,
}

impl FromStr for Connection {
    type Err = InvalidReference;

    fn from_str(word: &str) -> Result<Self, InvalidReference> {
        let (kind, rest) = EndpointKind::split(word);
        let (name, ports) = match rest.split_once(':') {
            Some((name, ports)) => (name, Some(Ports::or_protocol(ports)?)),
            None => (rest, None),
        };
        let to =
            name.parse().map_err(|_| InvalidReference::Form(word.to_owned(), "NAME[:PORT[/PROTOCOL]]"))?;
        Ok(Self { kind, to, ports })
    }
}

impl fmt::Display for Connection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(kind) = self.kind {
            write!(f, "{}:", kind.as_str())?;
        }
        match self.ports {
            Some(ports) => write!(f, "{}:{ports}", self.to),
            None => self.to.fmt(f),
        }
    }
}

super::one_word!(
    Connection,
    "string",
    "^((service|database|load-balancer|pool):)?[A-Za-z0-9][A-Za-z0-9._-]*(: *0*[1-9][0-9]{0,4}( *[-–] *0*[1-9][0-9]{0,4})?( */ *(tcp|udp))?|:(ipip|gre|esp|ah|ospf|vrrp|sctp|[1-9][0-9]{0,2}/ip))?$",
    "a server, optionally with a port (default: all its ports): `redis`, `zookeeper:2181`, `internet:443`"
);

/// The front-end or back-end protocol of a load balancer listener.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum ListenerProtocol {
    /// Plain TCP, forwarded unchanged.
    Tcp,
    /// TCP with TLS, which the load balancer terminates.
    Ssl,
    /// HTTP. The load balancer parses and forwards requests.
    Http,
    /// HTTP with TLS, which the load balancer terminates.
    Https,
    /// UDP, on a network load balancer.
    Udp,
    /// TCP and UDP on one port, on a network load balancer.
    TcpUdp,
}

impl ListenerProtocol {
    /// The name in a topology file and in Terraform.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Tcp => "tcp",
            Self::Ssl => "ssl",
            Self::Http => "http",
            Self::Https => "https",
            Self::Udp => "udp",
            Self::TcpUdp => "tcp-udp",
        }
    }

    /// The protocols of the packets.
    pub(crate) const fn transports(self) -> &'static [Protocol] {
        match self {
            Self::Tcp | Self::Ssl | Self::Http | Self::Https => &[Protocol::Tcp],
            Self::Udp => &[Protocol::Udp],
            Self::TcpUdp => &[Protocol::Tcp, Protocol::Udp],
        }
    }

    /// Returns whether the protocol uses TLS, which needs a certificate.
    #[must_use]
    pub const fn needs_certificate(self) -> bool {
        matches!(self, Self::Ssl | Self::Https)
    }
}

/// Parses a protocol name in any letter case, also in the spelling of AWS.
fn listener_protocol(word: &str) -> Option<ListenerProtocol> {
    Some(match word.to_ascii_lowercase().as_str() {
        "tcp" => ListenerProtocol::Tcp,
        "ssl" | "tls" => ListenerProtocol::Ssl,
        "http" => ListenerProtocol::Http,
        "https" => ListenerProtocol::Https,
        "udp" => ListenerProtocol::Udp,
        "tcp-udp" | "tcp_udp" => ListenerProtocol::TcpUdp,
        _ => return None,
    })
}

/// The port and protocol of a load balancer listener: `80/tcp`, `8080/http`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ListenerPort {
    /// The port.
    pub port: u16,
    /// The protocol.
    pub protocol: ListenerProtocol,
}

impl ListenerPort {
    /// Returns the port once for each protocol of its packets.
    pub fn sockets(self) -> impl Iterator<Item = Ports> {
        let range = PortRange::single(self.port).ok();
        self.protocol
            .transports()
            .iter()
            .filter_map(move |protocol| Some(Ports { protocol: *protocol, range: range? }))
    }

    /// Returns true if packets to some of `ports` arrive at this port.
    #[must_use]
    pub fn is_among(self, ports: Ports) -> bool {
        self.protocol.transports().contains(&ports.protocol) && ports.range.contains(self.port)
    }
}

impl FromStr for ListenerPort {
    type Err = InvalidReference;

    fn from_str(word: &str) -> Result<Self, InvalidReference> {
        let form = || InvalidReference::Form(word.to_owned(), "PORT/PROTOCOL");
        let (port, protocol) = word.split_once('/').ok_or_else(form)?;
        let protocol = listener_protocol(protocol).ok_or_else(form)?;
        let range: PortRange = port.parse()?;
        if range.len() == 1 { Ok(Self { port: range.first(), protocol }) } else { Err(form()) }
    }
}

impl fmt::Display for ListenerPort {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.port, self.protocol.as_str())
    }
}

super::one_word!(
    ListenerPort,
    "string",
    "^0*[1-9][0-9]{0,4}/(tcp|ssl|tls|http|https|udp|tcp[-_]udp)$",
    "a port and its protocol (`tcp`, `ssl`, `http`, `https`, `udp`, `tcp-udp`): `80/tcp`, `8080/http`"
);

/// The target of a load balancer's health check: `TCP:22`, `HTTP:80/ping`.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct HealthTarget {
    /// The protocol.
    pub protocol: ListenerProtocol,
    /// The port on the target.
    pub port: u16,
    /// The request path. Empty for TCP and SSL.
    pub path: String,
}

impl FromStr for HealthTarget {
    type Err = InvalidReference;

    fn from_str(word: &str) -> Result<Self, InvalidReference> {
        let form = || InvalidReference::Form(word.to_owned(), "PROTOCOL:PORT[/PATH]");
        let (protocol, rest) = word.split_once(':').ok_or_else(form)?;
        let (port, path) = rest.find('/').map_or((rest, ""), |at| rest.split_at(at));
        let protocol = listener_protocol(protocol).ok_or_else(form)?;
        let range: PortRange = port.parse()?;
        match (protocol, path.is_empty()) {
            (ListenerProtocol::Http | ListenerProtocol::Https, true) => {
                return Err(InvalidReference::NoPath(word.to_owned()));
            }
            (ListenerProtocol::Tcp | ListenerProtocol::Ssl, false)
            | (ListenerProtocol::Udp | ListenerProtocol::TcpUdp, _) => return Err(form()),
            _ => {}
        }
        // AWS: "a ping path is 1 to 1024 bytes". AWS would also reject characters that are invalid in a URL.
        if path.len() > 1024 || !path.bytes().all(|b| b.is_ascii_graphic() && !b"\"\\`<>{}|^".contains(&b)) {
            return Err(form());
        }
        if range.len() != 1 {
            return Err(form());
        }
        Ok(Self { protocol, port: range.first(), path: path.to_owned() })
    }
}

impl fmt::Display for HealthTarget {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}{}", self.protocol.as_str().to_ascii_uppercase(), self.port, self.path)
    }
}

super::one_word!(
    HealthTarget,
    "string",
    "^((HTTP|HTTPS):0*[1-9][0-9]{0,4}/.*|(TCP|SSL|TLS):0*[1-9][0-9]{0,4})$",
    "a health check target: `HTTP:80/ping`, `HTTPS:443/ping`, `TCP:22`, `SSL:443`"
);

#[cfg(test)]
mod tests {
    use super::{Connection, HealthTarget, ListenerPort, Peer};

    #[test]
    fn references_round_trip() {
        for word in ["0.0.0.0/0", "::/0", "internet", "self", "server-nodes"] {
            assert_eq!(word.parse::<Peer>().unwrap().to_string(), word);
        }
        for word in ["HTTP:80/ping", "TCP:22"] {
            assert_eq!(word.parse::<HealthTarget>().unwrap().to_string(), word);
        }
        assert_eq!("http:80/Ping".parse::<HealthTarget>().unwrap().to_string(), "HTTP:80/Ping");
        assert_eq!("443/HTTPS".parse::<ListenerPort>().unwrap().to_string(), "443/https");
        assert_eq!("8080/http".parse::<ListenerPort>().unwrap().to_string(), "8080/http");
        for (word, printed) in [
            ("zookeeper:2181", "zookeeper:2181/tcp"),
            ("pool:web", "pool:web"),
            ("Pool:web:443", "pool:web:443/tcp"),
            ("pool:443", "pool:443/tcp"),
        ] {
            assert_eq!(word.parse::<Connection>().unwrap().to_string(), printed);
        }
        assert_eq!("pool:443".parse::<Connection>().unwrap().kind, None);
    }

    #[test]
    fn invalid_references_are_rejected() {
        for word in ["10.0.0.0/33", "10.0.0.1", "a b", ""] {
            assert!(word.parse::<Peer>().is_err(), "{word}");
        }
        for word in ["HTTP:80", "TCP:22/x", "80/ping", "HTTP:0/x", "HTTP:80/a b"] {
            assert!(word.parse::<HealthTarget>().is_err(), "{word}");
        }
        assert!("80".parse::<ListenerPort>().is_err() && "80-81/tcp".parse::<ListenerPort>().is_err());
    }
}
