//! Writes a [`Document`] as a topology file. `value` lists what the file has to say, and `print` lays it out.
//!
//! It works through `Serialize`, so a new key needs no code here. The comments come from a `Layout`.

pub(crate) mod print;
pub(crate) mod value;

use std::collections::{HashMap, HashSet};

use indexmap::IndexMap;

use self::value::Value;
use super::merge::MERGE;
use super::{Document, KeyPath, Product, Service};

/// The comments and anchors of a written file. They do not change the topology.
///
/// ```
/// use rancher_topology::prelude::*;
///
/// let mut layout = Layout::default();
/// layout.comment(&[], "Generated from the inventory.");
/// let file = Document::new("shop".parse()?, Network::derived());
/// assert_eq!(file.to_yaml_with(&layout), "# Generated from the inventory.\n\nname: shop\n");
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Clone, Default)]
pub struct Layout {
    comments: Comments,
    shared: Vec<Shared>,
}

/// The comments of a key, and those of the keys below it.
#[derive(Debug, Clone, Default)]
struct Comments {
    lines: Vec<String>,
    below: HashMap<String, Self>,
}

#[derive(Debug, Clone)]
struct Shared {
    name: String,
    services: Vec<String>,
    variables: Vec<String>,
}

impl Layout {
    /// Adds a comment to the key at a path, such as `["services", "web", "image"]`. The empty path is the top of the
    /// file. A comment for a key that the file lacks is left out.
    pub fn comment(&mut self, path: &[&str], text: &str) {
        let place =
            path.iter().fold(&mut self.comments, |own, key| own.below.entry((*key).to_owned()).or_default());
        place.lines.extend(text.split('\n').map(str::to_owned));
    }

    /// Writes variables of several services once, under an anchor. A variable stays in the services unless all of them
    /// have the same value for it.
    pub fn share_variables(&mut self, name: &str, services: &[&str], variables: &[&str]) {
        let owned = |words: &[&str]| words.iter().map(|word| (*word).to_owned()).collect();
        let name = name.replace(|sign: char| !sign.is_ascii_alphanumeric(), "-");
        self.shared.push(Shared { name, services: owned(services), variables: owned(variables) });
    }
}

impl Document {
    /// Returns the text of a topology file, without the keys that are not set. [`read`](super::read) gives the same
    /// document back. A document that was read for an environment becomes a file for that environment alone.
    #[must_use]
    pub fn to_yaml(&self) -> String {
        self.to_yaml_with(&Layout::default())
    }

    /// Like [`Self::to_yaml`], with comments and anchors.
    #[must_use]
    pub fn to_yaml_with(&self, layout: &Layout) -> String {
        let mut file = self.written();
        share(&mut file, &layout.shared);
        print::file(&file, &layout.comments)
    }

    /// Returns the text of [`Self::to_yaml`], and the paths of the lists that it has as a single value.
    pub(crate) fn to_yaml_and_bare_lists(&self) -> (String, HashSet<KeyPath>) {
        let mut paths = HashSet::new();
        let file = self.written();
        let mut open = vec![(KeyPath::default(), &file)];
        while let Some((path, value)) = open.pop() {
            match value {
                Value::OnlyItem(_) => drop(paths.insert(path)),
                Value::List(items) => {
                    open.extend(
                        items.iter().enumerate().map(|(index, item)| (path.clone().index(index), item)),
                    );
                }
                Value::Map(entries) => {
                    open.extend(entries.iter().map(|(key, value)| (path.clone().key(key), value)));
                }
                Value::Word(_) | Value::Text(_) | Value::Anchor(..) => {}
            }
        }
        (print::file(&file, &Comments::default()), paths)
    }

    fn written(&self) -> Value {
        let mut file = value::of(self);
        let mut subnets =
            self.network.subnets.keys().chain(self.network.is_derived().then_some(&self.network.name));
        shorten(&mut file, subnets.next().filter(|_| subnets.next().is_none()).map(|name| name.as_str()));
        for (name, service) in &self.services {
            if service.publishes_nothing {
                write_empty_publish(&mut file, name);
            }
        }
        if self.network.is_derived() {
            omit_network(&mut file);
        }
        file
    }
}

/// Replaces the key that only `Serialize` needs with what people write.
fn write_empty_publish(file: &mut Value, service: &str) {
    let Value::Map(sections) = file else { return };
    if let Some(Value::Map(services)) = sections.get_mut("services")
        && let Some(Value::Map(keys)) = services.get_mut(service)
    {
        keys.shift_remove("publishes-nothing");
        keys.entry("publish".to_owned()).or_insert(Value::List(Vec::new()));
    }
}

/// Two documents are equal if they write the same file. So the order of entries counts, and locations do not.
impl PartialEq for Document {
    fn eq(&self, other: &Self) -> bool {
        self.to_yaml() == other.to_yaml()
    }
}

impl Eq for Document {}

/// Compares the keys. Locations do not count, nor does the order within a mapping.
impl PartialEq for Service {
    fn eq(&self, other: &Self) -> bool {
        value::of(self) == value::of(other)
    }
}

impl Eq for Service {}

/// Compares the keys. Locations do not count, nor does the order within a mapping.
impl PartialEq for Product {
    fn eq(&self, other: &Self) -> bool {
        value::of(self) == value::of(other)
    }
}

