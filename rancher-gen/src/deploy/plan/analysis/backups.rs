//! The obstacles and notes about backups and restores.

use std::collections::BTreeSet;

use rancher_topology::Topology;
use rancher_topology::rollout::servers_of_job;
use rancher_topology::topology::Backups;

use crate::answers::failure::words::listed;
use crate::deploy::history::DeploymentResult;
use crate::deploy::plan::{PlanInput, Schedule};
use crate::deploy::refusal::{Consent, Obstacle, Refusal};
use crate::deploy::report::{Plan, time_in_words};
use crate::deploy::request::Source;
use crate::deploy::step::StepEffect;
use crate::deploy::survey::unfinished;
use crate::remote::protocol::backups::{Choice, Retention};

const SECONDS_OF_A_DAY: u64 = 86_400;

/// Refuses to start a service whose restore was interrupted.
pub(in crate::deploy::plan) fn unfinished(input: PlanInput<'_>) -> Vec<Obstacle> {
    let PlanInput { topology, request, options, survey, .. } = input;
    let names: BTreeSet<&String> =
        survey.members().flat_map(|(_, machine)| &machine.state.restoring).collect();
    let mut obstacles = Vec::new();
    for name in &names {
        let is_in_file = topology.services.iter().any(|service| service.name.as_str() == *name);
        if !is_in_file || options.leave.contains(name) {
            continue;
        }
        let is_restored = request.restored_services().contains(name);
        if is_restored && may_follow(input, survey.unfinished_choice(name)) {
            continue;
        }
        let mut lines = vec![format!("A restore of {name} was interrupted, so its data can be incomplete.")];
        // Only the upgrade of a database with `placement` marks several nodes. Its old members can start only together.
        let marked = survey.members().filter(|(_, machine)| machine.state.restoring.contains(name)).count();
        if marked > 1 && survey.unfinished_choice(name) == Some(Choice::Upgrade) {
            lines.push(format!("The old data is unchanged. To go back to it, deploy the earlier file with `--leave {name} --at-once {marked}`."));
        }
        let mut obstacle = interrupted(input, &names, lines.join("\n"));
        if !is_restored {
            obstacle = obstacle.unless("To start it on the data as it is", Consent::Leave((*name).clone()));
        }
        obstacles.push(obstacle);
    }
    obstacles
}

/// True if a restore continues the interrupted one, or if the user has named other data that needs nothing of the present data.
fn may_follow(input: PlanInput<'_>, interrupted: Option<Choice>) -> bool {
    let Some(restore) = input.request.restore() else { return false };
    match (&restore.source, interrupted) {
        (Source::Backups, None | Some(Choice::Backup { .. }))
        | (Source::Environment(_) | Source::File(_) | Source::Time(_), _)
        | (Source::SetAside, Some(Choice::Undo))
        | (Source::LastDump, Some(Choice::Upgrade)) => true,
        (Source::Backups, _) => !restore.backups.is_empty(),
        (Source::SetAside | Source::LastDump, _) => false,
    }
}

fn interrupted(
    PlanInput { topology, survey, .. }: PlanInput<'_>,
    services: &BTreeSet<&String>,
    reason: String,
) -> Obstacle {
    let obstacle = Obstacle::new(Refusal::RestoreUnfinished, reason);
    match unfinished::restore(topology, &survey.machines, &survey.history, services) {
        Some(advice) => obstacle.advising_with_care(advice),
        None => obstacle,
    }
}

