//! Writes the jobs, the endpoint and the permission for `backup` into a copy of the document, and chooses each method.
//!
//! Each derived value has the location of the key that causes it.
//!
//! The scripts of a dump are a column of `products.yaml`.

use super::kubernetes::at;
use super::{Resolver, archives};
use crate::diagnostic::{Diagnostic, Span};
use crate::document::decode::stands_for;
use crate::document::{
    self, Document, Environment, FolderCopy, FromModel, Lost, OneOrMany, OrNone, Provider, Scope, Spanned,
    TrafficTo,
};
use crate::product::{Kept, Server, data_folders, named_or_recognised, stored_data};
use crate::scalar::{Connection, Days, Mount, Name, Storage};
use crate::topology::backups::secret_with;
use crate::topology::bridges::digest;
use crate::topology::{
    Backup, BackupMethod, Backups, EnvironmentValue, Known, Membership, ServiceId, StartedBy, Topology,
    contains,
};

/// The start of each job's name, and its action of `backup.sh`.
const JOBS: [[&str; 2]; 2] = [["backup-", "save"], ["check-backup-", "check"]];

const ENDPOINT: &str = "backup-storage";

/// Returns `None` if no service has backups.
pub(super) fn expand(document: &Document, lost: &Lost, errors: &mut Vec<Diagnostic>) -> Option<Document> {
    let services =
        || document.services.iter().filter_map(|(name, own)| Some((name, own, own.wanted_backup()?)));
    // A section with an error is missing from the document, but not from the file.
    let has_written_section = || {
        document
            .written_keys
            .iter()
            .any(|key| matches!(&key.path[..], [name] if stands_for("Document", name, "backups")))
    };
    let section = match (document.backup_storage(), services().next()) {
        (Some(section), Some(_)) => section,
        (None, Some((.., backup))) if !has_written_section() || !lost.values => {
            errors.push(
                Diagnostic::error("missing-key", "`backup` needs the section `backups`", backup.span)
                    .help("name the place at the top level of the file: `backups: {to: s3://BUCKET}`. \
                         A service that is not a known database also needs `backup: {schedule: …, copy: stopped}`"),
            );
            return None;
        }
        _ => return None,
    };
    let mut expanded = document.clone();
    let traffic_to = traffic(&mut expanded, section, lost, errors);
    for (name, spec, backup) in services() {
        let span = backup.schedule.span;
        let secrets = secrets(document, section, backup, errors);
        let common = document::Service {
            traffic_to: traffic_to.clone(),
            environment: secrets.iter().map(|(_, secret)| variable(secret)).collect(),
            ..document::Service::default()
        };
        archives::equip(&mut expanded.services[name], backup, &secrets, &traffic_to);
        let weekly = at(&format!("{} 5 * * sun", digest(name) % 60), span);
        for ([prefix, action], schedule) in JOBS.into_iter().zip([backup.schedule.clone(), weekly]) {
            let text = format!("{prefix}{}", name.value);
            let job = text.parse::<Name>().ok().map(|job| Spanned::new(job, span));
            let Some(job) = job.filter(|job| !expanded.services.contains_key(job)) else {
                errors.push(
                    Diagnostic::error("reserved-name", format!("`backup` cannot create the job `{text}`"), span)
                        .help("rename the service that has this name, or shorten the name of this one to 50 characters. \
                               If you make its backups yourself, write `backup: none`"),
                );
                continue;
            };
            let run = ["/bin/bash", "/etc/rancher-gen/backup.sh", action, name].map(str::to_owned);
            let own = document::Service {
                run: Some(Spanned::new(OneOrMany(run.into()), span)),
                packages: OneOrMany(vec![at("restic", span)]),
                schedule: Some(schedule),
                placement: spec.placement.clone(),
                ..common.clone()
            };
            expanded.services.insert(job, Spanned::new(own, span));
        }
    }
    Some(expanded)
}

fn is_on_aws(document: &Document) -> bool {
    document.network.provider.as_deref() == Some(&Provider::Aws)
}

