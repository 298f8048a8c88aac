//! Writes a tree completely or not at all.
//!
//! 1. New files are staged in `.rancher-gen`.
//! 2. A journal is created atomically.
//! 3. Stale files are removed, staged files are moved into place, and the manifest is replaced.
//!
//! A run killed before step 2 leaves the old tree. After step 2, the next run completes the write. Nothing calls
//! `fsync`, so there is no guarantee after a power loss.

use std::collections::{BTreeMap, HashMap};
use std::fs::{self, TryLockError};
use std::io::{self, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use serde::{Deserialize, Serialize};

use super::disk::{Disk, Found, links_in};
use super::manifest::{Manifest, digest};
use super::plan::{Conflict, ConflictKind, Plan, plan};
use super::{Entry, File, Mode, OWN_FOLDER, Tree, TreeError, TreePath};
use crate::parallel;

/// The files that a thread takes at a time.
const BATCH: usize = 16;

/// Options for writing a tree.
pub struct Options<'s> {
    /// Overwrites files that the user edited or created.
    pub force: bool,
    /// Returns whether this run may remove a generated file that is no longer in the tree.
    pub scope: &'s dyn Fn(&str, &Entry) -> bool,
}

/// Keeps the files that the user has edited, and removes every generated file that is no longer in the tree.
impl Default for Options<'_> {
    fn default() -> Self {
        Self { force: false, scope: &|_, _| true }
    }
}

/// The file counts of a completed write.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
#[non_exhaustive]
pub struct Written {
    /// Files that were new or different.
    pub placed: usize,
    /// Files that were already up to date.
    pub unchanged: usize,
    /// Files that are no longer rendered and were removed.
    pub removed: usize,
}

/// The remaining work, in case the run is interrupted.
#[derive(Debug, Serialize, Deserialize)]
struct Journal {
    remove: Vec<String>,
}

/// The paths inside `.rancher-gen`.
pub(super) struct Own {
    pub(super) folder: PathBuf,
    pub(super) manifest: PathBuf,
    pub(super) journal: PathBuf,
    stage: PathBuf,
    staged_files: PathBuf,
    staged_manifest: PathBuf,
}

impl Own {
    /// Fails if the folder is a symbolic link or contains one. It is often committed, so anyone can have changed it.
    pub(super) fn of(out: &Path) -> Result<Self, TreeError> {
        let links = links_in(out, OWN_FOLDER)?;
        if !links.is_empty() {
            let conflict = |path| Conflict { path, kind: ConflictKind::Link };
            return Err(TreeError::Conflicts(links.into_iter().map(conflict).collect()));
        }
        let folder = out.join(OWN_FOLDER);
        let stage = folder.join("stage");
        Ok(Self {
            manifest: folder.join("manifest.json"),
            journal: folder.join("journal.json"),
            staged_files: stage.join("files"),
            staged_manifest: stage.join("manifest.json"),
            stage,
            folder,
        })
    }
}

/// Writes a tree into a folder, and creates the folder if necessary.
///
/// # Errors
/// Fails on a conflict with the user's files, if another run holds the lock, or on an I/O error. The folder then keeps
/// its previous contents, unless the error is [`TreeError::Unfinished`].
pub fn write(tree: &Tree, out: &Path, options: &Options<'_>) -> Result<Written, TreeError> {
    let own = Own::of(out)?;
    let (fresh, first) = (!out.exists(), !own.folder.exists());
    make_folder(&own.folder)?;
    let lock = lock(&own.folder, out)?;
    let result = locked(tree, out, &own, options);
    // A failed first run leaves nothing behind.
    if result.is_err() && first && !matches!(result, Err(TreeError::Unfinished(_))) {
        let _ = fs::remove_dir_all(&own.folder);
    }
    if result.is_err() && fresh {
        let _ = fs::remove_dir(out);
    }
    // Closing the file is not enough: a child forked by another thread holds the lock until it calls `exec`.
    let _ = lock.unlock();
    result
}

