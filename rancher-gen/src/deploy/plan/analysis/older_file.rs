//! The signs that a deployment would undo a newer one.

use rancher_topology::Topology;

use crate::deploy::history::{Deployment, History, Record, split_image};
use crate::deploy::plan::PlanInput;
use crate::deploy::refusal::{Obstacle, Refusal};
use crate::deploy::report::Plan;

/// Refuses a stale checkout. An earlier image or file alone is a warning, because that is also how a revert looks.
pub(super) fn check(input: PlanInput<'_>, plan: &mut Plan) {
    let Some(problem) = describe(input) else { return };
    if input.survey.is_behind && !input.options.accepts(Refusal::StaleCheckout) {
        let reason = format!("{problem}.");
        plan.refuse(Obstacle::new(Refusal::StaleCheckout, reason).unless_accepted("To undo that deployment"));
    } else {
        plan.warnings.push(problem);
    }
}

/// Describes the sign that the file is older than the last deployment.
fn describe(input: PlanInput<'_>) -> Option<String> {
    let history = &input.survey.history;
    let newest = history.deployments.first()?;
    // After a rollback, the deployment of its version counts.
    let number = if newest.is_rollback { history.versions.first()?.number } else { newest.number };
    let position = history.deployments.iter().position(|deployment| deployment.number == number)?;
    let (last, earlier) = history.deployments[position..].split_first()?;
    let sign = if input.survey.is_behind {
        "your checkout lacks the last deployed commit".to_owned()
    } else {
        earlier_image(input.topology, last, earlier).or_else(|| earlier_file(history, input.record))?
    };
    let who = last.who.as_ref().map_or_default(|who| format!(" by {who}"));
    Some(format!(
        "{sign}, so this can undo deployment {}{who}. Check that your checkout is up to date",
        last.number
    ))
}

/// Names a service that goes back to the image of an earlier deployment.
fn earlier_image(topology: &Topology, last: &Deployment, earlier: &[Deployment]) -> Option<String> {
    // The name of a built image says nothing about its version.
    for service in topology.services.iter().filter(|service| service.build().is_none()) {
        let name = service.name.as_str();
        let Some(image) = service.image() else { continue };
        if last.images.get(name).is_none_or(|last_image| last_image == image) {
            continue;
        }
        if let Some(deployment) = earlier.iter().find(|deployment| {
            deployment.images.get(name).is_some_and(|earlier_image| earlier_image == image)
        }) {
            let (_, tag) = split_image(image);
            return Some(format!("{name} goes back to {tag}, which deployment {} had", deployment.number));
        }
    }
    None
}

/// Names the earlier deployment that had the same file.
fn earlier_file(history: &History, record: &Record) -> Option<String> {
    let known = history.healthy().find(|version| version.is_same(record))?;
    if known.number >= history.versions.first()?.number {
        return None;
    }
    Some(format!("this is the file of deployment {}", known.number))
}