/// Returns the usual name of each secret of a service's backups, and the name that it has for this service.
fn secrets(
    document: &Document,
    section: &document::Backups,
    backup: &document::Backup,
    errors: &mut Vec<Diagnostic>,
) -> Vec<(&'static str, Spanned<Name>)> {
    const LONGEST_SUFFIX: usize = 30;
    let [password, key_id, access_key, ssh_key] = Backups::SECRETS;
    let usual_names = match section.to.storage {
        Storage::Aws(_) if is_on_aws(document) => vec![password],
        Storage::Aws(_) | Storage::S3(..) => vec![password, key_id, access_key],
        Storage::Sftp(..) => vec![password, ssh_key],
        Storage::Folder => vec![password],
    };
    let mut suffix = backup.secret_suffix.as_ref();
    let is_of_variable = |sign: char| sign.is_ascii_uppercase() || sign.is_ascii_digit() || sign == '_';
    if let Some(wrong) =
        suffix.take_if(|text| text.len() > LONGEST_SUFFIX || !text.chars().all(is_of_variable))
    {
        let error = Diagnostic::error("wrong-value", "this cannot be the end of a secret's name", wrong.span);
        errors.push(
            error.help(format!("write up to {LONGEST_SUFFIX} capitals, digits and `_`: `secret-suffix: DB`")),
        );
    }
    let span = suffix.map_or(section.to.span, |suffix| suffix.span);
    let suffix = suffix.map(|suffix| &suffix.value);
    usual_names.into_iter().map(|usual| (usual, at(&secret_with(suffix, usual), span))).collect()
}

fn variable(secret: &Spanned<Name>) -> (Spanned<crate::scalar::Key>, Spanned<Environment>) {
    let value = Environment::Model(FromModel::Secret(secret.clone()));
    (at(secret, secret.span), Spanned::new(value, secret.span))
}

/// Returns the connections of the jobs, and adds the endpoint for them.
fn traffic(
    document: &mut Document,
    section: &document::Backups,
    lost: &Lost,
    errors: &mut Vec<Diagnostic>,
) -> OneOrMany<Spanned<TrafficTo>> {
    let (host, port) = match &section.to.storage {
        Storage::S3(host, port) | Storage::Sftp(host, port) if section.traffic_to.is_empty() => {
            (host.as_str(), *port)
        }
        // On AWS, the permission for the bucket stands for the connection.
        Storage::Aws(_) if section.traffic_to.is_empty() && !is_on_aws(document) => ("s3.amazonaws.com", 443),
        _ => return section.traffic_to.clone(),
    };
    let (span, is_address) = (section.to.span, host.parse::<std::net::Ipv4Addr>().is_ok());
    let endpoint = document::External {
        addresses: is_address.then(|| at(host, span)).into_iter().collect(),
        host: (!is_address).then(|| at(host, span)),
        ports: OneOrMany(vec![at(&port.to_string(), span)]),
        ..document::External::default()
    };
    let name: Spanned<Name> = at(ENDPOINT, span);
    if let Some((_, name, written)) = document.endpoints.get_full_mut(&name)
        && written.ports.is_empty()
    {
        // The ports may be a value that was dropped and reported.
        if !lost.values {
            let message = format!("the backups go to the endpoint `{ENDPOINT}`, which has no `ports`");
            let error = Diagnostic::error("reserved-name", message, name.span);
            errors.push(
                error.help(format!("add `ports: {port}` if it is their server, or choose another name")),
            );
        }
        written.ports.clone_from(&endpoint.ports);
    }
    document.endpoints.entry(name).or_insert(Spanned::new(endpoint, span));
    let to = at::<Connection>(ENDPOINT, span).value;
    OneOrMany(vec![Spanned::new(TrafficTo { to, through: None, scope: Scope::EveryNode }, span)])
}

/// A message and its help.
pub(super) type Refusal = (String, String);

