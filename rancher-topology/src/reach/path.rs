//! Builds a path hop by hop.

use super::answer::{Cause, Change, Hop, HopKind, ReachEndpoint, Refusal, Via, Way};
use crate::policy::Endpoints;
use crate::scalar::{PortNumber, PortRange, Ports};
use crate::topology::{DomainRoute, Listener, TargetGroup};

/// A [`Way`] under construction.
pub(super) struct Path<'q> {
    pub(super) question: &'q Question<'q>,
    pub(super) hops: Vec<Hop>,
    pub(super) cuts: Vec<Endpoints>,
}

/// The original query, as it would be declared in the topology file.
pub(super) struct Question<'q> {
    pub(super) client: &'q ReachEndpoint,
    pub(super) server: &'q ReachEndpoint,
    pub(super) ports: Ports,
    /// The route of the requests, if the query is about a domain.
    pub(super) route: Option<&'q DomainRoute>,
}

/// The traffic that a query is about.
#[derive(Clone, Copy)]
pub(super) struct Asked<'q> {
    /// `None` for every port that the server listens on.
    pub(super) ports: Option<Ports>,
    pub(super) route: Option<&'q DomainRoute>,
}

impl Question<'_> {
    /// Returns the target groups that can get the traffic. The requests for a domain go to one group at most.
    pub(super) fn usable_groups<'l>(&self, listener: &'l Listener) -> &'l [TargetGroup] {
        let Some(route) = self.route else { return &listener.target_groups };
        let Some(position) = route.group else { return &[] };
        listener.target_groups.get(position..=position).unwrap_or_default()
    }
}

impl<'q> Path<'q> {
    pub(super) const fn new(question: &'q Question<'q>) -> Self {
        Self { question, hops: Vec::new(), cuts: Vec::new() }
    }

    pub(super) fn done(self, via: Via) -> Way {
        Way::of(via, self.hops, self.cuts)
    }

    pub(super) fn last(&mut self) -> Option<&mut Hop> {
        self.hops.last_mut()
    }

    pub(super) fn taken_by(mut self, listener: String) -> Self {
        if let Some(last) = self.last() {
            last.taken_by = Some(listener);
        }
        self
    }

    pub(super) fn refused(mut self, refusal: Refusal) -> Self {
        if let Some(last) = self.last() {
            last.refused.push(refusal);
        }
        self
    }

    /// Appends a hop with the same source as the previous hop.
    pub(super) fn then(mut self, kind: HopKind, destination: String, ports: PortRange) -> Self {
        let source = self.hops.last().map_or_default(|hop| hop.source.clone());
        self.hops.push(hop(kind, source, destination, ports));
        self
    }

    /// Appends a hop with a new source.
    pub(super) fn from(
        mut self,
        kind: HopKind,
        source: String,
        destination: String,
        ports: PortRange,
    ) -> Self {
        self.hops.push(hop(kind, source, destination, ports));
        self
    }
}

pub(super) fn hop(kind: HopKind, source: String, destination: String, ports: PortRange) -> Hop {
    Hop {
        kind,
        source,
        destination,
        ports,
        taken_by: None,
        wireguard: None,
        admitted: Vec::new(),
        refused: Vec::new(),
        doubts: Vec::new(),
        unenforced: Vec::new(),
    }
}

/// Returns true if `own` contains all of `ports`.
pub(super) fn covers(own: Ports, ports: Ports) -> bool {
    own.protocol == ports.protocol
        && own.range.first() <= ports.range.first()
        && ports.range.last() <= own.range.last()
}

pub(super) fn single(port: u16) -> PortRange {
    PortNumber::saturating(port).range()
}

pub(super) fn nothing_listens(name: &str, ports: Ports, change: Option<Change>) -> Refusal {
    Refusal {
        cause: Cause::NothingListens,
        words: format!("nothing listens on {ports} of `{name}`"),
        change,
        note: None,
    }
}
