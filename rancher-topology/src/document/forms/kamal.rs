//! The keys of Kamal's `deploy.yml`, where another name is not enough.
//!
//! Source: Kamal 2, `kamal docs`, the sections `env`, `proxy` and `registry`.

use std::collections::HashSet;

use super::Forms;
use super::correction::Correction;
use crate::diagnostic::Diagnostic;
use crate::document::decode::truth;
use crate::document::source::{Kind, NodeId};
use crate::document::words::{list, quoted, word};
use crate::scalar::Image;

const VERBS: &str = "accessory app audit build config deploy details lock proxy prune redeploy registry remove rollback secrets server setup";

impl Forms<'_> {
    pub(super) fn convert_kamal_keys(&mut self) {
        self.convert(self.tree.root, &["registry"], Self::registry);
        self.read_accessories();
        for registry in self.values("registries") {
            self.correct_secret_in_list(registry, &["user", "username"]);
            self.correct_secret_in_list(registry, &["password"]);
        }
        for service in self.values("services") {
            self.convert(service, &["env"], Self::variables_of_kamal);
            self.convert(service, &["proxy"], |forms, proxy| forms.site(service, proxy));
            self.convert(service, &["port"], Self::published_port);
            self.correct_path_prefix(service);
            self.correct_aliases(service);
        }
    }

    /// Converts the login for the images of the file. Without such an image, it has no use here.
    fn registry(&self, registry: NodeId) -> Option<Correction> {
        let server = self.find(registry, &["server", "host", "url"]);
        let host =
            server.map_or(Some("docker.io"), |(_, server)| self.text(server))?.trim_start_matches("https://");
        let mut images =
            self.values("services").into_iter().filter_map(|service| self.field(service, "image"));
        images.find(|image| Image::of(image).authority() == host)?;
        let user = self.text(self.find(registry, &["user", "username"])?.1)?;
        let (_, password) = self.find(registry, &["password", "token"])?;
        // A text can be the password itself, which no message may repeat.
        let secret = match self.kind(password) {
            Kind::Sequence(names) => self.text(*names.first()?),
            _ => self.field(password, "secret"),
        };
        let login = format!(
            "{{user: {}, password: {{secret: {}}}}}",
            word(user),
            word(secret.unwrap_or("REGISTRY_PASSWORD"))
        );
        Some(Correction::to([("registries", format!("{{{}: {login}}}", word(host)))]).for_review())
    }

    /// Reads `accessories` as further services, so that the same run checks their keys.
    fn read_accessories(&mut self) -> Option<()> {
        let root = self.tree.root;
        let (position, accessories) = self.find(root, &["accessories"])?;
        let services = self.at(&["services"])?;
        let entries = [self.tree.entries(services)?, self.tree.entries(accessories)?].concat();
        let names: HashSet<_> = entries.iter().map(|(name, _)| self.text(*name)).collect();
        if names.len() < entries.len() {
            return None;
        }
        self.each(root, &["services"], |_, _| Some(Kind::Mapping(entries.clone())));
        let help = "move these entries under `services`, and name each one under `traffic-to` in its clients";
        self.report_and_replace(root, position, self.unknown_key(root, position).help(help), &[]);
        Some(())
    }

    /// Kamal names a secret as the only item of a list. The first of the `keys` is the right one.
    fn correct_secret_in_list(&mut self, registry: NodeId, keys: &[&str]) {
        let Some((position, value)) = self.find(registry, keys) else { return };
        let (Kind::Sequence(_), Some(names)) = (self.kind(value), self.texts(value)) else { return };
        let [name] = names[..] else { return };
        let correction = Correction::to([(keys[0], format!("{{secret: {}}}", word(name)))]);
        let key = self.span(self.entry(registry, position).0);
        let error = Diagnostic::error("wrong-value", "a list does not name a secret", key);
        self.correct(registry, position, error, correction.for_review());
    }

    /// Converts `proxy`, if it has only domains, a port, the path of a health check and `ssl: true`.
    fn site(&self, service: NodeId, proxy: NodeId) -> Option<Correction> {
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
        let mut correction = Correction::to([("domain", domains?)]).for_review();
        for (key, written, value) in
            [("listen", "app_port", port.to_string()), ("health", "healthcheck", word(path))]
        {
            // The service's own key takes the place of Kamal's default.
            if self.find(proxy, &[written]).is_some() || self.find(service, &[key, written]).is_none() {
                correction.entries.push((key.to_owned(), value));
            }
        }
        Some(correction)
    }

    /// An accessory's `port` can have the node's port and address before it.
    fn published_port(&self, port: NodeId) -> Option<Correction> {
        let mapping = self.text(port).filter(|text| text.contains(':'))?;
        Some(Correction::to([("publish", quoted(mapping))]))
    }

    /// Our `aliases` are host names, and Kamal's are commands.
    fn correct_aliases(&mut self, service: NodeId) -> Option<()> {
        let (position, aliases) = self.find(service, &["aliases"])?;
        let (mut commands, mut more) = (Vec::new(), "");
        for (name, alias) in self.tree.entries(aliases)? {
            match command_in(self.text(*alias)?) {
                Some(command) => commands.push(format!("{}: {}", word(self.text(*name)?), word(command))),
                None => {
                    more = ". `commands` takes only plain commands for this service. For Kamal's other verbs and options, see `rancher-gen --help`";
                }
            }
        }
        let key = self.span(self.entry(service, position).0);
        let error =
            Diagnostic::error("wrong-value", "`aliases` lists host names, and no commands", key).help(more);
        let correction = if commands.is_empty() {
            Correction::to([])
        } else {
            Correction::to([("commands", format!("{{{}}}", commands.join(", ")))])
        };
        if self.find(service, &["commands"]).is_none() {
            self.correct(service, position, error, correction.for_review());
        }
        Some(())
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

/// Returns the command of an alias such as `app exec --reuse "bin/rails console"`. Another option could choose a role or a host.
fn command_in(alias: &str) -> Option<&str> {
    let Some(mut rest) = alias.strip_prefix("app exec ") else {
        let is_of_kamal = VERBS.split(' ').any(|verb| alias.split(' ').next() == Some(verb));
        return if is_of_kamal { None } else { Some(alias) };
    };
    while let Some(("-i" | "--interactive" | "--reuse", after)) = rest.split_once(' ') {
        rest = after;
    }
    match rest.chars().next()? {
        quote @ ('"' | '\'') => rest[1..].strip_suffix(quote).filter(|command| !command.contains(quote)),
        _ if rest.split(' ').any(|part| part.starts_with('-')) => None,
        _ => Some(rest),
    }
}
