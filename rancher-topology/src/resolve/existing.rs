//! The ids of an existing VPC, of its subnets and of its security groups.

use std::collections::{BTreeMap, BTreeSet};

use super::Resolver;
use crate::diagnostic::Span;
use crate::document::Spanned;
use crate::scalar::{Name, ResourceId};

const NEEDS_VPC: &str = "write the VPC's `id` under `network`, or remove this id";

impl Resolver<'_> {
    /// Returns the id, if an entry of `groups` is one. AWS allows no group with such a name.
    pub(super) fn attached_group(&self, name: &Spanned<Name>) -> Option<ResourceId> {
        let id = name.parse::<ResourceId>().ok()?;
        (self.is_on_aws() && id.kind() == "sg" && !self.document.security_groups.contains_key(name))
            .then_some(id)
    }

    pub(super) fn attached_groups(&mut self, names: &[Spanned<Name>]) -> Vec<ResourceId> {
        let mut all = BTreeSet::new();
        for name in names {
            let Some(id) = self.attached_group(name) else { continue };
            let mut groups = self.document.security_groups.iter();
            if let Some((own, _)) = groups.find(|(_, group)| group.id.as_deref() == Some(&id)) {
                self.contradiction(
                    name.span,
                    format!("{id} is the group `{}`", own.value),
                    "write that name instead",
                );
            } else if self.document.network.id.is_none() {
                self.contradiction(name.span, "an existing group needs an existing VPC", NEEDS_VPC);
            }
            all.insert(id);
        }
        all.into_iter().collect()
    }

    /// Checks that the ids are complete, distinct and of the right kind.
    pub(super) fn existing_network(&mut self) {
        let document = self.document;
        let network = &document.network;
        let subnets = network.subnets.values().map(|subnet| ("subnet", &subnet.id));
        let groups = document.security_groups.values().map(|group| ("sg", &group.id));
        let mut seen: BTreeMap<&ResourceId, Span> = BTreeMap::new();
        for (kind, id) in [("vpc", &network.id)].into_iter().chain(subnets).chain(groups) {
            let Some(id) = id else { continue };
            if id.variable().is_none() && id.kind() != kind {
                let help = format!("write an id that starts with `{kind}-`");
                self.contradiction(
                    id.span,
                    format!("{} is the id of another kind of resource", id.value),
                    &help,
                );
            } else if network.id.is_none() {
                self.contradiction(id.span, format!("{} needs an existing VPC", id.value), NEEDS_VPC);
            } else if seen.insert(&id.value, id.span).is_some() {
                self.contradiction(
                    id.span,
                    format!("{} is used twice", id.value),
                    "give each entry its own id",
                );
            }
        }
        let lacking =
            network.subnets.iter().filter(|(_, subnet)| network.id.is_some() && subnet.id.is_none());
        for (name, _) in lacking {
            let help = "write `id: subnet-…`. Terraform creates no subnet in an existing VPC";
            self.contradiction(name.span, format!("the subnet `{}` has no `id`", name.value), help);
        }
    }
}
