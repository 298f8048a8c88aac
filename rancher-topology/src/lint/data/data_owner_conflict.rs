//! A folder of a node that two services need for different users.

use std::collections::{BTreeMap, BTreeSet};

use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};
use crate::scalar::Mount;

pub(super) const LINT: Lint = Lint {
    id: "data-owner-conflict",
    severity: Severity::Warning,
    summary: "Two services need different owners for the same host folder.",
    reason: "The installer creates a missing folder for the `volume-owner` of a service, which defaults to its `user`. \
             A folder has one owner, so the other service cannot write to it. If you give both users access through a \
             group or an ACL, allow this finding.",
    source: "chown(2); path_resolution(7), \"Permissions\".",
    bad: "\
services:
  upload: {image: upload:1.2.0, placement: node-1, user: \"1000\", volumes: \"/srv/media:/media\"}
  resize: {image: resize:3.0.1, placement: node-1, user: \"2000\", volumes: \"/srv/media:/in\"}
",
    good: "\
services:
  upload: {image: upload:1.2.0, placement: node-1, user: \"1000\", volumes: \"/srv/media:/media\"}
  resize: {image: resize:3.0.1, placement: node-1, user: \"2000\", volumes: \"/srv/media:/in:ro\"}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let (mut owners, mut reported) = (BTreeMap::new(), BTreeSet::new());
    for (service, written) in cx.topology.services.iter().zip(cx.document.services.values()) {
        let Some(owner) = &service.options.volume_owner else { continue };
        for on_node in service.writable_folders() {
            let mut volumes = written.volumes.iter();
            let Some(volume) =
                volumes.find(|entry| Mount::of(entry).is_some_and(|mount| mount.source == on_node))
            else {
                continue;
            };
            let folder = on_node.trim_end_matches('/');
            for node in &service.placement {
                let (name, user, span) =
                    *owners.entry((*node, folder)).or_insert((&service.name, owner.user(), volume.span));
                if user == owner.user() || !reported.insert((&service.name, folder)) {
                    continue;
                }
                findings.push(
                    LINT.finding(format!("`{folder}` on `{}` cannot belong to two users", cx.topology[*node].name), volume.span)
                        .here(format!("`{}` needs it for user {}", service.name, owner.user()))
                        .also(span, format!("`{name}` needs it for user {user}"))
                        .why("one of the two services cannot write to the folder")
                        .help("run both as the same user, append `:ro` for a service that only reads, or use two folders"),
                );
            }
        }
    }
}
