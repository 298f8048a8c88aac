//! Inspects paths in the output folder without following symbolic links inside it.

use std::collections::HashMap;
use std::fs;
use std::io;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use super::{Mode, TreeError};

/// The entry at a path.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Found {
    Nothing,
    File {
        contents: Vec<u8>,
        mode: Mode,
    },
    Folder,
    /// The path or one of its parents is a symbolic link, whose target must not be touched.
    Link(PathBuf),
    /// A parent is not a folder, or the path is a special file.
    Obstacle(PathBuf),
}

/// The output folder, with a cache of the state of its subfolders.
pub(super) struct Disk<'o> {
    root: &'o Path,
    folders: HashMap<String, FolderState>,
}

#[derive(Clone, PartialEq, Eq)]
enum FolderState {
    Open,
    Missing,
    Link(PathBuf),
    Obstacle(PathBuf),
}

impl<'o> Disk<'o> {
    pub(super) fn new(root: &'o Path) -> Self {
        Self { root, folders: HashMap::new() }
    }

    pub(super) fn at(&mut self, path: &str) -> Result<Found, TreeError> {
        if let Some((folder, _)) = path.rsplit_once('/') {
            match self.folder_state(folder)? {
                FolderState::Open => {}
                FolderState::Missing => return Ok(Found::Nothing),
                FolderState::Link(link) => return Ok(Found::Link(link)),
                FolderState::Obstacle(file) => return Ok(Found::Obstacle(file)),
            }
        }
        let full = self.root.join(path);
        let failed = |source| TreeError::Io { path: full.clone(), source };
        let meta = match fs::symlink_metadata(&full) {
            Ok(meta) => meta,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Found::Nothing),
            Err(error) => return Err(failed(error)),
        };
        if meta.is_symlink() {
            return Ok(Found::Link(path.into()));
        }
        if meta.is_dir() {
            return Ok(Found::Folder);
        }
        if !meta.is_file() {
            return Ok(Found::Obstacle(path.into()));
        }
        let mode = if meta.permissions().mode() & 0o100 == 0 { Mode::Plain } else { Mode::Executable };
        Ok(Found::File { contents: fs::read(&full).map_err(failed)?, mode })
    }

    /// Returns all files and empty folders below `folder`, relative to the output folder.
    pub(super) fn files_below(&self, folder: &str) -> Result<Vec<PathBuf>, TreeError> {
        let full = self.root.join(folder);
        let failed = |source| TreeError::Io { path: full.clone(), source };
        let mut found = Vec::new();
        for entry in fs::read_dir(&full).map_err(failed)? {
            let entry = entry.map_err(failed)?;
            let name = entry.file_name();
            let path = Path::new(folder).join(&name);
            match (entry.file_type().map_err(failed)?.is_dir(), path.to_str()) {
                (true, Some(below)) => found.extend(self.files_below(below)?),
                _ => found.push(path),
            }
        }
        if found.is_empty() {
            found.push(folder.into());
        }
        Ok(found)
    }

    fn folder_state(&mut self, folder: &str) -> Result<FolderState, TreeError> {
        if let Some(known) = self.folders.get(folder) {
            return Ok(known.clone());
        }
        let above = match folder.rsplit_once('/') {
            Some((above, _)) => self.folder_state(above)?,
            None => FolderState::Open,
        };
        let folder_state = if above == FolderState::Open {
            let full = self.root.join(folder);
            match fs::symlink_metadata(&full) {
                Ok(meta) if meta.is_symlink() => FolderState::Link(folder.into()),
                Ok(meta) if meta.is_dir() => FolderState::Open,
                Ok(_) => FolderState::Obstacle(folder.into()),
                Err(error) if error.kind() == io::ErrorKind::NotFound => FolderState::Missing,
                Err(source) => return Err(TreeError::Io { path: full, source }),
            }
        } else {
            above
        };
        self.folders.insert(folder.into(), folder_state.clone());
        Ok(folder_state)
    }
}

/// Returns the symbolic links at and below `top`, sorted and relative to `root`.
pub(super) fn links_in(root: &Path, top: &str) -> Result<Vec<PathBuf>, TreeError> {
    let (mut links, mut open) = (Vec::new(), vec![PathBuf::from(top)]);
    while let Some(path) = open.pop() {
        let full = root.join(&path);
        let visited = fs::symlink_metadata(&full).and_then(|meta| {
            if meta.is_symlink() {
                links.push(path);
            } else if meta.is_dir() {
                for entry in fs::read_dir(&full)? {
                    open.push(path.join(entry?.file_name()));
                }
            }
            Ok(())
        });
        // Another run can remove its staged files meanwhile.
        match visited {
            Err(source) if source.kind() != io::ErrorKind::NotFound => {
                return Err(TreeError::Io { path: full, source });
            }
            _ => {}
        }
    }
    links.sort();
    Ok(links)
}
