//! The passwords that a server reads only at its first start, and then stores with its data.

use crate::document::{Product, ProductPasswords};
use crate::product::Server;
use crate::scalar::Name;
use crate::scalar::interpolation::secrets;
use crate::topology::{EnvironmentValue, Service, ServiceId, Topology};

/// A password with at least one secret.
#[derive(Debug)]
#[non_exhaustive]
pub struct InitialPassword<'t> {
    /// The name of its variable, without the suffix `_FILE`.
    pub variable: &'t str,
    /// Its text, with references. `None` for a file outside the project.
    pub text: Option<String>,
    /// The secrets within that text.
    pub secrets: Vec<Name>,
}

/// Returns the secrets that a service's product reads only at its first start, sorted by name.
///
/// The server stores such a password with its data, so a new value alone reaches only its clients.
#[must_use]
pub fn initial_secrets(topology: &Topology, service: ServiceId) -> Vec<Name> {
    let passwords = initial_passwords(topology, service);
    let mut all: Vec<Name> = passwords.into_iter().flat_map(|password| password.secrets).collect();
    all.sort_unstable();
    all.dedup();
    all
}

/// Returns the passwords that a service's product reads only at its first start.
#[must_use]
pub fn initial_passwords(topology: &Topology, id: ServiceId) -> Vec<InitialPassword<'_>> {
    let service = &topology[id];
    let variables: Vec<_> =
        products(topology, id).flat_map(|product| product.initial_secrets.iter()).collect();
    let is_initial = |name: &str| variables.iter().any(|variable| variable.as_str() == name);
    let mut passwords = Vec::new();
    for (name, value) in &service.environment {
        let variable = name.as_str();
        // Grafana has two underscores before `FILE`.
        let of_file = variable.strip_suffix("_FILE").map(|name| name.trim_end_matches('_'));
        match (value, of_file) {
            (EnvironmentValue::Secret(secret), _) if is_initial(variable) => {
                passwords.push(of_secret(variable, secret));
            }
            (EnvironmentValue::Literal(text), _) if is_initial(variable) => {
                let secrets = secrets(text).map(|secret| secret.name).collect();
                passwords.push(InitialPassword { variable, text: Some(text.clone()), secrets });
            }
            (EnvironmentValue::Literal(path), Some(variable)) if is_initial(variable) => {
                passwords.extend(in_file(service, variable, path));
            }
            _ => {}
        }
    }
    passwords.retain(|password| !password.secrets.is_empty());
    passwords
}

/// Returns the scripts that change the initial passwords of a container.
#[must_use]
pub fn password_scripts(topology: &Topology, id: ServiceId) -> Option<&ProductPasswords> {
    if !topology[id].is_container() {
        return None;
    }
    products(topology, id).find_map(|product| product.passwords.as_ref())
}

fn products(topology: &Topology, id: ServiceId) -> impl Iterator<Item = &Product> {
    let recognised = Server::of(topology, id).map(|server| server.product);
    topology[id].product.iter().map(|own| &*own.facts).chain(recognised)
}

fn of_secret<'t>(variable: &'t str, secret: &Name) -> InitialPassword<'t> {
    InitialPassword {
        variable,
        text: Some(format!("${{{{ secret {secret} }}}}")),
        secrets: vec![secret.clone()],
    }
}

fn in_file<'t>(service: &Service, variable: &'t str, path: &str) -> Option<InitialPassword<'t>> {
    if let Some(file) = service.options.secrets.iter().find(|file| file.path == path) {
        return Some(of_secret(variable, &file.secret));
    }
    let file = service.files.iter().find(|file| file.path == path)?;
    let text = if file.is_outside { None } else { file.text.as_deref().map(str::to_owned) };
    Some(InitialPassword { variable, text, secrets: file.secrets.iter().cloned().collect() })
}
