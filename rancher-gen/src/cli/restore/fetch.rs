//! `rancher-gen restore --fetch`: brings the dump of a backup to this machine.

use std::io::{BufReader, BufWriter, Write};
use std::path::Path;
use std::process::Stdio;

use crate::deploy::{Backup, Cluster, Refusal, Restore, Secrets, Version};
use crate::exit::Exit;
use rancher_topology::Topology;
use rancher_topology::topology::BackupMethod;

use super::Args;
use super::plain::{self, Contents};
use crate::cli::instances::environment_check;
use crate::cli::remote::{Host, quoted};
use crate::cli::{Failure, print};

pub(super) fn run(args: &Args, path: &Path) -> Result<Exit, Failure> {
    let common = &args.common;
    let [service] = &args.services[..] else {
        return Err(Failure::said(Exit::Usage, "a file has the data of one service"));
    };
    if path.exists() {
        return Err(Failure::said(Exit::Usage, format!("{} exists, so choose another name", path.display())));
    }
    let (source, report) = common.input.report(Some(&common.sources.project(&common.input)))?;
    let Some(topology) = report.topology else { return Err(Failure::Topology(source, report.findings)) };
    let version = Version::new(topology, source.text, &common.templates()?)?;
    let host = host_with_dumps(version.topology(), service, &common.options().skip)?;

    let cluster = Cluster::open(
        version.topology(),
        common.connection.access(&common.input, version.topology())?,
        |_| {},
    )?;
    let backup = choose(&cluster, &version, args)?;
    let contents = download(&cluster, &host, &backup, args.database.as_deref(), path)?;
    let file = path.display().to_string();
    print(&format!(
        "{file} has the dump of the backup {} of {service}, from {}\n{}",
        backup.id,
        backup.time,
        contents.directions(&file)
    ))?;
    Ok(Exit::Done)
}

fn host_with_dumps(topology: &Topology, service: &str, skip: &[String]) -> Result<Host, Failure> {
    let id = crate::find::service(topology, service)?;
    if topology.backup_of(id).is_some_and(|backup| matches!(backup.method, BackupMethod::Copy(_))) {
        return Err(Failure::said(
            Exit::Usage,
            format!("the backups of {service} are copies of its folders, and no dumps"),
        )
        .and("to get single files, use --beside"));
    }
    let mut hosts = topology[id].placement.iter().map(|node| Host::of(topology, *node));
    let host = hosts.find(|host| !skip.contains(&host.name));
    host.ok_or_else(|| Failure::said(Exit::Usage, format!("--skip leaves no node of {service}")))
}

/// Returns the backup that a restore would take. Other obstacles of that restore do not matter.
fn choose(cluster: &Cluster<'_>, version: &Version, args: &Args) -> Result<Backup, Failure> {
    let mut options = args.common.options();
    options.dry_run = true;
    let restore = Restore { backups: args.backup.clone(), ..Restore::new(&args.services) };
    options.folder =
        args.common.input.file().and_then(Path::parent).map_or_default(|folder| Path::new(".").join(folder));
    let plan = cluster.restore(version, &Secrets::default(), restore, &options, |_| Ok(false))?.plan;
    if let Some(chosen) = plan.backups.iter().find(|backup| backup.is_chosen) {
        return Ok(chosen.clone());
    }
    let mut failure = Failure::said(Exit::No, "no backup was fetched");
    for obstacle in plan
        .obstacles
        .iter()
        .filter(|obstacle| plan.backups.is_empty() || obstacle.refusal == Refusal::BackupChoice)
    {
        failure = obstacle.to_string().lines().fold(failure, Failure::and);
    }
    Err(failure.and("to see the list, run `restore` with --dry-run instead"))
}

/// The file gets its name only when it is complete, and only its owner can read it.
fn download(
    cluster: &Cluster<'_>,
    host: &Host,
    backup: &Backup,
    database: Option<&str>,
    path: &Path,
) -> Result<Contents, Failure> {
    let of_node =
        |reason: &str| Failure::said(Exit::No, format!("no backup was fetched from {}: {reason}", host.name));
    let of_file = |error: &std::io::Error| Failure::io(path.display(), error);
    let script = format!(
        "{}; [ -e /etc/rancher-gen/backup.sh ] || {{ echo 'deploy this node first' >&2; exit 1; }}; \
         bash /etc/rancher-gen/backup.sh restic {} --no-lock --no-cache --quiet dump {} /dump",
        environment_check(host),
        quoted(&backup.service),
        quoted(&backup.id)
    );
    let folder = Path::new(".").join(path.parent().unwrap_or(path));
    let mut file = tempfile::NamedTempFile::new_in(folder).map_err(|error| of_file(&error))?;
    let connection = cluster.connection().ok_or_else(|| of_node("it is simulated"))?;
    let mut ssh =
        connection.attach(host, &script, Stdio::null(), false).map_err(|reason| of_node(&reason))?;

    let dump = ssh.stdout.take().ok_or_else(|| of_node("ssh has no output"))?;
    let mut output = BufWriter::new(&mut file);
    let written = plain::write(BufReader::new(dump), &mut output, &backup.id, database);
    let has_succeeded = ssh.wait().is_ok_and(|status| status.success());
    let contents = written.map_err(|error| of_file(&error))?;
    output.flush().map_err(|error| of_file(&error))?;
    drop(output);
    if contents.bytes != backup.bytes || !has_succeeded {
        return Err(of_node("the dump has not arrived completely"));
    }
    if let Some(name) = database.filter(|_| contents.plain.is_none()) {
        let failure = Failure::said(Exit::No, format!("the backup {} has no SQL database {name}", backup.id));
        return Err(match &contents.databases[..] {
            [] => failure.and("leave out --database"),
            names => failure.and(format!("it has: {}", names.join(", "))),
        });
    }
    file.persist_noclobber(path).map_err(|error| of_file(&error.error))?;
    Ok(contents)
}
