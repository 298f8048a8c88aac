//! The names of network interfaces.

use std::fmt;

/// A pattern for interface names.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum InterfacePattern {
    /// An exact name.
    Name(String),
    /// A name prefix (`eth+`).
    Prefix(String),
}

impl InterfacePattern {
    /// Returns the name, or the prefix without its `+`.
    pub(crate) fn stem(&self) -> &str {
        let (Self::Name(stem) | Self::Prefix(stem)) = self;
        stem
    }

    /// Returns true if the interface with this name matches.
    #[must_use]
    pub fn matches(&self, interface: &str) -> bool {
        match self {
            Self::Name(name) => name == interface,
            Self::Prefix(prefix) => interface.starts_with(prefix),
        }
    }
}

/// As iptables writes it: `eth0`, `eth+`.
impl fmt::Display for InterfacePattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Name(name) => f.write_str(name),
            Self::Prefix(prefix) => write!(f, "{prefix}+"),
        }
    }
}