/// After an interrupted undo of an upgrade, the files can be of either version. Advice that assumes the installed one is wrong then.
pub(super) fn explain_interrupted_undo(input: PlanInput<'_>, plan: &mut Plan) {
    let records = input.survey.members().flat_map(|(_, machine)| &machine.state.unfinished_choices);
    let undone = records.filter(|record| Choice::from_record(&record.choice) == Choice::Undo);
    let names: BTreeSet<&String> = undone.map(|record| &record.service).collect();
    let has = |plan: &Plan, refusal| plan.obstacles.iter().any(|obstacle| obstacle.refusal == refusal);
    if names.is_empty() || input.request.restores_from(&Source::SetAside) || !has(plan, Refusal::DataFormat) {
        return;
    }
    plan.obstacles.retain(|obstacle| obstacle.refusal != Refusal::DataFormat);
    if !has(plan, Refusal::RestoreUnfinished) {
        let reason = "An undo was interrupted, so the data can be of either version.";
        plan.refuse(interrupted(input, &names, reason.to_owned()));
    }
}

/// Returns a warning for each service whose data is older than some of its backups, or whose storage cannot be read.
pub(super) fn later_backups(PlanInput { topology, survey, .. }: PlanInput<'_>) -> Vec<String> {
    let mut warnings = Vec::new();
    for backup in topology.all_backups() {
        let name = topology[backup.service].name.as_str();
        let later = survey.later_backups(name);
        if let Some(last) = later.iter().max_by_key(|snapshot| (snapshot.term, snapshot.number)) {
            warnings.push(format!(
                "the data of {name} is older than its backup {} of {}, as after a reset to a snapshot. The later backups stay, \
                 and never expire. After this command, {name} gets backups again",
                last.id,
                time_in_words(last)
            ));
        }
        if let Some(reason) = survey.unreadable_backups.get(name)
            && !survey.starts_anew(topology, backup)
        {
            warnings.push(format!("the backups of {name} cannot be read: {}", reason.replace('\n', " ")));
        }
    }
    warnings
}

/// Refuses a shorter `keep` that deletes backups. A rollback has got the longer one already.
pub(super) fn shorter_keep(input: PlanInput<'_>, plan: &mut Plan) {
    let PlanInput { topology, request, options, survey, .. } = input;
    let Some(backups) = topology.backups.as_ref().filter(|_| !request.is_rollback()) else { return };
    let days = backups.keep.count();
    let in_earlier_files =
        survey.earlier.iter().filter_map(|old| Some(old.backups.as_ref()?.keep.count())).max();
    let mut old_days = days;
    let mut losing = Vec::new();
    for name in backups.services.iter().map(|backup| topology[backup.service].name.as_str()) {
        let reports: Vec<&Retention> =
            survey.machines.iter().filter_map(|machine| machine.state.retention_of(name)).collect();
        let installed = reports.iter().map(|report| report.days).max().or(in_earlier_files).unwrap_or(days);
        let can_lose = |report: &&Retention| {
            report.has_backups && report.oldest.is_none_or(|age| age > u64::from(days) * SECONDS_OF_A_DAY)
        };
        // A lost node cannot say how old its backups are.
        if installed > days && (reports.is_empty() || reports.iter().any(can_lose)) {
            old_days = old_days.max(installed);
            losing.push(name);
        }
    }
    if losing.is_empty() {
        return;
    }
    let text = format!(
        "`keep` goes from {old_days}d to {days}d, so the next backup of {} deletes the older backups for good",
        listed(&losing)
    );
    if survey.is_assumed || options.accepts(Refusal::ShorterKeep) {
        plan.warnings.push(text);
    } else {
        plan.refuse(Obstacle::new(Refusal::ShorterKeep, text).unless_accepted("To delete them"));
    }
}

