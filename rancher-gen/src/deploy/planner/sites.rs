//! The warnings about sites that become public or stay closed.

use std::collections::BTreeSet;

use rancher_topology::rollout::planning::opened_sites;

use super::Context;

pub(super) fn warnings(Context { topology, survey, .. }: Context<'_>) -> BTreeSet<String> {
    let mut warnings = BTreeSet::new();
    for old in &survey.earlier {
        for site in opened_sites(old, topology) {
            warnings
                .insert(format!("{site} becomes public: it has neither `clients` nor `basic-auth` any more"));
        }
    }
    warnings.extend(topology.maintenance_warning());
    warnings
}
