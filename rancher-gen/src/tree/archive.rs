//! Packs a folder of the project into one text, which is rendered, recorded and sent like any configuration file.
//!
//! `templates/compose/folders.sh.j2` unpacks it.

use std::fs;
use std::io::{self, Write as _};
use std::path::{Component, Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use flate2::Compression;
use flate2::write::GzEncoder;
use rancher_topology::foreign::is_windows_script;
use rancher_topology::topology::ConfigFile;
use tar::{EntryType, Header, HeaderMode};
use walkdir::{DirEntry, WalkDir};

use super::{OWN_FOLDER, digest};

const MOST_MIB: u64 = 32;
const MOST_ENTRIES: usize = 10_000;

/// These differ between two clones of a project.
const IGNORED: [&str; 3] = [".git", ".DS_Store", "__pycache__"];

/// The bytes that give one line of 76 characters.
const BYTES_PER_LINE: usize = 57;

/// Returns the archive of a folder, for [`Sources::read`](rancher_topology::topology::Sources::read).
///
/// Only the names, the contents, the links and the permission to execute count, so each clone gives the same text.
///
/// # Errors
/// Fails with [`io::ErrorKind::InvalidData`] if the folder has more than 32 MiB or 10,000 entries, or an entry that
/// cannot be read or would not work on a node.
pub fn pack(folder: &Path) -> io::Result<String> {
    let unfit = |reason: String| io::Error::new(io::ErrorKind::InvalidData, reason);
    let mut archive = tar::Builder::new(Vec::new());
    for entry in entries(folder).map_err(|error| unfit(error.to_string()))? {
        let name = entry.path().strip_prefix(folder).unwrap_or(entry.path());
        append(&mut archive, name, &entry).map_err(|error| unfit(format!("{}: {error}", name.display())))?;
    }
    let archive = archive.into_inner()?;
    let mut compressed = GzEncoder::new(Vec::new(), Compression::default());
    compressed.write_all(&archive)?;

    let mut text = format!("{}{}\n", ConfigFile::ARCHIVE_HEADING, &digest(&archive)[..24]);
    for line in compressed.finish()?.chunks(BYTES_PER_LINE) {
        STANDARD.encode_string(line, &mut text);
        text.push('\n');
    }
    Ok(text)
}

/// Lists a folder as [`pack`] sees it. The list ends soon after the limit, so a wrong path costs little time.
pub(crate) fn packed_paths(folder: &Path) -> impl Iterator<Item = PathBuf> {
    walk(folder).flatten().take(MOST_ENTRIES + 1).map(DirEntry::into_path)
}

fn walk(folder: &Path) -> impl Iterator<Item = Result<DirEntry, walkdir::Error>> {
    let entries = WalkDir::new(folder).min_depth(1).sort_by_file_name().into_iter();
    entries.filter_entry(|entry| IGNORED.iter().all(|name| entry.file_name() != *name))
}

/// Returns the digest in an archive. It becomes a part of a path, and a file of the user can look like an archive.
pub(crate) fn id_of_archive(archive: &str) -> &str {
    let is_digest = |line: &&str| !line.is_empty() && line.chars().all(|sign| sign.is_ascii_hexdigit());
    archive.lines().nth(1).filter(is_digest).unwrap_or("invalid")
}

/// Lists a folder, and checks its limits before anything is read.
fn entries(folder: &Path) -> io::Result<Vec<DirEntry>> {
    let (mut entries, mut bytes) = (Vec::new(), 0);
    for entry in walk(folder) {
        let entry = entry.map_err(with_cause)?;
        if entry.file_name() == OWN_FOLDER {
            return Err(io::Error::other("it contains the rendered files"));
        }
        if entry.file_type().is_file() {
            bytes += entry.metadata().map_err(with_cause)?.len();
        }
        entries.push(entry);
        if bytes > MOST_MIB << 20 || entries.len() > MOST_ENTRIES {
            return Err(io::Error::other(format!(
                "it has more than {MOST_MIB} MiB or {MOST_ENTRIES} entries"
            )));
        }
    }
    Ok(entries)
}

/// The message of walkdir has only the path.
fn with_cause(error: walkdir::Error) -> io::Error {
    match (error.path(), error.io_error()) {
        (Some(path), Some(cause)) => io::Error::other(format!("{}: {cause}", path.display())),
        _ => error.into(),
    }
}

fn append(archive: &mut tar::Builder<Vec<u8>>, name: &Path, entry: &DirEntry) -> io::Result<()> {
    let mut header = Header::new_gnu();
    header.set_metadata_in_mode(&entry.path().symlink_metadata()?, HeaderMode::Deterministic);
    match header.entry_type() {
        EntryType::Directory => archive.append_data(&mut header, name, io::empty()),
        EntryType::Symlink => {
            let target = fs::read_link(entry.path())?;
            let levels_up = target.components().filter(|part| *part == Component::ParentDir).count();
            if target.is_absolute() || levels_up >= entry.depth() {
                return Err(io::Error::other("this link leads out of the folder"));
            }
            archive.append_link(&mut header, name, target)
        }
        EntryType::Regular => {
            let contents = fs::read(entry.path())?;
            if is_windows_script(&contents) {
                return Err(io::Error::other("this script has Windows line endings"));
            }
            // The archive goes into the rendered files, and every user in the container can read the result.
            if entry.file_name() == ".env" || contents.split(|byte| *byte == b'\n').any(begins_private_key) {
                return Err(io::Error::other(
                    "this file seems to have a secret, which belongs under `secrets`",
                ));
            }
            header.set_size(contents.len() as u64);
            archive.append_data(&mut header, name, contents.as_slice())
        }
        _ => Err(io::Error::other("this is not a file, a folder or a link")),
    }
}

fn begins_private_key(line: &[u8]) -> bool {
    line.starts_with(b"-----BEGIN ") && line.trim_ascii_end().ends_with(b"PRIVATE KEY-----")
}
