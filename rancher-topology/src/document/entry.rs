//! Load balancers and databases.

use std::net::Ipv4Addr;

use indexmap::IndexMap;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Allow, OneOrMany, Spanned};
use crate::diagnostic::Span;
use crate::scalar::{
    DatabaseEngine, Duration, HealthTarget, Key, ListenerPort, ListenerProtocol, Name, PortNumber, Text,
};

/// A load balancer.
#[cfg_attr(
    doc,
    doc = r#"
```
use rancher_topology::prelude::*;

let mut listener = Listener::new("80/tcp".parse()?);
listener.forward = "8080/tcp".parse()?;
let mut front = LoadBalancer::new("web".parse()?);
front.listeners.push(listener.into());
assert_eq!(front.targets[0], "web");
# Ok::<(), Box<dyn std::error::Error>>(())
```"#
)]
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct LoadBalancer {
    /// The kind of load balancer. A change of kind replaces it. Default: `classic`.
    #[serde(default)]
    pub kind: Option<Spanned<LoadBalancerKind>>,
    /// For the kind `haproxy`: the pools or nodes that run it.
    #[serde(default)]
    pub placement: OneOrMany<Spanned<Name>>,
    /// For the kind `haproxy`: a virtual address that moves between two or more nodes of one subnet. Without it, clients
    /// use the addresses of the nodes.
    #[serde(default)]
    pub address: Option<Spanned<Ipv4Addr>>,
    /// The pools or nodes that receive the connections: `web`. Required unless `kubernetes` or `domain` supplies them.
    #[schemars(default)]
    pub targets: OneOrMany<Spanned<Name>>,
    /// The ports to forward: `[{listen: 80/tcp, forward: 8080/tcp}]`. Required unless `kubernetes` or `domain` supplies them.
    #[schemars(default)]
    pub listeners: Vec<Spanned<Listener>>,
    /// The load balancer's subnets. Default: the first subnet of each zone.
    #[serde(default)]
    pub subnets: Option<OneOrMany<Spanned<Name>>>,
    /// The load balancer's security groups. By default, a group is generated for it.
    #[serde(default)]
    pub groups: Option<OneOrMany<Spanned<Name>>>,
    /// Makes the load balancer public or internal. Default: `internet-facing`, or `internal` for the kind `haproxy`
    /// without a `domain`.
    #[serde(default)]
    pub scheme: Option<Spanned<Scheme>>,
    /// The health check for the targets: `HTTP:8080/ping`. Default: a TCP check of the first listener's `forward` port.
    #[serde(default)]
    pub health_check: Option<Spanned<HealthTarget>>,
    /// For the kind `haproxy`: the `Host` header of its HTTP checks, `shop.example.com`. Default: the `host`
    /// in the probe of the checked service, or else that service's domain, or else the load balancer's
    /// address.
    #[serde(default)]
    pub health_check_host: Option<Spanned<crate::scalar::DnsName>>,
    /// For the kind `haproxy`: the addresses of proxies in front of it, `[10.0.0.9, 198.51.100.0/24]`. Only these may set
    /// `X-Forwarded-For` and similar headers.
    #[serde(default)]
    pub trusted_proxies: OneOrMany<Spanned<crate::scalar::AddressRange>>,
    /// For the kind `haproxy`: the CDN, provider's balancer or tunnel in front of it, as names of endpoints
    /// or services: `behind: cloudflare`. The load balancer's ports are then closed to all other sources.
    /// `clients`, the log and the application use the visitor's address instead of the proxy's.
    #[serde(default)]
    pub behind: OneOrMany<Spanned<Name>>,
    /// For the kind `haproxy`: the HTTP requests that it logs. Default: `failed`.
    #[serde(default)]
    pub access_log: Option<Spanned<super::AccessLog>>,
    /// For the kind `haproxy`: the port of its Prometheus exporter on each node, `metrics: 8405`. It is open only to the
    /// clients with `traffic-to: "haproxy:8405"`.
    #[serde(
        default,
        deserialize_with = "super::spanned::optional_port",
        skip_serializing_if = "Option::is_none"
    )]
    #[schemars(with = "Option<crate::scalar::PortNumber>")]
    pub metrics: Option<Spanned<u16>>,
    /// The time until an idle connection is closed, which also limits the wait for a response. Default: `60s`, or `350s`
    /// for the kind `network`.
    #[serde(default)]
    pub idle_timeout: Option<Spanned<Duration>>,
    /// The time that open connections have to finish when a target is taken out of the load balancer.
    /// Default: `60s` for the kinds `application` and `network`, and `30s` for `haproxy`.
    #[serde(default)]
    pub drain_timeout: Option<Spanned<Duration>>,
    /// A short description.
    #[serde(default)]
    pub title: Option<Spanned<Text>>,
    /// Accepted findings, as `LINT: REASON`.
    #[serde(default, deserialize_with = "super::allow::entries")]
    #[schemars(with = "super::allow::WrittenAllow")]
    pub allow: Allow,
    /// Former names, oldest first. Terraform keeps the load balancer, its public name and its former host names.
    #[serde(default)]
    pub renamed_from: OneOrMany<Spanned<Name>>,
}

