//! The types that most programs need: `use rancher_topology::prelude::*;`.
//!
//! [`Pool`], [`Service`] and the other parts of a [`Document`] are the types of the file as written. Their resolved
//! counterparts have the same names in [`crate::topology`].

pub use crate::change::Changes;
pub use crate::document::{
    Database, Document, Edition, Environment, External, Health, HttpProbe, InboundRule, KeyPath, Layout,
    Listener, LoadBalancer, Network, Pool, Probe, Restart, SecurityGroup, Service, Spanned, Subnet,
};
pub use crate::failure::{Failure, Simulation};
pub use crate::fix::FileEditor;
pub use crate::flow::FlowGraph;
pub use crate::lint::{Lint, Report};
pub use crate::policy::{SecurityPolicy, Verdict};
pub use crate::reach::Reach;
pub use crate::scalar::{Engine, Name, Os, Ports};
pub use crate::{Builder, Diagnostic, LoadError, Severity, Topology, Validator, load, validate};
