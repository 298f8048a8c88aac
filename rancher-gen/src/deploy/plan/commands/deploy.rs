//! `deploy`: brings a version to the nodes, one after another.

use crate::deploy::plan::analysis::rollout::Rollout;
use crate::deploy::plan::analysis::unprotected_data;
use crate::deploy::plan::phases::{
    certificates, firewalls, images, installations, kubernetes, logins, members, mesh, passwords, removals,
    sites,
};
use crate::deploy::plan::{PlanInput, Schedule};

pub(in crate::deploy::plan) fn plan(input: PlanInput<'_>, schedule: &mut Schedule) {
    let rollout = Rollout::analyse(input, schedule);
    // These follow from the file alone, so the first attempt names them beside any other obstacle.
    schedule.plan.obstacles.extend(unprotected_data::obstacles(input));
    let Some(mut rollout) = rollout else { return };

    // All nodes get their images before any service stops, so that a missing image costs no downtime.
    images::list_builds(&rollout, schedule);
    images::ship(&rollout, schedule);
    images::pull(&rollout, schedule);

    // A failure of a later step must not leave the passwords on. No firewall has changed yet, so a login that fails has one cause.
    logins::restrict(input, schedule);

    // A request that the new version refuses must reach no job and no new container.
    let gated_proxies = sites::close(&rollout, schedule);

    // Old and new containers run side by side from here on, and each needs its own connections.
    firewalls::open(&rollout, schedule);

    // The firewalls allow the tunnel now, and no service or job of a new node has started.
    members::connect_and_prepare(&rollout, schedule);

    // A snapshot has to precede an upgrade, and an empty machine cannot join while Kubernetes knows its predecessor.
    kubernetes::prepare_cluster(&mut rollout, schedule);

    // The first new container or job already logs in with the new values.
    passwords::change(&rollout, schedule);

    // A job runs after its servers are installed, and before the services that wait for it.
    installations::install_nodes_and_run_jobs(&mut rollout, schedule);

    // New configuration files can name new members, so their readers restart only when all of these run.
    installations::restart_for_new_files(&rollout, schedule);

    // A former node serves until its successors do.
    removals::uninstall_former_nodes(&mut rollout, schedule);
    mesh::disconnect(input, schedule);

    // No old container is left that a new visitor could meet.
    sites::open(input, &gated_proxies, schedule);

    // Each node has the new password by now.
    passwords::retire(input, schedule);

    // Rancher needs the whole cluster, and the authority needs the proxies.
    kubernetes::apply_charts(&rollout, schedule);
    removals::erase_secrets(input, schedule);
    certificates::order(input, schedule);

    rollout.describe(schedule);
}
