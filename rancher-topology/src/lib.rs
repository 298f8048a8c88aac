//! A typed model of a Docker cluster: its network, nodes, services, security rules and traffic.
//!
//! This crate validates a topology file and answers questions such as "can A connect to B?" and "what is lost if this
//! node fails?". It does no I/O. The `rancher-gen` crate renders the model into configuration files.
//!
//! [`prelude`] has the types that most programs need.
//!
//! # From a file to answers
//!
//! The central types, in the order of use:
//!
//! 1. [`Topology`] is the cluster, with all names resolved and all defaults filled in. [`Topology::from_yaml`] creates
//!    it from YAML or JSON. Its parts refer to each other by ids, which index the topology: `topology[node]`.
//! 2. [`flow::FlowGraph`] has the flows, which are the declared connections between clients and servers.
//! 3. [`policy::SecurityPolicy`] has the rules of the security groups. A pool of nodes without a group gets rules that
//!    allow only its flows.
//! 4. [`reach::Reach`] answers whether one endpoint can connect to another, and which rules decide it.
//! 5. [`failure::Simulation`] finds the services that a failure takes down.
//!
//! ```
//! use rancher_topology::Topology;
//! use rancher_topology::failure::{Failure, Simulation};
//! use rancher_topology::flow::FlowGraph;
//! use rancher_topology::policy::{SecurityPolicy, Verdict};
//! use rancher_topology::reach::Reach;
//!
//! let topology = Topology::from_yaml("
//! name: shop
//! network: {name: lab, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
//! nodes:
//!   front: {count: 2, first-address: 10.0.1.10, os: debian-13, engine: docker-29}
//!   back: {first-address: 10.0.1.20, os: debian-13, engine: docker-29}
//! services:
//!   web: {image: nginx:1.27.2, placement: front, publish: [80:80], traffic-to: api}
//!   api: {image: example.com/api:1.0, placement: back, publish: [8080:8080]}
//! ")?;
//! let back = topology.node_named("back").ok_or("no such node")?;
//! assert_eq!(topology[back].address.to_string(), "10.0.1.20");
//!
//! let flows = FlowGraph::of(&topology);
//! for flow in flows.flows() {
//!     println!("{} -> {} on {}", flow.client.name(&topology), flow.server.name(&topology), flow.ports);
//! }
//!
//! // `web` can connect to `api`, but the internet cannot.
//! let policy = SecurityPolicy::of(&topology, &flows);
//! let reach = Reach::of(&topology, &flows, &policy);
//! let api = topology.endpoints_named("api")?;
//! assert_eq!(reach.ask(&topology.endpoints_named("web")?, &api, None).verdict(), Verdict::Yes);
//! assert_eq!(reach.ask(&topology.endpoints_named("internet")?, &api, None).verdict(), Verdict::No);
//!
//! // `api` runs on a single node, and is lost with it.
//! let outcome = Simulation::of(&topology).outcome(&[Failure::Node(back)]);
//! assert!(outcome.lost().count() > 0);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! # Findings
//!
//! [`Topology::from_yaml`] fails only if it cannot build the topology. [`validate()`] also runs the lints, and returns
//! a [`lint::Report`]. Each finding is a [`Diagnostic`] with a lint id, a message and byte ranges in the text.
//!
//! ```
//! let text = "
//! name: shop
//! network: {name: lab, cidr: 10.0.0.1/16, subnets: {}}
//! ";
//! let report = rancher_topology::validate(text);
//! let finding = &report.findings[0];
//! assert_eq!(finding.id, "host-bits");
//! let span = finding.labels[0].span;
//! assert_eq!(&text[span.start..span.end], "10.0.0.1/16");
//! ```
//!
//! # Other tasks
//!
//! | Task | Start with |
//! | --- | --- |
//! | Inspect the file as written, with the location of each value | [`Document`] |
//! | Build a topology from typed values, and write it as a file | [`Document::new`] |
//! | Apply the fixes of findings, keeping comments and layout | [`fix::Editor`] |
//! | Reduce the security rules to the minimum that the flows need | [`tighten()`] |
//! | Compare two versions of a topology | [`change::Changes`] |
//! | Find drift between a topology and the running cluster | [`audit`] |
//! | Evaluate a host's iptables rules | [`netfilter::Filter`] |
//!
//! # Stability
//!
//! The modules [`probe`], [`rancher`] and [`rollout`] are **not stable**. They are public only because `rancher-gen`
//! needs them. Existing code that uses them keeps working, but new code should not depend on them.
use crate::collections::OrderByKey as _;

