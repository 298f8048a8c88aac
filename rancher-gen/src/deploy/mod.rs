//! Plans a change of a cluster, and brings it to the nodes.
//!
//! [`Version::load`] checks and renders a topology file. [`plan`] compares two versions without any node. A [`Cluster`]
//! asks the nodes, gives their answers to the same planner, and runs the steps. It prints nothing, and sends [`Event`]s.
//!
//! ```no_run
//! use rancher_gen::deploy::{Access, Cluster, Event, Options, Secrets, Version};
//!
//! let version = Version::load(&std::fs::read_to_string("cluster.yaml")?, None, None)?;
//! let cluster = Cluster::open(version.topology(), Access::default(), |event| {
//!     if let Event::Finished(task) = event {
//!         println!("{}: {}: {:?}", task.node, task.description, task.state);
//!     }
//! })?;
//! let report = cluster.deploy(&version, &Secrets::default(), &Options::default(), |plan| Ok(plan.stays_available()))?;
//! assert!(report.is_success(), "{:?}", report.errors);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod acme;
mod aws;
mod backups;
mod balancers;
mod build_context;
mod builds;
mod certificate;
mod cluster;
mod copies;
#[doc(hidden)]
pub mod differences;
mod drill;
mod driver;
mod earlier;
mod event;
mod firewalls;
mod haproxy;
mod healthy;
mod history;
mod holder;
mod identity;
mod kubernetes;
mod locks;
mod machine;
mod maintenance;
mod obstacle;
mod options;
mod origin;
mod pause;
mod plan;
mod planner;
mod progress;
mod records;
mod report;
mod risk;
mod rollback;
mod secrets;
mod session;
mod source;
mod steps;
mod survey;
mod tasks;
#[cfg(test)]
mod tests;
mod version;

use std::sync::Arc;

use rancher_topology::Topology;

#[doc(inline)]
pub use crate::remote::{Access, CertificateState};
pub use backups::Backup;
pub use certificate::Certificate;
pub use cluster::Cluster;
pub use event::Event;
pub use history::{Deployment, DeploymentResult};
pub use maintenance::{Maintenance, Reboot};
pub use obstacle::Obstacle;
pub use options::{Consent, Operation, Options};
pub use plan::{Interruption, Plan};
pub use report::{End, Report};
pub use rollback::Earlier;
pub use secrets::Secrets;
pub use tasks::{State, Task};
pub use version::Version;
#[doc(hidden)]
pub use {
    cluster::{build_commits, last_deployment},
    healthy::Files,
    holder::has_ended,
    kubernetes::release,
    version::{build_name, split_image},
};

/// Returns the plan that a deployment of `new` makes if all nodes run `old` and are healthy.
#[must_use]
pub fn plan(old: &Version, new: &Version, options: &Options) -> Plan {
    let files = old.tree.iter().map(|(path, file)| (path.to_string(), Arc::clone(&file.contents)));
    plan_from_files(&old.topology, &files.collect(), new, options)
}

/// Like [`plan`], for old files that another release may have rendered.
#[doc(hidden)]
#[must_use]
pub fn plan_from_files(old: &Topology, files: &Files, new: &Version, options: &Options) -> Plan {
    planner::plan(new, &healthy::survey(old, files, new), options)
}
