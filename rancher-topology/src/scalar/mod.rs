//! Scalar values of the topology file: names, ports, published ports, peers, versions, durations.
//!
//! Each type parses from a string and prints as one. It checks only its own syntax.

mod address;
mod assertion;
mod bucket;
mod difference_kind;
mod duration;
mod engine;
mod file;
mod image;
mod interface;
pub(crate) mod interpolation;
mod intervals;
mod ip_protocol;
mod key;
mod kms_key;
mod kubernetes;
mod limit;
mod listener;
mod log_driver;
mod mount;
mod name;
mod platform;
mod port;
mod publish;
mod reference;
mod repository;
mod resource_id;
mod schedule;
mod software;
mod systems;
mod url;
mod window;

pub use address::{AddressRange, DnsName, InvalidAddress};
pub(crate) use address::{DomainName, SiteAddress, is_loopback, means_internet};
pub use assertion::{Assertion, InvalidAssertion};
pub use bucket::{Bucket, InvalidBucket};
pub use difference_kind::DifferenceKind;
pub use duration::{Duration, InvalidDuration};
pub(crate) use engine::{DOCKER, NEWEST_DOCKER};
pub use engine::{Engine, EngineProduct};
pub use file::{FileMode, FileOwner, InvalidMode, InvalidOwner};
pub(crate) use image::Image;
pub use interface::InterfacePattern;
pub use intervals::Intervals;
pub use key::Key;
pub use kms_key::{InvalidKmsKey, KmsKey};
pub(crate) use kubernetes::{CHECKED as KUBERNETES_CHECKED, KUBERNETES, RANCHER};
pub use kubernetes::{ChartVersion, Distribution, KubernetesVersion};
pub use limit::{Cpus, InvalidLimit, Memory, Ulimit};
pub(crate) use listener::Listener;
pub(crate) use log_driver::LOG_DRIVERS;
pub use mount::Mount;
pub(crate) use name::LintId;
pub use name::{InvalidName, InvalidText, Name, Reason, Text};
pub use platform::{MachineImage, Platform};
pub(crate) use port::PortNumber;
pub use port::{InvalidPort, PortRange, Ports, Protocol, Traffic};
pub use publish::Publish;
pub use reference::{
    Connection, EndpointKind, HealthTarget, InvalidReference, ListenerPort, ListenerProtocol, Peer,
};
pub(crate) use repository::Storage;
pub use repository::{Days, InvalidBackups, Repository};
pub use resource_id::{InvalidResourceId, ResourceId};
pub use schedule::{InvalidSchedule, Schedule};
pub use software::{DatabaseEngine, InvalidSoftware, OnRds, Version};
pub use systems::Os;
pub use url::{HttpsUrl, InvalidUrl};
pub use window::{InvalidWindow, WeeklyWindow};

/// A parse error of a scalar. Its `Display` output describes the problem.
pub(crate) trait Refusal: std::fmt::Display {
    /// Returns what to write instead, if there is more specific advice than the type's description.
    fn instead(&self) -> Option<String> {
        None
    }
}

/// A `main` prints the `Debug` form of its error, so that is the message with its advice.
macro_rules! debug_as_message {
    ($($error:ident),*) => {
        $(impl std::fmt::Debug for $error {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                match self.instead() {
                    Some(instead) => write!(f, "{self}; write {instead}"),
                    None => write!(f, "{self}"),
                }
            }
        })*
    };
}

debug_as_message!(
    InvalidAddress,
    InvalidAssertion,
    InvalidBackups,
    InvalidBucket,
    InvalidDuration,
    InvalidKmsKey,
    InvalidLimit,
    InvalidMode,
    InvalidName,
    InvalidOwner,
    InvalidPort,
    InvalidReference,
    InvalidResourceId,
    InvalidSchedule,
    InvalidSoftware,
    InvalidText,
    InvalidUrl,
    InvalidWindow
);

/// Converts a parse error into a serde error with the problem and the expected form.
pub(crate) fn refused<E: serde::de::Error>(refusal: &impl Refusal, about: &str) -> E {
    let instead = refusal.instead();
    let expected = instead.as_deref().unwrap_or(about);
    E::invalid_value(serde::de::Unexpected::Other(&refusal.to_string()), &expected)
}

/// Implements serde and JSON Schema support for a type that is written as a string.
///
/// The type is read with [`std::str::FromStr`] and written with [`std::fmt::Display`]. `$about` describes the expected
/// form, both in the schema and in error messages.
macro_rules! one_word {
    ($type:ident, $types:tt, $pattern:literal, $about:literal) => {
        impl<'de> serde::Deserialize<'de> for $type {
            fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                struct Word;

                impl serde::de::Visitor<'_> for Word {
                    type Value = $type;

                    fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                        f.write_str($about)
                    }

                    fn visit_str<E: serde::de::Error>(self, word: &str) -> Result<$type, E> {
                        // Templates leave spaces around a value, and people write `Docker` and `MySQL`.
                        let bare = word.trim();
                        let read: Result<$type, _> = word.parse();
                        read.or_else(|error| bare.parse().map_err(|_| error))
                            .or_else(|error| bare.to_ascii_lowercase().parse().map_err(|_| error))
                            .map_err(|error| $crate::scalar::refused(&error, $about))
                    }
                }

                // Unlike `deserialize_str`, this keeps the whitespace around free text.
                deserializer.deserialize_string(Word)
            }
        }

        impl serde::Serialize for $type {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.collect_str(self)
            }
        }

        impl schemars::JsonSchema for $type {
            fn schema_name() -> std::borrow::Cow<'static, str> {
                stringify!($type).into()
            }

            fn json_schema(_: &mut schemars::SchemaGenerator) -> schemars::Schema {
                schemars::json_schema!({ "type": $types, "pattern": $pattern, "description": $about })
            }
        }
    };
}
pub(crate) use one_word;
