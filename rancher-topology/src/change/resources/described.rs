//! The resources that `topology::described` has rows for.

use super::{Comparison, Effect, by_names};
use crate::topology::{Address, Described, in_words};

/// An effect on a resource, in words.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct DescribedChange {
    /// The kind of resource: `data disk`.
    pub kind: &'static str,
    /// Its name.
    pub name: String,
    /// Its address in Terraform. `None` for a resource that is new, or that another configuration owns.
    pub address: Option<Address>,
    /// The effect of the apply.
    pub effect: Effect,
    /// The reason.
    pub reason: String,
    /// The safe way.
    pub remedy: &'static str,
    /// True if a person has to act before the apply.
    pub(super) needs_preparation: bool,
}

impl Comparison<'_> {
    pub(super) fn described(&mut self) {
        let (old, new) = (self.old.described(), self.new.described());
        let pairs = by_names(
            old.iter().enumerate().map(|(at, own)| (&own.address, at)),
            new.iter().enumerate().map(|(at, own)| (&own.address, &own.former, at)),
        );
        let mut add = |own: &Described, (effect, remedy), reason| {
            self.found.described.push(DescribedChange {
                kind: own.kind,
                name: own.name.clone(),
                address: Some(own.address.clone()),
                effect,
                reason,
                remedy,
                needs_preparation: !matches!(effect, Effect::Deleted | Effect::Ignored)
                    || own.address.resource == "aws_ebs_volume",
            });
        };
        for (before, after) in pairs {
            let Some(before) = before.map(|at| &old[at]) else { continue };
            let Some(after) = after.map(|at| &new[at]) else {
                if let Some(removal) = before.removal {
                    add(before, removal, "no longer in the topology".to_owned());
                }
                continue;
            };
            for (was, is) in
                before.attributes.iter().zip(&after.attributes).filter(|(was, is)| was.value != is.value)
            {
                if let Some(consequence) = (is.change)(&was.value, &is.value) {
                    let [from, to] = [was, is].map(|own| in_words(&own.value));
                    add(after, consequence, format!("{} changes from {from} to {to}", is.title));
                }
            }
        }
    }
}