impl LoadBalancer {
    /// The name of the load balancer for the `domain` of services.
    pub(crate) const SITES: &str = "sites";
}

/// The kind of a load balancer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum LoadBalancerKind {
    /// On AWS, a Classic Load Balancer.
    Classic,
    /// An AWS Application Load Balancer, for HTTP and HTTPS.
    Application,
    /// An AWS Network Load Balancer, for TCP, TLS and UDP.
    Network,
    /// `haproxy` on nodes of the topology, with `keepalived` for a virtual address. Not on AWS.
    Haproxy,
}

impl LoadBalancerKind {
    /// Returns true for the kinds of version 2 of AWS's Elastic Load Balancing, which have target groups.
    #[must_use]
    pub const fn is_v2(self) -> bool {
        matches!(self, Self::Application | Self::Network)
    }

    /// The name in a topology file.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Classic => "classic",
            Self::Application => "application",
            Self::Network => "network",
            Self::Haproxy => "haproxy",
        }
    }
}

/// The visibility of a load balancer: public or internal.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Scheme {
    /// Reachable from the internet, at public addresses.
    InternetFacing,
    /// Reachable only from inside the network.
    Internal,
}

/// A load balancer port, and the target port that it forwards to.
#[cfg_attr(
    doc,
    doc = r#"
```
use rancher_topology::prelude::*;

let mut listener = Listener::new("80/http".parse()?);
listener.redirect = Some("443/https".parse()?);
assert_eq!(listener.stated_forward(), None);
# Ok::<(), Box<dyn std::error::Error>>(())
```"#
)]
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Listener {
    /// The port and protocol on the load balancer: `443/ssl`.
    pub listen: Spanned<ListenerPort>,
    /// The port and protocol on the targets: `8080/tcp`. Required unless the listener has `redirect` or
    /// `rules`. If the listener has only `rules`, requests that match no rule receive status 404.
    #[serde(default = "no_forward", skip_serializing_if = "is_no_forward")]
    pub forward: Spanned<ListenerPort>,
    /// The health check for this listener's targets; not for the kind `classic`. Default: the load balancer's
    /// health check, or else a check of the `forward` port.
    #[serde(default)]
    pub health_check: Option<Spanned<HealthTarget>>,
    /// For the kind `haproxy`: the `Host` header of this listener's HTTP check. Default: the load balancer's
    /// setting.
    #[serde(default)]
    pub health_check_host: Option<Spanned<crate::scalar::DnsName>>,
    /// Sends a PROXY protocol header on each connection to the targets. The value is the name of the policy,
    /// or `v2` for the kind `network`.
    #[serde(default)]
    pub proxy_protocol: Option<Spanned<Name>>,
    /// The name of the Terraform variable that holds the certificate's ARN. A listener that terminates TLS
    /// needs either this key or a `domain`. The kind `haproxy` reads `/etc/haproxy/certs/NAME.pem` on its
    /// nodes.
    #[serde(default)]
    pub certificate: Option<Spanned<Name>>,
    /// For the kind `haproxy`: the name of a secret with the certificate chain and the private key. A
    /// wildcard in `domain` requires this key, `certificate`, or `dns` under `acme`.
    #[serde(default)]
    pub certificate_secret: Option<Spanned<Name>>,
    /// Terraform variables that hold additional certificates. The load balancer selects one by the host name
    /// that the client requests (SNI). Kinds `application` and `network`.
    #[serde(default)]
    pub extra_certificates: OneOrMany<Spanned<Name>>,
    /// The AWS security policy with the TLS versions and ciphers. Kinds `application` and `network`.
    /// Default: `ELBSecurityPolicy-TLS13-1-2-Res-2021-06`.
    #[serde(default)]
    pub tls_policy: Option<Spanned<Name>>,
    /// The pools or nodes that receive this listener's connections; not for the kind `classic`. Default: the
    /// load balancer's `targets`.
    #[serde(default)]
    pub targets: Option<OneOrMany<Spanned<Name>>>,
    /// Redirects requests to another listener instead of forwarding them: `443/https`. Kinds `application` and `haproxy`.
    #[serde(default)]
    pub redirect: Option<Spanned<ListenerPort>>,
    /// Redirects the requests for some host names to other names, before any rule: `{www.example.com: example.com}`.
    /// Kinds `application` and `haproxy`.
    #[serde(default)]
    pub host_redirects: IndexMap<Spanned<crate::scalar::DnsName>, Spanned<crate::scalar::DnsName>>,
    /// Sends some requests to other targets or ports. The first matching rule applies. Kinds `application` and `haproxy`.
    #[serde(default)]
    pub rules: Vec<Spanned<ListenerRule>>,
    /// Keeps the client's address as the source of the packets. Kind `network`. Default: `false`, but `true` for UDP.
    #[serde(default)]
    pub preserve_client_address: Option<Spanned<bool>>,
    /// Public host names: `shop.example.com`. If the listener terminates TLS and has no certificate, a
    /// certificate is issued for each name, by ACM on AWS and through ACME elsewhere. On AWS, Terraform also
    /// creates a DNS record for each name.
    #[serde(default, deserialize_with = "super::spanned::domains")]
    #[schemars(with = "OneOrMany<crate::scalar::DomainName>")]
    pub domain: OneOrMany<Spanned<crate::scalar::DnsName>>,
    /// The existing public zone of `domain` in Route 53: `example.com`. Default: the domain without its first
    /// label, or the whole domain if it has only two labels.
    #[serde(default)]
    pub zone: Option<Spanned<crate::scalar::DnsName>>,
    /// Accepted findings, as `LINT: REASON`.
    #[serde(default, deserialize_with = "super::allow::entries")]
    #[schemars(with = "super::allow::WrittenAllow")]
    pub allow: Allow,
}

