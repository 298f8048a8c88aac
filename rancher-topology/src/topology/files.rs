//! Configuration files of services, and the contents that come from other files.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;

use super::references::Checker;
use super::{Known, Page, ServiceKind, StartedBy, Topology};
use crate::diagnostic::{Diagnostic, Span};
use crate::scalar::{FileMode, FileOwner, Name};

/// A configuration file that belongs to the topology.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct ConfigFile {
    /// The path in the container.
    pub path: String,
    /// The contents. `None` until [`Topology::read_sources`] has read them from `source`. A file of a load balancer has
    /// neither, and nor has Patroni's file of a database with `placement`: the outputs render these.
    pub text: Option<Arc<str>>,
    /// If `source` is a folder, the archive that [`Sources::read`] has returned for it. `text` is `None` then.
    pub archive: Option<Arc<str>>,
    /// The file with the contents, relative to the folder of the topology file.
    pub source: Option<String>,
    /// `true` if `source` is outside the project. The contents are rendered, but no message or diff may show them.
    /// Only [`validate_with`](crate::validate::validate_with) follows `..` and links; otherwise, absolute paths count.
    pub is_outside: bool,
    /// The permissions.
    pub mode: Known<FileMode>,
    /// The owner and the group.
    pub owner: Known<FileOwner>,
    /// The location of `text` or `source` in the topology file.
    pub span: Span,
    /// The secrets within `text`.
    pub(crate) secrets: BTreeSet<Name>,
    pub(crate) outline: Option<FileOutline>,
}

/// The facts that the analysis would read from the text of a file that the outputs render.
///
/// The model has no text for such a file, for example Patroni's. Add a setting here if a product's row or a lint has to see it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct FileOutline {
    /// The switches that the rows of a product ask for.
    pub(crate) settings: Vec<(&'static str, bool)>,
    /// The service whose members the file lists.
    pub(crate) member_list: Name,
}

impl ConfigFile {
    /// The first line of the archive of a folder. A digest follows, and then a compressed tar file in Base64.
    pub const ARCHIVE_HEADING: &str =
        "# A folder from rancher-gen. To list it: tail -n +3 FILE | base64 -d | tar -tvz\n";

    /// Returns the text of a file, or the archive of a folder. `None` if its `source` has not been read.
    #[must_use]
    pub fn contents(&self) -> Option<&str> {
        self.text.as_deref().or(self.archive.as_deref())
    }
}

/// The caller's access to the files that `source` names. Paths are relative to the folder of the topology file.
pub trait Sources {
    /// Returns whether a path leads out of the project.
    fn is_outside(&self, path: &str) -> bool;

    /// Returns the contents of a file. For a folder, it returns the archive from `rancher_gen::tree::pack`.
    ///
    /// # Errors
    /// If the file cannot or must not be read.
    fn read(&self, path: &str) -> io::Result<Vec<u8>>;
}

impl Topology {
    /// The maximum size of a configuration file in bytes. Each node that runs the service has a copy.
    pub const MOST_OF_A_FILE: usize = 1 << 20;

