//! The survey can be saved without secrets, and planned again offline.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::io;
use std::path::{Path, PathBuf};

use rancher_topology::Topology;
use rancher_topology::rollout::with_jobs_on_spare_nodes;
use rancher_topology::topology::Service;
use serde::{Deserialize, Serialize};

use super::{Machine, Survey};
use crate::deploy::history::{History, Record, Version};
use crate::deploy::request::{Maintenance, Options, Request};
use crate::environment::load_earlier;
use crate::error::{Error, ErrorKind};
use crate::exit::Exit;
use crate::remote::protocol::failure::{Failure, Problem};
use crate::report::Source;

const FORMAT: u64 = 1;

/// All that a plan depends on, read from a file.
pub(in crate::deploy) struct SavedSurvey {
    /// Its `source` files have no contents.
    pub(in crate::deploy) topology: Topology,
    pub(in crate::deploy) record: Record,
    pub(in crate::deploy) request: Request,
    pub(in crate::deploy) options: Options,
    pub(in crate::deploy) survey: Survey,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
struct SurveyFile {
    format: u64,
    /// The version of the program that has written it.
    program_version: String,
    environment: Option<String>,
    record: Record,
    /// True if jobs of the skipped nodes run on spare nodes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    has_moved_jobs: bool,
    request: Request,
    options: Options,
    survey: Survey,
}

/// The part of the file that all formats share.
#[derive(Deserialize)]
struct FileHeader {
    format: u64,
}

/// Returns the file. It has no value or digest of a secret, no name of a withheld one, and no text of a
/// `source` file.
pub(in crate::deploy) fn to_json(
    survey: &Survey,
    version: &Version,
    request: &Request,
    options: &Options,
) -> String {
    let file = SurveyFile {
        format: FORMAT,
        program_version: env!("CARGO_PKG_VERSION").to_owned(),
        environment: version.topology.environment.as_deref().map(str::to_owned),
        record: version.record.with_texts(|_| None),
        has_moved_jobs: version.topology.services.iter().any(Service::is_on_spare_node),
        request: request.clone(),
        options: Options { repository: None, folder: PathBuf::new(), save_survey: None, ..options.clone() },
        survey: without_secrets(survey, &version.topology),
    };
    // Only a path could fail to become JSON, and the file has none.
    serde_json::to_string_pretty(&file).unwrap_or_default() + "\n"
}

/// Writes the file completely or not at all. Only its owner can read it, because it describes the whole cluster.
pub(in crate::deploy) fn write(path: &Path, json: &str) -> io::Result<()> {
    let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(".".as_ref());
    // A slip of the shell's completion must not replace the topology or the secrets.
    if std::fs::read(path).is_ok_and(|present| !present.is_empty() && !is_saved_survey(&present)) {
        return Err(io::Error::new(io::ErrorKind::AlreadyExists, "it exists, and is no saved survey"));
    }
    // The full error would name a temporary file.
    let file = tempfile::NamedTempFile::new_in(folder).map_err(|error| io::Error::from(error.kind()))?;
    std::fs::write(file.path(), json)?;
    file.persist(path)?;
    Ok(())
}

fn is_saved_survey(contents: &[u8]) -> bool {
    serde_json::from_slice::<serde_json::Value>(contents).is_ok_and(|file| file.get("survey").is_some())
}

impl SavedSurvey {
    /// Reads a file, which someone can have edited. It checks all that the planner takes for granted.
    pub(in crate::deploy) fn from_json(text: &str) -> Result<Self, Error> {
        let SurveyFile { environment, has_moved_jobs, mut record, request, options, mut survey, .. } =
            parse(text)?;
        record.migrate(environment.as_deref(), &mut std::collections::HashMap::new());
        super::machine::migrate_records(&mut survey.machines);
        let mut topology = load_topology(&record, environment.as_deref())?;
        if has_moved_jobs {
            topology =
                with_jobs_on_spare_nodes(&topology, &record.topology, &options.skip).unwrap_or(topology);
        }
        check_request(&topology, &request, &options).map_err(|error| {
            invalid(format!("its command does not fit its topology: {}", error.message()))
        })?;
        // The rest finds the machine of a node by its position.
        assign_nodes(&topology, &mut survey.machines)?;
        check_roles(&survey.machines, &request, &options)?;
        survey.down = survey.find_down(&topology);
        survey.find_earlier(&topology, &record);
        Ok(Self { topology, record, request, options, survey })
    }
}

fn without_secrets(survey: &Survey, topology: &Topology) -> Survey {
    let withheld: BTreeSet<String> = topology.withheld_secrets().iter().map(ToString::to_string).collect();
    let mut survey = survey.clone();
    drop_source_texts(&mut survey.history);
    for machine in &mut survey.machines {
        machine.record = machine.record.as_ref().map(|record| record.with_texts(|_| None));
        drop_source_texts(&mut machine.history);
        drop_withheld_names(machine, &withheld);
    }
    number_secret_digests(&mut survey.machines);
    survey
}

fn drop_source_texts(history: &mut History) {
    for record in history.versions.iter_mut().chain(&mut history.others) {
        *record = record.with_texts(|_| None);
    }
}

fn drop_withheld_names(machine: &mut Machine, withheld: &BTreeSet<String>) {
    machine.state.secret_digests.retain(|secret| !withheld.contains(&secret.name));
    machine.state.notes.retain(|note| !names_any(note, withheld));
    machine.pending.changed_secrets.retain(|name| !withheld.contains(name));
    machine.pending.reverted_secrets.retain(|name| !withheld.contains(name));
    machine.pending.unfinished_secrets.retain(|name| !withheld.contains(name));
    if let Some(Problem::Failed(failure)) = &mut machine.problem {
        drop_withheld_names_of_failure(failure, withheld);
    }
}

fn drop_withheld_names_of_failure(failure: &mut Failure, withheld: &BTreeSet<String>) {
    let lacks_withheld_secret = failure.missing_secrets.iter().any(|name| withheld.contains(name));
    failure.missing_secrets.retain(|name| !withheld.contains(name));
    for text in [&mut failure.message].into_iter().chain(&mut failure.error) {
        if lacks_withheld_secret || names_any(text, withheld) {
            text.clear();
        }
    }
}

fn names_any(text: &str, names: &BTreeSet<String>) -> bool {
    names.iter().any(|name| text.contains(name.as_str()))
}

/// Replaces the digests with numbers. The planner only asks whether two nodes have the same value of a secret.
fn number_secret_digests(machines: &mut [Machine]) {
    // Each secret has its own numbers, so that the file does not tell which secrets share a value.
    let mut digests_by_secret: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for secret in machines.iter_mut().flat_map(|machine| &mut machine.state.secret_digests) {
        let digests = digests_by_secret.entry(secret.name.clone()).or_default();
        let position = digests.iter().position(|digest| *digest == secret.digest).unwrap_or(digests.len());
        if position == digests.len() {
            digests.push(secret.digest.clone());
        }
        secret.digest = (position + 1).to_string();
    }
}

fn parse(text: &str) -> Result<SurveyFile, Error> {
    let text = text.trim_prefix('\u{feff}');
    // The format comes first, because another one can have other keys.
    let FileHeader { format } = serde_json::from_str(text)
        .map_err(|error| invalid(error).and("to get such a file, run a command with --save-survey FILE"))?;
    if format != FORMAT {
        return Err(invalid(format!("it has format {format}, and this program reads format {FORMAT}"))
            .and("use the version of rancher-gen that has saved it"));
    }
    serde_json::from_str(text).map_err(invalid)
}

fn load_topology(record: &Record, environment: Option<&str>) -> Result<Topology, Error> {
    let mut topology = match load_earlier(&record.topology, environment) {
        Ok(topology) => topology,
        Err(diagnostics) => {
            let source =
                Source { name: "the topology in the saved survey".to_owned(), text: record.topology.clone() };
            return Err(Error::Topology(source, diagnostics));
        }
    };
    topology.set_environment(environment.and_then(|name| name.parse().ok()));
    Ok(topology)
}

/// Repeats the checks that come before a real survey.
fn check_request(topology: &Topology, request: &Request, options: &Options) -> Result<(), Error> {
    match request {
        Request::Reboot(reboot) => Maintenance::Reboot(reboot.clone()).check(topology)?,
        Request::Restart { service } => Maintenance::Restart(service.clone()).check(topology)?,
        Request::Promote(promotion) => Maintenance::Promote(promotion.clone()).check(topology)?,
        Request::StartCopy(copy) => Maintenance::StartCopy(copy.clone()).check(topology)?,
        Request::Deploy
        | Request::Rollback(_)
        | Request::Restore(_)
        | Request::Kubernetes { .. }
        | Request::Uninstall => {}
    }
    request.check(topology, options)
}

/// Restores `Machine::node`. The nodes come first, in the order of the topology.
fn assign_nodes(topology: &Topology, machines: &mut [Machine]) -> Result<(), Error> {
    for id in topology.node_ids() {
        let node = &topology[id];
        let Some(machine) = machines.get_mut(id.position()) else {
            return Err(invalid(format!("it has no machine for the node {}", node.name)));
        };
        if machine.host.name != node.name.as_str() || machine.host.address != node.machine_address {
            return Err(invalid(format!(
                "it has the machine {} ({}) in the place of the node {} ({})",
                machine.host.name.escape_debug(),
                machine.host.address,
                node.name,
                node.machine_address
            )));
        }
        machine.node = Some(id);
    }
    for machine in machines.iter().filter(|machine| machine.node.is_none()) {
        if topology.node_named(&machine.host.name).is_some() {
            return Err(invalid(format!("it has two machines for the node {}", machine.host.name)));
        }
    }
    Ok(())
}

/// The planner learns of skipped and removed nodes both from the machines and from the command.
fn check_roles(machines: &[Machine], request: &Request, options: &Options) -> Result<(), Error> {
    for machine in machines {
        let name = &machine.host.name;
        if machine.is_skipped != options.skips(name) || machine.is_removed != request.removes_node(name) {
            let name = name.escape_debug();
            return Err(invalid(format!(
                "its command and its machines disagree on whether {name} takes part"
            )));
        }
    }
    Ok(())
}

fn invalid(reason: impl Display) -> Error {
    Error::said(Exit::Topology, format!("the saved survey cannot be used: {reason}"))
        .with_kind(ErrorKind::Topology)
}
