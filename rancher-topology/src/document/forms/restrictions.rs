//! Refuses wrong forms of `clients` and `basic-auth`. An empty value would be decoded like a missing key, and open the site.

use super::Forms;
use crate::diagnostic::Diagnostic;
use crate::document::source::{Kind, NodeId};
use crate::document::words::word;

impl Forms<'_> {
    pub(super) fn check_restrictions(&mut self) {
        let mut sites = self.values("services");
        for balancer in self.values("load-balancers") {
            for listener in self.items_of(balancer, "listeners") {
                sites.extend(self.items_of(listener, "rules"));
            }
        }
        for site in sites {
            self.refuse_passwords_as_text(site);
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
    fn refuse_passwords_as_text(&mut self, site: NodeId) {
        const FIELDS: [&str; 8] = ["file", "name", "pass", "password", "secret", "user", "username", "users"];
        let Some((position, users)) = self.find(site, &["basic-auth"]) else { return };
        // Two sites must not end up with one password.
        let domains = self
            .find(site, &["domain", "host"])
            .and_then(|(_, domains)| self.texts(domains))
            .unwrap_or_default();
        let site_name =
            domains.first().unwrap_or(&"site").replace(|sign: char| !sign.is_ascii_alphanumeric(), "_");
        let secret = format!("PASSWORD_{:.40}", site_name.to_ascii_uppercase());
        let entries = self.tree.entries(users).unwrap_or_default().to_vec();
        for (index, (key, password)) in entries.into_iter().enumerate() {
            let (Some(name), Some(_)) = (self.text(key), self.text(password)) else { continue };
            let error =
                Diagnostic::error("wrong-value", "`basic-auth` maps each user to a secret", self.span(key));
            let help =
                |line: &str| format!("write `{line}`, and pass the password with `deploy --secrets FILE`");
            if FIELDS.contains(&name) {
                let line = format!("basic-auth: {{USER: {{secret: {secret}}}}}");
                self.corrected.insert(self.span(key), error.help(help(&line)));
                return self.replace_entry(site, position, &[line]);
            }
            let line = format!("{}: {{secret: {secret}_{}}}", word(name), index + 1);
            self.report_and_replace(users, index, error.help(help(&line)), &[line]);
        }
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
