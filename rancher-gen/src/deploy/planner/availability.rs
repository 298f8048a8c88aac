//! The check of the states between the final steps.

use rancher_topology::Topology;
use rancher_topology::change::{DataRisk, kubernetes};
use rancher_topology::failure::Simulation;
use rancher_topology::rollout::planning::Outline;
use rancher_topology::rollout::{self, Reason};
use rancher_topology::topology::BackupMethod;

use super::Context;
use crate::answers::failure::words::listed;
use crate::answers::{data, interruptions};
use crate::deploy::obstacle::Obstacle;
use crate::deploy::options::Consent;
use crate::deploy::plan::Plan;
use crate::deploy::steps::Step;

const ANYWAY: &str = "To go on in spite of this";

/// Adds what the steps interrupt or endanger, from each topology that a node runs.
pub(super) fn check(context: Context<'_>, plan: &mut Plan) {
    let Context { topology, survey, .. } = context;
    if survey.is_new() {
        plan.doubt("this is the first installation".to_owned());
    } else {
        for one in &survey.down {
            plan.doubt(one.text.clone());
        }
        for step in &plan.steps {
            let stopping =
                step.changes().iter().filter(|one| one.services.iter().any(|own| own.effect.stops()));
            let names: Vec<&str> = stopping.map(|one| topology[one.node].name.as_str()).collect();
            plan.unchecked.extend(
                (names.len() > 1).then(|| format!("services stop on {} at the same time", listed(&names))),
            );
        }
    }
    plan.unchecked.extend(survey.unchecked.iter().cloned());
    for old in survey.earlier.iter().chain(survey.earlier.is_empty().then_some(topology)) {
        let (outline, numbers) = follow(old, topology, &plan.steps);
        if !survey.is_new() || survey.is_assumed {
            add_interruptions(context, old, &outline, &numbers, plan);
            check_addresses(context, old, plan);
            check_clusters(context, old, &outline, plan);
            check_databases(context, old, &outline, plan);
        }
        plan.outline.get_or_insert(outline);
    }
    if plan.steps.is_empty() && !survey.is_assumed {
        (plan.interruptions, plan.unchecked) = Default::default();
    }
}

/// Returns the model's view of the steps, with the number of the step behind each of its positions.
fn follow(old: &Topology, new: &Topology, steps: &[Step]) -> (rollout::Plan, Vec<usize>) {
    let (mut outline, mut numbers) = (Outline::new(old, new), Vec::new());
    for (number, step) in (1..).zip(steps) {
        match step {
            Step::Install(changes, _) => changes.iter().for_each(|change| outline.install(change)),
            Step::Job(job, node) => outline.run(*job, *node),
            Step::Reboot(change, _) => outline.install(change),
            Step::Restart(node, services) | Step::Cycle(node, services) => outline.restart(*node, services),
            Step::Uninstall(host, _) => outline.uninstall(host.address),
            Step::Pull(_) | Step::Open(_) | Step::Kubernetes(_) | Step::Restore(..) => {}
        }
        numbers.resize(outline.position(), number);
    }
    (outline.check(steps.iter().any(|step| matches!(step, Step::Open(_)))), numbers)
}

fn add_interruptions(
    Context { topology: new, options, .. }: Context<'_>,
    old: &Topology,
    outline: &rollout::Plan,
    numbers: &[usize],
    plan: &mut Plan,
) {
    let simulation = std::cell::LazyCell::new(|| Simulation::of(new));
    let (last, has_moves) = (plan.steps.len(), plan.steps.iter().any(|step| !step.moves().is_empty()));
    for one in &outline.interruptions {
        let name = simulation.thing_name(one.thing);
        let is_copied = has_moves && options.moves.contains(&name);
        // An earlier run can have copied the data.
        let is_there = !is_copied && !options.leave.contains(&name) && plan.obstacles.is_empty();
        let mut reason = if one.reason == Reason::DataMoves && is_there {
            "it moves to another node".to_owned()
        } else {
            interruptions::reason((old, new), outline, &simulation, one, is_copied)
        };
        // No stand-in helps with a reboot or a restore.
        if options.maintenance.is_none() && !options.restores() {
            reason += &interruptions::remedy(new, one);
        }
        let steps = when(one, |position| numbers.get(position).copied().unwrap_or(last));
        plan.interrupt(&name, (last > 0 && !steps.is_empty()).then_some(steps), reason);
    }
    for reason in &outline.unchecked {
        plan.doubt(reason.to_string());
    }
}

