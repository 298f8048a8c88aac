//! The findings of a validation, with the topology.

use std::collections::HashSet;
use std::sync::OnceLock;

use serde::Serialize;

use super::{Lint, Unchecked};
use crate::diagnostic::{Diagnostic, Severity, Span};
use crate::document::KeyPath;
use crate::document::source::{self, Tree};
use crate::flow::FlowGraph;
use crate::policy::SecurityPolicy;
use crate::topology::Topology;

/// A finding that an `allow` entry accepts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Allowed {
    /// The finding.
    pub finding: Diagnostic,
    /// The reason given in the `allow` entry.
    pub reason: String,
}

/// The result of validating a topology file.
///
/// ```
/// use rancher_topology::prelude::*;
///
/// let report = validate("
/// name: shop
/// nodes: {app: {os: debian-13, engine: docker-29, hosts: {shop-1: 10.0.0.2}}}
/// services:
///   web: {image: example/shop:1.0.0, traffic-to: [cache]}
/// ");
/// assert_eq!(report.worst(), Some(Severity::Error));
/// let unknown = report.findings.iter().find(|finding| finding.id == "unknown-name").ok_or("no finding")?;
/// assert_eq!(report.path_of(unknown).to_string(), "services.web.traffic-to[0]");
/// assert!(report.into_valid().is_err());
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Report {
    /// The findings that no `allow` entry accepts, in file order.
    pub findings: Vec<Diagnostic>,
    /// The accepted findings, with their reasons.
    pub allowed: Vec<Allowed>,
    /// The checks that could not be done, with their reasons.
    pub unchecked: Vec<Unchecked>,
    /// The topology; `None` when it could not be read or resolved.
    pub topology: Option<Topology>,
    /// The flows between endpoints; `None` without a topology.
    pub flows: Option<FlowGraph>,
    /// The traffic that the security groups allow; `None` without a topology.
    pub policy: Option<SecurityPolicy>,
    /// The text that all locations refer to. For a [`Document`](crate::Document), it is the result of `to_yaml`.
    pub text: String,
    /// The location of each pool, service, database, load balancer, endpoint, mesh and security group in `text`, from
    /// its name to its end. They are in file order.
    pub definitions: Vec<Span>,
    /// The lints that [`Validator::lint`](crate::Validator::lint) has added to the built-in ones.
    pub added_lints: Vec<Lint>,
    /// If `text` was written from a document: the lists that it has as a single value.
    pub(crate) lists_of_document: Option<HashSet<KeyPath>>,
    /// The parsed `text`, once a path was asked for.
    pub(crate) tree: OnceLock<Option<Tree>>,
}

impl Report {
    /// Reads the configuration files that the document refers to, like [`Topology::read_sources`]. If that fails, the
    /// errors become findings and the topology is dropped.
    pub fn read_sources(&mut self, read: impl FnMut(&str) -> std::io::Result<Vec<u8>>) {
        let Some(topology) = &mut self.topology else { return };
        let errors = topology.read_sources(read);
        if !errors.is_empty() {
            self.findings.extend(errors);
            self.findings.sort_by_key(|finding| finding.labels.first().map(|label| label.span));
            (self.topology, self.flows, self.policy) = (None, None, None);
        }
    }

    /// Returns the severity of the worst finding, or `None` without findings.
    #[must_use]
    pub fn worst(&self) -> Option<Severity> {
        self.findings.iter().map(|finding| finding.severity).min()
    }

    /// Returns the path of a finding's primary location. [`Report`] has an example.
    ///
    /// In a text, it leads to the value as it is written, so a shared value has the path of its anchor. It is empty if the
    /// finding is about the whole file, or if the text is not YAML.
    #[must_use]
    pub fn path_of(&self, finding: &Diagnostic) -> KeyPath {
        let tree = self.tree.get_or_init(|| source::parse(&self.text).ok());
        let (Some(tree), Some(label)) = (tree, finding.labels.first()) else { return KeyPath::default() };
        let (path, is_in_value) = tree.path_of(label.span);
        let is_list = self.lists_of_document.as_ref().is_some_and(|lists| lists.contains(&path));
        if is_list && is_in_value { path.index(0) } else { path }
    }
}
