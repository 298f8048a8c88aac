//! The everyday keys of subnets, pools, endpoints, security groups and load balancers.

use std::net::Ipv4Addr;

use ipnet::{IpNet, Ipv4Net};

use super::{Entry, Handle, Place, Port, Target};
use crate::document::{
    External, Host, InboundRule, Listener, LoadBalancer, LoadBalancerKind, Pool, SecurityGroup, Spanned,
    Subnet,
};
use crate::scalar::{AddressRange, ListenerPort, ListenerProtocol, Peer, Text, Traffic};

/// # Subnets
///
/// ```
/// use rancher_topology::document::Provider;
/// use rancher_topology::prelude::*;
///
/// let mut site = Builder::new("shop", Edition::E2027);
/// site.network("main", "10.0.0.0/16".parse()?, Provider::Aws);
/// let a = site.subnet("a", "10.0.1.0/24".parse()?).zone("eu-west-1a").private().handle();
/// site.pool("web", Os::Debian13, "docker-29").count(2).first_address(a, "10.0.1.10".parse()?);
/// assert!(site.finish()?.nodes["web"].first_address.contains_key("a"));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
impl Entry<Subnet> {
    /// Sets the availability zone, rack or site.
    pub fn zone(&mut self, zone: &str) -> &mut Self {
        self.value.zone = self.mistakes.parse("zone", zone);
        self
    }

    /// Makes a subnet on AWS unreachable from the internet.
    pub fn private(&mut self) -> &mut Self {
        self.value.private = Some(true.into());
        self
    }
}

/// # Pools
///
/// A pool lists its hosts, as here, or it has a `count` and a `first_address`, as in the example for subnets.
///
/// ```
/// use rancher_topology::document::Host;
/// use rancher_topology::prelude::*;
///
/// let mut site = Builder::new("shop", Edition::E2027);
/// let pool = site.pool("app", Os::Debian13, "docker-29").hosts([("shop-1", "10.0.0.2".parse()?)]);
/// let large = pool.host("shop-2", Host::new("10.0.0.3".parse()?).with_public("203.0.113.17".parse()?));
/// site.service("report", "example/report:1.0.0").on(large);
/// assert_eq!(site.finish()?.nodes["app"].hosts.len(), 2);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
impl Entry<Pool> {
    /// Adds nodes, each with its name and its address.
    pub fn hosts(&mut self, hosts: impl IntoIterator<Item = (impl AsRef<str>, Ipv4Addr)>) -> &mut Self {
        for (name, address) in hosts {
            self.host(name.as_ref(), Host::new(address));
        }
        self
    }

    /// Adds a node, and returns its handle, so that a service can run on this node alone.
    pub fn host(&mut self, name: &str, host: Host) -> Handle<Host> {
        let name = self.mistakes.name("hosts", name);
        if self.value.hosts.insert(name.clone().into(), host.into()).is_some() {
            self.mistakes.name_is_taken("hosts", &name);
        }
        Handle::new(&name)
    }

    /// Sets the number of nodes, which are named `NAME-1`, `NAME-2` and so on.
    pub fn count(&mut self, count: usize) -> &mut Self {
        self.value.count = Some(count.into());
        self
    }

    /// Adds a subnet for the counted nodes, with the address of the first one there.
    pub fn first_address(&mut self, subnet: Handle<Subnet>, address: Ipv4Addr) -> &mut Self {
        if self.value.first_address.insert(subnet.into(), address.into()).is_some() {
            self.mistakes.name_is_taken("first-address", &subnet.name());
        }
        self
    }

    /// Puts the nodes into a security group.
    pub fn group(&mut self, group: Handle<SecurityGroup>) -> &mut Self {
        self.value.groups.push(group.into());
        self
    }
}

/// # Endpoints
///
/// ```
/// use rancher_topology::prelude::*;
///
/// let mut site = Builder::new("shop", Edition::E2027);
/// let mail = site.endpoint("mail").host("smtp.example.com").listen(587).handle();
/// let web = site.service("web", "example/shop:1.0.0").listen(3000).traffic_to(mail).handle();
/// site.endpoint("office").addresses("203.0.113.0/24".parse()?).traffic_to(web);
/// assert_eq!(site.finish()?.endpoints.len(), 2);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
impl Entry<External> {
    /// Adds a range of addresses. A single address ends in `/32`, and `0.0.0.0/0` is the internet.
    pub fn addresses(&mut self, range: IpNet) -> &mut Self {
        self.value.addresses.push(AddressRange(range).into());
        self
    }

    /// Sets the DNS name of a server.
    pub fn host(&mut self, name: &str) -> &mut Self {
        self.value.host = self.mistakes.parse("host", name);
        self
    }

    /// Adds a port that it serves. The key is `ports`.
    pub fn listen(&mut self, port: impl Into<Port>) -> &mut Self {
        let ports = self.mistakes.check("ports", port.into().0);
        self.value.ports.extend(ports.map(|ports| Traffic::from(ports).into()));
        self
    }

