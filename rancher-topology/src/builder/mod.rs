//! Builds a [`Document`] in Rust, so that the compiler checks the references between its entries.
//!
//! A [`Builder`] adds entries such as pools and services. Each is an [`Entry`], with a method for each everyday key. Its
//! [`Handle`] is the way to refer to it. For any other key, [`Entry::document_mut`] and [`Builder::document_mut`] hand out
//! the value of the [`document`](crate::document) module.
//!
//! ```
//! use rancher_topology::prelude::*;
//!
//! let mut site = Builder::new("shop", Edition::E2027);
//! let servers = [("s1", "10.0.0.2".parse()?), ("s2", "10.0.0.3".parse()?), ("s3", "10.0.0.4".parse()?)];
//! let all = site.pool("all", Os::Debian13, "docker-29").hosts(servers).handle();
//! site.endpoint("admins").addresses("10.0.9.0/24".parse()?).traffic_to(all.port(22));
//!
//! let db = site.database("db", "postgres-17").on(all).user("shop", "DB_PASSWORD").handle();
//! let web = site.service("web", "example/shop:1.0.0").on(all).listen(3000).health(3000, "/up");
//! web.traffic_to(db).requires(db).variable("PGHOST", "db").secret("PGPASSWORD", "DB_PASSWORD");
//! web.document_mut().mem_limit = Some("512m".parse()?);
//!
//! let topology = site.finish()?.to_topology()?;
//! assert_eq!(topology.nodes.len(), 3);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! # Who finds which mistake
//!
//! | mistake | found by |
//! | --- | --- |
//! | a reference to an entry that does not exist or is of the wrong kind, a service without a program | the compiler |
//! | a text that is no name, engine, domain or schedule; a name that is used twice; the port 0 | [`Builder::finish`], all at once |
//! | everything else, such as a port that two services need | [`Document::to_topology`] or a [`Validator`](crate::Validator) |
//!
//! This compiles:
//!
//! ```
//! # use rancher_topology::prelude::*;
//! let mut site = Builder::new("shop", Edition::E2027);
//! let app = site.pool("app", Os::Debian13, "docker-29").handle();
//! let cache = site.service("cache", "redis:8.2.1").on(app).listen(6379).handle();
//! site.service("web", "example/shop:1.0.0").on(app).traffic_to(cache).requires(cache);
//! ```
//!
//! A misspelt name does not, and a text is no reference:
//!
//! ```compile_fail,E0425
//! # use rancher_topology::prelude::*;
//! # let mut site = Builder::new("shop", Edition::E2027);
//! # let cache = site.service("cache", "redis:8.2.1").handle();
//! site.service("web", "example/shop:1.0.0").traffic_to(cahce);
//! ```
//!
//! ```compile_fail,E0277
//! # use rancher_topology::prelude::*;
//! # let mut site = Builder::new("shop", Edition::E2027);
//! site.service("web", "example/shop:1.0.0").traffic_to("cahce");
//! ```
//!
//! A pool cannot take the place of a service, nor the other way round:
//!
//! ```compile_fail,E0277
//! # use rancher_topology::prelude::*;
//! # let mut site = Builder::new("shop", Edition::E2027);
//! # let app = site.pool("app", Os::Debian13, "docker-29").handle();
//! site.service("web", "example/shop:1.0.0").traffic_to(app);
//! ```
//!
//! ```compile_fail,E0277
//! # use rancher_topology::prelude::*;
//! # let mut site = Builder::new("shop", Edition::E2027);
//! # let app = site.pool("app", Os::Debian13, "docker-29").handle();
//! site.service("web", "example/shop:1.0.0").requires(app);
//! ```
//!
//! ```compile_fail,E0277
//! # use rancher_topology::prelude::*;
//! # let mut site = Builder::new("shop", Edition::E2027);
//! # let cache = site.service("cache", "redis:8.2.1").handle();
//! site.service("web", "example/shop:1.0.0").on(cache);
//! ```
//!
//! A service needs a program, and a port is a number:
//!
//! ```compile_fail,E0061
//! # use rancher_topology::prelude::*;
//! # let mut site = Builder::new("shop", Edition::E2027);
//! site.service("web");
//! ```
//!
//! ```compile_fail,E0277
//! # use rancher_topology::prelude::*;
//! # let mut site = Builder::new("shop", Edition::E2027);
//! site.service("web", "example/shop:1.0.0").publish("eighty", 80);
//! ```

mod entry;
mod finish;
mod handle;
mod machines;
mod mistakes;
mod services;
mod traffic;

use std::ops::{Index, IndexMut};

use indexmap::IndexMap;
use ipnet::Ipv4Net;

