//! The answer of `simulate --fail`: the state of the cluster after the failures.

use rancher_topology::Topology;
use rancher_topology::document::Quorum;
use rancher_topology::failure::{self, Cause, Loss, Outcome, ServiceState, Simulation, Thing};
use rancher_topology::flow::FlowEndpoint;
use rancher_topology::topology::{MeshId, ServiceId, ServiceKind};
use serde::Serialize;

use super::data::{DataLoss, losses};
use super::{partition, verdict, words, writes};
use crate::answers::flows::{Row, row};

/// Returns the components that may fail over, each with the condition.
pub(crate) fn failovers(simulation: &Simulation<'_>, outcome: &Outcome) -> Vec<[String; 2]> {
    let rows = simulation.failovers(outcome).into_iter().map(|thing| {
        let condition = match thing {
            Thing::LoadBalancer(_) => "a failed node had the virtual address",
            Thing::Database(_) => "the primary was in a failed zone",
            Thing::Service(id) if outcome.split.separated.contains(&id) => {
                "the active member is cut off, or waits for a replica that is"
            }
            _ if !outcome.split.partitions.is_empty() => "the active member was on a node that cannot work",
            _ => "the active member was on a failed node",
        };
        [simulation.thing_name(thing), condition.to_owned()]
    });
    rows.collect()
}

pub(super) fn json_failovers(simulation: &Simulation<'_>, outcome: &Outcome) -> Vec<Named> {
    let all = simulation.failovers(outcome).into_iter();
    all.map(|thing| Named::of(simulation, thing)).collect()
}

pub(super) fn json_partly_lost(simulation: &Simulation<'_>, outcome: &Outcome) -> Vec<Named> {
    let all = simulation.dead_proxies(outcome).into_iter().map(|(id, _)| Thing::LoadBalancer(id));
    all.map(|thing| Named::of(simulation, thing)).collect()
}

/// Returns the advice and the remarks on an outcome.
pub(crate) fn notes(simulation: &Simulation<'_>, outcome: &Outcome) -> Vec<String> {
    let topology = simulation.topology();
    let round_robin = simulation.dead_proxies(outcome).into_iter().map(|(id, [dead, all])| {
        format!(
            "{} has lost {dead} of its {all} addresses. With DNS round robin, that share of the clients fails or waits until you \
             remove the records, and their TTL has passed. Only a balancer in front, or a virtual `address`, fails over",
            topology[id].name
        )
    });
    let remarks = remarks(topology, outcome).into_iter().map(|own| format!("{} ({})", own.text, own.source));
    round_robin
        .chain(first_address(simulation, outcome))
        .chain(partition::notes(simulation, outcome))
        .chain(losses(simulation, outcome).into_iter().map(|own| own.text))
        .chain(jump_host(topology, outcome))
        .chain(requires_hint(simulation, outcome))
        .chain(remarks)
        .collect()
}

/// Returns the remedy for clients that depend on the first address of a load balancer.
fn first_address(simulation: &Simulation<'_>, outcome: &Outcome) -> Option<String> {
    let stranded = outcome.stranded.iter().map(|stranded| &stranded.cause);
    outcome.losses.values().map(|loss| &loss.cause).chain(stranded).find_map(|cause| {
        let Cause::FirstAddress(balancer, _) = cause else { return None };
        Some(format!(
            "on a node without a proxy, the name {} resolves to the first proxy. Add the nodes of its clients to its \
             `placement`, or give it a virtual `address`",
            simulation.topology()[*balancer].name
        ))
    })
}

/// Returns a note if administrators have to switch to another node of the bastion.
fn jump_host(topology: &Topology, outcome: &Outcome) -> Option<String> {
    let nodes = &topology[topology.bastion()?].nodes;
    let first = nodes.first()?;
    let spare = nodes.iter().find(|node| !outcome.losses.contains_key(&Thing::Node(**node)))?;
    (spare != first).then(|| {
        let (first, spare) = (&topology[*first].name, &topology[*spare].name);
        format!("the rendered SSH settings jump through {first}: log in through {spare} instead")
    })
}