fn locked(tree: &Tree, out: &Path, own: &Own, options: &Options<'_>) -> Result<Written, TreeError> {
    recover(out, own)?;
    let old = Manifest::read(&own.manifest)?;
    let plan = plan(tree, &old, &mut Disk::new(out), options.force, options.scope)?;
    let summary = Written { placed: plan.place.len(), unchanged: plan.unchanged, removed: plan.remove.len() };
    let manifest = LazyLock::new(|| new_manifest(tree, &plan, &old));
    if plan.place.is_empty() && plan.remove.is_empty() && *manifest == old {
        return Ok(summary);
    }
    stage(tree, &plan, || manifest.text(), own).inspect_err(|_| {
        let _ = fs::remove_dir_all(&own.stage);
    })?;
    finish(out, own, &plan.remove).map_err(|error| TreeError::Unfinished(error.into()))?;
    Ok(summary)
}

fn lock(folder: &Path, out: &Path) -> Result<fs::File, TreeError> {
    let path = folder.join("lock");
    let io = |source| TreeError::Io { path: path.clone(), source };
    let file = fs::OpenOptions::new().create(true).append(true).open(&path).map_err(io)?;
    match file.try_lock() {
        Ok(()) => Ok(file),
        Err(TryLockError::WouldBlock) => Err(TreeError::Busy(out.to_owned())),
        Err(TryLockError::Error(error)) => Err(io(error)),
    }
}