impl<'d> Resolver<'d> {
    pub(super) fn backups(&mut self, topology: &mut Topology) {
        let document = self.document;
        let declines_all = matches!(document.backups, Some(OrNone::None));
        for (service, spec) in topology.parts.services.iter_mut().zip(document.services.values()) {
            service.needs_no_backup = declines_all || matches!(spec.backup, Some(OrNone::None));
        }
        // The errors of the methods do not wait for a missing section.
        let methods = self.backup_methods(topology);
        let Some(section) = document.backup_storage().filter(|_| !methods.is_empty()) else { return };
        // A renamed cluster keeps its backups.
        let cluster = document.renamed_from.first().unwrap_or(&document.name).as_str();
        let environment = topology.environment.as_ref().map_or_default(|name| format!(".{name}"));
        let folder = format!("{}/{cluster}{environment}", section.to.for_restic(topology.region()));
        let mut services = Vec::new();
        for (service, backup, method) in methods {
            let name = topology[service].name.clone();
            let job = |[prefix, _]: [&str; 2]| {
                document.services.keys().position(|own| own.strip_prefix(prefix) == Some(&name))
            };
            let [Some(save), Some(check)] = JOBS.map(job) else { continue };
            // `scale` can choose among the nodes.
            let nodes = topology[service].placement.clone();
            for job in [save, check] {
                topology.parts.services[job].placement.clone_from(&nodes);
            }
            let repository = format!("{folder}/{name}");
            let archive = self.archive(topology, service, backup, section, &repository);
            // A default has the location of the storage, and a program's document has no locations at all.
            let is_assumed = |span| span == section.to.span && span != Span::default();
            services.push(Backup {
                service,
                jobs: [save, check].map(ServiceId),
                schedule: backup.schedule.value.clone(),
                repository,
                archive,
                has_assumed_schedule: is_assumed(backup.schedule.span),
                has_assumed_archive: backup.archive.as_ref().is_none_or(|archive| is_assumed(archive.span)),
                secret_suffix: backup.secret_suffix.as_deref().cloned(),
                folders: folders(topology, service, backup.copy.is_none()),
                exclude: backup.exclude.iter().map(|pattern| pattern.value.to_string()).collect(),
                method,
            });
        }
        if let Some(inner) = services.iter().flat_map(|own| &own.folders).find(|own| contains(own, &folder)) {
            self.contradiction(
                section.to.span,
                format!("the backups would be inside the data in {inner}"),
                "choose another place",
            );
        }
        if let Some(region) = &section.region
            && matches!(section.to.storage, Storage::Folder | Storage::Sftp(..))
        {
            self.contradiction(region.span, "only a bucket has a region".to_owned(), "remove `region`");
        }
        let region = section.region.as_ref().map(|region| region.value.clone());
        let keep = Known::or(section.keep, || Days(30), "a mistake can go unnoticed for weeks");
        topology.parts.backups =
            Some(Backups { to: section.to.value.clone(), keep, region, services, span: section.to.span });
    }

    /// Returns each service that can have its backup, and reports the others.
    fn backup_methods(
        &mut self,
        topology: &Topology,
    ) -> Vec<(ServiceId, &'d document::Backup, BackupMethod)> {
        let mut methods = Vec::new();
        for (service, spec) in topology.service_ids().zip(self.document.services.values()) {
            let Some(backup) = spec.wanted_backup() else { continue };
            match method(topology, service, backup.copy) {
                Ok(method) => methods.push((service, &backup.value, method)),
                Err((message, help)) => self.contradiction(backup.span, message, &help),
            }
            self.check_exclusions(backup);
        }
        methods
    }

    fn check_exclusions(&mut self, backup: &document::Backup) {
        for pattern in &backup.exclude {
            let text = pattern.value.to_string();
            let (message, help) = if backup.copy.is_none() {
                ("a dump has no files that `exclude` could leave out", "remove `exclude`, or add `copy`")
            } else if text.chars().all(|sign| matches!(sign, '/' | '*' | '.')) {
                (
                    "this pattern would leave out all files",
                    "name a file or a folder, such as `*.part` or `/cache`",
                )
            } else if text.starts_with('!') || text.split('/').any(|part| part == "..") {
                ("a pattern can have neither a leading `!` nor `..`", "name only the files to leave out")
            } else {
                continue;
            };
            self.contradiction(pattern.span, message.to_owned(), help);
        }
    }

    /// Returns the `access` of a pool, with the bucket if its nodes make backups.
    pub(super) fn access_with_backups(
        &self,
        topology: &Topology,
        pool: crate::topology::PoolId,
        written: Option<&Spanned<document::Access>>,
    ) -> Option<Spanned<document::Access>> {
        let mut nodes = topology.all_backups().iter().flat_map(|own| &topology[own.service].placement);
        let to = self.document.backup_storage().filter(|_| nodes.any(|node| topology[*node].pool == pool));
        let Some((Storage::Aws(bucket), span)): Option<(_, Span)> =
            to.map(|own| (&own.to.storage, own.to.span))
        else {
            return written.cloned();
        };
        let mut access = written.cloned().unwrap_or_else(|| Spanned::new(document::Access::default(), span));
        access.write_buckets.push(Spanned::new(bucket.clone(), span));
        Some(access)
    }
}

/// Returns the outermost folders with data. A dump has only the data of its product.
fn folders(topology: &Topology, id: ServiceId, is_dump: bool) -> Vec<String> {
    let (mut all, of_product) = (stored_data(topology, id), data_folders(topology, id));
    if is_dump && !of_product.is_empty() {
        all.retain(|source| {
            of_product.iter().any(|own| matches!(&own.kept, Kept::Volume(_, path) if contains(source, path)))
        });
    }
    let is_outermost = |own: &&&str| !all.iter().any(|other| other != *own && contains(other, own));
    all.iter().filter(is_outermost).map(ToString::to_string).collect()
}

