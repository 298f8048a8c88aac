//! Installs the new version on some nodes at the same time.
//!
//! A node's stand-in, drain and data move are tasks inside this step, so that one step number covers the node's whole turn.
//! Only stand-ins that start on several nodes together have a separate step. A batch shares its requests to peers and proxies.

use std::sync::Mutex;

use rancher_topology::Topology;
use rancher_topology::topology::NodeId;

use super::drain::{Drain, Readiness};
use super::move_data::{DataMove, MoveData};
use super::service_text::{self, VersionsOnNode};
use super::stand_in::{EarlyStarts, StandIns};
use super::{Change, Errors, Step, StepContext, StepEffect, at_once, peers};
use crate::deploy::builds::Builds;
use crate::deploy::report::Task;
use crate::deploy::survey::Survey;
use crate::remote::protocol::failure::Problem;
use crate::remote::protocol::installation::{ConfirmFirewall, Install, Installed, Next, RevertFirewall};
use crate::remote::protocol::kubernetes::ServerStart;
use crate::remote::{Host, locked, on_all};

const ACTION: &str = "install";

pub(in crate::deploy) struct InstallNodes {
    move_data: MoveData,
    turns: Vec<NodeTurn>,
    /// The services that wait for another job stay as they are. `None` if no service has to wait.
    succeeded_jobs: Option<Vec<String>>,
}

/// The parts of the step on one node, in their order.
struct NodeTurn {
    stand_ins: StandIns,
    drain: Drain,
    change: Change,
}

impl InstallNodes {
    pub(in crate::deploy) fn new(
        topology: &Topology,
        survey: &Survey,
        changes: Vec<Change>,
        moves: Vec<DataMove>,
        succeeded_jobs: Option<Vec<String>>,
        early_starts: &EarlyStarts,
        switched_node: Option<NodeId>,
    ) -> Self {
        let hosts: Vec<&Host> = changes.iter().map(|change| &survey.of(change.node).host).collect();
        let move_data = MoveData::new(topology, moves, &hosts);
        let mut turns = Vec::new();
        for change in changes {
            let mut stand_ins = StandIns::for_installation(topology, &change, early_starts);
            if switched_node == Some(change.node) {
                stand_ins = stand_ins.after_switch();
            }
            let drain = Drain::for_changes(topology, survey, change.node, &change.services);
            turns.push(NodeTurn {
                stand_ins,
                drain: drain.with_server(change.kubernetes.drained_by),
                change,
            });
        }
        Self { move_data, turns, succeeded_jobs }
    }
}

impl Step for InstallNodes {
    fn tasks(&self, topology: &Topology, builds: &Builds) -> Vec<Task> {
        let mut tasks = Vec::new();
        for NodeTurn { stand_ins, drain, change } in &self.turns {
            let node = &topology[change.node].name;
            tasks.extend(self.move_data.task_of(node));
            tasks.extend(stand_ins.task(topology));
            tasks.extend(drain.task());
            let text = describe(change, &VersionsOnNode { topology, builds, node: change.node });
            tasks.push(Task::new(node, ACTION, text).with_services(&change.services));
        }
        tasks
    }

    fn effects(&self) -> Vec<StepEffect<'_>> {
        let mut effects = self.move_data.effects();
        for turn in &self.turns {
            effects.extend(turn.drain.effect());
            effects.push(StepEffect::Installs(&turn.change));
        }
        effects
    }

    fn run(&self, context: &StepContext<'_>, number: usize) -> Result<(), Errors> {
        // No node starts before all have passed the check, because each one is a peer of the others.
        let changes: Vec<_> =
            self.turns.iter().map(|turn| (turn.change.node, &turn.change.services[..])).collect();
        peers::check_batch(context, &changes)?;
        // Both nodes of a move can be in this step, so all of them wait for the copies.
        self.move_data.run(context, number)?;
        let result =
            self.lead_clients_away(context, number).and_then(|()| self.install_and_rejoin(context, number));
        if result.is_err() {
            on_all(&self.turns, |turn| turn.stand_ins.withdraw(context));
        }
        result
    }
}

impl InstallNodes {
    fn lead_clients_away(&self, context: &StepContext<'_>, number: usize) -> Result<(), Errors> {
        let stand_ins: Vec<&StandIns> = self.turns.iter().map(|turn| &turn.stand_ins).collect();
        let drains: Vec<&Drain> = self.turns.iter().map(|turn| &turn.drain).collect();
        at_once(&stand_ins, |stand_ins| stand_ins.run(context, number))?;
        Drain::run_all(&drains, context, number)?;
        // This comes last, because a health check brings an old port back until the installation has closed it.
        StandIns::tell_proxies(&stand_ins, context)
    }

