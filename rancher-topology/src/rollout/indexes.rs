//! The services that take the index of their node as their id.

use crate::scalar::interpolation::{NodeValue, Part, parts};
use crate::topology::{EnvironmentValue, Service};

/// Returns whether the server of a service gets the index of its own node. Labels and lists of members do not count.
#[must_use]
pub fn uses_index(service: &Service) -> bool {
    let mut texts: Vec<&str> = Vec::new();
    for (_, value) in &service.environment {
        match value {
            EnvironmentValue::NodeIndex => return true,
            EnvironmentValue::Literal(text) => texts.push(text),
            _ => {}
        }
    }
    texts.extend(service.command.iter().chain(service.option_texts()).map(String::as_str));
    texts.extend(service.files.iter().filter_map(|file| file.text.as_deref()));
    texts.into_iter().any(|text| parts(text).any(|(_, part)| matches!(part, Part::Own(NodeValue::Index))))
}

/// Like [`uses_index`], for a recorded topology, whose `source` files are not read.
#[must_use]
pub fn may_use_index(service: &Service) -> bool {
    uses_index(service) || service.files.iter().any(|file| file.contents().is_none())
}
