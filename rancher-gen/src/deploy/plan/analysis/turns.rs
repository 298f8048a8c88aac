//! The order and the dangers of a reboot or a restart, in which one node stops services after another.

use std::collections::BTreeMap;

use rancher_topology::failure::Thing;
use rancher_topology::rollout::Reason;
use rancher_topology::topology::{NodeId, ServiceKind};

use super::order::{self, Order};
use super::{availability, promises};
use crate::deploy::plan::{PlanInput, Schedule};
use crate::deploy::refusal::{Consent, IN_SPITE_OF_THIS, Obstacle, Refusal};
use crate::deploy::report::Plan;
use crate::deploy::step::{Change, ServiceChange};
use crate::deploy::survey::risk::{Down, at_risk, refusal};
use crate::deploy::survey::{Machine, unfinished};

pub(in crate::deploy::plan) struct Turns<'a> {
    input: PlanInput<'a>,
    order: Order,
    /// The services that are down on nodes without a turn. The order of a deployment counts on the repair of every node.
    staying_down: Vec<Down>,
}

impl<'a> Turns<'a> {
    pub(in crate::deploy::plan) fn order(
        input: PlanInput<'a>,
        changes: BTreeMap<NodeId, Change>,
        plan: &mut Plan,
    ) -> Self {
        let mut staying_down = input.survey.down.clone();
        staying_down
            .retain(|down| !changes.contains_key(&down.node) && !input.survey.of(down.node).is_skipped);
        Self { input, order: order::order(input, changes, plan), staying_down }
    }

    pub(in crate::deploy::plan) fn changes(&self) -> &[Change] {
        &self.order.changes
    }

    /// Adds the dangers of stopping some services of a node.
    pub(in crate::deploy::plan) fn check(&self, node: NodeId, services: &[ServiceChange], plan: &mut Plan) {
        let PlanInput { topology, survey, options, .. } = self.input;
        let machine = survey.of(node);
        let names: Vec<&str> = services.iter().map(|service| service.name.as_str()).collect();
        let risks = at_risk(
            topology,
            Some(node),
            &machine.state.health,
            &names,
            &self.staying_down,
            &options.interrupt,
        );
        if !risks.is_empty() {
            plan.obstacles.push(refusal(&[&machine.host.name], &risks, options));
        }
        promises::check_unsaved_data(self.input, node, services, plan);
        if !options.accepts(Refusal::OtherBuild) {
            plan.obstacles.extend(names.iter().find_map(|name| moved_tag(self.input, machine, name)));
        }
        let mut balancers = topology.services.iter().filter(|service| service.kind == ServiceKind::Balancer);
        if balancers.any(|service| names.contains(&service.name.as_str())) {
            plan.add_unchecked(
                "the clients of a load balancer's node lose their connections when it stops".to_owned(),
            );
        }
    }

    /// Adds the interruptions of the final steps, and refuses the loss of a quorum.
    pub(in crate::deploy::plan) fn describe(self, schedule: &mut Schedule) {
        let PlanInput { topology, options, .. } = self.input;
        availability::check(self.input, schedule);
        self.order.describe(schedule);

        let Some(outline) = schedule.plan.outline.clone() else { return };
        for interruption in outline.interruptions {
            if let Thing::Service(id) = interruption.thing
                && let Reason::TooFew { of, needed: needed @ 2.., .. } = interruption.reason
                && !options.interrupt.contains(&topology[id].name.to_string())
            {
                let name = topology[id].name.to_string();
                let reason = format!("{name} would lose its quorum: it needs {needed} of its {of} members.");
                let obstacle = Obstacle::new(Refusal::Quorum, reason);
                schedule.plan.refuse(obstacle.unless(IN_SPITE_OF_THIS, Consent::Interrupt(vec![name])));
            }
        }
    }
}

/// Outside a deployment, Compose starts the build that a tag names.
fn moved_tag(
    PlanInput { topology, survey, .. }: PlanInput<'_>,
    Machine { host, node, state, .. }: &Machine,
    container: &str,
) -> Option<Obstacle> {
    let image = topology[topology.service_of_container(*node, container)?].image()?;
    if state.tagged(image)? == state.build_of(container)? {
        return None;
    }
    let reason = format!(
        "The tag {image} has moved on {}, so {container} can start with another build, and without its jobs.",
        host.name
    );
    let installation = unfinished::installation(&survey.history);
    Some(Obstacle::new(Refusal::OtherBuild, reason).advising(installation).unless_accepted(IN_SPITE_OF_THIS))
}
