//! The files that `source` names, and the boundary of the project.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

use crate::exit::Exit;
use rancher_topology::Topology;
use rancher_topology::topology::{Build, Sources};

use super::Failure;
use super::input::Input;

/// The option of the commands that read configuration files.
#[derive(Debug, Clone, Copy, clap::Args)]
pub(super) struct SourceArgs {
    /// Fail if a `source` is outside the project (the Git work tree, or else the topology's folder), without reading
    /// it. Use this for changes that you have not reviewed
    #[arg(long, hide_short_help = true)]
    refuse_outside_sources: bool,
}

impl SourceArgs {
    /// For a command without the option, which may run on changes that nobody has reviewed.
    pub(super) const INSIDE_ONLY: Self = Self { refuse_outside_sources: true };

    /// Returns the project of a topology file. For standard input, paths start in the current folder.
    pub(super) fn project(self, input: &Input) -> Project {
        let folder = input.folder();
        let folder = folder.canonicalize().unwrap_or(folder);
        let root = folder.ancestors().find(|above| above.join(".git").exists()).unwrap_or(&folder).to_owned();
        Project {
            folder,
            root,
            refuses_outside: self.refuse_outside_sources,
            paths: RefCell::default(),
            archives: RefCell::default(),
        }
    }
}

/// The surroundings of a topology file.
pub(super) struct Project {
    /// The folder of the topology file.
    folder: PathBuf,
    /// The Git work tree, or else `folder`.
    root: PathBuf,
    refuses_outside: bool,
    paths: RefCell<BTreeSet<PathBuf>>,
    /// The packed folders. Each environment and each round of `--fix` asks for them again.
    archives: RefCell<BTreeMap<PathBuf, String>>,
}

impl Project {
    /// Applies `--refuse-outside-sources` to the files that Docker would read.
    pub(super) fn check_builds(&self, topology: &Topology) -> Result<(), Failure> {
        let is_outside = |own: &Build| {
            let dockerfile = Path::new(&own.context).join(&own.dockerfile);
            Build::is_url(&own.context)
                || self.is_outside(&own.context)
                || self.is_outside(&dockerfile.to_string_lossy())
        };
        let mut services = topology.services.iter().filter(|_| self.refuses_outside);
        let Some(service) = services.find(|own| own.build.as_ref().is_some_and(is_outside)) else {
            return Ok(());
        };
        let message = format!(
            "the `build` of {} is outside the project, and `--refuse-outside-sources` is set",
            service.name
        );
        Err(Failure::said(Exit::Topology, message))
    }

    /// Returns the files that a topology has asked for, whether or not they exist.
    pub(super) fn take_paths(&self) -> BTreeSet<PathBuf> {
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

impl Sources for Project {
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
            return Err(io::Error::other("it is outside the project, and `--refuse-outside-sources` is set"));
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
