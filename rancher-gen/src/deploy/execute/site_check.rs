//! Requests each site through each proxy after the last step. A service can pass its probe while every page fails.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;
use std::time::Duration;

use rancher_topology::topology::NodeId;

use crate::deploy::plan::Schedule;
use crate::deploy::refusal::Refusal;
use crate::deploy::request::Request;
use crate::deploy::step::{Errors, StepContext};
use crate::deploy::visits::{self, Site, SiteStatus};
use crate::remote::protocol::reports::{CheckHealth, HealthReport};
use crate::remote::{locked, on_all};

/// The first request can be slow, and an application can need a moment to connect to its database again.
const RETRY_PAUSES: [Duration; 3] = [Duration::from_secs(1), Duration::from_secs(2), Duration::from_secs(4)];

pub(super) struct SiteCheck<'a> {
    context: &'a StepContext<'a>,
    /// The URLs of the sites that failed before the first step, and whose services do not change.
    broken_before: BTreeSet<String>,
    /// The results of the first attempt, for the nodes that have made it together with their health check.
    first_failures: Mutex<BTreeMap<NodeId, Vec<(Site<'a>, SiteStatus)>>>,
}

impl<'a> SiteCheck<'a> {
    /// Notes the sites for whose failure this run is not to blame. The release of the only site needs no request.
    pub(super) fn before_steps(context: &'a StepContext<'a>, schedule: &Schedule) -> Self {
        // The run that this one continues can have broken any site.
        if context.survey.history.is_unfinished {
            return Self { context, broken_before: BTreeSet::new(), first_failures: Mutex::default() };
        }
        let mut changed = BTreeSet::new();
        for effect in schedule.effects() {
            for change in effect.services() {
                changed.insert(context.topology.service_name_of(effect.node(), &change.name));
            }
        }
        let installed = context.survey.members().filter(|(_, machine)| machine.state.installed);
        let nodes: Vec<NodeId> = installed.map(|(node, _)| node).collect();
        let answers = on_all(&nodes, |node| {
            let mut sites = visits::open_sites_on(context.topology, *node, &context.survey.of(*node).state);
            sites.retain(|site| site.services(context.topology).iter().all(|name| !changed.contains(name)));
            visits::visit(context.nodes, context.host(*node), None, sites).unwrap_or_default()
        });
        let broken = answers.into_iter().flatten().filter(|(_, answer)| answer.problem.is_some());
        Self {
            context,
            broken_before: broken.map(|(_, answer)| answer.url).collect(),
            first_failures: Mutex::default(),
        }
    }

    /// Checks the health of a node, and requests its sites in the same call. `after_steps` judges their answers.
    pub(super) fn visit_after_health(&self, node: NodeId) -> Result<HealthReport, Errors> {
        let host = self.context.host(node);
        let sites = visits::sites_on(self.context.topology, node);
        if sites.is_empty() {
            return self.context.ask(host, &CheckHealth);
        }
        let (report, reply) = self.context.ask_both(host, &CheckHealth, &visits::request(None, &sites))?;
        // A node that is not healthy requests nothing.
        if !reply.site_statuses.is_empty()
            && let Ok(answers) = visits::answers(host, sites, &reply)
        {
            locked(&self.first_failures).insert(node, failures(answers));
        }
        Ok(report)
    }

    pub(super) fn after_steps(&self) -> Result<(), Errors> {
        let nodes: Vec<NodeId> = self.context.survey.members().map(|(node, _)| node).collect();
        let (mut errors, mut services) = (Errors::new(), BTreeSet::new());
        for (site, answer) in on_all(&nodes, |node| self.failures_on(*node)).into_iter().flatten() {
            let text = format!(
                "{}: {} {} through its proxy",
                answer.node,
                answer.url,
                answer.problem.as_deref().unwrap_or_default()
            );
            if self.is_excused(&answer) {
                self.context.progress.note(text);
            } else {
                errors.push(text);
                services.extend(site.services(self.context.topology));
            }
        }
        if errors.is_empty() {
            return Ok(());
        }
        errors.extend(services.iter().map(|service| format!("To see why: rancher-gen logs FILE {service}")));
        errors.push(
            "A server for HTTPS or gRPC needs `protocol`. If this answer is right, add --accept failing-site"
                .to_owned(),
        );
        Err(errors)
    }

    fn failures_on(&self, node: NodeId) -> Vec<(Site<'a>, SiteStatus)> {
        let sites = visits::sites_on(self.context.topology, node);
        let known = locked(&self.first_failures).remove(&node);
        let mut failures = known.map_or_else(|| self.visit(node, sites), Ok).unwrap_or_else(|reason| {
            self.context.progress.note(format!("the sites of a proxy are unchecked: {reason}"));
            Vec::new()
        });
        for pause in RETRY_PAUSES {
            if failures.iter().all(|(_, answer)| self.is_excused(answer)) {
                break;
            }
            std::thread::sleep(pause);
            // Only a better answer ends a failure, and an attempt that cannot run has none.
            if let Ok(remaining) = self.visit(node, failures.iter().map(|(site, _)| site.clone()).collect()) {
                failures = remaining;
            }
        }
        failures
    }

    fn visit(&self, node: NodeId, sites: Vec<Site<'a>>) -> Result<Vec<(Site<'a>, SiteStatus)>, String> {
        visits::visit(self.context.nodes, self.context.host(node), None, sites).map(failures)
    }

    /// A rollback or a restore has no better version to go to. A skipped node can have the only server, or keep a gate closed.
    fn is_excused(&self, answer: &SiteStatus) -> bool {
        let StepContext { request, options, .. } = *self.context;
        !matches!(request, Request::Deploy)
            || !options.skip.is_empty()
            || options.accepts(Refusal::FailingSite)
            || self.broken_before.contains(&answer.url)
    }
}

/// Returns the sites that do not answer as their rules imply.
fn failures(mut answers: Vec<(Site<'_>, SiteStatus)>) -> Vec<(Site<'_>, SiteStatus)> {
    for (site, answer) in &mut answers {
        match (site.refusal(), answer.status) {
            (Some(503), Some(503)) => answer.problem = None,
            (Some(expected), Some(status)) if status != expected => {
                answer.problem = Some(format!("answers {status} in place of {expected}"));
            }
            _ => {}
        }
    }
    answers.retain(|(_, answer)| answer.problem.is_some());
    answers
}
