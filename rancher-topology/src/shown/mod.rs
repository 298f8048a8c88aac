//! The resolved topology as plain values, with every default and its reason. serde and `rancher-gen show` print them.
//!
//! They have the keys of the topology file, and add derived data: nodes, tunnels and placements.

mod databases;
mod kubernetes;
mod load_balancers;
mod network;
mod nodes;
mod resolved;
mod services;
mod values;

use serde::ser::{Serialize, SerializeMap, Serializer};

pub use resolved::resolved;

use crate::topology::Topology;

/// A value of the resolved topology.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Shown {
    /// A string.
    Text(String),
    /// A whole number.
    Number(u64),
    /// `true` or `false`.
    Truth(bool),
    /// A list.
    List(Vec<Shown>),
    /// Keys with their values, in the order of the topology file's reference.
    Map(Vec<(String, Shown)>),
    /// A default and its reason.
    Assumed(Box<Shown>, String),
}

/// A default is written as `{"value": …, "assumed": "the reason"}`. The result is not a valid topology file.
impl Serialize for Topology {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        resolved(self).serialize(serializer)
    }
}

impl Serialize for Shown {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Text(text) => serializer.serialize_str(text),
            Self::Number(number) => serializer.serialize_u64(*number),
            Self::Truth(truth) => serializer.serialize_bool(*truth),
            Self::List(items) => serializer.collect_seq(items),
            Self::Map(entries) => serializer.collect_map(entries.iter().map(|(key, value)| (key, value))),
            Self::Assumed(value, reason) => {
                let mut map = serializer.serialize_map(Some(2))?;
                map.serialize_entry("value", value)?;
                map.serialize_entry("assumed", reason)?;
                map.end()
            }
        }
    }
}
