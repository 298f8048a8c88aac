//! Lints: checks for problems in a cluster, even if it could be built as declared.
//!
//! To write a lint of your own, start at [`Lint`]. The rest of this page is about the built-in ones.
//!
//! Each lint is one file with its id, description, source, a bad and a good example, and its check function. A lint
//! analyses the [topology](crate::Topology) and takes spans from the [document](crate::Document). It leaves
//! calculations with addresses and packets to [`crate::policy`].
//!
//! A family is a folder whose `mod.rs` lists its lints. Lints for one product belong in a separate [`Set`].
//!
//! An item has the same index in the document and in the topology. Errors from reading and resolving are registered like lints
//! (`Found::Refused`), so users can look up every id.
//!
//! Lints also run on a file with errors. Those that look for something missing need a complete topology. They are listed as not
//! run if a value was lost (`document::Lost`) or cannot be resolved.
//!
//! An `allow` applies only to the item that contains it. A lint that reports several locations in one finding therefore groups
//! them by `Context::allowed`. If several items conflict, it first checks the items without an `allow` among themselves.

mod context;
pub(crate) mod edit;
pub(crate) mod inputs;
mod mentions;
mod report;

pub mod addressing;
pub mod allow;
pub mod aws;
pub mod data;
pub mod database;
pub mod document;
pub mod entrances;
pub(crate) mod environments;
pub mod implied;
mod kubernetes;
pub mod load_balancer;
pub mod names;
pub mod placement;
pub mod ports;
mod products;
pub mod references;
pub mod rules;
pub mod services;
pub mod software;
mod text;
pub mod tunnels;

pub use context::{Context, Findings, Unchecked};
pub(crate) use inputs::Input;
pub use report::{Allowed, Report};

use crate::diagnostic::{Diagnostic, Severity, Span};
use crate::document::Document;
use crate::provider;
use crate::scalar::Name;
pub(crate) use crate::wording::{count_of, words};

/// The sections that turn an example into a complete topology file, by key.
pub(crate) type Rest = &'static [(&'static str, &'static str)];

/// A check for one kind of problem, with its documentation.
///
/// A lint of your own is a constant. [`Validator::lint`](crate::Validator::lint) runs it with the built-in ones, and `allow`
/// accepts its findings. Its id has a prefix, so the command `rancher-gen` leaves such an `allow` alone.
///
/// ```
/// use rancher_topology::lint::{Context, Findings};
/// use rancher_topology::prelude::*;
///
/// const OWNER: Lint = Lint::new("company/owner-label", Severity::Error, "A service or database has no owner.", check)
///     .with_reason("Nobody is called when it fails.")
///     .with_source("The platform handbook, chapter 3.")
///     .with_url("https://wiki.example.com/owners")
///     .with_examples(
///         "services: {web: {image: 'nginx:1.29.1', placement: node}}\n",
///         "services: {web: {image: 'nginx:1.29.1', placement: node, labels: {owner: shop}}}\n",
///     );
///
/// fn check(cx: &Context<'_>, findings: &mut Findings) {
///     for workload in cx.topology.workloads() {
///         if workload.derived_from.is_none() && workload.label("owner").is_none() {
///             let message = format!("`{}` has no owner", workload.name);
///             findings.push(OWNER.finding(message, workload.span).help("add `labels: {owner: TEAM}`"));
///         }
///     }
/// }
///
/// let report = Validator::new().lint(&OWNER).text("
/// name: shop
/// nodes: {app: {os: debian-13, engine: docker-29, hosts: {shop-1: 10.0.0.2}}}
/// services:
///   web: {image: example/shop:1.0.0}
///   legacy: {image: example/legacy:0.9.0, allow: {company/owner-label: It leaves in March}}
/// ");
/// let finding = report.findings.iter().find(|finding| finding.id == OWNER.id).ok_or("no finding")?;
/// assert_eq!(report.path_of(finding).to_string(), "services.web");
/// assert_eq!(report.allowed[0].reason, "It leaves in March");
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Lint {
    /// A stable name in kebab case, which `allow` and programs use.
    pub id: &'static str,
    /// The severity of its findings.
    pub severity: Severity,
    /// The problem, in one line.
    pub summary: &'static str,
    /// The reason why the problem matters, as a paragraph of Markdown.
    pub reason: &'static str,
    /// The reference for the reason: an RFC, an AWS limit, a man page, or a product's documentation or code.
    pub source: &'static str,
    /// An example with exactly this finding. It may contain only the relevant sections of a topology file;
    /// [`complete`](crate::validate::complete) adds the rest.
    pub bad: &'static str,
    /// The corrected example.
    pub good: &'static str,
    /// Lints that this one supersedes. Their finding is dropped if this lint's finding has a label at its primary
    /// location.
    pub instead_of: &'static [&'static str],
    /// The stage or function that produces the findings.
    pub found: Found,
    /// The address of its page, for a lint of another tool. SARIF links to it.
    pub url: Option<&'static str>,
    /// The parts of the file that the check reads. While one of them has a wrong value, its findings are held back.
    pub(crate) inputs: &'static [Input],
}

