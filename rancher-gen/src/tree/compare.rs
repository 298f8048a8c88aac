//! Compares a rendered tree with the files on disk. Nothing is written, not even `.rancher-gen`.

use std::fmt;
use std::fmt::Write as _;
use std::path::Path;

use similar::{Algorithm, udiff};

use super::disk::{Disk, Found};
use super::manifest::Manifest;
use super::write::Own;
use super::{Entry, PAGE, PICTURE, Tree, TreeError};

/// A path that differs between the rendered tree and the disk.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Difference {
    /// The path, relative to the output folder.
    pub path: String,
    /// How it differs.
    pub kind: DifferenceKind,
}

/// How a path differs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DifferenceKind {
    /// The file does not exist on disk.
    Missing,
    /// The file has different contents.
    Changed,
    /// The file has a different mode.
    Mode,
    /// An earlier run wrote the file, and it is no longer rendered.
    Stale,
    /// An earlier run was killed while writing. The next run completes the write.
    Unfinished,
}

impl fmt::Display for Difference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = match self.kind {
            DifferenceKind::Missing => "missing",
            DifferenceKind::Changed => "changed",
            DifferenceKind::Mode => "mode",
            DifferenceKind::Stale => "stale",
            DifferenceKind::Unfinished => "unfinished",
        };
        write!(f, "{kind:<8} {}", self.path)
    }
}

/// Returns the differences between a tree and a folder, sorted by path.
///
/// # Errors
/// Fails if the folder cannot be read.
pub fn check(
    tree: &Tree,
    out: &Path,
    scope: &dyn Fn(&str, &Entry) -> bool,
) -> Result<Vec<Difference>, TreeError> {
    let own = Own::of(out)?;
    let mut disk = Disk::new(out);
    let mut differences = Vec::new();
    let mut differs = |path: &str, kind| differences.push(Difference { path: path.to_owned(), kind });
    if own.journal.exists() {
        differs(&format!("{}/journal.json", super::OWN_FOLDER), DifferenceKind::Unfinished);
    }
    for (path, file) in tree.iter() {
        match disk.at(path.as_str())? {
            Found::File { contents, mode } if contents == file.contents.as_bytes() => {
                if mode != file.mode {
                    differs(path.as_str(), DifferenceKind::Mode);
                }
            }
            Found::Nothing => differs(path.as_str(), DifferenceKind::Missing),
            _ => differs(path.as_str(), DifferenceKind::Changed),
        }
    }
    for (path, entry) in &Manifest::read(&own.manifest)?.files {
        if tree.get(path).is_none() && scope(path, entry) && disk.at(path)? != Found::Nothing {
            differs(path, DifferenceKind::Stale);
        }
    }
    differences.sort_by(|a, b| a.path.cmp(&b.path));
    Ok(differences)
}

/// Returns a unified diff from the files on disk to the tree. A file from outside the project is only named.
///
/// # Errors
/// As [`check`].
pub fn diff(tree: &Tree, out: &Path, scope: &dyn Fn(&str, &Entry) -> bool) -> Result<String, TreeError> {
    let mut disk = Disk::new(out);
    let mut text = String::new();
    let on_disk = Manifest::read(&Own::of(out)?.manifest)?.withheld;
    for Difference { path, kind } in check(tree, out, scope)? {
        let before = match disk.at(&path)? {
            Found::File { contents, .. } => Some(String::from_utf8_lossy(&contents).into_owned()),
            _ => None,
        };
        let after = tree.get(&path).map(|file| &*file.contents);
        match kind {
            DifferenceKind::Unfinished => {
                let _ =
                    writeln!(text, "# an earlier run was killed while writing; the next render finishes it");
            }
            DifferenceKind::Mode => {
                let _ = writeln!(text, "# {path}: its mode differs");
            }
            // Their text is coordinates and packed answers, which would bury the changes of the other files.
            _ if [PICTURE, PAGE].contains(&path.as_str()) => {
                let _ = writeln!(text, "# {path}: it differs; open it in a browser after rendering");
            }
            _ if tree.withheld.contains(&path) || on_disk.contains(&path) => {
                let _ = writeln!(
                    text,
                    "# {path}: it differs; text that may be from outside the project is not shown"
                );
            }
            _ => {
                let side = |there: bool, prefix: &str| {
                    if there { format!("{prefix}/{path}") } else { "/dev/null".to_owned() }
                };
                let (old, new) = (side(before.is_some(), "a"), side(after.is_some(), "b"));
                let (before, after) = (before.as_deref().unwrap_or_default(), after.unwrap_or_default());
                text.push_str(&unified_diff(&old, before, &new, after));
            }
        }
    }
    Ok(text)
}

/// Returns a unified diff of two texts named `old` and `new`. It is empty if they are equal.
#[must_use]
pub fn unified_diff(old: &str, before: &str, new: &str, after: &str) -> String {
    // A file name with a space must end with a tab (POSIX, `diff -u`).
    let ended = |name: &str| if name.contains(' ') { format!("{name}\t") } else { name.to_owned() };
    // Unlike `TextDiff`, this function is not generic, so the algorithms are not compiled a second time.
    udiff::unified_diff(Algorithm::Myers, before, after, 3, Some((&ended(old), &ended(new))))
}
