//! Helpers for a program that converts the files of other tools into a topology file, as `rancher-gen import` does.
//!
//! [`parse`] reads any YAML with its locations. The other functions judge a value as `validate` will.

pub use crate::document::conversion::{
    Client, HEALTH_KEYS, HEALTH_TIMEOUT, LIMIT_KEYS, health_command, usual_port,
};
pub use crate::document::kamal::is_kamal_file;
pub use crate::document::source::{Kind, Node, NodeId, Tree, parse};
pub use crate::document::templates::first_erb;
pub use crate::document::words::is_yaml_keyword;
use crate::resolve::secret;
use crate::scalar::Ports;
use crate::scalar::interpolation::reference;
use crate::topology::references::is_reserved;

/// The name of the load balancer for the `domain` of services.
pub const SITES: &str = crate::document::LoadBalancer::SITES;

/// Returns a text in which nothing is read as a reference.
#[must_use]
pub fn literal(text: &str) -> String {
    let (mut escaped, mut rest) = (String::with_capacity(text.len()), text);
    while let Some(at) = rest.find("${{") {
        let length = reference(&rest[at..]).map(|(length, _)| length);
        let end = at + length.unwrap_or(1);
        escaped.extend([&rest[..at], if length.is_some() { "$" } else { "" }, &rest[at..end]]);
        rest = &rest[end..];
    }
    escaped + rest
}

/// Returns whether `validate` takes the value of a setting for a secret, or for a text with one.
#[must_use]
pub fn has_secret(name: &str, value: &str) -> bool {
    secret::in_variable(name, value) || secret::is_possible(name, value)
}

/// Returns whether `validate` finds a secret in a command.
#[must_use]
pub fn command_has_secret(command: &[String]) -> bool {
    secret::in_command(command)
}

/// Returns whether a name is usual for a secret.
#[must_use]
pub fn suggests_secret(name: &str) -> bool {
    secret::suggests_one(name)
}

/// Returns whether a value is a URL, a path or a file name.
#[must_use]
pub fn is_location(value: &str) -> bool {
    secret::is_location(value)
}

/// Derives the name of a secret from any text.
#[must_use]
pub fn secret_name(text: &str) -> String {
    let name = secret::named_after(text);
    if is_reserved(&name) { format!("APP_{name}") } else { name }
}

/// Returns the first port for clients of the product in an image.
#[must_use]
pub fn client_port(image: &str) -> Option<Ports> {
    crate::product::of_image(image)?.client_port()
}

/// Returns whether a value has a long run in which letters and digits alternate often.
#[must_use]
pub fn is_random(value: &str) -> bool {
    secret::is_random(value)
}

pub use crate::topology::external::is_private;
pub use crate::topology::files::is_windows_script;
pub use crate::topology::nodes::is_ssh_destination;

/// Returns whether one of a file's paths, or its text, suggests that it has a secret.
#[must_use]
pub fn file_has_secret(paths: &[String], text: &str) -> bool {
    paths.iter().any(|path| crate::topology::is_secret_path(path))
        || text.contains("PRIVATE KEY-----")
        || secret::in_file(text).is_some()
}
