//! A small tool as users write them, written against the API of 0.1.5. It has to build and run with every later version.
//!
//! Nothing here is adapted to a changed API: if it no longer builds, the API broke. The new enums and structs of this
//! version are `#[non_exhaustive]` or have private fields, so `0.1.1/fields.rs` is still complete.

use std::error::Error;

use rancher_gen::deploy::{Cluster, Options, Secrets, SimulatedNodes, Version};
use rancher_gen::output::{Selection, built_in, render};
use rancher_gen::template::Templates;
use rancher_topology::document::{DatabaseReplication, MeshKind, NodeMesh};
use rancher_topology::failure::{Durability, Failure, Simulation};
use rancher_topology::prelude::*;
use rancher_topology::topology::{DatabaseCluster, Wireguard};

/// Three servers with a mesh and a database that fails over.
pub(crate) const SERVERS: &str = "
name: shop
mesh: wireguard
nodes: {all: {os: debian-13, engine: docker-29, hosts: {s1: 203.0.113.17, s2: 198.51.100.42, s3: 192.0.2.201}}}
endpoints: {admins: {addresses: 198.51.100.200, traffic-to: 'all:22'}}
databases:
  db: {engine: postgres-17, placement: all, replication: synchronous, users: {shop: {password: {secret: DB_PASSWORD}}}}
services:
  web: {image: 'example/shop:1.0', traffic-to: db, requires: db, listen: 3000, health: /up}
";

/// Describes the mesh and the databases of a topology file in lines.
pub(crate) fn describe(text: &str) -> Result<Vec<String>, Box<dyn Error>> {
    let topology = Topology::from_yaml(text)?;
    let mut lines = Vec::new();
    let mesh = topology.wireguard.as_ref().ok_or("there is no mesh")?;
    for id in topology.node_ids() {
        let node = &topology[id];
        assert!(mesh.cidr.contains(&node.address));
        assert_eq!(*mesh.endpoint(id).ip(), node.machine_address);
        lines.push(format!("{} has {} at {}", node.name, Wireguard::INTERFACE, node.machine_address));
    }
    for cluster in &topology.database_clusters {
        let is_synchronous = *cluster.replication == DatabaseReplication::Synchronous;
        let (members, folder) =
            (topology[cluster.server].placement.len(), DatabaseCluster::data_folder(cluster.major));
        assert!(is_synchronous && folder.starts_with('/'));
        assert!(topology.database_cluster_of(cluster.store).is_some());
        lines.push(format!("{} has {members} members of version {}", cluster.name, cluster.major));
    }

    let simulation = Simulation::of(&topology);
    let outcome = simulation.outcome(&[Failure::Node(topology.node_named("s1").ok_or("s1 is missing")?)]);
    for writes in simulation.writes(&outcome) {
        if writes.durability == Durability::Kept {
            lines.push(format!("{} keeps its writes without s1", simulation.thing_name(writes.thing)));
        }
    }

    let deployed = built_in().into_iter().filter(|output| output.is_deployed());
    let selection = Selection { only: deployed.map(rancher_gen::output::Output::name).collect(), node: None };
    let tree = render(&topology, &Templates::embedded(), &selection)?.tree;
    lines.extend(tree.below("nodes/s1/mesh/").map(|(path, _)| format!("{path} is deployed")));
    Ok(lines)
}

/// Gives a document a new mesh and a single service, and deploys it to simulated nodes.
pub(crate) fn rehearse(text: &str) -> Result<Vec<String>, Box<dyn Error>> {
    let mut file = rancher_topology::document::read(text).document.ok_or("the file is unreadable")?;
    file.mesh = Some(NodeMesh::new(MeshKind::Wireguard).into());
    file.databases.clear();
    file.services.clear();
    file.services.insert("web".parse()?, Service::new("example/shop:1.0", "all".parse()?).into());
    let version = Version::load(&file.to_yaml(), None, None)?;
    let nodes = SimulatedNodes::default();
    let cluster = Cluster::simulated(version.topology(), &nodes, |_| {});
    let report = cluster.deploy(&version, &Secrets::default(), &Options::default(), |_| Ok(true))?;
    assert!(report.is_success(), "{:?}", report.errors);
    let mut lines: Vec<String> =
        report.plan.tasks.iter().map(|task| format!("it runs {}", task.action)).collect();

    nodes.switch_off("s3");
    let status = cluster.status();
    lines.push(format!("healthy without s3: {}", status.is_healthy()));
    lines.extend(status.advice.iter().map(|advice| format!("advice: {}", advice.purpose)));
    lines.extend(status.sites.iter().map(|site| format!("{} on {}", site.url, site.node)));
    Ok(lines)
}
