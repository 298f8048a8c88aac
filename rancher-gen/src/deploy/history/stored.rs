//! The one reader of a stored history. A node cannot migrate its JSON, because that needs the topologies in it.

use super::{Deployment, DeploymentResult, History};
use crate::environment::load_earlier;

impl History {
    /// Returns the history in the present format. One that cannot be read is as good as none.
    pub(in crate::deploy) fn read(json: &str, environment: Option<&str>) -> Self {
        let mut history: Self = serde_json::from_str(json).unwrap_or_default();
        if history.deployments.is_empty() {
            history.add_deployment_for_each_version(environment);
        }
        history
    }

    /// The format without `deployments` has only versions, and no numbers.
    fn add_deployment_for_each_version(&mut self, environment: Option<&str>) {
        for (number, record) in (1..).zip(self.versions.iter_mut().rev()) {
            record.number = number;
            let deployment = match load_earlier(&record.topology, environment) {
                Ok(topology) => Deployment::of(&topology),
                Err(_) => Deployment::default(),
            };
            let result = DeploymentResult::Done;
            self.deployments.insert(0, Deployment { number, result, version: Some(number), ..deployment });
        }
    }
}
