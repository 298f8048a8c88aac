//! A value with its location in the topology file.

use std::borrow::Cow;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::marker::PhantomData;
use std::ops::{Deref, DerefMut};
use std::str::FromStr;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::de::{self, Deserialize, Deserializer, SeqAccess, Visitor};

use super::OneOrMany;
use crate::diagnostic::Span;
use crate::scalar::{DnsName, DomainName, PortNumber};

/// The newtype name that identifies a [`Spanned`] to this crate's deserializer.
pub(crate) const SPANNED: &str = "$rancher_topology::Spanned";

/// A value with its location in the topology file. Equality and hashing ignore the location.
#[derive(Debug, Clone, Default)]
pub struct Spanned<T> {
    /// The value.
    pub value: T,
    /// The location in the topology file.
    pub span: Span,
}

impl<T> Spanned<T> {
    /// Creates a value with a location.
    pub const fn new(value: T, span: Span) -> Self {
        Self { value, span }
    }
}

/// A value that is in no file yet.
impl<T> From<T> for Spanned<T> {
    fn from(value: T) -> Self {
        Self::new(value, Span::default())
    }
}

impl<T: FromStr> FromStr for Spanned<T> {
    type Err = T::Err;

    fn from_str(text: &str) -> Result<Self, T::Err> {
        text.parse::<T>().map(Self::from)
    }
}

impl<T> DerefMut for Spanned<T> {
    fn deref_mut(&mut self) -> &mut T {
        &mut self.value
    }
}

impl<T> Deref for Spanned<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

impl<T: PartialEq> PartialEq for Spanned<T> {
    fn eq(&self, other: &Self) -> bool {
        self.value == other.value
    }
}

impl<T: Eq> Eq for Spanned<T> {}

impl<T: Hash> Hash for Spanned<T> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.value.hash(state);
    }
}

impl<T: serde::Serialize> serde::Serialize for Spanned<T> {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.value.serialize(serializer)
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Spanned<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Parts<T>(PhantomData<T>);

        impl<'de, T: Deserialize<'de>> Visitor<'de> for Parts<T> {
            type Value = Spanned<T>;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a value with its location")
            }

            fn visit_seq<A: SeqAccess<'de>>(self, mut parts: A) -> Result<Spanned<T>, A::Error> {
                let missing = || de::Error::custom("the deserializer provides no locations");
                let start = parts.next_element()?.ok_or_else(missing)?;
                let end = parts.next_element()?.ok_or_else(missing)?;
                let value = parts.next_element()?.ok_or_else(missing)?;
                Ok(Spanned { value, span: Span { start, end } })
            }
        }

        deserializer.deserialize_newtype_struct(SPANNED, Parts(PhantomData))
    }
}

/// Deserializes a port into a `u16` or a `Spanned<u16>`.
pub(super) fn port<'de, D: Deserializer<'de>, T: From<Spanned<PortNumber>>>(
    deserializer: D,
) -> Result<T, D::Error> {
    Spanned::<PortNumber>::deserialize(deserializer).map(T::from)
}

pub(super) fn optional_port<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<Spanned<u16>>, D::Error> {
    Ok(Option::<Spanned<PortNumber>>::deserialize(deserializer)?.map(Spanned::from))
}

/// Deserializes host names that can start with a wildcard.
pub(super) fn domains<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<OneOrMany<Spanned<DnsName>>, D::Error> {
    let all = OneOrMany::<Spanned<DomainName>>::deserialize(deserializer)?;
    Ok(all.0.into_iter().map(|own| Spanned::new(own.value.0, own.span)).collect())
}

/// Deserializes host names that can also end with a path.
pub(super) fn site_addresses<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<OneOrMany<Spanned<DnsName>>, D::Error> {
    let all = OneOrMany::<Spanned<crate::scalar::SiteAddress>>::deserialize(deserializer)?;
    Ok(all.0.into_iter().map(|address| Spanned::new(address.value.0, address.span)).collect())
}

impl From<Spanned<PortNumber>> for Spanned<u16> {
    fn from(port: Spanned<PortNumber>) -> Self {
        Self::new(port.value.into(), port.span)
    }
}

impl From<Spanned<PortNumber>> for u16 {
    fn from(port: Spanned<PortNumber>) -> Self {
        port.value.into()
    }
}

impl<T: JsonSchema> JsonSchema for Spanned<T> {
    fn inline_schema() -> bool {
        T::inline_schema()
    }

    fn schema_name() -> Cow<'static, str> {
        T::schema_name()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        T::json_schema(generator)
    }
}
