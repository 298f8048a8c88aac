//! The order in which changes reach the nodes of a cluster.
//!
//! `timeline` says when each instance stops and starts. With it, `lists` and `firewalls` check the states between the steps. A
//! state that they cannot check is an `Unchecked`.

mod active;
mod clients;
mod data;
mod dependencies;
mod fates;
mod firewalls;
mod gates;
mod indexes;
mod interruptions;
mod job_servers;
mod jobs;
mod lists;
mod members;
mod order;
mod outline;
mod passwords;
mod peers;
mod plan;
#[doc(hidden)]
pub mod planning;
mod ports;
mod reboots;
mod replacements;
mod rounds;
mod settings;
mod shared_data;
mod sites;
mod spare_nodes;
mod stand_ins;
mod timeline;
mod unchecked;

pub use crate::product::stored_data;
pub use active::{ActiveCheck, active_check};
pub use clients::{local_servers, may_restart};
pub use data::{DataNeed, data_changes, data_need};
pub use fates::{Fate, Folder, fates};
pub(crate) use fates::{replicates, services_on};
pub use interruptions::{Interruption, Reason};
pub use jobs::{JobRun, NodeUpdate, Turn, needs_deploy, servers_of_job, turns};
pub use order::order;
pub use passwords::initial_secrets;
pub use peers::peers;
pub use plan::{Action, ChangedFiles, Containers, Plan, Step, earlier_nodes};
pub use replacements::replacements;
pub use settings::Setting;
pub use unchecked::Unchecked;
