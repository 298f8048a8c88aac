//! The steps of `reboot`, `restart` and `uninstall`. The order and the check of availability are those of a deployment.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::failure::Thing;
use rancher_topology::rollout::{self, Reason};
use rancher_topology::topology::{NodeId, ServiceKind, Topology};

use super::kubernetes::Cluster;
use super::{Context, availability, notes, order, problems, sequence};
use crate::answers::failure::words::listed;
use crate::deploy::identity;
use crate::deploy::machine::Machine;
use crate::deploy::maintenance::{Maintenance, Reboot};
use crate::deploy::obstacle::Obstacle;
use crate::deploy::options::{Consent, OTHER_BUILD, Options};
use crate::deploy::plan::Plan;
use crate::deploy::risk::{at_risk, refusal};
use crate::deploy::steps::{Change, Effect, ServiceChange, Step, place};
use crate::deploy::tasks::tasks;
use crate::deploy::version::Record;
use crate::output::compose;
use crate::remote::service_of;

pub(super) fn plan(context: Context<'_>, record: &Record, work: &Maintenance, mut plan: Plan) -> Plan {
    let Context { topology, survey, options } = context;
    // Only a deployment adopts a machine.
    let others = identity::obstacles(&survey.machines, &Options { adopt: Vec::new(), ..options.clone() });
    plan.obstacles = others.into_iter().map(|one| Obstacle::new(&one.id, one.reason)).collect();
    if plan.obstacles.is_empty() {
        plan.obstacles = problems::problems(topology, survey, options);
    }
    if plan.obstacles.is_empty() {
        plan.obstacles.extend(undeployed(context, record, work));
    }
    if !plan.obstacles.is_empty() {
        return plan;
    }
    match work {
        Maintenance::Reboot(reboot) => reboots(context, reboot, &mut plan),
        Maintenance::Restart(name) => restarts(context, name, &mut plan),
        Maintenance::Uninstall => removals(context, &mut plan),
    }
    notes::of_nodes(context, &mut plan);
    plan.tasks = tasks(topology, &plan.steps, &plan.builds);
    plan
}

/// The plan holds only for the version that runs, and a boot would finish an installation without its checks.
fn undeployed(Context { survey, .. }: Context<'_>, record: &Record, work: &Maintenance) -> Option<Obstacle> {
    let is_own = |name: &String| matches!(work, Maintenance::Restart(own) if own == service_of(name));
    let mut reasons = BTreeMap::<&str, Vec<&str>>::new();
    for (_, Machine { host, reply, record: own, .. }) in survey.members() {
        let reason = if !reply.installed {
            "Nothing is installed"
        } else if reply.interrupted || !reply.held.is_empty() || !reply.stand_ins.iter().all(is_own) {
            "A deployment is unfinished"
        } else if !reply.restoring.is_empty() {
            "A restore is unfinished"
        } else if !reply.lost_data.is_empty() {
            "Data is gone"
        // Another release of this program renders other files from the same topology.
        } else if !reply.put.is_empty() && !own.as_ref().is_some_and(|own| own.is_same(record)) {
            "Another version than this file runs"
        } else {
            continue;
        };
        reasons.entry(reason).or_default().push(&host.name);
    }
    let lines: Vec<String> =
        reasons.iter().map(|(reason, nodes)| format!("{reason} on {}.\n", listed(nodes))).collect();
    (!lines.is_empty() && !matches!(work, Maintenance::Uninstall)).then(|| {
        Obstacle::new(
            "undeployed",
            lines.concat() + "Run `rancher-gen deploy` first, or use the file that was deployed",
        )
    })
}

/// Returns the restart of a node's chosen containers and processes.
fn restarted(machine: &Machine, is_chosen: impl Fn(&str) -> bool) -> Vec<ServiceChange> {
    let names = machine.reply.health.iter().map(|(name, _)| name).filter(|name| is_chosen(name));
    names.map(|name| ServiceChange::new(name, Effect::Restart)).collect()
}

fn reboots(context: Context<'_>, reboot: &Reboot, plan: &mut Plan) {
    let Context { topology, survey, options } = context;
    let (chosen, spared): (Vec<_>, Vec<_>) = (survey.members())
        .filter(|(_, one)| reboot.nodes.is_empty() || reboot.nodes.contains(&one.host.name))
        .partition(|(_, one)| !reboot.if_needed || reboot.upgrade || one.reply.needs_reboot);
    let spared: Vec<&String> = spared.iter().map(|(_, one)| &one.host.name).collect();
    plan.notes.extend((!spared.is_empty()).then(|| format!("{}: no reboot is needed", listed(&spared))));
    let mut changes: BTreeMap<NodeId, Change> = (chosen.into_iter())
        .map(|(node, one)| {
            (node, Change { services: restarted(one, |_| true), ..Change::without_effects(node) })
        })
        .collect();
    if let Some(cluster) = Cluster::of(topology, survey, options) {
        cluster.prepare_reboots(&mut changes, plan);
    }
    in_turn(context, changes, |change| Step::Reboot(change.clone(), reboot.clone()), plan);
}

