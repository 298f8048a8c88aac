//! The steps that replace the data of services with backups. The ordinary installations and jobs then start everything.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::document::Quorum;
use rancher_topology::rollout::planning::{installed_on, users_of};
use rancher_topology::rollout::servers_of_job;
use rancher_topology::topology::{self, Backups, NodeId, ServiceId, ServiceKind};

use super::Context;
use crate::answers::failure::words::listed;
use crate::deploy::backups::{Backup, Errand, Phase, choose, time_of};
use crate::deploy::history::DeploymentResult;
use crate::deploy::obstacle::Obstacle;
use crate::deploy::options::{Consent, OTHER_IMAGE};
use crate::deploy::plan::Plan;
use crate::deploy::steps::{Change, Effect, ServiceChange, Step};
use crate::remote::Snapshot;

pub(super) struct Restore<'a> {
    context: Context<'a>,
    /// A dry run has no backup if the node lacks restic.
    chosen: Vec<(&'a topology::Backup, Option<&'a Snapshot>)>,
    /// The services and jobs that use the data.
    users: BTreeSet<ServiceId>,
}

impl<'a> Restore<'a> {
    /// Chooses the backups, and lists them in the plan.
    pub(super) fn of(context: Context<'a>, plan: &mut Plan) -> Self {
        let Context { topology, survey, options } = context;
        let (mut chosen, mut users) = (Vec::new(), BTreeSet::new());
        for backup in options.restored(topology) {
            let name = topology[backup.service].name.as_str();
            let all = survey.backups.get(&backup.service);
            let found =
                all.and_then(|all| choose(name, all, &options.backups).map_err(|one| plan.refuse(one)).ok());
            plan.backups.extend(all.into_iter().flatten().rev().map(|one| Backup {
                service: name.to_owned(),
                id: one.id.clone(),
                time: time_of(one),
                data: one.data.clone(),
                bytes: one.bytes,
                is_chosen: found.is_some_and(|own| own.id == one.id),
            }));
            chosen.push((backup, found));
            users.extend(users_of(topology, backup.service));
        }
        if survey.backups.len() < chosen.len() {
            plan.notes.push("a node lacks restic, so a dry run cannot list its backups. A real run lists them before it asks".to_owned());
        } else if let Some(id) =
            options.backups.iter().find(|id| plan.backups.iter().all(|one| one.id != **id))
        {
            plan.refuse(Obstacle::new("backup-choice", format!("The list has no backup {id}")));
            plan.backups.iter_mut().for_each(|one| one.is_chosen = false);
            for (_, snapshot) in &mut chosen {
                *snapshot = None;
            }
        }
        plan.obstacles.extend(other_images(context));
        // The members of a quorum could not start again one after another.
        users.retain(|id| {
            topology[*id].kind == ServiceKind::Declared
                && *topology[*id].quorum == Quorum::One
                && !topology.is_of_kubernetes(*id)
        });
        users.retain(|id| chosen.iter().all(|(own, _)| own.service != *id));
        Self { context, chosen, users }
    }

    fn is_user(&self, service: &topology::Service) -> bool {
        !service.is_job() && self.users.iter().any(|id| self.context.topology[*id].name == service.name)
    }

    /// Returns the nodes on which a user or the data is.
    fn nodes(&self) -> BTreeSet<NodeId> {
        let Context { topology, survey, .. } = self.context;
        let ids = self.users.iter().copied().chain(self.chosen.iter().map(|(own, _)| own.service));
        ids.flat_map(|id| topology[id].placement.iter().copied())
            .filter(|node| !survey.of(*node).is_skipped)
            .collect()
    }

    /// Lets the installations start what the restore stops.
    pub(super) fn complete(&self, changes: &mut BTreeMap<NodeId, Change>) {
        let topology = self.context.topology;
        for node in self.nodes() {
            let change = changes.entry(node).or_insert_with(|| Change::without_effects(node));
            change.installs = true;
            for (name, service) in installed_on(topology, node) {
                let is_replaced = self
                    .chosen
                    .iter()
                    .any(|(own, _)| !own.is_in_place() && topology[own.service].name == service.name);
                if is_replaced || self.is_user(service) {
                    let mut start = ServiceChange::new(&name, Effect::Start);
                    start.new = service.is_container().then(|| service.image.clone());
                    if let Some(position) = change.services.iter().position(|one| one.name == start.name) {
                        let planned = change.services.remove(position);
                        (start.old, start.build) = (planned.old, planned.build);
                    }
                    change.outdated.retain(|one| one.name != start.name);
                    change.services.push(start);
                }
            }
            change.services.sort_by_key(|one| one.effect);
        }
    }

