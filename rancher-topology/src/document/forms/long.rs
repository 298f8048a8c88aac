//! Compose's long forms of ports and volumes, read as their short forms.
//!
//! Source: Compose Specification, "ports" and "volumes", long syntax. `docker compose config` prints these forms.

use itertools::Itertools as _;

use super::Forms;
use crate::document::decode::truth;
use crate::document::source::{Kind, NodeId};
use crate::scalar::{PortRange, Protocol};

/// A long form and its conversion to the short form.
pub(super) struct Long {
    /// All keys that the long form can have here.
    keys: &'static [&'static str],
    short: fn(&Forms<'_>, NodeId) -> Option<String>,
    refused: &'static str,
    instead: &'static str,
}

/// `{target: 80, published: 8080}` is `8080:80`.
pub(super) const PORT: Long = Long {
    keys: &["target", "published", "host_ip", "protocol", "mode", "name", "app_protocol"],
    short: port,
    refused: "expected a port mapping with the keys `published` and `target`",
    instead: "write the node's port and the container's port: `8080:80`",
};

/// `{type: bind, source: /srv, target: /data}` is `/srv:/data`.
pub(super) const VOLUME: Long = Long {
    keys: &["type", "source", "target", "read_only", "bind", "volume"],
    short: volume,
    refused: "expected a bind mount or a volume with the keys `source` and `target`",
    instead: "write `/on/the/node:/in/the/container` or `VOLUME:/in/the/container`; for a tmpfs mount, write `tmpfs: /run`",
};

fn port(forms: &Forms<'_>, item: NodeId) -> Option<String> {
    let port = |key| {
        let range: PortRange = forms.field(item, key)?.parse().ok()?;
        (range.len() == 1).then_some(range)
    };
    let address = match forms.find(item, &["host_ip"]) {
        Some(_) => match forms.field(item, "host_ip")?.parse().ok()? {
            std::net::IpAddr::V4(address) => format!("{address}:"),
            std::net::IpAddr::V6(address) => format!("[{address}]:"),
        },
        None => String::new(),
    };
    let protocol = match forms.find(item, &["protocol"]) {
        Some(_) => {
            let protocol = forms.field(item, "protocol")?;
            [Protocol::Tcp, Protocol::Udp]
                .into_iter()
                .find(|one| protocol.eq_ignore_ascii_case(one.as_str()))?
        }
        None => Protocol::Tcp,
    };
    Some(format!("{address}{}:{}/{protocol}", port("published")?, port("target")?))
}

fn volume(forms: &Forms<'_>, item: NodeId) -> Option<String> {
    let has = |key| forms.find(item, &[key]).is_some();
    let access = match (has("read_only"), forms.field(item, "read_only").and_then(truth)) {
        (true, Some(true)) => Some("ro"),
        (true, None) => return None,
        _ => None,
    };
    let label = forms.find(item, &["bind"]).and_then(|(_, bind)| forms.field(bind, "selinux"));
    let modes = access.into_iter().chain(label).join(",");
    let access = if modes.is_empty() { modes } else { format!(":{modes}") };
    // Docker creates a missing folder for the short form as well.
    let is_plain = |(_, bind): (usize, NodeId)| match forms.kind(bind) {
        Kind::Mapping(options) => {
            options.iter().all(|(key, value)| match (forms.text(*key), forms.text(*value)) {
                (Some("create_host_path"), Some(value)) => truth(value) == Some(true),
                (Some("selinux"), Some("z" | "Z")) => label.is_some(),
                _ => false,
            })
        }
        kind => kind.is_null(),
    };
    let source = forms.field(item, "source")?;
    // Without `./`, the short form would name a volume.
    let prefix = match (has("type"), forms.field(item, "type").map(str::to_ascii_lowercase).as_deref()) {
        (true, Some("bind")) if !source.contains('/') => "./",
        (true, Some("bind" | "volume")) | (false, _) => "",
        _ => return None,
    };
    let has_no_options = ["bind", "volume"].iter().all(|key| forms.find(item, &[key]).is_none_or(is_plain));
    has_no_options.then(|| Some(format!("{prefix}{source}:{}{access}", forms.field(item, "target")?)))?
}

impl Forms<'_> {
    pub(super) fn field(&self, mapping: NodeId, key: &str) -> Option<&str> {
        self.text(self.find(mapping, &[key])?.1).map(str::trim)
    }

    /// Converts each long form in a list to its short form. Reports items that cannot be converted.
    pub(super) fn long(&mut self, value: NodeId, long: &Long) -> Option<Kind> {
        let items = match self.kind(value) {
            Kind::Sequence(items) => items.clone(),
            Kind::Mapping(_) => vec![value],
            Kind::Scalar { .. } => return None,
        };
        let mut read = Vec::with_capacity(items.len());
        for item in items {
            let Kind::Mapping(entries) = self.kind(item).clone() else {
                read.push(item);
                continue;
            };
            let is_known = |key: NodeId| self.text(key).is_some_and(|key| long.keys.contains(&key));
            let is_long = entries.iter().all(|(key, _)| is_known(*key));
            if let Some(short) = is_long.then(|| (long.short)(self, item)).flatten() {
                read.push(self.part(item, None, &short));
            } else {
                // The mapping can span many lines, so point at its first key.
                let first = entries.first().map_or(item, |(key, _)| *key);
                self.refuse(first, long.refused, long.instead);
            }
        }
        Some(Kind::Sequence(read))
    }
}
