//! The answers of `reach`, `simulate`, `matrix` and `flows` as values. The terminal, JSON and the page print the same ones.
//!
//! This module knows no arguments and does no I/O.

pub(crate) mod command;
pub(crate) mod failure;
pub(crate) mod flows;
pub(crate) mod interruptions;
pub(crate) mod matrix;
pub(crate) mod reach;

use std::sync::OnceLock;

pub(crate) use rancher_topology::change::named::data;
use rancher_topology::failure::Simulation;
use rancher_topology::flow::FlowGraph;
use rancher_topology::lint::Report;
use rancher_topology::policy::SecurityPolicy;
use rancher_topology::reach::Reach;
pub(crate) use rancher_topology::reach::names;
use rancher_topology::{Span, Topology};

use crate::report::place::{Lines, Position};

/// A topology prepared for questions. Each part is computed once, on first use.
pub(crate) struct Analysis<'t> {
    pub topology: &'t Topology,
    pub flows: &'t FlowGraph,
    pub policy: &'t SecurityPolicy,
    text: &'t str,
    lines: OnceLock<Lines<'t>>,
    reach: OnceLock<Reach<'t>>,
    simulation: OnceLock<Simulation<'t>>,
}

impl<'t> Analysis<'t> {
    /// `text` is the topology file.
    pub(crate) fn new(
        topology: &'t Topology,
        flows: &'t FlowGraph,
        policy: &'t SecurityPolicy,
        text: &'t str,
    ) -> Self {
        let (lines, reach, simulation) = Default::default();
        Self { topology, flows, policy, text, lines, reach, simulation }
    }

    /// Returns `None` if the report has no topology.
    pub(crate) fn of(report: &'t Report) -> Option<Self> {
        Some(Self::new(
            report.topology.as_ref()?,
            report.flows.as_ref()?,
            report.policy.as_ref()?,
            &report.text,
        ))
    }

    pub(crate) fn reach(&self) -> &Reach<'t> {
        self.reach.get_or_init(|| Reach::of(self.topology, self.flows, self.policy))
    }

    pub(crate) fn simulation(&self) -> &Simulation<'t> {
        self.simulation.get_or_init(|| Simulation::with_flows(self.topology, self.flows))
    }

    /// Returns the start of a location in the topology file.
    pub(crate) fn position(&self, span: Span) -> Position {
        self.lines.get_or_init(|| Lines::of(self.text)).range(span).0
    }
}

/// A question that cannot be asked, such as one with an unknown name.
#[derive(Debug)]
pub(crate) struct InvalidQuestion {
    pub message: String,
    /// The remedy, followed by any further problems and their remedies.
    pub more: Vec<String>,
}

impl InvalidQuestion {
    pub(crate) fn new(message: impl Into<String>, help: impl Into<String>) -> Self {
        Self { message: message.into(), more: vec![help.into()] }
    }
}
