//! Lists the folder `templates`, for the build script and for a development build.

use std::path::Path;
use std::{fs, io};

/// Returns the relative paths of the files, in order. It leaves out what editors and Python put beside them.
pub(crate) fn paths_below(root: &Path) -> io::Result<Vec<String>> {
    let (mut folders, mut paths) = (vec![String::new()], Vec::new());
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(root.join(&folder))? {
            let entry = entry?;
            let name = entry.file_name().to_string_lossy().into_owned();
            if name.starts_with('.') || name == "__pycache__" {
                continue;
            }
            if entry.file_type()?.is_dir() {
                folders.push(format!("{folder}{name}/"));
            } else {
                paths.push(format!("{folder}{name}"));
            }
        }
    }
    paths.sort();
    Ok(paths)
}
