//! The interruptions during an update, with their reasons.

use std::collections::{BTreeMap, BTreeSet};

use super::dependencies::dependencies;
use super::firewalls::blocked;
use super::lists::{former_peers, member_lists, targets};
use super::members::{changed_voters, failovers};
use super::plan::{Action, Containers, Step, containers_on};
use super::ports::{changed_addresses, changed_ports};
use super::reboots::{Reboot, lost_addresses};
use super::settings::{Setting, stale_settings};
use super::shared_data::{DataCopy, stopped_for_copies};
use super::timeline::Timeline;
use super::unchecked::{Unchecked, kept_behind_new_rules, left_groups};
use crate::change::{DataRisk, Moves, kept};
use crate::document::Quorum;
use crate::failure::{Cause, Failure, Simulation, Thing};
use crate::product::{members_needed, named_or_recognised, replication};
use crate::scalar::{Name, Protocol};
use crate::topology::{Dependency, InstanceId, LoadBalancerId, NodeId, ServiceId, ServiceKind, Topology};

/// Something that does not work during a part of an update.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Interruption {
    /// The service or entry point, of the new topology.
    pub thing: Thing,
    /// The positions of the first and the last step during which it does not work. `None` if it does not depend on a step.
    pub steps: Option<(usize, usize)>,
    /// The reason.
    pub reason: Reason,
    /// Services that connect to it, and can fail meanwhile.
    pub clients: Vec<ServiceId>,
}

impl Interruption {
    pub(super) const fn new(thing: Thing, steps: Option<(usize, usize)>, reason: Reason) -> Self {
        Self { thing, steps, reason, clients: Vec::new() }
    }
}

/// The reason of an interruption.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Reason {
    /// Too few of its instances run while a step replaces others.
    TooFew {
        /// The number of instances that run on.
        left: usize,
        /// The number of instances before the step.
        of: usize,
        /// The number of instances that it needs.
        needed: usize,
    },
    /// It moves to other nodes with its data, and does not run while the data is copied.
    DataMoves,
    /// Something else that it needs does not work.
    Needs(Thing),
    /// The published port of this server changes in other steps than the settings of its clients.
    PortChanges(ServiceId),
    /// The update does not wait until a new instance answers, because the service has no health check.
    NotAwaited,
    /// A server moves, and settings still name its old node.
    ServerMoves {
        /// The server.
        server: ServiceId,
        /// The settings.
        settings: Vec<Setting>,
    },
    /// A load balancer gives up this virtual address.
    AddressChanges(std::net::Ipv4Addr),
    /// Voters of a quorum come, go or get other addresses. The update does not tell the running cluster.
    VotersChange,
    /// Members of an active-passive service restart or leave, and one of them can be the active one.
    FailsOver,
    /// Members restart, and their product has this `restart-warning`.
    RestartWarning(String),
    /// Its `members` list has addresses at which the server does not run.
    #[non_exhaustive]
    StaleMembers {
        /// The server.
        server: ServiceId,
        /// True if the server runs at none of the addresses.
        all: bool,
        /// True if the update makes it read the new list. Otherwise the interruption outlasts the update.
        restarts: bool,
    },
    /// No target of the entry point runs the service.
    #[non_exhaustive]
    NoTarget {
        /// True if the interruption starts with `terraform apply`, before the first step.
        since_apply: bool,
    },
    /// The new firewall of this server blocks old instances that still run.
    Blocked(Name),
    /// These nodes of the old topology leave a load balancer. They receive no advertisements, and claim its address.
    FormerPeers(Vec<NodeId>),
    /// Too few of its instances run if one restarts, because a server on its node has got another address.
    FollowsServer,
    /// It uses this folder or volume, and does not run while that is copied for a service that moves.
    SharesMovingData(String),
    /// Enough members run on, but one that stops can have the only current copy of some data.
    NoCopy,
    /// Its instances connect to the first address of a load balancer's name, and that node reboots.
    #[non_exhaustive]
    FirstAddress {
        /// The load balancer.
        balancer: LoadBalancerId,
        /// The node with the first address.
        node: NodeId,
        /// True if too few instances have another way.
        all: bool,
    },
    /// This node reboots, and its virtual address cannot move to the nodes in other subnets.
    StuckAddress(NodeId),
}

