//! Former names of security groups.

use std::collections::BTreeSet;

use super::{Member, SecurityPolicy};
use crate::scalar::Name;
use crate::topology::Topology;

impl SecurityPolicy {
    /// Returns the former names of each group, oldest first, in the order of [`SecurityPolicy::groups`].
    ///
    /// A default group is named after its first member, so it is renamed together with that member. No name is returned twice,
    /// and none belongs to a present group.
    #[must_use]
    pub fn former_names(&self, topology: &Topology) -> Vec<Vec<Name>> {
        let stated: BTreeSet<&Name> =
            topology.groups.iter().flat_map(|group| group.renamed_from.iter().chain([&group.name])).collect();
        let default_name = |member: &Name| {
            let numbered = (2..=stated.len() + 1).map(|number| member.numbered('-', number));
            std::iter::once(member.clone()).chain(numbered).find(|name| !stated.contains(name))
        };
        let mut taken: BTreeSet<Name> = self.groups.iter().map(|group| group.name.clone()).collect();
        let mut all = Vec::new();
        for (position, group) in self.groups.iter().enumerate() {
            let mut names = if let Some(stated) = topology.groups.get(position) {
                stated.renamed_from.clone()
            } else {
                let first = group.members.first().map(|member| of_member(topology, *member));
                first.into_iter().flatten().filter_map(default_name).collect()
            };
            names.retain(|name| taken.insert(name.clone()));
            all.push(names);
        }
        all
    }
}

/// Returns the former names of a member.
fn of_member(topology: &Topology, member: Member) -> Vec<&Name> {
    match member {
        Member::Pool(id) => {
            let nodes = topology[id].nodes.iter().flat_map(|node| &topology[*node].renamed_from);
            nodes.map(|former| &former.pool).collect()
        }
        Member::LoadBalancer(id) => topology[id].renamed_from.iter().collect(),
        Member::Database(id) => topology[id].renamed_from.iter().collect(),
    }
}
