//! Reads topologies and other input from files or from standard input.

use std::io::Read as _;
use std::path::{Path, PathBuf};

use rancher_topology::document::{MOST_BYTES, too_large};
use rancher_topology::lint::Report;
use rancher_topology::topology::Sources;
use rancher_topology::validate::validate_in;
use rancher_topology::{Diagnostic, Span, Topology, validate};

use super::project::Project;
use super::{Failure, environment};
use rancher_gen::report::Source;
use rancher_gen::text::{Decoded, Encoding, decode};

/// The argument that names a topology.
#[derive(Debug, clap::Args)]
pub(super) struct Input {
    /// The topology: a YAML or JSON file, or `-` for the standard input
    #[arg(value_name = "FILE")]
    path: PathBuf,
}

/// A decoded input file.
pub(super) struct Text {
    /// The text and its name.
    pub(super) source: Source,
    /// The encoding of the file.
    pub(super) encoding: Encoding,
    /// The error, if the file is too large or not valid text.
    pub(super) broken: Option<Diagnostic>,
}

impl Input {
    pub(super) const fn new(path: PathBuf) -> Self {
        Self { path }
    }

    /// The file; `None` for the standard input.
    pub(super) fn file(&self) -> Option<&Path> {
        Some(self.path.as_path()).filter(|path| *path != Path::new("-"))
    }

    /// Reads and resolves the topology.
    pub(super) fn topology(&self) -> Result<Topology, Failure> {
        let Text { source, broken, .. } = self.text()?;
        if let Some(broken) = broken {
            return Err(Failure::Topology(source, vec![broken]));
        }
        rancher_topology::load_in(&source.text, environment::chosen())
            .map_err(|diagnostics| Failure::Topology(source, diagnostics))
    }

    /// Reads the topology and runs all lints. With a project, it also reads the configuration files.
    pub(super) fn report(&self, project: Option<&Project>) -> Result<(Source, Report), Failure> {
        let Text { source, broken, .. } = self.text()?;
        let report = look(&source, broken, project);
        Ok((source, report))
    }

    /// Reads the text.
    pub(super) fn text(&self) -> Result<Text, Failure> {
        text(&self.path)
    }
}

/// Reads the saved output of another program, in any encoding and with any line endings.
pub(super) fn source(path: &Path) -> Result<Source, Failure> {
    let (name, bytes) = bytes(path, u64::MAX)?;
    let text = decode(&bytes).text;
    let line_end = if text.contains('\n') { "\r\n" } else { "\r" };
    Ok(Source { name, text: text.replace(line_end, "\n") })
}

/// Parses `source` with `read`, and attaches the source to any errors.
pub(super) fn parsed<T>(
    source: &Source,
    read: impl FnOnce(&str) -> Result<T, Vec<Diagnostic>>,
) -> Result<T, Failure> {
    read(&source.text).map_err(|diagnostics| Failure::Topology(source.clone(), diagnostics))
}

/// Reads at most `most` bytes of a file, or of the standard input for `-`.
fn bytes(path: &Path, most: u64) -> Result<(String, Vec<u8>), Failure> {
    let file = Some(path).filter(|path| *path != Path::new("-"));
    let name = file.map_or_else(|| "<stdin>".to_owned(), |path| path.display().to_string());
    let mut bytes = Vec::new();
    let result = match file {
        None => std::io::stdin().lock().take(most).read_to_end(&mut bytes),
        Some(path) => std::fs::File::open(path).and_then(|file| file.take(most).read_to_end(&mut bytes)),
    };
    result.map_err(|error| Failure::io(&name, &error))?;
    Ok((name, bytes))
}

/// Reads a topology.
pub(super) fn text(path: &Path) -> Result<Text, Failure> {
    let (name, bytes) = bytes(path, MOST_BYTES as u64 + 1)?;
    Ok(decoded(name, bytes))
}

/// Decodes the bytes of a topology.
pub(super) fn decoded(name: String, mut bytes: Vec<u8>) -> Text {
    let excess = (bytes.len() > MOST_BYTES).then(too_large);
    if excess.is_some() {
        bytes.clear();
    }
    let Decoded { mut text, encoding, invalid } = decode(&bytes);
    let broken = invalid.map(|at| {
        // `decode` maps invalid bytes to private-use characters. Users know U+FFFD, and nothing compares them here.
        text = text.replace(|c| matches!(c, '\u{EF00}'..='\u{EFFF}'), "\u{FFFD}");
        Diagnostic::error("not-utf-8", "invalid UTF-8 at this position", Span { start: at, end: at })
            .why("the file was saved in another encoding, such as Windows-1252 (\"ANSI\")")
            .help("save the file as UTF-8")
    });
    Text { source: Source { name, text }, encoding, broken: excess.or(broken) }
}

/// Runs all lints, or reports only the decoding error `broken`.
pub(super) fn look(source: &Source, broken: Option<Diagnostic>, project: Option<&Project>) -> Report {
    match broken {
        None => validate_in(&source.text, environment::chosen(), project.map(|own| own as &dyn Sources)),
        Some(broken) => {
            // An undecodable file leaves the same lints unchecked as an empty one.
            let mut report = validate("");
            report.findings = vec![broken];
            report
        }
    }
}
