//! The keys of a service that was pasted from a compose file, where another name is not enough.
//!
//! Each is an error whose fix converts it as `import` does. `conversion` has the rules.

use indexmap::IndexMap;

use super::Forms;
use super::correction::Correction;
use super::dependencies::Services;
use crate::document::ClientPort;
use crate::document::compose::{SERVICE_KEYS, Support};
use crate::document::conversion::{HEALTH_KEYS, HEALTH_TIMEOUT, LIMIT_KEYS, health_command};
use crate::document::decode::truth;
use crate::document::source::NodeId;
use crate::document::words::{list, word};

const SWARM_KEYS: [(&str, &str); 3] =
    [("replicas", "scale"), ("update_config.order", "update"), ("update_config.delay", "update-delay")];

impl Forms<'_> {
    pub(super) fn convert_compose_keys(&mut self, client_port: ClientPort) {
        self.convert_sections();
        let Some((_, section)) = self.section("services") else { return };
        let mut services = Services::new();
        for (name, service) in self.tree.entries(section).unwrap_or_default() {
            services.insert(self.text(*name).unwrap_or_default().to_owned(), *service);
        }
        for service in services.values() {
            self.convert(*service, &["healthcheck"], Self::health);
            self.convert(*service, &["deploy"], Self::deploy);
            self.convert(*service, &["resources"], Self::resources);
            self.convert(*service, &["networks"], |forms, value| {
                Some(Correction::to([("network", list(forms.texts(value)?))]))
            });
            for key in SERVICE_KEYS {
                if let (Support::Ignored(advice), Some((position, _))) =
                    (key.support, self.find(*service, &[key.name]))
                {
                    let error = self
                        .unknown_key(*service, position)
                        .help(advice.trim_start_matches("remove the key"));
                    self.correct(*service, position, error, Correction::to([]));
                }
            }
        }
        self.convert_dependencies(&services, client_port);
    }

    /// The sections of a compose file that say nothing beyond their names.
    fn convert_sections(&mut self) {
        let root = self.tree.root;
        self.convert(root, &["version"], |forms, value| forms.text(value).map(|_| Correction::to([])));
        self.convert(root, &["volumes"], |forms, value| forms.bare_names(value).map(|_| Correction::to([])));
        self.convert(root, &["networks"], |forms, value| {
            let bridges: Vec<String> =
                forms.bare_names(value)?.iter().map(|name| format!("{}: {{}}", word(name))).collect();
            Some(Correction::to([("bridges", format!("{{{}}}", bridges.join(", ")))]))
        });
    }

    /// Returns the names of volumes or networks, if none has a setting other than its default driver.
    fn bare_names(&self, section: NodeId) -> Option<Vec<&str>> {
        let mut names = Vec::new();
        for (name, settings) in self.tree.entries(section)? {
            let is_bare = match self.tree.entries(*settings) {
                Some([]) => true,
                Some([_]) => matches!(self.field(*settings, "driver"), Some("bridge" | "local")),
                _ => self.kind(*settings).is_null(),
            };
            names.push(self.text(*name).filter(|_| is_bare)?);
        }
        Some(names)
    }

    fn health(&self, check: NodeId) -> Option<Correction> {
        let test = self.find(check, &["test"]).map(|(_, test)| test);
        let words = test.map_or_else(|| Some(Vec::new()), |test| self.texts(test))?;
        if words.first() == Some(&"NONE") || self.field(check, "disable").and_then(truth) == Some(true) {
            return Some(Correction::to([("health", "none".to_owned())]));
        }
        let command = health_command(&words, test.is_some_and(|test| self.text(test).is_some()));
        let mut keys = IndexMap::from([("probe", "image".to_owned())]);
        if !command.is_empty() {
            keys["probe"] = format!("{{command: {}}}", list(command.iter().map(String::as_str)));
            keys.insert("timeout", HEALTH_TIMEOUT.to_owned());
        }
        for (key, value) in self.tree.entries(check)? {
            let key = self.text(*key)?;
            if key != "test" && key != "disable" {
                let (_, own) = HEALTH_KEYS.iter().find(|(name, _)| *name == key)?;
                keys.insert(own, amount(self.text(*value)?));
            }
        }
        let keys: Vec<String> = keys.iter().map(|(key, value)| format!("{key}: {value}")).collect();
        Some(Correction::to([("health", format!("{{{}}}", keys.join(", ")))]))
    }

    /// Converts `resources` outside of `deploy`, with or without the level `limits`.
    fn resources(&self, value: NodeId) -> Option<Correction> {
        let limits = self.limits("resources.", value).or_else(|| self.limits("resources.limits.", value))?;
        // Kubernetes counts processors in other units, such as `500m`.
        let is_valid =
            limits.entries.iter().all(|(key, value)| key != "cpus" || value.parse::<f64>().is_ok());
        is_valid.then(|| limits.for_review())
    }

    /// Converts `deploy`, or its part at `path`, if it has only limits, `replicas`, and settings of Swarm that have a key here.
    fn limits(&self, path: &str, part: NodeId) -> Option<Correction> {
        let mut correction = Correction::to([]);
        let mut sections = vec![(path.to_owned(), part)];
        while let Some((prefix, section)) = sections.pop() {
            for (key, value) in self.tree.entries(section)? {
                let path = format!("{prefix}{}", self.text(*key)?);
                // Kubernetes has the singular.
                let path = if path == "resources.limits.cpu" { path + "s" } else { path };
                // `deploy` converts these two.
                if path == "mode" || path == "placement" {
                    correction = correction.for_review();
                    continue;
                }
                let mut keys = LIMIT_KEYS.iter().chain(&SWARM_KEYS);
                let (name, own) = keys.find(|(name, _)| name.starts_with(&path))?;
                if *name == path {
                    correction.entries.push(((*own).to_owned(), amount(self.text(*value)?)));
                } else {
                    sections.push((path + ".", *value));
                }
            }
        }
        Some(correction)
    }

    fn deploy(&self, part: NodeId) -> Option<Correction> {
        let mut correction = self.limits("", part)?;
        if let Some((_, placement)) = self.find(part, &["placement"]) {
            correction.entries.push(("placement".to_owned(), word(self.constrained_node(placement)?)));
        } else if self.field(part, "mode") == Some("global") {
            correction.entries.push(("placement".to_owned(), self.all_pools()));
        }
        match self.field(part, "mode") {
            None | Some("global" | "replicated") => Some(correction),
            Some(_) => None,
        }
    }

    /// Returns the name in `{constraints: [node.hostname == NAME]}`.
    fn constrained_node(&self, placement: NodeId) -> Option<&str> {
        let [(_, constraints)] = self.tree.entries(placement)? else { return None };
        let [constraint] = self.texts(*constraints)?[..] else { return None };
        Some(constraint.strip_prefix("node.hostname")?.trim_start().strip_prefix("==")?.trim())
    }
}

/// Formats a number or a duration, which needs no quotes.
fn amount(text: &str) -> String {
    let is_plain = !text.is_empty() && text.chars().all(|sign| sign.is_ascii_alphanumeric() || sign == '.');
    if is_plain { text.to_owned() } else { word(text) }
}
