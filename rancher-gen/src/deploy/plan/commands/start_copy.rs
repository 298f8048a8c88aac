//! `restore --beside`: starts a copy of a database at a point in time. No service changes.

use crate::deploy::plan::analysis::{archive_choice, preflight};
use crate::deploy::plan::{PlanInput, Schedule};
use crate::deploy::refusal::{Obstacle, Refusal};
use crate::deploy::request::{DatabaseCopy, database};
use crate::deploy::step::database::DatabaseStep;
use crate::deploy::survey::writes::Writes;
use crate::remote::protocol::backups::Choice;
use crate::remote::protocol::database::DatabaseAction;

pub(in crate::deploy::plan) fn plan(input: PlanInput<'_>, copy: &DatabaseCopy, schedule: &mut Schedule) {
    let PlanInput { topology, survey, .. } = input;
    schedule.plan.obstacles = preflight::for_any_version(input);
    let Ok(cluster) = database(topology, &copy.database) else { return };
    if !schedule.plan.obstacles.is_empty() {
        return;
    }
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
    let named = copy.archive.as_slice();
    let Some(span) = archive_choice::choose(input, &cluster.name, copy.time, named, &mut schedule.plan)
    else {
        return;
    };
    let choice = Choice::Time { archive: span.archive.clone(), time: copy.time.microseconds };
    schedule.append(
        topology,
        DatabaseStep::new(&member.machine.host, &cluster.name, DatabaseAction::StartCopy(choice)),
    );
    schedule.plan.notes.push(format!("this replaces any earlier copy on {}", member.name()));
}