impl Reason {
    /// True if the interruption is certain.
    #[must_use]
    pub const fn is_certain(&self) -> bool {
        !matches!(
            self,
            Self::NotAwaited
                | Self::ServerMoves { .. }
                | Self::VotersChange
                | Self::FailsOver
                | Self::RestartWarning(_)
                | Self::StaleMembers { all: false, .. }
                | Self::Blocked(_)
                | Self::FormerPeers(_)
                | Self::FollowsServer
                | Self::NoCopy
                | Self::FirstAddress { all: false, .. }
                | Self::StuckAddress(_)
        )
    }
}

pub(super) fn interruptions(
    old: &Topology,
    new: &Topology,
    moves: &Moves,
    steps: &[Step],
    copies: &[DataCopy],
    reboots: &[Reboot],
) -> (Vec<Interruption>, Vec<Unchecked>) {
    let timeline = Timeline::of(old, new, moves, steps);
    let (mut all, mut possible) = direct(old, new, moves, steps);
    all.extend(stopped_for_copies((old, new), moves, steps, copies, &all));
    for interruption in lost_addresses(new, reboots) {
        if interruption.reason.is_certain() {
            all.push(interruption);
        } else {
            possible.push(interruption);
        }
    }
    add_clients(new, &mut all);
    let (stale, mut unchecked) = member_lists(&timeline, moves);
    unchecked.extend(left_groups(old, new, moves));
    unchecked.extend(kept_behind_new_rules(new, steps));
    unchecked.extend(super::stand_ins::doubts(old, new, steps));
    unchecked.extend(super::sites::closed_sites(old, new));
    let (down, degraded): (Vec<_>, Vec<_>) = stale.into_iter().partition(|one| lacks_requirement(new, one));
    all.extend(down);
    all.extend(indirect(new, &all));
    all.extend(targets(&timeline, moves, &all));
    let covers = |known: &Interruption, one: &Interruption| {
        let is_within =
            known.steps.zip(one.steps).is_some_and(|(known, own)| known.0 <= own.0 && own.1 <= known.1);
        known.thing == one.thing && is_within
    };
    possible.retain(|one| !all.iter().any(|known| covers(known, one)));
    all.extend(changed_ports(old, new, moves, steps));
    all.extend(changed_addresses(old, new));
    let renamed = replaced(old, new, moves, &old_nodes(moves)).into_values().collect();
    all.extend(rolling_restarts(new, steps, &renamed, &all));
    all.extend(failovers(old, moves, steps, &all));
    all.extend(changed_voters(old, new, moves));
    all.extend(degraded);
    all.extend(possible);
    all.extend(former_peers(&timeline, moves));
    if steps.iter().any(|step| step.firewall) {
        all.extend(blocked(&timeline, moves, &all));
    }
    for (client, server, settings) in stale_settings(old, new, moves) {
        all.push(Interruption::new(Thing::Service(client), None, Reason::ServerMoves { server, settings }));
    }
    all.retain(|one| !matches!(one.thing, Thing::Service(id) if new[id].is_job()));
    // An agent of Kubernetes serves only its own node, and its pods run on during a restart.
    let agent = new.kubernetes.as_ref().and_then(|own| own.agent_service).map(Thing::Service);
    all.retain(|one| Some(one.thing) != agent || !matches!(one.reason, Reason::TooFew { .. }));
    all.sort_by_key(|one| (!one.reason.is_certain(), one.steps));
    (all, unchecked)
}

/// Returns true if a service reaches no instance of a server that it `requires`.
fn lacks_requirement(new: &Topology, one: &Interruption) -> bool {
    let (Thing::Service(id), Reason::StaleMembers { server, all: true, .. }) = (one.thing, &one.reason)
    else {
        return false;
    };
    new[id].requires.iter().any(|own| matches!(&own.what, Dependency::Services(ids) if ids.contains(server)))
}

/// Maps the nodes of the new topology to the same nodes in the old one.
pub(super) fn old_nodes(moves: &Moves) -> BTreeMap<NodeId, NodeId> {
    moves.nodes.iter().filter_map(|(old, new)| new.zip(*old)).collect()
}

