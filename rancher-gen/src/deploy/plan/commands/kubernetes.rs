//! `kubernetes restore`, `rotate-certificates` and `remove`: a deployment with further work on the cluster.
//!
//! The phases that it shares with `deploy` have their order for the reasons that `deploy.rs` gives.
//! For `remove`, the survey counts the node as a former one.

use crate::deploy::plan::analysis::rollout::Rollout;
use crate::deploy::plan::phases::{
    certificates, firewalls, images, installations, kubernetes, mesh, removals, restore,
};
use crate::deploy::plan::{PlanInput, Schedule};

pub(in crate::deploy::plan) fn plan(input: PlanInput<'_>, schedule: &mut Schedule) {
    let Some(mut rollout) = Rollout::analyse(input, schedule) else { return };

    images::list_builds(&rollout, schedule);
    images::ship(&rollout, schedule);
    images::pull(&rollout, schedule);
    firewalls::open(&rollout, schedule);
    mesh::connect(input, schedule);

    // A server that ran on would keep the newer state, and form a second cluster with it.
    kubernetes::stop_servers_for_restore(&rollout, schedule);
    kubernetes::prepare_cluster(&mut rollout, schedule);
    restore::replace_data(&mut rollout, schedule);

    // The installation of the first server restores the snapshot, and the other servers join it.
    installations::install_nodes_and_run_jobs(&mut rollout, schedule);
    installations::restart_for_new_files(&rollout, schedule);
    removals::uninstall_former_nodes(&mut rollout, schedule);
    mesh::disconnect(input, schedule);

    // These restarts need all servers.
    kubernetes::restart_agents_after_restore(&rollout, schedule);
    kubernetes::rotate_certificates(&rollout, schedule);

    kubernetes::apply_charts(&rollout, schedule);
    removals::erase_secrets(input, schedule);
    certificates::order(input, schedule);

    rollout.describe(schedule);
}
