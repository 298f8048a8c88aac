//! `rancher-gen import`.

use std::fmt::Write as _;
use std::io::Write as _;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};

use crate::error::Error;
use crate::exit::Exit;
use crate::import::{Imported, Options, import};
use crate::remote::quoted;
use ipnet::Ipv4Net;
use rancher_topology::prelude::{Name, Severity};

/// The most remarks under one heading on the terminal. The file has all of them.
const MOST_SHOWN: usize = 20;

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  rancher-gen import --from 10.0.1.10 --out cluster.yaml --secrets secrets.yaml
      the projects that run on a host; nothing changes there
  rancher-gen import compose.yaml --node web=10.0.1.10 --project-directory /srv/shop
      a project from its files
  rancher-gen import shop/ blog/
      several projects
  docker compose config | rancher-gen import -
      a project as Compose resolves it
  rancher-gen import config/deploy.yml config/deploy.production.yml
      a Kamal application, with a destination")]
pub(super) struct Args {
    /// The compose files of one project, the folders of several, or `-` for the standard input. For a single
    /// file with a default name, its override file is read too. PATH can also be Kamal's deploy.yml [default:
    /// this folder]
    #[arg(value_name = "PATH")]
    paths: Vec<String>,
    /// The topology file to create, or `-` for standard output. An existing file is never overwritten
    #[arg(long, value_name = "FILE", default_value = "topology.yaml")]
    out: PathBuf,
    /// Create this file with the values of the secrets, for `deploy --secrets`. Only you can read it
    #[arg(long, value_name = "FILE")]
    secrets: Option<PathBuf>,
    /// Import the running projects of this host, over ssh. Repeat it for several hosts
    #[arg(long, value_name = "HOST", value_parser = host)]
    from: Vec<String>,
    /// The node that runs the project, as in `web=10.0.1.10` or `web=10.0.1.10/24`. Repeat it for each folder
    /// or host. For Kamal, it gives the address of a server that the file lists by name
    #[arg(long, value_name = "NAME=ADDRESS", value_parser = node)]
    node: Vec<(Name, Ipv4Net)>,
    /// The name of the project, as in `docker compose ls`. With --from, import only this project
    #[arg(long, short, value_name = "NAME")]
    project_name: Option<String>,
    /// The project's folder on its node, against which relative mounts are resolved. Repeat it for several
    /// projects [default: the folder of the first file]
    #[arg(long, value_name = "FOLDER", conflicts_with = "from", value_parser = absolute)]
    project_directory: Vec<String>,
    /// Read variables from this file instead of .env
    #[arg(long, value_name = "FILE")]
    env_file: Vec<String>,
    /// Also import the services of this profile
    #[arg(long, value_name = "NAME", conflicts_with = "from")]
    profile: Vec<String>,
    /// Another Kamal application or destination on the same servers, as in
    /// `staging=config/deploy.yml,config/deploy.staging.yml`. The names of its services and secrets are
    /// prefixed with NAME. Can be repeated
    #[arg(long, value_name = "NAME=FILES", conflicts_with = "from", value_parser = deployment)]
    with: Vec<(Name, Vec<String>)>,
    #[command(flatten)]
    login: Login,
}

// The options for the hosts of `--from`.
#[derive(Debug, clap::Args)]
pub(super) struct Login {
    /// Log in as this user, who must be root or have passwordless sudo
    #[arg(long, value_name = "NAME", requires = "from", help_heading = "Connection")]
    user: Option<String>,
    /// Use this ssh configuration file instead of ~/.ssh/config
    #[arg(long, value_name = "FILE", requires = "from", help_heading = "Connection")]
    ssh_config: Option<PathBuf>,
}

impl Login {
    pub(super) fn options(&self, hosts: &[String]) -> Options {
        Options {
            hosts: hosts.to_vec(),
            user: self.user.clone(),
            ssh_config: self.ssh_config.clone(),
            ..Options::default()
        }
    }

    /// Returns the same options for the next command.
    pub(super) fn arguments(&self) -> String {
        let user = self.user.iter().map(|user| format!(" --user {}", quoted(user)));
        user.chain(
            self.ssh_config.iter().map(|path| format!(" --ssh-config {}", quoted(&path.to_string_lossy()))),
        )
        .collect()
    }
}

