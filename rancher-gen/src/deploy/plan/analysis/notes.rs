//! The notes and warnings of a plan that belong to no step.

use std::collections::{BTreeMap, BTreeSet};

use rancher_topology::Topology;
use rancher_topology::rollout::{initial_secrets, password_scripts};
use rancher_topology::topology::Service;

use super::certificates;
use super::{backups, container_firewall, jobs, older_file, replacements, resumed, sites, stand_ins};
use crate::answers::failure::words::listed;
use crate::deploy::history::is_too_large_to_keep;
use crate::deploy::plan::{PlanInput, Schedule};
use crate::deploy::refusal::{Obstacle, Refusal};
use crate::deploy::report::Plan;
use crate::deploy::request::Source;
use crate::deploy::survey::{Machine, Survey, copies, differences};
use crate::output::compose;

/// Adds the remarks of a deployment. The user reads them in this order.
pub(in crate::deploy::plan) fn add(input: PlanInput<'_>, schedule: &mut Schedule) {
    let removal_note = jobs::early_removals(input.topology, schedule);
    // While all containers move to other networks, no edit would avoid their stop.
    let mut ways = Vec::new();
    if container_firewall::comes_or_goes(input) {
        container_firewall::describe_move(input.topology, schedule);
    } else {
        container_firewall::describe_changes(input, schedule);
        ways = replacements::notes(input, schedule);
    }
    let stand_in_notes = stand_ins::notes(input, schedule);
    let dump_notes = backups::running_dumps(input, schedule);
    let resumed_warnings = resumed::warnings(input, schedule);
    let plan = &mut schedule.plan;
    plan.warnings.extend(resumed_warnings);
    plan.notes.extend(removal_note);
    plan.warnings.append(&mut schedule.builds.warnings);
    add_secrets(input, plan);
    add_sources(input, plan);
    add_passwords(input, plan);
    if plan.changes_nodes() && !input.request.is_rollback() && !input.request.restores_from(&Source::SetAside)
    {
        older_file::check(input, plan);
    }
    plan.warnings.extend(sites::warnings(input));
    plan.notes.extend(certificates::note(input));
    plan.notes.extend(backups::first_backups(input));
    plan.warnings.extend(backups::abandoned_backups(input));
    plan.warnings.extend(backups::later_backups(input));
    plan.resumes_backups = input.survey.services_with_later_backups().next().is_some();
    plan.warnings.extend(copies::warning(input.topology, input.survey));
    if plan.changes_nodes() {
        plan.notes.extend(large_folders(input.topology));
    }
    plan.notes.extend(dump_notes);
    plan.notes.extend(ways);
    plan.notes.extend(stand_in_notes);
    plan.notes.extend(alerts(input));
    add_unused_options(input, plan);
    of_nodes(input, plan);
}

fn large_folders(topology: &Topology) -> BTreeSet<String> {
    let files = topology.services.iter().flat_map(|service| &service.files);
    let sources = files.filter(|file| is_too_large_to_keep(file)).flat_map(|file| &file.source);
    sources.map(|source| format!("the nodes keep no earlier version of the large folder {source}. To undo a change of it, deploy from Git")).collect()
}

/// Adds the take-overs and the notes of the machines. Machines with the same note share a line.
pub(in crate::deploy::plan) fn of_nodes(input: PlanInput<'_>, plan: &mut Plan) {
    let mut nodes_by_note: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for machine in &input.survey.machines {
        let node = machine.host.name.as_str();
        for take_over in &machine.pending.takes_over {
            let reason = format!(
                "{node} takes it over, and stops these containers for good: {}",
                take_over.containers
            );
            plan.interrupt(&take_over.project, None, reason);
        }
        for note in of_machine(input.survey, machine) {
            nodes_by_note.entry(note).or_default().push(node);
        }
    }
    for (note, nodes) in nodes_by_note {
        plan.notes.push(format!("{}: {note}", listed(&nodes)));
    }
}

