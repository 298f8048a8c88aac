//! Decision diagrams over bits, with a small number at each leaf: functions from packets to anything.
//!
//! Diagrams are reduced and shared (Bryant, "Graph-Based Algorithms for Boolean Function Manipulation", 1986). No node
//! tests an irrelevant bit, and no two nodes of one [`Diagrams`] are equal. So two functions are equal exactly if their
//! diagrams have the same number. The caller defines the meaning of bits and leaves.

use std::hash::{BuildHasher as _, Hasher as _};

use hashbrown::{DefaultHashBuilder, HashMap, HashSet, HashTable};

/// A function from bits to numbers. Within one [`Diagrams`], equal functions compare equal.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Diagram(u32);

/// The bit that a node tests. Bits are tested in ascending order.
pub(crate) type Bit = u16;

#[derive(Clone, Copy, PartialEq, Eq)]
struct Node {
    bit: Bit,
    /// The branch for 0.
    zero: Diagram,
    /// The branch for 1.
    one: Diagram,
}

impl Node {
    /// Unlike `hash_one`, this is inlined in a build without LTO.
    #[inline]
    fn hash(self, builder: &DefaultHashBuilder) -> u64 {
        let mut hasher = builder.build_hasher();
        hasher.write_u128(packed(self.bit.into(), self.zero, self.one));
        hasher.finish()
    }
}

/// Returns a key that is hashed in one step.
fn packed(first: u32, second: Diagram, third: Diagram) -> u128 {
    u128::from(first) << 64 | u128::from(second.0) << 32 | u128::from(third.0)
}

/// The store of diagram nodes. Each node is stored once and never freed.
pub(crate) struct Diagrams {
    nodes: Vec<Node>,
    /// The positions of the nodes that do not directly follow their newer branch.
    unique: HashTable<u32>,
    hasher: DefaultHashBuilder,
    /// A cache for the running operations. Losing an entry only costs time.
    results: Vec<Known>,
    operation: u32,
    /// The node limit.
    most: usize,
}

/// The cached result of an operation on two diagrams.
#[derive(Clone, Copy)]
struct Known {
    operation: u32,
    left: Diagram,
    right: Diagram,
    result: Diagram,
}

const LEAF: u32 = 1 << 31;
/// The minimum and maximum number of cache entries, of 16 bytes each.
const RESULTS: (usize, usize) = (1 << 12, 1 << 20);

impl Diagram {
    /// Returns a constant function. The number has to be below 2³¹.
    pub(crate) const fn leaf(number: u32) -> Self {
        Self(LEAF | number)
    }

    /// Returns a number that looks random, and is the same for equal diagrams.
    pub(crate) const fn scrambled(self) -> u32 {
        self.0.wrapping_mul(0x9E37_79B9)
    }

    /// Returns the value of a constant function.
    pub(crate) const fn as_leaf(self) -> Option<u32> {
        if self.0 & LEAF == 0 { None } else { Some(self.0 & !LEAF) }
    }
}

impl Default for Diagrams {
    fn default() -> Self {
        let nothing = Diagram::leaf(0);
        let unknown = Known { operation: 0, left: nothing, right: nothing, result: nothing };
        Self {
            nodes: Vec::new(),
            unique: HashTable::new(),
            hasher: DefaultHashBuilder::default(),
            results: vec![unknown; RESULTS.0],
            operation: 0,
            most: usize::MAX,
        }
    }
}

impl Diagrams {
    /// Returns the node that tests a bit. Both branches may only test later bits.
    pub(crate) fn node(&mut self, bit: Bit, zero: Diagram, one: Diagram) -> Diagram {
        if zero == one {
            return zero;
        }
        debug_assert!(bit < self.bit(zero) && bit < self.bit(one), "bits are tested in order");
        let node = Node { bit, zero, one };
        let Self { nodes, unique, hasher, .. } = self;
        let end = u32::try_from(nodes.len()).unwrap_or(LEAF);
        assert!(end < LEAF, "2³¹ nodes are more than this machine's memory");
        // Most nodes are created right after one of their branches. They are found there, without a cache miss.
        let after = |branch: Diagram| if branch.as_leaf().is_some() { 0 } else { branch.0 + 1 };
        let mut at = after(zero).max(after(one));
        if at < end && nodes[at as usize] != node {
            let rehash = |at: &u32| nodes[*at as usize].hash(hasher);
            let entry = unique.entry(node.hash(hasher), |&at| nodes[at as usize] == node, rehash);
            at = *entry.or_insert(end).get();
        }
        if at == end {
            nodes.push(node);
            self.keep_more_results();
        }
        Diagram(at)
    }

