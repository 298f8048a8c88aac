//! An entry of `environments` as a value. `environments` merges the entries of a text.

use std::borrow::Cow;
use std::fmt;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::{self, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::{Map, Value};

use super::write::{print, value};
use super::{Named, words};

/// The newtype name that identifies [`Overrides`] to this crate's deserializer.
pub(super) const OVERRIDES: &str = "$rancher_topology::Overrides";

/// The keys in which one environment differs from the rest of the file.
///
/// Each variant needs an entry, also one that differs in nothing. A document that was read from text has one environment merged into it. Its entries here are empty, and are not written.
///
/// ```
/// use rancher_topology::document::Overrides;
/// use rancher_topology::prelude::*;
///
/// let mut site = Builder::new("shop", Edition::E2027);
/// site.pool("app", Os::Debian13, "docker-29").hosts([("shop-1", "10.0.0.2".parse()?)]);
/// site.service("web", "example/shop:1.0.0");
/// let mut file = site.finish()?;
///
/// let mut staging = Overrides::default();
/// staging.set(&["services", "web", "image"], "example/shop:1.1.0")?;
/// file.environments.insert("production".parse()?, Overrides::default().into());
/// file.environments.insert("staging".parse()?, staging.into());
///
/// let topology = Topology::from_yaml_in(&file.to_yaml(), Some("staging"))?;
/// assert_eq!(topology.services[0].image(), Some("example/shop:1.1.0"));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Clone, PartialEq, Eq, Default)]
#[non_exhaustive]
pub struct Overrides {
    keys: Map<String, Value>,
    is_from_text: bool,
}

impl Overrides {
    /// Sets the value at a path of keys. `None` removes a key of the shared part. [`Overrides`] has an example.
    ///
    /// As in a file, a mapping is merged into the shared one by its keys, and a new name adds an entry.
    ///
    /// # Errors
    /// Fails if the path is empty, or if a topology file has no form for the value.
    pub fn set(&mut self, path: &[&str], value: impl Serialize) -> Result<&mut Self, serde_json::Error> {
        let (last, parents) = path.split_last().ok_or_else(|| de::Error::custom("the path is empty"))?;
        // The writer leaves out the keys that are not set. Here, their nulls would remove shared values.
        let json = value::try_of(&value).and_then(|value| words::json(&print::one_line(&value)));
        let json = json.ok_or_else(|| de::Error::custom("a topology file has no form for this value"))?;
        set_below(&mut self.keys, parents, last, serde_json::from_str(&json)?);
        self.is_from_text = false;
        Ok(self)
    }
}

fn set_below(mapping: &mut Map<String, Value>, parents: &[&str], key: &str, value: Value) {
    let Some((parent, rest)) = parents.split_first() else {
        mapping.insert(key.to_owned(), value);
        return;
    };
    let place = mapping.entry(*parent).or_insert(Value::Null);
    let mut inner = if let Value::Object(inner) = place.take() { inner } else { Map::new() };
    set_below(&mut inner, rest, key, value);
    *place = Value::Object(inner);
}

pub(crate) fn are_from_text(environments: &Named<Overrides>) -> bool {
    environments.values().all(|overrides| overrides.is_from_text)
}

/// Serializes the environments that a program has made.
pub(super) fn of_program<S: Serializer>(
    environments: &Named<Overrides>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.collect_map(environments.iter().filter(|(_, overrides)| !overrides.is_from_text))
}

impl Serialize for Overrides {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.keys.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Overrides {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Keys;

        impl<'de> Visitor<'de> for Keys {
            type Value = Overrides;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("the keys of an environment")
            }

            // This crate's deserializer decodes the keys after their merge, and passes nothing here.
            fn visit_unit<E: de::Error>(self) -> Result<Overrides, E> {
                Ok(Overrides { keys: Map::new(), is_from_text: true })
            }

            fn visit_newtype_struct<D: Deserializer<'de>>(self, keys: D) -> Result<Overrides, D::Error> {
                Ok(Overrides { keys: Map::deserialize(keys)?, is_from_text: false })
            }
        }

        deserializer.deserialize_newtype_struct(OVERRIDES, Keys)
    }
}

impl JsonSchema for Overrides {
    fn schema_name() -> Cow<'static, str> {
        "Overrides".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "type": "object",
            "description": "Any top-level keys. A mapping is merged key by key, a list replaces the shared list, and `~` removes a key.",
        })
    }
}
