//! Reads topologies and other input from files or from standard input.

use std::path::{Path, PathBuf};

use rancher_topology::lint::Report;
use rancher_topology::topology::Sources;
use rancher_topology::validate::validate_in;
use rancher_topology::{Diagnostic, Topology, validate};

use super::Failure;
use super::remote::quoted;
use crate::project::SourceFiles;
use crate::report::Source;

pub(super) use crate::input::{Text, decoded, source, text};

/// The argument that names a topology.
#[derive(Debug, Clone, clap::Args)]
pub(super) struct Input {
    /// The topology: a YAML or JSON file, or `-` for the standard input. Default: topology.yaml
    #[arg(value_name = "FILE")]
    path: PathBuf,
    #[arg(from_global)]
    environment: Option<String>,
}

impl Input {
    pub(super) fn new(path: &Path, environment: Option<&str>) -> Self {
        Self { path: path.to_owned(), environment: environment.map(str::to_owned) }
    }

    pub(super) fn environment(&self) -> Option<&str> {
        self.environment.as_deref()
    }

    /// The file; `None` for the standard input.
    pub(super) fn file(&self) -> Option<&Path> {
        Some(self.path.as_path()).filter(|path| *path != Path::new("-"))
    }

    /// The folder of the file, in which its paths start. For the standard input, that is the current folder.
    pub(super) fn folder(&self) -> PathBuf {
        Path::new(".").join(self.file().and_then(Path::parent).unwrap_or(Path::new("")))
    }

    /// Returns the file and its environment as words of a command that the user can run.
    pub(super) fn words(&self) -> String {
        self.file_word() + &super::environment::option(self.environment())
    }

    pub(super) fn file_word(&self) -> String {
        self.file().map_or_else(|| "FILE".to_owned(), |path| quoted(&path.to_string_lossy()))
    }

    /// Reads and resolves the topology.
    pub(super) fn topology(&self) -> Result<Topology, Failure> {
        let Text { source, broken } = self.text()?;
        if let Some(broken) = broken {
            return Err(Failure::Topology(source, vec![broken]));
        }
        rancher_topology::load_in(&source.text, self.environment())
            .map_err(|diagnostics| Failure::Topology(source, diagnostics))
    }

    /// Reads the topology and runs all lints. With a project, it also reads the configuration files.
    pub(super) fn report(&self, project: Option<&SourceFiles>) -> Result<(Source, Report), Failure> {
        let Text { source, broken } = self.text()?;
        let report = self.look(&source, broken, project);
        Ok((source, report))
    }

    /// Runs all lints, or reports only the decoding error `broken`.
    pub(super) fn look(
        &self,
        source: &Source,
        broken: Option<Diagnostic>,
        project: Option<&SourceFiles>,
    ) -> Report {
        match broken {
            None => validate_in(&source.text, self.environment(), project.map(|own| own as &dyn Sources)),
            Some(broken) => {
                // An undecodable file leaves the same lints unchecked as an empty one.
                let mut report = validate("");
                report.findings = vec![broken];
                report
            }
        }
    }

    /// Reads the text.
    pub(super) fn text(&self) -> Result<Text, Failure> {
        text(&self.path)
    }
}

/// Parses `source` with `read`, and attaches the source to any errors.
pub(super) fn parsed<T>(
    source: &Source,
    read: impl FnOnce(&str) -> Result<T, Vec<Diagnostic>>,
) -> Result<T, Failure> {
    read(&source.text).map_err(|diagnostics| Failure::Topology(source.clone(), diagnostics))
}
