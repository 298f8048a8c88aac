//! Makes each backup, and restores it as after the loss of all machines.
//!
//! The empty nodes belong to a second trial with a copy of the storage, so the first one keeps its data.

use crate::deploy::{Cluster, PointInTime, Restore, Source};
use rancher_topology::topology::Backup;

use super::{Check, CheckKind, Context, Finding, progress, visits};
use crate::cli::Failure;
use crate::cli::simulate::words::listed;
use crate::cli::trial::Trial;

pub(super) fn check(context: &Context<'_>) -> Result<Vec<Check>, Failure> {
    let topology = context.topology;
    let check =
        |subject: &str, finding| Check { kind: CheckKind::Restore, subject: subject.to_owned(), finding };
    let mut checks = Vec::new();
    let mut saved = Vec::new();
    for backup in topology.all_backups() {
        let name = &topology[backup.service].name;
        progress(&format!("making a backup of {name}"));
        match save(context, backup) {
            Ok(()) => saved.push(name.to_string()),
            Err(failure) => checks.push(check(name, Finding::differs(&failure.to_string()))),
        }
    }
    if saved.is_empty() {
        return Ok(checks);
    }

    progress(&format!("restoring {} onto empty nodes", listed(&saved)));
    let spare = context.trial.spare();
    spare.remove()?;
    let finding =
        restore(context, &spare, &saved).unwrap_or_else(|failure| Finding::differs(&failure.to_string()));
    spare.remove()?;
    checks.extend(saved.iter().map(|name| check(name, finding.clone())));
    Ok(checks)
}

fn save(context: &Context<'_>, backup: &Backup) -> Result<(), Failure> {
    let topology = context.topology;
    let job = &topology[backup.jobs[0]];
    // Each member of a replicated database has the job, and decides itself whether it is its turn.
    for node in &job.placement {
        context.cluster()?.run_job(&job.name, &topology[*node].name)?;
    }
    Ok(())
}

fn restore(context: &Context<'_>, spare: &Trial, services: &[String]) -> Result<Finding, Failure> {
    let Context { trial, topology, .. } = *context;
    let internet = trial.internet_container()?;
    if let Some(internet) = &internet {
        let source = format!("--volume={}:/source:ro", trial.name);
        spare.run_once(&["--network=none", &source, &internet.image, "cp", "-a", "/source/.", "/trial"])?;
        spare.create_internet(&internet.image, &internet.title)?;
    }
    spare.start(None)?;
    spare.prepare(topology)?;

    let mut restore = Restore::new(services);
    let is_restored = |backup: &&Backup| services.contains(&topology[backup.service].name.to_string());
    if topology.all_backups().iter().filter(is_restored).any(|backup| backup.archive.is_some()) {
        restore.source = Source::Time(PointInTime::LATEST);
    }
    let cluster = Cluster::open(topology, spare.access(), |_| {})?;
    let report =
        cluster.restore(context.version, &context.secrets, restore, &context.options, |_| Ok(true))?;
    if !report.is_success() {
        return Ok(Finding::differs(&report.errors.join(" ")));
    }
    if let Some(visit) = visits::all(context, spare).iter().find(|visit| !visit.works) {
        return Ok(Finding::differs(&format!("after the restore, {}", visit.text)));
    }
    Ok(Finding::ok("a new backup loads on empty nodes, and all services are healthy there"))
}
