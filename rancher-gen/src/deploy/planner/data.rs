//! The copies of stored data that a deployment makes, and the folders that stop it.

use std::collections::BTreeSet;

use rancher_topology::change::DataRisk;
use rancher_topology::failure::Thing;
use rancher_topology::rollout::planning::is_on_data_disk;
use rancher_topology::rollout::{
    DataNeed, Fate, Folder, Reason, data_changes, data_need, fates, stored_data,
};
use rancher_topology::topology::{NodeId, ServiceId};

use super::Context;
use crate::deploy::machine::Machine;
use crate::deploy::obstacle::Obstacle;
use crate::deploy::options::Consent;
use crate::deploy::plan::Plan;
use crate::deploy::steps::{Move, place};
use crate::deploy::survey::Survey;
use crate::remote::{CopyState, Reply};

const NO_COPY: &str = "To go on without a copy";

const BY_HAND: &str =
    "This data cannot be copied automatically. If you need it, stop the service and copy it yourself.";

#[derive(Default)]
pub(super) struct Data {
    pub(super) moves: Vec<Move>,
    pub(super) obstacles: Vec<Obstacle>,
    /// The services that start with no data at all, although they had some.
    pub(super) emptied: BTreeSet<ServiceId>,
    dispensable: Vec<(NodeId, String)>,
    /// A sentence for each folder that is not copied.
    notes: Vec<String>,
    /// True if a service starts without its data, because the user said so.
    is_left: bool,
    /// The old and new names of the services whose data is in another place.
    moving: BTreeSet<String>,
}

impl Data {
    pub(super) fn of(context: Context<'_>) -> Self {
        let Context { topology, survey, options } = context;
        let mut data = Self::default();
        let successors = successors(context);
        for (folder, fate) in fates(&survey.stored(topology), topology) {
            let successor = || {
                let (_, id, to) = successors
                    .iter()
                    .find(|(path, ..)| std::path::Path::new(path).starts_with(&folder.path))?;
                matches!(fate, Fate::Stranded { service: None, .. }).then_some((*id, *to))
            };
            match fate.stops().or_else(successor) {
                Some(user) if !is_restored(context, user.1, &folder.path) => {
                    data.follow(context, folder, fate, user);
                }
                _ => data.leave_behind(context, &folder, fate),
            }
        }
        for id in topology.service_ids() {
            let nodes: BTreeSet<NodeId> = topology[id].placement.iter().copied().collect();
            for node in
                nodes.into_iter().filter(|node| !survey.of(*node).is_skipped && !survey.of(*node).leaves())
            {
                for path in stored_data(topology, id) {
                    if !data.moves.iter().any(|one| one.to == node && one.folder.path == path)
                        && !is_restored(context, node, path)
                    {
                        data.check_copy(context, id, survey.of(node), path);
                        data.check_presence(context, id, survey.of(node), path);
                    }
                }
            }
            let is_replaced =
                |node: &NodeId| survey.of(*node).takes_part() && !survey.of(*node).reply.installed;
            if !topology[id].disposable.is_empty()
                && !survey.is_new()
                && topology[id].placement.iter().all(is_replaced)
            {
                data.emptied.insert(id);
            }
        }
        // The same command has to finish an interrupted deployment, so this is no obstacle.
        for name in options.moves.iter().filter(|name| !data.moving.contains(*name)) {
            data.notes.push(format!("no data of {name} has to move, or an earlier run has copied it"));
        }
        data
    }

    pub(super) fn describe(self, Context { topology, .. }: Context<'_>, plan: &mut Plan) {
        if self.is_left {
            plan.doubt("a service starts without its data".to_owned());
        }
        for Move { folder, to, .. } in &self.moves {
            let is_listed = plan.outline.iter().flat_map(|own| &own.interruptions).any(|one| {
                one.reason == Reason::DataMoves
                    && matches!(one.thing, Thing::Service(id) if topology[id].name.as_str() == folder.service)
            });
            if !is_listed {
                let reason =
                    format!("it stops on {} while its data is copied to {}", folder.node, topology[*to].name);
                plan.interrupt(&folder.service, None, reason);
            }
        }
        plan.notes.extend(self.notes);
        plan.dispensable = self.dispensable;
    }

