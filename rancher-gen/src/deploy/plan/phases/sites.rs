//! The phases that close sites before the services change, and open them afterwards.
//!
//! They use gates, which add restrictions to whichever configuration a proxy has. Installing the proxies first or last
//! instead would also change their targets at the wrong time.

use std::sync::atomic::AtomicBool;

use rancher_topology::Topology;
use rancher_topology::rollout::{Gate, GateRule, gates};

use super::removals::former_nodes;
use crate::deploy::plan::analysis::rollout::Rollout;
use crate::deploy::plan::{PlanInput, Schedule};
use crate::deploy::report::Plan;
use crate::deploy::step::Effect;
use crate::deploy::step::gates::{CloseSites, GatedProxy, OpenSites};
use crate::deploy::survey::{Machine, Survey};
use crate::output::haproxy;
use crate::remote::Host;
use crate::remote::protocol::installation::AddGates;

/// A gate, and the version whose proxies need it.
struct NeededGate<'a> {
    running: &'a Topology,
    gate: Gate,
    /// True if it has the restrictions of the new version.
    closes: bool,
}

/// Returns the proxies that get gates.
pub(in crate::deploy::plan) fn close(rollout: &Rollout<'_>, schedule: &mut Schedule) -> Vec<Host> {
    let PlanInput { topology, survey, .. } = rollout.input;
    if !changes_services(rollout) {
        return Vec::new();
    }
    let mut needed = Vec::new();
    for old in &survey.earlier {
        for (running, stricter, closes) in [(old, topology, true), (topology, old, false)] {
            needed.extend(gates(running, stricter).into_iter().map(|gate| NeededGate {
                running,
                gate,
                closes,
            }));
        }
    }

    let mut proxies = Vec::new();
    for machine in survey.members().map(|(_, machine)| machine).chain(former_nodes(survey)) {
        let mut proxy = GatedProxy {
            host: machine.host.clone(),
            request: AddGates { rows: Vec::new() },
            effects: Vec::new(),
        };
        for gate in needed.iter().filter(|gate| gate.is_for(machine)) {
            match haproxy::gates::rows(gate.running, &gate.gate) {
                Ok(rows) => proxy.request.rows.extend(rows),
                Err(error) => schedule.plan.add_unchecked(format!("a site cannot close first: {error}")),
            }
            gate.describe(&mut proxy.effects);
        }
        if !proxy.request.rows.is_empty() {
            proxies.push(proxy);
        }
    }
    warn_of_gaps(survey, &needed, &mut schedule.plan);

    let hosts = proxies.iter().map(|proxy| proxy.host.clone()).collect();
    if !proxies.is_empty() {
        schedule.append(topology, CloseSites { proxies, has_begun: AtomicBool::new(false) });
    }
    hosts
}

/// It also removes the gates that a failed deployment has left.
pub(in crate::deploy::plan) fn open(input: PlanInput<'_>, gated: &[Host], schedule: &mut Schedule) {
    let mut proxies = Vec::new();
    for (_, machine) in input.survey.members() {
        if machine.state.has_gates || gated.contains(&machine.host) {
            proxies.push(machine.host.clone());
        }
    }
    if !proxies.is_empty() {
        schedule.append(input.topology, OpenSites { proxies });
    }
}

/// Names the load balancers that need a gate and cannot get it, and the sites that only a gate closes.
fn warn_of_gaps(survey: &Survey, needed: &[NeededGate<'_>], plan: &mut Plan) {
    for machine in survey.machines.iter().filter(|machine| machine.is_skipped) {
        if needed.iter().any(|gate| gate.closes && gate.is_for(machine)) {
            let name = &machine.host.name;
            plan.add_unchecked(format!(
                "{name} is skipped, so its proxy keeps the old rules, and serves the new version to clients that the new rules refuse. \
                 Keep visitors away from {name} until it is deployed"
            ));
        }
    }
    for NeededGate { running, gate, closes } in needed {
        let balancer = &running[gate.balancer];
        let is_closed =
            |rule: &&GateRule| *closes && rule.closes_former_name && rule.settings.is_in_maintenance;
        if balancer.haproxy.is_some() {
            for rule in gate.rules.iter().filter(is_closed) {
                plan.add_unchecked(format!(
                "{} gets the status 503 until the last step, because its service becomes private under another name",
                rule.site()
            ));
            }
        }
        if balancer.haproxy.is_none() && !closes {
            plan.add_unchecked(format!(
                "terraform apply opens a site of {} before its jobs and new containers. To open it last, do that in a second change",
                balancer.name
            ));
        }
    }
}

/// False if only the proxies reload. Each of them then goes from its old rules to its new ones at once.
fn changes_services(rollout: &Rollout<'_>) -> bool {
    let topology = rollout.input.topology;
    let is_proxy =
        |name: &str| topology.haproxies().any(|(_, proxy)| topology[proxy.services[0]].name.as_str() == name);
    let mut services =
        rollout.order.changes.iter().flat_map(|change| change.services.iter().chain(&change.outdated));
    !rollout.due_jobs.is_empty()
        || services.any(|service| service.effect != Effect::Reload || !is_proxy(&service.name))
}

impl NeededGate<'_> {
    fn is_for(&self, machine: &Machine) -> bool {
        let Some(haproxy) = &self.running[self.gate.balancer].haproxy else { return false };
        haproxy.nodes.iter().any(|node| {
            let address = self.running[*node].machine_address;
            address == machine.host.address || Some(address) == machine.former_address()
        })
    }

    fn describe(&self, effects: &mut Vec<String>) {
        for rule in &self.gate.rules {
            let restrictions = rule.settings.restrictions().join(", ");
            if restrictions.is_empty() {
                continue;
            }
            let site = rule.site();
            let effect = match (self.closes, rule.closes_former_name) {
                (true, true) => format!("closes {site} with the status 503"),
                (true, false) => format!("closes {site}: {restrictions}"),
                (false, true) => format!("keeps the new names among {site} closed"),
                (false, false) => format!("keeps {site} {restrictions}"),
            };
            if !effects.contains(&effect) {
                effects.push(effect);
            }
        }
    }
}