pub mod audit;
pub mod change;
#[doc(hidden)]
pub mod collections;
mod cycles;
pub mod diagnostic;
pub mod document;
pub mod failure;
pub mod fix;
pub mod flow;
#[doc(hidden)]
pub mod foreign;
pub mod lint;
mod loader;
mod names;
pub mod netfilter;
pub mod packet;
pub mod policy;
pub mod prelude;
pub mod probe;
mod product;
mod provider;
pub mod rancher;
pub mod reach;
mod renamed;
pub mod rollout;
pub mod scalar;
pub mod tighten;
pub mod topology;
pub mod validate;
#[doc(hidden)]
pub mod wording;

pub use diagnostic::{Applicability, Diagnostic, Edit, Fix, Label, Severity, Span};
pub use document::Document;
pub use loader::LoadError;
pub use tighten::tighten;
pub use topology::Topology;
pub use validate::validate;

/// Parses and resolves the text of a topology file. Use [`validate()`] to run the lints as well.
///
/// [`Topology::from_yaml`] does the same, and its error implements [`std::error::Error`].
///
/// # Errors
/// Returns all errors, with their locations, if the text cannot be parsed or resolved.
///
/// ```
/// let topology = rancher_topology::load("
/// name: tiny
/// network: {name: lab, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
/// nodes:
///   box: {first-address: {a: 10.0.1.10}, os: debian-13, engine: docker-29}
/// services:
///   web: {image: nginx:1.27.2, placement: box, publish: [80:80]}
/// ")?;
/// assert_eq!(topology.nodes.len(), 1);
/// assert_eq!(topology.instances.len(), 1);
/// # Ok::<(), Vec<rancher_topology::Diagnostic>>(())
/// ```
pub fn load(text: &str) -> Result<Topology, Vec<Diagnostic>> {
    load_in(text, None)
}

/// Like [`load`], for one of the file's [`environments`](document::environments). A file that has any needs the choice.
///
/// # Errors
/// Returns all errors, with their locations, if the text cannot be parsed or resolved.
pub fn load_in(text: &str, environment: Option<&str>) -> Result<Topology, Vec<Diagnostic>> {
    let Resolved { topology, refused, .. } = resolved(text, environment);
    topology.filter(|_| refused.is_empty()).ok_or(refused)
}

/// The result of parsing and resolving a text. The topology is valid if `refused` is empty.
struct Resolved {
    document: Option<Document>,
    /// Present even after errors, provided that no value was lost, so that lints can still run.
    topology: Option<Topology>,
    refused: Vec<Diagnostic>,
    /// The errors to remove first on the way to a topology: the reader's while it loses values, and then the resolver's.
    obstacles: Vec<Diagnostic>,
    /// The errors that `allow` accepts.
    accepted: Vec<Diagnostic>,
}

fn resolved(text: &str, environment: Option<&str>) -> Resolved {
    resolved_without(text, environment, &[])
}

/// Resolves a file as if it lacked the keys and values at the `omitted` locations.
fn resolved_without(text: &str, environment: Option<&str>, omitted: &[diagnostic::Span]) -> Resolved {
    let document::DetailedRead { read, uncorrected: mut obstacles } =
        document::read_with_products(text, environment, foreign::client_port, omitted);
    let mut refused = read.diagnostics;
    let mut accepted = Vec::new();
    let mut document = read.document;
    let resolution = document.as_ref().map(|document| topology::resolve(document, &read.lost));
    let topology = resolution.and_then(|resolution| {
        if !read.lost.values {
            obstacles.clone_from(&resolution.refused);
        }
        refused.extend(resolution.refused);
        accepted = resolution.accepted;
        document = resolution.expanded.or(document.take());
        resolution.topology.filter(|_| !read.lost.values)
    });
    for errors in [&mut refused, &mut obstacles] {
        topology::references::locate(text, errors);
        document::templates::explain(text, errors);
    }
    refused.order_by_key(|d| d.labels.first().map(|label| label.span));
    Resolved { document, topology, refused, obstacles, accepted }
}

#[cfg(test)]
#[path = "../../tests/support/cases.rs"]
mod cases;