/// The stage or function that produces a lint's findings.
#[derive(Debug, Clone, Copy)]
pub enum Found {
    /// Reading or resolving rejects the file. Nothing can be rendered until the error is fixed.
    Refused,
    /// A function that checks a fully resolved topology.
    Whole(fn(&Context<'_>, &mut Findings)),
    /// A function that checks the readable parts of the document. It draws no conclusions from missing entries, so it
    /// can run while the file still has errors.
    Parts(fn(&Document, &mut Findings)),
    /// The first function checks a fully resolved topology. If there is none, the second function runs a more limited
    /// check on the document.
    WholeOrParts(fn(&Context<'_>, &mut Findings), fn(&Document, &mut Findings)),
    /// [`validate`](mod@crate::validate) itself, after all other lints have run.
    Afterwards,
}

impl Lint {
    /// The values of the fields that a lint does not state.
    pub(crate) const DEFAULTS: Self = Self {
        id: "",
        severity: Severity::Error,
        summary: "",
        reason: "",
        source: "",
        bad: "",
        good: "",
        instead_of: &[],
        found: Found::Refused,
        url: None,
        inputs: inputs::USUAL,
    };

    /// Creates a lint of your own. [`Lint`] has an example.
    ///
    /// `check` runs once the file resolves. Until then, the report lists the lint as unchecked.
    ///
    /// # Panics
    /// If `id` is not of the form `PREFIX/NAME`, with letters, digits, `-` and `_`. In a constant, that is a compile error:
    ///
    /// ```compile_fail,E0080
    /// use rancher_topology::prelude::*;
    ///
    /// const OWNER: Lint = Lint::new("owner-label", Severity::Error, "A service has no owner.", |_, _| {});
    /// Validator::new().lint(&OWNER);
    /// ```
    #[must_use]
    pub const fn new(
        id: &'static str,
        severity: Severity,
        summary: &'static str,
        check: fn(&Context<'_>, &mut Findings),
    ) -> Self {
        assert!(is_prefixed_id(id), "the id of a lint needs a prefix, as in `company/owner-label`");
        Self { id, severity, summary, found: Found::Whole(check), ..Self::DEFAULTS }
    }

    /// Sets the reason why the problem matters.
    #[must_use]
    pub const fn with_reason(self, reason: &'static str) -> Self {
        Self { reason, ..self }
    }

    /// Sets the reference for the reason.
    #[must_use]
    pub const fn with_source(self, source: &'static str) -> Self {
        Self { source, ..self }
    }

    /// Sets the address of its page.
    #[must_use]
    pub const fn with_url(self, url: &'static str) -> Self {
        Self { url: Some(url), ..self }
    }

    /// Sets an example with the finding, and the corrected one. Both can use the pool `node`, and end with a line break.
    #[must_use]
    pub const fn with_examples(self, bad: &'static str, good: &'static str) -> Self {
        Self { bad, good, ..self }
    }

    /// Returns whether `allow` can accept the findings. Of the errors that prevent rendering, only `literal-secret` is
    /// a guess.
    #[must_use]
    pub fn can_be_allowed(&self) -> bool {
        !matches!(self.found, Found::Refused) || self.id == "literal-secret"
    }

    /// Creates a finding with `span` as its primary location.
    #[must_use]
    pub fn finding(&self, message: impl Into<String>, span: Span) -> Diagnostic {
        Diagnostic::new(self.id, self.severity, message, span)
    }
}

/// Returns whether an id has two words around a slash, which a file can have under `allow`.
const fn is_prefixed_id(id: &str) -> bool {
    let (mut rest, mut words, mut length) = (id.as_bytes(), 1, 0);
    while let [byte, later @ ..] = rest {
        match byte {
            b'/' if length > 0 => (words, length) = (words + 1, 0),
            b'-' | b'_' if length > 0 => length += 1,
            _ if byte.is_ascii_alphanumeric() => length += 1,
            _ => return false,
        }
        if length > Name::MOST {
            return false;
        }
        rest = later;
    }
    words == 2 && length > 0
}

/// The lints for one kind of cluster.
#[derive(Debug, Clone, Copy)]
pub struct Set {
    /// Its name: `general`, `aws`, `rancher-1`.
    pub name: &'static str,
    /// The clusters that it applies to, in one line.
    pub about: &'static str,
    /// Returns true if a document describes such a cluster.
    pub applies: fn(&Document) -> bool,
    /// Its families.
    pub families: &'static [Family],
}

/// The lints about one topic.
#[derive(Debug, Clone, Copy)]
pub struct Family {
    /// The topic, such as `Addressing`.
    pub name: &'static str,
    /// The lints.
    pub lints: &'static [&'static Lint],
}

/// The lint sets for all clusters and for clusters on AWS.
pub const SETS: &[Set] = &[
    Set { name: "general", about: "Every cluster.", applies: |_| true, families: GENERAL },
    Set {
        name: "aws",
        about: "Clusters on Amazon Web Services.",
        applies: provider::aws::provides,
        families: AWS,
    },
];

const GENERAL: &[Family] = &[
    document::FAMILY,
    references::FAMILY,
    names::FAMILY,
    addressing::FAMILY,
    services::FAMILY,
    text::FAMILY,
    software::FAMILY,
    tunnels::FAMILY,
    ports::FAMILY,
    placement::FAMILY,
    data::FAMILY,
    products::FAMILY,
    rules::FAMILY,
    implied::FAMILY,
    entrances::FAMILY,
    load_balancer::FAMILY,
    database::FAMILY,
    kubernetes::FAMILY,
    environments::FAMILY,
    allow::FAMILY,
];

const AWS: &[Family] = &[
    aws::network::FAMILY,
    aws::machines::FAMILY,
    aws::quotas::FAMILY,
    aws::load_balancer::FAMILY,
    aws::database::FAMILY,
];
