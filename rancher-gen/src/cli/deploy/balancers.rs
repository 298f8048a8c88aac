//! The load balancers that a node leaves while its services stop.

use crate::cli::remote::{AwsBalancers, Host};

/// The load balancers of one kind. Each call ignores the nodes that are in none of them.
pub(super) trait Balancer: Sync {
    /// Stops new requests to a node, and waits until it has answered the others.
    fn leave(&self, host: &Host) -> Result<(), String>;

    /// Puts these nodes back if they are out, and waits until all of them get requests.
    fn enter(&self, hosts: &[&Host]) -> Result<(), String>;

    /// Puts these nodes back if an interrupted deployment left them out. Failing a health check is no error here,
    /// because the deployment can be the repair.
    fn restore(&self, hosts: &[&Host]) -> Result<(), String>;
}

/// The load balancers of the provider.
#[derive(Default)]
pub(super) struct Balancers {
    pub(super) aws: Option<AwsBalancers>,
    /// The reason why nodes cannot leave them.
    pub(super) unchecked: Option<String>,
}

impl Balancer for AwsBalancers {
    fn leave(&self, host: &Host) -> Result<(), String> {
        self.deregister(host)
    }

    fn enter(&self, hosts: &[&Host]) -> Result<(), String> {
        self.register(hosts, true)
    }

    fn restore(&self, hosts: &[&Host]) -> Result<(), String> {
        self.register(hosts, false)
    }
}
