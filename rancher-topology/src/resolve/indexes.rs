//! The index of each listed host: its `index`, or else its position.

use std::collections::BTreeMap;

use super::Resolver;
use crate::diagnostic::Diagnostic;
use crate::document::{self, Host, Spanned};
use crate::scalar::Name;

impl Resolver<'_> {
    /// Returns the indexes of a pool's hosts. After an error they are the positions, which cause no further errors.
    pub(super) fn indexes(&mut self, pool: &document::Pool) -> Vec<usize> {
        let positions = 1..=pool.hosts.len();
        let indexes: Vec<usize> = positions
            .clone()
            .zip(pool.hosts.values())
            .map(|(position, host)| index_of(host, position))
            .collect();
        let mut unused = (1..usize::MAX).filter(|index| !indexes.contains(index));
        let mut owners: BTreeMap<usize, (&Spanned<Name>, &Host)> = BTreeMap::new();
        let mut is_valid = true;
        for (index, (name, host)) in indexes.iter().copied().zip(&pool.hosts) {
            if let Some(written) = host.index.as_ref().filter(|written| written.value == 0) {
                self.error(
                    Diagnostic::error("wrong-value", "an index cannot be 0", written.span)
                        .help("count from 1"),
                );
                is_valid = false;
            } else if let Some(earlier) = owners.insert(index, (name, &host.value)) {
                self.error(shared_index(
                    index,
                    earlier,
                    (name, &host.value),
                    unused.next().unwrap_or_default(),
                ));
                is_valid = false;
            }
        }
        if is_valid { indexes } else { positions.collect() }
    }
}

fn index_of(host: &Host, position: usize) -> usize {
    host.index.as_ref().and_then(|index| usize::try_from(index.value).ok()).unwrap_or(position)
}

fn shared_index(
    index: usize,
    earlier: (&Spanned<Name>, &Host),
    later: (&Spanned<Name>, &Host),
    unused: usize,
) -> Diagnostic {
    // A written index is the id of existing data, so the host without one has to give way.
    let (kept, changed) = if earlier.1.index.is_none() { (later, earlier) } else { (earlier, later) };
    let place =
        |(name, host): (&Spanned<Name>, &Host)| host.index.as_ref().map_or(name.span, |index| index.span);
    let message = format!("nodes `{}` and `{}` both have the index {index}", earlier.0.value, later.0.value);
    Diagnostic::error("wrong-value", message, place(changed))
        .also(place(kept), format!("the index of `{}`", kept.0.value))
        .why("a host without `index` has its position under `hosts`")
        .help(format!("write `index: {unused}` in `{}`, if that node is new", changed.0.value))
}
