//! The sandboxes of host processes, and of the rendered units that `directives.rs` does not cover. Source: systemd.exec(5).

use std::collections::BTreeSet;
use std::path::Path;

use rancher_topology::product::stored_data;
use rancher_topology::topology::{InstanceId, NodeId, Sandbox, Topology};

use crate::output::{Context, RenderError, Rendering};
use crate::quote::systemd_path;
use crate::tree::Mode;

/// The capabilities are among Docker's defaults. `ProtectClock` and `PrivateDevices` are left out, because they would hide a
/// watchdog or a GPU. `@clock` would also forbid reading the state of the clock. A forbidden system call fails, and does not kill the process.
const SERVER: [&str; 15] = [
    "CapabilityBoundingSet=CAP_CHOWN CAP_DAC_OVERRIDE CAP_FOWNER CAP_FSETID CAP_KILL CAP_NET_BIND_SERVICE CAP_NET_RAW CAP_SETGID CAP_SETUID CAP_SYS_CHROOT",
    "LockPersonality=yes",
    "NoNewPrivileges=yes",
    "PrivateTmp=yes",
    "ProtectControlGroups=yes",
    "ProtectHostname=yes",
    "ProtectKernelLogs=yes",
    "ProtectKernelModules=yes",
    "ProtectKernelTunables=yes",
    "ProtectSystem=full",
    "RestrictNamespaces=yes",
    "RestrictRealtime=yes",
    "RestrictSUIDSGID=yes",
    "SystemCallErrorNumber=EPERM",
    "SystemCallFilter=~@cpu-emulation @debug @module @obsolete @raw-io @reboot @swap",
];

/// None of these creates a mount namespace, because the guard, the watcher and the backups judge the node's real mounts.
const MANAGEMENT: [&str; 5] = [
    "CapabilityBoundingSet=~CAP_MAC_ADMIN CAP_MAC_OVERRIDE CAP_SYS_BOOT CAP_SYS_PACCT CAP_SYS_RAWIO CAP_SYS_TIME CAP_WAKE_ALARM",
    "LockPersonality=yes",
    "NoNewPrivileges=yes",
    "SystemCallErrorNumber=EPERM",
    "SystemCallFilter=~@clock @cpu-emulation @obsolete @raw-io @reboot @swap",
];

/// Returns the directives for the unit of a host process.
pub(crate) fn sandbox(topology: &Topology, instance: InstanceId) -> Vec<String> {
    match topology.sandbox_of(instance) {
        Some(Sandbox::Server) => {}
        Some(_) => return MANAGEMENT.map(str::to_owned).into(),
        None => return Vec::new(),
    }
    let id = topology[instance].service;
    let service = &topology[id];
    // `stored_data` has the folders of the product, and leaves out the disposable ones.
    let mut writable = BTreeSet::from_iter(stored_data(topology, id));
    writable.extend(service.process().into_iter().flat_map(|process| &process.data).map(String::as_str));
    match service.process().map(|process| process.unit.as_str()) {
        // Its start creates the placeholders of certificates.
        Some("haproxy.service") => _ = writable.insert("/etc/haproxy"),
        // Debian's layout has the settings of PostgreSQL there, which Patroni writes.
        Some("patroni.service") => _ = writable.insert("/etc/postgresql"),
        _ => {}
    }
    let mut directives: Vec<String> = SERVER.map(str::to_owned).into();
    // systemd merges the lines of this directive.
    directives.extend(service.options.cap_add.iter().map(|name| format!("CapabilityBoundingSet=CAP_{name}")));
    // A private /tmp would hide these, and systemd deletes it at each stop.
    let files = service.files.iter().map(|file| file.path.as_str());
    if writable.iter().copied().chain(files).any(is_temporary) {
        directives.retain(|directive| directive != "PrivateTmp=yes");
    }
    for folder in writable.into_iter().filter(|folder| is_read_only(folder)) {
        directives.push(format!("ReadWritePaths={}", systemd_path(&format!("-{folder}"))));
    }
    directives
}

fn is_temporary(path: &str) -> bool {
    ["/tmp", "/var/tmp"].iter().any(|folder| Path::new(path).starts_with(folder))
}

/// True for the folders that `ProtectSystem=full` covers.
fn is_read_only(folder: &str) -> bool {
    matches!(folder.split('/').nth(1), Some("boot" | "efi" | "etc" | "usr"))
}

/// Renders drop-ins for the units of a node that belong to no service.
pub(super) fn render_drop_ins(
    cx: &Context<'_>,
    node: NodeId,
    out: &mut Rendering,
) -> Result<(), RenderError> {
    let topology = cx.topology;
    if !topology.pool_of(node).supports_sandboxes() {
        return Ok(());
    }
    let mut units: Vec<(&str, &[&str])> = Vec::new();
    if !cx.is_plain {
        units.push(("rancher-gen-guard@node", &MANAGEMENT));
    }
    if !cx.is_plain && topology.alerts.is_some() {
        units.push(("rancher-gen-alerts", &MANAGEMENT));
    }
    // Its test of a domain mounts another resolv.conf, which the sandbox of a server forbids.
    if topology.acme.as_ref().is_some_and(|acme| acme.proxies.contains(&node)) {
        units.push(("rancher-gen-acme", &MANAGEMENT));
    }
    if topology.wireguard.is_some() {
        units.push(("rancher-gen-mesh@wireguard", &MANAGEMENT));
    }
    if topology.database_clusters.iter().any(|cluster| topology.instance_on(cluster.server, node).is_some()) {
        units.push(("rancher-gen-database", &SERVER));
    }
    for (unit, directives) in units {
        let path = format!("nodes/{}/systemd/{unit}.service.d/sandbox.conf", topology[node].name);
        let text = format!(
            "# The sandbox of this unit. Rendered by rancher-gen.\n[Service]\n{}\n",
            directives.join("\n")
        );
        out.file(&path, text, Mode::Plain)?;
    }
    Ok(())
}
