//! The data that a restore gives each service, and the list of backups in its plan.

use rancher_topology::topology::ServiceId;

use super::archive_choice;
use super::backup_choice::Repository;
use crate::deploy::history::Terms;
use crate::deploy::plan::PlanInput;
use crate::deploy::refusal::{Advice, AdviceEffect, Obstacle, Refusal};
use crate::deploy::report::{Backup, Plan, time_in_words};
use crate::deploy::request::{PointInTime, Restore, Source};
use crate::deploy::survey::unfinished;
use crate::remote::protocol::backups::{Choice, Snapshot};
use crate::remote::protocol::database::ArchiveSpan;

const LACKS_RESTIC: &str =
    "a node lacks restic, so a dry run cannot list its backups. A real run lists them before it asks";

#[derive(Clone)]
pub(in crate::deploy::plan) struct ChosenBackup<'a> {
    pub(in crate::deploy::plan) service: ServiceId,
    /// True if a dump is loaded into the running server. Otherwise the folders are exchanged.
    pub(in crate::deploy::plan) is_in_place: bool,
    pub(super) source: &'a Source,
    /// `None` if the source has no list, if the choice is refused, or in a dry run on a node without restic.
    pub(super) snapshot: Option<&'a Snapshot>,
    /// The same for a time in an archive.
    span: Option<&'a ArchiveSpan>,
    /// True if each member of a database gets a new data folder, and loads no dump.
    pub(in crate::deploy::plan) replaces_members: bool,
}

impl ChosenBackup<'_> {
    pub(in crate::deploy::plan) fn describe(&self) -> String {
        let backup = match self.snapshot {
            Some(snapshot) => format!("the backup of {}", time_in_words(snapshot)),
            None => "a backup".to_owned(),
        };
        match self.source {
            Source::Backups => backup,
            Source::Environment(environment) => format!("{backup} from {environment}"),
            Source::File(path) => path.display().to_string(),
            Source::SetAside => "the data from before the last restore or upgrade".to_owned(),
            Source::LastDump => "that dump".to_owned(),
            Source::Time(PointInTime::LATEST) => match self.span {
                Some(span) => format!("the data of {}", PointInTime::from_seconds(span.end)),
                None => "the data at the end of the archive".to_owned(),
            },
            Source::Time(time) => format!("the data of {time}"),
        }
    }

    pub(in crate::deploy::plan) fn choice(&self) -> Choice {
        let id = self.snapshot.map_or_default(|snapshot| snapshot.id.clone());
        match self.source {
            Source::Backups => Choice::Backup { id },
            Source::Environment(environment) => {
                Choice::OfEnvironment { id, environment: environment.clone() }
            }
            Source::File(_) => Choice::File,
            Source::SetAside => Choice::Undo,
            Source::LastDump => Choice::Upgrade,
            Source::Time(time) => Choice::Time {
                archive: self.span.map_or_default(|span| span.archive.clone()),
                time: time.microseconds,
            },
        }
    }
}

/// Chooses the data for each service, and lists the backups in the plan.
pub(super) fn choose_all<'a>(
    input: PlanInput<'a>,
    restore: &'a Restore,
    plan: &mut Plan,
) -> Vec<ChosenBackup<'a>> {
    let PlanInput { topology, survey, request, .. } = input;
    let mut chosen = Vec::new();
    for backup in request.restored_backups(topology) {
        let service = topology[backup.service].name.as_str();
        let source = restore.source_for(backup);
        let snapshot = survey.backups.get(service).filter(|_| source.has_list()).and_then(|snapshots| {
            let terms =
                if *source == Source::Backups { survey.backup_terms(service) } else { Terms::default() };
            let repository = Repository { service, snapshots, terms };
            let named = with_unfinished_choice(input, restore, &repository, plan);
            choose_and_list(&named, &repository, plan)
        });
        let mut span = None;
        if let Source::Time(time) = source {
            span = archive_choice::choose(input, service, *time, &restore.backups, plan);
        } else if *source == Source::Backups && backup.archive.is_some() && restore.backups.is_empty() {
            plan.refuse(refuse_newest_dump(input, restore, service));
        }
        let has_folder_to_undo = *source == Source::SetAside
            && topology.database_cluster_of(backup.service).is_some()
            && survey.members().any(|(_, machine)| machine.state.undoable.iter().any(|name| name == service));
        chosen.push(ChosenBackup {
            service: backup.service,
            is_in_place: backup.is_in_place(),
            source,
            snapshot,
            span,
            replaces_members: matches!(source, Source::Time(_)) || has_folder_to_undo,
        });
    }

    let is_archive = |id: &String| survey.spans.values().flatten().any(|span| span.archive == *id);
    let is_listed = |id: &String| is_archive(id) || plan.backups.iter().any(|backup| backup.id == *id);
    let unknown_id = restore.backups.iter().find(|id| !is_listed(id));
    let lacks_list = |backup: &ChosenBackup<'_>| {
        backup.source.has_list() && !survey.backups.contains_key(topology[backup.service].name.as_str())
    };
    if chosen.iter().any(lacks_list) {
        plan.notes.push(LACKS_RESTIC.to_owned());
    } else if let Some(id) = unknown_id {
        refuse_unknown(id, plan);
        for backup in &mut chosen {
            backup.snapshot = None;
        }
    }
    chosen
}

