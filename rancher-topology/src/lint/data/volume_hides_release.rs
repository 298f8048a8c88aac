//! A named volume through which an application shares files of its image.

use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};
use crate::product::{named_or_recognised, writable_volumes};
use crate::topology::{Service, ServiceId, Topology};

/// The folders into which frameworks build their files.
const BUILT_FOLDERS: [&str; 7] = ["assets", "build", "dist", "packs", "public", "static", "staticfiles"];
/// Parts of a path that show files of users, as in Laravel's `storage/app/public`.
const UPLOAD_FOLDERS: [&str; 4] = ["data", "media", "storage", "uploads"];
/// Words of a command that fills a folder.
const FILLING_WORDS: [&str; 5] = ["assets:precompile", "build", "collectstatic", "cp", "rsync"];

pub(super) const LINT: Lint = Lint {
    id: "volume-hides-release",
    severity: Severity::Warning,
    summary: "A shared volume keeps the static files of the first image.",
    reason: "Docker copies the files of an image into a named volume only while the volume is empty. So each later release \
             serves the first files, also with `disposable`. The lint judges by the name of the folder, such as `static` \
             or `public`. If the image's start script fills the folder, or it has only uploads, allow this finding.",
    source: "Docker documentation, \"Volumes\".",
    bad: "\
services:
  web: {image: shop/web:1.0.0, placement: node-1, volumes: \"static:/app/static\"}
  front: {image: shop/front:1.0.0, placement: node-1, volumes: \"static:/www/static:ro\"}
",
    good: "\
services:
  web:
    image: shop/web:1.0.0
    placement: node-1
    volumes: \"static:/shared\"
    command: [sh, -c, \"cp -R /app/static/. /shared && exec serve\"]
  front: {image: shop/front:1.0.0, placement: node-1, volumes: \"static:/www/static:ro\"}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let mut reported = Vec::new();
    for (id, written) in cx.topology.service_ids().zip(cx.document.services.values()) {
        for (volume, folder) in writable_volumes(&cx.topology[id]) {
            if volume.starts_with('/') || !has_built_files(folder) || reported.contains(&volume) {
                continue;
            }
            let mount = format!("{volume}:{folder}");
            let Some(entry) = written.volumes.iter().find(|entry| entry.starts_with(&mount)) else {
                continue;
            };
            let Some(reader) = reader_of_first_files(cx.topology, id, volume) else { continue };
            reported.push(volume);
            let name = &cx.topology[id].name;
            findings.push(
                LINT.finding(format!("the volume `{volume}` keeps the files of the first image of `{name}`"), entry.span)
                    .why(format!("Docker fills a volume only once, so `{}` gets no files of a later release", reader.name))
                    .help(format!(
                        "mount the volume on another path, and copy `{folder}` there at each start; or remove it, and let \
                         `{name}` serve the files with `assets: {folder}`"
                    )),
            );
        }
    }
}

fn has_built_files(folder: &str) -> bool {
    folder.rsplit('/').next().is_some_and(|name| BUILT_FOLDERS.contains(&name))
        && !folder.split('/').any(|name| UPLOAD_FOLDERS.contains(&name))
}

/// Returns a service with another image that has the volume too, unless something renews its files.
fn reader_of_first_files<'t>(topology: &'t Topology, id: ServiceId, volume: &str) -> Option<&'t Service> {
    // The volumes of a known product have its data.
    if named_or_recognised(topology, id).is_some() {
        return None;
    }
    let users = topology.data_users(*topology[id].placement.first()?, volume);
    if users.iter().any(|user| user.writes && fills(&topology[user.service], volume)) {
        return None;
    }
    users.iter().map(|user| &topology[user.service]).find(|service| service.image != topology[id].image)
}

/// With `nocopy`, Docker never fills the volume, so the service has to.
fn fills(service: &Service, volume: &str) -> bool {
    let mut mounts = service.volumes.iter().filter(|mount| mount.split(':').next() == Some(volume));
    mounts.any(|mount| mount.contains("nocopy"))
        || service
            .arguments()
            .join(" ")
            .split([' ', '\n', ';', '&'])
            .any(|word| FILLING_WORDS.contains(&word))
}