fn of_machine(survey: &Survey, machine: &Machine) -> Vec<String> {
    let mut notes = machine.state.notes.clone();
    if let Some(lock) = &machine.state.lock {
        notes.push(format!("a deployment is running: {}", lock.holder));
    }
    for job in &machine.state.jobs {
        if !job.running && !job.other_version && job.exit_code.is_some_and(|code| code != 0) {
            notes.push(format!("the last run of the job {} has failed", job.name));
        }
    }
    if machine.is_skipped {
        notes.push("skipped, so it keeps its version".to_owned());
    } else if machine.node.is_none() {
        if machine.problem.is_some() && !survey.is_assumed {
            let note = "it has left the topology, and does not answer. If it comes back, run there: \
                        /var/lib/rancher-gen/folder/install.sh --uninstall";
            notes.push(note.to_owned());
            notes.extend(secrets_left_on(survey, machine));
        }
    } else if machine.mismatch.is_none()
        && let Some(address) = machine.former_address()
    {
        notes.push(format!("it is the machine that had the address {address}, and keeps its data"));
    }
    notes
}

/// Names the secrets of a machine that leaves while it is off.
fn secrets_left_on(survey: &Survey, machine: &Machine) -> Option<String> {
    let (old, node) = survey.earlier.iter().find_map(|old| {
        Some((old, old.node_ids().find(|node| old[*node].machine_address == machine.host.address)?))
    })?;
    let secrets = compose::secrets(old, node);
    if secrets.is_empty() {
        return None;
    }
    let names: Vec<String> = secrets.iter().map(ToString::to_string).collect();
    let mut note =
        format!("it still has these secrets, so change them unless its disk is erased: {}", names.join(", "));
    if let Some(heartbeat) = old.alerts.as_ref().and_then(|alerts| alerts.heartbeat.as_ref())
        && secrets.contains(heartbeat)
    {
        note =
            format!("{note}. After a boot it would call {heartbeat}, and so hide a failure of this cluster");
    }
    Some(note)
}

/// Describes alerts that begin, end or get other reporters.
fn alerts(input: PlanInput<'_>) -> Option<String> {
    let PlanInput { topology, survey, .. } = input;
    if survey.earlier.is_empty() && !survey.is_new() {
        return None;
    }
    let old_reporters = survey.earlier.iter().find_map(reporters);
    let new_reporters = reporters(topology);
    if old_reporters == new_reporters {
        return None;
    }
    Some(match new_reporters {
        Some(names) => {
            format!("alerts will come from {names}. To try them afterwards: rancher-gen test-alert FILE")
        }
        None => "the alerts and their heartbeat end".to_owned(),
    })
}

/// Lists the nodes that send the alerts.
fn reporters(topology: &Topology) -> Option<String> {
    let alerts = topology.alerts.as_ref()?;
    let names: Vec<&str> = alerts.reporters.iter().map(|node| topology[*node].name.as_str()).collect();
    Some(listed(&names))
}

fn add_sources(input: PlanInput<'_>, plan: &mut Plan) {
    let built = input.topology.services.iter().filter(|service| service.build().is_some());
    let names: Vec<&str> = built.clone().map(|service| service.name.as_str()).collect();
    if input.survey.is_assumed && !names.is_empty() {
        plan.unchecked.push(format!(
            "a change of `build` or of its source also updates {}. `deploy --dry-run` shows that",
            listed(&names)
        ));
    }
    let kept = built.filter(|service| input.options.keeps_build_of(input.topology, service));
    let names: Vec<&str> = kept.map(|service| service.name.as_str()).collect();
    if !names.is_empty() {
        plan.notes.push(format!("--only-build keeps the current image of {}", listed(&names)));
    }
}