    /// Returns the number of nodes.
    pub(crate) fn len(&self) -> usize {
        self.nodes.len()
    }

    /// Returns the first bit that a diagram tests. For a leaf, the result is above all bits.
    pub(crate) fn bit(&self, diagram: Diagram) -> Bit {
        if diagram.as_leaf().is_some() { Bit::MAX } else { self.nodes[diagram.0 as usize].bit }
    }

    /// Returns the branches for 0 and 1. If the diagram tests `bit`, it has to be its first bit.
    pub(crate) fn branches(&self, diagram: Diagram, bit: Bit) -> (Diagram, Diagram) {
        if diagram.as_leaf().is_some() {
            return (diagram, diagram);
        }
        let node = self.nodes[diagram.0 as usize];
        if node.bit == bit { (node.zero, node.one) } else { (diagram, diagram) }
    }

    /// Evaluates a diagram.
    pub(crate) fn eval(&self, mut diagram: Diagram, bits: impl Fn(Bit) -> bool) -> u32 {
        loop {
            if let Some(number) = diagram.as_leaf() {
                return number;
            }
            let node = self.nodes[diagram.0 as usize];
            diagram = if bits(node.bit) { node.one } else { node.zero };
        }
    }

    /// Splits a diagram by the number in its leading bits. Returns the start and the remaining diagram of each range,
    /// or `None` if there are more than `most` ranges.
    pub(crate) fn parts(
        &self,
        diagram: Diagram,
        bits: &std::ops::Range<Bit>,
        most: usize,
    ) -> Option<Vec<(u128, Diagram)>> {
        let mut found = Vec::new();
        self.part(diagram, bits.clone(), 0, most, &mut found)?;
        Some(found)
    }

    fn part(
        &self,
        diagram: Diagram,
        bits: std::ops::Range<Bit>,
        first: u128,
        most: usize,
        found: &mut Vec<(u128, Diagram)>,
    ) -> Option<()> {
        if self.bit(diagram) >= bits.end {
            if found.last().is_none_or(|(_, before)| *before != diagram) {
                found.push((first, diagram));
            }
            return (found.len() <= most).then_some(());
        }
        // An untested bit still splits the range, with the same diagram in both halves.
        let bit = bits.start;
        let (zero, one) = self.branches(diagram, bit);
        self.part(zero, bit + 1..bits.end, first, most, found)?;
        self.part(one, bit + 1..bits.end, first | 1 << (bits.end - 1 - bit), most, found)
    }

    /// Combines two diagrams bit by bit. `join` has to return a result for two leaves. For other diagrams, it may
    /// return one as a shortcut.
    pub(crate) fn apply(
        &mut self,
        left: Diagram,
        right: Diagram,
        join: &mut impl FnMut(Diagram, Diagram) -> Option<Diagram>,
    ) -> Diagram {
        self.begin();
        self.join(left, right, join)
    }

    fn join(
        &mut self,
        left: Diagram,
        right: Diagram,
        join: &mut impl FnMut(Diagram, Diagram) -> Option<Diagram>,
    ) -> Diagram {
        if self.is_full() {
            return Diagram::leaf(0);
        }
        if let Some(result) = join(left, right) {
            return result;
        }
        if let Some(result) = self.known(left, right) {
            return result;
        }
        let bit = self.bit(left).min(self.bit(right));
        debug_assert!(bit < Bit::MAX, "two leaves have a result");
        let (left_zero, left_one) = self.branches(left, bit);
        let (right_zero, right_one) = self.branches(right, bit);
        let zero = self.join(left_zero, right_zero, join);
        let one = self.join(left_one, right_one, join);
        // Most operations leave most nodes as they are, and a lookup is a cache miss.
        let result = match (zero, one) {
            branches if branches == (left_zero, left_one) => left,
            branches if branches == (right_zero, right_one) => right,
            _ => self.node(bit, zero, one),
        };
        self.keep(left, right, result);
        result
    }

    /// Returns the leaves of a diagram, lowest first.
    pub(crate) fn leaves(&mut self, diagram: Diagram) -> Vec<u32> {
        self.leaves_within(diagram, Diagram::leaf(1))
    }