    /// True if a dump needs a server, and no member runs.
    fn lacks_server(&self, backup: &topology::Backup) -> bool {
        let Context { topology, survey, .. } = self.context;
        backup.is_in_place()
            && !survey.members().any(|(_, one)| one.reply.runs(&topology[backup.service].name))
    }

    /// Returns the nodes that get a backup. A running server needs only its healthy members.
    fn targets(&self, backup: &topology::Backup) -> Vec<NodeId> {
        let Context { topology, survey, .. } = self.context;
        let (service, needs_all) =
            (&topology[backup.service], !backup.is_in_place() || self.lacks_server(backup));
        let takes_part = |node: &NodeId| {
            !survey.of(*node).is_skipped && (needs_all || survey.of(*node).reply.runs(&service.name))
        };
        service.placement.iter().copied().filter(takes_part).collect()
    }

    /// Returns the phases that stage a backup, and that replace the data with it.
    fn phases(&self, backup: &topology::Backup, snapshot: Option<&Snapshot>) -> [Phase; 2] {
        let name = &self.context.topology[backup.service].name;
        let (id, what) = snapshot
            .map_or(("", "a backup".to_owned()), |one| (&one.id, format!("the backup of {}", time_of(one))));
        let actions = if backup.is_in_place() {
            [
                ("stage", format!("fetches {what} for {name}, and checks the room")),
                (
                    "load",
                    format!("if {name} is active here, loads the backup, and sets its present data aside"),
                ),
            ]
        } else {
            [
                ("stage", format!("restores {what} into a scratch copy of {name}, and checks it")),
                ("replace", format!("stops {name}, sets its present data aside, and gives it the copy")),
            ]
        };
        actions.map(|(action, description)| {
            let errand = |node| Errand {
                node,
                words: format!("{action} {name} {id}"),
                description: description.clone(),
            };
            let errands = self.targets(backup).into_iter().map(errand).collect();
            Phase { errands, replaces: (action != "stage").then(|| name.to_string()), ..Phase::default() }
        })
    }

    /// Lets the last step mark all restores as begun or as ended.
    fn mark(&self, steps: &mut [Step], action: &str) {
        let Some(Step::Restore(phase)) = steps.last_mut() else { return };
        for (backup, _) in &self.chosen {
            let words = format!("{action} {}", self.context.topology[backup.service].name);
            phase.marks.extend(self.targets(backup).into_iter().map(|node| (node, words.clone())));
        }
    }

    /// Returns the steps before the installations, and takes the start of an empty server out of these.
    pub(super) fn steps(&self, installations: &mut [Change]) -> Vec<Step> {
        let (mut steps, mut replacements, mut loads) = (Vec::new(), Vec::new(), Vec::new());
        for &(backup, snapshot) in &self.chosen {
            let [stage, replace] = self.phases(backup, snapshot).map(Step::Restore);
            steps.push(stage);
            if self.lacks_server(backup) {
                loads.extend(self.start_empty(backup.service, installations));
            }
            if backup.is_in_place() { &mut loads } else { &mut replacements }.push(replace);
        }
        let errands: Vec<Errand> = self.nodes().into_iter().filter_map(|node| self.stop(node)).collect();
        if !errands.is_empty() {
            steps.push(Step::Restore(Phase { errands, stops_users: true, ..Phase::default() }));
        }
        // A single replacement protects itself. Between two steps, the data would be a mix, or empty.
        if replacements.len() + loads.len() > 1 {
            self.mark(&mut steps, "begin");
        }
        steps.extend(replacements.into_iter().chain(loads));
        self.mark(&mut steps, "end");
        steps
    }

    fn stop(&self, node: NodeId) -> Option<Errand> {
        let Context { topology, survey, .. } = self.context;
        let (reply, all) = (&survey.of(node).reply, installed_on(topology, node));
        let names: Vec<&str> =
            all.iter().filter(|(_, own)| self.is_user(own)).map(|(name, _)| name.as_str()).collect();
        let stops = if names.is_empty() { String::new() } else { format!("; stops {}", names.join(", ")) };
        reply.installed.then(|| Errand {
            node,
            words: format!("stop {}", names.join(" ")),
            description: format!("pauses its jobs{stops}"),
        })
    }

    /// Installs the nodes of a service and of its servers together, because they can be a new quorum.
    fn start_empty(&self, id: ServiceId, installations: &mut [Change]) -> Option<Step> {
        let topology = self.context.topology;
        let servers = servers_of_job(topology, id);
        let is_needed =
            |node| servers.iter().chain([&id]).any(|own| topology[*own].placement.contains(&node));
        let first = installations.iter_mut().filter(|one| is_needed(one.node)).map(|later| {
            let waiting = installed_on(topology, later.node)
                .into_iter()
                .filter(|(_, own)| self.is_user(own) || !own.awaits.is_empty());
            let held: Vec<String> = waiting.map(|(name, _)| name.to_string()).collect();
            let services = later.services.extract_if(.., |one| !held.contains(&one.name)).collect();
            let first = Change { services, held, ..later.clone() };
            (later.is_new, later.firewall) = (false, false);
            first
        });
        Some(Step::Install(first.collect(), Vec::new())).filter(|step| !step.changes().is_empty())
    }

