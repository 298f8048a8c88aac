//! The options of `deploy` and `rollback`.

use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::deploy::{Options, Refusal};
use crate::template::Templates;
use clap::builder::{PossibleValue, PossibleValuesParser};

use super::image;
use crate::cli::connection::ConnectionArgs;
use crate::cli::help::OVERRIDES;
use crate::cli::input::Input;
use crate::cli::project::SourceArgs;
use crate::cli::{Failure, Format};

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  rancher-gen deploy cluster.yaml --secrets secrets.env
  rancher-gen deploy cluster.yaml --dry-run
  rancher-gen deploy cluster.yaml --image web=example.com/shop:1.2 --yes

  # In CI:
  rancher-gen deploy cluster.yaml --yes --rollback-on-failure

  # Secrets from a secret manager:
  ansible-vault view secrets.yaml | rancher-gen deploy cluster.yaml --secrets -

Queries the state of all nodes, prints the steps that make them match the file,
and runs those steps after you confirm. After an interruption, run the same
command again to finish the remaining steps.
`rancher-gen schema deploy` prints the JSON Schema.

Exit codes:
  0  the nodes match the file and are healthy, or a dry run found no obstacle
  1  the operation was refused, or a step failed
  3  the file has errors")]
pub(in crate::cli) struct Args {
    /// Read secrets from this file, or `-` for standard input: NAME=VALUE lines, or YAML or JSON as for the
    /// playbook. A file encrypted with sops or age is decrypted. Nodes keep the secrets that they already
    /// have, but a build needs its secrets each time. Can be repeated
    #[arg(long, value_name = "FILE")]
    pub(super) secrets: Vec<PathBuf>,
    /// Change the image of a service. The file is updated after you confirm the deployment. Can be repeated
    #[arg(long, value_name = "SERVICE=IMAGE", value_parser = image::parse)]
    pub(super) image: Vec<(String, String)>,
    /// Move the service to another node: stop it, and copy its data there
    #[arg(long = "move", value_name = "SERVICE", value_delimiter = ',', help_heading = OVERRIDES, hide_short_help = true)]
    pub(super) moves: Vec<String>,
    /// Upgrade the database to a new major version: block all writers, dump it with the old image, load and
    /// verify the dump with the new image, and keep the old files. The service must set `backup`
    #[arg(long, value_name = "SERVICE", value_delimiter = ',', conflicts_with = "rollback_on_failure", help_heading = OVERRIDES, hide_short_help = true)]
    pub(super) upgrade: Vec<String>,
    /// Start the service even if its data is gone, has not been copied or converted, or exists only in its
    /// backups
    #[arg(long, value_name = "SERVICE", value_delimiter = ',', help_heading = OVERRIDES, hide_short_help = true)]
    pub(in crate::cli) leave: Vec<String>,
    /// Uninstall the machine with this address, because a clone replaces it. The data remains on the
    /// uninstalled machine
    #[arg(long, value_name = "ADDRESS", value_delimiter = ',', conflicts_with = "rollback_on_failure", help_heading = OVERRIDES, hide_short_help = true)]
    pub(super) retire: Vec<Ipv4Addr>,
    /// Pull the service's image again, and deploy it if the tag now points to another build. With `build`,
    /// pull the base images, and rebuild even if the source is unchanged
    #[arg(long, value_name = "SERVICE", value_delimiter = ',')]
    pub(super) pull: Vec<String>,
    /// Release only this service's source. Services with another `build` keep their deployed images, and need no source.
    /// All other changes of the file are still deployed
    #[arg(long, value_name = "SERVICE", value_delimiter = ',', hide_short_help = true)]
    pub(super) only_build: Vec<String>,
    /// If a step fails, restore the earlier version even if a job or a new image may have changed data. The exit
    /// code is still 1
    #[arg(long)]
    pub(super) rollback_on_failure: bool,
    /// If a step fails, leave the new containers and configuration files in place, for example to look at them
    #[arg(long, conflicts_with = "rollback_on_failure", hide_short_help = true)]
    pub(super) no_rollback: bool,
    /// Install this many nodes at the same time, for example to start a new quorum on them. Default: one node
    /// first, then batches that leave two thirds of each service's replicas running
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(1..=64), hide_short_help = true)]
    pub(super) at_once: Option<u8>,
    /// Choose who runs the containers on nodes with a replaceable starter: the starter (managed) or the
    /// rendered files (static)
    #[arg(long, value_parser = ["managed", "static"], hide_short_help = true)]
    pub(super) mode: Option<String>,
    /// Extend the firewalls of the running nodes to also allow the traffic in the file, and change nothing
    /// else. Use this before a `terraform apply`
    #[arg(long, conflicts_with_all = ["secrets", "image", "moves", "upgrade", "leave", "retire", "pull", "only_build", "rollback_on_failure", "mode", "dry_run", "save_survey", "format"], hide_short_help = true)]
    pub(super) open_firewalls: bool,
    #[command(flatten)]
    pub(super) common: CommonArgs,
}

