//! The values that Docker accepts for container options.

use std::net::IpAddr;

/// Source: capabilities(7). `ALL` is Docker's word.
pub(super) const CAPABILITIES: &str = "ALL AUDIT_CONTROL AUDIT_READ AUDIT_WRITE BLOCK_SUSPEND BPF CHECKPOINT_RESTORE \
    CHOWN DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID IPC_LOCK IPC_OWNER KILL LEASE LINUX_IMMUTABLE MAC_ADMIN \
    MAC_OVERRIDE MKNOD NET_ADMIN NET_BIND_SERVICE NET_BROADCAST NET_RAW PERFMON SETFCAP SETGID SETPCAP SETUID SYSLOG \
    SYS_ADMIN SYS_BOOT SYS_CHROOT SYS_MODULE SYS_NICE SYS_PACCT SYS_PTRACE SYS_RAWIO SYS_RESOURCE SYS_TIME \
    SYS_TTY_CONFIG WAKE_ALARM";

/// Source: setrlimit(2). Docker does not support `as` (`docker run`, "Set ulimits in container").
pub(super) const ULIMITS: &str =
    "core cpu data fsize locks memlock msgqueue nice nofile nproc rss rtprio rttime sigpending stack";

/// The signals of signal(7) that programs take as a request to stop. systemd uses the real-time signals.
pub(super) const SIGNALS: &str = "SIGABRT SIGALRM SIGHUP SIGINT SIGKILL SIGPWR SIGQUIT SIGRTMIN+3 SIGRTMIN+4 SIGTERM SIGUSR1 SIGUSR2 SIGWINCH";

/// Returns whether `text` starts with a letter or digit, and otherwise has only these, `_`, `.` and `-`.
pub(super) fn is_plain(text: &str) -> bool {
    text.starts_with(|c: char| c.is_ascii_alphanumeric())
        && text.bytes().all(|b| b.is_ascii_alphanumeric() || b"_.-".contains(&b))
}

/// Returns whether a volume can have this name. 64 hexadecimal digits are the name of an anonymous volume.
pub(in crate::resolve) fn is_volume_name(text: &str) -> bool {
    let is_anonymous = text.len() == 64 && text.bytes().all(|b| b.is_ascii_hexdigit());
    is_plain(text) && (2..=255).contains(&text.len()) && !is_anonymous
}

/// Returns whether Docker accepts these modes for a volume: at most one of each kind. Source: moby,
/// `volume/mounts/linux_parser.go`.
pub(in crate::resolve) fn are_volume_modes(modes: &str, source: &str) -> bool {
    let of_source =
        if source.starts_with('/') { "shared slave private rshared rslave rprivate" } else { "nocopy" };
    let mut kinds = vec!["ro rw", "z Z", "cached delegated consistent", of_source];
    modes.split(',').all(|mode| {
        let kind = kinds.iter().position(|kind| kind.split(' ').any(|known| known == mode));
        kind.map(|position| kinds.swap_remove(position)).is_some()
    })
}

/// Returns whether a container has its own copy of a kernel parameter. Source: Podman's manual, `--sysctl`; runc
/// applies the same list for Docker.
pub(super) fn is_namespaced(sysctl: &str) -> bool {
    let ipc = ["msgmax", "msgmnb", "msgmni", "sem", "shmall", "shmmax", "shmmni", "shm_rmid_forced"];
    let is_ipc = sysctl.strip_prefix("kernel.").is_some_and(|name| ipc.contains(&name));
    is_plain(sysctl) && (is_ipc || sysctl.starts_with("fs.mqueue.") || sysctl.starts_with("net."))
}

pub(super) fn is_security_option(text: &str) -> bool {
    match text.split_once([':', '=']) {
        None => text == "no-new-privileges",
        Some(("no-new-privileges", value)) => matches!(value, "true" | "false"),
        Some(("seccomp", value)) => value == "unconfined" || value.starts_with('/'),
        Some(("apparmor" | "label", value)) => !value.is_empty(),
        Some(_) => false,
    }
}

/// Splits `NAME:ADDRESS` or `NAME=ADDRESS`.
pub(super) fn extra_host(text: &str) -> Option<(String, String)> {
    let (name, address) = text.split_once([':', '='])?;
    let (name, address) = (name.trim(), address.trim().trim_matches(['[', ']']).to_ascii_lowercase());
    let is_address = address == "host-gateway" || address.parse::<IpAddr>().is_ok();
    (is_plain(name) && is_address).then(|| (name.to_owned(), address))
}
