//! Sets of packets.

use std::collections::BTreeMap;

use indexmap::IndexMap;

use super::diagram::{Diagram, Diagrams};
use super::{Family, Field, Layout, Order, Values, cover};
use crate::scalar::Intervals;

/// Every combination of these values. A field that is not there may be anything.
pub type Known = BTreeMap<Field, Intervals>;

/// Sets of packets of one family, with exact set operations.
///
/// ```
/// use rancher_topology::packet::{Family, Field, Known, Space};
/// use rancher_topology::scalar::Intervals;
///
/// let mut space = Space::new(Family::V4);
/// let tcp = |first, last| {
///     Known::from([
///         (Field::Protocol, Intervals::from_to(6, 6)),
///         (Field::DestinationPort, Intervals::from_to(first, last)),
///     ])
/// };
/// let low = space.set(&[tcp(1, 1023)]);
/// let web = space.set(&[tcp(80, 80), tcp(443, 443)]);
/// assert_eq!(space.union(low, web), low);
/// let others = space.complement(web);
/// let rest = space.intersection(low, others);
/// assert_eq!(space.cover(rest), (vec![Known::from([
///     (Field::Protocol, Intervals::from_to(6, 6)),
///     (Field::DestinationPort, Intervals::of(vec![(1, 79), (81, 442), (444, 1023)])),
/// ])], true));
/// assert!(space.difference(web, low).is_empty());
/// ```
pub struct Space {
    pub(crate) diagrams: Diagrams,
    pub(crate) layout: Layout,
}

/// A set of packets in a [`Space`]. Two sets of one space are equal exactly if they have the same packets.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Set(pub(crate) Diagram);

pub(crate) const NO: Diagram = Diagram::leaf(0);
pub(crate) const YES: Diagram = Diagram::leaf(1);

impl Set {
    /// No packet.
    pub const NOTHING: Self = Self(NO);
    /// Every packet.
    pub const EVERYTHING: Self = Self(YES);

    /// Returns true if the set has no packets.
    #[must_use]
    pub fn is_empty(self) -> bool {
        self == Self::NOTHING
    }
}

impl Space {
    /// Returns the space of a family. It does not distinguish interfaces.
    #[must_use]
    pub fn new(family: Family) -> Self {
        Self::with_interfaces(family, 0, Field::ORDER)
    }

    pub(crate) fn with_interfaces(family: Family, bits: u8, order: Order) -> Self {
        Self { diagrams: Diagrams::default(), layout: Layout::new(family, bits, order) }
    }

    /// Returns the union of some combinations of values.
    #[must_use]
    pub fn set(&mut self, boxes: &[Known]) -> Set {
        let mut all: Vec<Set> = Vec::new();
        for one in boxes {
            let fields = self.layout.order.iter().rev().filter_map(|field| Some((*field, one.get(field)?)));
            let set = fields.fold(YES, |inside, (field, set)| {
                self.layout.within(&mut self.diagrams, field, set, inside, NO)
            });
            all.push(Set(set));
        }
        while all.len() > 1 {
            all = all
                .chunks(2)
                .map(|pair| pair[1..].iter().fold(pair[0], |one, other| self.union(one, *other)))
                .collect();
        }
        all.pop().unwrap_or(Set::NOTHING)
    }

    /// Returns the packets that are in either set.
    #[must_use]
    pub fn union(&mut self, one: Set, other: Set) -> Set {
        Set(self.diagrams.choose(one.0, YES, other.0))
    }

    /// Returns the packets that are in both sets.
    #[must_use]
    pub fn intersection(&mut self, one: Set, other: Set) -> Set {
        Set(self.diagrams.choose(one.0, other.0, NO))
    }

    /// Returns the packets of `one` that are not in `other`.
    #[must_use]
    pub fn difference(&mut self, one: Set, other: Set) -> Set {
        Set(self.diagrams.choose(other.0, NO, one.0))
    }

    /// Returns the packets that are not in the set.
    #[must_use]
    pub fn complement(&mut self, set: Set) -> Set {
        self.difference(Set::EVERYTHING, set)
    }

    /// Returns true if a packet is in a set. A missing field counts as 0.
    #[must_use]
    pub fn contains(&self, set: Set, packet: &BTreeMap<Field, u128>) -> bool {
        let mut values = Values::default();
        for (field, value) in packet {
            self.layout.assign(&mut values, *field, Some(*value));
        }
        self.diagrams.eval(set.0, |bit| values.get(bit) == Some(true)) == 1
    }

    /// Returns a sample of a set, with one value for each deciding field. Returns `None` if the set is empty.
    #[must_use]
    pub fn some(&self, set: Set) -> Option<Known> {
        let mut known = BTreeMap::new();
        let mut at = set.0;
        while at.as_leaf().is_none() {
            let bit = self.diagrams.bit(at);
            let (zero, one) = self.diagrams.branches(at, bit);
            // Every inner node leads to at least one packet.
            known.insert(bit, zero == NO);
            at = if zero == NO { one } else { zero };
        }
        let value = |field: Field| {
            let bits = self.layout.bits_of(field);
            known.range(bits.clone()).next()?;
            let is_set = |bit| known.get(&bit).is_some_and(|is_set| *is_set);
            let number = bits.fold(0, |number, bit| number << 1 | u128::from(is_set(bit)));
            Some((field, Intervals::points([number])))
        };
        (at != NO).then(|| Field::ORDER.into_iter().filter_map(value).collect())
    }

    /// Splits a diagram by its first field: each remainder but [`NO`], with the values that lead to it.
    ///
    /// Returns `None` if the field has more than `most` ranges.
    pub(crate) fn branches(
        &self,
        diagram: Diagram,
        field: Field,
        most: usize,
    ) -> Option<Vec<(Diagram, Intervals)>> {
        let parts = self.diagrams.parts(diagram, &self.layout.bits_of(field), most)?;
        let mut values: IndexMap<Diagram, Vec<(u128, u128)>> = IndexMap::new();
        for (at, (first, rest)) in parts.iter().enumerate().filter(|(_, (_, rest))| *rest != NO) {
            let last = parts.get(at + 1).map_or(self.layout.last(field), |(next, _)| next - 1);
            values.entry(*rest).or_default().push((*first, last));
        }
        Some(values.into_iter().map(|(rest, ranges)| (rest, Intervals::of(ranges))).collect())
    }

    /// Describes a set as a short list of disjoint combinations of values. Also returns true if the list is complete:
    /// it is cut off after a few thousand combinations.
    #[must_use]
    pub fn cover(&self, set: Set) -> (Vec<Known>, bool) {
        cover::boxes(self, set)
    }
}