    /// Handles a folder in whose place no service starts empty.
    fn leave_behind(
        &mut self,
        Context { topology, survey, options }: Context<'_>,
        folder: &Folder,
        fate: Fate,
    ) {
        let (Folder { node, service: owner, path, .. }, place) = (folder, place(&folder.path));
        let has_run_twice =
            machine_of(survey, folder).is_some_and(|one| one.reply.has_copy(CopyState::Unfinished, path));
        if has_run_twice && !options.leave.contains(owner) {
            let reason = format!(
                "An earlier version has copied {place} from {node}, and {owner} could run on both nodes since.\n\
                 Each copy can have writes that the other one lacks. Stop {owner} on {node}, and compare them."
            );
            let purpose = format!("To go on without the data on {node}");
            self.obstacles
                .push(Obstacle::new("data-outdated", reason).unless(&purpose, Consent::Leave(owner.clone())));
        }
        self.notes.push(match fate {
            Fate::Replicated { to, .. } => {
                format!(
                    "{owner} on {} gets its data from the other members, and {place} stays on {node}",
                    topology[to].name
                )
            }
            _ => format!("the data of {owner} stays in {place} on {node}, and no service uses it"),
        });
    }

    /// Handles a folder that a service needs on another node, or in another place.
    fn follow(&mut self, context: Context<'_>, folder: Folder, fate: Fate, (id, to): (ServiceId, NodeId)) {
        let Context { topology, survey, options } = context;
        let (Folder { node, service: owner, path, .. }, place) = (&folder, place(&folder.path));
        let (service, target) = (topology[id].name.to_string(), &topology[to].name);
        let from = machine_of(survey, &folder)
            .filter(|one| one.takes_part() && one.reply.claims(owner, path) && !survey.of(to).is_skipped);
        let can_copy = matches!(fate, Fate::Copied { .. });
        let is_named = |names: &[String]| names.contains(&service) || names.contains(owner);
        let problem =
            format!("{service} has data in {place} on {node}, and would start on {target} without it.");
        let obstacle = |more: &str| Obstacle::new("data-elsewhere", format!("{problem}\n{more}").trim_end());
        self.moving.extend([service.clone(), owner.clone()]);
        let obstacle = match from {
            _ if options.rolls_back() => return self.obstacles.push(obstacle(&no_move(&service))),
            Some(from) if can_copy && is_named(&options.moves) && !from.reply.lost_data.contains(path) => {
                self.notes.push(format!("the old copy of {service}'s data stays in {place} on {node}"));
                return self.moves.push(Move { folder, from: from.host.clone(), to });
            }
            _ if is_named(&options.leave) => {
                let note = format!(
                    "{service} starts on {target} without its data, which stays in {place} on {node}"
                );
                return self.accept_loss(context, id, survey.of(to), note);
            }
            Some(from) if from.reply.lost_data.contains(path) => {
                obstacle(&format!("That data is gone from {node}. Restore it first."))
            }
            Some(_) if can_copy => {
                obstacle("").unless("To stop it and copy the data", Consent::Move(service.clone()))
            }
            None if can_copy => obstacle(&format!(
                "A copy needs both nodes, and this deployment does not reach {node} or {target}.\n{}",
                restore_command(context, id).unwrap_or_default()
            )),
            _ => obstacle(BY_HAND),
        };
        self.obstacles.push(obstacle.unless(NO_COPY, Consent::Leave(service)));
    }

    /// Refuses a folder that an earlier move has left unfit for its service.
    fn check_copy(&mut self, context: Context<'_>, id: ServiceId, machine: &Machine, path: &str) {
        let Context { topology, survey, options } = context;
        let service = topology[id].name.to_string();
        let Some(flaw) = flaw(survey, &machine.reply, path, options.moves.contains(&service)) else { return };
        let text =
            |verb: &str| format!("{service} {verb} on {} with {}, {flaw}", machine.host.name, place(path));
        let obstacle =
            |more: &str| Obstacle::new("data-outdated", format!("{}.\n{more}", text("would start")));
        if options.leave.contains(&service) {
            self.accept_loss(context, id, machine, text("starts"));
        } else if !self.moving.contains(&service) || self.obstacles.is_empty() {
            self.obstacles.push(if options.rolls_back() {
                obstacle(&no_move(&service))
            } else {
                obstacle("Put the right data there yourself, or accept it as it is.")
                    .unless("Then", Consent::Leave(service.clone()))
            });
        }
    }