    /// Loads the contents of all configuration files that have a `source`.
    ///
    /// This crate does no I/O. It calls `read` once for each path, which is relative to the folder of the topology
    /// file. The returned errors point at the path in the topology file.
    ///
    /// ```
    /// # let text = "
    /// # name: tiny
    /// # network: {name: lab, cidr: 10.0.0.0/16, subnets: {a: {cidr: 10.0.1.0/24}}}
    /// # nodes:
    /// #   box: {first-address: {a: 10.0.1.10}, os: debian-13, engine: docker-29}
    /// # services:
    /// #   web: {image: nginx:1.29.1, placement: box, files: {/etc/nginx/nginx.conf: {source: nginx.conf}}}
    /// # ";
    /// # let folder = std::path::Path::new("/nowhere");
    /// let mut topology = rancher_topology::load(text)?;
    /// let errors = topology.read_sources(|path| std::fs::read(folder.join(path)));
    /// assert_eq!(errors[0].message, "there is no file `nginx.conf`");
    /// # Ok::<(), Vec<rancher_topology::Diagnostic>>(())
    /// ```
    pub fn read_sources(&mut self, mut read: impl FnMut(&str) -> io::Result<Vec<u8>>) -> Vec<Diagnostic> {
        let mut known: BTreeMap<String, Result<Arc<str>, Unread>> = BTreeMap::new();
        let mut errors = Vec::new();
        for file in self.files_mut() {
            let Some(source) = &file.source else { continue };
            let contents = known.entry(source.clone()).or_insert_with(|| contents(read(source)));
            match contents {
                Ok(text) if text.starts_with(ConfigFile::ARCHIVE_HEADING) => {
                    file.archive = Some(Arc::clone(text));
                }
                Ok(text) => file.text = Some(Arc::clone(text)),
                Err(unread) => errors.push(unread.at(source, file)),
            }
        }
        self.parts.services.iter_mut().for_each(super::Service::find_secrets);
        errors.extend(Checker::new(self, true).sources());
        errors.extend(self.pages_too_large());
        errors.extend(self.misplaced_folders());
        errors
    }

    /// Only the units that start containers unpack a folder.
    fn misplaced_folders(&self) -> Vec<Diagnostic> {
        let mut errors = Vec::new();
        for service in &self.services {
            for folder in service.files.iter().filter(|file| file.archive.is_some()) {
                let (message, help) = if !service.is_container() || service.started_by != StartedBy::Person {
                    (
                        "this is a folder, which only a container without `started-by` can mount",
                        "name single files",
                    )
                } else if !folder.mode.is_assumed() || !folder.owner.is_assumed() {
                    (
                        "a folder takes no `mode` and no `owner`",
                        "remove these keys: every user in the container can read its files",
                    )
                } else {
                    continue;
                };
                errors.push(Diagnostic::error("file-contents", message, folder.span).help(help));
            }
        }
        errors
    }

    /// HAProxy would refuse its whole configuration for such a page. Pages are its only files with a `source`.
    fn pages_too_large(&self) -> Vec<Diagnostic> {
        let proxies = self.services.iter().filter(|service| service.kind == ServiceKind::Balancer);
        let mut errors = Vec::new();
        for file in proxies.flat_map(|service| &service.files) {
            let Some((source, text)) = file.source.as_ref().zip(file.text.as_ref()) else { continue };
            if text.len() > Page::MOST_BYTES {
                let message = format!("the page `{}` has {} bytes", source.escape_debug(), text.len());
                errors.push(
                    Diagnostic::error("file-contents", message, file.span)
                        .why(format!("HAProxy sends pages of up to {} bytes", Page::MOST_BYTES))
                        .help("shorten the page, and load its images and fonts from another host"),
                );
            }
        }
        errors
    }

    /// Like [`Self::read_sources`], and also marks the files that are outside the project.
    pub(crate) fn read_from(&mut self, sources: &dyn Sources) -> Vec<Diagnostic> {
        for file in self.files_mut() {
            file.is_outside = file.source.as_ref().is_some_and(|path| sources.is_outside(path));
        }
        self.read_sources(|path| sources.read(path))
    }

    /// Calls `look` without the contents of files from outside the project, so that it cannot quote them.
    pub(crate) fn without_outside_texts<R>(&mut self, look: impl FnOnce(&Self) -> R) -> R {
        let outside = self.files_mut().filter(|file| file.is_outside);
        let texts: Vec<_> =
            outside.map(|file| (file.text.take(), std::mem::take(&mut file.secrets))).collect();
        let result = look(self);
        for (file, text) in self.files_mut().filter(|file| file.is_outside).zip(texts) {
            (file.text, file.secrets) = text;
        }
        result
    }