    /// Returns the leaves of a diagram where `inside` is not zero, lowest first.
    pub(crate) fn leaves_within(&mut self, diagram: Diagram, inside: Diagram) -> Vec<u32> {
        let (mut leaves, nothing) = (Vec::new(), Diagram::leaf(0));
        self.apply(diagram, inside, &mut |diagram, inside| {
            if inside != nothing {
                leaves.push(diagram.as_leaf()?);
            }
            Some(nothing)
        });
        leaves.sort_unstable();
        leaves.dedup();
        leaves
    }

    /// Sets the node limit. Above the limit, operations return a meaningless result at once.
    pub(crate) const fn stop_after(&mut self, nodes: usize) {
        self.most = nodes;
    }

    /// Returns true if the node limit is exceeded, so that results are meaningless.
    pub(crate) const fn is_full(&self) -> bool {
        self.nodes.len() > self.most
    }

    /// Returns the bits that a diagram tests, lowest first.
    pub(crate) fn bits(&self, diagram: Diagram) -> Vec<Bit> {
        let mut bits = Vec::new();
        let mut seen = HashSet::new();
        let mut left = vec![diagram];
        while let Some(diagram) = left.pop() {
            if diagram.as_leaf().is_none() && seen.insert(diagram) {
                let node = self.nodes[diagram.0 as usize];
                bits.push(node.bit);
                left.extend([node.zero, node.one]);
            }
        }
        bits.sort_unstable();
        bits.dedup();
        bits
    }

    /// Replaces the number of each leaf.
    pub(crate) fn map(&mut self, diagram: Diagram, leaf: &mut impl FnMut(u32) -> u32) -> Diagram {
        self.apply(diagram, Diagram::leaf(0), &mut |one, _| {
            one.as_leaf().map(|number| Diagram::leaf(leaf(number)))
        })
    }

    /// Returns `one` where `which` is 1, and `zero` where it is 0.
    pub(crate) fn choose(&mut self, which: Diagram, one: Diagram, zero: Diagram) -> Diagram {
        let mut done = HashMap::new();
        self.choose_known(which, one, zero, &mut done)
    }

    fn choose_known(
        &mut self,
        which: Diagram,
        one: Diagram,
        zero: Diagram,
        done: &mut HashMap<u128, Diagram>,
    ) -> Diagram {
        if self.is_full() {
            return Diagram::leaf(0);
        }
        if one == zero {
            return one;
        }
        if let Some(number) = which.as_leaf() {
            return if number == 0 { zero } else { one };
        }
        let key = packed(which.0, one, zero);
        if let Some(&result) = done.get(&key) {
            return result;
        }
        let bit = self.bit(which).min(self.bit(one)).min(self.bit(zero));
        let (which_zero, which_one) = self.branches(which, bit);
        let (one_zero, one_one) = self.branches(one, bit);
        let (zero_zero, zero_one) = self.branches(zero, bit);
        let low = self.choose_known(which_zero, one_zero, zero_zero, done);
        let high = self.choose_known(which_one, one_one, zero_one, done);
        let result = if (low, high) == (one_zero, one_one) { one } else { self.node(bit, low, high) };
        done.insert(key, result);
        result
    }

    /// Replaces each leaf with a diagram.
    pub(crate) fn graft(&mut self, diagram: Diagram, leaf: &mut impl FnMut(u32) -> Diagram) -> Diagram {
        let mut done = HashMap::new();
        self.graft_known(diagram, leaf, &mut done)
    }

    fn graft_known(
        &mut self,
        diagram: Diagram,
        leaf: &mut impl FnMut(u32) -> Diagram,
        done: &mut HashMap<Diagram, Diagram>,
    ) -> Diagram {
        if self.is_full() {
            return Diagram::leaf(0);
        }
        if let Some(number) = diagram.as_leaf() {
            return leaf(number);
        }
        if let Some(&result) = done.get(&diagram) {
            return result;
        }
        let node = self.nodes[diagram.0 as usize];
        let zero = self.graft_known(node.zero, leaf, done);
        let one = self.graft_known(node.one, leaf, done);
        let result = if self.bit(zero) > node.bit && self.bit(one) > node.bit {
            self.node(node.bit, zero, one)
        } else {
            let which = self.node(node.bit, Diagram::leaf(0), Diagram::leaf(1));
            self.choose(which, one, zero)
        };
        done.insert(diagram, result);
        result
    }

    /// Fixes the values of some bits.
    pub(crate) fn assign(&mut self, diagram: Diagram, known: &impl Fn(Bit) -> Option<bool>) -> Diagram {
        self.begin();
        self.assign_known(diagram, known)
    }

