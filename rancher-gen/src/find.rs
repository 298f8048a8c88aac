//! Finds the parts of a topology that arguments name, or explains their absence.

use rancher_topology::diagnostic::nearest;
use rancher_topology::topology::{Kubernetes, NodeId, Pool, ServiceId, Topology};

use crate::error::{Error, ErrorKind};
use crate::exit::Exit;

/// Finds a service by its name.
pub(crate) fn service(topology: &Topology, service: &str) -> Result<ServiceId, Error> {
    let Some(id) = topology.service_ids().find(|id| topology[*id].name.as_str() == service) else {
        let near = nearest(service, topology.services.iter().map(|own| own.name.as_str()));
        let failure = Error::said(Exit::Usage, format!("there is no service called `{service}`"))
            .with_kind(ErrorKind::UnknownService);
        return Err(failure.and(near.map_or_else(
            || "rancher-gen show FILE lists the services".to_owned(),
            |near| format!("did you mean `{near}`?"),
        )));
    };
    Ok(id)
}

pub(crate) fn node(name: &str, topology: &Topology) -> Result<NodeId, Error> {
    topology.node_named(name).ok_or_else(|| {
        let failure = Error::said(Exit::Usage, format!("there is no node called `{name}`"))
            .with_kind(ErrorKind::UnknownNode);
        match nearest(name, topology.nodes.iter().map(|node| node.name.as_str())) {
            Some(near) => failure.and(format!("did you mean `{near}`?")),
            None => failure.and("rancher-gen show FILE lists the nodes"),
        }
    })
}

pub(crate) fn pool<'t>(name: &str, topology: &'t Topology) -> Result<&'t Pool, Error> {
    topology.pools.iter().find(|pool| pool.name.as_str() == name).ok_or_else(|| {
        let names: Vec<&str> = topology.pools.iter().map(|pool| pool.name.as_str()).collect();
        Error::said(Exit::Usage, format!("there is no pool called `{name}`"))
            .and(format!("the pools are: {}", names.join(", ")))
    })
}

pub(crate) fn kubernetes(topology: &Topology) -> Result<&Kubernetes, Error> {
    topology.kubernetes.as_ref().ok_or_else(|| Error::said(Exit::Usage, "this topology has no `kubernetes`"))
}

pub(crate) fn with_etcd(topology: &Topology) -> Result<(), Error> {
    if kubernetes(topology)?.has_datastore {
        return Err(Error::said(
            Exit::Usage,
            "this cluster has no snapshots, because its state is in the `datastore`",
        )
        .and("back up and restore that database, and keep KUBERNETES_TOKEN with the backups"));
    }
    Ok(())
}

#[test]
fn unknown_names_have_kinds() {
    let text = "{name: shop, nodes: {n: {os: debian-13, engine: docker-29, hosts: {a: 10.0.0.2}}}}";
    let topology = rancher_topology::load(text).unwrap();
    assert_eq!(service(&topology, "web").unwrap_err().kind(), ErrorKind::UnknownService);
    assert_eq!(node("b", &topology).unwrap_err().kind(), ErrorKind::UnknownNode);
}
