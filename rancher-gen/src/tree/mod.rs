//! Rendered files in memory (paths, contents and modes), and their storage on disk.
//!
//! [`write()`] is all or nothing, and leaves files alone that a user created or edited. [`check`] and [`diff`] are
//! read-only.

mod archive;
mod compare;
mod disk;
mod manifest;
mod path;
mod plan;
mod read;
mod write;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::ops::Bound;
use std::path::PathBuf;
use std::sync::Arc;

use thiserror::Error;

pub use archive::pack;
pub(crate) use archive::{id_of_archive, packed_paths};
pub use compare::{Difference, DifferenceKind, check, diff, unified_diff};
pub use manifest::Entry;
pub(crate) use manifest::digest;
pub(crate) use path::node_and_file;
pub use path::{InvalidPath, TreePath};
pub use plan::{Conflict, ConflictKind};
pub(crate) use read::{
    container_firewall, environment, keep_container_firewall, keep_environment, keep_source,
    keep_terraform_source, outputs_below, read, source, terraform_source,
};
pub use write::{Options, Written, write};

/// The metadata folder inside a rendered tree. It holds the manifest, the lock and staged files.
pub const OWN_FOLDER: &str = ".rancher-gen";

/// The paths of the map and its page.
pub(crate) const PICTURE: &str = "docs/map.svg";
pub(crate) const PAGE: &str = "docs/index.html";

/// The permissions of a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Mode {
    /// 0644, less the umask.
    Plain,
    /// 0755, less the umask.
    Executable,
}

/// A rendered file. Contents are shared, because thousands of nodes can have the same script.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct File {
    /// The text of the file.
    pub contents: Arc<str>,
    /// The file's permissions.
    pub mode: Mode,
    /// The output that rendered it: `compose`, `terraform`.
    pub output: &'static str,
}

/// Files by path, in order.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Tree {
    files: BTreeMap<TreePath, File>,
    /// The paths whose text no diff shows.
    withheld: BTreeSet<String>,
}

/// A path collision between two rendered files.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("two outputs render `{0}`, as two files or as a file and a folder")]
pub struct Taken(pub TreePath);

impl Tree {
    /// Creates an empty tree.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds a file.
    ///
    /// # Errors
    /// If the path is already a file or folder in the tree, or one of its parents is a file.
    pub fn insert(&mut self, path: TreePath, file: File) -> Result<(), Taken> {
        let below = [path.as_str(), "/"].concat();
        let from = (Bound::Included(below.as_str()), Bound::Unbounded);
        let next = self.files.range::<str, _>(from).next();
        let is_folder = next.is_some_and(|(next, _)| next.as_str().starts_with(&below));
        let before =
            self.files.range::<TreePath, _>(..=&path).next_back().map_or("", |(before, _)| before.as_str());
        // Folders shared with the preceding file were already checked.
        let is_new = |folder: &&str| !before.strip_prefix(folder).is_some_and(|rest| rest.starts_with('/'));
        let under_a_file = path.ancestors().take_while(is_new).any(|folder| self.files.contains_key(folder));
        if is_folder || under_a_file || before == path.as_str() {
            return Err(Taken(path));
        }
        self.files.insert(path, file);
        Ok(())
    }

    /// Adds all files of another tree.
    ///
    /// # Errors
    /// As [`Tree::insert`].
    pub fn extend(&mut self, other: Self) -> Result<(), Taken> {
        self.withheld.extend(other.withheld);
        if self.files.is_empty() {
            self.files = other.files;
            return Ok(());
        }
        other.files.into_iter().try_for_each(|(path, file)| self.insert(path, file))
    }

    /// Keeps the text at `path` out of diffs, both in this tree and on disk.
    pub(crate) fn withhold(&mut self, path: String) {
        self.withheld.insert(path);
    }

    /// Returns true if no diff or page may show the text at `path`.
    pub(crate) fn is_withheld(&self, path: &str) -> bool {
        self.withheld.contains(path)
    }

    /// Returns the folders at the top, each with its `/`.
    pub(crate) fn folders(&self) -> Vec<&str> {
        let mut all: Vec<&str> =
            self.files.keys().filter_map(|path| path.as_str().split_inclusive('/').next()).collect();
        all.dedup();
        all.retain(|folder| folder.ends_with('/'));
        all
    }

    /// Returns the file at `path`.
    #[must_use]
    pub fn get(&self, path: &str) -> Option<&File> {
        self.files.get(path)
    }

    /// Returns the files, sorted by path.
    pub fn iter(&self) -> impl Iterator<Item = (&TreePath, &File)> {
        self.files.iter()
    }

    /// Returns the files whose paths start with `prefix`, sorted by path.
    pub fn below<'t>(&'t self, prefix: &str) -> impl Iterator<Item = (&'t TreePath, &'t File)> {
        let rest = self.files.range::<str, _>((Bound::Included(prefix), Bound::Unbounded));
        rest.take_while(move |(path, _)| path.as_str().starts_with(prefix))
    }

    /// Returns the number of files.
    #[must_use]
    pub fn len(&self) -> usize {
        self.files.len()
    }

    /// Returns true if the tree has no files.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.files.is_empty()
    }
}

/// An error from writing or comparing a tree. The folder is unchanged, except after [`Self::Unfinished`].
#[derive(Error)]
#[non_exhaustive]
pub enum TreeError {
    /// All conflicts with files that a user created or edited.
    #[error(
        "{} {} edited or created outside rancher-gen",
        .0.len(),
        if .0.len() == 1 { "file was" } else { "files were" }
    )]
    Conflicts(Vec<Conflict>),
    /// Another run is writing to the same folder.
    #[error("another run is writing to {}", .0.display())]
    Busy(PathBuf),
    /// The manifest is invalid.
    #[error("{} is not a manifest of rancher-gen: {reason}", path.display())]
    Manifest {
        /// The manifest.
        path: PathBuf,
        /// The problem with the manifest.
        reason: String,
    },
    /// A file operation failed.
    #[error("{}: {source}", path.display())]
    Io {
        /// The file or folder.
        path: PathBuf,
        /// The underlying error.
        source: std::io::Error,
    },
    /// Writing failed after the first files were in place. The next run completes it.
    #[error(transparent)]
    Unfinished(Box<Self>),
}

/// A `main` prints this form of its error, so it is the message.
impl fmt::Debug for TreeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{self}")?;
        if let Self::Conflicts(conflicts) = self {
            for conflict in conflicts {
                write!(f, "\n  {conflict}")?;
            }
        }
        Ok(())
    }
}

impl fmt::Display for Mode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Plain => "0644",
            Self::Executable => "0755",
        })
    }
}
