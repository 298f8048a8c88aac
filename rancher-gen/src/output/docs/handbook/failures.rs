//! What happens when something fails? An effect names no node, so that failures with the same effect share a row.

use std::collections::BTreeSet;

use indexmap::{IndexMap, IndexSet};
use rancher_topology::Topology;
use rancher_topology::failure::{
    Durability, Failure, Location, Outcome, Partition, Simulation, Thing, ZoneId,
};
use rancher_topology::flow::FlowEndpoint;
use rancher_topology::product::{data_without_volume, stored_data};
use rancher_topology::topology::{NodeId, ServiceId, TrafficTarget};
use serde::Serialize;

use super::data::loss_in_words;
use super::{Damage, NodeClass, file_argument, node_names};
use crate::answers::command::Command;
use crate::answers::data::place;
use crate::answers::failure::data::goes_with_node;
use crate::answers::failure::data::has_own_data;
use crate::answers::failure::writes::explanation;
use crate::output::docs::many;

/// A partition takes time in proportion to the whole cluster. So a table is left out if it would need more of them.
const MOST_PARTITIONS: usize = 45;

#[derive(Serialize)]
pub(super) struct FailuresPage {
    nodes: Vec<FailureRow>,
    zones: Vec<FailureRow>,
    isolations: Vec<FailureRow>,
    cuts: Vec<FailureRow>,
    lacks_partitions: bool,
    quorums: Vec<String>,
    /// The services in `behind`, which the simulation does not follow.
    tunnels: Vec<String>,
    simulate: String,
}

#[derive(Serialize)]
struct FailureRow {
    subjects: Vec<String>,
    effect: Effect,
}

#[derive(Serialize, PartialEq, Eq, Hash)]
struct Effect {
    down: String,
    disturbances: Vec<String>,
    data: Vec<String>,
}

pub(super) fn page(
    simulation: &Simulation<'_>,
    classes: &[NodeClass],
    zones: &[(ZoneId, Damage)],
) -> FailuresPage {
    let topology = simulation.topology();
    let zone_name = |zone: ZoneId| format!("zone {}", simulation.failure_name(Failure::Zone(zone)));
    let of_partition =
        |partition| effect(simulation, &Damage::of(simulation, simulation.partitioned(&[], &[partition])));
    let of_isolation = |location| of_partition(Partition::Isolate(vec![location]));
    let mut page = FailuresPage {
        nodes: node_rows(topology, classes, |class| effect(simulation, &class.damage)),
        zones: grouped(zones.iter().map(|(zone, damage)| (zone_name(*zone), effect(simulation, damage)))),
        isolations: Vec::new(),
        cuts: Vec::new(),
        lacks_partitions: false,
        quorums: quorums(simulation),
        tunnels: tunnels(topology),
        simulate: Command::new("simulate").line(&file_argument(topology)),
    };
    let mut fits = |count: usize| {
        page.lacks_partitions |= count > MOST_PARTITIONS;
        count <= MOST_PARTITIONS
    };
    if topology.nodes.len() > 1 && fits(classes.len()) {
        page.isolations = node_rows(topology, classes, |class| of_isolation(Location::Node(class.nodes[0])));
        let links = links_between_nodes(topology, classes);
        if fits(links.len()) {
            page.cuts = grouped(links.into_iter().map(|(name, cut)| (name, of_partition(cut))));
            name_only_row(&mut page.cuts, "any two nodes");
        }
    }
    if zones.len() > 1 && fits(zones.len() * (zones.len() + 1) / 2) {
        page.isolations.extend(grouped(
            zones.iter().map(|(zone, _)| (zone_name(*zone), of_isolation(Location::Zone(*zone)))),
        ));
        let mut cuts = Vec::new();
        for (position, (first, _)) in zones.iter().enumerate() {
            for (second, _) in &zones[position + 1..] {
                let cut = Partition::Cut(Location::Zone(*first), Location::Zone(*second));
                cuts.push((format!("{} ↔ {}", zone_name(*first), zone_name(*second)), of_partition(cut)));
            }
        }
        let mut rows = grouped(cuts);
        name_only_row(&mut rows, "any two zones");
        page.cuts.extend(rows);
    }
    page
}

fn node_rows(
    topology: &Topology,
    classes: &[NodeClass],
    effect_of: impl Fn(&NodeClass) -> Effect,
) -> Vec<FailureRow> {
    let mut groups: IndexMap<Effect, Vec<NodeId>> = IndexMap::new();
    for class in classes {
        groups.entry(effect_of(class)).or_default().extend(&class.nodes);
    }
    groups
        .into_iter()
        .map(|(effect, nodes)| FailureRow { subjects: vec![any_of(topology, &nodes)], effect })
        .collect()
}