fn restarts(context: Context<'_>, service: &str, plan: &mut Plan) {
    let Context { topology, survey, .. } = context;
    let mut changes = BTreeMap::new();
    for (node, machine) in survey.members() {
        let mut instances = topology.instances_on(node).to_vec();
        instances.retain(|one| topology[topology[*one].service].name.as_str() == service);
        for stack in compose::stacks(topology, node) {
            if stack.supervised() && stack.instances.iter().any(|one| instances.contains(one)) {
                instances.extend(&stack.instances);
            }
        }
        let names: BTreeSet<String> =
            instances.iter().map(|one| topology.container_name(*one).to_string()).collect();
        let mut change = Change {
            outdated: restarted(machine, |name| names.contains(name)),
            ..Change::without_effects(node)
        };
        change.add_stand_ins(topology, &|name| {
            machine.reply.is_healthy(name) && super::change::why_no_stand_in(name, &machine.reply).is_none()
        });
        changes.extend((!change.outdated.is_empty()).then_some((node, change)));
    }
    if changes.is_empty() {
        let reason = format!(
            "None of these nodes starts {service} itself. Leave out --skip, or restart the service that starts it"
        );
        plan.refuse(Obstacle::new("undeployed", reason));
    }
    in_turn(
        context,
        changes,
        |change| Step::Cycle(change.node, change.with_clients(topology).outdated),
        plan,
    );
}

/// Adds a step for each node, and what these steps interrupt or endanger.
fn in_turn(
    context: Context<'_>,
    changes: BTreeMap<NodeId, Change>,
    step: impl Fn(&Change) -> Step,
    plan: &mut Plan,
) {
    let Context { topology, survey, options } = context;
    // `order` counts on the repair of every node that is not skipped.
    let mut lasting = survey.down.clone();
    lasting.retain(|one| !changes.contains_key(&one.node) && !survey.of(one.node).is_skipped);
    let order = order::order(context, changes, plan);
    for change in &order.changes {
        let (step, machine) = (step(change), survey.of(change.node));
        let names: Vec<&str> = step.services().flatten().map(|one| one.name.as_str()).collect();
        let risks = at_risk((machine.node, &machine.reply), &names, &lasting, &options.interrupt);
        plan.obstacles.extend((!risks.is_empty()).then(|| refusal(&[&machine.host.name], &risks, options)));
        plan.obstacles.extend(
            moved_tag(topology, machine, &names)
                .filter(|_| !options.accept.iter().any(|id| id == OTHER_BUILD)),
        );
        if topology
            .services
            .iter()
            .any(|own| own.kind == ServiceKind::Balancer && names.contains(&own.name.as_str()))
        {
            plan.doubt(
                "the clients of a load balancer's node lose their connections when it stops".to_owned(),
            );
        }
        plan.steps.push(step);
    }
    availability::check(context, plan);
    order.describe(plan);
    for one in plan.outline.iter().flat_map(|outline| outline.interruptions.clone()).collect::<Vec<_>>() {
        let (Thing::Service(id), Reason::TooFew { of, needed: needed @ 2.., .. }) = (one.thing, one.reason)
        else {
            continue;
        };
        let name = topology[id].name.to_string();
        if !options.interrupt.contains(&name) {
            let reason = format!("{name} would lose its quorum: it needs {needed} of its {of} members.");
            plan.refuse(
                Obstacle::new("quorum", reason)
                    .unless("To go on in spite of this", Consent::Interrupt(vec![name])),
            );
        }
    }
}

/// Outside a deployment, Compose starts the build that a tag names.
fn moved_tag(topology: &Topology, Machine { host, reply, .. }: &Machine, names: &[&str]) -> Option<Obstacle> {
    let (name, image) = names.iter().find_map(|name| {
        let image = &topology.services.iter().find(|own| own.name.as_str() == service_of(name))?.image;
        (reply.tagged(image)? != reply.build_of(name)?).then_some((name, image))
    })?;
    let reason = format!(
        "The tag {image} has moved on {}, so {name} can start with another build, and without its jobs.\nRun `rancher-gen deploy` first.",
        host.name
    );
    Some(
        Obstacle::new(OTHER_BUILD, reason)
            .unless("To go on in spite of this", Consent::Accept(vec![OTHER_BUILD.to_owned()])),
    )
}

/// Former nodes come first, because only the records of the others name them.
fn removals(Context { topology, survey, .. }: Context<'_>, plan: &mut Plan) {
    plan.steps.extend(sequence::removals(survey));
    let machines = rollout::order(topology).into_iter().rev().map(|node| survey.of(node));
    // A first installation can have stopped after the firewall.
    let installed = machines
        .filter(|one| !one.is_skipped && (one.reply.installed || one.reply.installed_address.is_some()));
    plan.steps.extend(installed.map(sequence::removal));
    for Machine { host, reply, .. } in survey.machines.iter().filter(|one| one.takes_part()) {
        for (name, _) in &reply.health {
            plan.interrupt(service_of(name), None, "it is removed".to_owned());
        }
        let places: BTreeSet<_> = reply.data.iter().map(|[.., path]| place(path)).collect();
        plan.notes.extend(
            (!places.is_empty())
                .then(|| format!("{} keeps {}", host.name, Vec::from_iter(places).join(", "))),
        );
    }
    if !plan.steps.is_empty() {
        plan.warnings.push("the history of deployments is removed too, and other programs on these machines lose the firewall".to_owned());
    }
}
