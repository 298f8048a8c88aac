//! The programs of services, and the everyday keys of services and databases.

use super::{Dependency, Entry, Handle, Place, Port, Role, ServiceOrRole, Target};
use crate::document::{
    Backup, Build, Database, DatabaseUser, Environment, Health, HttpProbe, OneOrMany, Probe, Service, Spanned,
};
use crate::scalar::{DnsName, Protocol, Publish, Text};

/// The program of a service. A text converts into [`Program::image`].
///
/// ```
/// use rancher_topology::builder::Program;
/// use rancher_topology::prelude::*;
///
/// let mut site = Builder::new("shop", Edition::E2027);
/// site.service("cache", Program::image("redis:8.2.1"));
/// site.service("web", Program::build("."));
/// site.service("etcd", Program::unit("etcd"));
/// site.service("agent", Program::run(["/usr/local/bin/agent", "--port", "9000"]));
/// assert!(!site.finish()?.services["agent"].is_container());
/// # Ok::<(), LoadError>(())
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Program(Box<Service>);

impl Program {
    /// Runs containers from an image.
    #[must_use]
    pub fn image(image: &str) -> Self {
        Self(Box::new(Service { image: image.to_owned().into(), ..Service::default() }))
    }

    /// Runs containers from an image that `deploy` builds from a folder or a Git repository.
    #[must_use]
    pub fn build(context: &str) -> Self {
        let build = Build { context: Some(context.to_owned().into()), ..Build::default() };
        Self(Box::new(Service { build: Some(build.into()), ..Service::default() }))
    }

    /// Runs the systemd unit of a package as a host process.
    #[must_use]
    pub fn unit(unit: &str) -> Self {
        Self(Box::new(Service { unit: Some(unit.to_owned().into()), ..Service::default() }))
    }

    /// Runs a program with its arguments as a host process.
    #[must_use]
    pub fn run(words: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        Self(Box::new(Service { run: Some(owned(words).into()), ..Service::default() }))
    }

    pub(super) fn into_service(self) -> Service {
        *self.0
    }
}

impl From<&str> for Program {
    fn from(image: &str) -> Self {
        Self::image(image)
    }
}

impl From<&String> for Program {
    fn from(image: &String) -> Self {
        Self::image(image)
    }
}

impl From<String> for Program {
    fn from(image: String) -> Self {
        Self::image(&image)
    }
}

fn owned(words: impl IntoIterator<Item = impl AsRef<str>>) -> OneOrMany<String> {
    words.into_iter().map(|word| word.as_ref().to_owned()).collect()
}

/// # Services
///
/// ```
/// use rancher_topology::prelude::*;
///
/// let mut site = Builder::new("shop", Edition::E2027);
/// site.backups("s3://shop-backups");
/// let pool = site.pool("app", Os::Debian13, "docker-29").hosts([("shop-1", "10.0.0.2".parse()?)]);
/// let data_node = pool.host("shop-2", rancher_topology::document::Host::new("10.0.0.3".parse()?));
/// let app = pool.handle();
///
/// let db = site.service("db", "postgres:17.6").on(data_node).product("postgresql").backup("30 2 * * *");
/// let db = db.volume("db:/var/lib/postgresql/data").secret("POSTGRES_PASSWORD", "DB_PASSWORD").handle();
///
/// let migrate = site.service("migrate", "example/shop:1.0.0").on(app).scale(1).job();
/// let migrate = migrate.command(["shop", "migrate"]).traffic_to(db).handle();
/// site.service("report", "example/report:1.0.0").on(data_node).schedule("0 6 * * mon");
/// site.service("cache", "redis:8.2.1").on(app).publish(6379, 6379).probe(Probe::Tcp(6379));
///
/// let web = site.service("web", "example/shop:1.0.0").on(app).label("owner", "shop-team");
/// web.domain("shop.example.com").listen(3000).health(3000, "/up");
/// web.traffic_to(db).requires(db).after(migrate).variable("PGHOST", "db");
///
/// assert!(Validator::new().document(&site.finish()?).topology.is_some());
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
impl Entry<Service> {
    /// Adds a pool or a host that runs it. The key is `placement`, which a topology with one pool can omit.
    pub fn on(&mut self, place: Handle<impl Place>) -> &mut Self {
        self.value.placement.push(place.into());
        self
    }

    /// Sets the total number of containers. By default, each node has one.
    pub fn scale(&mut self, containers: usize) -> &mut Self {
        self.value.scale = Some(containers.into());
        self
    }

    /// Gives it a role. [`Role`] has an example.
    pub fn role(&mut self, role: Handle<Role>) -> &mut Self {
        self.value.role = Some(role.into());
        self
    }

    /// Names the product that it runs, such as `postgresql`. That sets its ports and other defaults.
    pub fn product(&mut self, product: &str) -> &mut Self {
        self.value.product = self.mistakes.parse("product", product);
        self
    }

    /// Sets the command of its containers. No shell splits or expands the words.
    pub fn command(&mut self, words: impl IntoIterator<Item = impl AsRef<str>>) -> &mut Self {
        self.value.command = owned(words);
        self
    }

    /// Sets an environment variable to a text, or to a [`FromModel`](crate::document::FromModel). The key is `environment`.
    ///
    /// As in a file, `${{ … }}` in a text is a reference.
    pub fn variable(&mut self, name: &str, value: impl Into<Environment>) -> &mut Self {
        if let Some(name) = self.mistakes.parse("environment", name) {
            self.value.environment.insert(name, Spanned::from(value.into()));
        }
        self
    }

    /// Sets an environment variable to the value of a secret, which `deploy` gets by its name.
    pub fn secret(&mut self, variable: &str, secret: &str) -> &mut Self {
        let secret = self.mistakes.name("environment", secret);
        self.variable(variable, Environment::secret(secret))
    }

