//! The key `archive` of `backup`: its place in the storage, and the things that a member needs to reach it.

use super::Resolver;
use super::kubernetes::at;
use crate::diagnostic::Span;
use crate::document::{self, ConfigFile, Spanned, TrafficTo};
use crate::scalar::{FileMode, Name, Repository, Storage};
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
            Some(_) => locate(section, repository),
            None => Err((
                "only a database with `placement` has an archive",
                "remove `archive`, or move the server to `databases`; its `placement` can be a single node",
            )),
        };
        place.map_err(|(message, help)| self.contradiction(span, message.to_owned(), help)).ok()
    }
}

/// The archive is inside the folder of the dumps, so a rename and the policy of a bucket cover both. The error is a message and its help.
fn locate(section: &document::Backups, repository: &str) -> Result<Archive, (&'static str, &'static str)> {
    const NO_SERVER: (&str, &str) =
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