/// The options that `deploy` and `rollback` share.
#[derive(Debug, clap::Args)]
#[allow(clippy::struct_excessive_bools, reason = "the options are independent")]
pub(in crate::cli) struct CommonArgs {
    #[command(flatten)]
    pub(in crate::cli) input: Input,
    /// Print the plan, and change nothing
    #[arg(long)]
    pub(super) dry_run: bool,
    /// Do not ask for confirmation
    #[arg(long, short)]
    pub(super) yes: bool,
    /// Stop the service on a node even if it is already down on another node
    #[arg(long, value_name = "SERVICE", value_delimiter = ',', help_heading = OVERRIDES, hide_short_help = true)]
    pub(super) interrupt: Vec<String>,
    /// Leave out a node, for example one that does not answer
    #[arg(long, value_name = "NODE", value_delimiter = ',', help_heading = OVERRIDES, hide_short_help = true)]
    pub(super) skip: Vec<String>,
    /// Use the node's machine even if it belongs to another cluster, or is a clone of another machine
    #[arg(long, value_name = "NODE", value_delimiter = ',', help_heading = OVERRIDES, hide_short_help = true)]
    adopt: Vec<String>,
    /// Take the lock from another deployment. The other deployment finishes its current step, and makes no
    /// further changes
    #[arg(long, conflicts_with = "dry_run", help_heading = OVERRIDES, hide_short_help = true)]
    take_lock: bool,
    /// Accept one kind of risk that a refusal has named
    #[arg(long, value_name = "ID", value_delimiter = ',', value_parser = risks(Refusal::ALL), help_heading = OVERRIDES, hide_short_help = true)]
    accept: Vec<String>,
    /// Accept edited-files, firewall-removal, other-authority, ufw, shared-data and take-over-data at once. This can
    /// lose data: prefer --accept
    #[arg(long, help_heading = OVERRIDES, hide_short_help = true)]
    pub(super) force: bool,
    /// Save the survey (the state that the nodes report) in this file, without secrets, for
    /// `rancher-gen replay`
    #[arg(long, value_name = "FILE", hide_short_help = true)]
    save_survey: Option<PathBuf>,
    /// A folder of templates that override the built-in ones
    #[arg(long, value_name = "DIR", hide_short_help = true)]
    pub(super) templates: Option<PathBuf>,
    /// Output format. With JSON, the human-readable text goes to standard error
    #[arg(long, value_enum, default_value_t)]
    pub(super) format: Format,
    #[command(flatten)]
    pub(in crate::cli) sources: SourceArgs,
    #[command(flatten)]
    pub(in crate::cli) connection: ConnectionArgs,
}

/// Returns the ids that `--accept` takes, each with the risk that it accepts. The help has only `listed`.
pub(super) fn risks(listed: &[Refusal]) -> PossibleValuesParser {
    let mut values = Vec::new();
    for refusal in Refusal::ALL {
        if let Some(risk) = refusal.accepted_risk() {
            values.push(PossibleValue::new(refusal.id()).help(risk).hide(!listed.contains(refusal)));
        }
    }
    PossibleValuesParser::new(values)
}

impl Args {
    /// Returns the arguments of a deployment for a command that has none of the further options of `deploy`.
    pub(in crate::cli) const fn plain(common: CommonArgs, secrets: Vec<PathBuf>) -> Self {
        Self {
            common,
            secrets,
            image: Vec::new(),
            moves: Vec::new(),
            upgrade: Vec::new(),
            leave: Vec::new(),
            pull: Vec::new(),
            only_build: Vec::new(),
            retire: Vec::new(),
            at_once: None,
            mode: None,
            open_firewalls: false,
            rollback_on_failure: false,
            no_rollback: false,
        }
    }

    pub(super) fn options(&self) -> Options {
        let mut options = self.common.options();
        (options.moves, options.leave, options.pull) =
            (self.moves.clone(), self.leave.clone(), self.pull.clone());
        (options.mode, options.at_once) = (self.mode.clone(), self.at_once.unwrap_or_default().into());
        options.upgrade.clone_from(&self.upgrade);
        options.only_build.clone_from(&self.only_build);
        options.retire.clone_from(&self.retire);
        options.secrets_files.clone_from(&self.secrets);
        options.rollback_on_failure = self.rollback_on_failure;
        options.no_rollback = self.no_rollback;
        options.repository =
            self.common.input.file().and_then(Path::parent).map(|folder| Path::new(".").join(folder));
        options.folder = options.repository.clone().unwrap_or_default();
        options
    }
}

impl CommonArgs {
    /// Returns the options with which `trial up` deploys.
    pub(in crate::cli) fn for_trial(input: Input, sources: SourceArgs, templates: Option<PathBuf>) -> Self {
        Self {
            input,
            dry_run: false,
            yes: true,
            interrupt: Vec::new(),
            skip: Vec::new(),
            adopt: Vec::new(),
            take_lock: false,
            // The nodes lack the volumes of the projects in `takes-over`, which are on the real servers.
            // A trial follows its one user to any branch and any secrets.
            accept: ["take-over-data", "stale-checkout", "old-secret"].map(str::to_owned).into(),
            force: false,
            save_survey: None,
            templates,
            format: Format::Human,
            sources,
            connection: ConnectionArgs::for_trial(),
        }
    }

    pub(in crate::cli) fn options(&self) -> Options {
        let mut options = Options::default();
        (options.interrupt, options.skip) = (self.interrupt.clone(), self.skip.clone());
        (options.adopt, options.accept) = (self.adopt.clone(), self.accept.clone());
        (options.dry_run, options.force) = (self.dry_run, self.force);
        options.take_lock = self.take_lock;
        options.save_survey.clone_from(&self.save_survey);
        options
    }

    pub(in crate::cli) fn templates(&self) -> Result<Arc<Templates>, Failure> {
        crate::cli::render::templates(self.templates.as_deref()).map(Arc::new)
    }
}
