//! The options that accept an obstacle.

use std::fmt;
use std::net::Ipv4Addr;

use super::AdviceEffect;

/// An option that accepts an obstacle. `Display` prints it as the command takes it.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Consent {
    /// An entry for [`Options::moves`](crate::deploy::Options::moves).
    Move(String),
    /// An entry for [`Options::leave`](crate::deploy::Options::leave).
    Leave(String),
    /// Entries for [`Options::interrupt`](crate::deploy::Options::interrupt).
    Interrupt(Vec<String>),
    /// Entries for [`Options::skip`](crate::deploy::Options::skip).
    Skip(Vec<String>),
    /// Entries for [`Options::adopt`](crate::deploy::Options::adopt).
    Adopt(Vec<String>),
    /// Entries for [`Options::accept`](crate::deploy::Options::accept).
    Accept(Vec<String>),
    /// A service for [`Options::upgrade`](crate::deploy::Options::upgrade).
    Upgrade(String),
    /// [`Options::take_lock`](crate::deploy::Options::take_lock).
    TakeLock,
    /// Entries for [`Options::retire`](crate::deploy::Options::retire).
    Retire(Vec<Ipv4Addr>),
}

impl Consent {
    pub(in crate::deploy) const fn effect(&self) -> AdviceEffect {
        match self {
            Self::Move(_) | Self::Skip(_) | Self::Upgrade(_) => AdviceEffect::Repairs,
            Self::Leave(_)
            | Self::Interrupt(_)
            | Self::Adopt(_)
            | Self::Accept(_)
            | Self::TakeLock
            | Self::Retire(_) => AdviceEffect::Discards,
        }
    }
}

impl fmt::Display for Consent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Move(name) => write!(f, "--move {name}"),
            Self::Leave(name) => write!(f, "--leave {name}"),
            Self::Interrupt(names) => write!(f, "--interrupt {}", names.join(",")),
            Self::Skip(names) => write!(f, "--skip {}", names.join(",")),
            Self::Adopt(names) => write!(f, "--adopt {}", names.join(",")),
            Self::Accept(ids) => write!(f, "--accept {}", ids.join(",")),
            Self::Upgrade(name) => write!(f, "--upgrade {name}"),
            Self::TakeLock => f.write_str("--take-lock"),
            Self::Retire(addresses) => {
                let addresses: Vec<String> = addresses.iter().map(ToString::to_string).collect();
                write!(f, "--retire {}", addresses.join(","))
            }
        }
    }
}

impl serde::Serialize for Consent {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}
