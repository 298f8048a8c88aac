//! A setting of a server that contradicts another key of its service.

use super::{place_of, servers};
use crate::diagnostic::{Diagnostic, Severity, Span};
use crate::document::{Meaning, Provider};
use crate::lint::{Context, Findings, Found, Lint};
use crate::product::{MemberValue, Needs, Source, member_values};
use crate::scalar::{Memory, is_loopback};
use crate::topology::contains;

macro_rules! with_limit {
    ($limit:literal) => {
        concat!(
            "\
products:
  queue:
    title: Queue
    checked-settings: {set-by: CACHE_SIZE, holds: memory}
services:
  jobs: {image: queue:1.2.0, product: queue, placement: node, environment: {CACHE_SIZE: 4g}, mem-limit: ",
            $limit,
            "}\n"
        )
    };
}

pub(super) const LINT: Lint = Lint {
    id: "product-mismatch",
    severity: Severity::Warning,
    summary: "A server's setting names a port, a file, a folder or an amount of memory that its service does not have.",
    reason: "The firewall, the mounts and the limits follow the keys of the service, and the server follows its own \
             settings. If the two differ, the server listens where no client arrives, exits without its key, or is \
             killed once its cache has filled. Files are checked only for the official images.",
    source: "The column `checked-settings` of each product, and its sources: `rancher-gen products NAME`.",
    bad: with_limit!("2g"),
    good: with_limit!("6g"),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    for (id, needs, _) in servers(cx) {
        for row in needs.facts.checked_settings.iter().filter(|row| needs.applies(&row.role, &[], &[])) {
            let finding_of = match row.holds {
                Meaning::Listener => wrong_listener,
                Meaning::Memory => lacking_memory,
                Meaning::File => missing_file,
                Meaning::DataFolder => folder_outside_volumes,
                _ => continue,
            };
            let values = member_values(cx.topology, &[id], row);
            findings.found.extend(
                values
                    .iter()
                    .filter(|value| value.is_final())
                    .find_map(|value| finding_of(cx, &needs, value)),
            );
        }
    }
}

fn wrong_listener(cx: &Context<'_>, needs: &Needs<'_>, value: &MemberValue<'_>) -> Option<Diagnostic> {
    let (mut hosts, mut ports) = (Vec::new(), Vec::new());
    for word in &value.words {
        let socket = word.trim_start_matches('-').rsplit("://").next()?;
        let (host, port) =
            socket.rsplit_once(':').filter(|(host, _)| !host.ends_with(':')).unwrap_or((socket, socket));
        ports.extend(port.parse::<u16>().ok().filter(|port| *port != 0));
        hosts.extend(Some(host).filter(|host| host.parse::<u16>().is_err()));
    }
    let (service, place) = (needs.service, place_of(cx, value.service, value.source));
    let is_listed = |port: &u16| service.listen.iter().any(|own| own.range.contains(*port));
    if let Some(port) = ports.first().filter(|_| !service.listen.is_empty() && !ports.iter().any(is_listed)) {
        return Some(
            LINT.finding(
                format!("`{}` listens on port {port}, which its service does not have", service.name),
                place,
            )
            .why(format!("its clients and its rules use {}", service.listen[0]))
            .help(format!(
                "correct `{}`. To move the port, {}",
                value.name,
                if service.product.is_some() {
                    "define your own product under `products`"
                } else {
                    "write it in `listen`"
                }
            )),
        );
    }
    // `listen-on-loopback` reads variables and commands.
    let is_local = matches!(value.source, Source::File(_))
        && !hosts.is_empty()
        && hosts.iter().all(|host| is_loopback(host));
    (is_local && needs.is_spread()).then(|| {
        LINT.finding(format!("`{}` listens only at a loopback address", service.name), place)
            .why("the connections of other nodes are refused")
            .help(format!("write `0.0.0.0` in `{}`; the firewall decides who can connect", value.name))
    })
}

fn lacking_memory(cx: &Context<'_>, needs: &Needs<'_>, value: &MemberValue<'_>) -> Option<Diagnostic> {
    // MongoDB has the unit in the name.
    let unit = if value.name.ends_with("GB") { "g" } else { "" };
    let wanted: Memory = format!("{}{unit}", value.words[0]).to_ascii_lowercase().parse().ok()?;
    let (available, limit) = memory_limits(cx, value).min()?;
    (wanted >= available).then(|| {
        let message = format!(
            "`{}` may use {wanted} for `{}`, but has only {available}",
            needs.service.name, value.name
        );
        LINT.finding(message, place_of(cx, value.service, value.source))
            .also(limit, "the available memory")
            .why("the kernel kills the server once it really uses that much")
            .help("lower the setting, or raise the limit: a server needs memory beside that amount")
    })
}

fn memory_limits(cx: &Context<'_>, value: &MemberValue<'_>) -> impl Iterator<Item = (Memory, Span)> {
    let of_container = cx.document.services[value.service.position()]
        .mem_limit
        .as_ref()
        .map(|limit| (limit.value, limit.span));
    let pool = &cx.document.nodes[cx.topology[value.node].pool.position()];
    let instance_type =
        pool.instance_type.as_ref().filter(|_| *cx.topology.network.provider == Provider::Aws);
    let of_machine = instance_type.and_then(|kind| {
        Some((Memory { bytes: u64::from(crate::provider::aws::memory(kind)?) << 20 }, kind.span))
    });
    of_container.into_iter().chain(of_machine)
}

/// `data-without-volume` reads variables and commands.
fn folder_outside_volumes(
    cx: &Context<'_>,
    needs: &Needs<'_>,
    value: &MemberValue<'_>,
) -> Option<Diagnostic> {
    let (service, path) = (needs.service, value.words[0].as_str());
    let is_kept = service.mounts().any(|mount| contains(mount.target, path));
    let is_in_file = matches!(value.source, Source::File(_));
    (service.is_container() && is_in_file && path.starts_with('/') && !service.volumes.is_empty() && !is_kept)
        .then(|| {
            LINT.finding(
                format!("`{}` stores its data in `{path}`, outside its volumes", service.name),
                place_of(cx, value.service, value.source),
            )
            .why("the data is deleted with the container, for example by an update")
            .help(format!("write the folder of a volume in `{}`", value.name))
        })
}

fn missing_file(cx: &Context<'_>, needs: &Needs<'_>, value: &MemberValue<'_>) -> Option<Diagnostic> {
    let (service, path) = (needs.service, value.words[0].as_str());
    let volumes = service.mounts().map(|mount| mount.target);
    let files = service.files.iter().map(|file| file.path.as_str());
    let secrets = service.options.secrets.iter().map(|secret| secret.path.as_str());
    let mut given =
        volumes.chain(files).chain(secrets).chain(service.certificate.iter().map(|own| own.folder.as_str()));
    // The system's authorities are in the image.
    if !needs.is_official_image()
        || !path.starts_with('/')
        || contains("/etc/ssl", path)
        || given.any(|folder| contains(folder, path))
    {
        return None;
    }
    let finding = LINT
        .finding(
            format!("`{}` lacks the file `{path}`", service.name),
            place_of(cx, value.service, value.source),
        )
        .why(format!("`{}` names it, but neither the image nor a key of the service provides it", value.name))
        .help("correct the path, or add the file to `files`");
    let certificate = cx.document.services[value.service.position()].certificate.iter();
    Some(
        certificate
            .fold(finding, |finding, own| finding.also(own.span, "the certificate is in another folder")),
    )
}
