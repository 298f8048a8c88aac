//! The scripts of a product for its members.

use rancher_topology::product::member_scripts;
use rancher_topology::topology::{ServiceId, Topology};

/// Returns the name and the complete text of each script.
pub(super) fn scripts(topology: &Topology, service: ServiceId) -> Vec<(&'static str, String)> {
    let Some(scripts) = member_scripts(topology, service) else { return Vec::new() };
    let all = [
        ("list", &scripts.list),
        ("add", &scripts.add),
        ("promote", &scripts.promote),
        ("remove", &scripts.remove),
        ("switch", &scripts.switch),
        ("take-lead", &scripts.take_lead),
    ];
    let written = all.into_iter().filter(|(_, text)| !text.is_empty());
    written
        .map(|(name, text)| (name, format!("{}\n{}\n", scripts.setup.trim_end(), text.trim_end())))
        .collect()
}
