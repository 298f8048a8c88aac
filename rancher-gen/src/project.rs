//! A topology file on disk, with the files that it names.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

use rancher_topology::Topology;
use rancher_topology::lint::Report;
use rancher_topology::topology::Sources;
use rancher_topology::validate::validate_in;

use crate::error::Error;
use crate::input;
use crate::report::Source;

/// A topology file, read as the commands read it. The paths of its `source` files start in its folder.
///
/// ```
/// let folder = tempfile::tempdir()?;
/// std::fs::write(folder.path().join("app.conf"), "port 80")?;
/// std::fs::write(folder.path().join("topology.yaml"), "
/// name: shop
/// nodes: {app: {os: debian-13, engine: docker-29, hosts: {shop-1: 10.0.0.2}}}
/// services: {web: {image: 'example/shop:1.0.0', files: {/etc/app.conf: {source: app.conf}}}}
/// ")?;
///
/// let report = rancher_gen::Project::open(folder.path().join("topology.yaml"))?.validate(None);
/// assert_ne!(report.worst(), Some(rancher_topology::Severity::Error));
/// let topology = report.topology.ok_or("the file cannot be resolved")?;
/// assert_eq!(topology.services[0].files[0].contents(), Some("port 80"));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug)]
pub struct Project {
    source: Source,
    files: SourceFiles,
}

impl Project {
    /// Reads a topology file in UTF-8, or in UTF-16 with a byte order mark.
    ///
    /// # Errors
    /// Fails if the file cannot be read, is too large or has another encoding.
    pub fn open(path: impl AsRef<Path>) -> Result<Self, Error> {
        let path = path.as_ref();
        let input::Text { source, broken } = input::text(path)?;
        if let Some(broken) = broken {
            return Err(Error::Topology(source, vec![broken]));
        }
        let folder = Path::new(".").join(path.parent().unwrap_or(Path::new("")));
        Ok(Self { source, files: SourceFiles::new(folder, true) })
    }

    /// Also reads a `source` outside the Git work tree, or else outside the file's folder, which is an error otherwise.
    /// Use this only for files that you have reviewed.
    #[must_use]
    pub const fn allow_outside_sources(mut self) -> Self {
        self.files.refuses_outside = false;
        self
    }

    /// Runs all lints, as `rancher-gen validate` does. A file with `environments` needs the choice of one.
    #[must_use]
    pub fn validate(&self, environment: Option<&str>) -> Report {
        validate_in(&self.source.text, environment, Some(&self.files))
    }

    /// Returns the name and the text of the file, which the functions in [`report`](crate::report) need.
    #[must_use]
    pub const fn source(&self) -> &Source {
        &self.source
    }

    /// Returns the reader of the `source` files, for a [`Validator`](rancher_topology::Validator) or a deployment.
    #[must_use]
    pub fn sources(&self) -> &dyn Sources {
        &self.files
    }
}

/// Reads the files that a topology names in `source`, and knows the boundary of its project.
#[derive(Debug)]
pub(crate) struct SourceFiles {
    /// The folder of the topology file.
    folder: PathBuf,
    /// The Git work tree, or else `folder`.
    root: PathBuf,
    refuses_outside: bool,
    paths: RefCell<BTreeSet<PathBuf>>,
    /// The packed folders. Each environment and each round of `--fix` asks for them again.
    archives: RefCell<BTreeMap<PathBuf, String>>,
}

impl SourceFiles {
    pub(crate) fn new(folder: PathBuf, refuses_outside: bool) -> Self {
        let folder = folder.canonicalize().unwrap_or(folder);
        let root = folder.ancestors().find(|above| above.join(".git").exists()).unwrap_or(&folder).to_owned();
        Self { folder, root, refuses_outside, paths: RefCell::default(), archives: RefCell::default() }
    }

    /// Returns the files that a topology has asked for, whether or not they exist.
    pub(crate) fn take_paths(&self) -> BTreeSet<PathBuf> {
        self.paths.take()
    }

    fn archive(&self, folder: PathBuf) -> io::Result<String> {
        if let Some(archive) = self.archives.borrow().get(&folder) {
            return Ok(archive.clone());
        }
        let archive = crate::tree::pack(&folder)?;
        self.archives.borrow_mut().insert(folder, archive.clone());
        Ok(archive)
    }
}

impl Sources for SourceFiles {
    fn is_outside(&self, path: &str) -> bool {
        // A missing file belongs to the last folder on its path that exists.
        let real = self.folder.join(path).ancestors().find_map(|part| part.canonicalize().ok());
        // CI systems keep their token in `.git/config`.
        let is_tracked = |inner: &Path| !inner.iter().any(|name| name.eq_ignore_ascii_case(".git"));
        !real.is_some_and(|real| real.strip_prefix(&self.root).is_ok_and(is_tracked))
    }

    /// Reads up to one byte past the size limit.
    fn read(&self, path: &str) -> io::Result<Vec<u8>> {
        if self.refuses_outside && self.is_outside(path) {
            return Err(io::Error::other(
                "it is outside the project. Copy it there, or add --allow-outside-sources",
            ));
        }
        let path = self.folder.join(path);
        self.paths.borrow_mut().insert(path.clone());
        if path.is_dir() {
            if self.folder.starts_with(path.canonicalize()?) {
                let reason = "it contains the topology file, and so can contain your secrets";
                return Err(io::Error::new(io::ErrorKind::InvalidData, reason));
            }
            return self.archive(path).map(String::into_bytes);
        }
        // Opening a named pipe would block until it has a writer.
        if !std::fs::metadata(&path)?.is_file() {
            return Err(io::Error::other("it is not a file"));
        }
        let mut contents = Vec::new();
        let most = Topology::MOST_OF_A_FILE as u64 + 1;
        std::fs::File::open(path)?.take(most).read_to_end(&mut contents)?;
        Ok(contents)
    }
}
