//! Checks all nodes once more after the last step, because a later step can have broken an earlier one.

use std::collections::BTreeMap;
use std::sync::Mutex;

use rancher_topology::topology::NodeId;

use super::site_check::SiteCheck;
use crate::deploy::plan::Schedule;
use crate::deploy::step::{Errors, StepContext, at_once};
use crate::deploy::survey::risk::down_on;
use crate::remote::locked;
use crate::remote::protocol::kubernetes::{Member, split_cluster};
use crate::remote::protocol::reports::{CheckHealth, Probe};

pub(super) fn run(
    context: &StepContext<'_>,
    schedule: &Schedule,
    sites: Option<&SiteCheck<'_>>,
) -> Result<(), Errors> {
    context.await_quorums(|_| true)?;
    let has_new_rules = schedule.installations().any(|change| change.firewall);
    let nodes: Vec<NodeId> = context.survey.members().map(|(node, _)| node).collect();
    let members = Mutex::new(BTreeMap::new());
    at_once(&nodes, |node| {
        let member = check_health(context, *node, sites)?;
        if has_new_rules {
            probe_connections(context, *node)?;
        }
        locked(&members).insert(*node, member);
        Ok(())
    })?;

    // Servers in different clusters of Kubernetes are each healthy on their own.
    let members = locked(&members);
    match split_cluster(members.iter().map(|(node, member)| (context.host(*node).name.as_str(), member))) {
        Some(problem) => Err(vec![problem]),
        None => Ok(()),
    }
}

fn check_health(
    context: &StepContext<'_>,
    node: NodeId,
    sites: Option<&SiteCheck<'_>>,
) -> Result<Member, Errors> {
    let report = match sites {
        Some(sites) => sites.visit_after_health(node)?,
        None => context.ask(context.host(node), &CheckHealth)?,
    };
    let down = down_on(context.topology, node, Some(&report), true);
    if !down.is_empty() {
        return Err(down.into_iter().map(|down| down.text).collect());
    }
    Ok(report.kubernetes)
}

/// Some members do not listen on all of their ports, so a difference is a note and no failure.
fn probe_connections(context: &StepContext<'_>, node: NodeId) -> Result<(), Errors> {
    let differences = context.ask(context.host(node), &Probe)?.differences;
    if !differences.is_empty() {
        context.progress.note(differences.join("\n"));
    }
    Ok(())
}
