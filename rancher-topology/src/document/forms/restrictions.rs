//! Refuses wrong forms of `clients` and `basic-auth`. An empty value would be decoded like a missing key, and open the site.

use super::Forms;
use crate::document::source::{Kind, NodeId};

impl Forms<'_> {
    pub(super) fn check_restrictions(&mut self) {
        let mut sites = self.values("services");
        for balancer in self.values("load-balancers") {
            for listener in self.items_of(balancer, "listeners") {
                sites.extend(self.items_of(listener, "rules"));
            }
        }
        for site in sites {
            if let Some((_, users)) = self.find(site, &["basic-auth"]) {
                self.refuse_passwords_as_text(users);
            }
            for key in ["clients", "basic-auth"] {
                let Some((position, value)) = self.find(site, &[key]) else { continue };
                let is_empty = match self.kind(value) {
                    Kind::Sequence(items) => items.is_empty(),
                    Kind::Mapping(entries) => entries.is_empty(),
                    scalar @ Kind::Scalar { .. } => scalar.is_null(),
                };
                if is_empty {
                    // A missing value has no location, so the error points at its key.
                    let place = self.tree.entries(site).map_or(value, |entries| entries[position].0);
                    self.refuse(
                        place,
                        format!("`{key}` is empty, so everyone would get this site"),
                        "add an entry. For a public site, remove the key; to close it, write `maintenance: true`",
                    );
                }
            }
        }
    }

    /// Names the whole form for a mapping whose values are texts. The decoder would only ask for `{secret: …}` again.
    fn refuse_passwords_as_text(&mut self, users: NodeId) {
        let mut entries = self.tree.entries(users).into_iter().flatten();
        let Some(&(user, _)) = entries.find(|(_, password)| self.text(*password).is_some()) else { return };
        self.refuse(
            user,
            "`basic-auth` maps each user to a secret",
            "write `basic-auth: {team: {secret: STAGING_PASSWORD}}`, and put the password into your secrets",
        );
    }

    /// Returns the items of a key that has a list or a single item.
    fn items_of(&self, mapping: NodeId, key: &str) -> Vec<NodeId> {
        let Some((_, value)) = self.find(mapping, &[key]) else { return Vec::new() };
        match self.kind(value) {
            Kind::Sequence(items) => items.clone(),
            _ => vec![value],
        }
    }
}
