//! A typed model of a Docker cluster: its network, nodes, services, security rules and traffic.
//!
//! Build a cluster in Rust or read it from a topology file, check it, and ask questions such as "can A connect to B?" and
//! "what is lost if this node fails?". This crate does no I/O. The `rancher-gen` crate renders and deploys the model.
//!
//! ```
//! use rancher_topology::prelude::*;
//!
//! fn main() -> Result<(), Box<dyn std::error::Error>> {
//!     let mut site = Builder::new("shop", Edition::E2027);
//!     let front = site.pool("front", Os::Debian13, "docker-29").hosts([("front-1", "10.0.1.10".parse()?)]).handle();
//!     let back = site.pool("back", Os::Debian13, "docker-29").hosts([("back-1", "10.0.1.20".parse()?)]).handle();
//!
//!     // Entries refer to each other by typed handles, so a wrong name does not compile.
//!     let api = site.service("api", "example/api:1.0.0").on(back).publish(8080, 8080).handle();
//!     site.service("web", "nginx:1.29.1").on(front).publish(80, 80).traffic_to(api).requires(api);
//!
//!     // The document is the topology file as values. `to_topology` runs all lints, and fails on errors.
//!     let document: Document = site.finish()?;
//!     let topology: Topology = document.to_topology()?;
//!
//!     // The firewalls allow only the declared connections: `web` can connect to `api`, but the internet cannot.
//!     let flows = FlowGraph::of(&topology);
//!     let policy = SecurityPolicy::of(&topology, &flows);
//!     let reach = Reach::of(&topology, &flows, &policy);
//!     let api = topology.endpoints_named("api")?;
//!     assert_eq!(reach.ask(&topology.endpoints_named("web")?, &api, None).verdict(), Verdict::Yes);
//!     assert_eq!(reach.ask(&topology.endpoints_named("internet")?, &api, None).verdict(), Verdict::No);
//!
//!     // `api` runs on a single node, and is lost with it.
//!     let node = topology.node_named("back-1").ok_or("no such node")?;
//!     assert!(!Simulation::of(&topology).outcome(&[Failure::Node(node)]).nothing_is_lost());
//!     Ok(())
//! }
//! ```
//!
//! # What most programs need
//!
//! [`prelude`] has the main types of these modules.
//!
//! | Task | Module | Start with |
//! | --- | --- | --- |
//! | Build a cluster | [`builder`] | [`Builder`] |
//! | Read, write or exchange a file as typed values | [`document`] | [`document::read`], [`Document::to_yaml`], serde |
//! | Check a text or a document | [`mod@validate`] | [`Validator`], [`lint::Report`] |
//! | Write a lint of your own | [`lint`] | [`lint::Lint`], [`Topology::workloads`] |
//! | Inspect the cluster, with all names resolved and all defaults filled in | [`topology`] | [`Topology`], [`Topology::from_yaml`] |
//! | Edit a file, and keep its comments | [`fix`] | [`fix::FileEditor`] |
//! | Compare two versions | [`change`] | [`change::Changes`] |
//!
//! Many types exist twice: [`document::Service`] is what a file says, and [`topology::Service`] is what follows from it.
//! [`scalar`] has the single values of both, such as names and ports. Each of those parses from its text in a file.
//!
//! # Analysis
//!
//! | Question | Start with |
//! | --- | --- |
//! | Which connections are declared? | [`flow::FlowGraph`] |
//! | Which rules do the security groups and firewalls have? | [`policy::SecurityPolicy`] |
//! | Can A connect to B, and which rule decides it? | [`reach::Reach`] |
//! | What does a failure take down? | [`failure::Simulation`] |
//! | Which are the tightest rules for the declared connections? | [`tighten()`] |
//! | Has the running cluster drifted? | [`audit`] |
//! | What do a host's iptables rules allow? | [`netfilter::Filter`], with the sets of [`packet`] |
//!
//! The feature `audit`, which is on by default, has the last two.
//!
//! # For outputs and deployment tools
//!
//! | Question | Start with |
//! | --- | --- |
//! | In which order are the nodes updated, and what does that interrupt? | [`rollout`] |
//! | Where does a known server keep its data, and how does it change its members? | [`product`] |
//! | Which connections should a node test? | [`probe`] |
//! | What is particular to Rancher 1.x? | [`rancher`] |
//! | How do the files of other tools become a topology file? | [`foreign`] |
//! | How are values and lists printed? | [`shown`], [`wording`] |

// The build with all features still finds the code that nothing uses.
#![cfg_attr(
    not(feature = "audit"),
    allow(dead_code, unused_imports, reason = "only that feature uses some items")
)]

#[cfg(feature = "audit")]
pub mod audit;
pub mod builder;
pub mod change;
mod cycles;
pub mod diagnostic;
pub mod document;
pub mod failure;
pub mod fix;
pub mod flow;
pub mod foreign;
pub mod lint;
mod loader;
pub mod migration;
mod names;
#[cfg(feature = "audit")]
pub mod netfilter;
#[cfg(feature = "audit")]
pub mod packet;
pub mod policy;
pub mod prelude;
pub mod probe;
pub mod product;
mod provider;
pub mod rancher;
pub mod reach;
mod resolve;
pub mod rollout;
pub mod scalar;
pub mod shown;
pub mod tighten;
pub mod topology;
pub mod validate;
pub mod wording;

pub use builder::Builder;
pub use diagnostic::{Applicability, Diagnostic, Edit, Fix, Label, Severity, Span};
pub use document::Document;
/// The crate of the ordered maps in this API.
pub use indexmap;
/// The crate of the networks in this API.
pub use ipnet;
pub use loader::LoadError;
pub use tighten::tighten;
pub use topology::Topology;
pub use validate::{Validator, validate};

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
    let resolution = document.as_ref().map(|document| resolve::resolve(document, &read.lost));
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
    refused.sort_by_key(|d| d.labels.first().map(|label| label.span));
    Resolved { document, topology, refused, obstacles, accepted }
}

#[cfg(test)]
#[path = "../../tests/support/cases.rs"]
mod cases;
