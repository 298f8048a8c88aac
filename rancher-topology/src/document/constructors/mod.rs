//! Constructors for programs that build a [`Document`]. Each takes the keys that a file requires.

use std::net::{IpAddr, Ipv4Addr};
use std::str::FromStr;

use indexmap::IndexMap;
use ipnet::Ipv4Net;

use super::{
    ConfigFile, Database, DatabasePassword, DatabaseUser, Document, Environment, FromModel, Health, Host,
    HttpProbe, InboundRule, Listener, LoadBalancer, MeshKind, Named, Network, NodeMesh, OneOrMany,
    OutboundRule, Pool, Probe, Scope, SecretFile, Service, Spanned, Subnet, TrafficTo,
};
use crate::scalar::{Connection, DatabaseEngine, Engine, ListenerPort, Name, Os, Peer, Text, Traffic};

/// Defines `new` from its arguments, the fields that it sets, and the names of the fields that stay empty.
macro_rules! constructor {
    ($(#[$doc:meta])* $type:ident($($argument:ident: $kind:ty),*) {$($field:ident: $value:expr),*} $($empty:ident)*) => {
        impl $type {
            $(#[$doc])*
            #[must_use]
            pub fn new($($argument: $kind),*) -> Self {
                Self { $($field: $value,)* $($empty: Default::default(),)* }
            }
        }
    };
}

mod products;
mod rare;

fn one<T>(value: T) -> OneOrMany<Spanned<T>> {
    OneOrMany(vec![value.into()])
}

constructor! {
    /// Creates a topology without nodes. Fill in the public fields: `parse` and `into` create their values.
    ///
    /// A [`Builder`](crate::Builder) does that in fewer lines, and lets the compiler check the names.
    ///
    /// ```
    /// use rancher_topology::prelude::*;
    ///
    /// let mut file = Document::new("shop".parse()?, Network::new("lan".parse()?, "10.0.0.0/16".parse()?));
    /// file.network.subnets.insert("a".parse()?, Subnet::new("10.0.1.0/24".parse()?).into());
    /// let pool = Pool::new("a".parse()?, "10.0.1.10".parse()?, Os::Debian13, "docker-29".parse()?);
    /// file.nodes.insert("box".parse()?, pool.into());
    /// file.services.insert("web".parse()?, Service::new("nginx:1.29.1", "box".parse()?).into());
    ///
    /// assert_eq!(Topology::from_yaml(&file.to_yaml())?.instances.len(), 1);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    Document(name: Name, network: Network) {name: name.into(), network: network.into()}
    edition title mesh overlays bridges container_firewall nodes endpoints security_groups databases load_balancers starters products services registries
    acme alerts backups logging deploy tunnels kubernetes rancher_1 assert allow environments chosen tags written_keys renamed_from
}

constructor! {
    /// Creates a network without subnets.
    Network(name: Name, cidr: Ipv4Net) {name: name.into(), cidr: cidr.into()}
    provider stated_subnets subnets service_network allow renamed_from terraform_module nat vpc_endpoints id unique_names
    logs log_days kms_key
}

constructor! {
    /// Creates a subnet.
    Subnet(cidr: Ipv4Net) {cidr: cidr.into()}
    zone private title assumed allow renamed_from id
}

constructor! {
    /// Creates a pool of one node.
    Pool(subnet: Name, address: Ipv4Addr, os: Os, engine: Engine)
    {first_address: IndexMap::from([(subnet.into(), address.into())]), os: os.into(), engine: engine.into()}
    count systemd groups interfaces container_networks routed sysctls instance_type root_volume public_address
    takes_over elastic_ip access bastion traffic_to title allow renamed_from data_disk tags hosts ssh_port
}

constructor! {
    /// Creates a node for the `hosts` of a pool.
    Host(address: Ipv4Addr) {address: address.into()}
    public ssh zone index mesh_address
}

constructor! {
    /// Creates a mesh with the default range and port.
    NodeMesh(kind: MeshKind) {kind: kind.into()}
    cidr port
}

impl Host {
    /// Adds an address at which the internet reaches the node.
    ///
    /// ```
    /// use rancher_topology::document::Host;
    ///
    /// let host = Host::new("10.0.0.2".parse()?).with_public("203.0.113.17".parse()?);
    /// assert_eq!(host.public.len(), 1);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    #[must_use]
    pub fn with_public(mut self, address: IpAddr) -> Self {
        self.public.push(address.into());
        self
    }
}

impl Pool {
    /// Creates a pool that lists its nodes.
    #[must_use]
    pub fn of_hosts(hosts: Named<Host>, os: Os, engine: Engine) -> Self {
        let counted = Self::new(Name::literal(Network::DERIVED), Ipv4Addr::UNSPECIFIED, os, engine);
        Self { hosts, first_address: IndexMap::new(), ..counted }
    }
}

constructor! {
    /// Creates a rule that allows connections from a peer.
    InboundRule(port: Traffic, from: Peer) {port: port.into(), from: one(from)}
    kind purpose optional allow
}

constructor! {
    /// Creates a rule that allows connections to a peer.
    OutboundRule(port: Traffic, to: Peer) {port: port.into(), to: one(to)}
    purpose allow
}

constructor! {
    /// Creates a load balancer in front of a pool, without listeners.
    LoadBalancer(targets: Name) {targets: one(targets)}
    kind placement address listeners subnets groups scheme health_check idle_timeout drain_timeout title allow
    renamed_from health_check_host trusted_proxies behind access_log metrics
}

constructor! {
    /// Creates a listener. Set its `forward`, `redirect` or `rules`.
    Listener(listen: ListenerPort) {listen: listen.into(), forward: super::entry::no_forward()}
    health_check proxy_protocol certificate extra_certificates tls_policy targets redirect rules
    preserve_client_address allow domain zone health_check_host certificate_secret host_redirects
}

constructor! {
    /// Creates a database on the usual port of its engine.
    Database(engine: DatabaseEngine) {engine: engine.into()}
    port observed_address create_as subnets groups instance_type storage max_connections character_set standby tls
    backup_days maintenance_window users password title allow renamed_from placement witness replication settings extensions
    packages backup labels locale max_storage
}

constructor! {
    /// Creates a user whose password is a secret.
    DatabaseUser(secret: Name) {password: DatabasePassword::new(secret).into()}
    database slots
}

constructor! {
    /// Creates a health check with the default times.
    Health(probe: Probe) {probe: probe}
    interval timeout unhealthy healthy start_period
}

constructor! {
    /// Creates a request without TLS, for a port in the container.
    HttpProbe(port: u16, path: Text) {port: port, path: path}
    host tls status
}

constructor! {
    /// Creates a configuration file with its contents.
    ConfigFile(path: &str, text: &str) {path: path.to_owned().into(), text: Some(text.to_owned().into())}
    source mode owner
}

constructor! {
    /// Creates a file in `/run/secrets` with the name of the secret.
    SecretFile(secret: Name) {source: secret.into()}
    target mode owner
}

impl Service {
    /// Creates a container on each node of a pool. For a host process, start with [`Self::default`].
    #[must_use]
    pub fn new(image: &str, placement: Name) -> Self {
        Self { image: image.to_owned().into(), placement: one(placement), ..Self::default() }
    }
}

impl Environment {
    /// Creates the value `{secret: NAME}`.
    #[must_use]
    pub fn secret(name: Name) -> Self {
        Self::Model(FromModel::Secret(name.into()))
    }
}

/// Any text is a value. As in a file, `${{ … }}` in it is a reference.
impl FromStr for Environment {
    type Err = std::convert::Infallible;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        Ok(Self::Literal(text.to_owned()))
    }
}

impl From<&str> for Environment {
    fn from(text: &str) -> Self {
        Self::Literal(text.to_owned())
    }
}

impl From<String> for Environment {
    fn from(text: String) -> Self {
        Self::Literal(text)
    }
}

impl From<FromModel> for Environment {
    fn from(value: FromModel) -> Self {
        Self::Model(value)
    }
}

impl From<Connection> for TrafficTo {
    fn from(to: Connection) -> Self {
        Self { to, through: None, scope: Scope::default() }
    }
}

impl FromStr for TrafficTo {
    type Err = <Connection as FromStr>::Err;

    fn from_str(word: &str) -> Result<Self, Self::Err> {
        word.parse::<Connection>().map(Self::from)
    }
}
