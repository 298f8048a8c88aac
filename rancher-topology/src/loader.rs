//! Loads a topology with an error type that `?` can pass on.

use std::fmt;

use crate::diagnostic::{Diagnostic, Severity};
use crate::document::{Document, KeyPath, overrides};
use crate::lint::Report;
use crate::topology::Topology;
use crate::validate::Validator;
use crate::wording::count_of;

impl Topology {
    /// Parses and resolves a topology file in YAML or JSON. Use [`validate`](crate::validate()) to run the lints as well.
    ///
    /// # Errors
    /// Returns all errors, with their locations, if the text cannot be parsed or resolved.
    ///
    /// ```
    /// use rancher_topology::Topology;
    ///
    /// let text = "name: shop\nnodes:\n  app: {os: debian-13, engine: docker-29, hosts: {shop-1: 10.0.0.2}}\n";
    /// assert_eq!(Topology::from_yaml(text)?.nodes.len(), 1);
    ///
    /// let error = Topology::from_yaml(&text.replace("engine", "engin")).unwrap_err();
    /// assert_eq!(error.to_string(), "line 3: unknown key `engin`");
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    pub fn from_yaml(text: &str) -> Result<Self, LoadError> {
        Self::from_yaml_in(text, None)
    }

    /// Like [`Self::from_yaml`], for one of the file's [`environments`](crate::document::environments). A file that has
    /// any needs the choice.
    ///
    /// # Errors
    /// Returns all errors, with their locations, if the text cannot be parsed or resolved.
    pub fn from_yaml_in(text: &str, environment: Option<&str>) -> Result<Self, LoadError> {
        crate::load_in(text, environment).map_err(|findings| {
            LoadError::of(&Report { text: text.to_owned(), findings, ..Report::default() })
        })
    }
}

impl Document {
    /// Runs all built-in lints, and returns the topology unless there is an error.
    ///
    /// For the warnings, for lints of your own, for `environments` and for `source` files, use [`Validator::document`].
    ///
    /// # Errors
    /// Returns all errors, each with its path of keys. Fails if the document has environments, because none is chosen.
    ///
    /// ```
    /// use rancher_topology::prelude::*;
    ///
    /// let mut site = Builder::new("shop", Edition::E2027);
    /// site.pool("app", Os::Debian13, "docker-29").hosts([("shop-1", "10.0.0.2".parse()?)]);
    /// site.service("web", "nginx:1.29.1");
    /// let mut file = site.finish()?;
    /// assert_eq!(file.to_topology()?.instances.len(), 1);
    ///
    /// file.services["web"].traffic_to.push("cache".parse()?);
    /// let error = file.to_topology().unwrap_err();
    /// assert!(error.to_string().starts_with("services.web.traffic-to[0]: "));
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    pub fn to_topology(&self) -> Result<Topology, LoadError> {
        if !overrides::are_from_text(&self.environments) {
            let error = Diagnostic::without_location(
                "environment",
                "the document has environments, and none is chosen",
            )
            .help("call `Validator::new().environment(NAME).document(&document).into_valid()`");
            return Err(LoadError::at_paths(vec![(["environments"].into(), error)]));
        }
        Validator::new().document(self).into_valid()
    }
}

impl Report {
    /// Returns the topology, unless a finding is an error. [`Report`] has an example.
    ///
    /// Of several environments, it is the one that [`Validator::environment`] has chosen, or else the first.
    ///
    /// # Errors
    /// Returns all errors that no `allow` accepts.
    pub fn into_valid(mut self) -> Result<Topology, LoadError> {
        match self.topology.take() {
            Some(topology) if self.worst() != Some(Severity::Error) => Ok(topology),
            _ => Err(LoadError::of(&self)),
        }
    }
}

/// The errors of a text, a [`Document`] or a [`Builder`](crate::Builder).
///
/// `Display` prints a line for each, with its line number in a text, or else with its path of keys. `Debug`, which a `main`
/// prints after `?`, adds the reasons and the remedies.
///
/// ```
/// use rancher_topology::prelude::*;
///
/// let error = Topology::from_yaml("name: shop\nnodes: {}\ntitel: The shop\n").unwrap_err();
/// assert_eq!(error.to_string(), "line 3: unknown key `titel`");
/// assert_eq!(error.diagnostics()[0].id, "unknown-key");
/// assert_eq!(error.paths()[0].to_string(), "titel");
/// ```
#[derive(Clone, PartialEq, Eq)]
pub struct LoadError {
    diagnostics: Vec<Diagnostic>,
    paths: Vec<KeyPath>,
    /// Only a text that a person can open has lines.
    lines: Vec<Option<usize>>,
}

impl LoadError {
    /// Collects errors that have no text.
    pub(crate) fn at_paths(errors: Vec<(KeyPath, Diagnostic)>) -> Self {
        let lines = vec![None; errors.len()];
        let (paths, diagnostics) = errors.into_iter().unzip();
        Self { diagnostics, paths, lines }
    }

    fn of(report: &Report) -> Self {
        let errors = report.findings.iter().filter(|finding| finding.severity == Severity::Error);
        let mut error = Self::at_paths(errors.map(|error| (report.path_of(error), error.clone())).collect());
        if report.lists_of_document.is_none() {
            let line_ends: Vec<usize> = report.text.match_indices('\n').map(|(offset, _)| offset).collect();
            for (line, diagnostic) in error.lines.iter_mut().zip(&error.diagnostics) {
                let start = diagnostic.labels.first().map(|label| label.span.start);
                *line = start.map(|start| 1 + line_ends.partition_point(|end| *end < start));
            }
        }
        error
    }

    /// Returns the errors in file order, with their remedies. Those of a text have byte ranges in it.
    #[must_use]
    pub fn diagnostics(&self) -> &[Diagnostic] {
        &self.diagnostics
    }

    /// Returns the path of each error, in the order of [`Self::diagnostics`].
    #[must_use]
    pub fn paths(&self) -> &[KeyPath] {
        &self.paths
    }
}

impl fmt::Display for LoadError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, diagnostic) in self.diagnostics.iter().enumerate() {
            if index > 0 {
                f.write_str("\n")?;
            }
            match (self.lines[index], &self.paths[index]) {
                (Some(line), _) => write!(f, "line {line}: ")?,
                (None, path) if !path.steps().is_empty() => write!(f, "{path}: ")?,
                (None, _) => {}
            }
            f.write_str(&diagnostic.message)?;
        }
        Ok(())
    }
}

impl fmt::Debug for LoadError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the topology has {}", count_of(self.diagnostics.len(), "error"))?;
        for (index, diagnostic) in self.diagnostics.iter().enumerate() {
            write!(f, "\n\nerror[{}]: {}", diagnostic.id, diagnostic.message)?;
            let path = &self.paths[index];
            match (path.steps().is_empty(), self.lines[index]) {
                (false, Some(line)) => write!(f, "\n  at: {path}, line {line}")?,
                (false, None) => write!(f, "\n  at: {path}")?,
                (true, Some(line)) => write!(f, "\n  at: line {line}")?,
                (true, None) => {}
            }
            if let Some(why) = &diagnostic.why {
                write!(f, "\n  why: {why}")?;
            }
            if let Some(help) = &diagnostic.help {
                write!(f, "\n  help: {help}")?;
            }
        }
        Ok(())
    }
}

impl std::error::Error for LoadError {}
