//! Replacements for `sort_by_key`, and for `collect` into a B-tree, that compile faster. **Not stable.**
//!
//! Each call of those generates its own copy of the stable sort, with about 8 KB of machine code.

use std::cmp::Ordering;

/// Collects without the sort that `BTreeMap` and `BTreeSet` start with.
pub trait CollectBTree: Iterator + Sized {
    /// Gives the result of `collect`.
    fn collect_btree<C: Default + Extend<Self::Item> + IntoIterator<Item = Self::Item>>(self) -> C {
        let mut all = C::default();
        all.extend(self);
        all
    }
}

impl<I: Iterator> CollectBTree for I {}

/// Sorts with one copy of the stable sort for all types.
pub trait OrderByKey<T> {
    /// Gives the result of `sort_by_key`.
    fn order_by_key<K: Ord>(&mut self, key: impl Fn(&T) -> K);
}

impl<T> OrderByKey<T> for [T] {
    fn order_by_key<K: Ord>(&mut self, key: impl Fn(&T) -> K) {
        for (one, other) in swaps(self.len(), &|one, other| key(&self[one]).cmp(&key(&self[other]))) {
            self.swap(one, other);
        }
    }
}

/// Returns the exchanges of positions that sort a list.
fn swaps(length: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<(usize, usize)> {
    let mut sources: Vec<usize> = (0..length).collect();
    sources.sort_by(|one, other| compare(*one, *other));
    let mut all = Vec::new();
    for start in 0..length {
        // Follows one cycle of the permutation, and marks its positions as done.
        let mut position = start;
        loop {
            let source = std::mem::replace(&mut sources[position], position);
            if source == start {
                break;
            }
            all.push((position, source));
            position = source;
        }
    }
    all
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::{CollectBTree as _, OrderByKey as _};

    proptest! {
        #![proptest_config(crate::cases::seeded(1000))]

        #[test]
        fn the_results_are_those_of_the_standard_library(pairs in prop::collection::vec((0..9_u8, any::<u8>()), 0..60)) {
            let map: BTreeMap<_, _> = pairs.iter().copied().collect_btree();
            prop_assert_eq!(map, pairs.iter().copied().collect());
            let (mut ours, mut theirs) = (pairs.clone(), pairs);
            ours.order_by_key(|pair| pair.0);
            theirs.sort_by_key(|pair| pair.0);
            prop_assert_eq!(ours, theirs);
        }
    }
}
