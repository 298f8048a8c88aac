//! The limits of the playbook and of `update.py`.

use rancher_topology::topology::{Service, Topology};

/// Returns why the playbook and `update.py` cannot install a topology: they lack a step that it needs. A job with a
/// schedule needs no step.
pub(crate) fn needs_deploy(topology: &Topology) -> Option<String> {
    if topology.wireguard.is_some() {
        return Some("only `rancher-gen deploy` exchanges the keys of the mesh".to_owned());
    }
    if let Some(id) =
        topology.node_ids().find(|id| topology.ssh_destination(*id) != topology[*id].address.to_string())
    {
        return Some(format!(
            "{} has its own destination for ssh, which only `rancher-gen deploy` uses",
            topology[id].name
        ));
    }
    if let Some(service) = topology.services.iter().find(|own| own.build().is_some()) {
        return Some(format!("only `rancher-gen deploy` builds the image of {}", service.name));
    }
    let has_replicas_with_assets =
        |service: &&Service| !service.assets.is_empty() && service.placement.len() > 1;
    if let Some(service) = topology.services.iter().find(has_replicas_with_assets) {
        return Some(format!(
            "only `rancher-gen deploy` gives all nodes the new assets of {} before it replaces a container",
            service.name
        ));
    }
    if topology.acme.is_some() {
        return Some(
            "only `rancher-gen deploy` gives the proxies the account key for their certificates".to_owned(),
        );
    }
    let need = topology.services.iter().find_map(|service| {
        let name = &service.name;
        if topology.kubernetes.is_some() {
            return Some("the members of Kubernetes have to be checked and drained".to_owned());
        }
        if service.runs_once() {
            return Some(format!("the job {name} has to run"));
        }
        if service.starts_first() && !service.may_also_stop_first() {
            return Some(format!("the new version of {name} has to start first"));
        }
        service.update_delay.map(|_| format!("the `update-delay` of {name} has to pass"))
    })?;
    Some(format!("{need} between the updates of the nodes, and only `rancher-gen deploy` has such a step"))
}
