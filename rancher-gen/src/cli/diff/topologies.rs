//! The output of `diff` for two topologies.

use std::collections::BTreeMap;
use std::path::Path;

use crate::exit::Exit;
use crate::output::compose::{Recreated, outdated, recreated};
use crate::output::install::restarted;
use crate::tree::Tree;
use rancher_topology::change::Changes;
use rancher_topology::change::named::{NamedChanges, few};
use schemars::{JsonSchema, Schema};
use serde::Serialize;

use super::Format;
use super::sections::{self, Section};
use crate::cli::apply::{self, Apply};
use crate::cli::input::Input;
use crate::cli::project::SourceArgs;
use crate::cli::versions::{self, Version};
use crate::cli::{Compared, Failure};

/// The differences between two topologies.
#[derive(Serialize, JsonSchema)]
#[schemars(title = "Diff")]
#[serde(rename_all = "kebab-case")]
struct Printed {
    result: Compared,
    #[serde(flatten)]
    changes: NamedChanges,
    /// Rendered files.
    outputs: Vec<RenderedFile>,
    /// Containers that are recreated because their definition changes.
    restarts: Vec<Restart>,
    /// Host processes that restart because their settings change. Their names are under `containers`.
    processes: Vec<Restart>,
    /// Containers that read changed configuration files only after a restart: `install.sh --restart`.
    outdated: Vec<Restart>,
    terraform: apply::Printed,
    /// A sentence for each `source` file that could not be compared.
    unchecked: Vec<String>,
}

/// Containers that are recreated or restarted on each of `nodes`.
#[derive(Serialize, JsonSchema)]
struct Restart {
    containers: Vec<String>,
    nodes: Vec<String>,
}

#[derive(Serialize, JsonSchema)]
struct RenderedFile {
    output: &'static str,
    path: String,
    /// `added`, `removed` or `changed`.
    change: &'static str,
}

/// Returns the JSON Schema of the output.
pub(in crate::cli) fn schema() -> Schema {
    schemars::schema_for!(Printed)
}

/// Prints the differences between two topologies.
pub(super) fn run(old: &Input, new: &Input, sources: SourceArgs, format: Format) -> Result<Exit, Failure> {
    let file = new.file().map_or("FILE".into(), Path::to_string_lossy);
    let (Version { topology: earlier, tree: before, .. }, unchecked) = versions::old(old, new, sources)?;
    let Version { topology: new, tree: after, .. } = versions::new(new, old, sources)?;
    let old = earlier;
    let contents = |path: &str| before.get(path).map(|file| file.contents.to_string());
    let shown = Shown {
        apply: Apply::between(&old, &new, apply::FOLDER, &file),
        unchecked: unchecked.iter().map(ToString::to_string).collect(),
        changes: Changes::between(&old, &new),
        files: files(&before, &after),
        restarts: recreated(&new, &after, contents),
        processes: restarted(&new, &after, contents),
        outdated: outdated(&new, &after, contents),
    };
    let exit = shown.exit();
    let result = match exit {
        Exit::Done if !shown.unchecked.is_empty() => "nothing changes, unless a `source` file does",
        Exit::Done => "nothing changes",
        Exit::Uncertain => "the topologies may differ, depending on unknown addresses or routes",
        _ => "the topologies differ",
    };
    crate::cli::print(&match format {
        Format::Text => sections::text(result, &shown.sections()),
        Format::Markdown => sections::markdown("Topology", result, &shown.sections()),
        Format::Json => crate::cli::json(&shown.printed(exit)),
    })?;
    Ok(exit)
}

/// Returns the added, changed and removed files.
fn files(before: &Tree, after: &Tree) -> Vec<RenderedFile> {
    let mut all = Vec::new();
    for (path, file) in after.iter() {
        let change = match before.get(path.as_str()) {
            None => "added",
            Some(old) if old.contents != file.contents || old.mode != file.mode => "changed",
            Some(_) => continue,
        };
        all.push(RenderedFile { output: file.output, path: path.to_string(), change });
    }
    let gone = before.iter().filter(|(path, _)| after.get(path.as_str()).is_none());
    all.extend(gone.map(|(path, file)| RenderedFile {
        output: file.output,
        path: path.to_string(),
        change: "removed",
    }));
    all
}

/// Both topologies and their differences.
struct Shown {
    apply: Apply,
    unchecked: Vec<String>,
    changes: Changes,
    files: Vec<RenderedFile>,
    restarts: Vec<Recreated>,
    processes: Vec<Recreated>,
    outdated: Vec<Recreated>,
}

impl Shown {
    fn exit(&self) -> Exit {
        // If traffic was not compared, the rendered rules still were, and equal rules allow equal traffic.
        let traffic = self.changes.traffic.as_deref().unwrap_or_default();
        let certain = traffic.iter().any(|change| change.kind.is_certain());
        if certain || !self.changes.is_only_traffic() || !self.files.is_empty() {
            Exit::No
        } else if traffic.is_empty() {
            Exit::Done
        } else {
            Exit::Uncertain
        }
    }

    fn sections(&self) -> Vec<Section> {
        let changes = &self.changes;
        let mut all = Vec::from_iter(Section::verbatim("terraform apply", self.apply.text()));
        let mut add = |title: &str, lines: Vec<(String, Option<String>)>| {
            all.extend(Section::of(title, lines, true));
        };
        for (title, lines) in &changes.named().traffic_sections {
            add(title, lines.clone());
        }
        if changes.traffic.is_none() && !self.files.is_empty() {
            let line = "not compared: too many distinct endpoints";
            add("traffic", vec![(line.to_owned(), None)]);
        }
        let plain = |line: String| (line, None);
        add("not compared", self.unchecked.iter().cloned().map(plain).collect());
        for (title, lines) in &changes.named().other_sections {
            add(title, lines.iter().cloned().map(plain).collect());
        }
        add("recreated containers", self.restarts.iter().map(restart).map(plain).collect());
        add("restarted processes", self.processes.iter().map(restart).map(plain).collect());
        let outdated = self.outdated.iter().map(restart).map(plain).collect();
        add("containers that read changed files after a restart", outdated);
        add("outputs", self.outputs().into_iter().map(plain).collect());
        all
    }

    fn outputs(&self) -> Vec<String> {
        let mut outputs: BTreeMap<&str, BTreeMap<&str, Vec<String>>> = BTreeMap::new();
        for file in &self.files {
            let of_output = outputs.entry(file.output).or_default();
            of_output.entry(file.change).or_default().push(file.path.clone());
        }
        let mut lines = Vec::new();
        for (output, changes) in outputs {
            for (change, paths) in changes {
                lines.push(format!("{output}: {} {change}: {}", paths.len(), few(&paths)));
            }
        }
        lines
    }

    fn printed(&self, exit: Exit) -> Printed {
        let file = |file: &RenderedFile| RenderedFile { path: file.path.clone(), ..*file };
        Printed {
            result: Compared::of(exit),
            changes: self.changes.named().clone(),
            outputs: self.files.iter().map(file).collect(),
            restarts: restarts(&self.restarts),
            processes: restarts(&self.processes),
            outdated: restarts(&self.outdated),
            terraform: self.apply.printed(),
            unchecked: self.unchecked.clone(),
        }
    }
}

fn restarts(all: &[Recreated]) -> Vec<Restart> {
    all.iter().map(|own| Restart { containers: own.containers.clone(), nodes: own.nodes.clone() }).collect()
}

/// `web, db on node-1`.
pub(in crate::cli) fn restart(recreated: &Recreated) -> String {
    format!("{} on {}", few(&recreated.containers), few(&recreated.nodes))
}
