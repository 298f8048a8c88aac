//! Ports as numbers, and the servers of `traffic-to`.

use std::ops::RangeInclusive;

use super::mistakes::Mistakes;
use super::{Handle, Role};
use crate::document::{Database, External, LoadBalancer, Pool, Scope, Service, Spanned, TrafficTo};
use crate::scalar::{Connection, EndpointKind, InvalidPort, Name, PortRange, Ports, Protocol};

/// A port or a range of ports. A number or a range of numbers means TCP.
///
/// ```
/// use rancher_topology::builder::Port;
/// use rancher_topology::prelude::*;
///
/// let mut site = Builder::new("shop", Edition::E2027);
/// site.service("phone", "example/phone:1.0.0").listen(5060).listen(Port::udp(10000..=10100));
/// assert!(site.finish()?.to_yaml().contains("listen: [5060/tcp, 10000-10100/udp]"));
/// # Ok::<(), LoadError>(())
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Port(pub(super) Result<Ports, InvalidPort>);

impl Port {
    /// Returns the same numbers for UDP.
    #[must_use]
    pub fn udp(numbers: impl Into<Self>) -> Self {
        Self(numbers.into().0.map(|ports| Ports { protocol: Protocol::Udp, ..ports }))
    }
}

impl From<u16> for Port {
    fn from(number: u16) -> Self {
        (number..=number).into()
    }
}

impl From<RangeInclusive<u16>> for Port {
    fn from(numbers: RangeInclusive<u16>) -> Self {
        Self(
            PortRange::new(*numbers.start(), *numbers.end())
                .map(|range| Ports { protocol: Protocol::Tcp, range }),
        )
    }
}

impl From<Ports> for Port {
    fn from(ports: Ports) -> Self {
        Self(Ok(ports))
    }
}

/// The server of a connection, for `traffic_to`.
///
/// The handle of a service, role, database, load balancer or endpoint means all its ports, and its method `port` chooses
/// one. A pool needs a port, because it means the nodes themselves.
///
/// ```
/// use rancher_topology::builder::Target;
/// use rancher_topology::document::Scope;
/// use rancher_topology::prelude::*;
///
/// let mut site = Builder::new("shop", Edition::E2027);
/// let front = site.load_balancer("front").handle();
/// let api = site.service("api", "example/api:1.0.0").handle();
/// let agent = site.service("agent", "example/agent:1.0.0").handle();
/// site.service("web", "example/shop:1.0.0")
///     .traffic_to(api.port(8080).through(front, 443))
///     .traffic_to(Target::from(agent).scope(Scope::OwnNode))
///     .traffic_to(Target::internet(443));
/// assert_eq!(site.finish()?.services["web"].traffic_to[2].to.to_string(), "internet:443/tcp");
/// # Ok::<(), LoadError>(())
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Target {
    kind: Option<EndpointKind>,
    name: Name,
    port: Option<Port>,
    through: Option<(Name, Port)>,
    scope: Scope,
}

impl Target {
    fn new(name: Name, port: Option<Port>) -> Self {
        Self { kind: None, name, port, through: None, scope: Scope::default() }
    }

    /// Returns any address outside the network.
    #[must_use]
    pub fn internet(port: impl Into<Port>) -> Self {
        Self::new(Name::literal("internet"), Some(port.into()))
    }

    /// Leads the connection through a listener of a load balancer.
    #[must_use]
    pub fn through(self, balancer: Handle<LoadBalancer>, port: u16) -> Self {
        Self { through: Some((balancer.name(), port.into())), ..self }
    }

    /// Limits the connection to the server's container on the client's node, or to those on the other nodes.
    #[must_use]
    pub fn scope(self, scope: Scope) -> Self {
        Self { scope, ..self }
    }

    pub(super) fn into_traffic(self, mistakes: &mut Mistakes) -> Spanned<TrafficTo> {
        let mut connection = |kind, to, port: Option<Port>| {
            let ports = port.and_then(|port| mistakes.check("traffic-to", port.0));
            Connection { kind, to, ports }
        };
        let to = connection(self.kind, self.name, self.port);
        let through = self.through.map(|(balancer, port)| connection(None, balancer, Some(port)).into());
        TrafficTo { to, through, scope: self.scope }.into()
    }
}

macro_rules! servers {
    ($($kind:ident),*) => {
        $(
            impl From<Handle<$kind>> for Target {
                fn from(server: Handle<$kind>) -> Self {
                    Self::new(server.name(), None)
                }
            }

            impl Handle<$kind> {
                /// Returns one port of this server. [`Target`] has an example.
                #[must_use]
                pub fn port(self, port: impl Into<Port>) -> Target {
                    Target::new(self.name(), Some(port.into()))
                }
            }
        )*
    };
}

servers!(Service, Role, Database, LoadBalancer, External);

impl Handle<Pool> {
    /// Returns a port of the nodes themselves, such as 22 for SSH. The [module](super) has an example.
    #[must_use]
    pub fn port(self, port: impl Into<Port>) -> Target {
        Target { kind: Some(EndpointKind::Pool), ..Target::new(self.name(), Some(port.into())) }
    }
}