    fn assign_known(&mut self, diagram: Diagram, known: &impl Fn(Bit) -> Option<bool>) -> Diagram {
        if self.is_full() {
            return Diagram::leaf(0);
        }
        if diagram.as_leaf().is_some() {
            return diagram;
        }
        if let Some(result) = self.known(diagram, diagram) {
            return result;
        }
        let node = self.nodes[diagram.0 as usize];
        let result = match known(node.bit) {
            Some(false) => self.assign_known(node.zero, known),
            Some(true) => self.assign_known(node.one, known),
            None => {
                let zero = self.assign_known(node.zero, known);
                let one = self.assign_known(node.one, known);
                if (zero, one) == (node.zero, node.one) { diagram } else { self.node(node.bit, zero, one) }
            }
        };
        self.keep(diagram, diagram, result);
        result
    }

    /// Follows known bits from the root, up to the first unknown bit.
    pub(crate) fn descend(&self, mut diagram: Diagram, known: impl Fn(Bit) -> Option<bool>) -> Diagram {
        while diagram.as_leaf().is_none() {
            let node = self.nodes[diagram.0 as usize];
            match known(node.bit) {
                Some(true) => diagram = node.one,
                Some(false) => diagram = node.zero,
                None => break,
            }
        }
        diagram
    }

    /// Renumbers the tested bits. `to` has to preserve their order.
    pub(crate) fn rename(&mut self, diagram: Diagram, to: &impl Fn(Bit) -> Bit) -> Diagram {
        self.begin();
        self.rename_known(diagram, to)
    }

    fn rename_known(&mut self, diagram: Diagram, to: &impl Fn(Bit) -> Bit) -> Diagram {
        if self.is_full() {
            return Diagram::leaf(0);
        }
        if diagram.as_leaf().is_some() {
            return diagram;
        }
        if let Some(result) = self.known(diagram, diagram) {
            return result;
        }
        let node = self.nodes[diagram.0 as usize];
        let zero = self.rename_known(node.zero, to);
        let one = self.rename_known(node.one, to);
        let result = self.node(to(node.bit), zero, one);
        self.keep(diagram, diagram, result);
        result
    }

    /// Removes some bits from a diagram. `join` merges the leaves of both branches.
    pub(crate) fn forget(
        &mut self,
        diagram: Diagram,
        forgotten: &impl Fn(Bit) -> bool,
        join: &mut impl FnMut(u32, u32) -> u32,
    ) -> Diagram {
        let mut done = HashMap::new();
        self.forget_known(diagram, forgotten, join, &mut done)
    }

    fn forget_known(
        &mut self,
        diagram: Diagram,
        forgotten: &impl Fn(Bit) -> bool,
        join: &mut impl FnMut(u32, u32) -> u32,
        done: &mut HashMap<Diagram, Diagram>,
    ) -> Diagram {
        if self.is_full() {
            return Diagram::leaf(0);
        }
        if diagram.as_leaf().is_some() {
            return diagram;
        }
        if let Some(&result) = done.get(&diagram) {
            return result;
        }
        let node = self.nodes[diagram.0 as usize];
        let zero = self.forget_known(node.zero, forgotten, join, done);
        let one = self.forget_known(node.one, forgotten, join, done);
        let result = if forgotten(node.bit) {
            self.apply(zero, one, &mut |one, other| {
                if one == other {
                    return Some(one);
                }
                Some(Diagram::leaf(join(one.as_leaf()?, other.as_leaf()?)))
            })
        } else {
            self.node(node.bit, zero, one)
        };
        done.insert(diagram, result);
        result
    }

    /// Starts an operation, which invalidates the cached results.
    fn begin(&mut self) {
        self.operation = self.operation.wrapping_add(1);
        if self.operation == 0 {
            self.results.iter_mut().for_each(|known| known.operation = 0);
            self.operation = 1;
        }
    }

    fn slot(&self, left: Diagram, right: Diagram) -> usize {
        let key = (u64::from(left.0) << 32 | u64::from(right.0)) ^ (u64::from(self.operation) << 17);
        // 2⁶⁴ divided by the golden ratio: Knuth, The Art of Computer Programming, volume 3, section 6.4.
        let mixed = key.wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 32;
        usize::try_from(mixed).unwrap_or(0) & (self.results.len() - 1)
    }

    fn known(&self, left: Diagram, right: Diagram) -> Option<Diagram> {
        let known = self.results[self.slot(left, right)];
        (known.operation == self.operation && known.left == left && known.right == right)
            .then_some(known.result)
    }

