//! The one planner. `deploy` gives it the reports of the nodes, and `plan` those that a healthy cluster would give.

mod availability;
mod change;
mod data;
pub(super) mod jobs;
mod kubernetes;
mod maintenance;
mod notes;
mod order;
mod problems;
mod restore;
mod sequence;
mod sites;

use rancher_topology::Topology;

use super::builds::Builds;
use super::identity;
use super::options::Options;
use super::plan::Plan;
use super::survey::Survey;
use super::tasks::tasks;
use super::version::Version;
use data::Data;
use kubernetes::Cluster;
use restore::Restore;

/// The input of the phases.
#[derive(Clone, Copy)]
struct Context<'a> {
    topology: &'a Topology,
    survey: &'a Survey,
    options: &'a Options,
}

/// Turns the state of a cluster and a version into steps. It contacts no node.
pub(super) fn plan(version: &Version, survey: &Survey, options: &Options) -> Plan {
    let topology = &version.topology;
    let context = Context { topology, survey, options };
    let cluster = Cluster::of(topology, survey, options);
    let mut plan = Plan { last_deployment: survey.history.deployments.first().cloned(), ..Plan::default() };
    if let Some(work) = &options.maintenance {
        return maintenance::plan(context, &version.record, work, plan);
    }

    // 1. The right machines have answered. Other findings would only follow from these.
    plan.obstacles = identity::obstacles(&survey.machines, options);
    if plan.obstacles.is_empty() {
        plan.obstacles = problems::problems(topology, survey, options);
    }
    if plan.obstacles.is_empty() {
        plan.obstacles.extend(cluster.iter().flat_map(Cluster::obstacles));
    }
    if !plan.obstacles.is_empty() && !survey.is_assumed {
        return plan;
    }

    // 2. The builds, the data, and the jobs that they need.
    let (builds, obstacles) = Builds::choose(version, survey, options);
    let data = Data::of(context);
    plan.obstacles.extend(obstacles.into_iter().chain(data.obstacles.iter().cloned()));
    plan.reruns = jobs::reruns(context, &builds.changed, &data.emptied);
    plan.builds = builds;
    plan.obstacles.extend(restore::unfinished(context));
    let restore = Restore::of(context, &mut plan);

    // 3. The changes on each node.
    let mut changes = change::all(version, survey, &plan.builds);
    if let Some(cluster) = &cluster {
        cluster.complete(&mut changes);
    }
    restore.complete(&mut changes);

    // 4. The order of the nodes.
    let order = order::order(context, changes, &mut plan);
    let mut installed: Vec<_> = order.changes.iter().filter(|one| one.installs).cloned().collect();
    if let Some(cluster) = &cluster {
        cluster.order(&mut installed);
    }
    plan.obstacles.extend(jobs::obstacles(context, &installed));

    // 5. The steps.
    let due = jobs::due(topology, survey, &plan.reruns);
    plan.steps.extend(sequence::pulls(context, &installed, &plan.builds));
    plan.steps.extend(sequence::open_firewalls(&installed));
    plan.steps.extend(restore.steps(&mut installed));
    plan.steps.extend(sequence::installations_and_jobs(
        context,
        cluster.as_ref(),
        installed,
        due,
        data.moves.clone(),
    ));
    plan.steps.extend(sequence::restarts(topology, &order.changes));
    plan.steps.extend(sequence::removals(survey));
    if let Some(cluster) = &cluster {
        cluster.add_steps(&mut plan);
    }

    // 6. The effects of the final steps.
    availability::check(context, &mut plan);
    restore.describe(&mut plan);
    order.describe(&mut plan);
    data.describe(context, &mut plan);
    if let Some(cluster) = &cluster {
        cluster.add_warnings(&mut plan);
    }
    notes::add(context, &version.record, &mut plan);
    plan.tasks = tasks(topology, &plan.steps, &plan.builds);
    plan
}
