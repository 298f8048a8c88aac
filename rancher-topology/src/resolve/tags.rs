//! The `tags` of a pool. Source: Amazon EC2 User Guide, "Tag restrictions".

use super::Resolver;
use crate::document;
use crate::scalar::Key;

/// The tags that the rendered Terraform sets.
const RENDERED: [&str; 6] = ["Environment", "Name", "OperatingSystem", "Pool", "Snapshots", "Topology"];

/// A resource has at most 50 tags.
const MOST: usize = 50 - RENDERED.len();

impl Resolver<'_> {
    pub(super) fn tags(&mut self, pool: &document::Pool) -> Vec<(Key, String)> {
        for (position, (key, value)) in pool.tags.iter().enumerate() {
            let name = key.as_str();
            if RENDERED.contains(&name) || name.to_ascii_lowercase().starts_with("aws:") {
                self.contradiction(key.span, format!("the tag `{name}` is reserved"), "choose another name");
            } else if name.chars().count() > 128
                || value.chars().count() > 256
                || value.contains(char::is_control)
            {
                let help =
                    "write at most 128 characters in the name, and one line of at most 256 in the value";
                self.contradiction(key.span, "AWS does not accept this tag", help);
            } else if position == MOST {
                self.contradiction(key.span, format!("a pool can have at most {MOST} tags"), "remove some");
            }
        }
        pool.tags.iter().map(|(key, value)| (key.value.clone(), value.value.clone())).collect()
    }
}
