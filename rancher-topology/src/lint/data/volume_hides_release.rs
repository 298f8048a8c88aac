//! A named volume through which an application shares files of its image.

use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint};
use crate::product::named_or_recognised;
use crate::scalar::Mount;
use crate::topology::{Service, ServiceId, Topology, TrafficTarget, writable_volumes};

/// The folders into which frameworks build their files.
const BUILT_FOLDERS: [&str; 7] = ["assets", "build", "dist", "packs", "public", "static", "staticfiles"];
/// Parts of a path that show files of users, as in Laravel's `storage/app/public`.
const UPLOAD_FOLDERS: [&str; 4] = ["data", "media", "storage", "uploads"];
/// Words of a command that fills a folder.
const FILLING_WORDS: [&str; 5] = ["assets:precompile", "build", "collectstatic", "cp", "rsync"];
const WEB_SERVERS: [&str; 4] = ["caddy", "httpd", "nginx", "nginx-unprivileged"];
/// Official images whose start script fills their web root.
const FILLING_IMAGES: [&str; 4] = ["joomla", "matomo", "nextcloud", "wordpress"];

pub(super) const LINT: Lint = Lint {
    id: "volume-hides-release",
    severity: Severity::Warning,
    summary: "A shared volume keeps the static files of the first image.",
    reason: "Docker copies the files of an image into a named volume only while the volume is empty. Every later release \
             therefore serves the original files, even with `disposable`. The lint recognises such a volume by the \
             folder's name, such as `static` or `public`, and by a web server that reads the same path. If the image's \
             start script fills the folder, or the folder contains only uploads, allow this finding.",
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
            let is_from_image = has_built_files(folder) || is_web_root(cx.topology, id, volume, folder);
            if volume.starts_with('/') || !is_from_image || reported.contains(&volume) {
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
    folder.rsplit('/').next().is_some_and(|name| BUILT_FOLDERS.contains(&name)) && !has_uploads(folder)
}

fn has_uploads(path: &str) -> bool {
    path.split('/').any(|name| UPLOAD_FOLDERS.contains(&name))
}

/// True if a web server reads the volume at the application's own path, as it has to for FastCGI.
fn is_web_root(topology: &Topology, id: ServiceId, volume: &str, folder: &str) -> bool {
    let runs = |service: &Service, programs: &[&str]| {
        service.image_name().is_some_and(|name| programs.contains(&name))
    };
    let Some(node) = topology[id].placement.first() else { return false };
    if has_uploads(folder) || has_uploads(volume) || runs(&topology[id], &FILLING_IMAGES) {
        return false;
    }
    let mount = format!("{volume}:{folder}:ro");
    let mut neighbours =
        topology.instances_on(*node).iter().map(|instance| &topology[topology[*instance].service]);
    neighbours.any(|service| {
        runs(service, &WEB_SERVERS) && service.volumes.contains(&mount) && is_client_of(service, id)
    })
}

fn is_client_of(service: &Service, server: ServiceId) -> bool {
    service
        .traffic_to
        .iter()
        .any(|traffic| matches!(&traffic.to, TrafficTarget::Services(servers) if servers.contains(&server)))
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
    users.iter().map(|user| &topology[user.service]).find(|service| service.image() != topology[id].image())
}

/// With `nocopy`, Docker never fills the volume, so the service has to.
fn fills(service: &Service, volume: &str) -> bool {
    let mut mounts =
        service.volumes.iter().filter(|entry| Mount::of(entry).is_some_and(|mount| mount.source == volume));
    mounts.any(|mount| mount.contains("nocopy"))
        || service
            .arguments()
            .join(" ")
            .split([' ', '\n', ';', '&'])
            .any(|word| FILLING_WORDS.contains(&word))
}
