//! The input files of an import, with their limits, and all remarks about their lines.

use std::collections::BTreeSet;
use std::io;

use super::value::Place;
use crate::error::Error;
use crate::exit::Exit;
use crate::input;

/// The most bytes in all input files together.
pub(in crate::import) const MOST_INPUT: usize = 10 << 20;

/// The most bytes that variables, `extends` and `env_file` add to them.
const MOST_EXPANDED: usize = 32 << 20;

/// The most errors that one run lists.
const MOST_ERRORS: usize = 50;

/// Reads at most a number of bytes from a path.
pub(in crate::import) type Read<'r> = &'r dyn Fn(&str, usize) -> io::Result<Vec<u8>>;

/// A file with line breaks of Unix.
pub(in crate::import) struct File {
    number: usize,
    pub(in crate::import) text: String,
    starts: Vec<usize>,
}

impl File {
    fn new(number: usize, text: String) -> Self {
        let starts = std::iter::once(0).chain(text.match_indices('\n').map(|(at, _)| at + 1)).collect();
        Self { number, text, starts }
    }

    /// Returns the same file with another text, whose lines have the same numbers.
    pub(super) fn with(&self, text: String) -> Self {
        Self::new(self.number, text)
    }

    pub(in crate::import) fn place(&self, byte: usize) -> Place {
        Place { file: self.number, line: self.starts.partition_point(|start| *start <= byte) }
    }
}

#[derive(Default)]
pub(in crate::import) struct Files {
    pub(in crate::import) names: Vec<String>,
    /// The text before the names of the next files: their host, if there are several.
    pub(in crate::import) prefix: String,
    read: usize,
    expanded: usize,
    errors: BTreeSet<(Option<Place>, String)>,
    /// The things that were not carried over.
    left_out: BTreeSet<(Option<Place>, String)>,
    /// The things that were carried over, but may be wrong.
    doubts: BTreeSet<(Option<Place>, String)>,
    /// The behaviour that changes although the input has no key for it.
    pub(in crate::import) differences: Vec<String>,
}

impl Files {
    /// Reads a file. `wanted_at` is the line that names it. A file that is not required may be missing.
    pub(in crate::import) fn open(
        &mut self,
        read: Read<'_>,
        path: &str,
        wanted_at: Option<Place>,
        is_required: bool,
    ) -> Option<File> {
        let bytes = match read(path, MOST_INPUT.saturating_sub(self.read) + 1) {
            Ok(bytes) => bytes,
            Err(error) => {
                let is_absent = matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::IsADirectory);
                if is_required || !is_absent {
                    self.error(
                        wanted_at,
                        format!("{path}: {error}. Correct the path, or put the file there"),
                    );
                }
                return None;
            }
        };
        self.read += bytes.len();
        if self.read > MOST_INPUT {
            let limit = MOST_INPUT >> 20;
            self.error(
                wanted_at,
                format!("{path}: the input has more than {limit} MiB. Check that it is a compose file"),
            );
            return None;
        }
        let name = if path == "-" { "<stdin>" } else { path };
        let input::Text { source, broken } = input::decoded(format!("{}{name}", self.prefix), bytes);
        let line_end = if source.text.contains('\n') { "\r\n" } else { "\r" };
        let number = self.names.len();
        self.names.push(source.name);
        if let Some(label) = broken.as_ref().and_then(|broken| broken.labels.first()) {
            let line = input::line_at(&source.text, label.span.start);
            self.error(Some(Place { file: number, line }), "this is not UTF-8. Save the file as UTF-8");
            return None;
        }
        Some(File::new(number, source.text.replace(line_end, "\n")))
    }

    /// Counts bytes that are copied. Returns `false` above the limit.
    pub(in crate::import) fn expand(&mut self, bytes: usize, place: Option<Place>) -> bool {
        let before = self.expanded;
        self.expanded = before.saturating_add(bytes);
        if before <= MOST_EXPANDED && self.expanded > MOST_EXPANDED {
            let limit = MOST_EXPANDED >> 20;
            self.error(
                place,
                format!("variables and shared settings add more than {limit} MiB. Use fewer of them"),
            );
        }
        self.expanded <= MOST_EXPANDED
    }

    pub(in crate::import) fn error(&mut self, place: Option<Place>, text: impl Into<String>) {
        self.errors.insert((place, text.into()));
    }

    pub(in crate::import) fn leave_out(&mut self, place: Option<Place>, text: impl Into<String>) {
        self.left_out.insert((place, text.into()));
    }

    pub(in crate::import) fn doubt(&mut self, place: Option<Place>, text: impl Into<String>) {
        self.doubts.insert((place, text.into()));
    }

    pub(in crate::import) fn name_of(&self, place: Place) -> &str {
        &self.names[place.file]
    }

    fn lines(&self, remarks: &BTreeSet<(Option<Place>, String)>) -> Vec<String> {
        let line = |(place, text): &(Option<Place>, String)| match place {
            Some(place) => format!("{}:{}: {text}", self.name_of(*place), place.line),
            None => text.clone(),
        };
        // A file that is read twice has two numbers.
        remarks.iter().map(line).collect::<indexmap::IndexSet<_>>().into_iter().collect()
    }

    /// Returns the remarks that are no errors, under their headings.
    pub(in crate::import) fn remarks(&self) -> impl Iterator<Item = (&'static str, Vec<String>)> {
        let all = [
            ("Not carried over:", self.lines(&self.left_out)),
            ("To check:", self.lines(&self.doubts)),
            ("Different from now on:", self.differences.clone()),
        ];
        all.into_iter().filter(|(_, lines)| !lines.is_empty())
    }

    /// Fails with all errors so far. They quote no line, because a line can have a secret.
    pub(in crate::import) fn check(&self) -> Result<(), Error> {
        if self.errors.is_empty() { Ok(()) } else { Err(self.failure()) }
    }

    pub(in crate::import) fn failure(&self) -> Error {
        let mut lines = self.lines(&self.errors);
        if lines.len() > MOST_ERRORS {
            let more = lines.split_off(MOST_ERRORS).len();
            lines.push(format!("and {more} more"));
        }
        let failure = Error::said(Exit::Topology, "the input cannot be imported, and nothing was written");
        lines.into_iter().fold(failure, Error::and)
    }
}

/// Returns `path` as seen from `folder`, without `.` and `..`. Paths on a node have slashes on any system.
pub(in crate::import) fn joined(folder: &str, path: &str) -> String {
    let whole = if path.starts_with(['/', '~']) || folder.is_empty() {
        path.to_owned()
    } else {
        format!("{folder}/{path}")
    };
    let mut parts: Vec<&str> = Vec::new();
    for part in whole.split('/').filter(|part| !matches!(*part, "" | ".")) {
        match (part, parts.last()) {
            ("..", Some(last)) if !matches!(*last, ".." | "~") => drop(parts.pop()),
            ("..", None) if whole.starts_with('/') => {}
            _ => parts.push(part),
        }
    }
    format!("{}{}", if whole.starts_with('/') { "/" } else { "" }, parts.join("/"))
}

/// Splits a path into its folder and its last part.
pub(in crate::import) fn split(path: &str) -> (&str, &str) {
    match path.rsplit_once('/') {
        Some(("", name)) => ("/", name),
        Some(parts) => parts,
        None => ("", path),
    }
}
