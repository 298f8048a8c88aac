//! The folders and named volumes to which a service can write.

use super::Service;

/// Operating system paths, which never hold service data. Source: Filesystem Hierarchy Standard 3.0.
const SYSTEM: [&str; 25] = [
    "/bin",
    "/boot",
    "/dev",
    "/lib",
    "/lib64",
    "/proc",
    "/run",
    "/sbin",
    "/sys",
    "/tmp",
    "/usr",
    "/var/lib/docker",
    "/var/log",
    "/var/run",
    "/var/tmp",
    "/etc/group",
    "/etc/hostname",
    "/etc/hosts",
    "/etc/localtime",
    "/etc/machine-id",
    "/etc/os-release",
    "/etc/passwd",
    "/etc/resolv.conf",
    "/etc/ssl",
    "/etc/timezone",
];

/// Returns the writable volumes and the data folders of a service, as host path and container path.
pub(crate) fn writable_volumes(service: &Service) -> impl Iterator<Item = (&str, &str)> {
    let parts = service.mounts().filter_map(|mount| {
        let (source, target) = (mount.source.trim_end_matches('/'), mount.target.trim_end_matches('/'));
        (!mount.is_read_only && !source.is_empty()).then_some((source, target))
    });
    // A host process sees its folders at their own paths.
    let folders = service.process().into_iter().flat_map(|process| &process.data);
    parts.chain(folders.map(|folder| (folder.as_str(), folder.as_str())))
}

/// Returns the volumes that may hold a service's data, regardless of its product, as host path and container path.
pub(crate) fn written_volumes(service: &Service) -> impl Iterator<Item = (&str, &str)> {
    writable_volumes(service)
        .filter(|(source, _)| !service.is_container() || (!is_of_system(source) && !source.contains(".sock")))
}

/// Returns whether a path on the node belongs to its operating system.
pub(crate) fn is_of_system(path: &str) -> bool {
    SYSTEM.iter().any(|folder| contains(folder, path))
}

/// Returns whether `other` is `folder` or is inside it.
pub(crate) fn contains(folder: &str, other: &str) -> bool {
    other
        .strip_prefix(folder.trim_end_matches('/'))
        .is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}
