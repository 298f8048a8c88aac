//! Nodes and load balancers on AWS, through the AWS CLI and the outputs of Terraform.
//!
//! Systems Manager stores what it carries, so it gets only fixed scripts. Input and output travel through the bucket. `applied`
//! reads Terraform's state, and `published` finds its description in the bucket.

mod applied;
mod balancers;
mod cli;
mod commands;
mod published;
mod release;
mod systems_manager;
mod target_health;
#[cfg(test)]
mod tests;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::exit::Exit;
use rancher_topology::Topology;
use rancher_topology::document::Deploy;

use super::{Access, Error, Notify, quoted};
use crate::environment;
use applied::Applied;
use cli::{Cli, Program};

pub(crate) use balancers::{AwsBalancers, MustPass};
pub(crate) use systems_manager::SystemsManager;

impl Access {
    fn applied(&self, topology: &Topology, notify: &Notify) -> Result<Applied, String> {
        let applied = self.read(topology, notify)?;
        // A state from before the first environment has none. Its nodes are checked when they are contacted.
        match &applied.environment {
            Some(owner) if Some(owner.as_str()) != topology.environment.as_deref() => {
                Err(format!("the applied environment is {owner}"))
            }
            _ => Ok(applied),
        }
    }

    fn folder(&self, topology: &Topology) -> PathBuf {
        self.rendered.clone().unwrap_or_else(|| environment::default_folder(topology.environment.as_deref()))
    }

    fn read(&self, topology: &Topology, notify: &Notify) -> Result<Applied, String> {
        let Some(file) = &self.deployment else {
            environment::check_folder(&self.folder(topology), topology.environment.as_deref())
                .map_err(|failure| failure.message())?;
            let folder = self.folder(topology).join("terraform");
            return Applied::of_folder(&folder).or_else(|no_state| {
                let may_search = self.rendered.is_none()
                    && *topology.deploy == Deploy::SystemsManager
                    && !is_in_use(&folder);
                let Some(region) = topology.region().filter(|_| may_search) else { return Err(no_state) };
                let cli: Arc<dyn Cli> = Arc::new(Program::new(region));
                let applied =
                    published::find(&cli, topology).map_err(|reason| format!("{no_state}, and {reason}"))?;
                if let Some(own) = &applied.deployment {
                    notify(&format!("found the cluster by its tags, in the bucket {}", own.bucket));
                }
                Ok(applied)
            });
        };
        let text = std::fs::read(file).map_err(|error| error.to_string());
        text.and_then(|text| Applied::read(&text)).map_err(|reason| format!("{}: {reason}", file.display()))
    }

    pub(super) fn systems_manager(
        &self,
        topology: &Topology,
        notify: Arc<Notify>,
    ) -> Result<SystemsManager, Error> {
        let found = self.applied(topology, &*notify).and_then(|applied| match applied.deployment {
            Some(deployment)
                if deployment.topology.as_ref().is_some_and(|name| name != topology.name.as_str()) =>
            {
                Err(format!("the applied cluster is {}", deployment.topology.unwrap_or_default()))
            }
            Some(deployment) => Ok((deployment, applied.instances)),
            None => Err("there is no output `deployment`".to_owned()),
        });
        let (deployment, instances) = found.map_err(|reason| {
            let failure = Error::said(
                Exit::No,
                format!("Terraform does not name the nodes of {}: {reason}", topology.name),
            );
            let failure =
                failure.and("name the applied folder with --rendered, or a saved output with --deployment");
            self.commands(topology, "FILE", None)
                .into_iter()
                .fold(failure.and("to create the nodes:"), Error::and)
        })?;
        Ok(SystemsManager::new(Arc::new(Program::new(&deployment.region)), deployment, instances, notify))
    }

    /// Returns the load balancers of nodes that are reached over ssh.
    pub(crate) fn balancers(&self, topology: &Topology) -> Result<AwsBalancers, String> {
        let region = topology.region().ok_or("the topology has no region")?;
        AwsBalancers::of_outputs(Arc::new(Program::new(region)), topology, &self.applied(topology, &|_| ())?)
    }

    /// Returns the commands that apply a topology file, as indented lines.
    pub(crate) fn commands(&self, topology: &Topology, file: &str, templates: Option<&Path>) -> Vec<String> {
        let (file, folder) = (
            quoted(file) + &environment::option(topology.environment.as_deref()),
            self.folder(topology).display().to_string(),
        );
        let templates = templates.map(|path| format!(" --templates {}", quoted(&path.display().to_string())));
        let mut lines = vec![format!(
            "  rancher-gen render {file} --out {}{}",
            quoted(&folder),
            templates.unwrap_or_default()
        )];
        match &self.deployment {
            None => {
                lines.push(format!("  terraform -chdir={} apply", quoted(&format!("{folder}/terraform"))));
            }
            Some(saved) => lines.extend([
                "  terraform apply".to_owned(),
                format!("  terraform output -json deployment >{}", quoted(&saved.display().to_string())),
            ]),
        }
        lines
    }
}

/// True if Terraform runs in a folder. Then only its state names the cluster: one with another `name_prefix` has the same tags.
fn is_in_use(folder: &Path) -> bool {
    let endings = [".terraform", ".tfstate", ".tfstate.d", ".tfvars", ".tfvars.json"];
    let mut entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    entries.any(|entry| endings.iter().any(|end| entry.file_name().to_string_lossy().ends_with(end)))
}

/// Returns whether an error of the AWS CLI is the lack of a permission. The CLI has one exit code for all errors of a service.
pub(crate) fn is_access_denied(error: &str) -> bool {
    error.contains("AccessDenied")
}
