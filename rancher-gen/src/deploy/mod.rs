//! Plans a change of a cluster, and brings it to the nodes.
//!
//! [`Version::load`] checks and renders a topology file. [`plan`] compares two versions without any node. A [`Cluster`]
//! asks the nodes, gives their answers to the same planner, and runs the steps. It prints nothing, and sends [`Event`]s.
//! It also has [`Cluster::status`] and [`Cluster::run_job`]. With [`SimulatedNodes`], a program tests all of that without machines.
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

mod activity;
mod balancers;
mod build_context;
mod builds;
mod cluster;
mod execute;
mod history;
mod locks;
mod one_off;
mod other_storage;
mod plan;
mod progress;
mod refusal;
mod report;
mod request;
mod rollback;
mod secrets;
mod simulation;
mod source;
mod status;
mod step;
mod stored_secrets;
mod survey;
#[cfg(test)]
mod tests;
mod visits;

use std::sync::Arc;

use rancher_topology::Topology;

use self::plan::PlanInput;

use self::survey::healthy;
use self::survey::saved::SavedSurvey;
use crate::error::Error;
pub use crate::remote::Access;
#[doc(inline)]
pub use crate::remote::protocol::members::MemberRole;
#[doc(inline)]
pub use crate::remote::protocol::{acme::CertificateState, backups::BackupAges};
pub use cluster::{Cluster, JobOutput};
pub use history::{Deployment, DeploymentResult, Version};
pub use refusal::{Advice, AdviceEffect, AdvisedAction, Consent, Obstacle, Refusal};
pub use report::{Activity, Backup, Certificate, End, Event, Interruption, Plan, Report, State, Task};
pub(crate) use request::Request;
pub use request::{
    DatabaseCopy, Maintenance, Operation, Options, PointInTime, Promotion, Reboot, Restore, Source,
};
pub use rollback::Earlier;
pub use secrets::Secrets;
pub use simulation::SimulatedNodes;
pub use status::{Absence, InstanceStatus, JobResult, RecoverySpan, Status, UnreportedInstance};
pub(crate) use step::drill::Drill;
pub use visits::SiteStatus;
pub(crate) use {
    history::{build_name, split_image},
    survey::healthy::Files,
};

/// Returns the plan that a deployment of `new` makes if all nodes run `old` and are healthy.
#[must_use]
pub fn plan(old: &Version, new: &Version, options: &Options) -> Plan {
    let files = old.tree.iter().map(|(path, file)| (path.to_string(), Arc::clone(&file.contents)));
    plan_from_files(&old.topology, &files.collect(), new, options)
}

/// Like [`plan`], for old files that another release may have rendered.
#[must_use]
pub(crate) fn plan_from_files(old: &Topology, files: &Files, new: &Version, options: &Options) -> Plan {
    let survey = &healthy::survey(old, files, new);
    let request = &Request::deployment(options);
    plan::make(PlanInput { topology: &new.topology, record: &new.record, request, options, survey }).plan
}

/// Makes a plan again from the text of a file that [`Options::save_survey`] has named. It contacts no node.
///
/// The plan lacks only the reasons in [`Plan::unchecked`] that come from the load balancers of AWS.
///
/// # Errors
/// Fails if the text is no saved survey, or has a format that this release does not read.
pub fn replay(saved_survey: &str) -> Result<Plan, Error> {
    let SavedSurvey { topology, record, request, options, survey } = &SavedSurvey::from_json(saved_survey)?;
    Ok(plan::make(PlanInput { topology, record, request, options, survey }).plan)
}
