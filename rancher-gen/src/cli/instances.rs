//! The running copies of a service, for the commands that reach them.

use crate::exit::Exit;
use rancher_topology::Topology;
use rancher_topology::topology::{InstanceId, Job, ServiceId};

use super::Failure;
use super::remote::{Host, quoted};

/// A call of `docker` would start it again through its socket, although an administrator has stopped it.
pub(super) const NEEDS_DOCKER: &str = "systemctl -q is-active docker || { echo 'Docker is stopped. To start it: systemctl start docker' >&2; exit 1; }";

/// Returns a command that ends a script on a node of another environment. Separate networks can have the same addresses.
pub(super) fn environment_check(host: &Host) -> String {
    format!(
        "owner=$(cat /var/lib/rancher-gen/environment 2>/dev/null); [ -z \"$owner\" ] || [ \"$owner\" = {} ] || \
         {{ echo \"this host belongs to the environment $owner\" >&2; exit 1; }}",
        quoted(host.environment.as_deref().unwrap_or_default())
    )
}

pub(super) struct Instance {
    pub(super) id: InstanceId,
    pub(super) host: Host,
    /// The name of the container or the process.
    pub(super) name: String,
    /// The systemd unit, if it is a job or a host process.
    pub(super) unit: Option<String>,
    pub(super) is_job: bool,
}

/// Returns the instances of a service, on one node or on all. There is at least one.
pub(super) fn find(topology: &Topology, id: ServiceId, node: Option<&str>) -> Result<Vec<Instance>, Failure> {
    let service = &topology[id].name;
    if topology[id].is_in_pods() {
        let failure = Failure::said(Exit::Usage, format!("{service} runs in pods of Kubernetes"));
        return Err(failure.and("use kubectl: `rancher-gen kubernetes kubeconfig` fetches its configuration"));
    }
    let only = node.map(|name| crate::find::node(name, topology)).transpose()?;
    // After `deploy --skip`, such a node has the job and its log.
    let spare = only.filter(|node| {
        topology[id].runs_once() && topology[id].job.iter().any(|job| job.spare_nodes.contains(node))
    });
    let nodes = topology.node_ids().filter(|node| spare.is_some() || only.is_none_or(|only| only == *node));
    let instances =
        nodes.flat_map(|node| topology.instances_on(node)).filter(|one| topology[**one].service == id);
    let all: Vec<Instance> = instances
        .map(|one| Instance {
            id: *one,
            host: Host::of(topology, spare.unwrap_or(topology[*one].node)),
            name: topology.container_name(*one).to_string(),
            unit: (topology[id].process().map(|process| process.unit.clone()))
                .or_else(|| topology[id].is_job().then(|| format!("{}{service}.service", Job::UNIT_PREFIX))),
            is_job: topology[id].is_job(),
        })
        .collect();
    if all.is_empty() {
        return Err(Failure::said(
            Exit::Usage,
            format!("{service} does not run on {}", node.unwrap_or("any node")),
        ));
    }
    Ok(all)
}

/// Returns the name of the process behind a load balancer, and any other name as it is.
pub(super) fn service_name<'t>(topology: &'t Topology, name: &'t str) -> &'t str {
    let is_service = topology.service_named(name).is_some();
    match topology.haproxies().find(|(id, _)| topology[*id].name.as_str() == name) {
        Some((_, haproxy)) if !is_service => topology[haproxy.services[0]].name.as_str(),
        _ => name,
    }
}