/// Refuses a restore that also deploys other images. After a rollback, the file still has the release that can have
/// damaged the data.
pub(in crate::deploy::plan) fn other_images(input: PlanInput<'_>) -> Option<Obstacle> {
    let PlanInput { topology, request, options, survey, .. } = input;
    if !request.goes_back_in_time() || options.accepts(Refusal::OtherImage) {
        return None;
    }
    let healthy =
        survey.history.deployments.iter().find(|deployment| deployment.result == DeploymentResult::Done)?;
    let mut lines = Vec::new();
    for service in &topology.services {
        // After an upgrade, the earlier data needs the earlier image.
        let mut set_aside = survey.set_aside.get(service.name.as_str()).into_iter().flatten();
        if let Some(old_image) = healthy.images.get(service.name.as_str())
            && service.image() != Some(old_image)
            && !set_aside.any(|folder| folder.image == service.image().unwrap_or_default())
        {
            let image = service.image().unwrap_or("no image");
            lines.push(format!(
                "{} has {image} in this file, and had {old_image} in the last healthy deployment.\n",
                service.name
            ));
        }
    }
    if lines.is_empty() {
        return None;
    }
    let reason = lines.concat()
        + "A restore deploys the file, and runs its migrations. Use the file of that deployment.";
    Some(Obstacle::new(Refusal::OtherImage, reason).unless_accepted("To deploy these images"))
}

/// Returns the notes for backups that no node has yet.
pub(super) fn first_backups(input: PlanInput<'_>) -> Vec<String> {
    let PlanInput { topology, request, survey, .. } = input;
    if request.restores_own_backups() {
        return Vec::new();
    }
    let (mut new_jobs, mut passwords) = (Vec::new(), BTreeSet::new());
    for backup in topology.all_backups() {
        let name = topology[backup.jobs[0]].name.as_str();
        let mut installed_jobs = survey.machines.iter().flat_map(|machine| &machine.state.jobs);
        if !installed_jobs.any(|job| job.name == name) {
            new_jobs.push(name);
            passwords.insert(backup.secret(Backups::PASSWORD));
        }
    }
    let Some(first) = new_jobs.first() else { return Vec::new() };
    vec![
        format!(
            "keep {} outside the cluster too. Without it, nobody can restore a backup",
            listed(&Vec::from_iter(passwords))
        ),
        format!(
            "the storage gets nothing before the first run of {}. To try it now: rancher-gen run FILE {first}",
            listed(&new_jobs)
        ),
    ]
}

/// Returns a warning for each repository that the file no longer uses.
pub(super) fn abandoned_backups(input: PlanInput<'_>) -> BTreeSet<String> {
    let topology = input.topology;
    let mut warnings = BTreeSet::new();
    for old in &input.survey.earlier {
        let is_in = |topology: &Topology, repository: &str| {
            topology.all_backups().iter().any(|backup| backup.repository == repository)
        };
        let mut added =
            topology.all_backups().iter().map(|backup| backup.repository.as_str()).collect::<Vec<_>>();
        added.retain(|repository| !is_in(old, repository));
        for repository in old.all_backups().iter().map(|backup| &backup.repository) {
            if is_in(topology, repository) {
                continue;
            }
            let service = repository.rsplit('/').next();
            let namesake = added.iter().find(|new| new.rsplit('/').next() == service);
            let advice = match (namesake, &added[..]) {
                (Some(new), _) | (None, [new]) => format!(". After a rename, move that folder to {new}"),
                (None, []) => String::new(),
                (None, _) => ". After a rename, give that folder the new name".to_owned(),
            };
            warnings.insert(format!(
                "{repository} gets no more backups, and `restore` will not find the backups in it{advice}"
            ));
        }
    }
    warnings
}

/// Names the dumps that the jobs of a deployment wait for.
pub(super) fn running_dumps(input: PlanInput<'_>, schedule: &Schedule) -> BTreeSet<String> {
    let PlanInput { topology, survey, .. } = input;
    let mut notes = BTreeSet::new();
    for effect in schedule.effects() {
        let StepEffect::RunsJob { job, .. } = effect else { continue };
        for backup in
            servers_of_job(topology, job).into_iter().filter_map(|server| topology.backup_of(server))
        {
            let name = topology[backup.jobs[0]].name.as_str();
            for machine in &survey.machines {
                if machine.state.jobs.iter().any(|job| job.name == name && job.running) {
                    notes.insert(format!(
                        "{name} is running on {}, so the job {} first waits for the end of that dump",
                        machine.host.name, topology[job].name
                    ));
                }
            }
        }
    }
    notes
}
