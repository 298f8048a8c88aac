//! The requests that change the installed version of a node.

use itertools::Itertools as _;
use serde::{Deserialize, Serialize};

use super::kubernetes::ServerStart;
use super::{Done, Input, Invocation, NodeRequest, Prerequisite, Remarks};

/// Lets the firewall also allow the traffic of the new files.
#[derive(Debug)]
pub(crate) struct OpenFirewall;

impl NodeRequest for OpenFirewall {
    type Reply = Done;

    fn invocation(&self) -> Invocation<'_> {
        Invocation::locked(&["--open"])
    }
}

/// Lets the proxy apply further restrictions, also after an installation or a reboot, until `RemoveGates`.
#[derive(Debug)]
pub(crate) struct AddGates {
    pub(crate) rows: Vec<String>,
}

impl NodeRequest for AddGates {
    type Reply = Done;

    fn invocation(&self) -> Invocation<'_> {
        Invocation { input: Input::Text(self.rows.join("\n") + "\n"), ..Invocation::locked(&["--add-gates"]) }
    }
}

/// Leaves the proxy with the rules of its installed version alone.
#[derive(Debug)]
pub(crate) struct RemoveGates;

impl NodeRequest for RemoveGates {
    type Reply = Done;

    fn invocation(&self) -> Invocation<'_> {
        Invocation::locked(&["--remove-gates"])
    }
}

/// Starts the new version of a container beside it, and gives it the clients until an installation or a restart has ended.
#[derive(Debug)]
pub(crate) struct StartStandIn {
    pub(crate) container: String,
}

impl NodeRequest for StartStandIn {
    type Reply = Remarks;

    fn invocation(&self) -> Invocation<'_> {
        Invocation::locked(&["--stand-in", &self.container])
    }
}

/// Works on stand-ins at the other port of their sites. The next installation makes them the regular containers.
#[derive(Debug)]
pub(crate) struct RunBeside {
    pub(crate) steps: Vec<BesideStep>,
    pub(crate) containers: Vec<String>,
    /// The ones among them whose stand-ins are temporary instead.
    pub(crate) starting_twice: Vec<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum BesideStep {
    /// Starts them behind a closed port.
    Start,
    /// Waits until they pass their health checks, and have run for some seconds.
    Observe,
    /// Opens their ports as soon as they pass their health checks.
    Serve,
    /// Checks that they are still healthy after their first clients.
    Confirm,
    /// Removes the ones whose old containers can still get clients.
    Withdraw,
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct BesideReport {
    /// `ADDRESS:OLD-PORT:NEW-PORT` for each stand-in that serves.
    pub(crate) switches: Vec<String>,
    pub(crate) downgrades: Vec<Downgrade>,
}

/// A container that has to start twice, for a reason that only its node knows.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Downgrade {
    pub(crate) container: String,
    /// The id of a `ReplacementReason`.
    pub(crate) reason: String,
    /// The message of Docker or Compose, or nothing.
    pub(crate) message: String,
}

impl NodeRequest for RunBeside {
    type Reply = BesideReport;

    fn invocation(&self) -> Invocation<'_> {
        let mut words = self.steps.iter().map(|step| match step {
            BesideStep::Start => "start",
            BesideStep::Observe => "observe",
            BesideStep::Serve => "serve",
            BesideStep::Confirm => "confirm",
            BesideStep::Withdraw => "withdraw",
        });
        let steps = words.join(",");
        let mut invocation = Invocation::locked(&["--beside", &steps, &self.containers.join(",")]);
        if self.steps.contains(&BesideStep::Start) {
            invocation.repeat("--twice", &self.starting_twice);
        }
        invocation
    }
}

/// Installs the new files. A new firewall stops it until `ConfirmFirewall`.
#[derive(Debug)]
pub(crate) struct Install {
    /// With this list, the node runs no job, and the services that wait for another job stay as they are.
    pub(crate) succeeded_jobs: Option<Vec<String>>,
    /// The services that stay as they are, even if the new files lack them.
    pub(crate) held: Vec<String>,
    pub(crate) server_start: Option<ServerStart>,
}

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
pub(crate) struct Installed {
    pub(crate) next: Option<Next>,
    /// The work that is left to the user.
    pub(crate) to_do: Vec<String>,
}

/// The request that has to follow an installation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Next {
    Confirm,
    Restart,
    /// Members of a new quorum wait for members on other nodes.
    Quorum,
}

impl NodeRequest for Install {
    type Reply = Installed;

    fn invocation(&self) -> Invocation<'_> {
        let mut invocation = Invocation::locked(&[]);
        invocation.prerequisite = Prerequisite::DatabaseUsers;
        invocation.repeat("--keep", &self.held);
        if self.succeeded_jobs.is_some() {
            invocation.options.push("--hold".to_owned());
        }
        if let Some(start) = &self.server_start {
            invocation.prerequisite = Prerequisite::FoundedCluster;
            invocation.options.extend(start.options());
        }
        invocation.repeat("--succeeded", self.succeeded_jobs.as_deref().unwrap_or_default());
        invocation
    }
}

/// Keeps the new firewall, and installs the rest.
#[derive(Debug)]
pub(crate) struct ConfirmFirewall;

impl NodeRequest for ConfirmFirewall {
    type Reply = Installed;

    fn invocation(&self) -> Invocation<'_> {
        Invocation { reconnects: true, ..Invocation::locked(&["--confirm"]) }
    }
}

/// Brings the earlier firewall back.
#[derive(Debug)]
pub(crate) struct RevertFirewall;

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct RevertedFirewall {
    #[serde(rename = "changed")]
    pub(crate) is_reverted: bool,
}

impl NodeRequest for RevertFirewall {
    type Reply = RevertedFirewall;

    fn invocation(&self) -> Invocation<'_> {
        Invocation::locked(&["--revert"])
    }
}

/// Restarts the containers whose configuration files have changed, and waits until all services are healthy.
#[derive(Debug)]
pub(crate) struct RestartOutdated;

impl NodeRequest for RestartOutdated {
    type Reply = Done;

    fn invocation(&self) -> Invocation<'_> {
        Invocation::locked(&["--restart"])
    }
}

/// Gives containers the configuration files of the last healthy version again, unless they have proven the new ones.
#[derive(Debug)]
pub(crate) struct RestoreFiles {
    pub(crate) containers: Vec<String>,
}

/// The answer to [`RestoreFiles`].
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct RestoredFiles {
    pub(crate) changed: bool,
}

impl NodeRequest for RestoreFiles {
    type Reply = RestoredFiles;

    fn invocation(&self) -> Invocation<'_> {
        Invocation::locked(&["--restore-files", &self.containers.join(",")])
    }
}

/// Erases the secrets of a machine that is uninstalled.
#[derive(Debug)]
pub(crate) struct EraseSecrets {
    /// The secrets that other nodes have. The machine keeps any other one.
    pub(crate) names: Vec<String>,
}

impl NodeRequest for EraseSecrets {
    type Reply = Done;

    fn invocation(&self) -> Invocation<'_> {
        // The comma keeps the operand from being empty.
        Invocation::locked(&["--erase-secrets", &(self.names.join(",") + ",")])
    }
}

/// Removes the services and their files. The data stays, and so does the firewall, unless `firewall-removal` is accepted.
#[derive(Debug)]
pub(crate) struct Uninstall;

impl NodeRequest for Uninstall {
    type Reply = Done;

    fn invocation(&self) -> Invocation<'_> {
        Invocation::locked(&["--uninstall"])
    }
}
