//! Converts Kamal's `deploy.yml`. It runs neither ERB nor the commands in `.kamal/secrets`, and asks no server.
//!
//! Each part *takes* the keys that it converts, and `leave_out_rest` lists the others. So an unknown key cannot vanish.
//!
//! Source: Kamal 2.12, `kamal docs` and the classes in `lib/kamal/configuration`.

mod aliases;
mod builder;
mod containers;
mod mounts;
mod proxy;
mod read;
mod remarks;
mod servers;
mod services;
mod traffic;

use std::collections::BTreeSet;

use rancher_topology::document::Layout;

use self::servers::Servers;
use super::compose::{Files, Map, Read, Value, joined, split};
use super::frame::valid_name;
use super::secrets::Secrets;
use super::service::between;
use super::{Converted, Options, draft};
use crate::error::Error;
use crate::exit::Exit;

/// The most roles and accessories. Each role can connect to each accessory.
const MOST_SERVICES: usize = 200;

struct Converter<'c> {
    files: &'c mut Files,
    /// The value of `service`.
    application: String,
    /// The folder in which Kamal runs, as seen from the current folder and from the topology file.
    folder: String,
    source_folder: String,
    servers: Servers,
    secrets: Secrets,
    services: Vec<Service>,
    registries: Map,
    balancers: Map,
    /// The services with their entries of `publish` that are only for the proxy.
    closed: BTreeSet<[String; 2]>,
}

/// A role or an accessory.
struct Service {
    /// Its name in Kamal, and in the topology.
    key: String,
    name: String,
    is_role: bool,
    has_proxy: bool,
    /// The positions of its servers.
    servers: BTreeSet<usize>,
    new: Value,
}

pub(super) fn convert(options: &Options, read: Read<'_>, files: &mut Files) -> Result<Converted, Error> {
    if options.project_name.is_some() || !options.env_files.is_empty() || !options.profiles.is_empty() {
        return Err(Error::said(
            Exit::Usage,
            "--project-name, --env-file and --profile are only for Compose",
        ));
    }
    let mut config = read::merged(&options.paths, read, files);
    files.check()?;
    check_outline(&config, files)?;

    let folder = project_folder(&options.paths[0]);
    let mut converter = Converter {
        application: config.take("service").word().to_owned(),
        source_folder: between(&options.folder.to_string_lossy(), &folder),
        folder,
        servers: Servers::new(options, config.take("ssh"), files),
        files,
        secrets: Secrets::default(),
        services: Vec::new(),
        registries: Map::new(),
        balancers: Map::new(),
        closed: BTreeSet::new(),
    };
    converter.reserve_secrets(&config);
    let primary_role = config.take_text_or("primary_role", "web");
    converter.roles_and_accessories(&mut config, &primary_role);
    converter.aliases(&config.take("aliases"), &primary_role);
    converter.join_sites();
    converter.traffic();
    converter.remark_on_project(&mut config, &options.paths);
    remarks::leave_out_rest("", &config, converter.files);
    converter.finish(options)
}

fn check_outline(config: &Value, files: &mut Files) -> Result<(), Error> {
    if config["service"].word().is_empty() || config["servers"].is_null() && config["accessories"].is_null() {
        let text = "Kamal needs `service` and `servers`. For a destination, name both files: \
                    config/deploy.yml config/deploy.NAME.yml";
        files.error(config.place, text);
    }
    if !config["traefik"].is_null() || !config["healthcheck"].is_null() {
        let text =
            "this file is for Kamal 1. Write `traefik` and `healthcheck` as the `proxy` of Kamal 2 first";
        files.error(config["traefik"].place.or(config["healthcheck"].place), text);
    }
    if config["servers"].entries().chain(config["accessories"].entries()).count() > MOST_SERVICES {
        files.error(
            config.place,
            format!("the file has more than {MOST_SERVICES} roles and accessories. Import a part of them"),
        );
    }
    files.check()
}

/// Kamal's paths start in the folder in which it runs, which is above `config`.
fn project_folder(path: &str) -> String {
    let file = joined(&std::env::current_dir().unwrap_or_default().to_string_lossy(), path);
    match split(split(&file).0) {
        (project, "config") => between("", project),
        _ => String::new(),
    }
}

impl Converter<'_> {
    /// Returns a path of the project as the topology file has to name it.
    fn source_path(&self, path: &str) -> String {
        let path = joined(&self.source_folder, path);
        if path.is_empty() { ".".to_owned() } else { path }
    }

    /// A password that the file has as text must not get the name of one of Kamal's secrets.
    fn reserve_secrets(&mut self, value: &Value) {
        for (key, child) in value.entries() {
            if matches!(key, "secret" | "secrets" | "username" | "password") {
                child.each_text(&mut |entry| self.secrets.reserve(entry.rsplit(':').next().unwrap_or(entry)));
            }
            self.reserve_secrets(child);
        }
    }

    fn finish(self, options: &Options) -> Result<Converted, Error> {
        let Self { files, servers, closed, .. } = self;
        let hosts = servers.hosts(options, files)?;
        let (mut layout, mut services) = (Layout::default(), Map::new());
        for mut service in self.services {
            service.new.set("placement", servers.placement(&service.servers));
            layout.comment(&["services", &service.name, "traffic-to"], "a guess");
            services.insert(service.name, service.new);
        }
        let mut sections = Value::default();
        sections.set("services", Value::new(services));
        sections.set("registries", Value::new(self.registries));
        sections.set("load-balancers", Value::new(self.balancers));
        let name = valid_name(&self.application, |_| false);
        let frame = |services: &Value, layout: &mut Layout| {
            servers.document(&name, &hosts, services, &closed, layout)
        };
        Ok(Converted {
            checked: draft::check(sections, &layout, frame, files)?,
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