fn host(word: &str) -> Result<String, &'static str> {
    (!word.is_empty() && !word.starts_with('-')).then(|| word.to_owned()).ok_or("write a host as for ssh")
}

fn absolute(word: &str) -> Result<String, &'static str> {
    word.starts_with('/').then(|| word.to_owned()).ok_or("write the absolute path on the node")
}

fn node(word: &str) -> Result<(Name, Ipv4Net), String> {
    let form = "write a name and an IPv4 address, as in web=10.0.1.10";
    let (name, address) = word.split_once('=').ok_or(form)?;
    let address =
        address.parse().or_else(|_| address.parse::<Ipv4Addr>().map(Ipv4Net::from)).map_err(|_| form)?;
    Ok((name.parse::<Name>().map_err(|error| error.to_string())?, address))
}

fn deployment(word: &str) -> Result<(Name, Vec<String>), String> {
    let (name, files) =
        word.split_once('=').ok_or("write a name and its files, as in blog=../blog/config/deploy.yml")?;
    Ok((
        name.parse::<Name>().map_err(|error| error.to_string())?,
        files.split(',').map(str::to_owned).collect(),
    ))
}

fn options(args: &Args) -> Options {
    let mut options = args.login.options(&args.from);
    options.paths.clone_from(&args.paths);
    options.folder = args.out.parent().map_or_default(Path::to_owned);
    options.further_deployments.clone_from(&args.with);
    options.nodes.clone_from(&args.node);
    options.project_name.clone_from(&args.project_name);
    options.project_directories.clone_from(&args.project_directory);
    options.env_files.clone_from(&args.env_file);
    options.profiles.clone_from(&args.profile);
    options.variables = std::env::vars_os()
        .filter_map(|(name, value)| Some((name.into_string().ok()?, value.into_string().ok()?)))
        .collect();
    options
}

pub(super) fn run(args: &Args) -> Result<Exit, Error> {
    let out = Some(&args.out).filter(|path| *path != Path::new("-"));
    if args.secrets.as_ref().is_some_and(|path| *path == args.out || path == Path::new("-")) {
        return Err(Error::said(Exit::Usage, "--secrets needs a file of its own"));
    }
    if let Some(path) = out.into_iter().chain(&args.secrets).find(|path| path.symlink_metadata().is_ok()) {
        let message = format!("{} already exists, and nothing was written", path.display());
        return Err(Error::said(Exit::Io, message).and("remove it, or name another file"));
    }
    let imported = import(&options(args))?;

    // Both files are complete before either gets its name.
    let values =
        args.secrets.as_ref().zip(imported.secrets_file.as_ref()).map(|(path, text)| (path, text, 0o600));
    let all = values.into_iter().chain(out.map(|path| (path, &imported.text, 0o666)));
    let staged = all
        .map(|(path, text, mode)| Ok((path, stage(path, text, mode)?)))
        .collect::<Result<Vec<_>, Error>>()?;
    for (path, file) in staged {
        file.persist_noclobber(path).map_err(|error| Error::io(path.display(), &error.error))?;
    }
    if out.is_none() {
        super::print(&imported.text)?;
    }
    super::tell(&summary(args, &imported));
    Ok(if imported.report.worst() == Some(Severity::Error) { Exit::No } else { Exit::Done })
}

fn stage(path: &Path, text: &str, mode: u32) -> Result<tempfile::NamedTempFile, Error> {
    let folder = path.parent().filter(|folder| *folder != Path::new("")).unwrap_or(Path::new("."));
    let mut builder = tempfile::Builder::new();
    #[cfg(unix)]
    builder.permissions(std::os::unix::fs::PermissionsExt::from_mode(mode));
    let write = || {
        std::fs::create_dir_all(folder)?;
        let mut file = builder.tempfile_in(folder)?;
        file.write_all(text.as_bytes()).map(|()| file)
    };
    write().map_err(|error| Error::io(path.display(), &error).and("nothing was written"))
}