/// Returns a note on the first service that counts as working although one of its servers is lost.
fn requires_hint(simulation: &Simulation<'_>, outcome: &Outcome) -> Option<String> {
    let topology = simulation.topology();
    let is_lost = |thing| outcome.losses.contains_key(&thing);
    let is_declared = |id: ServiceId| topology[id].kind == ServiceKind::Declared;
    outcome.lost_flows.iter().chain(&outcome.possible).find_map(|flow| {
        let FlowEndpoint::Service(client) = flow.client else { return None };
        // The services of Kubernetes have no entry that could get `requires`.
        if topology[client].is_job() || topology.is_of_kubernetes(client) {
            return None;
        }
        let server = match flow.server {
            FlowEndpoint::Service(id) if is_declared(id) => Thing::Service(id),
            FlowEndpoint::Database(id) => Thing::Database(id),
            FlowEndpoint::LoadBalancer(id) => {
                let is_used =
                    |entry: &failure::Entry| entry.balancer == id && flow.ports.range.contains(entry.listen);
                let used = simulation.entry_ids().filter(|entry| is_used(simulation.entry(*entry)));
                used.map(Thing::Entry).find(|entry| is_lost(*entry)).unwrap_or(Thing::LoadBalancer(id))
            }
            _ => return None,
        };
        let mut entries = topology[client].traffic_to.iter().filter(|traffic| traffic.span == flow.span);
        let is_decided = entries.any(|traffic| topology.is_dependency_decided(client, traffic));
        (is_declared(client) && !is_decided && is_lost(server) && !is_lost(Thing::Service(client))).then(
            || {
                let (client, server) = (&topology[client].name, flow.server.name(topology));
                format!("if {client} cannot work without {server}, add `requires: {server}`")
            },
        )
    })
}

pub(crate) fn state(works: bool, outcome: &Outcome, thing: Thing) -> &'static str {
    match outcome.losses.get(&thing) {
        _ if works => "works",
        Some(Loss { certain: false, .. }) => "may be lost",
        _ => "lost",
    }
}

/// Returns the lost components with their causes, most direct first. A completely lost mesh is one row.
pub(crate) fn lost(simulation: &Simulation<'_>, outcome: &Outcome) -> Vec<[String; 2]> {
    let topology = simulation.topology();
    let mesh_is_lost = |mesh: MeshId| {
        topology[mesh].services.iter().all(|id| outcome.losses.contains_key(&Thing::Service(*id)))
    };
    let mut rows = Vec::new();
    for (thing, loss) in outcome.lost() {
        let name = match mesh_of(topology, thing).filter(|mesh| mesh_is_lost(*mesh)) {
            Some(mesh) if topology[mesh].services.first().map(|id| Thing::Service(*id)) == Some(thing) => {
                topology[mesh].name.to_string()
            }
            Some(_) => continue,
            None => simulation.thing_name(thing),
        };
        let why = words::why(simulation, outcome, thing);
        let why = if loss.certain { why } else { format!("possibly lost: {why}") };
        rows.push((outcome.chain(thing).len(), [name, why]));
    }
    rows.sort_by_key(|(steps, _)| *steps);
    rows.into_iter().map(|(_, row)| row).collect()
}

pub(super) fn mesh_of(topology: &Topology, thing: Thing) -> Option<MeshId> {
    match thing {
        Thing::Service(id) => match topology[id].kind {
            ServiceKind::Tunnel { mesh, .. } => Some(mesh),
            ServiceKind::Declared | ServiceKind::Balancer => None,
        },
        _ => None,
    }
}

fn remarks(topology: &Topology, outcome: &Outcome) -> Vec<rancher_topology::rancher::Remark> {
    topology.rancher_1.as_ref().map_or_default(|rancher| rancher.remarks(topology, outcome))
}

