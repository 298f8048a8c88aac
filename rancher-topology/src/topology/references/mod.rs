//! The values of references in commands, variables, labels and files.
//!
//! The topology keeps each text as written. Outputs expand it for a node, and quote the result.
//!
//! `text_on` leaves secrets in, so a text that reaches a node goes through `segments_on`. `scalar/interpolation` has the grammar.

mod check;
mod secrets;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

pub(crate) use check::Checker;
pub(crate) use check::{locate, texts};
pub use secrets::Segment;
pub(crate) use secrets::is_reserved;

use super::{ConfigFile, EnvironmentValue, InstanceId, NodeId, Service, ServiceId, Topology};
use crate::scalar::Key;
use crate::scalar::interpolation::{NodeValue, Part, parts};

impl Topology {
    /// Replaces the references in a text of a service with their values on `node`. Secrets stay references.
    #[must_use]
    pub fn text_on(&self, node: NodeId, text: &str) -> String {
        self.segments_on(node, text).iter().map(ToString::to_string).collect()
    }

    /// Like [`Self::text_on`], but splits the text after each secret. The last segment has no secret.
    #[must_use]
    pub fn segments_on(&self, node: NodeId, text: &str) -> Vec<Segment> {
        let (mut segments, mut expanded) = (Vec::new(), String::new());
        for (written, part) in parts(text) {
            match part {
                Part::Literal | Part::Invalid(_) => expanded.push_str(written),
                Part::Escaped => expanded.push_str(&written[1..]),
                Part::Secret(secret) => {
                    segments.push(Segment { text: std::mem::take(&mut expanded), secret: Some(secret) });
                }
                Part::Own(value) => expanded.extend(self.value_of(node, value)),
                Part::Members(list) => {
                    for (position, member) in self.members(list.service).into_iter().enumerate() {
                        if position > 0 {
                            expanded.push_str(&list.separator);
                        }
                        for (before, value) in &list.pattern {
                            expanded.push_str(before);
                            expanded.extend(self.value_of(member, *value));
                        }
                        expanded.push_str(&list.suffix);
                    }
                }
            }
        }
        segments.push(Segment { text: expanded, secret: None });
        segments
    }

    /// Returns the command of an instance, with references expanded.
    #[must_use]
    pub fn command_of(&self, instance: InstanceId) -> Vec<String> {
        let own = self[instance];
        self[own.service].command.iter().map(|word| self.text_on(own.node, word)).collect()
    }

    /// Returns the labels of an instance, with references expanded.
    pub fn labels_of(&self, instance: InstanceId) -> impl Iterator<Item = (&Key, String)> {
        let own = self[instance];
        self[own.service].labels.iter().map(move |(key, value)| (key, self.text_on(own.node, value)))
    }

    /// Returns the contents of a file on a node, with references expanded. `None` if its `source` has not been read.
    #[must_use]
    pub fn file_on(&self, node: NodeId, file: &ConfigFile) -> Option<Arc<str>> {
        let text = file.text.as_ref()?;
        let is_literal = parts(text).all(|(_, part)| matches!(part, Part::Literal));
        Some(if is_literal { Arc::clone(text) } else { self.text_on(node, text).into() })
    }

    /// Returns the nodes that run a service or a role.
    pub(crate) fn members(&self, name: &str) -> BTreeSet<NodeId> {
        self.services_named(name).iter().flat_map(|id| &self[*id].placement).copied().collect()
    }

    /// Finds a service by name. [`Topology`] has an example.
    #[must_use]
    pub fn service_named(&self, name: &str) -> Option<ServiceId> {
        self.services_named(name).iter().copied().find(|id| self[*id].name.as_str() == name)
    }

    /// Returns a service, or the services of a role.
    pub(crate) fn services_named(&self, name: &str) -> &[ServiceId] {
        self.indexes.services_by_name.get(name).map_or(&[], Vec::as_slice)
    }

    /// Returns `None` for the zone of a node that has none.
    fn value_of(&self, node: NodeId, value: NodeValue) -> Option<String> {
        let node = &self[node];
        Some(match value {
            NodeValue::Name => node.name.to_string(),
            NodeValue::Address => node.address.to_string(),
            NodeValue::Index => node.index.to_string(),
            NodeValue::Zone => node.zone.as_ref()?.to_string(),
        })
    }
}

impl Service {
    /// Returns the names in the service's `members` references, and of its servers on other nodes. The value is true if only
    /// files have the list.
    pub(crate) fn member_lists(&self) -> BTreeMap<&str, bool> {
        let variables = self.environment.iter().filter_map(|(_, value)| match value {
            EnvironmentValue::Literal(text) => Some(text),
            _ => None,
        });
        let settings = self.command.iter().chain(self.option_texts()).chain(variables);
        let files = self.files.iter().filter_map(|file| Some((file.text.as_deref()?, true)));
        let mut all = BTreeMap::new();
        for outline in self.files.iter().filter_map(|file| file.outline.as_ref()) {
            all.insert(outline.member_list.as_str(), true);
        }
        for (text, is_file) in files.chain(settings.map(|text| (text.as_str(), false))) {
            for (_, part) in parts(text) {
                if let Part::Members(list) = part {
                    all.insert(list.service, is_file);
                }
            }
        }
        all.extend(self.options.remote_hosts.iter().map(|(name, _)| (name.as_str(), false)));
        all
    }
}
