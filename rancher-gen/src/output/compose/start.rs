//! The order in which a stack's containers start.
//!
//! Compose can wait only for health checks that Docker runs, and `up` gives up when one fails. So a script starts the
//! waiting containers instead. It runs all checks through `health.sh`.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::topology::{
    Dependency, InstanceId, NodeId, ServiceId, ServiceNetwork, Topology, TrafficTarget,
};
use serde::Serialize;

use super::{Dialect, Stack, health};
use crate::quote::{Format, Unquotable};
use crate::template::{Piece, Raw};

/// The order in which the containers of a stack start.
#[derive(Debug, Clone)]
pub(crate) struct Order {
    /// The script on the node that starts the containers that wait.
    pub script: String,
    /// The unit that runs the script.
    pub unit: String,
    /// The containers that wait for no health check.
    pub first: Vec<String>,
    later: Vec<Group>,
}

/// Containers that wait for the same health checks. Both fields are space-separated names.
#[derive(Debug, Clone, Serialize)]
struct Group {
    /// The containers whose checks have to succeed.
    after: String,
    containers: String,
}

#[derive(Serialize)]
pub(super) struct Script {
    node: String,
    unit: String,
    guard: Raw,
    program: Raw,
    project: Raw,
    file: String,
    health: &'static str,
    owners: Vec<String>,
    first: Vec<String>,
    later: Vec<Group>,
}

/// Returns the services that start before `service`: its `after` list and the owner of its network namespace.
pub(super) fn before(topology: &Topology, service: ServiceId) -> impl Iterator<Item = ServiceId> + '_ {
    let owner = match topology[service].network {
        ServiceNetwork::Of(owner) => Some(owner),
        _ => None,
    };
    topology[service].after.iter().copied().chain(owner)
}

/// Returns whether `service` waits for the health check of `first`.
///
/// The owner of a shared network namespace only has to be running. The same applies if `first` is a client of
/// `service`, such as a proxy. Its check can fail until `service` runs, so waiting would deadlock.
pub(super) fn awaits(topology: &Topology, service: ServiceId, first: ServiceId) -> bool {
    topology[first].health.is_some()
        && topology[service].after.contains(&first)
        && !needs(topology, first, service)
}

/// Returns whether `service` connects to `other` or requires it, directly or transitively.
pub(crate) fn needs(topology: &Topology, service: ServiceId, other: ServiceId) -> bool {
    let (mut seen, mut next) = (BTreeSet::new(), vec![service]);
    while let Some(service) = next.pop() {
        let traffic = topology[service].traffic_to.iter().filter_map(|traffic| match &traffic.to {
            TrafficTarget::Services(services) => Some(services),
            _ => None,
        });
        let required = topology[service].requires.iter().filter_map(|requirement| match &requirement.what {
            Dependency::Services(services) => Some(services),
            _ => None,
        });
        next.extend(traffic.chain(required).flatten().filter(|id| seen.insert(**id)));
        if seen.contains(&other) {
            return true;
        }
    }
    false
}

/// Returns whether a container of a stack waits for the health check of another one.
pub(super) fn waits(topology: &Topology, stack: &Stack) -> bool {
    !later(topology, stack).is_empty()
}

/// The instances of a stack that wait for the health check of another one.
pub(crate) fn later(topology: &Topology, stack: &Stack) -> BTreeSet<InstanceId> {
    let groups = groups(topology, stack).into_iter();
    let waiting = groups.filter(|(awaited, _)| stack.startable && !awaited.is_empty());
    waiting.flat_map(|(_, own)| own).collect()
}

impl Order {
    pub(super) fn of(topology: &Topology, stack: &Stack) -> Self {
        let names = |instances: &mut dyn Iterator<Item = &InstanceId>| -> Vec<String> {
            instances.map(|instance| topology.container_name(*instance).to_string()).collect()
        };
        let mut groups = groups(topology, stack);
        let first = groups.remove(&BTreeSet::new()).unwrap_or_default();
        let group = |(after, own): (&BTreeSet<InstanceId>, &Vec<InstanceId>)| Group {
            after: names(&mut after.iter()).join(" "),
            containers: names(&mut own.iter()).join(" "),
        };
        Self {
            script: format!("/etc/rancher-gen/start.{}.sh", stack.name),
            unit: if stack.supervised() {
                stack.unit()
            } else {
                format!("rancher-gen-waiting@{}.service", stack.name)
            },
            first: names(&mut first.iter()),
            later: groups.iter().map(group).collect(),
        }
    }
}

/// Groups the containers of a stack by the health checks that they wait for.
///
/// Waiting is transitive: if C starts after B, and B waits for A's check, C waits for it too.
fn groups(topology: &Topology, stack: &Stack) -> BTreeMap<BTreeSet<InstanceId>, Vec<InstanceId>> {
    let mut instances: BTreeMap<ServiceId, Vec<InstanceId>> = BTreeMap::new();
    for instance in &stack.instances {
        instances.entry(topology[*instance].service).or_default().push(*instance);
    }
    let mut groups: BTreeMap<_, Vec<InstanceId>> = BTreeMap::new();
    for (service, own) in &instances {
        let (mut seen, mut awaited, mut next) = (BTreeSet::new(), BTreeSet::new(), vec![*service]);
        while let Some(service) = next.pop() {
            for first in before(topology, service).filter(|id| instances.contains_key(id)) {
                if awaits(topology, service, first) {
                    awaited.extend(&instances[&first]);
                }
                if seen.insert(first) {
                    next.push(first);
                }
            }
        }
        groups.entry(awaited).or_default().extend(own);
    }
    groups
}

/// Returns the view for the script that starts the waiting containers.
pub(super) fn script(
    topology: &Topology,
    node: NodeId,
    stack: &Stack,
    order: Order,
) -> Result<Script, Unquotable> {
    Ok(Script {
        node: topology[node].name.to_string(),
        unit: order.unit,
        guard: Raw::word(stack.guard(topology)),
        program: Raw::word(Dialect::of(&topology.pool_of(node).engine).program()),
        project: Raw::quoted(Format::Shell, &[Piece::Value(&stack.project())])?,
        file: stack.path(),
        health: health::SCRIPT,
        owners: stack.owners.iter().map(|owner| topology.container_name(*owner).to_string()).collect(),
        first: order.first,
        later: order.later,
    })
}