/// The container counts of a service or a mesh.
pub(crate) struct Members {
    pub name: String,
    pub quorum: Quorum,
    pub left: usize,
    pub of: usize,
    pub needed: String,
    pub state: String,
}

/// Returns the states of the services that are meant to keep running.
fn servers<'a>(topology: &'a Topology, outcome: &'a Outcome) -> impl Iterator<Item = &'a ServiceState> {
    outcome.services.iter().filter(|state| !topology[state.service].is_job())
}

pub(crate) fn members(topology: &Topology, outcome: &Outcome) -> Vec<Members> {
    let of_mesh = |state: &&ServiceState| mesh_of(topology, Thing::Service(state.service)).is_none();
    let declared = servers(topology, outcome).filter(of_mesh).map(|state| {
        let service = &topology[state.service];
        let mut words = self::state(state.works, outcome, Thing::Service(state.service)).to_owned();
        if *service.active_passive && state.works {
            words = match state.left.saturating_sub(1) {
                0 => "works, no standby left".to_owned(),
                _ if state.left == state.needed => "works, cannot lose another member".to_owned(),
                waiting => format!("works, {waiting} on standby"),
            };
        } else if state.works && *service.quorum == Quorum::Majority && state.left == state.needed {
            words.push_str(", cannot lose another member");
        }
        Members {
            name: service.name.to_string(),
            quorum: *service.quorum,
            left: state.left,
            of: state.of,
            needed: state.needed.to_string(),
            state: words,
        }
    });
    let meshes = topology.meshes.iter().map(|mesh| {
        let states = || mesh.services.iter().filter_map(|id| outcome.services.get(id.position()));
        let lost = states().filter(|state| !state.works).count();
        Members {
            name: mesh.name.to_string(),
            quorum: Quorum::One,
            left: states().map(|state| state.left).sum(),
            of: states().map(|state| state.of).sum(),
            needed: String::new(),
            state: match lost {
                0 => "works".to_owned(),
                lost => format!("{lost} of its {} services are lost", mesh.services.len()),
            },
        }
    });
    declared.chain(meshes).collect()
}

#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
struct Left<'s> {
    failed: Vec<Named>,
    lost: Vec<Lost>,
    failovers: Vec<Named>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    partly_lost: Vec<Named>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    data: Vec<DataLoss>,
    /// The worst fate of any confirmed write, including those on the failed disks alone.
    durability: String,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    writes: Vec<writes::WritesJson>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    stranded: Vec<partition::StrandedJson>,
    #[serde(skip_serializing_if = "Option::is_none")]
    partition: Option<partition::SplitJson>,
    quorums: Vec<Count>,
    services: Vec<Count>,
    entry_points: Vec<Entry>,
    databases: Vec<Beside>,
    load_balancers: Vec<Beside>,
    flows: Flows<'s>,
    remarks: Vec<Remark>,
}

#[derive(Serialize)]
pub(super) struct Named {
    pub(super) kind: &'static str,
    pub(super) name: String,
}

impl Named {
    pub(super) fn of(simulation: &Simulation<'_>, thing: Thing) -> Self {
        Self { kind: words::thing_kind(thing), name: simulation.thing_name(thing) }
    }
}

#[derive(Serialize)]
pub(super) struct Lost {
    kind: &'static str,
    name: String,
    /// False if the loss depends on something that the topology does not tell.
    certain: bool,
    /// The chain of causes, from this component to the failure.
    why: Vec<Step>,
}

#[derive(Serialize)]
struct Step {
    kind: &'static str,
    name: String,
    because: String,
}

#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
struct Count {
    name: String,
    left: usize,
    of: usize,
    needed: usize,
    works: bool,
    active_passive: bool,
}

#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
struct Entry {
    name: String,
    forward: u16,
    servers: Vec<String>,
    targets_left: usize,
    targets_of: usize,
    works: bool,
}

