//! `rancher-gen history`.

use std::collections::BTreeMap;

use crate::deploy::{Deployment, build_name, split_image};
use crate::exit::Exit;
use rancher_topology::Topology;
use rancher_topology::wording::with_and;
use schemars::{JsonSchema, Schema};
use serde::Serialize;

use super::connection::ConnectionArgs;
use super::input::Input;
use super::table::table;
use super::{Failure, Format};

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  rancher-gen history cluster.yaml
  rancher-gen history cluster.yaml --format json | jq '.deployments[0].images'

Lists the last 50 deployments and rollbacks, the newest first, each with the
images that it changed. It changes nothing, and takes no lock. Times are in UTC.
`rancher-gen schema history` prints the JSON Schema.

Exit codes:
  0  a node has answered
  1  no node of this cluster answers")]
pub(super) struct Args {
    #[command(flatten)]
    input: Input,
    /// Output format
    #[arg(long, value_enum, default_value_t)]
    format: Format,
    #[command(flatten)]
    connection: ConnectionArgs,
}

/// The output of `history`.
#[derive(Serialize, JsonSchema)]
struct History {
    /// The newest one comes first.
    deployments: Vec<Deployment>,
}

pub(super) fn schema() -> Schema {
    schemars::schema_for!(History)
}

pub(super) fn run(args: &Args) -> Result<Exit, Failure> {
    let topology = args.input.topology()?;
    let deployments = args.connection.cluster(&args.input, &topology)?.history()?;
    super::print(&match args.format {
        Format::Human if deployments.is_empty() => "the nodes have recorded no deployment\n".to_owned(),
        Format::Human => human(&topology, &deployments),
        Format::Json => super::json(&History { deployments }),
    })?;
    Ok(Exit::Done)
}

fn human(topology: &Topology, deployments: &[Deployment]) -> String {
    let row = |(position, one): (usize, &Deployment)| {
        let [time, who, commit] = [one.time.clone(), one.who.clone(), one.short_commit()]
            .map(|own| own.unwrap_or_else(|| "-".to_owned()));
        let number = format!("{}{}", one.number, if one.version.is_some() { " *" } else { "" });
        let result = match (one.is_rollback, one.version) {
            (true, Some(version)) if version != one.number => format!("back to {version}"),
            (true, _) => format!("rollback {}", one.result),
            (false, _) if !one.restores.is_empty() => {
                format!("restore of {} {}", one.restores.join(", "), one.result)
            }
            (false, _) => one.result.to_string(),
        };
        [
            number,
            time,
            who,
            commit,
            if one.is_in_maintenance { result + ", in maintenance" } else { result },
            changed_images(topology, one, deployments.get(position + 1), deployments),
        ]
    };
    let rows: Vec<_> = deployments.iter().enumerate().map(row).collect();
    table(["NUMBER", "TIME", "WHO", "COMMIT", "RESULT", "CHANGED IMAGES"], &rows)
        + "* `rancher-gen rollback FILE --to NUMBER` installs its version\n"
}

fn changed_images(
    topology: &Topology,
    one: &Deployment,
    before: Option<&Deployment>,
    all: &[Deployment],
) -> String {
    let mut parts = Vec::new();
    // Services from one source share the long name of their build.
    let mut built: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for (service, image) in &one.images {
        let build = one.builds.get(image);
        let has_other_build =
            |other: &Deployment| other.builds.get(image).is_some_and(|id| build.is_some_and(|own| own != id));
        if before.is_some_and(|before| before.images.get(service) == Some(image) && !has_other_build(before))
        {
            continue;
        }
        if let Some(version) = built_version(topology, one, image) {
            built.entry(version).or_default().push(service);
            continue;
        }
        let tag = split_image(image).1;
        parts.push(match build {
            Some(id) if all.iter().any(has_other_build) => format!("{service} {tag} (build {id})"),
            _ => format!("{service} {tag}"),
        });
    }
    parts.extend(built.iter().map(|(version, services)| format!("{} {version}", with_and(services))));
    if parts.is_empty() { "-".to_owned() } else { parts.join(", ") }
}

/// Names the build of an image that is built from source. A record can lack the commit, so the file also tells which images are.
fn built_version(topology: &Topology, deployment: &Deployment, image: &str) -> Option<String> {
    let commit = deployment.build_commits.get(image).map(String::as_str);
    let is_built =
        topology.services.iter().any(|service| service.build().is_some() && service.image() == Some(image));
    if commit.is_none() && !is_built {
        return None;
    }
    Some(deployment.builds.get(image).map_or_else(|| "from source".to_owned(), |id| build_name(id, commit)))
}
