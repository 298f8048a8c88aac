//! Compose's forms of health checks, restart policies, ulimits, extra hosts and secrets.
//!
//! Source: Compose Specification, "Services".

use super::Forms;
use crate::document::compose::{SERVICE_KEYS, Shape};
use crate::document::source::{Kind, NodeId};
use crate::scalar::{Ports, Protocol};

const HEALTH: &[&str] = &["health", "healthcheck"];

impl Forms<'_> {
    /// A backup can be written as its schedule.
    pub(super) fn backup(&mut self, value: NodeId) -> Option<Kind> {
        self.text(value).filter(|text| *text != crate::document::or_none::NONE)?;
        Some(Kind::Mapping(vec![(self.part(value, None, "schedule"), value)]))
    }

    pub(super) fn container(&mut self, service: NodeId) {
        for key in SERVICE_KEYS {
            let unfold: fn(&mut Self, NodeId) -> Option<Kind> = match key.shape {
                Shape::Arguments => Self::command,
                Shape::Pairs => |forms, value| forms.pairs(value, false),
                Shape::Ulimits => Self::ulimits,
                Shape::Hosts => Self::hosts,
                _ => continue,
            };
            self.each(service, &[&key.name.replace('_', "-"), key.name], unfold);
        }
        self.each(service, &["commands"], Self::named_commands);
        self.each(service, &["secrets"], Self::secrets);
        self.each(service, &["build"], Self::build);
        if let Some((_, build)) = self.find(service, &["build"]) {
            self.each(build, &["args"], |forms, value| forms.pairs(value, true));
            self.each(build, &["secrets"], Self::secrets);
        }
        self.each(service, &["backup", "backups"], Self::backup);
        self.restart_limit(service);
        self.each(service, HEALTH, Self::health_word);
        self.each(service, HEALTH, Self::health_path);
        let Some((_, health)) = self.find(service, HEALTH) else { return };
        self.each(health, &["probe"], |forms, value| forms.probe_path(service, value));
        self.each(health, &["probe"], |forms, value| {
            forms.is_word(value, "image").then(|| forms.probe(value, &[]))
        });
        if let Some((_, probe)) = self.find(health, &["probe"]) {
            self.each(probe, &["command"], Self::health_command);
        }
    }

    /// Splits each text under `commands` into its arguments.
    fn named_commands(&mut self, value: NodeId) -> Option<Kind> {
        let mut entries = self.tree.entries(value)?.to_vec();
        for (_, command) in &mut entries {
            if let Some(words) = self.command(*command) {
                *command = self.tree.add(self.span(*command), words);
            }
        }
        Some(Kind::Mapping(entries))
    }

    pub(super) fn build(&mut self, value: NodeId) -> Option<Kind> {
        self.text(value)?;
        Some(Kind::Mapping(vec![(self.part(value, None, "context"), value)]))
    }

    fn is_word(&self, value: NodeId, word: &str) -> bool {
        self.text(value).is_some_and(|text| text.trim().eq_ignore_ascii_case(word))
    }

    /// Returns `{command: WORDS}`.
    fn probe(&mut self, value: NodeId, words: &[&str]) -> Kind {
        let words = words.iter().map(|word| self.part(value, None, word)).collect();
        let command = self.tree.add(self.span(value), Kind::Sequence(words));
        Kind::Mapping(vec![(self.part(value, None, "command"), command)])
    }

    /// Converts `image` and `none` to the commands that have these meanings in Docker.
    fn health_word(&mut self, value: NodeId) -> Option<Kind> {
        let words: &[&str] = if self.is_word(value, "none") {
            &["NONE"]
        } else {
            self.is_word(value, "image").then_some(&[])?
        };
        let probe = self.probe(value, words);
        let probe = self.tree.add(self.span(value), probe);
        Some(Kind::Mapping(vec![(self.part(value, None, "probe"), probe)]))
    }

    /// Converts `health: PATH` to `health: {probe: PATH}`.
    fn health_path(&mut self, value: NodeId) -> Option<Kind> {
        self.path(value)?;
        Some(Kind::Mapping(vec![(self.part(value, None, "probe"), value)]))
    }

    pub(super) fn path(&self, value: NodeId) -> Option<&str> {
        self.text(value).map(str::trim).filter(|text| text.starts_with('/'))
    }

    /// Converts a path to an HTTP probe of the service's first port.
    fn probe_path(&mut self, service: NodeId, value: NodeId) -> Option<Kind> {
        let path = self.path(value)?.to_owned();
        let Some(port) = self.first_port(service) else {
            // A misspelt key and a wrong port have their own errors.
            let is_port =
                |item: &NodeId| self.text(*item).is_some_and(|text| text.trim().parse::<Ports>().is_ok());
            let has_other_error = match self.find(service, &["listen"]) {
                Some((_, ports)) => !self.kind(ports).is_null() && !self.items(ports).iter().all(is_port),
                None => self.has(service, "Service", "listen"),
            };
            if !has_other_error {
                self.refuse(
                    value,
                    "this health check has no port",
                    "write the service's TCP port: `listen: 3000`",
                );
            }
            // This probe causes no second error.
            return Some(self.probe(value, &["true"]));
        };
        let fields = [("port", port.to_string()), ("path", path)];
        let fields = fields.map(|(key, text)| (self.part(value, None, key), self.part(value, None, &text)));
        let request = self.tree.add(self.span(value), Kind::Mapping(fields.into()));
        Some(Kind::Mapping(vec![(self.part(value, None, "http"), request)]))
    }

    /// Returns the first TCP port of `listen`, or else the first one that `publish` leads to.
    fn first_port(&self, service: NodeId) -> Option<u16> {
        let lists = [&["listen"], super::PUBLISH].into_iter().filter_map(|keys| self.find(service, keys));
        let mut items = lists.flat_map(|(_, value)| self.items(value));
        items.find_map(|item| {
            let ports: Ports = self.text(item)?.trim().rsplit([':', '>']).next()?.parse().ok()?;
            (ports.protocol == Protocol::Tcp).then(|| ports.range.first())
        })
    }

    /// Converts `restart: on-failure:5` to `restart: on-failure` and `restart-limit: 5`.
    fn restart_limit(&mut self, service: NodeId) {
        let Some((position, value)) = self.find(service, &["restart"]) else { return };
        let written = self.text(value).unwrap_or_default().trim().to_ascii_lowercase();
        let Some(limit) = written.strip_prefix("on-failure:") else { return };
        let [policy, key, limit] =
            ["on-failure", "restart-limit", limit].map(|text| self.part(value, None, text));
        let has_limit = self.find(service, &["restart-limit"]).is_some();
        if has_limit {
            self.refuse(value, "the limit of restarts is set twice", "remove `restart-limit`");
        }
        if let Kind::Mapping(entries) = &mut self.tree.nodes[service].kind {
            entries[position].1 = policy;
            entries.extend((!has_limit).then_some((key, limit)));
        }
    }

    /// Converts the forms of Compose's `test` to arguments. A string is a shell script.
    fn health_command(&mut self, value: NodeId) -> Option<Kind> {
        let script = match self.kind(value) {
            Kind::Sequence(words) => match (self.text(*words.first()?)?, &words[1..]) {
                ("CMD", rest) => return Some(Kind::Sequence(rest.to_vec())),
                ("CMD-SHELL", [script]) => *script,
                _ => return None,
            },
            _ => value,
        };
        self.text(script).filter(|text| !text.trim().is_empty())?;
        Some(Kind::Sequence(vec![self.part(value, None, "/bin/sh"), self.part(value, None, "-c"), script]))
    }

    /// Converts each `{soft: 1, hard: 2}` to `1:2`.
    fn ulimits(&mut self, value: NodeId) -> Option<Kind> {
        let Kind::Mapping(mut limits) = self.kind(value).clone() else { return None };
        for (_, limit) in &mut limits {
            if matches!(self.kind(*limit), Kind::Mapping(entries) if entries.len() == 2)
                && let (Some(soft), Some(hard)) = (self.field(*limit, "soft"), self.field(*limit, "hard"))
            {
                *limit = self.part(*limit, None, &format!("{soft}:{hard}"));
            }
        }
        Some(Kind::Mapping(limits))
    }

    /// Converts `{NAME: ADDRESS}` to `["NAME:ADDRESS"]`.
    fn hosts(&mut self, value: NodeId) -> Option<Kind> {
        let Kind::Mapping(hosts) = self.kind(value).clone() else { return None };
        let list = hosts.into_iter().map(|(name, address)| {
            let [host, address] = [name, address].map(|node| self.text(node).unwrap_or_default());
            self.part(name, None, &format!("{host}:{address}"))
        });
        Some(Kind::Sequence(list.collect()))
    }

    /// Converts each `NAME` to `{source: NAME}`.
    fn secrets(&mut self, value: NodeId) -> Option<Kind> {
        let mut items = match self.kind(value) {
            Kind::Sequence(items) => items.clone(),
            _ => self.text(value).map(|_| vec![value])?,
        };
        for item in &mut items {
            if self.text(*item).is_some() {
                let key = self.part(*item, None, "source");
                *item = self.tree.add(self.span(*item), Kind::Mapping(vec![(key, *item)]));
            }
        }
        Some(Kind::Sequence(items))
    }
}
