//! Converts Kamal's `deploy.yml`. It runs neither ERB nor the commands in `.kamal/secrets`, and asks no server.
//!
//! Each part *takes* the keys that it converts, and `leave_out_rest` lists the others. So an unknown key cannot vanish.
//!
//! Source: Kamal 2.12, `kamal docs` and the classes in `lib/kamal/configuration`.

mod aliases;
mod builder;
mod containers;
mod deployment;
mod mounts;
mod proxy;
mod proxy_addresses;
mod read;
mod remarks;
mod servers;
mod services;
mod traffic;

use std::collections::{BTreeSet, HashMap};

use rancher_topology::document::Layout;

use self::deployment::Deployment;
use self::servers::Servers;
use super::compose::{Files, Kind, Map, Read, Value};
use super::frame::valid_name;
use super::secrets::Secrets;
use super::{Converted, Options, differences, draft};
use crate::error::Error;
use crate::exit::Exit;

struct Converter<'c> {
    files: &'c mut Files,
    /// The deployment that is being converted, and its services.
    deployment: Deployment,
    services: Vec<Service>,
    /// The services of the deployments before it.
    finished: Vec<Service>,
    servers: Servers,
    secrets: Secrets,
    /// The name of the deployment that each of Kamal's secrets belongs to.
    secret_owners: HashMap<String, String>,
    bridges: Map,
    registries: Map,
    balancers: Map,
    bound: Option<proxy_addresses::BoundServers>,
    /// The services with their entries of `publish` that are only for the proxy.
    closed: BTreeSet<[String; 2]>,
}

/// A role or an accessory.
struct Service {
    /// Its name in Kamal, and in the topology.
    key: String,
    name: String,
    /// The names of the deployments that have it.
    deployments: Vec<String>,
    /// Only an accessory has a container with a fixed name.
    container: Option<String>,
    has_proxy: bool,
    /// The positions of its servers.
    servers: BTreeSet<usize>,
    new: Value,
}

impl Service {
    const fn is_role(&self) -> bool {
        self.container.is_none()
    }

    fn shares_deployment_with(&self, service: &Self) -> bool {
        self.deployments.iter().any(|name| service.deployments.contains(name))
    }
}

pub(super) fn convert(options: &Options, read: Read<'_>, files: &mut Files) -> Result<Converted, Error> {
    if options.project_name.is_some() || !options.env_files.is_empty() || !options.profiles.is_empty() {
        return Err(Error::said(
            Exit::Usage,
            "--project-name, --env-file and --profile are only for Compose",
        ));
    }
    let mut deployments = vec![Deployment::read("", &options.paths, options, read, files)];
    for (name, paths) in &options.further_deployments {
        if deployments.iter().any(|(known, _)| known.name.eq_ignore_ascii_case(name)) {
            return Err(Error::said(Exit::Usage, format!("--with has the name {name} twice")));
        }
        deployments.push(Deployment::read(name, paths, options, read, files));
    }
    files.check()?;
    let name = valid_name(&deployments[0].0.application, |_| false);
    let mut converter = Converter {
        files,
        deployment: Deployment::default(),
        services: Vec::new(),
        finished: Vec::new(),
        servers: Servers::new(options),
        secrets: Secrets::default(),
        secret_owners: HashMap::new(),
        bridges: Map::new(),
        registries: Map::new(),
        balancers: Map::new(),
        bound: None,
        closed: BTreeSet::new(),
    };
    for (deployment, config) in deployments {
        converter.deployment = deployment;
        converter.convert_deployment(config, options);
    }
    converter.join_sites();
    converter.apply_binding();
    converter.traffic();
    converter.finish(&name)
}

impl Converter<'_> {
    fn convert_deployment(&mut self, mut config: Value, options: &Options) {
        self.reserve_secrets(&config);
        self.servers.forget_tags();
        let primary_role = config.take_text_or("primary_role", "web");
        self.roles_and_accessories(&mut config, &primary_role);
        self.aliases(&config.take("aliases"), &primary_role);
        self.remark_on_project(&mut config, options);
        self.remark_on_services();
        remarks::leave_out_rest("", &config, self.files);
        self.finished.append(&mut self.services);
    }

    /// A password that the file has as text must not get the name of one of Kamal's secrets.
    fn reserve_secrets(&mut self, value: &Value) {
        for (key, child) in value.entries() {
            if let ("secret" | "secrets" | "username" | "password", Kind::List(entries)) = (key, &child.kind)
            {
                for entry in entries {
                    let name = self.deployment.secret(entry.word().rsplit(':').next().unwrap_or_default());
                    self.secrets.reserve(&name);
                    let owner =
                        self.secret_owners.entry(name.clone()).or_insert(self.deployment.name.clone());
                    if *owner != self.deployment.name {
                        self.files.error(
                            entry.place,
                            format!(
                                "two deployments would share the secret {name}. Choose another name in --with"
                            ),
                        );
                    }
                }
            }
            self.reserve_secrets(child);
        }
    }

    fn finish(self, name: &str) -> Result<Converted, Error> {
        let Self { files, servers, closed, .. } = self;
        let hosts = servers.hosts(files)?;
        let (mut layout, mut services) = (Layout::default(), Map::new());
        for mut service in self.finished {
            service.new.set("placement", servers.placement(&service.servers));
            layout.comment(&["services", &service.name, "traffic-to"], "a guess");
            if !service.new["build"]["args"][builder::SEPARATOR].is_null() {
                layout.comment(
                    &["services", &service.name, "build"],
                    "The unused argument lets --only-build release it alone.",
                );
            }
            services.insert(service.name, service.new);
        }
        for name in self.bridges.keys() {
            layout.comment(&["bridges", name], "A guess: a new server gets this network with Docker's defaults. Compare `docker network inspect`.");
        }
        let mut sections = Value::default();
        sections.set("services", Value::new(services));
        sections.set("registries", Value::new(self.registries));
        sections.set("load-balancers", Value::new(self.balancers));
        sections.set("bridges", Value::new(self.bridges));
        proxy_addresses::keep_source_private(&hosts, &mut sections, &mut layout);
        let frame =
            |services: &Value, layout: &mut Layout| servers.document(name, &hosts, services, &closed, layout);
        let checked = draft::check(sections, &layout, frame, files)?;
        proxy_addresses::remark_on_result(&checked.topology, files);
        files.differences = differences::from_kamal(&checked.topology);
        Ok(Converted {
            checked,
            secrets: self.secrets,
            projects: Vec::new(),
            has_placeholder: hosts.iter().any(|host| host.is_placeholder),
        })
    }
}

/// Sets a key, unless the file has no value for it.
fn set_written(mapping: &mut Value, key: &str, value: Value) {
    if !value.is_null() {
        mapping.set(key, value);
    }
}

/// Kamal's times are numbers of seconds.
fn duration(seconds: Value) -> Value {
    match seconds.text() {
        Some(number) => seconds.with(format!("{}s", number.trim_end_matches('s'))),
        None => seconds,
    }
}

fn set_below(service: &mut Value, section: &str, key: &str, value: Value) {
    let mut mapping = service.take(section);
    mapping.place = mapping.place.or(value.place);
    mapping.set(key, value);
    service.set(section, mapping);
}
