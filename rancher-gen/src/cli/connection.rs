//! The options that lead to the nodes.

use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

use crate::deploy::{Cluster, Event};
use crate::remote::{Access, Connection};
use rancher_topology::Topology;

use super::Failure;
use super::input::Input;
use super::trial::{self, Trial};

/// The options of the commands that connect to the nodes.
#[derive(Debug, Default, clap::Args)]
#[command(next_help_heading = "Connection")]
pub(super) struct ConnectionArgs {
    /// Log in as this user, who must be root or have passwordless sudo [default: from the ssh configuration;
    /// on AWS, the user of the machine image]
    #[arg(long, value_name = "NAME")]
    user: Option<String>,
    /// Use this ssh configuration file instead of ~/.ssh/config
    #[arg(long, value_name = "FILE")]
    ssh_config: Option<PathBuf>,
    /// On AWS: the rendered folder in which Terraform or OpenTofu was applied [default: rendered, or rendered/ENVIRONMENT]
    #[arg(long, value_name = "DIR", hide_short_help = true)]
    rendered: Option<PathBuf>,
    /// On AWS: read the saved `terraform output -json`, or its output `deployment`, instead of the state
    #[arg(long, value_name = "FILE", conflicts_with = "rendered", hide_short_help = true)]
    deployment: Option<PathBuf>,
    /// Use the nodes of `rancher-gen trial up` on this machine, and not the real ones. The trial has its own login
    #[arg(long, conflicts_with_all = ["rendered", "deployment"])]
    trial: bool,
    #[arg(skip)]
    entered: OnceLock<Trial>,
}

impl ConnectionArgs {
    pub(super) fn for_trial() -> Self {
        Self { trial: true, ..Self::default() }
    }

    /// Returns the running trial of the file, if the command is meant for it.
    pub(super) fn trial(&self, input: &Input, topology: &Topology) -> Result<Option<&Trial>, Failure> {
        if !self.trial {
            return Ok(None);
        }
        if let Some(entered) = self.entered.get() {
            // `serve` follows the edits of the file, and one of them could lead to real servers.
            trial::limits::check(topology)?;
            return Ok(Some(entered));
        }
        let entered = Trial::enter(input, topology)?;
        Ok(Some(self.entered.get_or_init(|| entered)))
    }

    pub(super) fn access(&self, input: &Input, topology: &Topology) -> Result<Access, Failure> {
        if let Some(trial) = self.trial(input, topology)? {
            return Ok(trial.access());
        }
        let mut access = Access::default();
        (access.user, access.ssh_config) = (self.user.clone(), self.ssh_config.clone());
        (access.rendered, access.deployment) = (self.rendered.clone(), self.deployment.clone());
        Ok(access)
    }

    /// Returns a cluster whose waits go to the standard error.
    pub(super) fn cluster<'t>(&self, input: &Input, topology: &'t Topology) -> Result<Cluster<'t>, Failure> {
        Cluster::open(topology, self.access(input, topology)?, |event| {
            if let Event::Notice(text) = event {
                super::tell(&format!("{text}\n"));
            }
        })
    }

    pub(super) fn open(&self, input: &Input, topology: &Topology) -> Result<Box<dyn Connection>, Failure> {
        self.access(input, topology)?.open(topology, Arc::new(super::tell))
    }
}
