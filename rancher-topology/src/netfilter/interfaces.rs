//! Classes of interfaces. A rule set cannot distinguish interfaces that match the same patterns.

use std::collections::BTreeSet;

use crate::scalar::{InterfacePattern, Intervals};

/// The classes of interfaces. The last class has all names that match no pattern.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(super) struct Interfaces {
    /// Names from rules or from the user, then prefixes. The position is the class number.
    classes: Vec<InterfacePattern>,
}

impl Interfaces {
    pub(super) fn new(patterns: impl IntoIterator<Item = InterfacePattern>) -> Self {
        Self { classes: patterns.into_iter().collect::<BTreeSet<_>>().into_iter().collect() }
    }

    /// Returns the number of bits in a class number.
    pub(super) fn bits(&self) -> u8 {
        u8::try_from(self.classes.len().bit_width()).unwrap_or(u8::MAX).max(1)
    }

    /// Returns the class of the loopback interface, if it has its own.
    pub(super) fn loopback(&self) -> Option<u128> {
        let lo = InterfacePattern::Name("lo".to_owned());
        self.classes.iter().position(|class| *class == lo).map(|at| at as u128)
    }

    /// The class of a name.
    pub(super) fn class(&self, name: &str) -> u128 {
        let exact =
            self.classes.iter().position(|class| matches!(class, InterfacePattern::Name(n) if n == name));
        let class = exact.unwrap_or_else(|| {
            let prefixes = self.classes.iter().enumerate().filter_map(|(at, class)| match class {
                InterfacePattern::Prefix(prefix) if name.starts_with(prefix) => Some((prefix.len(), at)),
                _ => None,
            });
            prefixes.max().map_or(self.classes.len(), |(_, at)| at)
        });
        class as u128
    }

    /// The classes of the interfaces that a pattern matches.
    pub(super) fn matching(&self, pattern: &InterfacePattern) -> Intervals {
        let matches = |class: &InterfacePattern| match (pattern, class) {
            (InterfacePattern::Name(_), _) => pattern == class,
            (
                InterfacePattern::Prefix(prefix),
                InterfacePattern::Name(name) | InterfacePattern::Prefix(name),
            ) => name.starts_with(prefix),
        };
        let points = self.classes.iter().enumerate().filter(|(_, class)| matches(class));
        let mut points: Vec<(u128, u128)> = points.map(|(at, _)| (at as u128, at as u128)).collect();
        if *pattern == InterfacePattern::Prefix(String::new()) {
            points.push((self.classes.len() as u128, u128::MAX));
        }
        Intervals::of(points)
    }

    /// Returns the classes that `is_wanted` selects, and the class of all unnamed interfaces.
    pub(super) fn classes(&self, is_wanted: impl Fn(&InterfacePattern) -> bool) -> Intervals {
        let named = self.classes.iter().enumerate().filter(|(_, class)| is_wanted(class));
        Intervals::points(named.map(|(at, _)| at as u128).chain([self.class("")]))
    }

    /// Returns the name of an interface in one of these classes. For `eth+`, this is `eth0`.
    pub(super) fn name_in(&self, classes: &Intervals) -> Option<String> {
        self.patterns(classes).0.into_iter().find_map(|class| match class {
            InterfacePattern::Name(name) => Some(name.clone()),
            InterfacePattern::Prefix(prefix) => {
                let stem = if prefix.is_empty() { "eth" } else { prefix };
                (0..100)
                    .map(|number| format!("{stem}{number}"))
                    .find(|name| classes.contains(self.class(name)))
            }
        })
    }

    /// Returns the patterns of some classes, and true if the classes include unnamed interfaces.
    pub(super) fn patterns(&self, classes: &Intervals) -> (Vec<&InterfacePattern>, bool) {
        let known = self.classes.iter().enumerate();
        let named = known.filter(|(at, _)| classes.contains(*at as u128)).map(|(_, class)| class).collect();
        (named, classes.contains(self.classes.len() as u128))
    }
}
