//! The way in which a container gets a new version, with the reason why no better way is possible.

mod reason;

use std::fmt;

use schemars::JsonSchema;
use serde::Serialize;

pub use self::reason::{Drawback, ReplacementReason};
use super::{SecondPort, Service};

/// The way in which a container is replaced. `Display` prints it with its reason, without a subject.
///
/// [`replacements`](crate::rollout::replacements) returns it for each service.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(into = "DescribedReplacement")]
#[schemars(with = "DescribedReplacement")]
#[non_exhaustive]
pub enum Replacement {
    /// The old container stops, and then the new one starts.
    StopFirst(ReplacementReason),
    /// A temporary container of the new version serves while the regular one is replaced.
    #[non_exhaustive]
    StartTwice {
        /// The reason why the first container of the new version cannot stay.
        reason: ReplacementReason,
        /// The port of the temporary container. Without one, both containers share a port, and requests can fail.
        second_port: Option<SecondPort>,
    },
    /// The new container starts at the free one of two host ports, and stays.
    Alternate(SecondPort),
}

impl Replacement {
    /// Returns whether the new version starts before the old one stops.
    #[must_use]
    pub const fn starts_first(self) -> bool {
        !matches!(self, Self::StopFirst(_))
    }

    /// Returns the reason why the ports do not simply alternate.
    #[must_use]
    pub const fn reason(self) -> Option<ReplacementReason> {
        match self {
            Self::StopFirst(reason) | Self::StartTwice { reason, .. } => Some(reason),
            Self::Alternate(_) => None,
        }
    }

    /// Returns the second host port, if the new version uses one.
    #[must_use]
    pub const fn second_port(self) -> Option<SecondPort> {
        match self {
            Self::StopFirst(_) => None,
            Self::StartTwice { second_port, .. } => second_port,
            Self::Alternate(second_port) => Some(second_port),
        }
    }

    /// Returns its name in JSON: `stop-first`, `start-twice` or `alternate`.
    #[must_use]
    pub const fn way(self) -> &'static str {
        match self {
            Self::StopFirst(_) => "stop-first",
            Self::StartTwice { .. } => "start-twice",
            Self::Alternate(_) => "alternate",
        }
    }

    /// Returns the way that is left if `reason` holds too. Of two reasons for the same way, the earlier one stays.
    #[must_use]
    pub fn limited_by(self, reason: ReplacementReason, service: &Service) -> Self {
        if !self.starts_first() {
            return self;
        }
        let second_port = match (reason.drawback(), service.may_also_stop_first()) {
            (Drawback::StartsTwice, _) | (Drawback::NeedsFirstContainer, false) => self.second_port(),
            (Drawback::NoSecondPort | Drawback::OnlyForReplicas, false) => None,
            // If other replicas serve meanwhile, a temporary container would only add a start.
            (Drawback::StopsFirst, _) | (_, true) => return Self::StopFirst(reason),
        };
        if matches!(self, Self::StartTwice { .. }) && second_port == self.second_port() {
            return self;
        }
        Self::StartTwice { reason, second_port }
    }
}

impl fmt::Display for Replacement {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::StopFirst(reason) => write!(formatter, "stops first, because {reason}"),
            Self::StartTwice { reason, .. } => write!(formatter, "starts twice, because {reason}"),
            Self::Alternate(second) => {
                write!(
                    formatter,
                    "alternates between the host ports {} and {}",
                    second.first.host, second.port
                )
            }
        }
    }
}

/// The way in which a container is replaced.
#[derive(Serialize, JsonSchema)]
struct DescribedReplacement {
    /// `stop-first`, `start-twice` or `alternate`.
    way: &'static str,
    /// The id of the reason why no better way is possible.
    reason: Option<&'static str>,
    /// That reason, for people.
    because: Option<String>,
    /// The change that removes the reason, if there is one.
    remedy: Option<&'static str>,
}

impl From<Replacement> for DescribedReplacement {
    fn from(replacement: Replacement) -> Self {
        let reason = replacement.reason();
        Self {
            way: replacement.way(),
            reason: reason.map(ReplacementReason::id),
            because: reason.map(|reason| reason.to_string()),
            remedy: reason.and_then(ReplacementReason::remedy),
        }
    }
}
