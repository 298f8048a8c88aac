//! `rollback`: installs a version that the nodes have recorded. It builds nothing, runs no job of the user and moves no data.
//!
//! The phases that it shares with `deploy` have their order for the reasons that `deploy.rs` gives.

use crate::deploy::plan::analysis::rollout::Rollout;
use crate::deploy::plan::phases::{
    certificates, firewalls, images, installations, kubernetes, members, mesh, passwords, removals, sites,
};
use crate::deploy::plan::{PlanInput, Schedule};
use crate::deploy::request::Rollback;

pub(in crate::deploy::plan) fn plan(input: PlanInput<'_>, rollback: &Rollback, schedule: &mut Schedule) {
    let Some(mut rollout) = Rollout::analyse(input, schedule) else { return };

    // A node that has lost the recorded build gets it from another node, or from the registry.
    images::ship(&rollout, schedule);
    images::pull(&rollout, schedule);

    let gated_proxies = sites::close(&rollout, schedule);
    firewalls::open(&rollout, schedule);
    members::connect_and_prepare(&rollout, schedule);
    kubernetes::prepare_cluster(&mut rollout, schedule);

    // The user may have kept only the password that has failed, so it still opens the backups afterwards.
    passwords::change(&rollout, schedule);

    // The nodes were asked with `--skip-jobs`. Only the job that sets the passwords of a database can be due.
    installations::install_nodes_and_run_jobs(&mut rollout, schedule);
    installations::restart_for_new_files(&rollout, schedule);

    // These are the nodes that the newer version has added.
    removals::uninstall_former_nodes(&mut rollout, schedule);
    mesh::disconnect(input, schedule);
    sites::open(input, &gated_proxies, schedule);

    kubernetes::apply_charts(&rollout, schedule);
    removals::erase_secrets(input, schedule);
    certificates::order(input, schedule);

    rollout.describe(schedule);
    if schedule.plan.obstacles.is_empty() {
        schedule.plan.notes.extend(rollback.notes.iter().cloned());
    }
}
