//! The notes and warnings of a plan that belong to no step.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::rollout::initial_secrets;
use rancher_topology::rollout::planning::installed_on;

use super::change::why_no_stand_in;
use super::{Context, jobs};
use crate::answers::failure::words::listed;
use crate::deploy::holder::has_ended;
use crate::deploy::plan::Plan;
use crate::deploy::steps::Step;
use crate::deploy::version::{Record, split_image};
use crate::deploy::{acme, differences};
use crate::remote::service_of;

pub(super) fn add(context: Context<'_>, record: &Record, plan: &mut Plan) {
    plan.notes.extend(jobs::early_removals(context.topology, &plan.steps));
    plan.warnings.append(&mut plan.builds.warnings);
    secrets(context, plan);
    sources(context, plan);
    passwords(context, plan);
    if !plan.steps.is_empty() && !context.options.rolls_back() {
        plan.warnings.extend(older_file(context, record));
    }
    plan.warnings.extend(super::sites::warnings(context));
    plan.notes.extend(acme::note(context.topology, context.survey));
    plan.notes.extend(super::restore::first_backups(context));
    plan.warnings.extend(super::restore::abandoned_backups(context));
    stand_ins(context, plan);
    plan.notes.extend(alerts(context));
    unused_options(context, plan);
    of_nodes(context, plan);
}

fn stand_ins(Context { topology, survey, .. }: Context<'_>, plan: &mut Plan) {
    let mut notes = BTreeSet::new();
    for change in plan.steps.iter().flat_map(Step::changes) {
        let (node, reply) = (&topology[change.node].name, &survey.of(change.node).reply);
        notes.extend(reply.stand_ins.iter().map(|name| {
            format!("{node}: the stand-in of an earlier deployment ends when {name} is healthy")
        }));
        for (name, _) in installed_on(topology, change.node).into_iter().filter(|(_, own)| own.starts_first())
        {
            let stops = change.services.iter().any(|one| one.name == name.as_str() && one.effect.stops());
            let reason = why_no_stand_in(&name, reply).filter(|_| stops);
            notes.extend(reason.map(|reason| format!("{node}: {name} cannot start first, because {reason}")));
        }
    }
    plan.notes.extend(notes);
}

/// Describes alerts that begin, end or get other reporters.
fn alerts(Context { topology, survey, .. }: Context<'_>) -> Option<String> {
    let reporters = |own: &rancher_topology::Topology| {
        let nodes = own.alerts.as_ref()?.reporters.iter();
        Some(listed(&nodes.map(|node| own[*node].name.as_str()).collect::<Vec<_>>()))
    };
    match (survey.earlier.iter().find_map(reporters), reporters(topology)) {
        (old, new) if old == new || survey.earlier.is_empty() && !survey.is_new() => None,
        (_, Some(names)) => Some(format!(
            "alerts will come from {names}. To try them afterwards: rancher-gen test-alert FILE"
        )),
        (_, None) => Some("the alerts and their heartbeat end".to_owned()),
    }
}

fn sources(Context { topology, survey, .. }: Context<'_>, plan: &mut Plan) {
    let built: Vec<_> =
        topology.services.iter().filter(|own| own.build.is_some()).map(|own| own.name.as_str()).collect();
    if survey.is_assumed && !built.is_empty() {
        plan.unchecked.push(format!(
            "a change of `build` or of its source also updates {}. `deploy --dry-run` shows that",
            listed(&built)
        ));
    }
}

fn secrets(Context { topology, survey, .. }: Context<'_>, plan: &mut Plan) {
    let replies: Vec<_> = survey.members().map(|(_, one)| (one.host.name.as_str(), &one.reply)).collect();
    let withheld = topology.withheld_secrets();
    let mut changed: BTreeSet<&String> =
        replies.iter().flat_map(|(_, reply)| &reply.changed_secrets).collect();
    changed.retain(|name| !withheld.iter().any(|own| own.as_str() == *name));
    if !changed.is_empty() {
        plan.notes.push(format!("these secrets get a new value: {}", listed(&Vec::from_iter(changed))));
    }
    for name in replies.iter().flat_map(|(_, reply)| &reply.reverted_secrets).collect::<BTreeSet<_>>() {
        plan.warnings.push(format!(
            "{} goes back to a value that an earlier deployment has replaced. Check that your secrets are up to date",
            differences::secret(topology, name)
        ));
    }
    plan.warnings.extend(differences::secrets(topology, &replies));
}

