//! Files of a node that containers mount.

use itertools::Itertools as _;

use super::{NodeId, Service, ServiceId, Topology, contains, is_of_system, writable_volumes};
use crate::diagnostic::Edit;
use crate::document::Spanned;
use crate::fix::word;
use crate::scalar::Mount;

/// Extensions of files that programs read and seldom write. Others, such as `config`, are also used for folders.
const ENDINGS: [&str; 12] =
    ["cfg", "cnf", "conf", "hcl", "ini", "json", "lua", "properties", "toml", "xml", "yaml", "yml"];

/// Extensions of keys, certificates and password files. These files do not belong in a topology.
const SECRETS: [&str; 9] = ["cer", "crt", "env", "htpasswd", "jks", "key", "p12", "pem", "pfx"];

/// Files and folders in which common programs keep their logins.
const LOGINS: &str = ".aws .docker .git-credentials .gnupg .kube .netrc .npmrc .pgpass .ssh id_ecdsa id_ed25519 id_rsa letsencrypt";

/// Folders that the system provides for many programs. They can be empty, and still belong to root.
const SHARED: [&str; 8] =
    ["", "/home", "/media", "/mnt", "/opt", "/srv", "/var/log/journal", "/var/log/private"];

/// Folders above those of the system, which monitoring agents mount as a whole.
const ABOVE_SYSTEM: [&str; 3] = ["/etc", "/var", "/var/lib"];

/// Folders that the system or the container engine fills, besides those of `is_of_system`.
const INSTALLED: [&str; 4] = ["/etc/ca-certificates", "/etc/pki", "/var/lib/containerd", "/var/lib/dbus"];

/// A file of the node that a container mounts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct MountedFile<'t> {
    /// The path on the node.
    pub on_node: &'t str,
    /// The path in the container.
    pub in_container: &'t str,
    /// `true` if the mount is read-only.
    pub is_read_only: bool,
    /// The index in the service's `volumes`.
    pub volume: usize,
}

/// Returns whether an entry of `volumes` has the mode `ro`.
pub(crate) fn is_read_only(volume: &str) -> bool {
    Mount::of(volume).is_some_and(|mount| mount.is_read_only)
}

/// Returns a read-only entry of `volumes` without the mode `ro`.
pub(crate) fn made_writable(volume: &str) -> String {
    let (mount, modes) = volume.rsplit_once(':').unwrap_or((volume, ""));
    let modes = modes.split(',').filter(|mode| *mode != "ro").join(",");
    if modes.is_empty() { mount.to_owned() } else { format!("{mount}:{modes}") }
}

impl Service {
    /// Returns the entries of `volumes`, in file order.
    pub fn mounts(&self) -> impl Iterator<Item = Mount<'_>> {
        self.volumes.iter().filter_map(|entry| Mount::of(entry))
    }

    /// Returns the volumes that mount a single file, judging by the extension: `nginx.conf`.
    ///
    /// If such a file does not exist, Docker creates a folder of that name, and the program in the container fails.
    pub fn mounted_files(&self) -> impl Iterator<Item = MountedFile<'_>> {
        self.bind_mounts().filter(MountedFile::is_file)
    }

    /// Returns the names of the named volumes that the service can write to.
    pub fn writable_named_volumes(&self) -> impl Iterator<Item = &str> {
        let writable = self.mounts().filter(|mount| !mount.source.starts_with('/') && !mount.is_read_only);
        writable.map(|mount| mount.source)
    }

    fn bind_mounts(&self) -> impl Iterator<Item = MountedFile<'_>> {
        self.volumes.iter().enumerate().filter_map(|(volume, text)| {
            let Mount { source: on_node, target: in_container, is_read_only } = Mount::of(text)?;
            let file = MountedFile { on_node, in_container, is_read_only, volume };
            on_node.starts_with('/').then_some(file)
        })
    }

    /// Returns the node's folders that the containers can write to, except those of the operating system.
    pub fn writable_folders(&self) -> impl Iterator<Item = &str> {
        self.mounts().filter_map(|Mount { source: on_node, target: in_container, is_read_only }| {
            let is_folder = on_node.starts_with('/') && !is_file(on_node) && !is_file(in_container);
            let folder = on_node.trim_end_matches('/');
            let is_log = folder.starts_with("/var/log/");
            // A folder such as `/root/.ssh` must keep its owner.
            let is_own =
                !folder.contains("/.") && (is_log || !is_of_system(folder)) && !SHARED.contains(&folder);
            (is_folder && is_own && !is_read_only).then_some(on_node)
        })
    }
}