    /// Refuses a folder whose data is gone, unless the service can do without it.
    fn check_presence(&mut self, context: Context<'_>, id: ServiceId, machine: &Machine, path: &str) {
        let Context { topology, survey, options } = context;
        let (service, node) = (topology[id].name.to_string(), &machine.host.name);
        let is_lost = machine.reply.lost_data.iter().any(|own| own == path);
        let is_claimed = machine.reply.data.iter().any(|[.., own]| own == path);
        let is_replaced = machine.reply.empty_data.iter().any(|own| own == path)
            && !is_claimed
            // After the loss of all nodes, only the file tells which services had data.
            && (survey.had_data(machine.host.address, path) || !options.restore.is_empty() && topology.backup_of(id).is_some());
        if !is_lost && !is_replaced {
            return;
        }
        if !machine.reply.installed
            && machine.node.is_some_and(|node| is_on_data_disk(topology, node, path))
            && !survey.is_assumed
        {
            return self.notes.push(format!(
                "{service} starts on {node} with the contents of its data disk, which is not mounted yet"
            ));
        }
        let problem = format!("{service} had data in {} on {node}, which is empty now", place(path));
        if let Some(excuse) = excuse(context, id, machine) {
            self.notes.push(format!("{problem}. {excuse}"));
            self.dispensable.extend(machine.node.filter(|_| is_lost).map(|node| (node, path.to_owned())));
        } else if options.leave.contains(&service) {
            self.accept_loss(context, id, machine, format!("{problem}. It starts without that data"));
        } else {
            let command = restore_command(context, id);
            let remedy = if let Some(command) = &command {
                command
            } else if topology.is_of_kubernetes(id) {
                "To bring the cluster back: rancher-gen kubernetes restore FILE SNAPSHOT"
            } else {
                "Attach its disk, or restore the data there. If it is only a cache, list it in `disposable` of the service."
            };
            let wait = wait_for_members(context, id, machine).unwrap_or_default();
            let obstacle = Obstacle::new("data-gone", format!("{problem}.\n{wait}{remedy}"));
            self.obstacles.push(if options.rolls_back() {
                obstacle
            } else {
                obstacle.unless("To start it empty", Consent::Leave(service))
            });
        }
    }

    fn accept_loss(
        &mut self,
        Context { topology, .. }: Context<'_>,
        id: ServiceId,
        machine: &Machine,
        note: String,
    ) {
        self.is_left = true;
        self.notes.push(note);
        let folders = stored_data(topology, id);
        // The user can have copied the data by hand.
        if folders.is_empty() || machine.reply.empty_data.iter().any(|path| folders.contains(&path.as_str()))
        {
            self.emptied.insert(id);
        }
    }
}

fn is_restored(Context { topology, options, .. }: Context<'_>, node: NodeId, path: &str) -> bool {
    options
        .restored(topology)
        .any(|own| topology[own.service].placement.contains(&node) && own.folder_with(path).is_some())
}

/// Returns the advice for a service with backups. The command names all services that lack their data.
fn restore_command(Context { topology, survey, options }: Context<'_>, id: ServiceId) -> Option<String> {
    topology.backup_of(id)?;
    let names = topology.all_backups().iter().filter_map(|own| {
        let (service, name) = (&topology[own.service], topology[own.service].name.to_string());
        let lacks = |reply: &Reply| {
            let is_gone = |path: &String| {
                reply.lost_data.contains(path)
                    || reply.empty_data.contains(path) && !reply.claims(&name, path)
            };
            own.folders.iter().any(is_gone)
        };
        let is_lost = service.placement.iter().all(|node| lacks(&survey.of(*node).reply))
            && !options.leave.contains(&name);
        (own.service == id || is_lost || options.restore.contains(&name)).then_some(name)
    });
    Some(format!("To restore its backup: rancher-gen restore FILE {}", names.collect::<Vec<_>>().join(" ")))
}

