//! Priorities for listener rules that depend only on the rule itself, so that no other site changes them.
//!
//! The priorities are divided into bands, in the order in which AWS has to try the rules. No request matches two rules of one band
//! with different actions. So the position in a band is free, and follows from a digest of the condition.
//!
//! Terraform knows a rule by its priority. So an apply never asks for a priority that another rule still has.
//! Applied states depend on these numbers never changing.

use std::collections::BTreeSet;
use std::ops::Range;

use super::bridges::digest;

/// The lower priorities are for the written rules, and for rules that the user adds in Terraform.
pub(super) const FIRST: usize = 1_000;

/// A pattern of 128 characters has no more segments.
const MOST_SEGMENTS: usize = 63;

/// The quota of rules, so that a band is never full.
const SMALLEST_BAND: usize = 100;

/// A set of rules whose order does not matter.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Band {
    /// The actions for the paths with this number of segments. A whole host has none.
    Actions(usize),
    /// The refusals of everyone whom those actions do not allow.
    Refusals(usize),
    /// The rules that no request reaches, and that only keep the health checks running.
    Unreached,
}

impl Band {
    /// Most sites have a whole host or a short path, so these bands are the largest.
    const fn size(self) -> usize {
        match self {
            Self::Actions(0) => 20_000,
            Self::Actions(1) => 6_000,
            Self::Actions(2) | Self::Refusals(0) | Self::Unreached => 2_000,
            Self::Actions(3) | Self::Refusals(1) => 1_000,
            Self::Refusals(2) => 500,
            Self::Actions(_) | Self::Refusals(_) => SMALLEST_BAND,
        }
    }

    fn priorities(self) -> Range<usize> {
        let longest_first =
            (0..=MOST_SEGMENTS).rev().flat_map(|count| [Self::Actions(count), Self::Refusals(count)]);
        let start = FIRST + longest_first.take_while(|band| *band != self).map(Self::size).sum::<usize>();
        start..start + self.size()
    }
}

/// Returns the number of segments in the path of a site.
pub(super) fn segments(path: &str) -> usize {
    path.matches('/').count().min(MOST_SEGMENTS)
}

/// The priorities that the rules of one listener have taken.
#[derive(Default)]
pub(super) struct Priorities(BTreeSet<usize>);

impl Priorities {
    /// Returns the priority for a condition. If an earlier rule has it, this one gets the next free priority of its band.
    pub(super) fn take(&mut self, band: Band, condition: &str) -> usize {
        let range = band.priorities();
        let wanted =
            range.start + usize::try_from(digest(condition) % range.len() as u64).unwrap_or_default();
        let mut candidates = (wanted..range.end).chain(range.start..wanted);
        // Only a listener that exceeds the quota can fill a band, and that is an error already.
        let priority = candidates.find(|priority| !self.0.contains(priority)).unwrap_or(wanted);
        self.0.insert(priority);
        priority
    }
}

#[cfg(test)]
mod tests {
    use super::{Band, Priorities};

    #[test]
    fn the_bands_end_below_the_highest_priority_of_aws() {
        assert!(Band::Unreached.priorities().end <= 50_000);
    }

    #[test]
    fn a_band_holds_as_many_rules_as_a_listener() {
        let (band, mut priorities) = (Band::Actions(9), Priorities::default());
        let mut taken: Vec<usize> =
            (0..100).map(|number| priorities.take(band, &number.to_string())).collect();
        taken.sort_unstable();
        assert_eq!(taken, band.priorities().collect::<Vec<_>>());
    }
}