/// Services with too few running instances during or after a step, and the services that can have too few.
fn direct(
    old: &Topology,
    new: &Topology,
    moves: &Moves,
    steps: &[Step],
) -> (Vec<Interruption>, Vec<Interruption>) {
    let nodes = old_nodes(moves);
    let mut same: BTreeMap<ServiceId, ServiceId> = kept(&moves.services).collect();
    same.extend(replaced(old, new, moves, &nodes));
    // The instances that run, by service of the new topology.
    let mut running: BTreeMap<ServiceId, usize> =
        same.iter().map(|(before, after)| (*after, old[*before].placement.len())).collect();
    let (mut all, mut possible) = (Vec::<Interruption>::new(), Vec::new());
    // Of a service that does not run after a step, the position of its interruption.
    let mut away: BTreeMap<ServiceId, usize> = BTreeMap::new();
    let mut copied: BTreeSet<ServiceId> = BTreeSet::new();
    for change in &moves.data {
        let DataRisk::OtherNode { from, .. } = &change.risk else { continue };
        if !copied.insert(change.service) {
            continue;
        }
        // Its containers stop before the first step, so that the data does not change while it is copied.
        let total = running.entry(change.service).or_default();
        let needed = needed(new, change.service, *total);
        *total = total.saturating_sub(from.len());
        if *total < needed {
            away.insert(change.service, all.len());
            all.push(Interruption::new(Thing::Service(change.service), Some((0, 0)), Reason::DataMoves));
        }
    }
    for (position, step) in steps.iter().enumerate() {
        let (before, after) = match step.action {
            Action::Install(node) | Action::Update(node) | Action::Restart(node) => {
                (nodes.get(&node).copied(), Some(node))
            }
            Action::Uninstall(node) => (Some(node), None),
        };
        let Containers { created, recreated, restarted, removed, may_restart, start_first, .. } =
            &step.containers;
        let of_old = |names: &[Name]| {
            let known = before.map_or_default(|node| containers_on(old, node));
            count(old, names, &known)
                .into_iter()
                .filter_map(|(id, count)| Some((*same.get(&id)?, count)))
                .collect()
        };
        let of_new = |names: &[Name]| {
            let known = after.map_or_default(|node| containers_on(new, node));
            count(new, names, &known)
        };
        let mut removed: BTreeMap<ServiceId, usize> = match (step.action, before) {
            // A replaced machine loses all its containers.
            (Action::Install(_), Some(node)) => {
                of_old(&containers_on(old, node).into_keys().collect::<Vec<_>>())
            }
            _ => of_old(removed),
        };
        removed.retain(|service, _| !copied.contains(service));
        let created = of_new(created);
        let stopped = recreated.iter().chain(restarted).filter(|name| !start_first.contains(name));
        let mut stopped = of_new(&stopped.cloned().collect::<Vec<_>>());
        if matches!(step.action, Action::Restart(_)) {
            // The installer restarts one container after another.
            stopped.iter_mut().filter(|(id, _)| new[**id].health.is_some()).for_each(|(_, count)| *count = 1);
        }
        for (service, count) in &removed {
            *stopped.entry(*service).or_default() += count;
        }
        for (service, count) in of_new(may_restart) {
            let total = running.get(&service).copied().unwrap_or_default();
            let count = count + stopped.get(&service).copied().unwrap_or_default();
            if total.saturating_sub(count) < needed(new, service, total) {
                let steps = Some((position, position));
                possible.push(Interruption::new(Thing::Service(service), steps, Reason::FollowsServer));
            }
        }
        for (service, count) in stopped {
            let total = running.get(&service).copied().unwrap_or_default();
            let left = total.saturating_sub(count);
            let (needed, surely_enough) = instances_needed(new, service, total);
            if left < needed && !away.contains_key(&service) {
                away.insert(service, all.len());
                let reason = Reason::TooFew { left, of: total, needed };
                all.push(Interruption::new(Thing::Service(service), Some((position, position)), reason));
            } else if left >= needed && left < surely_enough {
                extend_or_add(&mut possible, Thing::Service(service), position, Reason::NoCopy);
            }
        }
        for (service, count) in &removed {
            let total = running.entry(*service).or_default();
            *total = total.saturating_sub(*count);
        }
        for (service, count) in created {
            *running.entry(service).or_default() += count;
        }
        away.retain(|service, interruption| {
            if let Some((_, last)) = &mut all[*interruption].steps {
                *last = position;
            }
            running.get(service).copied().unwrap_or_default() == 0
        });
    }
    (all, possible)
}

