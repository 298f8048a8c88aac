//! `restore`: replaces the data of services with backups, and then ends like `deploy`.
//!
//! The phases that it shares with `deploy` have their order for the reasons that `deploy.rs` gives.

use crate::deploy::plan::analysis::rollout::Rollout;
use crate::deploy::plan::phases::{
    certificates, firewalls, images, installations, kubernetes, members, mesh, passwords, removals, restore,
    sites,
};
use crate::deploy::plan::{PlanInput, Schedule};

pub(in crate::deploy::plan) fn plan(input: PlanInput<'_>, schedule: &mut Schedule) {
    let Some(mut rollout) = Rollout::analyse(input, schedule) else { return };

    // An empty machine needs the image of the database to check the backup.
    images::list_builds(&rollout, schedule);
    images::ship(&rollout, schedule);
    images::pull(&rollout, schedule);

    let gated_proxies = sites::close(&rollout, schedule);
    firewalls::open(&rollout, schedule);
    members::connect_and_prepare(&rollout, schedule);
    kubernetes::prepare_cluster(&mut rollout, schedule);

    passwords::change(&rollout, schedule);

    // The data is in place before any installation could start a service on an empty folder.
    restore::replace_data(&mut rollout, schedule);

    // The installations start what the restore has stopped, and the jobs migrate the older data.
    installations::install_nodes_and_run_jobs(&mut rollout, schedule);
    installations::restart_for_new_files(&rollout, schedule);
    removals::uninstall_former_nodes(&mut rollout, schedule);
    mesh::disconnect(input, schedule);
    sites::open(input, &gated_proxies, schedule);
    passwords::retire(input, schedule);

    kubernetes::apply_charts(&rollout, schedule);
    removals::erase_secrets(input, schedule);
    certificates::order(input, schedule);

    rollout.describe(schedule);
}
