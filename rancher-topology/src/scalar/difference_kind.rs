//! The ways in which two sets of allowed packets differ.

use std::fmt;

/// The kinds of difference between a rule set and the intended or earlier traffic.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum DifferenceKind {
    /// The rule set certainly allows packets that it should block.
    Admits,
    /// The rule set certainly blocks packets that it should allow.
    Refuses,
    /// The rule set may allow packets that it should block.
    MayAdmit,
    /// The rule set may block packets that it should allow.
    MayRefuse,
}

impl DifferenceKind {
    /// All kinds.
    pub const ALL: [Self; 4] = [Self::Admits, Self::Refuses, Self::MayAdmit, Self::MayRefuse];

    /// Returns the label used in output.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Admits => "newly admitted",
            Self::Refuses => "newly refused",
            Self::MayAdmit => "possibly newly admitted",
            Self::MayRefuse => "possibly newly refused",
        }
    }

    /// Returns true if the difference is certain.
    #[must_use]
    pub const fn is_certain(self) -> bool {
        matches!(self, Self::Admits | Self::Refuses)
    }
}

impl fmt::Display for DifferenceKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.as_str())
    }
}