pub use self::entry::Entry;
pub use self::handle::{Dependency, Handle, Place, Role, ServiceOrRole};
use self::mistakes::Mistakes;
pub use self::services::Program;
pub use self::traffic::{Port, Target};
use crate::LoadError;
use crate::document::{
    Alerts, Backups, ContainerFirewall, Database, Document, Edition, External, KeyPath, LoadBalancer,
    MeshKind, Named, Network, NodeMesh, OneOrMany, Pool, Provider, SecurityGroup, Service, Subnet,
};
use crate::scalar::{DatabaseEngine, Engine, Name, Os, Peer};

type Section<T> = IndexMap<Name, Entry<T>>;

/// Collects the entries of a [`Document`]. The [module](self) has an overview.
///
/// No method fails. [`Self::finish`] reports all wrong texts and numbers at once.
///
/// To go back to an entry, index the builder with its handle. A handle is only a name, so that panics if it is from
/// another builder, and this one lacks the name.
///
/// ```
/// use rancher_topology::prelude::*;
///
/// let mut site = Builder::new("shop", Edition::E2027);
/// let api = site.service("api", "example/api:1.0.0").listen(8080).handle();
/// let web = site.service("web", "example/web:1.0.0").listen(3000).traffic_to(api).handle();
/// site[api].traffic_to(web);
/// assert_eq!(site.finish()?.services["api"].traffic_to[0].to.to, "web");
/// # Ok::<(), LoadError>(())
/// ```
#[derive(Debug, Clone)]
pub struct Builder {
    /// Everything but the entries below.
    document: Document,
    subnets: Section<Subnet>,
    pools: Section<Pool>,
    endpoints: Section<External>,
    security_groups: Section<SecurityGroup>,
    databases: Section<Database>,
    load_balancers: Section<LoadBalancer>,
    services: Section<Service>,
    mistakes: Mistakes,
}

/// # The whole topology
///
/// ```
/// use rancher_topology::prelude::*;
///
/// let mut site = Builder::new("shop", Edition::E2027);
/// site.mesh().backups("s3://shop-backups").alerts("HOOK").allow("single-instance", "It is a trial");
/// site.document_mut().title = Some("The shop".parse()?);
///
/// let file = site.finish()?;
/// assert!(file.mesh.is_some() && file.backups.is_some() && file.alerts.is_some());
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
impl Builder {
    /// Starts a topology. The [`Edition`] names the format of its file.
    #[must_use]
    pub fn new(name: &str, edition: Edition) -> Self {
        let mut mistakes = Mistakes::at(KeyPath::default());
        let mut document = Document::new(mistakes.name("name", name), Network::derived());
        document.edition = Some(edition.into());
        Self {
            document,
            subnets: Section::new(),
            pools: Section::new(),
            endpoints: Section::new(),
            security_groups: Section::new(),
            databases: Section::new(),
            load_balancers: Section::new(),
            services: Section::new(),
            mistakes,
        }
    }

    /// Encrypts all traffic between the nodes with WireGuard.
    pub fn mesh(&mut self) -> &mut Self {
        self.document.mesh = Some(NodeMesh::new(MeshKind::Wireguard).into());
        self
    }

    /// Holds each container to its `traffic_to`, or only records its other connections.
    pub fn container_firewall(&mut self, mode: ContainerFirewall) -> &mut Self {
        self.document.container_firewall = Some(mode.into());
        self
    }

    /// Sets the bucket, SFTP server or folder for backups: `s3://shop-backups`.
    pub fn backups(&mut self, to: &str) -> &mut Self {
        self.document.backups = self.mistakes.parse("backups", to).map(|to| Backups::new(to).into());
        self
    }

    /// Sends alerts to a webhook. `secret` is the name of the secret with its URL.
    pub fn alerts(&mut self, secret: &str) -> &mut Self {
        self.document.alerts = Some(Alerts::new(self.mistakes.name("alerts", secret)).into());
        self
    }

    /// Accepts the findings of a lint in the whole topology. [`Entry::allow`] does so for one entry.
    pub fn allow(&mut self, lint: &str, reason: &str) -> &mut Self {
        self.document.allow.extend(self.mistakes.allowance(lint, reason));
        self
    }

    /// Returns the document, for the top-level keys that have no method here.
    ///
    /// The entries of this builder are not in it yet. [`Self::finish`] appends them to their sections.
    pub const fn document_mut(&mut self) -> &mut Document {
        &mut self.document
    }

    /// Returns the document. [`Document::to_topology`] or a [`Validator`](crate::Validator) checks it.
    ///
    /// # Errors
    /// Returns each text that could not be parsed, each name that is used twice in a section, and each invalid port.
    ///
    /// ```
    /// use rancher_topology::prelude::*;
    ///
    /// let mut site = Builder::new("shop", Edition::E2027);
    /// site.service("web", "nginx:1.29.1").listen(0).domain("https://shop.example.com");
    /// let error = site.finish().unwrap_err();
    /// let paths: Vec<String> = error.paths().iter().map(ToString::to_string).collect();
    /// assert_eq!(paths, ["services.web.listen", "services.web.domain"]);
    /// ```
    pub fn finish(self) -> Result<Document, LoadError> {
        finish::document(self)
    }
}

