//! `rancher-gen audit`.

mod collect;
mod containers;
mod groups;
mod host;
mod state;
mod units;

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::path::PathBuf;

use crate::exit::Exit;
use itertools::Itertools as _;
use rancher_topology::topology::NodeId;
use rancher_topology::{Topology, diagnostic};
use schemars::{JsonSchema, Schema};
use serde::Serialize;

use super::input::{self, Input};
use super::rules::FamilyName;
use super::{Failure, Format};

pub(super) use collect::collect;

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  iptables-save > rules.txt; ip6tables-save > rules6.txt
  ipset save > sets.txt; ip address > addresses.txt
  rancher-gen audit cluster.yaml rules.txt --node mgmt-host-1 \\
    --ipset sets.txt --interfaces addresses.txt
  rancher-gen audit cluster.yaml rules.txt rules6.txt --node mgmt-host-1 \\
    --format json

  # Without a refresh, the state lacks changes that were made by hand:
  terraform apply -refresh-only
  terraform show -json > state.json
  rancher-gen audit cluster.yaml state.json
  docker inspect $(docker ps --all --quiet) > containers.json
  rancher-gen audit cluster.yaml containers.json --node mgmt-host-1
  systemctl show --all '*.service' 'rancher-gen-alerts.*' > units.txt
  rancher-gen audit cluster.yaml units.txt --node mgmt-host-1

For a rule set, the audit compares which new connections from the network are
allowed to the node's addresses and its containers. It does not compare where
the nat table sends them.

Exit codes: 0 for no drift, 1 for drift, 5 when the result is unknown.")]
pub(super) struct Args {
    #[command(flatten)]
    input: Input,
    /// The live state: the output of `iptables-save`, `ip6tables-save`, `docker inspect`, `docker ps --all --format
    /// json` or `systemctl show` on a node, or of `terraform show -json`
    #[arg(value_name = "LIVE", required = true)]
    live: Vec<PathBuf>,
    /// The node that the files come from
    #[arg(long, value_name = "NAME")]
    node: Option<String>,
    /// The node's `ipset save` output. Without it, the contents of sets are unknown
    #[arg(long, value_name = "FILE")]
    ipset: Option<PathBuf>,
    /// The node's `ip address` or `ip -j address` output. Without it, the topology's addresses are used
    #[arg(long, value_name = "FILE")]
    interfaces: Option<PathBuf>,
    /// The address family of rule sets that do not indicate one
    #[arg(long, value_enum)]
    family: Option<FamilyName>,
    /// The output format
    #[arg(long, value_enum, default_value_t)]
    format: Format,
}

/// The result for one input file, in both formats.
pub(super) struct Answer {
    human: String,
    /// Reasons why the result is uncertain or incomplete.
    notes: Vec<String>,
    pub(super) printed: Printed,
    exit: Exit,
}

/// The drift from the topology: one result per input file, in command-line order.
#[derive(Serialize, JsonSchema)]
#[schemars(title = "Audit")]
#[serde(transparent)]
struct Audit<'a>(Vec<&'a Printed>);

/// The result for one input file.
#[derive(Serialize, JsonSchema)]
#[serde(tag = "of", rename_all = "kebab-case")]
#[allow(private_interfaces, reason = "other commands only print it")]
pub(super) enum Printed {
    Rules(host::Printed),
    State(state::Printed),
    Containers(containers::Printed),
    Units(units::Printed),
}

/// Returns the JSON Schema of the output.
pub(super) fn schema() -> Schema {
    schemars::schema_for!(Audit<'_>)
}

pub(super) fn run(args: &Args) -> Result<Exit, Failure> {
    let topology = args.input.topology()?;
    let mut answers = Vec::new();
    for path in &args.live {
        let source = input::source(path)?;
        let text = source.text.trim_start();
        // A state is one object; `docker inspect` prints a list, `docker ps` an object with `Names` on each line, or a table.
        // A shell prompt can begin with `[` too.
        let is_docker = text.strip_prefix('[').is_some_and(|rest| !rest.starts_with(char::is_alphabetic))
            || text.starts_with("CONTAINER ID")
            || text.lines().next().is_some_and(|line| line.contains("\"Names\""));
        let units = crate::read::systemctl::read(text);
        answers.push(if !units.is_empty() {
            units::audit(&topology, node(args, &topology)?, &source.name, &units)
        } else if is_docker {
            containers::audit(&topology, node(args, &topology)?, &source)?
        } else if text.starts_with('{') {
            state::audit(&topology, &source)?
        } else {
            let node = node(args, &topology)?;
            let read = |path: &Option<PathBuf>| path.as_deref().map(input::source).transpose();
            let (interfaces, ipset) = (read(&args.interfaces)?, read(&args.ipset)?);
            host::audit(
                &host::Surroundings { family: args.family, interfaces, ipset },
                &topology,
                node,
                &source,
            )?
        });
    }
    super::print(&match args.format {
        Format::Human => human(&answers),
        Format::Json => {
            let all = answers.iter().map(|answer| &answer.printed).collect();
            super::json(&Audit(all))
        }
    })?;
    Ok(exit(&answers))
}

/// Returns the worst result.
pub(super) fn exit(answers: &[Answer]) -> Exit {
    let is_found = |exit: &Exit| answers.iter().any(|answer| answer.exit == *exit);
    [Exit::No, Exit::Uncertain].into_iter().find(is_found).unwrap_or(Exit::Done)
}

/// The answers, and then their notes. A note about a file that several answers depend on is printed once.
pub(super) fn human(answers: &[Answer]) -> String {
    let mut out = answers.iter().map(|answer| answer.human.as_str()).join("\n");
    let mut printed = BTreeSet::new();
    for note in answers.iter().flat_map(|answer| &answer.notes) {
        if printed.is_empty() {
            out.push('\n');
        }
        if printed.insert(note) {
            let _ = writeln!(out, "note: {note}");
        }
    }
    out
}

/// Returns the node that `--node` names.
fn node(args: &Args, topology: &Topology) -> Result<NodeId, Failure> {
    let Some(name) = &args.node else {
        return Err(Failure::said(Exit::Usage, "auditing a rule set, containers or units needs --node NAME"));
    };
    topology.node_named(name).ok_or_else(|| {
        let known = topology.nodes.iter().map(|node| &*node.name);
        let near = diagnostic::nearest(name, known).map_or_else(
            || "`rancher-gen show` lists the nodes".to_owned(),
            |near| format!("did you mean `{near}`?"),
        );
        Failure::said(Exit::Usage, format!("unknown node `{name}`")).and(near)
    })
}
