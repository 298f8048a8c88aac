//! A data folder that Docker creates for root, for a server that runs as another user.

use super::owner_to_write;
use crate::diagnostic::Severity;
use crate::fix::word;
use crate::lint::{Context, Findings, Found, Lint, edit};
use crate::product::{Kept, Needs, data_folders};
use crate::scalar::{FileOwner, Mount};
use crate::topology::{ServiceId, StartedBy};

pub(super) const LINT: Lint = Lint {
    id: "data-owner",
    severity: Severity::Warning,
    summary: "A server cannot write to its data folder on a new node.",
    reason: "Docker creates a missing host folder with root as its owner. An image that runs as another user then \
             exits with \"permission denied\". With `volume-owner`, the installer creates the folder for that user, \
             but does not change a folder that already contains data. A service with `product` gets the user of its \
             image by default.",
    source: "Docker documentation, \"Bind mounts\"; the Dockerfile of each image: `rancher-gen products NAME`.",
    bad: "\
services:
  boards: {image: grafana/grafana:11.4.0, placement: node-1, volumes: \"/srv/boards:/var/lib/grafana\"}
",
    good: "\
services:
  boards: {image: grafana/grafana:11.4.0, placement: node-1, volumes: \"/srv/boards:/var/lib/grafana\", volume-owner: \"472:0\"}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for (id, written) in cx.topology.service_ids().zip(cx.document.services.values()) {
        let service = &cx.topology[id];
        if service.writable_folders().next().is_none() {
            continue;
        }
        let volume = data_folders(cx.topology, id).into_iter().find_map(|folder| {
            let Kept::Volume(position, _) = folder.kept else { return None };
            let volume = written.volumes.get(position)?;
            let on_node = Mount::of(volume)?.source;
            service.writable_folders().any(|own| own == on_node).then_some((volume.span, on_node))
        });
        let Some((place, on_node)) = volume else { continue };
        let (owner, cause) = if let Some(owner) = owner_to_write(cx, id) {
            (owner, "Docker creates the folder for root")
        } else if let Some(owner) = owner_of_disk(cx, id, on_node) {
            (owner, "the image leaves the top folder of a disk to root because of `lost+found`")
        } else {
            continue;
        };
        let value = word(&owner.to_string());
        findings.push(
            LINT.finding(format!("`{}` cannot write to `{on_node}` on a new node", service.name), place)
                .why(format!("{cause}, and the server runs as {owner}"))
                .help(format!("write `volume-owner: {value}`"))
                .suggest(vec![edit::set(["services", &service.name], "volume-owner", value)]),
        );
    }
}

/// Returns the `volume-owner` that a service lacks if `folder` is a usual mount point, or the mount point of a `data-disk`.
fn owner_of_disk(cx: &Context<'_>, id: ServiceId, folder: &str) -> Option<FileOwner> {
    let (service, folder) = (&cx.topology[id], folder.trim_end_matches('/'));
    let mut disks = service.placement.iter().filter_map(|node| cx.topology.pool_of(*node).data_disk.as_ref());
    let is_disk = matches!(folder.rsplit_once('/'), Some(("/mnt" | "/media", _)))
        || disks.any(|disk| disk.mount.as_str() == folder);
    if !is_disk || service.options.volume_owner.is_some() || service.started_by != StartedBy::Person {
        return None;
    }
    Needs::of(cx.topology, id)?.disk_owner()
}