    /// The nodes of a batch return to their load balancers together, also if another one has failed.
    fn install_and_rejoin(&self, context: &StepContext<'_>, number: usize) -> Result<(), Errors> {
        let returning = Mutex::new(Vec::new());
        let installed = at_once(&self.turns, |turn| {
            let host = context.host(turn.change.node);
            context.task(number, ACTION, &host.name, || {
                match self.install(context, turn)? {
                    Some(Readiness::Complete) if self.turns.len() > 1 => locked(&returning).push(host),
                    Some(readiness) => turn.drain.rejoin(context, readiness)?,
                    None => {}
                }
                Ok(())
            })
        });
        let mut hosts = locked(&returning).clone();
        if hosts.is_empty() {
            return installed;
        }
        hosts.sort_by_key(|host| host.address);
        installed.and(context.each_balancer(|balancer| balancer.enter(&hosts)))
    }

    /// Returns `None` if the node does not return to its load balancers now.
    fn install(
        &self,
        context: &StepContext<'_>,
        NodeTurn { drain, change, .. }: &NodeTurn,
    ) -> Result<Option<Readiness>, Errors> {
        let host = context.host(change.node);
        let request = Install {
            succeeded_jobs: self.succeeded_jobs.clone(),
            held: change.held.clone(),
            server_start: change.kubernetes.start.clone(),
        };
        let mut installed = context.ask(host, &request)?;
        locked(&context.results).switches.remove(&change.node);
        if installed.next == Some(Next::Confirm) {
            installed = confirm_firewall(context, host)?;
        }
        drain.uncordon(context)?;
        for text in &installed.to_do {
            context.progress.note(format!("{}: still to do: {text}", host.name));
        }

        // Until a node has all that it waits for, it can fail the health checks. The end of the run returns it then.
        if installed.next == Some(Next::Quorum) {
            locked(&context.results).awaiting_quorum.insert(change.node);
            return Ok(None);
        }
        if context.survey.is_new() {
            return Ok(None);
        }
        if installed.next != Some(Next::Restart) && change.held.is_empty() {
            return Ok(Some(Readiness::Complete));
        }
        if drain.stops_serving {
            return Ok(Some(Readiness::Partial));
        }
        Ok(None)
    }
}

/// Proves that the new firewall allows a new connection. The node then installs the rest.
fn confirm_firewall(context: &StepContext<'_>, host: &Host) -> Result<Installed, Errors> {
    let name = &host.name;
    context.progress.detail(name, "confirming its firewall through a new connection");
    let reason = match context.progress.ask(context.nodes, host, &ConfirmFirewall, name) {
        Ok(installed) => return Ok(installed),
        Err(Problem::Unreachable(reason)) => reason,
        Err(problem) => return Err(vec![problem.of(name)]),
    };
    // The first connection is still open.
    if context.nodes.ask(host, &RevertFirewall).is_ok_and(|firewall| firewall.is_reverted) {
        return Err(vec![format!(
            "{name} does not answer with its new firewall, so the earlier rules are back: {reason}\n\
             Check that the topology allows ssh from this machine"
        )]);
    }
    Err(vec![format!(
        "{name} does not answer: {reason}\n\
         If its new firewall is the cause, the earlier rules return within two minutes"
    )])
}

fn describe(change: &Change, versions: &VersionsOnNode<'_>) -> String {
    let mut sentences = Vec::new();
    match &change.kubernetes.start {
        Some(ServerStart::Found) => sentences.push("founds a new cluster".to_owned()),
        Some(ServerStart::Restore { snapshot }) => sentences.push(format!("restores {snapshot}")),
        Some(ServerStart::Rejoin) => {
            sentences.push("sets its data aside, and joins the restored cluster".to_owned());
        }
        None => {}
    }
    if change.firewall && !change.is_new {
        sentences.push("changes the firewall".to_owned());
    }
    if !change.services.is_empty() {
        sentences.push(service_text::describe(&change.services, "", &|service| versions.of_change(service)));
    }
    if !change.held.is_empty() {
        sentences.push(format!("holds back {}", change.held.join(", ")));
    }
    match (change.is_new, sentences.is_empty()) {
        (true, true) => "new node: installs its files".to_owned(),
        (true, false) => format!("new node: {}", sentences.join("; ")),
        (false, true) => "changes files; no service stops".to_owned(),
        (false, false) => sentences.join("; "),
    }
}