/// Maps each removed service to a new one on the same port of the same node. To their clients, both are one service.
fn replaced(
    old: &Topology,
    new: &Topology,
    moves: &Moves,
    nodes: &BTreeMap<NodeId, NodeId>,
) -> BTreeMap<ServiceId, ServiceId> {
    let ports = |topology: &Topology, service: ServiceId| -> Vec<(Protocol, u16)> {
        let service = &topology[service];
        if service.is_container() {
            service.publish.iter().map(|publish| (publish.protocol, publish.host.first())).collect()
        } else {
            service.listen.iter().map(|ports| (ports.protocol, ports.range.first())).collect()
        }
    };
    let mut gone: BTreeMap<(NodeId, Protocol, u16), ServiceId> = BTreeMap::new();
    for service in moves.services.iter().filter(|(_, new)| new.is_none()).filter_map(|(old, _)| *old) {
        for (protocol, port) in ports(old, service) {
            gone.extend(old[service].placement.iter().map(|node| ((*node, protocol, port), service)));
        }
    }
    let mut all = BTreeMap::new();
    for service in moves.services.iter().filter(|(old, _)| old.is_none()).filter_map(|(_, new)| *new) {
        for (protocol, port) in ports(new, service) {
            let earlier = new[service].placement.iter().filter_map(|node| nodes.get(node));
            let known = earlier.into_iter().find_map(|node| gone.get(&(*node, protocol, port)));
            all.extend(known.map(|earlier| (*earlier, service)));
        }
    }
    all
}

fn add_clients(new: &Topology, interruptions: &mut [Interruption]) {
    if interruptions.is_empty() {
        return;
    }
    let mut clients: BTreeMap<ServiceId, Vec<ServiceId>> = BTreeMap::new();
    for (client, server) in dependencies(new) {
        clients.entry(server).or_default().push(client);
    }
    for one in interruptions {
        let Thing::Service(server) = one.thing else { continue };
        one.clients = clients.get(&server).cloned().unwrap_or_default();
    }
}

/// How many of some containers a service has.
pub(super) fn count(
    topology: &Topology,
    names: &[Name],
    known: &BTreeMap<Name, InstanceId>,
) -> BTreeMap<ServiceId, usize> {
    let mut all = BTreeMap::new();
    for instance in names.iter().filter_map(|name| known.get(name)) {
        *all.entry(topology[*instance].service).or_default() += 1;
    }
    all
}

/// How many instances a service needs while it has `members`.
pub(super) fn needed(topology: &Topology, service: ServiceId, members: usize) -> usize {
    instances_needed(topology, service, members).0
}

fn instances_needed(topology: &Topology, service: ServiceId, members: usize) -> (usize, usize) {
    let quorum = if *topology[service].quorum == Quorum::Majority { members / 2 + 1 } else { 1 };
    members_needed(replication(topology, service), quorum, members)
}

/// Lets one interruption span all steps that have the same reason.
fn extend_or_add(interruptions: &mut Vec<Interruption>, thing: Thing, position: usize, reason: Reason) {
    let known = interruptions.iter_mut().find(|known| known.thing == thing && known.reason == reason);
    match known {
        Some(Interruption { steps: Some((_, last)), .. }) => *last = position,
        _ => interruptions.push(Interruption::new(thing, Some((position, position)), reason)),
    }
}