    pub(super) fn describe(&self, plan: &mut Plan) {
        let topology = self.context.topology;
        let first_step = |steps: &[Step], is_it: &dyn Fn(&Phase) -> bool| {
            let position =
                steps.iter().position(|step| matches!(step, Step::Restore(phase) if is_it(phase)))?;
            Some((position + 1).to_string())
        };
        let stop = first_step(&plan.steps, &|phase| phase.stops_users);
        for (backup, _) in &self.chosen {
            let name = &topology[backup.service].name;
            plan.is_final = true;
            plan.interrupt(
                name,
                first_step(&plan.steps, &|phase| phase.replaces.as_deref() == Some(name.as_str())),
                "its data goes back to the backup, without any later write".to_owned(),
            );
            if self.lacks_server(backup) {
                plan.doubt(format!("{name} has to run before it can load the backup, so clients outside this file can find it empty"));
            }
        }
        for user in self.users.iter().map(|id| &topology[*id]).filter(|own| !own.is_job()) {
            plan.interrupt(&user.name, stop.clone(), "it is stopped, because it uses that data".to_owned());
        }
    }
}

/// After a rollback, the file still has the release that can have damaged the data.
fn other_images(Context { topology, survey, options }: Context<'_>) -> Option<Obstacle> {
    if options.restore.is_empty() || options.accept.iter().any(|id| id == OTHER_IMAGE) {
        return None;
    }
    let healthy = survey.history.deployments.iter().find(|one| one.result == DeploymentResult::Done)?;
    let lines = topology.services.iter().filter_map(|own| {
        let old = healthy.images.get(own.name.as_str()).filter(|old| **old != own.image)?;
        Some(format!(
            "{} has {} in this file, and had {old} in the last healthy deployment.\n",
            own.name, own.image
        ))
    });
    let reason = lines.reduce(|all, line| all + &line)?
        + "A restore deploys the file, and runs its migrations. Use the file of that deployment.";
    Some(
        Obstacle::new(OTHER_IMAGE, reason)
            .unless("To deploy these images", Consent::Accept(vec![OTHER_IMAGE.to_owned()])),
    )
}

/// Refuses to start a service whose restore was interrupted.
pub(super) fn unfinished(Context { topology, survey, options }: Context<'_>) -> Vec<Obstacle> {
    let names: BTreeSet<&String> = survey.members().flat_map(|(_, one)| &one.reply.restoring).collect();
    let is_open = |name: &&String| {
        topology.services.iter().any(|own| own.name.as_str() == *name)
            && !options.restore.contains(name)
            && !options.leave.contains(name)
    };
    let all = names.iter().map(|name| name.as_str()).collect::<Vec<_>>().join(" ");
    let obstacle = |name: &String| {
        let reason = format!(
            "A restore of {name} was interrupted, so its data can be incomplete.\nTo finish it: rancher-gen restore FILE {all}"
        );
        Obstacle::new("restore-unfinished", reason)
            .unless("To start it on the data as it is", Consent::Leave(name.clone()))
    };
    names.into_iter().filter(is_open).map(obstacle).collect()
}

/// Returns the notes for backups that no node has yet.
pub(super) fn first_backups(Context { topology, survey, options }: Context<'_>) -> Vec<String> {
    let is_new =
        |job: &&str| survey.machines.iter().flat_map(|one| &one.reply.jobs).all(|own| own.name != *job);
    let jobs: Vec<&str> =
        topology.all_backups().iter().map(|own| topology[own.jobs[0]].name.as_str()).filter(is_new).collect();
    let Some(first) = jobs.first().filter(|_| options.restore.is_empty()) else { return Vec::new() };
    vec![
        format!(
            "keep {} outside the cluster too. Without it, nobody can restore a backup",
            Backups::PASSWORD
        ),
        format!(
            "the storage is not tried before the first run of {}. To try it now: rancher-gen run FILE {first}",
            listed(&jobs)
        ),
    ]
}

/// Returns a warning for each repository that the file no longer uses.
pub(super) fn abandoned_backups(
    Context { topology, survey, .. }: Context<'_>,
) -> impl Iterator<Item = String> {
    let earlier = survey
        .earlier
        .iter()
        .take(1)
        .flat_map(rancher_topology::Topology::all_backups)
        .map(|own| &own.repository);
    earlier.filter(|old| topology.all_backups().iter().all(|own| own.repository != **old)).map(|old| {
        format!("{old} gets no more backups, and `restore` will not find those in it. After a rename, rename that folder too")
    })
}