/// Names the new passwords of databases that keep their first one.
fn passwords(Context { topology, survey, .. }: Context<'_>, plan: &mut Plan) {
    for id in topology.service_ids() {
        let service = &topology[id].name;
        for secret in initial_secrets(topology, id) {
            let changes = topology[id].placement.iter().map(|node| &survey.of(*node).reply).any(|reply| {
                reply.changed_secrets.contains(&secret.to_string())
                    && reply.data.iter().any(|[_, owner, _]| owner == service.as_str())
            });
            let is_another = survey.earlier.iter().any(|old| {
                old.service_ids()
                    .any(|was| old[was].name == *service && !initial_secrets(old, was).contains(&secret))
            });
            if changes || is_another {
                plan.doubt(format!(
                    "{service} reads {secret} only at its first start, so it refuses clients with a new value. First change the \
                     password in the running database, with `rancher-gen exec`, and then deploy the new value at once"
                ));
            }
        }
    }
}

/// Returns a warning if the file seems to be older than the last deployment.
fn older_file(Context { topology, survey, .. }: Context<'_>, record: &Record) -> Option<String> {
    let history = &survey.history;
    // After a rollback, the deployment of its version counts.
    let newest = history.deployments.first()?;
    let number = if newest.is_rollback { history.versions.first()?.number } else { newest.number };
    let (last, earlier) = history.deployments
        [history.deployments.iter().position(|one| one.number == number)?..]
        .split_first()?;
    let same_file = || {
        let known = history.healthy().find(|one| one.is_same(record))?;
        (known.number < history.versions.first()?.number)
            .then(|| format!("this is the file of deployment {}", known.number))
    };
    let earlier_image = || {
        // The name of a built image says nothing about its version.
        topology.services.iter().filter(|service| service.build.is_none()).find_map(|own| {
            last.images.get(own.name.as_str()).filter(|image| **image != own.image)?;
            let known = earlier.iter().find(|one| one.images.get(own.name.as_str()) == Some(&own.image))?;
            Some(format!(
                "{} goes back to {}, which deployment {} had",
                own.name,
                split_image(&own.image).1,
                known.number
            ))
        })
    };
    let sign = survey
        .is_behind
        .then(|| "your checkout lacks the last deployed commit".to_owned())
        .or_else(earlier_image)
        .or_else(same_file)?;
    let who = last.who.as_ref().map(|who| format!(" by {who}")).unwrap_or_default();
    Some(format!(
        "{sign}, so this can undo deployment {}{who}. Check that your checkout is up to date",
        last.number
    ))
}

fn unused_options(Context { topology, survey, options }: Context<'_>, plan: &mut Plan) {
    if options.dry_run && !options.pull.is_empty() {
        plan.notes.push(
            "a dry run fetches nothing, so the plan lacks the builds that --pull would find".to_owned(),
        );
    }
    let installed =
        survey.machines.iter().flat_map(|one| &one.reply.health).map(|(name, _)| service_of(name));
    let known: BTreeSet<&str> = topology
        .services
        .iter()
        .map(|own| own.name.as_str())
        .chain(installed)
        .chain(topology.kubernetes.as_ref().map(|_| "kubernetes"))
        .collect();
    let unknown = options.interrupt.iter().filter(|name| !known.contains(name.as_str()));
    plan.notes.extend(
        unknown
            .map(|name| format!("--interrupt has no effect for `{name}`, because no service has this name")),
    );
}

pub(super) fn of_nodes(Context { survey, .. }: Context<'_>, plan: &mut Plan) {
    let mut notes: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for machine in &survey.machines {
        for [project, containers] in &machine.reply.takes_over {
            let reason = format!(
                "{} takes it over, and stops these containers for good: {containers}",
                machine.host.name
            );
            plan.interrupt(project, None, reason);
        }
        let mut own = machine.reply.notes.clone();
        let lock = machine.reply.lock.iter().filter(|lock| !has_ended(&lock.holder));
        own.extend(lock.map(|lock| format!("a deployment is running: {}", lock.holder)));
        let failed =
            machine.reply.jobs.iter().filter(|job| {
                !job.running && !job.other_version && job.exit_code.is_some_and(|code| code != 0)
            });
        own.extend(failed.map(|job| format!("the last run of the job {} has failed", job.name)));
        match (machine.node, &machine.problem) {
            _ if machine.is_skipped => own.push("skipped, so it keeps its version".to_owned()),
            (None, Some(_)) if !survey.is_assumed => own.push(
                "it has left the topology, and does not answer. If it comes back, run there: \
                     /var/lib/rancher-gen/folder/install.sh --uninstall"
                    .to_owned(),
            ),
            (Some(_), _) if machine.mismatch.is_none() => {
                own.extend(machine.former_address().map(|address| {
                    format!("it is the machine that had the address {address}, and keeps its data")
                }));
            }
            _ => {}
        }
        for note in own {
            notes.entry(note).or_default().push(&machine.host.name);
        }
    }
    plan.notes.extend(notes.iter().map(|(note, nodes)| format!("{}: {note}", listed(nodes))));
}