/// Returns the interruptions caused by services that do not run.
fn indirect(new: &Topology, direct: &[Interruption]) -> Vec<Interruption> {
    // Several services that stop at the same time can take down what survives each of them.
    let mut at_once: BTreeMap<(usize, usize), Vec<Failure>> = BTreeMap::new();
    for one in direct {
        if let (Thing::Service(id), Some(steps)) = (one.thing, one.steps) {
            at_once.entry(steps).or_default().push(Failure::Service(id));
        }
    }
    if at_once.is_empty() {
        return Vec::new();
    }
    let simulation = Simulation::of(new);
    let outcome = simulation.losses_only();
    let mut reported: BTreeMap<Thing, Vec<(usize, usize)>> = BTreeMap::new();
    for one in direct {
        reported.entry(one.thing).or_default().extend(one.steps);
    }
    // One interruption spans all the steps in which a thing lacks the same dependency.
    let mut positions: BTreeMap<(Thing, Thing), usize> = BTreeMap::new();
    let mut known: BTreeMap<Vec<Failure>, Vec<(Thing, Thing)>> = BTreeMap::new();
    let mut all: Vec<Interruption> = Vec::new();
    for (steps, failures) in at_once {
        let lost = known.entry(failures).or_insert_with_key(|failures| {
            let outcome = outcome(failures);
            let needs = outcome.lost().filter_map(|(thing, loss)| Some((thing, needed_thing(&loss.cause)?)));
            needs.collect()
        });
        for (thing, needs) in lost.iter().copied() {
            let own = reported.get(&thing).map_or(&[][..], Vec::as_slice);
            if own.iter().any(|own| own.0 <= steps.0 && steps.1 <= own.1) {
                continue;
            }
            let position = *positions.entry((thing, needs)).or_insert_with(|| {
                all.push(Interruption::new(thing, Some(steps), Reason::Needs(needs)));
                all.len() - 1
            });
            if let Some((_, last)) = &mut all[position].steps {
                *last = steps.1.max(*last);
            }
        }
    }
    all
}

/// Returns the dependency whose failure caused a loss.
fn needed_thing(cause: &Cause) -> Option<Thing> {
    match cause {
        Cause::Requires(thing) => Some(*thing),
        Cause::Owner(service, _) => Some(Thing::Service(*service)),
        Cause::Balancer(id) => Some(Thing::LoadBalancer(*id)),
        Cause::NoTarget { services, .. } => services.first().copied().map(Thing::Service),
        Cause::NoFailover(arbiter) => Some(Thing::Service(*arbiter)),
        _ => None,
    }
}

/// Returns the services that restarts can interrupt although enough instances run.
fn rolling_restarts(
    new: &Topology,
    steps: &[Step],
    renamed: &BTreeSet<ServiceId>,
    known: &[Interruption],
) -> Vec<Interruption> {
    let mut replaced: BTreeMap<ServiceId, (usize, usize, usize)> = BTreeMap::new();
    for (position, step) in steps.iter().enumerate() {
        let (Action::Update(node) | Action::Restart(node)) = step.action else { continue };
        let own = containers_on(new, node);
        let Containers { recreated, restarted, may_restart, .. } = &step.containers;
        let restarted = [&recreated[..], restarted, may_restart].concat();
        let created =
            count(new, &step.containers.created, &own).into_keys().filter(|id| renamed.contains(id));
        for service in count(new, &restarted, &own).into_keys().chain(created) {
            let (_, last, nodes) = replaced.entry(service).or_insert((position, position, 0));
            *last = position;
            *nodes += 1;
        }
    }
    let known: BTreeSet<Thing> = known.iter().map(|one| one.thing).collect();
    let warnings = replaced.iter().filter_map(|(&id, &(first, last, _))| {
        let warning = named_or_recognised(new, id)?.restart_warning.as_ref()?;
        let reason = Reason::RestartWarning(warning.as_str().to_owned());
        Some(Interruption::new(Thing::Service(id), Some((first, last)), reason))
    });
    let interrupted = replaced.iter().filter_map(|(&id, &(first, last, nodes))| {
        let (service, thing) = (&new[id], Thing::Service(id));
        if service.kind == ServiceKind::Balancer || known.contains(&thing) {
            return None;
        }
        // The installer has its own check for the nodes of Kubernetes.
        let reason = if nodes > 1 && service.health.is_none() && !new.is_of_kubernetes(id) {
            Reason::NotAwaited
        } else {
            service.active_passive.then_some(Reason::FailsOver)?
        };
        Some(Interruption::new(thing, Some((first, last)), reason))
    });
    interrupted.chain(warnings).collect()
}