fn add_secrets(input: PlanInput<'_>, plan: &mut Plan) {
    let topology = input.topology;
    let mut changed: BTreeSet<&String> = BTreeSet::new();
    let mut reverted: BTreeSet<&String> = BTreeSet::new();
    let mut states = Vec::new();
    for (_, machine) in input.survey.members() {
        changed.extend(&machine.pending.changed_secrets);
        reverted.extend(&machine.pending.reverted_secrets);
        states.push((machine.host.name.as_str(), &machine.state));
    }
    let withheld = topology.withheld_secrets();
    changed.retain(|name| !withheld.iter().any(|secret| secret.as_str() == *name));
    if !changed.is_empty() {
        let names = listed(&Vec::from_iter(changed));
        if input.request.is_rollback() && !reverted.is_empty() {
            plan.notes
                .push(format!("these secrets go back to their values from before the failure: {names}"));
            reverted.clear();
        } else {
            plan.notes.push(format!("these secrets get a new value: {names}"));
        }
    }
    let accepts_old_values = input.options.accepts(Refusal::OldSecret);
    for name in reverted {
        let name = differences::secret(topology, name);
        let problem = format!("{name} goes back to a value that an earlier deployment has replaced");
        if accepts_old_values {
            plan.warnings.push(problem);
        } else {
            let reason = format!("{problem}.\nCheck that your secrets are up to date.");
            plan.refuse(
                Obstacle::new(Refusal::OldSecret, reason).unless_accepted("To use the earlier value"),
            );
        }
    }
    plan.warnings.extend(differences::secrets(topology, &states));
}

/// Names the new passwords of databases that keep their first one, and that no step can change.
fn add_passwords(input: PlanInput<'_>, plan: &mut Plan) {
    let PlanInput { topology, survey, .. } = input;
    for id in topology.service_ids().filter(|id| password_scripts(topology, *id).is_none()) {
        let service = &topology[id];
        for secret in initial_secrets(topology, id) {
            if gets_new_value(survey, service, &secret)
                || survey.earlier.iter().any(|old| started_without(old, service, &secret))
            {
                plan.add_unchecked(format!(
                    "{} reads {secret} only at its first start, so it refuses clients with a new value. First change the \
                     password in the running database, with `rancher-gen exec`, and then deploy the new value at once, with \
                     --accept database-password",
                    service.name
                ));
            }
        }
    }
}

/// True if a secret changes on a node that has data of the service.
fn gets_new_value(survey: &Survey, service: &Service, secret: &str) -> bool {
    service.placement.iter().map(|node| survey.of(*node)).any(|machine| {
        machine.pending.changed_secrets.iter().any(|name| name == secret)
            && machine.state.data.iter().any(|claim| claim.service == service.name.as_str())
    })
}

/// True if an earlier topology has the service, and the secret is not among those of its first start.
fn started_without(old: &Topology, service: &Service, secret: &str) -> bool {
    let mut namesakes = old.service_ids().filter(|id| old[*id].name == service.name);
    namesakes.any(|id| initial_secrets(old, id).iter().all(|name| name.as_str() != secret))
}

fn add_unused_options(input: PlanInput<'_>, plan: &mut Plan) {
    let PlanInput { topology, options, survey, .. } = input;
    if options.dry_run && !options.pull.is_empty() {
        plan.notes.push(
            "a dry run fetches nothing, so the plan lacks the builds that --pull would find".to_owned(),
        );
    }
    for address in &options.retire {
        if !survey.machines.iter().any(|machine| machine.leaves() && machine.host.address == *address) {
            plan.notes.push(format!(
                "--retire has no effect for {address}, because no such machine leaves this cluster"
            ));
        }
    }
    let mut known: BTreeSet<&str> = topology.services.iter().map(|service| service.name.as_str()).collect();
    for machine in &survey.machines {
        known.extend(machine.state.health.names().map(|name| topology.service_name_of(machine.node, name)));
    }
    if topology.kubernetes.is_some() {
        known.insert("kubernetes");
    }
    for name in options.interrupt.iter().filter(|name| !known.contains(name.as_str())) {
        plan.notes.push(format!("--interrupt has no effect for `{name}`, because no service has this name"));
    }
}
