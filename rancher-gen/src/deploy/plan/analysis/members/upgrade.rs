//! The last dump of `--upgrade`, which brings a container or an earlier major version into a database with `placement`.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use rancher_topology::Topology;
use rancher_topology::document::Quorum;
use rancher_topology::rollout::users_of;
use rancher_topology::topology::{DatabaseCluster, EnvironmentValue, NodeId, TrafficTarget};

use super::listed_by;
use crate::deploy::plan::PlanInput;
use crate::deploy::refusal::{Obstacle, Refusal};
use crate::deploy::survey::Machine;
use crate::remote::protocol::backups::Choice;

/// Returns the node that makes and loads the last dump.
pub(in crate::deploy::plan) fn source_of_upgrade(
    input: PlanInput<'_>,
    cluster: &DatabaseCluster,
) -> Option<NodeId> {
    let placement = &input.topology[cluster.server].placement;
    let members = input.survey.members().filter(|(node, _)| placement.contains(node));
    let claims = members.filter_map(|(node, machine)| Some((claim_of(machine, cluster)?, node)));
    claims.min().map(|(_, node)| node)
}

/// The reasons to take a machine as the source, the strongest first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Claim {
    /// The old members can have failed over since an interrupted attempt.
    LeadsOldVersion,
    HasBegun,
    TakesWrites,
}

fn claim_of(machine: &Machine, cluster: &DatabaseCluster) -> Option<Claim> {
    let (name, state) = (cluster.name.to_string(), &machine.state);
    let has_backup = state.retention_of(&name).is_some();
    let leads = !listed_by(machine, &name).is_empty();
    if has_backup && leads && state.postgresql_folder != Some(DatabaseCluster::data_folder(cluster.major)) {
        return Some(Claim::LeadsOldVersion);
    }
    let mut choices = state.unfinished_choices.iter().filter(|record| record.service == name);
    if state.restoring.contains(&name)
        && choices.any(|record| Choice::from_record(&record.choice) == Choice::Upgrade)
    {
        return Some(Claim::HasBegun);
    }
    // A removed container reports no image. But a backup on a machine that was never a member can only be a container's.
    let was_member = state.once_healthy.contains(&name) || state.postgresql_folder.is_some();
    let has_container = state.image_of(&name).is_some() || !was_member;
    (has_backup && (leads || has_container)).then_some(Claim::TakesWrites)
}

/// Returns why the last dump could lack a write, or could not be made.
pub(in crate::deploy::plan) fn upgrade_obstacle(
    input: PlanInput<'_>,
    cluster: &DatabaseCluster,
) -> Option<Obstacle> {
    let name = cluster.name.as_str();
    let reason = if input.survey.machines.iter().any(|machine| machine.is_skipped) {
        format!("An upgrade of {name} needs all nodes, because a skipped one could go on with the old data")
    } else if source_of_upgrade(input, cluster).is_none() {
        format!(
            "An upgrade needs the container or the leader of {name}, with its `backup`, on a node of the new `placement`.\n\
             Deploy it there with the old version first"
        )
    } else if input
        .survey
        .earlier
        .iter()
        .chain([input.topology])
        .any(|topology| has_outside_clients(topology, name))
    {
        format!(
            "Clients outside the file's services can write to {name} during the upgrade, and these writes would be lost.\n\
             Remove {name} from the `traffic-to` of endpoints and pools, and deploy that first. Add it again after the upgrade"
        )
    } else if let Some(client) = unstopped_client(input, cluster) {
        format!(
            "The upgrade would not stop each {client}, whose writes to {name} would then be lost.\n\
             Rename, move or remove that client in a separate deployment. A client with a quorum has to leave the file for the upgrade"
        )
    } else {
        let user = unlisted_superuser(input, cluster)?;
        format!(
            "The user {user} of the container would stay a superuser, who can read the keys of the members.\nAdd {user} to `users` of {name}"
        )
    };
    Some(Obstacle::new(Refusal::Undeployed, reason))
}

fn has_outside_clients(topology: &Topology, database: &str) -> bool {
    let clusters = topology.database_clusters.iter().filter(|cluster| cluster.name.as_str() == database);
    let targets: Vec<TrafficTarget> =
        clusters.flat_map(|cluster| &cluster.proxies).map(|id| TrafficTarget::LoadBalancer(*id)).collect();
    let of_endpoints = topology.externals.iter().flat_map(|endpoint| &endpoint.traffic_to);
    let of_pools = topology.pools.iter().flat_map(|pool| pool.traffic_to.iter());
    of_endpoints.chain(of_pools).any(|traffic| targets.contains(&traffic.to))
}

/// The old members stay writable, and the steps stop only the clients of the new file.
fn unstopped_client<'a>(input: PlanInput<'a>, cluster: &DatabaseCluster) -> Option<&'a str> {
    let stopped = clients(input.topology, cluster);
    for old in &input.survey.earlier {
        for old_cluster in old.database_clusters.iter().filter(|old_cluster| old_cluster.name == cluster.name)
        {
            let mut running = clients(old, old_cluster).into_iter();
            if let Some(client) = running.find(|client| client.has_quorum || !stopped.contains(client)) {
                return Some(client.name);
            }
        }
    }
    None
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Client<'a> {
    name: &'a str,
    machine: Ipv4Addr,
    instances: usize,
    has_quorum: bool,
}

fn clients<'a>(topology: &'a Topology, cluster: &DatabaseCluster) -> BTreeSet<Client<'a>> {
    let mut clients = BTreeSet::new();
    let services = users_of(topology, cluster.server).into_iter().map(|id| &topology[id]);
    for service in services.filter(|service| !service.runs_once()) {
        clients.extend(service.placement.iter().map(|node| Client {
            name: &service.name,
            machine: topology[*node].machine_address,
            instances: service.placement.len(),
            has_quorum: *service.quorum != Quorum::One,
        }));
    }
    clients
}

fn unlisted_superuser<'a>(input: PlanInput<'a>, cluster: &DatabaseCluster) -> Option<&'a str> {
    let services = input.survey.earlier.iter().flat_map(|old| &old.services);
    let mut variables =
        services.filter(|service| service.name == cluster.name).flat_map(|service| &service.environment);
    let (_, EnvironmentValue::Literal(user)) =
        variables.find(|(name, _)| name.as_str() == "POSTGRES_USER")?
    else {
        return None;
    };
    let is_listed = user == "postgres" || cluster.users.iter().any(|listed| listed.name.as_str() == user);
    if is_listed { None } else { Some(user) }
}
