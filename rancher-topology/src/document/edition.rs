//! The format of a topology file.

use std::borrow::Cow;
use std::fmt;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

/// The format of a topology file. It selects no behaviour, and lets a program refuse a file that is too new for it.
///
/// ```
/// use rancher_topology::prelude::*;
///
/// let file = Builder::new("shop", Edition::E2027).finish()?;
/// assert_eq!(file.edition.map(|edition| edition.year()), Some(2027));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Edition {
    /// An earlier name of the same format.
    E2026,
    /// The present format.
    E2027,
}

impl Edition {
    /// The newest edition that this version reads.
    pub const NEWEST: Self = Self::E2027;

    const ALL: [Self; 2] = [Self::E2026, Self::E2027];

    /// Returns the number in the topology file.
    #[must_use]
    pub const fn year(self) -> u16 {
        match self {
            Self::E2026 => 2026,
            Self::E2027 => 2027,
        }
    }
}

impl fmt::Display for Edition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.year().fmt(f)
    }
}

impl<'de> Deserialize<'de> for Edition {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let year = u16::deserialize(deserializer)?;
        Self::ALL.into_iter().find(|edition| edition.year() == year).ok_or_else(|| {
            let newest = Self::NEWEST;
            let upgrade = if year > newest.year() { ", or upgrade rancher-gen" } else { "" };
            de::Error::custom(format!("this version has no edition {year}: write `{newest}`{upgrade}"))
        })
    }
}

impl Serialize for Edition {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_u16(self.year())
    }
}

impl JsonSchema for Edition {
    fn schema_name() -> Cow<'static, str> {
        "Edition".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "description": "The format of a topology file.",
            "type": "integer",
            "enum": Self::ALL,
        })
    }
}
