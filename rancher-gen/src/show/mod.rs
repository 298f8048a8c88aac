//! The resolved topology as YAML or JSON, with every default and its reason.
//!
//! The output uses the keys of the topology file and adds the omitted values. It is not a valid topology file, because
//! it also lists derived data: nodes, tunnels and placements.
//!
//! **Not stable:** this module exists for `rancher-gen show`. See [Stability](crate#stability).

mod yaml;

use rancher_topology::{Topology, shown};
use serde::ser::{Serialize, SerializeMap, SerializeSeq, Serializer};

/// Returns the resolved topology: the file's values, derived values, and every default with its reason.
#[must_use]
pub fn resolved(topology: &Topology) -> Shown {
    of_model(shown::resolved(topology))
}

/// The model has the same type. This one is released, and has the printer for YAML.
fn of_model(value: shown::Shown) -> Shown {
    match value {
        shown::Shown::Text(text) => Shown::Text(text),
        shown::Shown::Number(number) => Shown::Number(number),
        shown::Shown::Truth(truth) => Shown::Truth(truth),
        shown::Shown::List(items) => Shown::List(items.into_iter().map(of_model).collect()),
        shown::Shown::Map(entries) => {
            Shown::Map(entries.into_iter().map(|(key, value)| (key, of_model(value))).collect())
        }
        shown::Shown::Assumed(value, reason) => Shown::Assumed(Box::new(of_model(*value)), reason),
    }
}

/// A value of the resolved topology.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Shown {
    /// A string.
    Text(String),
    /// A whole number.
    Number(u64),
    /// A boolean.
    Truth(bool),
    /// A list.
    List(Vec<Shown>),
    /// An ordered mapping.
    Map(Vec<(String, Shown)>),
    /// A default and its reason.
    Assumed(Box<Shown>, String),
}

impl Shown {
    /// Formats the value as YAML. Each default has a comment with its reason.
    #[must_use]
    pub fn to_yaml(&self) -> String {
        yaml::print(self)
    }
}

/// A default is serialised as `{"value": …, "assumed": "the reason"}`.
impl Serialize for Shown {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Text(text) => serializer.serialize_str(text),
            Self::Number(number) => serializer.serialize_u64(*number),
            Self::Truth(truth) => serializer.serialize_bool(*truth),
            Self::List(items) => {
                let mut list = serializer.serialize_seq(Some(items.len()))?;
                items.iter().try_for_each(|item| list.serialize_element(item))?;
                list.end()
            }
            Self::Map(entries) => {
                let mut map = serializer.serialize_map(Some(entries.len()))?;
                entries.iter().try_for_each(|(key, value)| map.serialize_entry(key, value))?;
                map.end()
            }
            Self::Assumed(value, reason) => {
                let mut map = serializer.serialize_map(Some(2))?;
                map.serialize_entry("value", value)?;
                map.serialize_entry("assumed", reason)?;
                map.end()
            }
        }
    }
}
