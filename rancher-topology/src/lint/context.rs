//! The input of a lint, and the collector for its findings.

use serde::Serialize;

use crate::diagnostic::{Diagnostic, Span};
use crate::document::{Allowance, Document};
use crate::flow::FlowGraph;
use crate::policy::{Admission, SecurityPolicy};
use crate::topology::Topology;

use super::Lint;
use super::implied::{Mention, read_mentions};

/// The input of a lint: a fully resolved topology and the analyses derived from it.
///
/// Items have the same index in the document and in the topology. `document.services[id.position()]` is the declaration
/// of `topology[id]`, with the span of every value. Tunnel services come after the declared ones.
///
/// [`Lint`] has an example. For "can A connect to B?", pass the fields to [`Reach::of`](crate::reach::Reach::of).
#[derive(Debug)]
#[non_exhaustive]
pub struct Context<'a> {
    /// The topology file, with the entries that follow from short forms such as `domain`.
    pub document: &'a Document,
    /// The resolved topology.
    pub topology: &'a Topology,
    /// The flows between endpoints.
    pub flows: FlowGraph,
    /// The traffic that the security groups allow.
    pub policy: SecurityPolicy,
    /// The comparison of the flows with the declared security group rules.
    pub admission: Admission,
    allowances: Vec<Allowance>,
    /// The addresses in the settings of each service.
    pub(super) mentions: Vec<Vec<Mention<'a>>>,
}

impl<'a> Context<'a> {
    pub(crate) fn new(document: &'a Document, topology: &'a Topology) -> Self {
        let flows = FlowGraph::of(topology);
        let policy = SecurityPolicy::of(topology, &flows);
        let admission = Admission::of(topology, &flows, &policy);
        let mentions = topology.service_ids().map(|id| read_mentions(document, topology, id)).collect();
        Self { document, topology, flows, policy, admission, allowances: document.allowances(), mentions }
    }

    /// Returns whether a service is on a pool with `takes-over`, and so has probably run before.
    pub(crate) fn is_taken_over(&self, id: crate::topology::ServiceId) -> bool {
        self.topology[id].placement.iter().any(|node| !self.topology.pool_of(*node).takes_over.is_empty())
    }

    /// Returns the index of the `allow` entry that covers `place` for `lint`, if there is one.
    ///
    /// A lint may only merge locations with the same result into one finding. Otherwise an `allow` at one location
    /// would silence the others too.
    pub(crate) fn allowed(&self, lint: &Lint, place: Span) -> Option<usize> {
        self.allowances.iter().position(|allow| allow.id.as_str() == lint.id && allow.holds_at(place))
    }

    /// Returns all `allow` entries.
    pub(crate) fn allowances(&self) -> &[Allowance] {
        &self.allowances
    }

    /// Returns true if any `allow` entry names `lint`.
    pub(crate) fn allows(&self, lint: &Lint) -> bool {
        self.allowances.iter().any(|allow| allow.id.as_str() == lint.id)
    }
}

/// The findings collected so far.
#[derive(Debug, Default)]
pub struct Findings {
    pub(crate) found: Vec<Diagnostic>,
    pub(crate) unchecked: Vec<Unchecked>,
}

impl Findings {
    /// Adds a finding.
    pub fn push(&mut self, finding: Diagnostic) {
        self.found.push(finding);
    }

    /// Records that `lint` could not check something, so that the run does not count as complete.
    pub fn unchecked(&mut self, lint: &Lint, because: impl Into<String>) {
        self.unchecked.push(Unchecked { id: lint.id, because: because.into() });
    }
}

/// A check that could not be done.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[non_exhaustive]
pub struct Unchecked {
    /// The id of the lint.
    pub id: &'static str,
    /// The reason why the check could not be done.
    pub because: String,
}
