//! Files of an earlier commit, read with the system's `git`.

use std::fmt;
use std::io::{self, BufRead as _, BufReader, Read as _, Write as _};
use std::path::Path;
use std::process::{Command, Stdio};

use crate::exit::Exit;
use rancher_topology::Topology;
use rancher_topology::document::MOST_BYTES;

use super::Failure;

/// A topology file in a commit, written as `REV:PATH`. Source: gitrevisions(7).
pub(super) struct Revision {
    commit: String,
    /// Relative to the top of the repository, unless it starts with `./` or `../`.
    path: String,
}

impl Revision {
    /// Returns `None` for a path without a colon, and for one that exists.
    pub(super) fn parse(argument: &Path) -> Option<Self> {
        let text = argument.to_str().filter(|_| !argument.exists())?;
        // A commit can have colons within braces: `main@{2026-01-05 12:00}`.
        let mut depth = 0_usize;
        let (commit, path) = text.split_once(|c| {
            match c {
                '{' => depth += 1,
                '}' => depth = depth.saturating_sub(1),
                _ => {}
            }
            c == ':' && depth == 0
        })?;
        Some(Self { commit: commit.to_owned(), path: path.to_owned() })
    }

    pub(super) fn topology(&self) -> Result<Vec<u8>, Failure> {
        let found = self.read(&self.path, MOST_BYTES).map_err(|error| Failure::io(self, &error))?;
        found.ok_or_else(|| {
            Failure::said(Exit::Io, format!("{self}: there is no such file, here or in Git"))
                .and("in REV:PATH, the path starts at the top of the repository, unless it starts with ./")
                .and("a shallow clone may lack the commit: git fetch")
        })
    }

    /// Returns a file relative to the topology file, or `None` if the commit does not have it.
    pub(super) fn source(&self, path: &str) -> Option<Vec<u8>> {
        let mut parts: Vec<&str> = Vec::new();
        let folder = self.path.rsplit_once('/').map_or("", |(folder, _)| folder);
        for part in folder.split('/').chain(path.split('/')) {
            match (part, parts.last()) {
                ("" | ".", _) => {}
                ("..", Some(last)) if *last != ".." => drop(parts.pop()),
                _ => parts.push(part),
            }
        }
        let is_relative = self.path.starts_with("./") || self.path.starts_with("../");
        if path.starts_with('/') || (!is_relative && parts.first() == Some(&"..")) {
            return None;
        }
        let path = format!("{}{}", if is_relative { "./" } else { "" }, parts.join("/"));
        // Git has read the topology file, so it fails here only for a path outside the repository.
        self.read(&path, Topology::MOST_OF_A_FILE).ok()?.or_else(|| self.folder(&path))
    }

    /// Returns the archive of a folder, as the project would give it at this commit.
    fn folder(&self, path: &str) -> Option<Vec<u8>> {
        let name = format!("{}:{path}", self.commit);
        let lines = String::from_utf8(limited_output(&[
            "rev-parse",
            "--absolute-git-dir",
            "--verify",
            "--end-of-options",
            &name,
        ])?)
        .ok()?;
        let (repository, tree) = lines.trim_end().rsplit_once('\n')?;
        // Without `--git-dir`, Git would look for the current folder within that tree.
        let archive = limited_output(&["--git-dir", repository, "archive", "--format=tar", tree])?;
        let copy = tempfile::tempdir().ok()?;
        tar::Archive::new(archive.as_slice()).unpack(&copy).ok()?;
        crate::tree::pack(copy.path()).ok().map(String::into_bytes)
    }

    /// Reads up to one byte past `most`. The name goes to standard input, so Git cannot take it for an option.
    fn read(&self, path: &str, most: usize) -> io::Result<Option<Vec<u8>>> {
        let mut git = Command::new("git")
            .args(["cat-file", "--batch=%(objecttype) %(objectsize)", "--follow-symlinks"])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .map_err(|error| {
                io::Error::other(format!("there is no such file, and git does not start: {error}"))
            })?;
        if let Some(mut input) = git.stdin.take() {
            // If Git has ended already, its message below says why.
            let _ = writeln!(input, "{}:{path}", self.commit);
        }
        let (mut head, mut contents) = (String::new(), None);
        if let Some(mut output) = git.stdout.take().map(BufReader::new) {
            output.read_line(&mut head)?;
            if let Some(size) =
                head.trim_end().strip_prefix("blob ").and_then(|size| size.parse::<u64>().ok())
            {
                output.take(size.min(most as u64 + 1)).read_to_end(contents.insert(Vec::new()))?;
            }
        }
        let ended = git.wait_with_output()?;
        if head.is_empty() {
            let said = String::from_utf8_lossy(&ended.stderr);
            return Err(io::Error::other(format!("there is no such file, and git says: {}", said.trim())));
        }
        Ok(contents)
    }
}

/// Returns the output of Git, unless Git fails or prints more than the largest folder needs with the headers of tar.
fn limited_output(arguments: &[&str]) -> Option<Vec<u8>> {
    const LIMIT: usize = 64 << 20;
    let mut git = Command::new("git")
        .args(arguments)
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .ok()?;
    let mut output = Vec::new();
    // The pipe closes here, which ends a Git that has more to print.
    let read = git.stdout.take()?.take(LIMIT as u64).read_to_end(&mut output);
    if git.wait().ok()?.success() && read.ok()? < LIMIT { Some(output) } else { None }
}

impl fmt::Display for Revision {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.commit, self.path)
    }
}
