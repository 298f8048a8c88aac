//! The load balancers that a node leaves while its services stop.

use super::steps::Step;
use super::survey::Survey;
use crate::remote::{AwsBalancers, Host, MustPass};

/// The load balancers of one kind. Each call ignores the nodes that are in none of them.
pub(super) trait Balancer: Sync {
    /// Stops new requests to a node, and waits until it has answered the others.
    fn leave(&self, host: &Host) -> Result<(), String>;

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
    /// Returns the reasons why requests can be lost during these steps.
    pub(super) fn doubts(&self, steps: &[Step], survey: &Survey) -> Vec<String> {
        let Some(aws) = &self.aws else {
            return self.unchecked.iter().filter(|_| !steps.is_empty()).cloned().collect();
        };
        let mut stopping = Vec::new();
        for step in steps {
            match step {
                Step::Install(changes, _) => {
                    let stops =
                        changes.iter().filter(|one| one.services.iter().any(|own| own.effect.stops()));
                    stopping.extend(stops.map(|one| &survey.of(one.node).host));
                }
                Step::Reboot(change, _) => stopping.push(&survey.of(change.node).host),
                Step::Restart(node, _) | Step::Cycle(node, _) => stopping.push(&survey.of(*node).host),
                Step::Uninstall(host, _) => stopping.push(host),
                _ => {}
            }
        }
        aws.without_spare(&stopping)
            .unwrap_or_else(|reason| vec![format!("the health of the load balancers is unknown: {reason}")])
    }
}

impl Balancer for AwsBalancers {
    fn leave(&self, host: &Host) -> Result<(), String> {
        self.deregister(host)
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
