//! A value with its location in the topology file.

use std::borrow::{Borrow, Cow};
use std::fmt;
use std::hash::{Hash, Hasher};
use std::marker::PhantomData;
use std::ops::{Deref, DerefMut};
use std::str::FromStr;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::de::value::StrDeserializer;
use serde::de::{self, Deserialize, Deserializer, SeqAccess, Visitor};

use super::OneOrMany;
use crate::diagnostic::Span;
use crate::scalar::{DnsName, DomainName, Key, Name, PortNumber};

/// The newtype name that identifies a [`Spanned`] to this crate's deserializer.
pub(crate) const SPANNED: &str = "$rancher_topology::Spanned";

/// A value with its location in the topology file. Equality and hashing ignore the location.
///
/// It dereferences to its value, and `parse` or `into` creates one. serde leaves the location out.
///
/// ```
/// use rancher_topology::prelude::*;
///
/// let text = "name: shop\nnodes: {}\n";
/// let file = rancher_topology::document::read(text).document.ok_or("the file is invalid")?;
/// assert_eq!(&text[file.name.span.start..file.name.span.end], "shop");
/// assert_eq!(file.name, "shop".parse::<Spanned<Name>>()?);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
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

impl PartialEq<&str> for Spanned<Name> {
    fn eq(&self, other: &&str) -> bool {
        self.value == *other
    }
}

impl PartialEq<str> for Spanned<Name> {
    fn eq(&self, other: &str) -> bool {
        self.value == *other
    }
}

/// Lets a text look up an entry: `file.services["web"]`.
impl Borrow<str> for Spanned<Name> {
    fn borrow(&self) -> &str {
        &self.value
    }
}

/// Lets a text look up an entry: `service.labels["owner"]`.
impl Borrow<str> for Spanned<Key> {
    fn borrow(&self) -> &str {
        &self.value
    }
}

impl<T: fmt::Display> fmt::Display for Spanned<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.value.fmt(f)
    }
}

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

            // Other formats have no locations.
            fn visit_newtype_struct<D: Deserializer<'de>>(self, value: D) -> Result<Spanned<T>, D::Error> {
                T::deserialize(value).map(Spanned::from)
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

/// A port that can be a number or a text. JSON tells the two apart.
struct AnyPort(PortNumber);

impl<'de> Deserialize<'de> for AnyPort {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct NumberOrText;

        impl Visitor<'_> for NumberOrText {
            type Value = AnyPort;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a TCP port from 1 to 65535")
            }

            fn visit_str<E: de::Error>(self, port: &str) -> Result<AnyPort, E> {
                PortNumber::deserialize(StrDeserializer::new(port)).map(AnyPort)
            }

            fn visit_u64<E: de::Error>(self, port: u64) -> Result<AnyPort, E> {
                self.visit_str(&port.to_string())
            }

            fn visit_i64<E: de::Error>(self, port: i64) -> Result<AnyPort, E> {
                self.visit_str(&port.to_string())
            }

            fn visit_bool<E: de::Error>(self, word: bool) -> Result<AnyPort, E> {
                self.visit_str(&word.to_string())
            }
        }

        deserializer.deserialize_any(NumberOrText)
    }
}

/// Deserializes a port into a `u16` or a `Spanned<u16>`.
pub(super) fn port<'de, D: Deserializer<'de>, T: From<Spanned<PortNumber>>>(
    deserializer: D,
) -> Result<T, D::Error> {
    let port = Spanned::<AnyPort>::deserialize(deserializer)?;
    Ok(Spanned::new(port.value.0, port.span).into())
}

pub(super) fn optional_port<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<Spanned<u16>>, D::Error> {
    let port = Option::<Spanned<AnyPort>>::deserialize(deserializer)?;
    Ok(port.map(|port| Spanned::new(port.value.0.get(), port.span)))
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

    fn schema_id() -> Cow<'static, str> {
        T::schema_id()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        T::json_schema(generator)
    }
}
