//! The keys of Kamal's `deploy.yml`, where another name is not enough.
//!
//! Source: Kamal 2, `kamal docs`, the sections `env`, `proxy` and `registry`.

use super::Forms;
use super::correction::Correction;
use crate::diagnostic::Diagnostic;
use crate::document::decode::truth;
use crate::document::source::{Kind, NodeId};
use crate::document::words::{list, word};

impl Forms<'_> {
    pub(super) fn convert_kamal_keys(&mut self) {
        for registry in self.values("registries") {
            self.correct_secret_in_list(registry, &["user", "username"]);
            self.correct_secret_in_list(registry, &["password"]);
        }
        for service in self.values("services") {
            self.convert(service, &["env"], Self::variables_of_kamal);
            self.convert(service, &["proxy"], Self::site);
            self.correct_path_prefix(service);
            if let Some((_, health)) = self.find(service, &["health"])
                && self.find(health, &["port"]).is_none()
            {
                self.convert(health, &["path"], |forms, path| {
                    Some(Correction::to([("probe", word(forms.path(path)?))]))
                });
            }
        }
    }

    /// Kamal names a secret as the only item of a list. The first of the `keys` is the right one.
    fn correct_secret_in_list(&mut self, registry: NodeId, keys: &[&str]) {
        let Some((position, value)) = self.find(registry, keys) else { return };
        let (Kind::Sequence(_), Some(names)) = (self.kind(value), self.texts(value)) else { return };
        let [name] = names[..] else { return };
        let correction = Correction::to([(keys[0], format!("{{secret: {}}}", word(name)))]);
        let key = self.span(self.entry(registry, position).0);
        let error = Diagnostic::error("wrong-value", "a list does not name a secret", key);
        self.correct(registry, position, error, correction);
    }

    /// Converts `proxy`, if it has only domains, a port, the path of a health check and `ssl: true`.
    fn site(&self, proxy: NodeId) -> Option<Correction> {
        let (mut domains, mut port, mut path) = (None, 80_u16, "/up");
        for (key, value) in self.tree.entries(proxy)? {
            match self.text(*key)? {
                "host" | "hosts" => domains = Some(list(self.texts(*value)?)),
                "app_port" => port = self.text(*value)?.parse().ok()?,
                "healthcheck" if self.tree.entries(*value)?.len() == 1 => {
                    path = self.field(*value, "path")?;
                }
                "ssl" if self.text(*value).and_then(truth)? => {}
                _ => return None,
            }
        }
        // Without `ssl`, Kamal serves plain HTTP, often behind a CDN that only the user can name.
        self.find(proxy, &["ssl"])?;
        Some(
            Correction::to([("domain", domains?), ("listen", port.to_string()), ("health", word(path))])
                .for_review(),
        )
    }

    /// Without its path, the domain would also be reported as a duplicate of another service's.
    fn correct_path_prefix(&mut self, service: NodeId) {
        let Some((position, path)) = self.find(service, &["path", "path_prefix", "path-prefix"]) else {
            return;
        };
        let (Some(path), Some(domain)) = (self.path(path), self.field(service, "domain")) else { return };
        let text = format!("{domain}{}", path.trim_end_matches('/'));
        let error = self.unknown_key(service, position).help(format!(
            "write the path into the domain: `domain: {}`. The service gets the whole path, unless you add `strip-path: true`",
            word(&text)
        ));
        self.report_and_replace(service, position, error, &[]);
        self.each(service, &["domain"], |_, _| Some(Kind::Scalar { text: text.clone(), plain: false }));
    }

    /// Converts Kamal's `env: {clear: {NAME: VALUE}, secret: [NAME, NAME:SECRET]}`.
    fn variables_of_kamal(&self, variables: NodeId) -> Option<Correction> {
        let mut pairs = Vec::new();
        for (key, part) in self.tree.entries(variables).filter(|parts| !parts.is_empty())? {
            match (self.text(*key)?, self.kind(*part)) {
                ("clear", Kind::Mapping(entries)) => {
                    for (name, value) in entries {
                        pairs.push(format!("{}: {}", word(self.text(*name)?), word(self.text(*value)?)));
                    }
                }
                ("secret", Kind::Sequence(_)) => {
                    for entry in self.texts(*part)? {
                        let (variable, secret) = entry.split_once(':').unwrap_or((entry, entry));
                        pairs.push(format!("{}: {{secret: {}}}", word(variable), word(secret)));
                    }
                }
                _ => return None,
            }
        }
        Some(Correction::to([("environment", format!("{{{}}}", pairs.join(", ")))]))
    }
}
