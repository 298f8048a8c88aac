//! The order in which changes reach the nodes of a cluster.
//!
//! [`order`] sorts the nodes. An [`Outline`] follows the [`Change`] of each node, and finds the interruptions between
//! them. The other functions tell what an update has to respect. To plan a whole deployment, call `rancher_gen::deploy::plan`.

// `timeline` says when each instance stops and starts. With it, `lists` and `firewalls` check the states between the
// steps. A state that they cannot check is an `Unchecked`.

mod active;
mod clients;
mod data;
mod dependencies;

mod firewalls;
mod gates;

mod interruptions;
mod job_servers;
mod jobs;
mod lists;
mod members;
mod node_change;
mod order;
mod outline;
mod passwords;
mod peers;
mod plan;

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

pub use active::{ActiveCheck, active_check};
use clients::local_servers;
pub use clients::{caching_clients, may_restart, users_of};
pub use data::{DataNeed, data_changes, data_need};
pub use gates::{Gate, GateRule, gates};
pub use interruptions::{Interruption, Reason};
pub use job_servers::{AwaitedServer, awaited_servers};
pub use jobs::{JobRun, servers_of_job};
pub use node_change::{Change, Effect, ServiceChange};
pub use order::{order, sequence};
pub use outline::Outline;
pub use passwords::{InitialPassword, initial_passwords, initial_secrets, password_scripts};
pub use peers::peers;
pub use plan::{Action, ChangedFiles, Containers, Plan, Step, installed_on};
pub use replacements::replacements;
pub use rounds::has_rounds;
pub use settings::Setting;
pub use shared_data::{DividedData, divided_data};
pub use sites::{opened_paths, opened_sites, removed_sites};
pub use spare_nodes::with_jobs_on_spare_nodes;
pub use unchecked::Unchecked;