/// Completes or discards an interrupted write.
fn recover(out: &Path, own: &Own) -> Result<(), TreeError> {
    match fs::read_to_string(&own.journal) {
        Ok(text) => {
            let wrong = |error: serde_json::Error| TreeError::Manifest {
                path: own.journal.clone(),
                reason: error.to_string(),
            };
            let journal: Journal = serde_json::from_str(&text).map_err(wrong)?;
            // The journal may be untrusted, so its paths must not point outside the tree.
            let mut disk = Disk::new(out);
            for path in &journal.remove {
                let leads_out = path.parse::<TreePath>().is_err() || matches!(disk.at(path)?, Found::Link(_));
                if leads_out {
                    return Err(TreeError::Manifest {
                        path: own.journal.clone(),
                        reason: format!("`{}` is outside the output folder", path.escape_debug()),
                    });
                }
            }
            finish(out, own, &journal.remove).map_err(|error| TreeError::Unfinished(error.into()))
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => remove_folder(&own.stage),
        Err(source) => Err(TreeError::Io { path: own.journal.clone(), source }),
    }
}

fn new_manifest(tree: &Tree, plan: &Plan<'_>, old: &Manifest) -> Manifest {
    // Nodes share the same scripts; one digest is enough for all of them.
    let address = |text: &str| text.as_ptr().addr();
    let mut texts: Vec<&str> = tree.iter().map(|(_, file)| &*file.contents).collect();
    texts.sort_unstable_by_key(|text| address(text));
    texts.dedup_by_key(|text| address(text));
    let digests = parallel::map(&texts.chunks(BATCH).collect::<Vec<_>>(), |texts| {
        texts.iter().map(|text| (address(text), digest(text.as_bytes()))).collect::<Vec<_>>()
    });
    let digests: HashMap<usize, String> = digests.into_iter().flatten().collect();
    let entries = tree.iter().map(|(path, file)| {
        let sha256 = digests[&address(&file.contents)].clone();
        (path.to_string(), Entry { sha256, output: file.output.to_owned() })
    });
    let files: BTreeMap<String, Entry> = plan.kept.iter().cloned().chain(entries).collect();
    let mut new = Manifest::new(files);
    let rendered = tree.withheld.iter().filter(|path| tree.get(path).is_some());
    let kept = plan.kept.iter().map(|(path, _)| path).filter(|path| old.withheld.contains(*path));
    new.withheld = rendered.chain(kept).cloned().collect();
    new
}

/// Stages the new files and manifest, then creates the journal atomically.
fn stage(
    tree: &Tree,
    plan: &Plan<'_>,
    manifest: impl Fn() -> String + Sync,
    own: &Own,
) -> Result<(), TreeError> {
    make_folder(&own.staged_files)?;
    let mut batches: Vec<_> = plan.place.chunks(BATCH).enumerate().collect();
    batches.resize(batches.len().max(1), (0, &[]));
    let results = parallel::map(&batches, |&(position, paths)| {
        // The manifest goes with the first batch, so it needs no separate thread.
        if position == 0 {
            put(&own.staged_manifest, manifest().as_bytes(), Mode::Plain)?;
        }
        stage_files(tree, paths, own)
    });
    results.into_iter().collect::<Result<(), _>>()?;
    let text = serde_json::to_string(&Journal { remove: plan.remove.clone() }).unwrap_or_default();
    let staged_journal = own.stage.join("journal.json");
    put(&staged_journal, text.as_bytes(), Mode::Plain)?;
    fs::rename(&staged_journal, &own.journal)
        .map_err(|source| TreeError::Io { path: own.journal.clone(), source })
}

fn stage_files(tree: &Tree, paths: &[&TreePath], own: &Own) -> Result<(), TreeError> {
    let mut made = String::new();
    for path in paths {
        let Some(File { contents, mode, .. }) = tree.get(path.as_str()) else { continue };
        if let Some(folder) = path.ancestors().next()
            && folder != made
        {
            make_folder(&own.staged_files.join(folder))?;
            folder.clone_into(&mut made);
        }
        put(&own.staged_files.join(path.as_str()), contents.as_bytes(), *mode)?;
    }
    Ok(())
}

fn put(path: &Path, contents: &[u8], mode: Mode) -> Result<(), TreeError> {
    let bits = match mode {
        Mode::Plain => 0o644,
        Mode::Executable => 0o755,
    };
    let open = fs::OpenOptions::new().write(true).create(true).truncate(true).mode(bits).open(path);
    open.and_then(|mut file| file.write_all(contents))
        .map_err(|source| TreeError::Io { path: path.to_owned(), source })
}

/// Moves the staged files into place. It is safe to repeat after an interruption at any point.
fn finish(out: &Path, own: &Own, stale: &[String]) -> Result<(), TreeError> {
    for path in stale {
        remove_stale(&out.join(path))?;
        for folder in path.parse::<TreePath>().iter().flat_map(TreePath::ancestors) {
            // `remove_dir` fails for a folder that is not empty, which must stay.
            if fs::remove_dir(out.join(folder)).is_err() {
                break;
            }
        }
    }
    move_into(&own.staged_files, out)?;
    match fs::rename(&own.staged_manifest, &own.manifest) {
        Err(source) if source.kind() != io::ErrorKind::NotFound => {
            return Err(TreeError::Io { path: own.manifest.clone(), source });
        }
        _ => {}
    }
    remove_file(&own.journal)?;
    remove_folder(&own.stage)
}

/// Moves the contents of `from` into `to`. A subfolder is merged if it exists there, and renamed otherwise.
fn move_into(from: &Path, to: &Path) -> Result<(), TreeError> {
    let failed = |path: &Path| {
        let path = path.to_owned();
        move |source| TreeError::Io { path, source }
    };
    let entries = match fs::read_dir(from) {
        Ok(entries) => entries,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(()),
        Err(error) => return Err(failed(from)(error)),
    };
    for entry in entries {
        let entry = entry.map_err(failed(from))?;
        let (source, target) = (entry.path(), to.join(entry.file_name()));
        let is_folder = entry.file_type().map_err(failed(&source))?.is_dir();
        // A journal can be untrusted, and `Path::is_dir` would follow a link.
        if is_folder && fs::symlink_metadata(&target).is_ok_and(|meta| meta.is_dir()) {
            move_into(&source, &target)?;
        } else {
            fs::rename(&source, &target).map_err(failed(&target))?;
        }
    }
    Ok(())
}

fn make_folder(path: &Path) -> Result<(), TreeError> {
    fs::create_dir_all(path).map_err(|source| TreeError::Io { path: path.to_owned(), source })
}

/// Removes a stale file. During recovery, a new folder may already have its name, or a new file its parent's name.
fn remove_stale(path: &Path) -> Result<(), TreeError> {
    match fs::symlink_metadata(path) {
        Ok(meta) if meta.is_dir() => Ok(()),
        Err(error) if error.kind() == io::ErrorKind::NotADirectory => Ok(()),
        _ => remove_file(path),
    }
}

fn remove_file(path: &Path) -> Result<(), TreeError> {
    match fs::remove_file(path) {
        Err(source) if source.kind() != io::ErrorKind::NotFound => {
            Err(TreeError::Io { path: path.to_owned(), source })
        }
        _ => Ok(()),
    }
}

fn remove_folder(path: &Path) -> Result<(), TreeError> {
    match fs::remove_dir_all(path) {
        Err(source) if source.kind() != io::ErrorKind::NotFound => {
            Err(TreeError::Io { path: path.to_owned(), source })
        }
        _ => Ok(()),
    }
}
