//! Notices changes of the topology file and its `source` files.
//!
//! It compares their metadata by path, which also works when an editor replaces a file, and on network file systems.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::{Instant, SystemTime};

use super::TICK;

/// The time and the size of a file, if it exists.
type Stamp = Option<(Option<SystemTime>, u64)>;

pub(super) struct Watch {
    /// The topology file comes first.
    files: Vec<(PathBuf, Stamp)>,
    looked: Instant,
    /// True if a file differed at the last look.
    is_changing: bool,
}

/// A folder has the newest time and the total size of its entries.
fn stamp(path: &Path) -> Stamp {
    let paths = crate::tree::packed_paths(path).chain([path.to_owned()]);
    let entries = paths.filter_map(|path| path.metadata().ok());
    let stamps = entries.map(|metadata| (metadata.modified().ok(), metadata.len()));
    stamps.reduce(|(newest, total), (time, size)| (newest.max(time), total + size))
}

impl Watch {
    pub(super) fn new(file: &Path) -> Self {
        Self { files: vec![(file.to_owned(), stamp(file))], looked: Instant::now(), is_changing: false }
    }

    /// Replaces the `source` files. Known ones keep their stamps, so that a save during their reading still counts.
    pub(super) fn follow(&mut self, mut sources: BTreeSet<PathBuf>) {
        let known = self.files.split_off(1);
        self.files.extend(known.into_iter().filter(|(path, _)| sources.remove(path)));
        self.files.extend(sources.into_iter().map(|path| (path.clone(), stamp(&path))));
    }

    /// Returns true once after a change. It waits for one look without a difference, because an editor saves in several steps.
    pub(super) fn has_changed(&mut self) -> bool {
        if self.looked.elapsed() < TICK {
            return false;
        }
        self.looked = Instant::now();
        let was_changing = std::mem::take(&mut self.is_changing);
        for (path, known) in &mut self.files {
            let now = stamp(path);
            self.is_changing |= std::mem::replace(known, now) != now;
        }
        was_changing && !self.is_changing
    }
}