    /// Adds a connection that it opens to the cluster.
    pub fn traffic_to(&mut self, server: impl Into<Target>) -> &mut Self {
        self.value.traffic_to.push(server.into().into_traffic(&mut self.mistakes));
        self
    }
}

/// # Security groups
///
/// ```
/// use rancher_topology::ipnet::Ipv4Net;
/// use rancher_topology::prelude::*;
/// use rancher_topology::scalar::Peer;
///
/// let mut site = Builder::new("shop", Edition::E2027);
/// let office: Ipv4Net = "203.0.113.0/24".parse()?;
/// let group = site.security_group("web");
/// group.inbound(443, Peer::Internet, "visitors");
/// group.inbound(22, office, "administrators").optional = true;
/// let group = group.handle();
/// site.pool("app", Os::Debian13, "docker-29").group(group);
/// assert_eq!(site.finish()?.security_groups["web"].inbound.len(), 2);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
impl Entry<SecurityGroup> {
    /// Adds a rule, and returns it. The peer is a [`Peer`], a network, or the handle of a group or an endpoint.
    ///
    /// The purpose can be empty.
    pub fn inbound(
        &mut self,
        port: impl Into<Port>,
        from: impl Into<Peer>,
        purpose: &str,
    ) -> &mut InboundRule {
        let traffic = self.mistakes.check("inbound", port.into().0).map_or(Traffic::Icmp, Traffic::from);
        let mut rule = InboundRule::new(traffic, from.into());
        if !purpose.is_empty() {
            rule.purpose = self.mistakes.parse::<Text>("inbound", purpose).map(Into::into);
        }
        pushed(&mut self.value.inbound, rule)
    }
}

impl From<IpNet> for Peer {
    fn from(network: IpNet) -> Self {
        Self::Network(network)
    }
}

impl From<Ipv4Net> for Peer {
    fn from(network: Ipv4Net) -> Self {
        Self::Network(network.into())
    }
}

impl From<Handle<SecurityGroup>> for Peer {
    fn from(group: Handle<SecurityGroup>) -> Self {
        Self::Group(group.name())
    }
}

impl From<Handle<External>> for Peer {
    fn from(endpoint: Handle<External>) -> Self {
        Self::Group(endpoint.name())
    }
}

/// # Load balancers
///
/// ```
/// use rancher_topology::document::LoadBalancerKind;
/// use rancher_topology::prelude::*;
/// use rancher_topology::scalar::ListenerProtocol::Http;
///
/// let mut site = Builder::new("shop", Edition::E2027);
/// let edge = site.pool("edge", Os::Debian13, "none").handle();
/// let app = site.pool("app", Os::Debian13, "docker-29").handle();
/// let front = site.load_balancer("front").kind(LoadBalancerKind::Haproxy).on(edge).targets(app);
/// front.listener(5432, 5432);
/// front.listener((80, Http), (8080, Http)).health_check = Some("HTTP:8080/up".parse()?);
/// assert_eq!(site.finish()?.load_balancers["front"].listeners.len(), 2);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
impl Entry<LoadBalancer> {
    /// Sets the kind. Outside AWS, it has to be `Haproxy`.
    pub fn kind(&mut self, kind: LoadBalancerKind) -> &mut Self {
        self.value.kind = Some(kind.into());
        self
    }

    /// Adds a pool or a host that runs HAProxy. The key is `placement`.
    pub fn on(&mut self, place: Handle<impl Place>) -> &mut Self {
        self.value.placement.push(place.into());
        self
    }

    /// Adds a pool or a host that receives the connections.
    pub fn targets(&mut self, place: Handle<impl Place>) -> &mut Self {
        self.value.targets.push(place.into());
        self
    }

    /// Adds a listener, and returns it. Each port is a number for TCP, or a number with its [`ListenerProtocol`].
    pub fn listener(
        &mut self,
        listen: impl Into<ListenerPort>,
        forward: impl Into<ListenerPort>,
    ) -> &mut Listener {
        let (listen, forward) = (listen.into(), forward.into());
        for number in [listen.port, forward.port] {
            self.mistakes.check("listeners", Port::from(number).0);
        }
        pushed(&mut self.value.listeners, Listener { forward: forward.into(), ..Listener::new(listen) })
    }
}

impl From<u16> for ListenerPort {
    fn from(port: u16) -> Self {
        Self { port, protocol: ListenerProtocol::Tcp }
    }
}

impl From<(u16, ListenerProtocol)> for ListenerPort {
    fn from((port, protocol): (u16, ListenerProtocol)) -> Self {
        Self { port, protocol }
    }
}

fn pushed<T>(items: &mut Vec<Spanned<T>>, item: T) -> &mut T {
    let index = items.len();
    items.push(item.into());
    &mut items[index].value
}
