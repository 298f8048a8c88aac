//! `digests.json`, which tells a change of resources from a release, and tells a new node which files fit it.
//!
//! Any value in a `.tf` file counts as a resource, except the fields that `setup.rs` fills afterwards. User data never changes,
//! so the applied bundle's `node.sh` hands over to the release.

use std::collections::BTreeMap;

use itertools::Itertools as _;
use rancher_topology::Topology;
use rancher_topology::topology::{EnvironmentValue, NodeId, Probe, Service};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::tree::{Tree, digest};

pub(super) const PATH: &str = "terraform/digests.json";

#[derive(Serialize, Deserialize)]
pub(crate) struct Digests {
    /// The digest of each `.tf` file, without its comments and without the services of the nodes.
    pub(crate) resources: BTreeMap<String, String>,
    pub(crate) nodes: BTreeMap<String, Node>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Node {
    /// The settings in which a node's files have to agree with its machine.
    pub(crate) machine: String,
    /// The engine and each service. Another node in the topology does not change them.
    pub(crate) software: Vec<String>,
}

impl Digests {
    /// `files` has the name and the text of each `.tf` file.
    pub(super) fn new(topology: &Topology, files: &[(&str, &str)]) -> Self {
        let of_file = |(name, text): &(&str, &str)| {
            let mut lines =
                text.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'));
            ((*name).to_owned(), short(&lines.join("\n")))
        };
        let services: BTreeMap<_, _> =
            topology.service_ids().map(|id| (id, of_service(&topology[id]))).collect();
        let of_node = |id: NodeId| {
            let (node, pool) = (&topology[id], topology.pool_of(id));
            let disk = pool.data_disk.as_ref().map(|own| &own.mount);
            let machine = short(&json!([node.name, node.address, pool.os.title(), disk]));
            let own = topology.instances_on(id).iter().map(|one| services[&topology[*one].service].clone());
            (node.name.to_string(), Node { machine, software: own.chain([short(&pool.engine)]).collect() })
        };
        Self {
            resources: files.iter().map(of_file).collect(),
            nodes: topology.node_ids().map(of_node).collect(),
        }
    }

    pub(crate) fn of(tree: &Tree) -> Option<Self> {
        serde_json::from_str(&tree.get(PATH)?.contents).ok()
    }
}

/// True if two renderings have the same resources, so that `deploy` needs no apply. `before` returns the text of an old file.
pub(crate) fn is_release<'t>(before: impl Fn(&str) -> Option<&'t str>, after: &Tree) -> bool {
    let before = before(PATH).and_then(|text| serde_json::from_str::<Digests>(text).ok());
    before.zip(Digests::of(after)).is_some_and(|(old, new)| old.resources == new.resources)
}

fn of_service(service: &Service) -> String {
    let variables = service.environment.iter().map(|(name, value)| match value {
        EnvironmentValue::Literal(text) => json!([name, text]),
        EnvironmentValue::Secret(secret) => json!([name, [secret]]),
        // These follow from the resources.
        _ => json!(name),
    });
    let files = service.files.iter().map(|file| json!([file.path, file.contents()]));
    let texts: Vec<_> = variables.chain(files).collect();
    short(&json!([
        service.name,
        service.image().unwrap_or_default(),
        service.command,
        service.volumes,
        texts,
        settings(service)
    ]))
}

/// Leaves out the hosts and the derived ports, which another node can change.
fn settings(service: &Service) -> Value {
    let Service { user, options, health, job, .. } = service;
    let stated = options.stated().into_iter().filter(|(key, _)| *key != "extra-hosts");
    let stated: Vec<_> = stated.map(|(key, value)| (key, value.into_words())).collect();
    let secrets: Vec<_> =
        options.secrets.iter().map(|own| json!([own.secret, own.path, *own.mode, *own.owner])).collect();
    let mut publish = service.publish.clone();
    publish.retain(|port| service.derived_ports.iter().all(|derived| derived.value != *port));
    let health = health.as_ref().map(|own| {
        let times = (*own.interval, *own.timeout, own.start_period);
        json!([
            probe(&own.probe),
            own.probe.uses_tls(),
            own.probe.host(),
            times,
            *own.unhealthy,
            *own.healthy
        ])
    });
    let job = job.as_ref().map(|own| json!([own.schedule, *own.time_limit]));
    let process = service.process().map(|own| json!([own.unit, own.packages, *own.on_change, own.data]));
    let names = (&options.container_name, &options.aliases, &options.addresses);
    let others = (options.volume_owner.as_deref(), options.restart_limit, options.without_health_check);
    json!([user, stated, secrets, names, others, publish, health, job, process, service.privileged])
}

/// Rendered folders store the digests, so these texts must never change.
fn probe(probe: &Probe) -> String {
    match probe {
        Probe::Tcp { port } => format!("Tcp {{ port: {port} }}"),
        Probe::Http { port, path, .. } => format!("Http {{ port: {port}, path: {path:?} }}"),
        Probe::Command { arguments } => format!("Command {{ arguments: {arguments:?} }}"),
    }
}

fn short(value: &impl ToString) -> String {
    format!("{:.16}", digest(value.to_string().as_bytes()))
}
