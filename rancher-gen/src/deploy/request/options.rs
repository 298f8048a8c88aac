//! The user's decisions about a deployment.

use std::net::Ipv4Addr;
use std::path::PathBuf;

use rancher_topology::Topology;
use rancher_topology::topology::Service;
use serde::{Deserialize, Serialize};

use crate::deploy::refusal::{Consent, Refusal};
use crate::error::Error;
use crate::exit::Exit;
use crate::find::{node, service};

/// The options of a deployment. The default accepts no [`Obstacle`](crate::deploy::Obstacle).
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
#[non_exhaustive]
#[allow(clippy::struct_excessive_bools, reason = "the options are independent")]
pub struct Options {
    /// The services whose data is copied to their new nodes.
    pub moves: Vec<String>,
    /// The services that may start without their data.
    pub leave: Vec<String>,
    /// The databases that get another major version, and whose data is loaded from a dump for that.
    pub upgrade: Vec<String>,
    /// True to take the locks from another deployment, which then changes nothing more.
    pub take_lock: bool,
    /// The services that may lose their last instance or their quorum.
    pub interrupt: Vec<String>,
    /// The nodes that stay as they are.
    pub skip: Vec<String>,
    /// The nodes whose machines may come from another cluster, or be copies of other machines.
    pub adopt: Vec<String>,
    /// The addresses of the machines that are uninstalled, because copies of them take their place.
    pub retire: Vec<Ipv4Addr>,
    /// The ids of further obstacles that are accepted, such as `edited-files`.
    pub accept: Vec<String>,
    /// The services whose tags are fetched again from their registries. With `build`, the base images are.
    pub pull: Vec<String>,
    /// The services whose source is released, or none for all. Services with another `build` keep their deployed images.
    pub only_build: Vec<String>,
    /// The number of nodes that are installed at the same time. With 0, the planner chooses batches that keep the services available.
    pub at_once: usize,
    /// `managed` or `static`, for nodes that have both modes.
    pub mode: Option<String>,
    /// True to plan, and change nothing.
    pub dry_run: bool,
    /// True to restore the earlier version after any failed step. By default, that happens only if an installation has failed,
    /// and the new version cannot have changed any data.
    pub rollback_on_failure: bool,
    /// True to leave the failed version in place, for example to look at it.
    pub no_rollback: bool,
    /// A folder in the Git work tree whose commit the history names.
    pub repository: Option<PathBuf>,
    /// The folder of the topology file, in which the paths of `build` start. Default: the current folder.
    pub folder: PathBuf,

    /// A file for the answers of the nodes, from which [`replay`](crate::deploy::replay) makes the plan again.
    pub save_survey: Option<PathBuf>,
    /// `--force`.
    pub(crate) force: bool,
    /// The values of `--secrets`, for the advice after an interruption.
    #[serde(skip)]
    pub(crate) secrets_files: Vec<PathBuf>,
}

impl Options {
    /// Adds the option that an obstacle names.
    pub fn add(&mut self, consent: Consent) {
        match consent {
            Consent::Move(name) => self.moves.push(name),
            Consent::Leave(name) => self.leave.push(name),
            Consent::Interrupt(names) => self.interrupt.extend(names),
            Consent::Skip(names) => self.skip.extend(names),
            Consent::Adopt(names) => self.adopt.extend(names),
            Consent::Accept(ids) => self.accept.extend(ids),
            Consent::Upgrade(name) => self.upgrade.push(name),
            Consent::TakeLock => self.take_lock = true,
            Consent::Retire(addresses) => self.retire.extend(addresses),
        }
    }

    /// Returns the options that a second attempt needs too. It leaves out the options that give something up: a refusal names
    /// them again if the risk still exists.
    pub(in crate::deploy) fn words_to_repeat(&self, brings_secrets: bool) -> Vec<String> {
        let mut words = Vec::new();
        for (option, names) in
            [("--move", &self.moves), ("--skip", &self.skip), ("--only-build", &self.only_build)]
        {
            if !names.is_empty() {
                words.extend([option.to_owned(), names.join(",")]);
            }
        }
        if let Some(mode) = &self.mode {
            words.extend(["--mode".to_owned(), mode.clone()]);
        }
        if self.at_once > 0 {
            words.extend(["--at-once".to_owned(), self.at_once.to_string()]);
        }
        if brings_secrets {
            for path in &self.secrets_files {
                let is_pipe = path.as_os_str() == "-" || path.starts_with("/dev");
                let word = if is_pipe { "SECRETS".to_owned() } else { path.display().to_string() };
                words.extend(["--secrets".to_owned(), word]);
            }
        }
        words
    }

    /// Checks that the options name services and nodes of a topology.
    pub(super) fn check(&self, topology: &Topology) -> Result<(), Error> {
        for name in self.moves.iter().chain(&self.leave).chain(&self.pull) {
            service(topology, name)?;
        }
        self.check_only_build(topology)?;
        for name in self.skip.iter().chain(&self.adopt) {
            node(name, topology)?;
        }
        Ok(())
    }

    fn check_only_build(&self, topology: &Topology) -> Result<(), Error> {
        for name in &self.only_build {
            if topology[service(topology, name)?].build().is_none() {
                return Err(Error::said(
                    Exit::Usage,
                    format!("--only-build names {name}, which has no `build`"),
                )
                .and("name a service that is built from source"));
            }
        }
        for name in &self.pull {
            if self.keeps_build_of(topology, &topology[service(topology, name)?]) {
                return Err(Error::said(
                    Exit::Usage,
                    format!("--pull builds {name}, and --only-build leaves it out"),
                )
                .and("name it in both options, or in neither"));
            }
        }
        Ok(())
    }

    /// True if `only_build` leaves out the source of a service. A migration shares its `build` with its application, so both go together.
    pub(in crate::deploy) fn keeps_build_of(&self, topology: &Topology, service: &Service) -> bool {
        if self.only_build.is_empty() || service.build().is_none() {
            return false;
        }
        let mut users = topology.services.iter().filter(|user| user.build() == service.build());
        !users.any(|user| self.only_build.iter().any(|name| name == user.name.as_str()))
    }

    pub(in crate::deploy) fn skips(&self, node: &str) -> bool {
        self.skip.iter().any(|name| name == node)
    }

    pub(in crate::deploy) fn accepts(&self, refusal: Refusal) -> bool {
        self.accept.iter().any(|id| id == refusal.id())
    }
}