fn grouped(effects: impl IntoIterator<Item = (String, Effect)>) -> Vec<FailureRow> {
    let mut groups: IndexMap<Effect, Vec<String>> = IndexMap::new();
    for (subject, effect) in effects {
        groups.entry(effect).or_default().push(subject);
    }
    groups
        .into_iter()
        .map(|(effect, subjects)| FailureRow { subjects: many::few(subjects), effect })
        .collect()
}

fn name_only_row(rows: &mut [FailureRow], name: &str) {
    if let [row] = rows
        && row.subjects.len() > 1
    {
        row.subjects = vec![name.to_owned()];
    }
}

/// Returns one link within each class of nodes, and one between each two classes.
fn links_between_nodes(topology: &Topology, classes: &[NodeClass]) -> Vec<(String, Partition)> {
    let cut = |first, second| Partition::Cut(Location::Node(first), Location::Node(second));
    let names: Vec<String> = classes.iter().map(|class| any_of(topology, &class.nodes)).collect();
    let mut links = Vec::new();
    for (position, class) in classes.iter().enumerate() {
        match class.nodes[..] {
            [first, second] => links
                .push((format!("{} ↔ {}", topology[first].name, topology[second].name), cut(first, second))),
            [first, second, ..] => {
                links.push((format!("two of {}", node_names(topology, &class.nodes)), cut(first, second)));
            }
            _ => {}
        }
        for (earlier, name) in classes[..position].iter().zip(&names) {
            links.push((format!("{name} ↔ {}", names[position]), cut(earlier.nodes[0], class.nodes[0])));
        }
    }
    links
}

pub(super) fn any_of(topology: &Topology, nodes: &[NodeId]) -> String {
    let names = node_names(topology, nodes);
    if nodes.len() == 1 { names } else { format!("one of {names}") }
}

fn effect(simulation: &Simulation<'_>, damage: &Damage) -> Effect {
    Effect {
        down: lost_names(simulation, &damage.outcome, true),
        disturbances: disturbances(simulation, &damage.outcome),
        data: many::few(data_at_risk(simulation, damage)),
    }
}

fn data_at_risk(simulation: &Simulation<'_>, damage: &Damage) -> Vec<String> {
    let topology = simulation.topology();
    let (mut data, mut judged) = (Vec::new(), BTreeSet::new());
    for loss in &damage.lost_data {
        let backup = topology.backup_with(loss.id, topology[loss.id].placement[0], &loss.folders[0]);
        let places = many::some(loss.folders.iter().map(|path| place(path)));
        data.push(format!("{}: {} in {places}", loss.service, loss_in_words(loss.hours, backup)));
        judged.insert(Thing::Service(loss.id));
    }
    for writes in &damage.writes {
        let name = simulation.thing_name(writes.thing);
        judged.insert(writes.thing);
        match writes.durability {
            Durability::Kept => {}
            Durability::AtRisk => data.push(format!("{name}: confirmed writes, because {}", writes.reason)),
            _ => data.push(format!("{name}: not known, because {}", explanation(writes))),
        }
    }
    // `simulate` leaves these to the findings of `validate`, which a reader of this page does not have.
    for node in damage.outcome.nodes_down() {
        for id in topology.instances_on(node).iter().map(|instance| topology[*instance].service) {
            if judged.insert(Thing::Service(id))
                && has_own_data(topology, id)
                && (stored_data(topology, id)
                    .iter()
                    .any(|path| goes_with_node(topology, &damage.outcome, node, path))
                    || !data_without_volume(topology, id).is_empty())
            {
                data.push(format!("{}: its files there", topology[id].name));
            }
        }
    }
    data
}

