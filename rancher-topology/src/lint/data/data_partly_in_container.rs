//! A server that keeps only a part of its data in a volume.

use super::missing_volumes;
use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};
use crate::product::{DataFolder, data_folders};

pub(super) const LINT: Lint = Lint {
    id: "data-partly-in-container",
    severity: Severity::Error,
    summary: "A server stores data in several folders, and one of them has no volume.",
    reason: "Some servers spread their data over several folders. ZooKeeper writes snapshots to `/data` and the \
             transactions since the last snapshot to `/datalog`. Without the second folder, a new container has lost \
             the latest changes.",
    source: "Docker Hub, zookeeper, \"Where to store data\"; osixia/docker-openldap, \"Data persistence\".",
    bad: "\
services:
  registry: {image: zookeeper:3.9.3, placement: node-1, volumes: \"/srv/registry:/data\"}
",
    good: "\
services:
  registry:
    image: zookeeper:3.9.3
    placement: node-1
    volumes: [\"/srv/registry:/data\", \"/srv/registry-datalog:/datalog\"]
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for id in cx.topology.service_ids().take(cx.document.services.len()) {
        let folders = data_folders(cx.topology, id);
        let lost: Vec<&DataFolder> = folders.iter().filter(|folder| !folder.kept.is_lasting()).collect();
        let Some((name, written)) = cx.document.services.get_index(id.position()) else { continue };
        // Without any volume, `data-without-volume` reports all folders.
        let (Some(what), Some(volume)) =
            (lost.iter().map(|folder| folder.holds).min().flatten(), written.volumes.first())
        else {
            continue;
        };
        let paths: Vec<String> = lost.iter().map(|folder| format!("`{}`", folder.path)).collect();
        let finding = LINT
            .finding(format!("`{}` has no volume for {what}", name.value), volume.span)
            .here(format!("it also stores data in {}", paths.join(" and ")))
            .why("a new container starts without the latest changes");
        findings.push(match missing_volumes(cx, id, &lost) {
            Some((help, edits)) => finding.help(help).suggest(edits),
            None => finding.help("place one container on each node, with a volume for each folder"),
        });
    }
}