/// Returns the reason why a service can start on a machine without its data.
fn excuse(context: Context<'_>, id: ServiceId, machine: &Machine) -> Option<&'static str> {
    let Context { topology, survey, options } = context;
    if let Some(cluster) = topology.kubernetes.as_ref().filter(|_| topology.is_of_kubernetes(id)) {
        let has_members = survey.machines.iter().any(|one| one.reply.kubernetes.has_joined);
        if cluster.has_datastore || cluster.server_service != id || has_members || options.restores() {
            return Some("It joins the cluster again");
        }
    }
    let others = other_holders(context, id, machine);
    match data_need(topology, id) {
        DataNeed::AnyMember if others.iter().any(|(name, one)| one.reply.runs(name)) => {
            Some("It gets a copy from the other members")
        }
        DataNeed::None if !others.is_empty() => Some("Its other replicas keep theirs"),
        _ => None,
    }
}

/// Returns the other machines that have data of a service, each with the name of its member.
fn other_holders<'a>(
    Context { topology, survey, .. }: Context<'a>,
    id: ServiceId,
    machine: &Machine,
) -> Vec<(&'a str, &'a Machine)> {
    // The other members of a product can be other services.
    let members = topology[id].product.as_ref().map_or(std::slice::from_ref(&id), |own| &own.members);
    let others = members
        .iter()
        .flat_map(|id| topology[*id].placement.iter().map(|node| (topology[*id].name.as_str(), *node)));
    let others =
        others.map(|(name, node)| (name, survey.of(node))).filter(|(_, one)| one.host != machine.host);
    let others = others.filter(|(name, one)| {
        one.reply.data.iter().any(|[_, owner, path]| owner == name && !one.reply.lost_data.contains(path))
    });
    others.collect()
}

/// Returns the advice to wait, if other members still have the data.
fn wait_for_members(context: Context<'_>, id: ServiceId, machine: &Machine) -> Option<String> {
    let nodes: BTreeSet<_> =
        other_holders(context, id, machine).iter().map(|(_, one)| one.host.name.as_str()).collect();
    if data_need(context.topology, id) != DataNeed::AnyMember || nodes.is_empty() {
        return None;
    }
    let mut advice = format!(
        "The data is still on {}, but no member there is healthy.\n\
         If a failover is in progress, wait for it. Otherwise repair a member. Then run the command again.\n",
        Vec::from_iter(nodes).join(", ")
    );
    if context.topology.backup_of(id).is_some() {
        advice.push_str("A restore discards the writes since the backup, so use it only as a last resort.\n");
    }
    Some(advice)
}

fn machine_of<'s>(survey: &'s Survey, folder: &Folder) -> Option<&'s Machine> {
    survey.machines.iter().find(|one| one.host.name == folder.node)
}

fn no_move(service: &str) -> String {
    format!("A rollback moves no data. Deploy the earlier file instead, with: --move {service}")
}

/// Returns the old folder of each service that has yet to start in a new place, with the service and its node.
///
/// Only two topologies show that a service with another name and another folder is the same one.
fn successors(Context { topology, survey, .. }: Context<'_>) -> Vec<(String, ServiceId, NodeId)> {
    let changes = survey.earlier.iter().flat_map(|old| data_changes(old, topology));
    let changes =
        changes.filter(|one| matches!(one.risk, DataRisk::OtherNode { .. } | DataRisk::OtherFolder { .. }));
    let found = changes.filter_map(|change| {
        let own = &topology[change.service];
        let is_empty = |node: &&NodeId| {
            survey.of(**node).reply.data.iter().all(|[_, name, _]| name != own.name.as_str())
        };
        Some((change.folder?, change.service, *own.placement.iter().find(is_empty)?))
    });
    found.collect()
}

/// Returns the reason why a node's folder can lack writes. `was_moved` is true if the user expects a move to have filled it.
fn flaw(survey: &Survey, reply: &Reply, path: &str, was_moved: bool) -> Option<&'static str> {
    let claim = |reply: &Reply, kinds: &[&str]| {
        reply.data.iter().any(|[kind, _, own]| own == path && kinds.contains(&kind.as_str()))
    };
    let is_anywhere = |test: &dyn Fn(&Reply) -> bool| survey.machines.iter().any(|one| test(&one.reply));
    if claim(reply, &["used"]) {
        None
    } else if claim(reply, &["left"]) {
        (was_moved && !reply.has_copy(CopyState::Complete, path))
            .then_some("whose copy was never compared with its original")
    } else if reply.has_copy(CopyState::Partial, path) {
        Some("which is an incomplete copy")
    } else if reply.has_copy(CopyState::Stale, path) {
        Some("whose data has moved to another node since")
    } else {
        let is_lost = was_moved
            && is_anywhere(&|other| other.has_copy(CopyState::Stale, path))
            && !is_anywhere(&|other| claim(other, &["used", "left"]));
        is_lost.then_some("which no longer has the copy that it got")
    }
}
