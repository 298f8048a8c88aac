//! `rancher-gen schema`.

use clap::ValueEnum;

use super::Failure;
use crate::exit::Exit;

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  rancher-gen schema > topology.schema.json             the topology file
  rancher-gen schema findings > findings.schema.json    the output of `validate --format json`")]
pub(super) struct Args {
    /// The schema to print
    #[arg(value_enum, default_value_t)]
    of: Of,
}

#[derive(Debug, Clone, Copy, Default, ValueEnum)]
enum Of {
    /// The topology file, for completion and validation in an editor
    #[default]
    Topology,
    /// The output of `validate --format json`
    Findings,
    /// The output of `reach --format json`
    Reach,
    /// The output of `matrix FILE --format json`
    Matrix,
    /// The output of `matrix --rules FILE --format json`
    MatrixRules,
    /// The output of `diff OLD NEW --format json`
    Diff,
    /// The output of `diff --rules OLD NEW --format json`
    DiffRules,
    /// The output of `plan OLD NEW --format json`
    Plan,
    /// The output of `tighten --format json`
    Tighten,
    /// The output of `audit FILE LIVE --format json`
    Audit,
    /// The output of `rules open FILE --format json`
    RulesOpen,
    /// The output of `products --format json`
    Products,
    /// The output of `deploy --format json` and `rollback --format json`
    Deploy,
    /// The output of `history --format json`
    History,
    /// The output of `status --format json`
    Status,
    /// The output of `trial drill --format json`
    Drill,
}

pub(super) fn run(args: &Args) -> Result<Exit, Failure> {
    let schema = match args.of {
        Of::Topology => rancher_topology::document::schema(),
        Of::Findings => crate::report::schema(),
        Of::Reach => super::reach::schema(),
        Of::Matrix => super::matrix::schema(),
        Of::MatrixRules => super::rules::matrix::schema(),
        Of::Diff => super::diff::schema(),
        Of::DiffRules => super::rules::diff::schema(),
        Of::Plan => super::plan::schema(),
        Of::Tighten => super::tighten::schema(),
        Of::Audit => super::audit::schema(),
        Of::RulesOpen => super::rules::open::schema(),
        Of::Products => super::products::schema(),
        Of::Deploy => schemars::schema_for!(crate::deploy::Report),
        Of::History => super::history::schema(),
        Of::Drill => super::trial::drill::schema(),
        Of::Status => super::status::schema(),
    };
    super::print(&super::json(&schema))?;
    Ok(Exit::Done)
}