    fn keep(&mut self, left: Diagram, right: Diagram, result: Diagram) {
        let slot = self.slot(left, right);
        self.results[slot] = Known { operation: self.operation, left, right, result };
    }

    /// Lets the cache of results grow with the number of nodes, within limits.
    fn keep_more_results(&mut self) {
        if self.nodes.len() > 4 * self.results.len() && self.results.len() < RESULTS.1 {
            let before = std::mem::take(&mut self.results);
            let nothing = Known { operation: 0, ..before[0] };
            self.results = vec![nothing; before.len() * 4];
            for known in before {
                if known.operation == self.operation {
                    let slot = self.slot(known.left, known.right);
                    self.results[slot] = known;
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const BITS: Bit = 5;

    /// Builds a diagram from its values for all 32 inputs.
    fn of_table(diagrams: &mut Diagrams, bit: Bit, table: &[u32]) -> Diagram {
        if let [only] = table {
            return Diagram::leaf(*only);
        }
        let (zero, one) = table.split_at(table.len() / 2);
        let (zero, one) = (of_table(diagrams, bit + 1, zero), of_table(diagrams, bit + 1, one));
        diagrams.node(bit, zero, one)
    }

    fn table(diagrams: &Diagrams, diagram: Diagram) -> Vec<u32> {
        (0..1_u32 << BITS).map(|n| diagrams.eval(diagram, |bit| n >> (BITS - 1 - bit) & 1 == 1)).collect()
    }

    fn a_table(values: u32) -> impl Strategy<Value = Vec<u32>> {
        proptest::collection::vec(0..values, 1 << BITS)
    }

    proptest! {
        #![proptest_config(crate::cases::seeded(256))]

        #[test]
        fn equal_functions_are_one_diagram(one in a_table(2), other in a_table(2)) {
            let mut diagrams = Diagrams::default();
            let (a, b) = (of_table(&mut diagrams, 0, &one), of_table(&mut diagrams, 0, &other));
            prop_assert_eq!(table(&diagrams, a), one.clone());
            prop_assert_eq!(a == b, one == other);
            let values = one.iter().copied().collect::<std::collections::BTreeSet<_>>();
            prop_assert_eq!(diagrams.leaves(a), values.into_iter().collect::<Vec<_>>());
        }

        #[test]
        fn operations_agree_with_value_tables(
            which in a_table(2), one in a_table(4), other in a_table(4), forgotten in 0..BITS, value: bool,
        ) {
            let mut diagrams = Diagrams::default();
            let w = of_table(&mut diagrams, 0, &which);
            let (a, b) = (of_table(&mut diagrams, 0, &one), of_table(&mut diagrams, 0, &other));
            let pairs = || one.iter().zip(&other);

            let both = diagrams.apply(a, b, &mut |a, b| Some(Diagram::leaf(a.as_leaf()? * 4 + b.as_leaf()?)));
            prop_assert_eq!(table(&diagrams, both), pairs().map(|(a, b)| a * 4 + b).collect::<Vec<_>>());

            let chosen = diagrams.choose(w, a, b);
            let expected: Vec<u32> = which.iter().zip(pairs()).map(|(w, (a, b))| if *w == 1 { *a } else { *b }).collect();
            prop_assert_eq!(table(&diagrams, chosen), expected.clone());

            let grafted = diagrams.graft(w, &mut |leaf| if leaf == 1 { a } else { b });
            prop_assert_eq!(grafted, chosen);

            let mapped = diagrams.map(a, &mut |leaf| leaf / 2);
            prop_assert_eq!(table(&diagrams, mapped), one.iter().map(|a| a / 2).collect::<Vec<_>>());

            let flipped = |n: usize| n ^ 1 << (BITS - 1 - forgotten);
            let known = diagrams.assign(a, &|bit| (bit == forgotten).then_some(value));
            let with = |n: usize| if (n >> (BITS - 1 - forgotten) & 1 == 1) == value { n } else { flipped(n) };
            prop_assert_eq!(table(&diagrams, known), (0..one.len()).map(|n| one[with(n)]).collect::<Vec<_>>());

            let joined = diagrams.forget(a, &|bit| bit == forgotten, &mut |a, b| a | b);
            prop_assert_eq!(table(&diagrams, joined), (0..one.len()).map(|n| one[n] | one[flipped(n)]).collect::<Vec<_>>());
        }
    }
}
