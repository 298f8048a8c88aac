//! The key `archive` of `backup`: its place in the storage, and the things that a member needs to reach it.

use super::Resolver;
use super::kubernetes::at;
use crate::diagnostic::Span;
use crate::document::{self, ConfigFile, Spanned, TrafficTo};
use crate::scalar::{FileMode, Name, Os, Repository, Storage};
use crate::topology::{Archive, ArchiveStorage, ServiceId, Topology};

/// Returns the location of `archive: true`.
pub(super) fn wanted(backup: &document::Backup) -> Option<Span> {
    backup.archive.as_ref().filter(|archive| archive.value).map(|archive| archive.span)
}

/// PostgreSQL itself sends its log, so its service gets the login too. Unlike a variable, a new file restarts no member.
pub(super) fn equip(
    server: &mut document::Service,
    backup: &document::Backup,
    secrets: &[(&str, Spanned<Name>)],
    storage: &[Spanned<TrafficTo>],
) {
    // Any other service gets one error for the key, and none for its consequences.
    let is_patroni = server.unit.as_ref().is_some_and(|unit| unit.as_str() == "patroni");
    let Some(span) = wanted(backup).filter(|_| is_patroni) else { return };
    server.packages.0.extend(["pgbackrest", "openssh-client"].map(|package| at(package, span)));
    server.traffic_to.0.extend_from_slice(storage);
    for (usual_name, secret) in secrets {
        let file = ConfigFile {
            path: at(&format!("{}/{}", Archive::SECRETS_FOLDER, Archive::file_of_secret(usual_name)), span),
            text: Some(Spanned::new(format!("${{{{ secret {} }}}}", secret.value), span)),
            source: None,
            mode: Some(FileMode::OWNER_ONLY),
            owner: Some(at("postgres:postgres", span)),
        };
        server.files.0.push(Spanned::new(file, span));
    }
}

impl Resolver<'_> {
    /// `repository` is the folder of the service as restic takes it.
    pub(super) fn archive(
        &mut self,
        topology: &Topology,
        service: ServiceId,
        backup: &document::Backup,
        section: &document::Backups,
        repository: &str,
    ) -> Option<Archive> {
        let span = wanted(backup)?;
        let place = match topology.database_with_server(service) {
            Some(_) => {
                locate(section, repository).and_then(|archive| check_bucket(topology, service, archive))
            }
            None => Err((
                "only a database with `placement` has an archive",
                "remove `archive`, or move the server to `databases`; its `placement` can be a single node",
            )),
        };
        place.map_err(|(message, help)| self.contradiction(span, message.to_owned(), help)).ok()
    }
}

/// Returns whether the storage can hold the archive of a database.
pub(super) fn is_possible(topology: &Topology, server: ServiceId, section: &document::Backups) -> bool {
    let repository = format!("{}/{}", section.to.for_restic(topology.region()), topology[server].name);
    locate(section, &repository).and_then(|archive| check_bucket(topology, server, archive)).is_ok()
}

/// A message and its help.
type Problem = (&'static str, &'static str);

/// The providers whose hosts are `s3.REGION.DOMAIN`.
const REGIONAL_DOMAINS: [&str; 6] = [
    "amazonaws.com",
    "amazonaws.com.cn",
    "backblazeb2.com",
    "io.cloud.ovh.net",
    "scw.cloud",
    "wasabisys.com",
];

/// restic asks the server for the region, and pgBackRest does not.
fn region_of_host(host: &str) -> Option<String> {
    let host = host.to_ascii_lowercase();
    let rest =
        ["s3.dualstack.", "s3-fips.", "s3.", "s3-"].iter().find_map(|prefix| host.strip_prefix(prefix))?;
    let (region, domain) = rest.split_once('.')?;
    let is_region = REGIONAL_DOMAINS.contains(&domain) && !["accelerate", "external-1"].contains(&region);
    is_region.then(|| region.to_owned())
}

/// pgBackRest allows dots since 2.58, which only Ubuntu 26.04 has. Source: its `src/config/load.c`.
fn check_bucket(topology: &Topology, service: ServiceId, archive: Archive) -> Result<Archive, Problem> {
    let has_dot = matches!(&archive.storage, ArchiveStorage::Bucket { name, .. } if name.contains('.'));
    let mut systems = topology[service].placement.iter().map(|node| topology[topology[*node].pool].os);
    if has_dot && systems.any(|os| os == Os::Debian13) {
        return Err((
            "the pgBackRest of Debian 13 refuses a bucket with a dot in its name",
            "name a bucket without dots in `to` under `backups`",
        ));
    }
    Ok(archive)
}

/// The archive is inside the folder of the dumps, so a rename and the policy of a bucket cover both.
fn locate(section: &document::Backups, repository: &str) -> Result<Archive, Problem> {
    const NO_SERVER: Problem =
        ("an archive needs a bucket or an SFTP server", "change `to` under `backups`, or remove `archive`");
    let region = section.region.as_ref().map(ToString::to_string);
    let folder: Repository = format!("{repository}/archive").parse().or(Err(NO_SERVER))?;
    let path = folder.path();
    let (bucket, in_bucket) = path.split_once('/').unwrap_or((path, ""));
    let of_bucket = |host: String, port: u16, region: String| Archive {
        host,
        port,
        storage: ArchiveStorage::Bucket { name: bucket.to_owned(), region },
        path: format!("/{in_bucket}"),
    };
    match (&section.to.storage, region) {
        (Storage::Folder, _) => Err(NO_SERVER),
        (Storage::Sftp(host, port), _) => Ok(Archive {
            host: host.clone(),
            port: *port,
            storage: ArchiveStorage::Sftp { user: folder.user().to_owned() },
            path: path.to_owned(),
        }),
        (Storage::S3(..), _) if !section.to.has_tls() => Err((
            "pgBackRest reaches a bucket only through HTTPS",
            "write `s3:https://HOST/BUCKET` in `to` under `backups`",
        )),
        (Storage::S3(host, port), region) => {
            let region = region.or_else(|| region_of_host(host));
            Ok(of_bucket(host.clone(), *port, region.unwrap_or_else(|| "us-east-1".to_owned())))
        }
        (Storage::Aws(_), Some(region)) => {
            let country = if region.starts_with("cn-") { ".cn" } else { "" };
            Ok(of_bucket(format!("s3.{region}.amazonaws.com{country}"), 443, region))
        }
        (Storage::Aws(_), None) => Err((
            "pgBackRest needs the region of the bucket",
            "add it under `backups`: `region: eu-central-1`",
        )),
    }
}

#[test]
fn the_host_of_a_provider_names_its_region() {
    for (host, region) in [
        ("s3.eu-central-1.amazonaws.com", Some("eu-central-1")),
        ("S3-eu-west-1.AmazonAWS.com", Some("eu-west-1")),
        ("s3.dualstack.cn-north-1.amazonaws.com.cn", Some("cn-north-1")),
        ("s3.fr-par.scw.cloud", Some("fr-par")),
        ("s3.wasabisys.com", None),
        ("s3-accelerate.amazonaws.com", None),
        ("s3.backups.example.com", None),
    ] {
        assert_eq!(region_of_host(host).as_deref(), region, "{host}");
    }
}
