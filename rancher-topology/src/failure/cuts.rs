//! Compact descriptions of failure sets, such as "any 2 of these 3".

use std::collections::{BTreeMap, BTreeSet};

use super::Failure;

/// A family of failure sets that each cause an outage. A set combines one selection from every choice.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Cut {
    /// The choices to combine.
    pub choices: Vec<Choice>,
    /// False if the outage depends on something that the topology does not tell, such as the zone of a database.
    pub certain: bool,
}

/// Any `count` of the candidates.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Choice {
    /// The number of candidates that fail.
    pub count: usize,
    /// The candidates. The failures in one inner list have the same effect and count once.
    pub of: Vec<Vec<Failure>>,
}

impl Cut {
    /// Returns true if one of the sets contains only nodes.
    #[must_use]
    pub fn can_be_nodes(&self) -> bool {
        let is_node = |failure: &Failure| matches!(failure, Failure::Node(_));
        self.choices
            .iter()
            .all(|choice| choice.of.iter().filter(|alike| alike.iter().any(is_node)).count() >= choice.count)
    }
}

/// A failure set as pairs of class and non-zero count, and a flag for a certain outage.
pub(super) type Taken = (Vec<(usize, usize)>, bool);

/// Describes failure sets with as few cuts as possible. `members` has the candidates of each class.
///
/// Interchangeable classes merge into one choice. If every swap of two members gives another known set, then every
/// selection of k members is a known set.
pub(super) fn written(all: &BTreeSet<Taken>, members: &[Vec<Vec<Failure>>]) -> Vec<Cut> {
    let used: BTreeSet<usize> = all.iter().flat_map(|(set, _)| set.iter().map(|(class, _)| *class)).collect();
    let mut groups: Vec<Vec<usize>> = Vec::new();
    for class in used {
        let joins = |group: &&mut Vec<usize>| exchangeable(all, members, group[0], class);
        match groups.iter_mut().find(joins) {
            Some(group) => group.push(class),
            None => groups.push(vec![class]),
        }
    }
    let group_of: BTreeMap<usize, usize> = groups
        .iter()
        .enumerate()
        .flat_map(|(group, classes)| classes.iter().map(move |class| (*class, group)))
        .collect();
    let grouped: BTreeSet<(Vec<(usize, usize)>, bool)> = all
        .iter()
        .map(|(set, certain)| {
            let mut counts: BTreeMap<usize, usize> = BTreeMap::new();
            for (class, count) in set {
                *counts.entry(group_of[class]).or_default() += count;
            }
            (counts.into_iter().collect(), *certain)
        })
        .collect();
    let choice = |(group, count): &(usize, usize)| Choice {
        count: *count,
        of: groups[*group].iter().flat_map(|class| members[*class].iter().cloned()).collect(),
    };
    grouped
        .iter()
        .map(|(set, certain)| Cut { choices: set.iter().map(choice).collect(), certain: *certain })
        .collect()
}

/// Returns true if swapping members between the two classes always gives another set in `all`.
fn exchangeable(all: &BTreeSet<Taken>, members: &[Vec<Vec<Failure>>], one: usize, other: usize) -> bool {
    all.iter().all(|(set, certain)| {
        let count = |class: usize| set.iter().find(|(own, _)| *own == class).map_or(0, |(_, count)| *count);
        let moved = |from: usize, to: usize| {
            if count(from) == 0 || count(to) == members[to].len() {
                return true;
            }
            let rest = set.iter().copied().filter(|(own, _)| *own != from && *own != to);
            let mut set: Vec<(usize, usize)> = rest.collect();
            set.extend([(from, count(from) - 1), (to, count(to) + 1)]);
            set.retain(|(_, count)| *count > 0);
            set.sort_unstable();
            all.contains(&(set, *certain))
        };
        moved(one, other) && moved(other, one)
    })
}