/// No file can name the port 0.
fn is_no_forward(forward: &Spanned<ListenerPort>) -> bool {
    forward.port == 0
}

pub(super) fn no_forward() -> Spanned<ListenerPort> {
    Spanned::new(ListenerPort { port: 0, protocol: ListenerProtocol::Tcp }, Span::default())
}

impl Listener {
    /// Returns `forward` if the file sets it. Otherwise that field has the port 0.
    #[must_use]
    pub fn stated_forward(&self) -> Option<&Spanned<ListenerPort>> {
        Some(&self.forward).filter(|forward| forward.port != 0)
    }
}

/// A listener rule. It applies to requests that match one of its hosts and one of its paths.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct ListenerRule {
    /// Host names, with the wildcards `*` and `?`: `api.example.com`. Default: every host.
    #[serde(default)]
    pub host: OneOrMany<Spanned<Text>>,
    /// Whole paths, with the wildcards `*` and `?`: `/api/*`. Default: every path.
    #[serde(default)]
    pub path: OneOrMany<Spanned<Text>>,
    /// The port and protocol on the targets: `8080/http`.
    pub forward: Spanned<ListenerPort>,
    /// The pools or nodes that receive these requests. Default: the listener's targets.
    #[serde(default)]
    pub targets: Option<OneOrMany<Spanned<Name>>>,
    /// The health check for these targets. Default: a request for `/` at the `forward` port.
    #[serde(default)]
    pub health_check: Option<Spanned<HealthTarget>>,
    /// Restricts these requests to the listed entries of `endpoints`: `clients: office`. Other clients
    /// receive status 403. Default: everyone.
    #[serde(default, skip_serializing_if = "<[_]>::is_empty")]
    pub clients: OneOrMany<Spanned<String>>,
    /// The users that may send these requests, with their passwords: `basic-auth: {team: {secret: STAGING_PASSWORD}}`. Not on AWS.
    #[serde(default, skip_serializing_if = "IndexMap::is_empty")]
    pub basic_auth: IndexMap<Spanned<Key>, super::SitePassword>,
    /// Paths that no visitor may request, each with everything below it: `deny-paths: /metrics`. The proxy answers 403, also
    /// for other spellings such as `//Metrics` and `/%6detrics`. Not on AWS.
    #[serde(default, skip_serializing_if = "<[_]>::is_empty")]
    pub deny_paths: OneOrMany<Spanned<Text>>,
    /// Answers each request with the status 503 and a page: `maintenance: true`, or a file of your own, `pages/soon.html`.
    #[serde(default)]
    pub maintenance: Option<Spanned<super::Maintenance>>,
    /// The entries of `endpoints` that can still access the site during `maintenance`:
    /// `maintenance-clients: office`. Not on AWS.
    #[serde(default)]
    pub maintenance_clients: OneOrMany<Spanned<String>>,
    /// If `true`, the proxy removes the prefix in `path` before it forwards a request: `/api/users` becomes
    /// `/users`. Not on AWS.
    #[serde(default)]
    pub strip_path: Option<Spanned<bool>>,
    /// If `true`, the proxy speaks HTTP/2 to the targets, as gRPC needs. Not on AWS.
    #[serde(default)]
    pub http2: Option<Spanned<bool>>,
    /// The HTML file that the proxy sends when it receives no response. The path is relative to the topology
    /// file: `pages/down.html`. Not on AWS.
    #[serde(default)]
    pub error_page: Option<Spanned<String>>,
    /// Headers for every response: `response-headers: {Strict-Transport-Security: max-age=31536000}`. An empty value
    /// removes the header. Not on AWS.
    #[serde(default)]
    pub response_headers: IndexMap<Spanned<Key>, String>,
    /// If `true`, the proxy compresses text with gzip. Not on AWS.
    #[serde(default)]
    pub compress: Option<Spanned<bool>>,
    /// If `true`, the proxy forwards the body of a request as it arrives. By default, it waits for the first 32 KiB, and
    /// answers 408 if they take longer than `idle-timeout`. AWS never waits.
    #[serde(default)]
    pub stream_requests: Option<Spanned<bool>>,
    /// If `true`, a cookie pins each client to one replica.
    #[serde(default)]
    pub sticky: Option<Spanned<bool>>,
    /// The requests that the proxy logs. Default: the load balancer's setting, or else `failed`. Not on AWS.
    #[serde(default)]
    pub access_log: Option<Spanned<super::AccessLog>>,
}