impl Eq for Product {}

pub(super) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// Removes the placeholders of a derived network.
fn omit_network(file: &mut Value) {
    let Some(network) = file.at(&["network"]).and_then(Value::entries) else { return };
    network.retain(|key, _| !matches!(key.as_str(), "name" | "cidr" | "subnets"));
    if network.is_empty()
        && let Some(sections) = file.entries()
    {
        sections.shift_remove("network");
    }
}

/// Uses the short forms that `forms` reads.
fn shorten(file: &mut Value, only_subnet: Option<&str>) {
    for pool in file.values_at("nodes") {
        for host in pool.values_at("hosts") {
            if let Some(address) = host.entries().filter(|all| all.len() == 1).map(|all| all[0].clone()) {
                *host = address;
            }
        }
        if let Some(keys) = pool.entries().filter(|all| all.contains_key("hosts")) {
            keys.retain(|key, value| {
                key != "first-address" || value.entries().is_some_and(|all| !all.is_empty())
            });
        }
        let Some(addresses) = pool.at(&["first-address"]) else { continue };
        let only = addresses.entries().filter(|all| all.len() == 1);
        if let Some(address) = only.and_then(|all| all.get(only_subnet?).cloned()) {
            *addresses = address;
        }
    }
    for endpoint in file.values_at("endpoints") {
        if let Some(addresses) = endpoint.at(&["addresses"]).filter(|own| own.text() == "0.0.0.0/0") {
            *addresses = Value::OnlyItem("internet".to_owned());
        }
    }
    for service in file.values_at("services") {
        if let Some(build) = service.at(&["build"])
            && let Some(context) =
                build.entries().filter(|all| all.len() == 1).and_then(|all| all.get("context").cloned())
        {
            *build = context;
        }
        if let Some(health) = service.at(&["health"]) {
            shorten_health(health);
        }
        if let Some(Value::List(files)) = service.at(&["secrets"]) {
            for file in files.iter_mut() {
                if let Some(name) = file.entries().filter(|all| all.len() == 1).map(|all| all[0].clone()) {
                    *file = name;
                }
            }
        }
    }
}

fn shorten_health(health: &mut Value) {
    let has_only_probe = health.entries().is_some_and(|all| all.len() == 1);
    let Some(Value::List(words)) = health.at(&["probe", "command"]) else { return };
    let (path, short): (&[&str], _) = match words.iter().map(Value::text).collect::<Vec<_>>()[..] {
        [] if has_only_probe => (&[], "image"),
        [] => (&["probe"], "image"),
        ["NONE"] if has_only_probe => (&[], "none"),
        ["/bin/sh", "-c", script] if !script.trim().is_empty() => (&["probe", "command"], script),
        // The reader takes these words for Compose's prefix.
        ["CMD" | "CMD-SHELL", ..] => return words.insert(0, Value::Text("CMD".to_owned())),
        _ => return,
    };
    let short = Value::Text(short.to_owned());
    if let Some(long) = health.at(path) {
        *long = short;
    }
}

/// Moves shared variables into `x-` keys above `services`.
fn share(file: &mut Value, all: &[Shared]) {
    let mut anchors = IndexMap::new();
    for Shared { name, services, variables } in all {
        let Some(common) = common_variables(file, services, variables) else { continue };
        let numbered = (2..).map(|number| format!("{name}-{number}"));
        let name = std::iter::once(name.clone())
            .chain(numbered)
            .find(|name| !name.is_empty() && !anchors.contains_key(name));
        let name = name.unwrap_or_default();
        for service in services.iter().collect::<HashSet<_>>() {
            let Some(own) = environment(file, service) else { continue };
            own.retain(|key, _| !common.contains_key(key));
            let alias = Value::Word(format!("*{name}"));
            match own.get_mut(MERGE) {
                Some(Value::List(aliases)) => aliases.push(alias),
                Some(first) => *first = Value::List(vec![first.clone(), alias]),
                None => drop(own.shift_insert(0, MERGE.to_owned(), alias)),
            }
        }
        anchors.insert(name, common);
    }
    let Some(sections) = file.entries() else { return };
    let Some(position) = sections.get_index_of("services") else { return };
    let rest = sections.split_off(position);
    sections.extend(anchors.into_iter().map(|(name, all)| (format!("x-{name}"), Value::Anchor(name, all))));
    sections.extend(rest);
}

fn environment<'v>(file: &'v mut Value, service: &str) -> Option<&'v mut IndexMap<String, Value>> {
    file.at(&["services", service, "environment"])?.entries()
}

fn common_variables(
    file: &mut Value,
    services: &[String],
    variables: &[String],
) -> Option<IndexMap<String, Value>> {
    let first = environment(file, services.first()?)?;
    let mut common: IndexMap<String, Value> =
        variables.iter().filter_map(|key| Some((key.clone(), first.get(key)?.clone()))).collect();
    common.shift_remove(MERGE);
    for service in services {
        let own = environment(file, service)
            .filter(|own| !matches!(own.get(MERGE), Some(Value::Text(_) | Value::Map(_))))?;
        common.retain(|key, value| own.get(key) == Some(value));
    }
    (!common.is_empty()).then_some(common)
}
