//! The load balancers that a node leaves while its services stop.

mod haproxy;

use crate::remote::{AwsBalancers, Host, MustPass, on_all};

pub(super) use haproxy::{Haproxies, proxies_in_front_of};

/// The load balancers of one kind. Each call ignores the nodes that are in none of them.
pub(super) trait Balancer: Sync {
    /// Stops new requests to these nodes, and waits until they have answered the others.
    fn leave(&self, hosts: &[&Host]) -> Result<(), String>;

    /// Puts these nodes back if they are out, and waits until all of them get requests.
    fn enter(&self, hosts: &[&Host]) -> Result<(), String>;

    /// Like `enter`, for a node that lacks services of the new version. It has to pass only the checks that it passed before.
    fn enter_early(&self, host: &Host) -> Result<(), String> {
        self.enter(&[host])
    }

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

impl Balancers {
    /// Returns the reasons why requests can be lost. `stopping` has the nodes on which a step stops services.
    pub(super) fn unchecked_reasons(&self, stopping: &[&Host], has_steps: bool) -> Vec<String> {
        if let Some(aws) = &self.aws {
            return match aws.without_spare(stopping) {
                Ok(reasons) => reasons,
                Err(reason) => vec![format!("the health of the load balancers is unknown: {reason}")],
            };
        }
        match &self.unchecked {
            Some(reason) if has_steps => vec![reason.clone()],
            _ => Vec::new(),
        }
    }
}

impl Balancer for AwsBalancers {
    fn leave(&self, hosts: &[&Host]) -> Result<(), String> {
        on_all(hosts, |host| self.deregister(host)).into_iter().collect()
    }

    fn enter(&self, hosts: &[&Host]) -> Result<(), String> {
        self.register(hosts, MustPass::All)
    }

    fn enter_early(&self, host: &Host) -> Result<(), String> {
        self.register(&[host], MustPass::AsBefore)
    }

    fn restore(&self, hosts: &[&Host]) -> Result<(), String> {
        self.register(hosts, MustPass::None)
    }
}