/// Chooses the backup for `restore --beside`, and lists the backups in the plan.
pub(in crate::deploy::plan) fn choose_for_copy<'a>(
    PlanInput { survey, .. }: PlanInput<'a>,
    service: &'a str,
    named: &[String],
    plan: &mut Plan,
) -> Option<&'a Snapshot> {
    let Some(snapshots) = survey.backups.get(service) else {
        plan.notes.push(LACKS_RESTIC.to_owned());
        return None;
    };
    let repository = Repository { service, snapshots, terms: survey.backup_terms(service) };
    let chosen = choose_and_list(named, &repository, plan);
    if let Some(id) = named.iter().find(|id| snapshots.iter().all(|snapshot| snapshot.id != **id)) {
        refuse_unknown(id, plan);
        return None;
    }
    chosen
}

fn refuse_unknown(id: &str, plan: &mut Plan) {
    plan.refuse(Obstacle::new(Refusal::BackupChoice, format!("The list has no backup {id}")));
    // After a typing error, the newest backup must not look like the user's choice.
    for backup in &mut plan.backups {
        backup.is_chosen = false;
    }
}

/// The newest dump can lack a day of the writes that the archive has.
fn refuse_newest_dump(
    PlanInput { topology, survey, .. }: PlanInput<'_>,
    restore: &Restore,
    service: &str,
) -> Obstacle {
    let reason = format!(
        "{service} has an archive, which has later writes than its dumps.\n\
         Choose a time with --at, or one of the dumps with --backup."
    );
    // The end of the archive has the mistake that the interrupted restore was to remove.
    let services = restore.services.iter().collect();
    if survey.unfinished_choice(service).is_some()
        && let Some(advice) = unfinished::restore(topology, &survey.machines, &survey.history, &services)
    {
        return Obstacle::new(Refusal::BackupChoice, reason).advising_with_care(advice);
    }
    let mut words: Vec<&str> = restore.services.iter().map(String::as_str).collect();
    words.extend(["--at", "latest", "--dry-run"]);
    Obstacle::new(Refusal::BackupChoice, reason).advising(Advice::run(
        "To see how far it reaches",
        AdviceEffect::Looks,
        "restore",
        &words,
    ))
}

/// Returns the ids that the user has named, and the one of an interrupted restore unless they replace it.
fn with_unfinished_choice(
    input: PlanInput<'_>,
    restore: &Restore,
    repository: &Repository<'_>,
    plan: &mut Plan,
) -> Vec<String> {
    let service = repository.service;
    let is_listed = |id: &String| repository.snapshots.iter().any(|snapshot| snapshot.id == *id);
    let mut named = restore.backups.clone();
    if !named.iter().any(is_listed)
        && let Some(Choice::Backup { id } | Choice::OfEnvironment { id, .. }) =
            input.survey.unfinished_choice(service)
        && is_listed(&id)
    {
        plan.notes
            .push(format!("this continues the unfinished restore of {service}, which had the backup {id}. --backup chooses another one"));
        named.push(id);
    }
    named
}

fn choose_and_list<'s>(
    named: &[String],
    repository: &Repository<'s>,
    plan: &mut Plan,
) -> Option<&'s Snapshot> {
    let service = repository.service;
    let chosen = repository.choose(named).map_err(|obstacle| plan.refuse(obstacle)).ok();

    plan.warnings.extend(repository.clock_warning());
    let has_own = repository.snapshots.iter().any(|snapshot| repository.terms.owns(snapshot));
    if let Some(chosen) = chosen.filter(|chosen| has_own && !repository.terms.owns(chosen)) {
        plan.warnings.push(format!("the backup {} is not of the current data of {service}", chosen.id));
    }
    for snapshot in repository.in_order() {
        plan.backups.push(Backup {
            service: service.to_owned(),
            id: snapshot.id.clone(),
            time: time_in_words(snapshot),
            data: snapshot.data.clone(),
            bytes: snapshot.bytes,
            cluster: snapshot.maker().map(str::to_owned),
            node: snapshot.node.clone(),
            machine: snapshot.machine.clone(),
            is_own: repository.terms.owns(snapshot),
            is_chosen: chosen.is_some_and(|chosen| chosen.id == snapshot.id),
        });
    }
    chosen
}