/// # Entries
///
/// Each method adds an entry, and returns it. [`Entry`] has an example for each kind.
impl Builder {
    /// Sets the network, for pools that count their nodes. Without it, the network consists of the nodes' addresses.
    pub fn network(&mut self, name: &str, cidr: Ipv4Net, provider: Provider) -> &mut Self {
        let network = &mut self.document.network;
        network.name = self.mistakes.name("network", name).into();
        network.cidr = cidr.into();
        network.provider = Some(provider.into());
        self
    }

    /// Adds a subnet of the [network](Self::network).
    pub fn subnet(&mut self, name: &str, cidr: Ipv4Net) -> &mut Entry<Subnet> {
        insert(&mut self.subnets, ["network", "subnets"].into(), name, |_| Subnet::new(cidr))
    }

    /// Adds a pool of identical nodes. The engine is `docker-29`, an exact version such as `docker-29.4.0`, or `none`.
    pub fn pool(&mut self, name: &str, os: Os, engine: &str) -> &mut Entry<Pool> {
        insert(&mut self.pools, ["nodes"].into(), name, |mistakes| {
            Pool::of_hosts(Named::new(), os, mistakes.parse("engine", engine).unwrap_or_else(Engine::none))
        })
    }

    /// Adds a client or a server that is not part of the cluster.
    pub fn endpoint(&mut self, name: &str) -> &mut Entry<External> {
        insert(&mut self.endpoints, ["endpoints"].into(), name, |_| External::default())
    }

    /// Adds a security group. A pool without any gets the rules that its connections need.
    pub fn security_group(&mut self, name: &str) -> &mut Entry<SecurityGroup> {
        insert(&mut self.security_groups, ["security-groups"].into(), name, |mistakes| {
            // A rule from such a group would be read as one from everybody, or from its own group.
            if matches!(name.parse(), Ok(Peer::Internet | Peer::Itself)) {
                mistakes.add(
                    "",
                    "reserved-name",
                    &format!("`{name}` is a reserved name"),
                    Some("choose another name"),
                );
            }
            SecurityGroup::default()
        })
    }

    /// Adds a database or a cache. The engine is `postgres-17`, `mysql-8.4`, `mariadb-11.4`, `valkey-8.2` or the like.
    pub fn database(&mut self, name: &str, engine: &str) -> &mut Entry<Database> {
        insert(&mut self.databases, ["databases"].into(), name, |mistakes| {
            Database::new(mistakes.parse("engine", engine).unwrap_or_else(DatabaseEngine::placeholder))
        })
    }

    /// Adds a load balancer. A service with a `domain` needs none.
    pub fn load_balancer(&mut self, name: &str) -> &mut Entry<LoadBalancer> {
        insert(&mut self.load_balancers, ["load-balancers"].into(), name, |_| LoadBalancer {
            targets: OneOrMany::default(),
            ..LoadBalancer::new(mistakes::placeholder())
        })
    }

    /// Adds a service. A text is its image, and [`Program`] has the other kinds.
    pub fn service(&mut self, name: &str, program: impl Into<Program>) -> &mut Entry<Service> {
        let service = program.into().into_service();
        insert(&mut self.services, ["services"].into(), name, |_| service)
    }

    /// Names a role, which several services can share. [`Role`] has an example.
    pub fn role(&mut self, name: &str) -> Handle<Role> {
        Handle::new(&self.mistakes.name("services", name))
    }
}

/// Adds an entry. With a wrong or taken name, it gets another one, so that its other mistakes are found too.
fn insert<'s, T>(
    section: &'s mut Section<T>,
    section_path: KeyPath,
    written_name: &str,
    make: impl FnOnce(&mut Mistakes) -> T,
) -> &'s mut Entry<T> {
    let mut mistakes = Mistakes::at(section_path.key(written_name));
    let mut name = mistakes.parse::<Name>("", written_name);
    if name.take_if(|name| section.contains_key(name)).is_some() {
        mistakes.name_is_taken("", written_name);
    }
    let name = name.unwrap_or_else(|| mistakes::placeholder().numbered('-', section.len()));
    let value = make(&mut mistakes);
    section.entry(name.clone()).or_insert(Entry { name, value, mistakes })
}

macro_rules! index_by_handle {
    ($($kind:ident => $section:ident),*) => {
        $(
            impl Index<Handle<$kind>> for Builder {
                type Output = Entry<$kind>;

                fn index(&self, handle: Handle<$kind>) -> &Entry<$kind> {
                    &self.$section[&handle.name()]
                }
            }

            impl IndexMut<Handle<$kind>> for Builder {
                fn index_mut(&mut self, handle: Handle<$kind>) -> &mut Entry<$kind> {
                    &mut self.$section[&handle.name()]
                }
            }
        )*
    };
}

index_by_handle!(
    Subnet => subnets, Pool => pools, External => endpoints, SecurityGroup => security_groups, Database => databases,
    LoadBalancer => load_balancers, Service => services
);
