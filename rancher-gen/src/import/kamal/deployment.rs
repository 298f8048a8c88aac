//! One application with at most one destination, which is all that one `kamal deploy` releases.
//!
//! A topology owns its servers, so the deployments that share them become one file. The name of each further one keeps
//! its services, secrets and build apart.

use rancher_topology::foreign::secret_name;

use super::servers::Login;
use crate::import::Options;
use crate::import::compose::{Files, Read, Value, joined, split};
use crate::import::service::between;

/// The most roles and accessories. Each role can connect to each accessory.
const MOST_SERVICES: usize = 200;

#[derive(Default)]
pub(super) struct Deployment {
    /// The name in `--with`.
    pub(super) name: String,
    /// The value of `service`.
    pub(super) application: String,
    /// The folder in which Kamal runs, as seen from the current folder and from the topology file.
    pub(super) folder: String,
    source_folder: String,
    pub(super) login: Login,
}

impl Deployment {
    /// Also returns the keys that are still to convert.
    pub(super) fn read(
        name: &str,
        paths: &[String],
        options: &Options,
        read: Read<'_>,
        files: &mut Files,
    ) -> (Self, Value) {
        if !matches!(paths.len(), 1 | 2) {
            files.error(
                None,
                "name deploy.yml, and at most one destination. Add each further one with --with",
            );
        }
        let mut config = super::read::merged(paths, read, files);
        if files.check().is_ok() {
            check_outline(&config, files);
        }
        let path = paths.first().map_or("", String::as_str);
        let folder = project_folder(path).unwrap_or_else(|| {
            // The current folder has the source of the first application, which must not run in place of another.
            if !name.is_empty() && options.paths.first() != paths.first() && between("", path).starts_with("..") {
                files.error(None, format!("{path} does not show where the source of {name} is. Save it in the folder `config` of that project"));
            }
            String::new()
        });
        let deployment = Self {
            name: name.to_owned(),
            application: config.take("service").word().to_owned(),
            source_folder: between(&options.folder.to_string_lossy(), &folder),
            folder,
            login: Login::new(options, config.take("ssh"), files),
        };
        (deployment, config)
    }

    /// Returns a path of the project as the topology file has to name it.
    pub(super) fn source_path(&self, path: &str) -> String {
        let path = joined(&self.source_folder, path);
        if path.is_empty() { ".".to_owned() } else { path }
    }

    /// The first deployment has no name, so its services and secrets get no prefix.
    pub(super) const fn is_first(&self) -> bool {
        self.name.is_empty()
    }

    pub(super) fn service(&self, key: &str) -> String {
        if self.is_first() { key.to_owned() } else { format!("{}-{key}", self.name) }
    }

    /// Kamal has a file of secrets for each deployment, so staging's DATABASE_URL is not production's.
    pub(super) fn secret(&self, name: &str) -> String {
        if self.is_first() { name.to_owned() } else { format!("{}_{name}", secret_name(&self.name)) }
    }
}

fn check_outline(config: &Value, files: &mut Files) {
    if config["service"].word().is_empty() || config["servers"].is_null() && config["accessories"].is_null() {
        let text = "Kamal needs `service` and `servers`. For a destination, name both files: \
                    config/deploy.yml config/deploy.NAME.yml, in --with with a comma between them";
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
}

/// Kamal's paths start in the folder in which it runs, which is above `config`.
fn project_folder(path: &str) -> Option<String> {
    let file = joined(&std::env::current_dir().unwrap_or_default().to_string_lossy(), path);
    match split(split(&file).0) {
        (project, "config") => Some(between("", project)),
        _ => None,
    }
}