/// Describes the effects short of a certain outage.
fn disturbances(simulation: &Simulation<'_>, outcome: &Outcome) -> Vec<String> {
    let names = |things: &mut dyn Iterator<Item = Thing>| {
        many::some(things.map(|thing| name_of(simulation, thing)).collect::<IndexSet<_>>())
    };
    let failing_entries = outcome.split.failing_proxies.iter().map(|proxy| Thing::Entry(proxy.entry));
    let stranded = outcome.stranded.iter().filter(|stranded| stranded.gets_requests);
    let mut failing = failing_entries.chain(stranded.map(|stranded| Thing::Service(stranded.service)));
    let mut dead_proxies =
        simulation.dead_proxies(outcome).into_iter().map(|(id, _)| Thing::LoadBalancer(id));
    let sentences = [
        ("Possibly down: ", lost_names(simulation, outcome, false), "."),
        (
            "May fail too, for lack of a server: ",
            names(&mut loose_clients(simulation, outcome).into_iter()),
            ".",
        ),
        ("Some requests to ", names(&mut failing), " can fail."),
        (
            "Some clients of ",
            names(&mut dead_proxies),
            " get no answer while they are sent to a failed node.",
        ),
        ("A failover can interrupt ", names(&mut simulation.failovers(outcome).into_iter()), " briefly."),
        ("Both sides can become active for ", names(&mut outcome.split.split_brains.iter().copied()), "."),
    ];
    let applying = sentences.into_iter().filter(|(_, names, _)| !names.is_empty());
    applying.map(|(start, names, end)| format!("{start}{names}{end}")).collect()
}

/// Returns the services that count as working, although a server of theirs is lost or out of their reach.
fn loose_clients(simulation: &Simulation<'_>, outcome: &Outcome) -> Vec<Thing> {
    let topology = simulation.topology();
    let is_lost = |thing| outcome.losses.contains_key(&thing);
    let cut_off: BTreeSet<_> = outcome.lost_flows.iter().map(|flow| (flow.client, flow.server)).collect();
    let lacks_server = |id: &ServiceId| {
        let client = &topology[*id];
        let is_gone =
            |thing, server| is_lost(thing) || cut_off.contains(&(FlowEndpoint::Service(*id), server));
        let mut undecided =
            client.traffic_to.iter().filter(|traffic| !topology.is_dependency_decided(*id, traffic));
        undecided.any(|traffic| match &traffic.to {
            TrafficTarget::Services(servers) => servers.iter().all(|server| {
                server != id && is_gone(Thing::Service(*server), FlowEndpoint::Service(*server))
            }),
            TrafficTarget::Database(database) => {
                is_gone(Thing::Database(*database), FlowEndpoint::Database(*database))
            }
            _ => false,
        })
    };
    if outcome.nothing_is_lost() && cut_off.is_empty() {
        return Vec::new();
    }
    let clients = topology.service_ids().filter(|id| !topology[*id].is_job() && lacks_server(id));
    clients.map(Thing::Service).filter(|client| !is_lost(*client)).collect()
}

/// Lists the certain or the possible losses. The sites come first, because a long list is cut.
pub(super) fn lost_names(simulation: &Simulation<'_>, outcome: &Outcome, is_certain: bool) -> String {
    let mut things: Vec<Thing> =
        outcome.lost().filter(|(_, loss)| loss.certain == is_certain).map(|(thing, _)| thing).collect();
    things.sort_by_key(|thing| !matches!(thing, Thing::Entry(_)));
    many::some(things.into_iter().map(|thing| name_of(simulation, thing)).collect::<IndexSet<_>>())
}

/// Visitors know a site by its domain.
fn name_of(simulation: &Simulation<'_>, thing: Thing) -> String {
    match thing {
        Thing::Entry(id) => match &simulation.entry(id).rule {
            Some(condition) if !condition.starts_with('/') => {
                let first_path = condition.split(' ').find(|word| word.starts_with('/')).unwrap_or_default();
                let hosts = condition.split(' ').filter(|word| !word.starts_with('/'));
                many::listed(hosts.map(|host| format!("{host}{first_path}")))
            }
            _ => simulation.thing_name(thing),
        },
        Thing::LoadBalancer(_) => format!("the load balancer {}", simulation.thing_name(thing)),
        _ => simulation.thing_name(thing),
    }
}

fn quorums(simulation: &Simulation<'_>) -> Vec<String> {
    let topology = simulation.topology();
    let mut sentences = Vec::new();
    for id in topology.service_ids() {
        let (service, needed) = (&topology[id], simulation.needed(id));
        if needed > 1 {
            sentences.push(format!(
                "{} needs {needed} of its {} members",
                service.name,
                service.placement.len()
            ));
        }
    }
    many::few(sentences)
}

fn tunnels(topology: &Topology) -> Vec<String> {
    let is_front = |name| topology.load_balancers.iter().any(|balancer| balancer.fronts().contains(name));
    let services = topology.services.iter().filter(|service| is_front(&service.name));
    services
        .map(|service| format!("{} on {}", service.name, node_names(topology, &service.placement)))
        .collect()
}
