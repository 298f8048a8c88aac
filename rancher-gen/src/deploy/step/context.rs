//! The things that every step can use while it runs, and the results that steps leave for later ones.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::sync::Mutex;

use rancher_topology::Topology;
use rancher_topology::topology::NodeId;

use super::Errors;
use crate::deploy::balancers::Balancer;
use crate::deploy::progress::Progress;
use crate::deploy::report::Certificate;
use crate::deploy::request::{Options, Request};
use crate::deploy::source::Image;
use crate::deploy::survey::Survey;
use crate::remote::protocol::failure::Problem;
use crate::remote::protocol::images::PulledImages;
use crate::remote::protocol::installation::RestartOutdated;
use crate::remote::protocol::records::WriteRecords;
use crate::remote::protocol::reports::{CheckHealth, HealthReport, Status};
use crate::remote::protocol::{NodeRequest, decode};
use crate::remote::{Bundle, Host, Nodes, locked, on_all};

pub(in crate::deploy) struct StepContext<'a> {
    pub(in crate::deploy) nodes: &'a dyn Nodes,
    pub(in crate::deploy) balancers: &'a [&'a dyn Balancer],
    pub(in crate::deploy) topology: &'a Topology,
    /// For each node, the other nodes that run one of its services.
    pub(in crate::deploy) peers: BTreeMap<NodeId, BTreeSet<NodeId>>,
    pub(in crate::deploy) survey: &'a Survey,
    pub(in crate::deploy) request: &'a Request,
    pub(in crate::deploy) options: &'a Options,
    /// The images that this run has built.
    pub(in crate::deploy) images: &'a [Image],
    pub(in crate::deploy) progress: &'a Progress,
    pub(in crate::deploy) results: Mutex<StepResults>,
}

#[derive(Default)]
pub(in crate::deploy) struct StepResults {
    /// The answers of the nodes that have fetched images.
    pub(in crate::deploy) pulled: BTreeMap<NodeId, PulledImages>,
    /// The nodes where members of a new quorum wait for the others.
    pub(super) awaiting_quorum: BTreeSet<NodeId>,
    /// For the name of a node, the services whose data has left it.
    pub(super) moved_away: BTreeMap<String, BTreeSet<String>>,
    /// The ports that each node has opened for stand-ins, until its installation has closed the old ones.
    pub(super) switches: BTreeMap<NodeId, Vec<String>>,
    /// The records of the start that wait for the first request to their machine.
    pub(in crate::deploy) unsent_records: BTreeMap<Ipv4Addr, WriteRecords>,
    pub(in crate::deploy) certificates: Vec<Certificate>,
    /// The machines that have released their locks with the last record.
    pub(in crate::deploy) unlocked: BTreeSet<Ipv4Addr>,
}

impl StepContext<'_> {
    pub(in crate::deploy) fn host(&self, node: NodeId) -> &Host {
        &self.survey.of(node).host
    }

    pub(in crate::deploy) fn ask<R: NodeRequest>(
        &self,
        host: &Host,
        request: &R,
    ) -> Result<R::Reply, Errors> {
        self.ask_for(&host.name, host, request)
    }

    /// Like `ask`, and the same call first stores the node's `unsent_records`.
    pub(super) fn ask_after_records<R: NodeRequest>(
        &self,
        node: NodeId,
        request: &R,
    ) -> Result<R::Reply, Errors> {
        let host = self.host(node);
        let Some(records) = locked(&self.results).unsent_records.remove(&host.address) else {
            return self.ask(host, request);
        };
        Ok(self.ask_both(host, &records, request)?.1)
    }

    /// Runs two requests in one call. The second one runs only if the first one succeeds.
    pub(in crate::deploy) fn ask_both<A: NodeRequest, B: NodeRequest>(
        &self,
        host: &Host,
        first: &A,
        second: &B,
    ) -> Result<(A::Reply, B::Reply), Errors> {
        let result = self
            .progress
            .follow(host, &host.name, |on_line| self.nodes.send_both(host, first, second, on_line));
        let replies = result.and_then(|reply| Ok((decode(reply.clone())?, decode(reply)?)));
        replies.map_err(|problem| vec![problem.of(&host.name)])
    }

    /// Like `ask`, for a request that `host` runs on behalf of the node `owner`.
    pub(super) fn ask_for<R: NodeRequest>(
        &self,
        owner: &str,
        host: &Host,
        request: &R,
    ) -> Result<R::Reply, Errors> {
        self.progress.ask(self.nodes, host, request, owner).map_err(|problem| vec![problem.of(&host.name)])
    }

    /// Runs some work as a task of a node, in the step with this number.
    pub(super) fn task<T>(
        &self,
        number: usize,
        action: &str,
        node: &str,
        work: impl FnOnce() -> Result<T, Errors>,
    ) -> Result<T, Errors> {
        self.progress.task(number, action, &[node], work)
    }

    /// Shows a task as failed, because the work before it has failed.
    pub(super) fn fail_task(
        &self,
        number: usize,
        action: &str,
        node: &str,
        errors: Errors,
    ) -> Result<(), Errors> {
        self.task(number, action, node, || Err(errors))
    }

    pub(super) fn health(&self, node: NodeId) -> Result<HealthReport, Problem> {
        let host = self.host(node);
        // A skipped node does not have the files of this run.
        if self.survey.of(node).is_skipped {
            let status = Status { bundle: Bundle::bare(host) };
            return self.progress.ask(self.nodes, host, &status, &host.name).map(HealthReport::from);
        }
        self.progress.ask(self.nodes, host, &CheckHealth, &host.name)
    }

    pub(in crate::deploy) fn each_balancer(
        &self,
        work: impl Fn(&dyn Balancer) -> Result<(), String>,
    ) -> Result<(), Errors> {
        for balancer in self.balancers {
            work(*balancer).map_err(|reason| vec![reason])?;
        }
        Ok(())
    }

    /// Waits until the members of new quorums are healthy. With all members installed, this restarts nothing.
    pub(in crate::deploy) fn await_quorums(&self, is_chosen: impl Fn(NodeId) -> bool) -> Result<(), Errors> {
        let mut nodes = Vec::from_iter(locked(&self.results).awaiting_quorum.clone());
        nodes.retain(|node| is_chosen(*node));
        at_once(&nodes, |node| self.ask(self.host(*node), &RestartOutdated).map(drop))
    }

    /// True if the data of a service has a new owner, because this run has moved it away from a machine.
    pub(in crate::deploy) fn has_moved_away(&self, host: &Host, service: &str) -> bool {
        locked(&self.results).moved_away.get(&host.name).is_some_and(|services| services.contains(service))
    }
}

/// Works on all items at the same time, and collects every failure.
pub(in crate::deploy) fn at_once<T: Sync>(
    items: &[T],
    work: impl Fn(&T) -> Result<(), Errors> + Sync,
) -> Result<(), Errors> {
    let mut errors: Errors = on_all(items, work).into_iter().filter_map(Result::err).flatten().collect();
    errors.dedup();
    if errors.is_empty() { Ok(()) } else { Err(errors) }
}
