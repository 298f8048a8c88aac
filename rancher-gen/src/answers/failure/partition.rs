//! The answer of `simulate --isolate` and `--cut`, and the instances that cannot work after any failure.

use rancher_topology::failure::{Location, Outcome, Partition, Simulation, Thing};
use rancher_topology::topology::{NodeId, ServiceId};
use serde::Serialize;

use super::outcome::Named;
use super::words;

/// Describes a partition as a clause.
pub(super) fn describe(simulation: &Simulation<'_>, partition: &Partition) -> String {
    let names: Vec<&str> =
        locations(partition).iter().map(|location| simulation.location_name(*location)).collect();
    match (partition, &names[..]) {
        (Partition::Cut(..), [first, second]) => format!("the link between {first} and {second} is cut"),
        (_, [only]) => format!("{only} is isolated"),
        _ => format!("{} are isolated together", words::listed(&names)),
    }
}

/// Returns the nodes and zones that a partition names.
pub(crate) fn locations(partition: &Partition) -> Vec<Location> {
    match partition {
        Partition::Isolate(locations) => locations.clone(),
        Partition::Cut(first, second) => vec![*first, *second],
        _ => Vec::new(),
    }
}

fn node_names(simulation: &Simulation<'_>, nodes: &[NodeId]) -> Vec<String> {
    let mut names: Vec<String> =
        nodes.iter().map(|node| simulation.topology()[*node].name.to_string()).collect();
    names.dedup();
    names
}

fn service_name(simulation: &Simulation<'_>, id: ServiceId) -> String {
    simulation.thing_name(Thing::Service(id))
}

/// Returns each quorum whose members are separated, with the side that keeps it.
pub(crate) fn quorum_sides(simulation: &Simulation<'_>, outcome: &Outcome) -> Vec<[String; 2]> {
    let rows = outcome.split.quorums.iter().map(|(id, nodes)| {
        let side = if nodes.is_empty() {
            "no side".to_owned()
        } else {
            words::listed(&node_names(simulation, nodes))
        };
        [service_name(simulation, *id), side]
    });
    rows.collect()
}

/// Returns the service, the nodes and the cause of the instances that run and cannot work.
pub(crate) fn stranded(simulation: &Simulation<'_>, outcome: &Outcome) -> Vec<[String; 3]> {
    let rows = outcome.stranded.iter().map(|stranded| {
        let cause = words::cause(simulation, outcome, Thing::Service(stranded.service), &stranded.cause);
        [
            service_name(simulation, stranded.service),
            words::listed(&node_names(simulation, &stranded.nodes)),
            if stranded.certain { cause } else { format!("possibly: {cause}") },
        ]
    });
    rows.collect()
}

/// Returns the nodes of each group of proxies that accept visitors and cannot serve them, with the entry point.
pub(crate) fn failing_proxies(simulation: &Simulation<'_>, outcome: &Outcome) -> Vec<[String; 2]> {
    let rows = outcome.split.failing_proxies.iter().map(|proxy| {
        let entry = simulation.thing_name(Thing::Entry(proxy.entry));
        [
            words::listed(&node_names(simulation, &proxy.nodes)),
            if proxy.certain { entry } else { format!("{entry} (possibly)") },
        ]
    });
    rows.collect()
}

/// Returns the advice on failing proxies, stranded instances and split brains.
pub(super) fn notes(simulation: &Simulation<'_>, outcome: &Outcome) -> Vec<String> {
    let topology = simulation.topology();
    let mut notes = Vec::new();
    let mut proxies = outcome.split.failing_proxies.iter();
    if proxies.any(|proxy| topology[simulation.entry(proxy.entry).balancer].virtual_address().is_none()) {
        notes.push(
            "a proxy that cannot serve still accepts connections, so its visitors do not try another address. Remove its \
             DNS record, or put a balancer in front that checks /.well-known/proxy-ready"
                .to_owned(),
        );
    }
    let reached = outcome.stranded.iter().filter(|stranded| stranded.gets_requests);
    let mut services: Vec<String> =
        reached.map(|stranded| service_name(simulation, stranded.service)).collect();
    services.dedup();
    if !services.is_empty() {
        notes.push(format!(
            "the instances of {} that cannot work still get requests, unless a health check asks for their dependencies",
            words::listed(&services)
        ));
    }
    for thing in &outcome.split.split_brains {
        let name = simulation.thing_name(*thing);
        notes.push(match thing {
            Thing::LoadBalancer(_) => format!("both sides can take the virtual address of {name}"),
            _ => {
                format!("{name} can be active on both sides: nothing stops an active member that is cut off")
            }
        });
    }
    notes
}

#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) struct StrandedJson {
    service: String,
    nodes: Vec<String>,
    certain: bool,
    gets_requests: bool,
    because: String,
}

pub(super) fn json_stranded(simulation: &Simulation<'_>, outcome: &Outcome) -> Vec<StrandedJson> {
    let all = outcome.stranded.iter().map(|stranded| StrandedJson {
        service: service_name(simulation, stranded.service),
        nodes: node_names(simulation, &stranded.nodes),
        certain: stranded.certain,
        gets_requests: stranded.gets_requests,
        because: words::cause(simulation, outcome, Thing::Service(stranded.service), &stranded.cause),
    });
    all.collect()
}

#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) struct SplitJson {
    isolated: Vec<Vec<Named>>,
    cut: Vec<Vec<Named>>,
    quorums: Vec<QuorumJson>,
    failing_proxies: Vec<ProxyJson>,
    split_brains: Vec<Named>,
}

#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
struct QuorumJson {
    name: String,
    kept_by: Vec<String>,
}

#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
struct ProxyJson {
    entry_point: String,
    nodes: Vec<String>,
    certain: bool,
}

/// Returns `None` if the network is whole.
pub(super) fn json(simulation: &Simulation<'_>, outcome: &Outcome) -> Option<SplitJson> {
    let split = &outcome.split;
    if split.partitions.is_empty() {
        return None;
    }
    let named = |location: Location| Named {
        kind: if matches!(location, Location::Zone(_)) { "zone" } else { "node" },
        name: simulation.location_name(location).to_owned(),
    };
    let (mut isolated, mut cut) = (Vec::new(), Vec::new());
    for partition in &split.partitions {
        let list = if matches!(partition, Partition::Cut(..)) { &mut cut } else { &mut isolated };
        list.push(locations(partition).into_iter().map(named).collect());
    }
    let quorums = split.quorums.iter().map(|(id, nodes)| QuorumJson {
        name: service_name(simulation, *id),
        kept_by: node_names(simulation, nodes),
    });
    let proxies = split.failing_proxies.iter().map(|proxy| ProxyJson {
        entry_point: simulation.thing_name(Thing::Entry(proxy.entry)),
        nodes: node_names(simulation, &proxy.nodes),
        certain: proxy.certain,
    });
    Some(SplitJson {
        isolated,
        cut,
        quorums: quorums.collect(),
        failing_proxies: proxies.collect(),
        split_brains: split.split_brains.iter().map(|thing| Named::of(simulation, *thing)).collect(),
    })
}