#[derive(Serialize)]
struct Beside {
    name: String,
    works: bool,
}

#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
struct Flows<'s> {
    possible: Vec<Row<'s>>,
    /// The flows of `possible` that no longer work between nodes.
    within_nodes: Vec<Row<'s>>,
    /// The flows of `possible` that a partition cuts between some nodes.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    cut: Vec<Row<'s>>,
    lost: Vec<Row<'s>>,
}

#[derive(Serialize)]
struct Remark {
    service: String,
    text: String,
    source: &'static str,
}

pub(crate) fn json<'t>(simulation: &Simulation<'t>, outcome: &Outcome) -> impl Serialize + use<'t> {
    let topology = simulation.topology();
    let name = |thing| simulation.thing_name(thing);
    let count = |state: &ServiceState| Count {
        name: topology[state.service].name.to_string(),
        left: state.left,
        of: state.of,
        needed: state.needed,
        works: state.works,
        active_passive: *topology[state.service].active_passive,
    };
    let (quorums, services): (Vec<&ServiceState>, Vec<&ServiceState>) =
        servers(topology, outcome).partition(|state| *topology[state.service].quorum == Quorum::Majority);
    Left {
        failed: outcome
            .failures
            .iter()
            .map(|failure| Named {
                kind: words::failure_kind(*failure),
                name: simulation.failure_name(*failure).to_owned(),
            })
            .collect(),
        lost: json_lost(simulation, outcome),
        failovers: json_failovers(simulation, outcome),
        partly_lost: json_partly_lost(simulation, outcome),
        data: losses(simulation, outcome),
        durability: writes::json_verdict(verdict::durability(simulation, outcome)),
        writes: writes::json(simulation, outcome),
        stranded: partition::json_stranded(simulation, outcome),
        partition: partition::json(simulation, outcome),
        quorums: quorums.into_iter().map(count).collect(),
        services: services.into_iter().map(count).collect(),
        entry_points: outcome
            .entries
            .iter()
            .map(|state| {
                let entry = simulation.entry(state.entry);
                Entry {
                    name: name(Thing::Entry(state.entry)),
                    forward: entry.forward,
                    servers: entry.servers.iter().map(|id| name(Thing::Service(*id))).collect(),
                    targets_left: state.left,
                    targets_of: state.of,
                    works: state.works,
                }
            })
            .collect(),
        databases: outcome
            .databases
            .iter()
            .map(|own| Beside { name: name(Thing::Database(own.database)), works: own.works })
            .collect(),
        load_balancers: outcome
            .balancers
            .iter()
            .map(|own| Beside { name: name(Thing::LoadBalancer(own.balancer)), works: own.works })
            .collect(),
        flows: Flows {
            possible: outcome.possible.iter().map(|flow| row(topology, flow)).collect(),
            within_nodes: outcome.within_nodes.iter().map(|flow| row(topology, flow)).collect(),
            cut: outcome.split.cut_flows.iter().map(|flow| row(topology, flow)).collect(),
            lost: outcome.lost_flows.iter().map(|flow| row(topology, flow)).collect(),
        },
        remarks: remarks(topology, outcome)
            .into_iter()
            .map(|own| Remark {
                service: topology[own.service].name.to_string(),
                text: own.text,
                source: own.source,
            })
            .collect(),
    }
}

pub(super) fn json_lost(simulation: &Simulation<'_>, outcome: &Outcome) -> Vec<Lost> {
    let lost = outcome.lost().map(|(thing, loss)| Lost {
        kind: words::thing_kind(thing),
        name: simulation.thing_name(thing),
        certain: loss.certain,
        why: outcome
            .chain(thing)
            .into_iter()
            .map(|(own, cause)| Step {
                kind: words::thing_kind(own),
                name: simulation.thing_name(own),
                because: words::cause(simulation, outcome, own, cause),
            })
            .collect(),
    });
    lost.collect()
}