fn counted(number: usize, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

/// Returns the result and the next steps.
fn summary(args: &Args, imported: &Imported) -> String {
    let (report, secrets) = (&imported.report, imported.secrets.len());
    let file =
        if args.out == Path::new("-") { "FILE".to_owned() } else { quoted(&args.out.to_string_lossy()) };
    let mut text = String::new();
    for (title, lines) in &imported.remarks {
        let _ = writeln!(text, "{title}\n  {}", lines[..lines.len().min(MOST_SHOWN)].join("\n  "));
        if lines.len() > MOST_SHOWN {
            let _ = writeln!(text, "  and {} more, at the top of the file", lines.len() - MOST_SHOWN);
        }
    }
    let containers = report
        .topology
        .iter()
        .flat_map(|topology| &topology.services)
        .filter(|service| service.is_container());
    let services = counted(containers.count(), "service");
    let _ = writeln!(
        text,
        "wrote {}: {services} on {}; each guess has a comment",
        if args.out == Path::new("-") { "the topology" } else { &file },
        counted(report.topology.as_ref().map_or(0, |own| own.nodes.len()), "node")
    );
    if let Some(path) = &args.secrets
        && secrets > 0
    {
        let _ =
            writeln!(text, "wrote {}: {}; keep it out of Git", path.display(), counted(secrets, "secret"));
    }
    let file_written = rancher_topology::document::read(&imported.text).document;
    // Only known servers were closed, and any other port can be a database too.
    if let Some(visitors) = file_written.as_ref().and_then(|file| file.endpoints.get("visitors")) {
        let ports: Vec<String> = visitors.traffic_to.iter().map(|entry| entry.to.to_string()).collect();
        let _ = writeln!(text, "open to the internet, under `visitors`: {}", ports.join(", "));
    }
    let findings = if report.findings.is_empty() { "no findings" } else { "the findings" };
    if imported.is_from_kamal {
        text + &steps_after_kamal(args, imported, &file, findings)
    } else {
        text + &steps_after_compose(args, imported, &file, findings)
    }
}

/// The take-over replaces all containers anyway, so `report` costs no further downtime.
const NEXT_DECISIONS: &str =
    "Once `status` lists no undeclared connection, write `container-firewall: enforce`.
Before `deploy`, name a storage in `backups`, or write `backups: none`.";

fn steps_after_kamal(args: &Args, imported: &Imported, file: &str, findings: &str) -> String {
    let mut text = String::new();
    if !imported.secrets.is_empty() {
        let _ = writeln!(
            text,
            "these values, or the passwords inside them, are secrets now: {}",
            imported.secrets.join(", ")
        );
        if args.secrets.is_none() {
            text.push_str("to get the values of the new secrets, import again with --secrets FILE\n");
        }
    } else if let Some(path) = &args.secrets {
        let _ = writeln!(text, "Kamal's secrets are not read, so {} was not written", path.display());
    }
    format!(
        "{text}
The firewall will close every port that `endpoints` does not list.
{NEXT_DECISIONS}
Never run `kamal remove` or `kamal accessory remove`: they delete the data of accessories.
Next:
  rancher-gen validate {file}  # {findings}
  rancher-gen trial up {file}  # a rehearsal in your Docker
To switch the servers: {}/blob/main/docs/guides/kamal.md#switch-the-servers
",
        env!("CARGO_PKG_REPOSITORY")
    )
}

fn steps_after_compose(args: &Args, imported: &Imported, file: &str, findings: &str) -> String {
    let (mut text, mut options) = (String::new(), String::new());
    match (&args.secrets, imported.secrets.len()) {
        (None, 0) => {}
        (Some(path), 0) => text = format!("found no secrets, so {} was not written\n", path.display()),
        (Some(path), _) => options = format!(" --secrets {}", quoted(&path.to_string_lossy())),
        (None, secrets) => {
            text = format!(
                "the file names {}; to get the values, import again with --secrets FILE\n",
                counted(secrets, "secret")
            );
            options.push_str(" --secrets FILE");
        }
    }
    options += &args.login.arguments();
    if imported.has_placeholder {
        text.push_str(
            "the node's address is a placeholder: edit it, or import again with --node or --from\n",
        );
    }
    format!(
        "{text}
The firewall will close every port that `endpoints` does not list.
{NEXT_DECISIONS}
Never run `docker compose down -v` in the old folder: the new containers use the same volumes.
Next:
  rancher-gen validate {file}  # {findings}
  rancher-gen serve {file}  # the map
  rancher-gen deploy {file}{options}  # it asks before it takes over
"
    )
}
