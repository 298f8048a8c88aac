//! Versions of software, and database engines.

mod rds;

use std::fmt;
use std::str::FromStr;

use thiserror::Error;

use super::Refusal;

/// A version of up to three numbers; missing ones count as 0 when compared.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Version {
    text: String,
    parts: [u32; 3],
}

impl Version {
    pub(super) fn zero() -> Self {
        Self { text: "0".to_owned(), parts: [0; 3] }
    }

    /// Returns whether only the major version was written.
    pub(crate) fn is_major_only(&self) -> bool {
        !self.text.contains('.')
    }

    /// Returns whether the version is `major.minor` or later.
    #[must_use]
    pub fn at_least(&self, major: u32, minor: u32) -> bool {
        (self.parts[0], self.parts[1]) >= (major, minor)
    }

    /// The numbers as written: one to three.
    pub(crate) fn numbers(&self) -> &[u32] {
        &self.parts[..self.text.split('.').count()]
    }

    /// The major version.
    #[must_use]
    pub const fn major(&self) -> u32 {
        self.parts[0]
    }

    /// The minor version.
    #[must_use]
    pub const fn minor(&self) -> u32 {
        self.parts[1]
    }
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.text)
    }
}

pub(super) fn version(text: &str) -> Option<Version> {
    let mut parts = [0; 3];
    for (position, part) in text.split('.').enumerate() {
        if part.is_empty() || !part.bytes().all(|b| b.is_ascii_digit()) {
            return None;
        }
        *parts.get_mut(position)? = part.parse().ok()?;
    }
    Some(Version { text: text.to_owned(), parts })
}

/// Parses the version in `PRODUCT-VERSION`. A space or `_` is also accepted as the separator.
pub(super) fn version_of(product: &str, word: &str) -> Option<Version> {
    version(word.strip_prefix(product)?.strip_prefix(['-', '_', ' '])?)
}

/// The error for a text that is not a supported product with a version.
#[derive(Clone, PartialEq, Eq, Error)]
#[error("`{word}` is not a {what}")]
pub struct InvalidSoftware {
    word: String,
    what: &'static str,
}

impl InvalidSoftware {
    pub(super) fn new(word: &str, what: &'static str) -> Self {
        Self { word: word.to_owned(), what }
    }
}

impl Refusal for InvalidSoftware {}

/// A database's engine: `postgres-17`, `mysql-8.4`, `valkey-8.2`.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct DatabaseEngine {
    /// The engine's name as AWS writes it: `postgres`, `mysql`, `mariadb`, `redis` or `valkey`.
    pub product: &'static str,
    /// The version. It may name only a major version.
    pub version: Version,
}

impl DatabaseEngine {
    /// Replaces an engine that was reported as invalid.
    pub(crate) fn placeholder() -> Self {
        Self { product: "postgres", version: Version::zero() }
    }

    /// Returns true for Redis and Valkey, which run on ElastiCache instead of RDS.
    #[must_use]
    pub fn is_cache(&self) -> bool {
        matches!(self.product, "redis" | "valkey")
    }

    /// Returns true for MySQL and MariaDB.
    #[must_use]
    pub fn is_mysql(&self) -> bool {
        matches!(self.product, "mysql" | "mariadb")
    }

    /// Returns true for PostgreSQL.
    #[must_use]
    pub fn is_postgres(&self) -> bool {
        self.product == "postgres"
    }

    /// The port that clients use by default.
    pub(crate) fn default_port(&self) -> u16 {
        match self.product {
            "postgres" => 5432,
            "redis" | "valkey" => 6379,
            _ => 3306,
        }
    }

    /// The name of the AWS service that runs the engine.
    pub(crate) fn service(&self) -> &'static str {
        if self.is_cache() { "ElastiCache" } else { "RDS" }
    }

    /// Returns whether RDS, or ElastiCache for a cache, offers this version.
    pub(crate) fn on_rds(&self) -> OnRds {
        let line = self.line_numbers();
        let lines = self.lines_on_rds();
        if lines.contains(&line) {
            return OnRds::Made;
        }
        match (lines.first(), lines.last()) {
            (Some(oldest), _) if line < *oldest => OnRds::Withdrawn,
            // ElastiCache continues Redis as Valkey.
            (_, Some(newest)) if line > *newest && self.product != "redis" => OnRds::Later,
            _ => OnRds::Never,
        }
    }
}

/// The availability of a database version on RDS.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OnRds {
    /// RDS offers the version.
    Made,
    /// The version is older than all that RDS still offers.
    Withdrawn,
    /// RDS offers older and newer versions, but not this one.
    Never,
    /// The version is newer than all in this crate's table.
    Later,
}

impl FromStr for DatabaseEngine {
    type Err = InvalidSoftware;

    fn from_str(word: &str) -> Result<Self, InvalidSoftware> {
        ["mariadb", "mysql", "postgres", "postgresql", "redis", "valkey"]
            .into_iter()
            .find_map(|product| {
                let version = version_of(product, word)?;
                Some(Self { product: if product == "postgresql" { "postgres" } else { product }, version })
            })
            .ok_or_else(|| InvalidSoftware::new(word, "supported database engine"))
    }
}

impl fmt::Display for DatabaseEngine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.product, self.version)
    }
}

super::one_word!(
    DatabaseEngine,
    "string",
    "^(mariadb|mysql|postgres|postgresql|redis|valkey)[-_ ][0-9]+(\\.[0-9]+){0,2}$",
    "`postgres-`, `mysql-`, `mariadb-`, `redis-` or `valkey-` with a version, as in `postgres-17`"
);

#[cfg(test)]
mod tests {
    use super::DatabaseEngine;

    #[test]
    fn a_version_prints_as_it_was_written() {
        assert_eq!("mysql 8.4".parse::<DatabaseEngine>().unwrap().to_string(), "mysql-8.4");
        assert_eq!("mariadb-10.0".parse::<DatabaseEngine>().unwrap().to_string(), "mariadb-10.0");
    }
}
