//! Plans which files to write and remove, and finds conflicts. Nothing here changes the disk.

use std::fmt;
use std::path::{Path, PathBuf};

use super::disk::{Disk, Found};
use super::manifest::{Manifest, digest};
use super::{Entry, Tree, TreeError, TreePath};

/// An entry on disk that prevents writing the tree.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Conflict {
    /// The path, relative to the output folder.
    pub path: PathBuf,
    /// The cause.
    pub kind: ConflictKind,
}

/// The cause of a [`Conflict`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ConflictKind {
    /// The user edited a file that would be overwritten.
    Edited,
    /// The user edited a file that would be removed.
    EditedStale,
    /// The user created a file at the path of a rendered file.
    Foreign,
    /// The entry has the wrong type, such as a folder where a file is needed.
    Obstacle,
    /// A symbolic link: writing through it would leave the tree.
    Link,
}

impl ConflictKind {
    /// Returns whether `--force` overrides this conflict.
    pub(crate) const fn yields_to_force(self) -> bool {
        matches!(self, Self::Edited | Self::EditedStale | Self::Foreign)
    }
}

impl fmt::Display for Conflict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let what = match self.kind {
            ConflictKind::Edited => "was edited since it was rendered",
            ConflictKind::EditedStale => "is no longer rendered, but was edited",
            ConflictKind::Foreign => "already exists and was not written by rancher-gen",
            ConflictKind::Obstacle => "blocks the path of a rendered file or folder",
            ConflictKind::Link => "is a symbolic link that could point outside the output folder",
        };
        write!(f, "{} {what}", self.path.display())
    }
}

/// The changes that bring the output folder up to date.
#[derive(Debug, Default)]
pub(super) struct Plan<'t> {
    /// Files that are new or different.
    pub(super) place: Vec<&'t TreePath>,
    /// Generated files that are no longer rendered.
    pub(super) remove: Vec<String>,
    /// The number of files that are up to date.
    pub(super) unchanged: usize,
    /// Entries of the old manifest that stay in the new one: they are out of scope.
    pub(super) kept: Vec<(String, Entry)>,
}

/// Plans a write. `scope` returns whether this run may remove a file that is no longer rendered.
pub(super) fn plan<'t>(
    tree: &'t Tree,
    old: &Manifest,
    disk: &mut Disk<'_>,
    force: bool,
    scope: &dyn Fn(&str, &Entry) -> bool,
) -> Result<Plan<'t>, TreeError> {
    let mut plan = Plan::default();
    let mut conflicts = Vec::new();
    let mut conflict = |path: PathBuf, kind: ConflictKind| {
        if !(force && kind.yields_to_force()) {
            conflicts.push(Conflict { path, kind });
        }
    };
    for (path, file) in tree.iter() {
        let before = old.files.get(path.as_str());
        match disk.at(path.as_str())? {
            Found::Nothing => plan.place.push(path),
            Found::File { contents, mode } if contents == file.contents.as_bytes() => {
                if mode == file.mode {
                    plan.unchanged += 1;
                } else {
                    plan.place.push(path);
                }
            }
            Found::File { contents, .. } => {
                match before {
                    Some(entry) if entry.sha256 == digest(&contents) => {}
                    Some(_) => conflict(path.as_str().into(), ConflictKind::Edited),
                    None => conflict(path.as_str().into(), ConflictKind::Foreign),
                }
                plan.place.push(path);
            }
            Found::Folder
                if disk.files_below(path.as_str())?.iter().all(|file| is_stale(old, tree, file, scope)) =>
            {
                plan.place.push(path);
            }
            Found::Folder => conflict(path.as_str().into(), ConflictKind::Obstacle),
            Found::Link(link) => conflict(link, ConflictKind::Link),
            // The stale file is removed before the folder is created.
            Found::Obstacle(file) if is_stale(old, tree, &file, scope) => plan.place.push(path),
            Found::Obstacle(file) => conflict(file, ConflictKind::Obstacle),
        }
    }
    for (path, entry) in &old.files {
        if tree.get(path).is_some() {
            continue;
        }
        if !scope(path, entry) {
            plan.kept.push((path.clone(), entry.clone()));
            continue;
        }
        match disk.at(path)? {
            Found::File { contents, .. } => {
                if entry.sha256 != digest(&contents) {
                    conflict(path.into(), ConflictKind::EditedStale);
                }
                plan.remove.push(path.clone());
            }
            Found::Link(link) => conflict(link, ConflictKind::Link),
            Found::Nothing | Found::Folder | Found::Obstacle(_) => {}
        }
    }
    conflicts.dedup();
    if conflicts.is_empty() { Ok(plan) } else { Err(TreeError::Conflicts(conflicts)) }
}

/// Returns whether `file` is a generated file that this run removes.
fn is_stale(old: &Manifest, tree: &Tree, file: &Path, scope: &dyn Fn(&str, &Entry) -> bool) -> bool {
    let ours =
        |path: &str| old.files.get(path).is_some_and(|entry| tree.get(path).is_none() && scope(path, entry));
    file.to_str().is_some_and(ours)
}