impl MountedFile<'_> {
    /// Returns whether an extension shows that this is a single file.
    pub(crate) fn is_file(&self) -> bool {
        is_file(self.on_node) || is_file(self.in_container)
    }

    /// Returns whether a path shows that this has keys, certificates or passwords.
    pub(crate) fn is_secret(&self) -> bool {
        is_secret_path(self.on_node) || is_secret_path(self.in_container)
    }

    fn is_of_system(&self) -> bool {
        let path = self.on_node.trim_end_matches('/');
        is_of_system(path)
            || SHARED.contains(&path)
            || ABOVE_SYSTEM.contains(&path)
            || INSTALLED.iter().any(|folder| contains(folder, path))
            || has_ending(path, &["sock"])
    }

    /// Returns whether a service on the same node creates or fills the path.
    fn comes_from(&self, service: &Service) -> bool {
        let overlaps = |path: &str| contains(path, self.on_node) || contains(self.on_node, path);
        let files = service.files.iter().map(|file| file.path.as_str());
        let mut installed = files.chain(service.certificate.iter().map(|own| own.folder.as_str()));
        // Docker creates folders, so a writable mount provides no file.
        (!self.is_file() && writable_volumes(service).any(|(source, _)| overlaps(source)))
            || (!service.is_container() && installed.any(overlaps))
    }
}

impl Topology {
    /// Returns the files and folders that a service mounts read-only, and that the operator has to put on some node.
    pub(crate) fn unmanaged_mounts(&self, id: ServiceId) -> impl Iterator<Item = MountedFile<'_>> {
        self[id].bind_mounts().filter(move |mount| {
            let has_it = |node: &NodeId| {
                self.instances_on(*node).iter().any(|one| mount.comes_from(&self[self[*one].service]))
            };
            mount.is_read_only && !mount.is_of_system() && !self[id].placement.iter().all(has_it)
        })
    }
}

/// Returns whether `path` has the extension of a configuration file.
pub(crate) fn is_configuration(path: &str) -> bool {
    has_ending(path, &ENDINGS)
}

/// Returns whether the extension or a part of `path` shows that it has keys, certificates or passwords.
pub(crate) fn is_secret_path(path: &str) -> bool {
    has_ending(path, &SECRETS) || path.split('/').any(|part| LOGINS.split(' ').any(|name| name == part))
}

fn is_file(path: &str) -> bool {
    is_configuration(path) || has_ending(path, &SECRETS)
}

fn has_ending(path: &str, endings: &[&str]) -> bool {
    let name = path.rsplit('/').next().unwrap_or_default();
    name.rsplit_once('.').is_some_and(|(_, ending)| endings.contains(&ending))
}

/// Returns whether `path` is a file relative to the topology file: `./nginx.conf`.
pub(crate) fn is_beside(path: &str) -> bool {
    is_file(path) && !path.starts_with('/')
}

/// Returns the `files` entry that replaces a volume, as YAML, and the edits that make the change.
pub(crate) fn as_config_file(
    service: &str,
    volumes: &[Spanned<String>],
    volume: &Spanned<String>,
    path: &str,
    source: &str,
) -> (String, Vec<Edit>) {
    let file = format!("{{path: {}, source: {}}}", word(path), word(source.trim_start_matches("./")));
    let key = |key| ["services", service, key];
    let without = if volumes.len() == 1 {
        Edit::set(None, key("volumes"), "[]")
    } else {
        Edit::Remove { span: volume.span }
    };
    (file.clone(), vec![without, Edit::append(None, key("files"), [file])])
}
