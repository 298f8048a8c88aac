//! A setting that the word `none` declines.

use std::borrow::Cow;
use std::fmt;
use std::marker::PhantomData;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::value::MapAccessDeserializer;
use serde::de::{self, MapAccess, Unexpected, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::Spanned;

/// The newtype name that identifies an [`OrNone`] to this crate's deserializer.
pub(super) const OR_NONE: &str = "$rancher_topology::OrNone";

pub(super) const NONE: &str = "none";

/// The value of a key such as `backup`. The word `none` is a decision, unlike a missing key, which gets a default or a refusal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum OrNone<T> {
    /// The setting.
    Set(Spanned<T>),
    /// The word `none`.
    None,
}

impl<T> OrNone<T> {
    /// Returns the setting, unless the file declines it.
    #[must_use]
    pub const fn get(&self) -> Option<&Spanned<T>> {
        match self {
            Self::Set(value) => Some(value),
            Self::None => None,
        }
    }
}

impl<T> From<T> for OrNone<T> {
    fn from(value: T) -> Self {
        Self::Set(value.into())
    }
}

impl<T: Serialize> Serialize for OrNone<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Set(value) => value.serialize(serializer),
            Self::None => serializer.serialize_unit_variant("OrNone", 1, NONE),
        }
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for OrNone<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_newtype_struct(OR_NONE, Choice(PhantomData))
    }
}

struct Choice<T>(PhantomData<T>);

impl<'de, T: Deserialize<'de>> Visitor<'de> for Choice<T> {
    type Value = OrNone<T>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a mapping or `none`")
    }

    // This crate's deserializer passes a setting on like this, so that its errors keep their locations.
    fn visit_some<D: Deserializer<'de>>(self, setting: D) -> Result<Self::Value, D::Error> {
        Spanned::deserialize(setting).map(OrNone::Set)
    }

    fn visit_newtype_struct<D: Deserializer<'de>>(self, value: D) -> Result<Self::Value, D::Error> {
        value.deserialize_any(self)
    }

    fn visit_map<A: MapAccess<'de>>(self, entries: A) -> Result<Self::Value, A::Error> {
        T::deserialize(MapAccessDeserializer::new(entries)).map(OrNone::from)
    }

    fn visit_str<E: de::Error>(self, word: &str) -> Result<Self::Value, E> {
        if word == NONE { Ok(OrNone::None) } else { Err(E::invalid_value(Unexpected::Str(word), &self)) }
    }
}

impl<T: JsonSchema> JsonSchema for OrNone<T> {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        format!("{}OrNone", T::schema_name()).into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        json_schema!({ "anyOf": [generator.subschema_for::<T>(), { "const": NONE }] })
    }
}
