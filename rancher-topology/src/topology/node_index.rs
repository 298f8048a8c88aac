//! The services that take the index of their node as their id.

use super::{EnvironmentValue, Service};
use crate::scalar::interpolation::{NodeValue, Part, parts};

impl Service {
    /// Returns whether the server of a service gets the index of its own node. Labels and lists of members do not count.
    #[must_use]
    pub fn uses_index(&self) -> bool {
        let mut texts: Vec<&str> = Vec::new();
        for (_, value) in &self.environment {
            match value {
                EnvironmentValue::NodeIndex => return true,
                EnvironmentValue::Literal(text) => texts.push(text),
                _ => {}
            }
        }
        texts.extend(self.command.iter().chain(self.option_texts()).map(String::as_str));
        texts.extend(self.files.iter().filter_map(|file| file.text.as_deref()));
        texts.into_iter().any(|text| parts(text).any(|(_, part)| matches!(part, Part::Own(NodeValue::Index))))
    }

    /// Like [`Self::uses_index`], for a recorded topology, whose `source` files are not read.
    #[must_use]
    pub fn may_use_index(&self) -> bool {
        self.uses_index() || self.files.iter().any(|file| file.contents().is_none())
    }
}
