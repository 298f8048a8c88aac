//! `rancher-gen deploy`, and the parts that `rollback` and `kubernetes` share with it.

mod image;
mod live_lines;
mod log_lines;
pub(super) mod maintenance;
mod options;
mod printer;
mod terminal;

use std::path::{Path, PathBuf};

use crate::deploy::{self, Options, Request, Restore, Secrets, Version};
use crate::exit::Exit;
use crate::report::{Source, human_report, human_summary};
use rancher_topology::document::Deploy;
use rancher_topology::lint::Report;
use rancher_topology::{Severity, Topology};

use super::Failure;
use super::simulate::words::listed;

pub(super) use options::{Args, CommonArgs};
pub(super) use printer::{Kind, Run, refusal};
pub(super) use terminal::on_interruption;

pub(super) fn run(args: &Args) -> Result<Exit, Failure> {
    run_with(args, &Request::deployment(&args.options()), &[])
}

/// Deploys a file for a request. `other_secrets` are the files with the secrets of another environment.
pub(super) fn run_with(args: &Args, request: &Request, other_secrets: &[PathBuf]) -> Result<Exit, Failure> {
    let (common, options) = (&args.common, &args.options());
    let file = common.input.file();
    if file.is_none() && (!args.image.is_empty() || args.secrets.iter().any(|path| path.as_os_str() == "-")) {
        return Err(Failure::said(
            Exit::Usage,
            "--image and `--secrets -` need the topology in a file, not on standard input",
        ));
    }
    let read = common.input.text()?;
    let text = if args.image.is_empty() {
        read.source.text.clone()
    } else {
        image::edit(&read.source.text, common.input.environment(), &args.image)?
    };
    let source = Source { name: read.source.name.clone(), text };
    let report =
        common.input.look(&source, read.broken.clone(), Some(&common.sources.project(&common.input)));
    if report.worst() == Some(Severity::Warning) {
        super::tell(&human_summary(&source, &report, true));
    }
    let topology = without_errors(&source, report)?;
    common.sources.check_builds(&common.input, &topology)?;
    request.check(&topology, options)?;
    let needs_ssh = !other_secrets.is_empty() || matches!(request.source(), Some(deploy::Source::File(_)));
    if needs_ssh && *topology.deploy == Deploy::SystemsManager {
        return Err(Failure::said(
            Exit::Usage,
            "--from-file and --from-secrets need ssh, and these nodes use Systems Manager",
        ));
    }
    let trial = common.connection.trial(&common.input, &topology)?;
    let mut secrets = read_secrets(args, &topology)?;
    if !other_secrets.is_empty() {
        secrets.use_for_other_storage(&Secrets::read(other_secrets)?)?;
    }
    secrets.check_builds(&topology, &options.folder)?;
    if let unused @ [_, ..] = &secrets.unused(&topology)[..] {
        super::tell(&format!(
            "warning: no service uses these secrets, so they are ignored: {}\n",
            listed(unused)
        ));
    }
    let version = Version::new(topology, source.text.clone(), &common.templates()?)?;
    let mut edited = file.filter(|_| source.text != read.source.text);
    let mut random_secrets = Vec::new();
    if let Some(trial) = trial {
        random_secrets = trial.prepare_deployment(version.topology(), request, options, &mut secrets)?;
        if let Some(path) = edited.take() {
            super::tell(&format!(
                "note: only the trial gets the new image, and {} stays as it is\n",
                path.display()
            ));
        }
    }
    let edit = || match edited {
        Some(path) => super::fix::write(path, &read, &source.text)
            .map(|()| super::tell(&format!("{} has the new image now\n", path.display()))),
        None => Ok(()),
    };
    let mut run = Run::new(common, version.topology())?;
    if let Some(restore) = request.restore() {
        name_restore(&mut run, restore, version.topology().environment.as_deref());
    }
    if args.open_firewalls {
        return open_firewalls(&run, &version, options);
    }
    if let Err(failure) = run.cluster.check_applied(&version, options) {
        // Terraform needs the edit before there can be a plan to confirm.
        if let Some(path) = edited.filter(|_| !common.dry_run) {
            let question =
                format!("Terraform has to apply the new image first. Write it into {}?", path.display());
            if !common.yes && !terminal::confirm(&question)? {
                return Err(Failure::said(Exit::No, "nothing was changed"));
            }
            edit()?;
        }
        let file = file.unwrap_or(Path::new("FILE")).to_string_lossy();
        let commands = common.connection.access(&common.input, version.topology())?.commands(
            version.topology(),
            &file,
            common.templates.as_deref(),
        );
        let failure = failure.and("run these commands, and then this one again:");
        return Err(commands.into_iter().fold(failure, Failure::and));
    }
    let report = run.cluster.install(&version, &secrets, request, options, &|plan| {
        let starts = run.confirm(plan, !options.moves.is_empty())?;
        if starts {
            edit()?;
        }
        Ok(starts)
    })?;
    let exit = run.finish(&report)?;
    if let Some(trial) = trial
        && !common.dry_run
    {
        trial.finish_deployment(version.topology(), &report, &random_secrets)?;
    }
    Ok(exit)
}

/// Returns the topology of a report, or prints its errors.
pub(super) fn without_errors(source: &Source, report: Report) -> Result<Topology, Failure> {
    if report.worst() == Some(Severity::Error) {
        super::tell(&human_report(source, &report, true));
        return Err(Failure::said(
            Exit::Topology,
            "nothing was changed: fix each error, or accept it with `allow: {ID: REASON}`",
        ));
    }
    report.topology.ok_or_else(|| Failure::Topology(source.clone(), report.findings))
}

/// Gives a restore or an upgrade its name in the messages. Between two environments, the question names the direction.
fn name_restore(run: &mut Run<'_>, restore: &Restore, environment: Option<&str>) {
    run.kind = match restore.source {
        deploy::Source::LastDump => Kind::Upgrade,
        deploy::Source::SetAside => Kind::Undo,
        _ => Kind::Restore,
    };
    if let (deploy::Source::Environment(from), Some(to)) = (&restore.source, environment) {
        run.question =
            format!("Replace the data of {} in {to} with the data from {from}?", listed(&restore.services));
    }
}

/// Nodes that use Systems Manager read Parameter Store, so only their builds can get secrets from a file.
fn read_secrets(args: &Args, topology: &Topology) -> Result<Secrets, Failure> {
    if *topology.deploy != Deploy::SystemsManager || args.secrets.is_empty() {
        return Secrets::read(&args.secrets);
    }
    let refusal = Failure::said(
        Exit::Usage,
        "--secrets is for ssh and for builds, and these nodes read their secrets from Parameter Store",
    );
    let remedy = "`deploy` prints the command that creates each missing parameter";
    let mut builds = topology.services.iter().filter_map(|service| service.build());
    if builds.all(|build| build.secrets.is_empty()) {
        return Err(refusal.and(format!("leave it out: {remedy}")));
    }
    let mut secrets = Secrets::read(&args.secrets)?;
    let of_nodes = secrets.limit_to_builds(topology);
    if !of_nodes.is_empty() {
        return Err(refusal.and(format!("remove {} from the file: {remedy}", listed(&of_nodes))));
    }
    Ok(secrets)
}

fn open_firewalls(run: &Run<'_>, version: &Version, options: &Options) -> Result<Exit, Failure> {
    let (open, all) = (run.cluster.open_firewalls(version, options)?, version.topology().nodes.len());
    super::print(&format!(
        "the firewalls of {open} of {all} nodes allow both the old and the new traffic, until the next deployment\n"
    ))?;
    Ok(Exit::Done)
}