/// A database or cache; on AWS an RDS instance or an ElastiCache replication group. With `placement`, it runs on the nodes.
#[cfg_attr(
    doc,
    doc = r#"
```
use rancher_topology::prelude::*;

let mut database = Database::new("postgres-17".parse()?);
database.standby = Some(true.into());
assert_eq!(database.stated_port(), None);
# Ok::<(), Box<dyn std::error::Error>>(())
```"#
)]
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Database {
    /// The engine and its version: `postgres-17`, `mysql-8.4`, `mariadb-11.4`, `redis-7.1` or `valkey-8.2`.
    pub engine: Spanned<DatabaseEngine>,
    /// The TCP port that the database listens on. Default: the engine's port, which is 5432, 3306 or 6379.
    #[serde(default = "super::database::no_port", deserialize_with = "super::spanned::port")]
    #[serde(skip_serializing_if = "super::write::is_default")]
    #[schemars(with = "PortNumber")]
    pub port: Spanned<u16>,
    /// The address of an existing database, as observed. It is not used to create the database, because RDS has no
    /// fixed addresses.
    #[serde(default)]
    pub observed_address: Option<Spanned<Ipv4Addr>>,
    /// The engine and version to create, if the version in `engine` is no longer available: `mysql-8.0`.
    #[serde(default)]
    pub create_as: Option<Spanned<DatabaseEngine>>,
    /// The subnets that the database may run in. RDS requires two zones. Default: all subnets.
    #[serde(default)]
    pub subnets: Option<OneOrMany<Spanned<Name>>>,
    /// The database's security groups. By default, a group is generated for it.
    #[serde(default)]
    pub groups: Option<OneOrMany<Spanned<Name>>>,
    /// The instance class. Default: `db.t3.medium`, or `cache.t4g.small` for a cache.
    #[serde(default)]
    pub instance_type: Option<Spanned<Name>>,
    /// The storage size in GiB; not for caches. Default: 20.
    #[serde(default)]
    pub storage: Option<Spanned<u32>>,
    /// The size in GiB up to which RDS enlarges the storage when it is nearly full. It must exceed `storage` by a tenth.
    /// By default, the storage does not grow.
    #[serde(default)]
    pub max_storage: Option<Spanned<u32>>,
    /// The connection limit; not for caches. Default: 50 per node, but at least 151 and at most 100,000. For
    /// instance classes of the families t, m and r with more than 4 GiB of memory, the default is at least
    /// one connection per 24 MiB, up to 12,000. For PostgreSQL, RDS derives the default from the memory.
    #[serde(default)]
    pub max_connections: Option<Spanned<u32>>,
    /// The character set for new databases of MySQL and MariaDB.
    /// Default: `utf8mb4`, or `utf8` for the database of Rancher 1.x.
    #[serde(default)]
    pub character_set: Option<Spanned<Name>>,
    /// Adds a standby in a second zone (Multi-AZ). Default: `false`.
    #[serde(default)]
    pub standby: Option<Spanned<bool>>,
    /// Rejects clients that do not use TLS, and makes `host-of` return the host name in the server's
    /// certificate. AWS only. Default: `true` for caches and for PostgreSQL 15 and later. MariaDB 11.8 and
    /// MySQL 9.7 also require TLS, but `host-of` returns the certificate's name only if you set this key
    /// explicitly.
    #[serde(default)]
    pub tls: Option<Spanned<bool>>,
    /// The number of days that AWS keeps backups, from 0 to 35. Default: 7.
    #[serde(default)]
    pub backup_days: Option<Spanned<u32>>,
    /// The weekly time for patches and deferred changes, in UTC: `sun:03:00-sun:04:00`. Daily backups start
    /// 30 to 90 minutes before this window. By default, AWS chooses both times.
    #[serde(default)]
    pub maintenance_window: Option<Spanned<crate::scalar::WeeklyWindow>>,
    /// Users for applications, by name, each with a database. The users are created for databases on AWS and
    /// for databases with `placement`. Caches do not support this key.
    #[serde(default)]
    pub users: super::Named<super::DatabaseUser>,
    /// The pools or nodes that run a PostgreSQL database, each node with a copy of the data:
    /// `placement: all`. With three nodes, the database fails over automatically.
    #[serde(default)]
    pub placement: OneOrMany<Spanned<Name>>,
    /// With `placement`, additional nodes that vote in leader elections but store no data:
    /// `witness: small-1`.
    #[serde(default)]
    pub witness: OneOrMany<Spanned<Name>>,
    /// With `placement`, the replication mode, which determines the copies that a commit waits for. Default:
    /// `strict`, or `synchronous` on a single node.
    #[serde(default)]
    pub replication: Option<Spanned<super::DatabaseReplication>>,
    /// Settings of the server. With `placement`: `settings: {max_connections: 200, shared_buffers: 2GB}`. On AWS, they are
    /// parameters of RDS, which have no units, and a change applies at the next reboot: `settings: {work_mem: 8192}`.
    #[serde(default)]
    #[schemars(schema_with = "super::schema::labels")]
    pub settings: indexmap::IndexMap<Spanned<crate::scalar::Key>, String>,
    /// With `placement`, the sort order of each new database: `locale: en_US.UTF-8`, as in the image `postgres`.
    /// Default: `C.UTF-8`, which sorts by code point.
    #[serde(default)]
    pub locale: Option<Spanned<Text>>,
    /// With `placement`, the extensions to create in each user's database: `extensions: [pg_trgm, vector]`.
    #[serde(default)]
    pub extensions: OneOrMany<Spanned<Name>>,
    /// With `placement`, the packages of extensions that do not come with PostgreSQL: `packages: postgresql-17-pgvector`.
    #[serde(default)]
    pub packages: OneOrMany<Spanned<String>>,
    /// With `placement`, the times at which the leader is dumped to `backups`: `"15 3 * * *"`, or `none`.
    /// Default: with `backups`, each night.
    #[serde(default)]
    #[schemars(schema_with = "super::schema::backup")]
    pub backup: Option<super::OrNone<super::Backup>>,
    /// The password of a cache: `{secret: CACHE_PASSWORD}`. Terraform reads it from Parameter Store, and keeps it out of
    /// its state. By default, a cache has none.
    #[serde(default)]
    pub password: Option<Spanned<super::DatabasePassword>>,
    /// Labels for your own lints and tools: `labels: {owner: shop-team}`. They change nothing on the nodes or on AWS.
    #[serde(default)]
    #[schemars(schema_with = "super::schema::labels")]
    pub labels: IndexMap<Spanned<Key>, String>,
    /// A short description.
    #[serde(default)]
    pub title: Option<Spanned<Text>>,
    /// Accepted findings, as `LINT: REASON`.
    #[serde(default, deserialize_with = "super::allow::entries")]
    #[schemars(with = "super::allow::WrittenAllow")]
    pub allow: Allow,
    /// Former names, oldest first. Terraform keeps the database and its former host names.
    #[serde(default)]
    pub renamed_from: OneOrMany<Spanned<Name>>,
}
