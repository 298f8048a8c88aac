//! The alerts that a cluster can send, from the table that also gives the nodes their checks.

use rancher_topology::Topology;
use rancher_topology::product::{member_scripts, stored_data, without_replica};
use rancher_topology::topology::{Pool, ServiceId};
use serde::Serialize;

use super::{file_argument, node_names};
use crate::answers::command::Command;
use crate::output::docs::many;
use crate::template::{Raw, built_in_file};

const PROBLEMS: &str = "node/problems.txt";

#[derive(Serialize)]
pub(super) struct Alerts {
    reporters: String,
    has_heartbeat: bool,
    test: String,
    rows: Vec<AlertRow>,
}

#[derive(Serialize)]
struct AlertRow {
    kind: &'static str,
    /// The table has it as Markdown.
    problem: Raw,
    commands: Vec<String>,
    is_on_node: bool,
}

pub(super) fn of(topology: &Topology) -> Option<Alerts> {
    let alerts = topology.alerts.as_ref()?;
    let file = file_argument(topology);
    let mut rows = Vec::new();
    for line in built_in_file(PROBLEMS).lines().filter(|line| !line.starts_with('#')) {
        let cells: Vec<&str> = line.split(" | ").map(str::trim).collect();
        let [kind, _, _, "alert" | "promise", command, problem] = cells[..] else { continue };
        let Some(services) = subjects(topology, kind) else { continue };
        let is_on_node = !command.starts_with("rancher-gen ");
        let command = command.replace("FILE", &file);
        let commands = if command.contains("SERVICE") && services.len() <= many::HANDFUL {
            services.iter().map(|id| command.replace("SERVICE", &topology[*id].name)).collect()
        } else {
            vec![command]
        };
        rows.push(AlertRow { kind, problem: Raw::word(problem), commands, is_on_node });
    }
    // The most frequent alerts come first.
    rows.sort_by_key(|row| !["node", "service", "job"].contains(&row.kind));
    Some(Alerts {
        reporters: node_names(topology, &alerts.reporters),
        has_heartbeat: alerts.heartbeat.is_some(),
        test: Command::new("test-alert").line(&file),
        rows,
    })
}

/// Returns the services that a kind of alert can be about, or `None` if this cluster cannot send it.
fn subjects(topology: &Topology, kind: &str) -> Option<Vec<ServiceId>> {
    let services = |is_meant: &dyn Fn(ServiceId) -> bool| {
        let ids: Vec<ServiceId> = topology.service_ids().filter(|id| is_meant(*id)).collect();
        if ids.is_empty() { None } else { Some(ids) }
    };
    let only_if = |applies: bool| if applies { Some(Vec::new()) } else { None };
    match kind {
        "node" => only_if(topology.nodes.len() > 1),
        "blocked" => only_if(topology.service_ids().any(|id| topology.confines(id))),
        "restart" => only_if(topology.node_ids().any(|node| topology.pool_of(node).has_apt())),
        "tunnel" => only_if(topology.wireguard.is_some()),
        "docker" | "version" => only_if(topology.pools.iter().any(Pool::has_docker)),
        "domain" => only_if(topology.acme.is_some()),
        "certificate" => only_if(has_own_certificates(topology)),
        "update" => only_if(
            topology.haproxies().next().is_some() || services(&|id| topology[id].starts_first()).is_some(),
        ),
        "service" => services(&|id| !topology[id].is_job() && !topology[id].is_in_pods()),
        "job" => services(&|id| topology[id].is_job()),
        "backup" | "restore" | "vanished" => services(&|id| topology.backup_of(id).is_some()),
        "archive" | "vanished-archive" => {
            services(&|id| topology.backup_of(id).is_some_and(|backup| backup.archive.is_some()))
        }
        "member" => {
            services(&|id| topology.database_cluster_of(id).is_some_and(|cluster| cluster.server == id))
        }
        "data" | "copy" => services(&|id| !stored_data(topology, id).is_empty()),
        "mount" => services(&|id| topology[id].is_container() && !stored_data(topology, id).is_empty()),
        "replica" => services(&|id| without_replica(topology, id).is_some()),
        "failover" => {
            services(&|id| member_scripts(topology, id).is_some_and(|scripts| !scripts.switch.is_empty()))
        }
        _ => Some(Vec::new()),
    }
}

fn has_own_certificates(topology: &Topology) -> bool {
    let mut listeners = topology.haproxies().flat_map(|(id, _)| &topology[id].listeners);
    listeners.any(|listener| listener.certificate.is_some())
        || topology.kubernetes.is_some()
        || topology.services.iter().any(|service| service.certificate.is_some())
}
