//! `rancher-gen show`.

use crate::exit::Exit;
use crate::show::to_yaml;
use clap::ValueEnum;
use rancher_topology::shown::{Shown, resolved};

use super::Failure;
use super::input::Input;

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  rancher-gen show cluster.yaml                     a comment gives the reason for each default
  rancher-gen show cluster.yaml | grep assumed
  rancher-gen show cluster.yaml --format json | jq '.\"load-balancers\"'")]
pub(super) struct Args {
    #[command(flatten)]
    input: Input,
    /// YAML marks a default with a comment, JSON with an object of `value` and `assumed`
    #[arg(long, value_enum, default_value_t)]
    format: Format,
}

#[derive(Debug, Clone, Copy, Default, ValueEnum)]
enum Format {
    #[default]
    Yaml,
    Json,
}

pub(super) fn run(args: &Args) -> Result<Exit, Failure> {
    let shown = resolved(&args.input.topology()?);
    let text = match args.format {
        Format::Yaml => to_yaml(&for_people(shown)),
        Format::Json => super::json(&shown),
    };
    super::print(&text)?;
    Ok(Exit::Done)
}

/// Leaves out `started-by: person`, which would mislead a reader: it only means that no starter is involved.
fn for_people(mut shown: Shown) -> Shown {
    let Shown::Map(sections) = &mut shown else { return shown };
    for (name, section) in sections {
        let ("services", Shown::Map(services)) = (name.as_str(), section) else { continue };
        for (_, service) in services {
            let Shown::Map(keys) = service else { continue };
            keys.retain(|(key, value)| key != "started-by" || *value != Shown::Text("person".to_owned()));
        }
    }
    shown
}
