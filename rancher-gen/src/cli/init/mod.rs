//! `rancher-gen init`.

mod application;
mod dockerfile;

use std::fs::OpenOptions;
use std::io::Write as _;
use std::path::{Path, PathBuf};

use super::Failure;
use crate::exit::Exit;
use crate::import::servers_and_warnings;
use crate::template::built_in_file;

/// The topology to start from.
const STARTER: &str = "init/topology.yaml";

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  rancher-gen init --dockerfile                  describe the application in this folder
  rancher-gen init --from shop-1 --from shop-2   describe your servers in topology.yaml
  rancher-gen init                               write an example for AWS
  rancher-gen init clusters/prod.yaml            write another file
  rancher-gen init -                             print it")]
pub(super) struct Args {
    /// The file to create, or `-` for standard output. An existing file is never overwritten
    #[arg(value_name = "FILE", default_value = "topology.yaml")]
    path: PathBuf,
    /// Read this host's addresses and operating system over ssh, without changing the host. Repeat the option
    /// for several hosts
    #[arg(long, value_name = "HOST")]
    from: Vec<String>,
    /// Describe the application that the Dockerfile next to FILE builds. It is placed on two servers, or on
    /// one if it stores data
    #[arg(long, conflicts_with = "from")]
    dockerfile: bool,
    #[command(flatten)]
    application: application::Options,
    #[command(flatten)]
    login: super::import::Login,
}

pub(super) fn run(args: &Args) -> Result<Exit, Failure> {
    let is_file = |own: &std::ffi::OsStr| own == "yaml" || own == "yml";
    if !args.from.is_empty() && args.path != Path::new("-") && !args.path.extension().is_some_and(is_file) {
        let name = args.path.display();
        return Err(Failure::said(Exit::Usage, format!("`{name}` is not the name of a YAML file"))
            .and(format!("if it is another host, write: --from {name}")));
    }
    let text = if args.dockerfile {
        application::topology(args.path.parent().unwrap_or(Path::new("")), &args.application)?
    } else if args.from.is_empty() {
        built_in_file(STARTER).to_owned()
    } else {
        let (text, warnings) = servers_and_warnings(&args.login.options(&args.from))?;
        for warning in warnings {
            super::tell(&format!("warning: {warning}\n"));
        }
        text
    };
    if args.path == Path::new("-") {
        super::print(&text)?;
        return Ok(Exit::Done);
    }
    let name = args.path.display().to_string();
    if let Some(folder) = args.path.parent() {
        std::fs::create_dir_all(folder).map_err(|error| Failure::io(folder.display(), &error))?;
    }
    let open = OpenOptions::new().write(true).create_new(true).open(&args.path);
    let mut file = open.map_err(|error| match error.kind() {
        std::io::ErrorKind::AlreadyExists => {
            Failure::said(Exit::Io, format!("{name} already exists and was not changed"))
                .and("name another file, or `-` to print the topology")
        }
        _ => Failure::io(&name, &error),
    })?;
    file.write_all(text.as_bytes()).map_err(|error| Failure::io(&name, &error))?;
    super::tell(&if args.dockerfile {
        format!("wrote {name}; next: rancher-gen trial up {name}\n")
    } else if args.from.is_empty() {
        format!("wrote {name}; next: rancher-gen render {name} --out rendered\n")
    } else {
        format!(
            "wrote {name}; its firewall closes every port except ssh\nnext: add your services, and run: rancher-gen deploy {name}{}\n",
            args.login.arguments()
        )
    });
    Ok(Exit::Done)
}
