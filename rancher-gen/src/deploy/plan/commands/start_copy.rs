//! `restore --beside`: starts a copy of a backup, or of a database at a point in time. No service changes.

use crate::deploy::plan::analysis::{archive_choice, chosen_backup, preflight};
use crate::deploy::plan::{PlanInput, Schedule};
use crate::deploy::refusal::{Obstacle, Refusal};
use crate::deploy::report::time_in_words;
use crate::deploy::request::{DatabaseCopy, PointInTime, database};
use crate::deploy::step::copy_backup::CopyBackup;
use crate::deploy::step::database::DatabaseStep;
use crate::deploy::survey::writes::Writes;
use crate::find::service;
use crate::remote::protocol::backups::{Choice, StartCopy};
use crate::remote::protocol::database::DatabaseAction;

pub(in crate::deploy::plan) fn plan(input: PlanInput<'_>, copy: &DatabaseCopy, schedule: &mut Schedule) {
    schedule.plan.obstacles = preflight::for_any_version(input);
    if !schedule.plan.obstacles.is_empty() {
        return;
    }
    match copy.time {
        Some(time) => copy_archive(input, copy, time, schedule),
        None => copy_backup(input, copy, schedule),
    }
}

fn copy_backup(input: PlanInput<'_>, copy: &DatabaseCopy, schedule: &mut Schedule) {
    let PlanInput { topology, survey, .. } = input;
    let name = &copy.database;
    let Ok(id) = service(topology, name) else { return };
    // The copy of a host process gets its programs and settings from the running server.
    let needs_server = topology.backup_of(id).is_some_and(rancher_topology::topology::Backup::is_in_place);
    let machines = topology[id].placement.iter().map(|node| survey.of(*node));
    let able = machines.filter(|machine| {
        machine.takes_part()
            && machine.state.installed
            && (!needs_server || machine.runs_service(topology, name))
    });
    // Rows go back into the leader.
    let Some(machine) =
        able.min_by_key(|machine| !machine.state.database.as_ref().is_some_and(|member| member.leads))
    else {
        let reason = format!("No node runs {name}, so none could start a copy. Deploy the file first");
        return schedule.plan.refuse(Obstacle::new(Refusal::Undeployed, reason));
    };
    let named = copy.backup.as_slice();
    let Some(snapshot) = chosen_backup::choose_for_copy(input, name, named, &mut schedule.plan) else {
        return;
    };
    let step = CopyBackup {
        host: machine.host.clone(),
        request: StartCopy { service: name.clone(), id: snapshot.id.clone() },
        time: time_in_words(snapshot),
    };
    schedule.append(topology, step);
    schedule.plan.notes.push(format!("this replaces any earlier copy of a backup on {}", machine.host.name));
}

fn copy_archive(input: PlanInput<'_>, copy: &DatabaseCopy, time: PointInTime, schedule: &mut Schedule) {
    let PlanInput { topology, survey, .. } = input;
    let Ok(cluster) = database(topology, &copy.database) else { return };
    // Only the leader can send its last writes to the archive first, and a table goes back into it there.
    let writes = Writes::of(topology, cluster, &survey.machines);
    let mut members = writes.leader().into_iter().chain(writes.members.iter().copied());
    let Some(member) = members.find(|member| !member.machine.is_skipped) else {
        let reason = format!(
            "No node has a member of {} that could start a copy. Deploy the file first",
            cluster.name
        );
        return schedule.plan.refuse(Obstacle::new(Refusal::Undeployed, reason));
    };
    let named = copy.backup.as_slice();
    let Some(span) = archive_choice::choose(input, &cluster.name, time, named, &mut schedule.plan) else {
        return;
    };
    let choice = Choice::Time { archive: span.archive.clone(), time: time.microseconds };
    schedule.append(
        topology,
        DatabaseStep::new(&member.machine.host, &cluster.name, DatabaseAction::StartCopy(choice)),
    );
    schedule.plan.notes.push(format!("this replaces any earlier copy on {}", member.name()));
}
