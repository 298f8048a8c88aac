//! `rancher-gen reboot`, `restart`, `promote` and `uninstall`.

use crate::deploy::{End, Maintenance, Promotion, Reboot, Refusal, Report, Version};
use crate::exit::Exit;

use super::options::risks;
use super::printer::{Kind, error, summary};
use super::{CommonArgs, Run, terminal};
use crate::cli::Failure;

const OF_RESTARTS: &[Refusal] = &[Refusal::OtherBuild, Refusal::UnsavedData];

#[derive(Debug, clap::Subcommand)]
pub(in crate::cli) enum Command {
    /// Reboot the nodes one at a time, while the others keep serving
    #[command(mut_args(|option| for_maintenance(option, OF_RESTARTS)), after_help = "Examples:
  rancher-gen reboot cluster.yaml db-2
  rancher-gen reboot cluster.yaml --upgrade --if-needed --yes

Each node leaves its load balancers, or is drained in Kubernetes, and has to be
healthy before the next one stops. Nodes with active members reboot last. While
a node is down, the other nodes are compared with the predictions of `simulate`.

Exit codes:
  0  the nodes are back and healthy, or a dry run found no obstacle
  1  the operation was refused, or a step failed")]
    Reboot {
        /// Install operating system updates on each node first
        #[arg(long)]
        upgrade: bool,
        /// Reboot only the nodes that need it for an update, or that an interrupted run has not reached
        #[arg(long)]
        if_needed: bool,
        #[command(flatten)]
        common: CommonArgs,
        /// The nodes [default: all]
        #[arg(value_name = "NODE", help_heading = None)]
        nodes: Vec<String>,
    },
    /// Restart a service on one node after another
    #[command(mut_args(|option| for_maintenance(option, OF_RESTARTS)), after_help = "Examples:
  rancher-gen restart cluster.yaml web

It changes no file, image or secret.

Exit codes:
  0  all services are healthy afterwards, or a dry run found no obstacle
  1  the operation was refused, or a step failed")]
    Restart {
        #[command(flatten)]
        common: CommonArgs,
        /// A service of the file, either a container or a host process
        #[arg(help_heading = None)]
        service: String,
    },
    /// Make another member of a database its leader
    #[command(mut_args(|option| for_maintenance(option, &[Refusal::LostWrites])), after_help = "Examples:
  rancher-gen promote cluster.yaml db
  rancher-gen promote cluster.yaml db s2

A running leader first sends all its writes to the new one. If there is no
leader, `promote` refuses a member that may lack confirmed writes, unless you
add --accept lost-writes.

Exit codes:
  0  the member is the leader, or a dry run found no obstacle
  1  the promotion was refused, or the member did not become the leader")]
    Promote {
        #[command(flatten)]
        common: CommonArgs,
        /// A database with `placement`
        #[arg(help_heading = None)]
        database: String,
        /// The node of the new leader [default: the synchronous replica, or the member with the latest writes]
        #[arg(help_heading = None)]
        node: Option<String>,
    },
    /// Remove a cluster from its machines, and keep its data
    #[command(mut_args(|option| for_maintenance(option, &[Refusal::EditedFiles, Refusal::FirewallRemoval])), after_help = "Examples:
  rancher-gen uninstall cluster.yaml --dry-run

Removes the services, the installed files, the firewalls and the history. Data,
secrets and packages are kept.

Exit codes:
  0  nothing is installed any more, or a dry run found no obstacle
  1  the operation was refused, or a step failed")]
    Uninstall {
        #[command(flatten)]
        common: CommonArgs,
    },
}

/// Keeps the help of a shared option to the refusals that a command can raise. A script can pass the same options to all.
fn for_maintenance(option: clap::Arg, refusals: &[Refusal]) -> clap::Arg {
    match option.get_id().as_str() {
        "accept" => option.value_parser(risks(refusals)),
        "adopt" | "force" => option.hide(true),
        _ => option,
    }
}

pub(in crate::cli) fn run(command: Command) -> Result<Exit, Failure> {
    let (common, work, name, again) = match command {
        Command::Reboot { upgrade, if_needed, common, nodes } => {
            let mut reboot = Reboot::default();
            (reboot.nodes, reboot.upgrade, reboot.if_needed) = (nodes, upgrade, if_needed);
            (common, Maintenance::Reboot(reboot), "the reboot", "with --if-needed: it finishes the rest")
        }
        Command::Restart { common, service } => {
            (common, Maintenance::Restart(service), "the restart", "again")
        }
        Command::Promote { common, database, node } => {
            let mut promotion = Promotion::new(database);
            promotion.node = node;
            (common, Maintenance::Promote(promotion), "the promotion", "again")
        }
        Command::Uninstall { common } => {
            (common, Maintenance::Uninstall, "the removal", "again: it finishes the rest")
        }
    };
    perform(&common, &work, name, again)
}

/// `name` is the subject of the messages, and `again` says how to repeat the command.
pub(in crate::cli) fn perform(
    common: &CommonArgs,
    work: &Maintenance,
    name: &str,
    again: &str,
) -> Result<Exit, Failure> {
    let (source, report) = common.input.report(Some(&common.sources.project(&common.input)))?;
    let Some(topology) = report.topology else { return Err(Failure::Topology(source, report.findings)) };
    work.check(&topology)?;
    let version = Version::new(topology, source.text, &common.templates()?)?;
    let run = Run::new(common, version.topology())?;
    let report = run.cluster.maintain(&version, work, &common.options(), |plan| {
        let starts = run.confirm(plan, false)?;
        if starts {
            terminal::on_interruption(format!(
                "{name} is unfinished\n  When all nodes answer, run the same command {again}."
            ));
        }
        Ok(starts)
    })?;
    run.finish_with(&report, |report: &Report, seconds| match (report.result, work) {
        (End::Refused, _) if !report.errors.is_empty() => {
            error(&format!("{name} cannot start, and nothing was changed"), &report.errors, "")
        }
        (End::Failed, _) => error(
            &format!("{name} has stopped"),
            &report.errors,
            &format!("Correct the cause, and run the same command {again}."),
        ),
        (End::Done, Maintenance::Uninstall) => {
            format!("done in {seconds} s: the services are removed, and their data stays\n")
        }
        (End::Done, Maintenance::Promote(Promotion { database, .. })) => {
            let node = report.plan.tasks.first().map_or("", |task| task.node.as_str());
            format!("done in {seconds} s: {node} leads {database}\n")
        }
        (End::Done, Maintenance::StartCopy(copy)) => {
            format!("done in {seconds} s: the copy of {} is ready\n", copy.database)
        }
        (End::Unchanged, Maintenance::Promote(_)) => "nothing to do: that member leads already\n".to_owned(),
        (End::Unchanged, Maintenance::Uninstall) => "nothing to do: nothing is installed\n".to_owned(),
        (End::Unchanged, _) => "nothing to do\n".to_owned(),
        _ => summary(Kind::Deployment, report, seconds),
    })
}
