//! The files and the saved topology of an earlier render.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::TreeError;
use super::disk::{Disk, Found};
use super::manifest::Manifest;
use super::write::Own;

/// Returns the path of the topology copy in a rendered folder.
fn source_path(out: &Path) -> Result<PathBuf, TreeError> {
    Ok(Own::of(out)?.folder.join("topology.yaml"))
}

/// Returns the path of a second copy, which exists if Terraform was rendered later than the other outputs.
fn terraform_source_path(out: &Path) -> Result<PathBuf, TreeError> {
    Ok(Own::of(out)?.folder.join("terraform-topology.yaml"))
}

/// Saves the topology that a folder was rendered from, for later comparisons.
///
/// # Errors
/// When the file cannot be written.
pub(crate) fn keep_source(out: &Path, text: &str) -> Result<(), TreeError> {
    keep(&source_path(out)?, text)?;
    let path = terraform_source_path(out)?;
    match fs::remove_file(&path) {
        Err(source) if source.kind() != io::ErrorKind::NotFound => Err(TreeError::Io { path, source }),
        _ => Ok(()),
    }
}

/// Saves the topology after a partial render that includes Terraform.
///
/// # Errors
/// When the file cannot be written.
pub(crate) fn keep_terraform_source(out: &Path, text: &str) -> Result<(), TreeError> {
    keep(&terraform_source_path(out)?, text)
}

/// Records the environment that a folder was rendered for.
///
/// # Errors
/// When the file cannot be written.
pub(crate) fn keep_environment(out: &Path, name: &str) -> Result<(), TreeError> {
    keep(&Own::of(out)?.folder.join("environment"), &format!("{name}\n"))
}

/// Records the mode of the container firewall, or an empty text for a topology without containers.
///
/// # Errors
/// When the file cannot be written.
pub(crate) fn keep_container_firewall(out: &Path, mode: &str) -> Result<(), TreeError> {
    keep(&Own::of(out)?.folder.join("container-firewall"), &format!("{mode}\n"))
}

/// Returns the text that [`keep_container_firewall`] recorded. A folder of rancher-gen 0.1 has none.
///
/// # Errors
/// When the file cannot be read.
pub(crate) fn container_firewall(out: &Path) -> Result<Option<String>, TreeError> {
    let text = if out.is_dir() { kept(Own::of(out)?.folder.join("container-firewall"))? } else { None };
    Ok(text.map(|text| text.trim().to_owned()))
}

/// Returns the name that [`keep_environment`] recorded, if any.
///
/// # Errors
/// When the file cannot be read.
pub(crate) fn environment(out: &Path) -> Result<Option<String>, TreeError> {
    let text = if out.is_dir() { kept(Own::of(out)?.folder.join("environment"))? } else { None };
    Ok(text.map(|text| text.trim().to_owned()))
}

fn keep(path: &Path, text: &str) -> Result<(), TreeError> {
    let new = path.with_extension("new");
    let io = |source| TreeError::Io { path: path.to_owned(), source };
    fs::write(&new, text).map_err(io)?;
    fs::rename(&new, path).map_err(io)
}

/// Returns the text that [`keep_source`] saved, if the folder has one.
///
/// # Errors
/// When the file cannot be read.
pub(crate) fn source(out: &Path) -> Result<Option<String>, TreeError> {
    kept(source_path(out)?)
}

/// Returns the text of the topology that the Terraform files were rendered from, if the folder has it.
///
/// # Errors
/// When the file cannot be read.
pub(crate) fn terraform_source(out: &Path) -> Result<Option<String>, TreeError> {
    kept(terraform_source_path(out)?)?.map_or_else(|| source(out), |text| Ok(Some(text)))
}

fn kept(path: PathBuf) -> Result<Option<String>, TreeError> {
    match fs::read_to_string(&path) {
        Ok(text) => Ok(Some(text)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(source) => Err(TreeError::Io { path, source }),
    }
}

/// Reads the files that [`super::write()`] put into a folder, by path. Skips deleted files.
///
/// # Errors
/// When a file cannot be read.
pub(crate) fn read(out: &Path) -> Result<BTreeMap<String, Arc<str>>, TreeError> {
    let manifest = Manifest::read(&Own::of(out)?.manifest)?;
    let mut disk = Disk::new(out);
    let mut all = BTreeMap::new();
    for path in manifest.files.into_keys() {
        if let Found::File { contents, .. } = disk.at(&path)? {
            let text = String::from_utf8_lossy(&contents).into();
            all.insert(path, text);
        }
    }
    Ok(all)
}

/// Returns the outputs that have written files below a path of a folder. A missing folder has none.
///
/// # Errors
/// When the manifest cannot be read.
pub(crate) fn outputs_below(out: &Path, prefix: &str) -> Result<BTreeSet<String>, TreeError> {
    if !out.is_dir() {
        return Ok(BTreeSet::new());
    }
    let files = Manifest::read(&Own::of(out)?.manifest)?.files.into_iter();
    Ok(files.filter(|(path, _)| path.starts_with(prefix)).map(|(_, entry)| entry.output).collect())
}

#[cfg(unix)]
#[test]
fn the_kept_topology_is_neither_read_nor_written_through_a_link() {
    for (link, target) in [(".rancher-gen", ""), (".rancher-gen/topology.new", "notes")] {
        let [out, other] = [(); 2].map(|()| tempfile::tempdir().unwrap());
        let link = out.path().join(link);
        std::fs::create_dir_all(link.parent().unwrap()).unwrap();
        std::os::unix::fs::symlink(other.path().join(target), &link).unwrap();
        for result in [keep_source(out.path(), "name: x"), source(out.path()).map(drop)] {
            let Err(TreeError::Conflicts(conflicts)) = result else { panic!("{result:?}") };
            assert_eq!(conflicts[0].kind, super::ConflictKind::Link);
        }
        assert_eq!(other.path().read_dir().unwrap().count(), 0);
    }
}
