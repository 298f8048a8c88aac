//! Sets of numbers as sorted intervals that neither overlap nor touch.

/// A set of numbers. Each set has exactly one representation.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Intervals(Vec<(u128, u128)>);

impl Intervals {
    /// Returns the empty set.
    #[must_use]
    pub const fn new() -> Self {
        Self(Vec::new())
    }

    /// All numbers from the first to the last.
    #[must_use]
    pub fn from_to(first: u128, last: u128) -> Self {
        Self(vec![(first, last)])
    }

    /// Single numbers.
    #[must_use]
    pub fn points(numbers: impl IntoIterator<Item = u128>) -> Self {
        Self::of(numbers.into_iter().map(|number| (number, number)).collect())
    }

    /// Returns the union of inclusive intervals. An interval that ends before its start is empty.
    #[must_use]
    pub fn of(mut intervals: Vec<(u128, u128)>) -> Self {
        intervals.retain(|(first, last)| first <= last);
        intervals.sort_unstable();
        let mut joined: Vec<(u128, u128)> = Vec::with_capacity(intervals.len());
        for (first, last) in intervals {
            match joined.last_mut() {
                Some(before) if before.1 == u128::MAX || first <= before.1 + 1 => {
                    before.1 = before.1.max(last);
                }
                _ => joined.push((first, last)),
            }
        }
        joined.shrink_to_fit();
        Self(joined)
    }

    /// The intervals, lowest first: they neither overlap nor touch.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = (u128, u128)> + ExactSizeIterator + '_ {
        self.0.iter().copied()
    }

    /// The number, if there is just one.
    #[must_use]
    pub fn single(&self) -> Option<u128> {
        match self.0.as_slice() {
            [(first, last)] if first == last => Some(*first),
            _ => None,
        }
    }

    /// Returns true if the set is empty.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns true if the set contains `point`.
    #[must_use]
    pub fn contains(&self, point: u128) -> bool {
        let behind = self.0.partition_point(|(first, _)| *first <= point);
        behind > 0 && point <= self.0[behind - 1].1
    }

    /// Returns the size of the set, saturating at `u128::MAX`.
    #[must_use]
    pub fn count(&self) -> u128 {
        self.0.iter().fold(0, |sum: u128, (first, last)| sum.saturating_add((last - first).saturating_add(1)))
    }

    /// Returns the numbers that are in either set.
    #[must_use]
    pub fn union(&self, other: &Self) -> Self {
        match (self.is_empty(), other.is_empty()) {
            (_, true) => self.clone(),
            (true, _) => other.clone(),
            _ => Self::of(self.0.iter().chain(&other.0).copied().collect()),
        }
    }

    /// Returns the numbers that are in both sets.
    #[must_use]
    pub fn intersection(&self, other: &Self) -> Self {
        let mut shared = Vec::new();
        let (mut here, mut there) = (0, 0);
        while let (Some(a), Some(b)) = (self.0.get(here), other.0.get(there)) {
            let (first, last) = (a.0.max(b.0), a.1.min(b.1));
            if first <= last {
                shared.push((first, last));
            }
            if a.1 <= b.1 { here += 1 } else { there += 1 }
        }
        Self(shared)
    }

    /// Returns true if the sets overlap.
    #[must_use]
    pub fn meets(&self, other: &Self) -> bool {
        let (few, many) = if self.0.len() <= other.0.len() { (self, other) } else { (other, self) };
        few.0.iter().any(|(first, last)| {
            let behind = many.0.partition_point(|(start, _)| start <= last);
            behind > 0 && many.0[behind - 1].1 >= *first
        })
    }

    /// Returns true if `other` contains all numbers of this set.
    #[must_use]
    pub fn is_subset(&self, other: &Self) -> bool {
        self.0.iter().all(|(first, last)| {
            let behind = other.0.partition_point(|(start, _)| start <= first);
            behind > 0 && other.0[behind - 1].1 >= *last
        })
    }

    /// Joins intervals that are separated only by numbers outside `possible`, so that there are fewer to read.
    pub(crate) fn bridged(&self, possible: &Self) -> Self {
        let gaps = self.0.windows(2).map(|pair| (pair[0].1 + 1, pair[1].0 - 1));
        Self::of(
            gaps.filter(|gap| !possible.meets(&Self::from_to(gap.0, gap.1))).chain(self.iter()).collect(),
        )
    }

    /// Returns the numbers of this set that are not in `other`.
    #[must_use]
    pub fn difference(&self, other: &Self) -> Self {
        let mut left = Vec::new();
        let mut there = 0;
        for &(first, last) in &self.0 {
            let mut from = Some(first);
            while let (Some(start), Some(&(hole, end))) = (from, other.0.get(there)) {
                if hole > last {
                    break;
                }
                if start < hole {
                    left.push((start, hole - 1));
                }
                if end > last {
                    from = None;
                } else {
                    from =
                        end.checked_add(1).map(|behind| behind.max(start)).filter(|behind| *behind <= last);
                    there += 1;
                }
            }
            left.extend(from.map(|start| (start, last)));
        }
        Self(left)
    }
}

#[cfg(test)]
mod tests {
    use super::Intervals;

    #[test]
    fn meets_and_is_subset_agree_with_intersection_and_difference() {
        let sets: Vec<Intervals> = (0_u32..64)
            .map(|bits| Intervals::points((0_u8..6).filter(|at| bits >> at & 1 == 1).map(u128::from)))
            .collect();
        for one in &sets {
            for other in &sets {
                assert_eq!(one.meets(other), !one.intersection(other).is_empty(), "{one:?} {other:?}");
                assert_eq!(one.is_subset(other), one.difference(other).is_empty(), "{one:?} {other:?}");
            }
        }
    }
}