    /// Sets a label.
    pub fn label(&mut self, key: &str, value: &str) -> &mut Self {
        self.value.labels.extend(self.mistakes.parse("labels", key).map(|key| (key, value.to_owned())));
        self
    }

    /// Mounts a folder of the node or a named volume, in Docker's syntax: `uploads:/uploads`.
    pub fn volume(&mut self, volume: &str) -> &mut Self {
        self.value.volumes.push(volume.to_owned().into());
        self
    }

    /// Dumps a known database to the [`backups`](super::Builder::backups), at times in cron's five fields.
    pub fn backup(&mut self, schedule: &str) -> &mut Self {
        self.value.backup =
            self.mistakes.parse("backup", schedule).map(|schedule| Backup::new(schedule).into());
        self
    }

    /// Adds a port that the process listens on.
    pub fn listen(&mut self, port: impl Into<Port>) -> &mut Self {
        let ports = self.mistakes.check("listen", port.into().0);
        self.value.listen.get_or_insert_default().extend(ports.map(Spanned::from));
        self
    }

    /// Publishes a port of the container on a port of the node. It is UDP if either of them is.
    pub fn publish(&mut self, host: impl Into<Port>, container: impl Into<Port>) -> &mut Self {
        let host = self.mistakes.check("publish", host.into().0);
        let container = self.mistakes.check("publish", container.into().0);
        if let (Some(host), Some(container)) = (host, container) {
            let protocol = if host.protocol == Protocol::Udp { host.protocol } else { container.protocol };
            let publish = Publish { address: None, host: host.range, container: container.range, protocol };
            self.value.publish.push(publish.into());
        }
        self
    }

    /// Adds a public host name, with an optional wildcard or path: `shop.example.com/api`. It leads to the first `listen`.
    pub fn domain(&mut self, domain: &str) -> &mut Self {
        let domain = self.mistakes.check("domain", DnsName::parse_domain(domain));
        self.value.domain.extend(domain.map(Spanned::from));
        self
    }

    /// Checks its health with an HTTP request.
    pub fn health(&mut self, port: u16, path: &str) -> &mut Self {
        self.mistakes.check("health", Port::from(port).0);
        let path: Text = self.mistakes.parse("health", path).unwrap_or_default();
        self.probe(Probe::Http(HttpProbe::new(port, path)))
    }

    /// Checks its health with any kind of probe.
    pub fn probe(&mut self, probe: Probe) -> &mut Self {
        self.value.health = Some(Health::new(probe).into());
        self
    }

    /// Adds a connection that it opens. The firewalls allow only these.
    pub fn traffic_to(&mut self, server: impl Into<Target>) -> &mut Self {
        self.value.traffic_to.push(server.into().into_traffic(&mut self.mistakes));
        self
    }

    /// Adds something that it needs in order to work.
    pub fn requires(&mut self, dependency: Handle<impl Dependency>) -> &mut Self {
        self.value.requires.push(dependency.into());
        self
    }

    /// Adds a service that starts before it. A job has to succeed first.
    pub fn after(&mut self, earlier: Handle<impl ServiceOrRole>) -> &mut Self {
        self.value.after.push(earlier.into());
        self
    }

    /// Makes it a job, which a deployment runs once for each version.
    pub fn job(&mut self) -> &mut Self {
        self.value.job = Some(true.into());
        self
    }

    /// Makes it a job that runs at times in cron's five fields.
    pub fn schedule(&mut self, schedule: &str) -> &mut Self {
        self.value.schedule = self.mistakes.parse("schedule", schedule);
        self
    }
}

/// # Databases
///
/// ```
/// use rancher_topology::prelude::*;
///
/// let mut site = Builder::new("shop", Edition::E2027);
/// let data = site.pool("data", Os::Debian13, "none").handle();
/// let db = site.database("db", "postgres-17").on(data).port(5433).label("owner", "shop-team");
/// db.user("shop", "DB_PASSWORD").backup("15 3 * * *");
/// assert_eq!(site.finish()?.databases["db"].labels["owner"], "shop-team");
/// # Ok::<(), LoadError>(())
/// ```
impl Entry<Database> {
    /// Adds a pool or a host that keeps a copy of a PostgreSQL. The key is `placement`. Without it, the provider runs the database.
    pub fn on(&mut self, place: Handle<impl Place>) -> &mut Self {
        self.value.placement.push(place.into());
        self
    }

    /// Sets the port. By default, it is the engine's.
    pub fn port(&mut self, port: u16) -> &mut Self {
        self.mistakes.check("port", Port::from(port).0);
        self.value.port = port.into();
        self
    }

    /// Adds a user with a database of the same name. `secret` is the name of the secret with its password.
    pub fn user(&mut self, name: &str, secret: &str) -> &mut Self {
        let name = self.mistakes.name("users", name);
        let user = DatabaseUser::new(self.mistakes.name("users", secret));
        if self.value.users.insert(name.clone().into(), user.into()).is_some() {
            self.mistakes.name_is_taken("users", &name);
        }
        self
    }

    /// Sets a label.
    pub fn label(&mut self, key: &str, value: &str) -> &mut Self {
        self.value.labels.extend(self.mistakes.parse("labels", key).map(|key| (key, value.to_owned())));
        self
    }

    /// Dumps a database on the nodes to the [`backups`](super::Builder::backups), at times in cron's five fields.
    pub fn backup(&mut self, schedule: &str) -> &mut Self {
        self.value.backup =
            self.mistakes.parse("backup", schedule).map(|schedule| Backup::new(schedule).into());
        self
    }
}