/// Describes the steps of an interruption. `number` returns the number of the step at a position of the outline.
fn when(interruption: &rollout::Interruption, number: impl Fn(usize) -> usize) -> String {
    match interruption.steps {
        None => String::new(),
        Some((_, last))
            if matches!(
                interruption.reason,
                Reason::DataMoves | Reason::NoTarget { since_apply: true, .. }
            ) =>
        {
            format!("until {}", number(last))
        }
        Some((first, _)) if matches!(interruption.reason, Reason::StaleMembers { restarts: false, .. }) => {
            format!("from {}", number(first))
        }
        Some((first, last)) if number(first) == number(last) => number(first).to_string(),
        Some((first, last)) => format!("{} to {}", number(first), number(last)),
    }
}

/// The model takes a node with the same name for the same one, and does not follow its clients to the new address.
fn check_addresses(Context { topology, survey, .. }: Context<'_>, old: &Topology, plan: &mut Plan) {
    let pairs = rollout::earlier_nodes(old, topology)
        .into_iter()
        .filter(|(is, was)| topology[*is].address != old[*was].address);
    let names: Vec<&str> = pairs.map(|(node, _)| topology[node].name.as_str()).collect();
    if !names.is_empty() {
        let consequence = if survey.is_assumed {
            "These steps assume that each address is another machine. If `deploy` finds the same one there, it keeps its data, and nothing is copied"
        } else {
            "Clients and firewalls have the old one until their own step"
        };
        plan.doubt(format!("the address of {} changes. {consequence}", listed(&names)));
    }
}

fn check_clusters(
    Context { topology: new, options, .. }: Context<'_>,
    old: &Topology,
    outline: &rollout::Plan,
    plan: &mut Plan,
) {
    for text in kubernetes::notes(old, new) {
        plan.doubt(text);
    }
    let interrupted = options.interrupted(new);
    let mut refuse = |id: &str, name: String, reason: String| {
        if !interrupted.contains(&name) {
            plan.refuse(Obstacle::new(id, reason).unless(ANYWAY, Consent::Interrupt(vec![name])));
        }
    };
    for reason in kubernetes::stops(old, new).into_iter().filter(|_| !options.restores()) {
        refuse("kubernetes-change", "kubernetes".to_owned(), reason);
    }
    for name in outline.losing_voters.iter().map(|id| &new[*id].name) {
        let reason = format!(
            "{name} would lose several voters at once, and can lose its quorum permanently.\nChange one member per deployment."
        );
        refuse("voters", name.to_string(), reason);
    }
}

fn check_databases(
    Context { topology: new, options, .. }: Context<'_>,
    old: &Topology,
    outline: &rollout::Plan,
    plan: &mut Plan,
) {
    for cache in new.databases.iter().filter(|_| options.rolls_back()) {
        if old.databases.iter().any(|own| own.name == cache.name && own.password != cache.password) {
            let reason = format!(
                "the earlier version has another `password` of {}, and a rollback does not change the cache\n\
                 Apply and deploy the earlier file",
                cache.name
            );
            plan.refuse(Obstacle::new("cache-password", reason));
        }
    }
    for (change, described) in outline.data.iter().zip(data::all(old, new, &outline.data)) {
        let (name, message) = (new[change.service].name.to_string(), described.message);
        match change.risk {
            // The folders that the nodes report decide about these.
            DataRisk::OtherNode { .. } | DataRisk::OtherFolder { .. } if change.folder.is_some() => {}
            DataRisk::OtherVersion { .. }
                if options.restored(new).any(|own| {
                    own.service == change.service && matches!(own.method, BackupMethod::Dump(_))
                }) => {}
            DataRisk::OtherVersion { .. } if options.rolls_back() => {
                let remedy = "A rollback starts no older database on newer files. Restore a backup, and deploy the earlier file";
                plan.refuse(Obstacle::new("data-format", format!("{message}\n{remedy}")));
            }
            DataRisk::OtherVersion { remedy: Some(_), .. } | DataRisk::OtherHostName
                if !options.leave.contains(&name) =>
            {
                plan.refuse(
                    Obstacle::new("data-format", message)
                        .unless("When the data is ready", Consent::Leave(name)),
                );
            }
            _ => plan.doubt(message),
        }
    }
}