/// This error keeps the lints about volumes from running, so it has their advice.
fn missing_volume(topology: &Topology, id: ServiceId) -> Refusal {
    let service = &topology[id];
    let name = &service.name;
    let mut folders = data_folders(topology, id).into_iter();
    let Some(folder) = folders.find(|folder| !matches!(folder.kept, Kept::Volume(..))) else {
        let help = "add it to `volumes`, or to `data` of a host process";
        return (format!("`{name}` has no folder or volume for its data"), help.to_owned());
    };
    let help = match folder.refused {
        Some(position) => {
            let volume = &service.volumes[position];
            let source = Mount::of(volume).map_or_default(|mount| mount.source);
            format!(
                "replace `{volume}` with `{source}:{}`; if `{source}` has data of an older version, deploy with `--upgrade {name}`",
                folder.mount
            )
        }
        None => format!("mount a folder or a volume on `{}` under `volumes`", folder.mount),
    };
    (format!("the image of `{name}` stores its data in `{}`, which is on no volume", folder.path), help)
}

/// Returns the variable that replaces a setting such as `random_root_password`. The image starts only with one of them.
fn secret_in_place_of(setting: &str, product: &document::Product) -> Option<String> {
    let ending = setting.strip_prefix("random_")?.to_uppercase();
    product.initial_secrets.iter().map(ToString::to_string).find(|variable| variable.ends_with(&ending))
}

pub(super) fn method(
    topology: &Topology,
    id: ServiceId,
    copy: Option<FolderCopy>,
) -> Result<BackupMethod, Refusal> {
    const STOPPED: &str =
        "write `backup: {schedule: …, copy: stopped}`, which stops the service while its folders are copied";
    let (service, product) = (&topology[id], named_or_recognised(topology, id));
    let refuse = |problem: &str, help: &str| Err((format!("`{}` {problem}", service.name), help.to_owned()));
    let scripts = product.and_then(|own| own.backup.clone()).filter(|_| copy.is_none());
    let in_place = scripts.clone().filter(|own| !own.active.is_empty()).map(BackupMethod::InPlace);
    let replicates = service.product.as_ref().is_some_and(Membership::replicates);
    if service.is_job() || service.started_by != StartedBy::Person {
        return refuse("is a job, or has a starter, so it can have no backups", "remove `backup`");
    }
    if folders(topology, id, copy.is_none()).is_empty() {
        return Err(missing_volume(topology, id));
    }
    let variables = service.environment.iter().map(|(name, value)| match value {
        EnvironmentValue::Literal(text) if text.starts_with('-') => text.clone(),
        _ => name.to_string(),
    });
    let settings =
        variables.chain(service.arguments()).chain(service.image().map(str::to_owned)).collect::<Vec<_>>();
    let settings = settings.join(" ").to_lowercase().replace('-', "_");
    if let Some(word) = scripts.iter().flat_map(|own| &own.unless).find(|word| settings.contains(*word)) {
        let instead = match product.and_then(|product| secret_in_place_of(word, product)) {
            Some(variable) => format!(" and set `{variable}` to a secret"),
            None => String::new(),
        };
        return refuse(
            &format!("uses `{word}`, so its dump would not restore completely"),
            &format!("do without `{word}`{instead}, or {STOPPED}"),
        );
    }
    match (copy, scripts, in_place) {
        (.., Some(method)) if replicates || !service.is_container() && service.placement.len() == 1 => {
            Ok(method)
        }
        _ if service.placement.len() > 1 => refuse(
            "has several instances, and a backup restores only one",
            "place it on one node, or write a job with a `schedule`; of the built-in products, only `patroni` has backups with replicas",
        ),
        (Some(FolderCopy::Running), ..) if product.is_some_and(document::Product::has_single_writer) => {
            refuse("is a database, so a copy of its open files can be damaged", STOPPED)
        }
        (Some(copy), ..) => Ok(BackupMethod::Copy(copy)),
        (_, None, _) => refuse(
            "is no database with a known dump, so its backup needs `copy`",
            "write `backup: {schedule: …, copy: stopped}`. `copy: running` avoids the stop, but can damage a database such as SQLite",
        ),
        _ if !service.is_container() || Server::of(topology, id).is_some_and(|own| own.votes()) => {
            refuse("is a host process or a member of a cluster, so its dump could not be restored", STOPPED)
        }
        (_, Some(scripts), _) => Ok(BackupMethod::Dump(scripts)),
    }
}