    /// Returns the secrets that only files outside the project name. No message or diff may show these names.
    #[must_use]
    pub fn withheld_secrets(&self) -> BTreeSet<&Name> {
        let in_files = |is_outside| {
            let files = self.services.iter().flat_map(|service| &service.files);
            files.filter(move |file| file.is_outside == is_outside).flat_map(|file| &file.secrets)
        };
        let mut names: BTreeSet<&Name> = in_files(true).collect();
        for name in
            self.services.iter().flat_map(super::Service::secrets_without_files).chain(in_files(false))
        {
            names.remove(name);
        }
        names.retain(|name| self.alerts.iter().flat_map(super::Alerts::secrets).all(|own| own != *name));
        names
    }

    fn files_mut(&mut self) -> impl Iterator<Item = &mut ConfigFile> {
        self.parts.services.iter_mut().flat_map(|service| &mut service.files)
    }
}

/// Why the contents of a file cannot be used.
enum Unread {
    Refused(io::Error),
    TooLarge,
    Binary,
    WindowsScript,
}

/// Returns whether `text` is a script that Linux cannot run because its first line ends in CRLF: `#!/bin/sh\r`.
#[must_use]
pub fn is_windows_script(text: &[u8]) -> bool {
    text.starts_with(b"#!")
        && text.split_inclusive(|byte| *byte == b'\n').next().is_some_and(|line| line.ends_with(b"\r\n"))
}

fn contents(read: io::Result<Vec<u8>>) -> Result<Arc<str>, Unread> {
    let mut bytes = read.map_err(Unread::Refused)?;
    if bytes.len() > Topology::MOST_OF_A_FILE && !bytes.starts_with(ConfigFile::ARCHIVE_HEADING.as_bytes()) {
        return Err(Unread::TooLarge);
    }
    // Linux runs a script only if it starts with `#!`. Other files keep a byte order mark.
    if bytes.starts_with("\u{FEFF}#!".as_bytes()) {
        bytes.drain(..'\u{FEFF}'.len_utf8());
    }
    match String::from_utf8(bytes) {
        Ok(text) if is_windows_script(text.as_bytes()) => Err(Unread::WindowsScript),
        Ok(text) if !text.contains('\0') => Ok(text.into()),
        _ => Err(Unread::Binary),
    }
}

impl Unread {
    fn at(&self, source: &str, file: &ConfigFile) -> Diagnostic {
        let source = source.escape_debug();
        let on_the_node = if file.path.starts_with(Page::FOLDER) {
            "write a short HTML page in its place"
        } else {
            "name its folder as the `source`, or put the file on the node yourself, and mount it with `volumes`"
        };
        let error = |message| Diagnostic::error("file-contents", message, file.span);
        match self {
            Self::Refused(reason) if reason.kind() == io::ErrorKind::NotFound => {
                error(format!("there is no file `{source}`"))
                    .why("the path is relative to the folder of the topology file")
                    .help("create the file, or correct the path")
            }
            Self::Refused(reason) if reason.kind() == io::ErrorKind::InvalidData => error(format!(
                "the folder `{source}` cannot be sent to the nodes: {reason}"
            ))
            .help("correct that, name a smaller folder, or copy these files into the image with `build`"),
            Self::Refused(reason) => error(format!("the file `{source}` cannot be read: {reason}"))
                .help("set `source` to a readable file in the project"),
            Self::TooLarge => error(format!("the file `{source}` is larger than 1 MiB"))
                .why("each node that runs the service gets a copy of its configuration files")
                .help(on_the_node),
            Self::Binary => error(format!("the file `{source}` is not UTF-8 text"))
                .why("rendered files are text, so that changes can be reviewed")
                .help(format!("save it as UTF-8; if it is a binary file, {on_the_node}")),
            Self::WindowsScript => error(format!("the script `{source}` has Windows line endings"))
                .why("Linux would look for a program whose name ends in a carriage return")
                .help("save it with Unix line endings (LF)"),
        }
    }
}
