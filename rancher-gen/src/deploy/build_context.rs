//! A digest of everything in the project that a build reads. In doubt a file counts, which costs only a build.
//!
//! Source: Docker's manual, "Build context".

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, BufRead as _, BufReader};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use glob::{MatchOptions, Pattern};
use rancher_topology::topology::Build;
use sha2::{Digest as _, Sha256};

/// Returns `None` for a URL. Times, the place of the checkout, caches and the values of secrets do not count.
pub(super) fn digest(
    spec: &Build,
    args: &BTreeMap<String, String>,
    platform: &str,
    folder: &Path,
) -> io::Result<Option<String>> {
    if Build::is_url(&spec.context) {
        return Ok(None);
    }
    let root = folder.join(&spec.context);
    let mut hash = Sha256::new();
    hash.update(serde_json::to_vec(&(platform, &spec.target, args))?);
    // An empty list adds nothing, because the nodes have recorded the digests of builds without secrets that way.
    for (id, secret) in &spec.secrets {
        hash.update(serde_json::to_vec(&(id, secret.as_str()))?);
    }
    add_file(&mut hash, &root.join(&spec.dockerfile))?;
    let texts = ignore_files(spec, &root);
    hash.update(serde_json::to_vec(&texts)?);
    add_folder(&mut hash, &root, Path::new(""), &ignore_lists(texts))?;
    Ok(Some(crate::tree::digest(&hash.finalize())))
}

/// Returns whether a build reads any of these paths in its context.
pub(super) fn reads_any(spec: &Build, root: &Path, paths: &[PathBuf]) -> bool {
    let lists = ignore_lists(ignore_files(spec, root));
    paths.iter().any(|path| !lists.iter().all(|list| list.has(path)))
}

/// Returns the texts of `.dockerignore`, and of the list beside the Dockerfile.
fn ignore_files(spec: &Build, root: &Path) -> [Option<String>; 2] {
    ["", &spec.dockerfile].map(|name| fs::read_to_string(root.join(format!("{name}.dockerignore"))).ok())
}

/// Only `BuildKit` prefers the list beside the Dockerfile, so a file has to be in both.
fn ignore_lists([common, own]: [Option<String>; 2]) -> Vec<Ignored> {
    [common.unwrap_or_default()].into_iter().chain(own).map(|text| Ignored::read(&text)).collect()
}

/// If a build can read the file with a real path, returns its path in the context, and the list that has to exclude it.
pub(super) fn exposed(spec: &Build, folder: &Path, file: &Path) -> Option<(PathBuf, PathBuf)> {
    let root = folder.join(&spec.context).canonicalize().ok()?;
    let inner = file.strip_prefix(&root).ok()?;
    let [common, own] = ["", &spec.dockerfile].map(|name| root.join(format!("{name}.dockerignore")));
    let mut lists = [common].into_iter().chain(own.exists().then_some(own));
    let list = lists.find(|list| !Ignored::read(&fs::read_to_string(list).unwrap_or_default()).has(inner))?;
    Some((inner.to_owned(), list))
}

fn add_folder(hash: &mut Sha256, root: &Path, folder: &Path, lists: &[Ignored]) -> io::Result<()> {
    let mut entries = fs::read_dir(root.join(folder))?.collect::<io::Result<Vec<_>>>()?;
    entries.sort_by_cached_key(fs::DirEntry::file_name);
    for entry in entries {
        let (path, kind) = (folder.join(entry.file_name()), entry.file_type()?);
        let counts = !lists.iter().all(|list| list.has(&path));
        if counts {
            hash.update(Sha256::digest(path.as_os_str().as_encoded_bytes()));
            hash.update(entry.metadata()?.permissions().mode().to_le_bytes());
            if kind.is_file() {
                add_file(hash, &entry.path())?;
            } else if kind.is_symlink() {
                hash.update(Sha256::digest(fs::read_link(entry.path())?.as_os_str().as_encoded_bytes()));
            }
        }
        if kind.is_dir() && (counts || lists.iter().any(Ignored::has_exceptions)) {
            add_folder(hash, root, &path, lists)?;
        }
    }
    Ok(())
}

fn add_file(hash: &mut Sha256, path: &Path) -> io::Result<()> {
    let (mut file, mut own) = (BufReader::new(File::open(path)?), Sha256::new());
    while let part @ [_, ..] = file.fill_buf()? {
        own.update(part);
        let length = part.len();
        file.consume(length);
    }
    hash.update(own.finalize());
    Ok(())
}

/// The patterns of `.dockerignore`, each with `true` for an exception.
struct Ignored(Vec<(Pattern, bool)>);

impl Ignored {
    /// A line that Docker could read differently excludes nothing, or as an exception includes everything.
    fn read(text: &str) -> Self {
        let mut all = Vec::new();
        for line in text.lines().filter(|line| !line.starts_with('#')).map(str::trim) {
            let (text, is_exception) =
                line.strip_prefix('!').map_or((line, false), |rest| (rest.trim(), true));
            let parts: Vec<&str> = text.split('/').filter(|part| !matches!(*part, "" | ".")).collect();
            let is_plain = !parts.is_empty() && !parts.contains(&"..") && !text.contains(['\\', '^', '!']);
            match Pattern::new(&parts.join("/")).ok().filter(|_| is_plain) {
                Some(pattern) => all.push((pattern, is_exception)),
                None if is_exception => all.clear(),
                None => {}
            }
        }
        Self(all)
    }

    /// The last pattern that matches the path or a folder above it decides.
    fn has(&self, path: &Path) -> bool {
        let options = MatchOptions { require_literal_separator: true, ..MatchOptions::new() };
        let matches = |pattern: &Pattern| {
            path.ancestors()
                .any(|own| own != Path::new("") && pattern.matches_with(&own.to_string_lossy(), options))
        };
        self.0.iter().rfind(|(pattern, _)| matches(pattern)).is_some_and(|(_, is_exception)| !is_exception)
    }

    fn has_exceptions(&self) -> bool {
        self.0.iter().any(|(_, is_exception)| *is_exception)
    }
}

#[test]
fn a_file_is_ignored_only_if_docker_certainly_ignores_it() {
    for (list, ignored, counted) in [
        (".git\n# a\n\n/log/", ".git/HEAD log log/a/b", "a/.git a/log .github a"),
        ("*.md\n!README.md", "a.md .md", "README.md docs/a.md A.MD"),
        ("**/*.py[co]\n./tmp/**", "a.pyc a/b/c.pyo tmp/a/b", "a.py tmp"),
        ("*\n!src/app\nsrc/app/test", "a src/b src/app/test/a", "src/app src/app/a"),
        ("[!a]\n.\n/", "", "b"),
        ("*\n!**.go\nlog", "log", "a/b.go"),
    ] {
        let has = |path| Ignored::read(list).has(Path::new(path));
        assert!(ignored.split_whitespace().all(has) && !counted.split(' ').any(has), "{list}");
    }
}
