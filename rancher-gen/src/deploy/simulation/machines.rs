//! The layer behind `SimulatedNodes`. It adds what the other commands of `Cluster` ask: the status, the runs of jobs,
//! reboots and certificates.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::sync::{Arc, Mutex};

use rancher_topology::topology::Acme;
use serde_json::Value;

use super::files::{Files, image_in, image_of_job, rows, value};
use super::members::Members;
use super::processes::Complete;
use crate::output::jobs;
use crate::remote::protocol::acme::{CertificateState, DomainState, DomainStates, OrderDueCertificates};
use crate::remote::protocol::changes::InstalledPath;
use crate::remote::protocol::failure::Problem;
use crate::remote::protocol::installation::{Install, Uninstall};
use crate::remote::protocol::jobs::{JobState, ProgramOutput, RunInstalledJob, RunNewJob};
use crate::remote::protocol::maintenance::{BootState, CheckBoot, SampleHealth};
use crate::remote::protocol::members::ChangedMembers;
use crate::remote::protocol::reports::{CheckHealth, Inspect, Inspection, ReadRecords, Status, TakeLock};
use crate::remote::protocol::state::{NodeProblem, NodeState, ProblemKind};
use crate::remote::protocol::{NodeRequest, Remarks, decode, encode};
use crate::remote::{Host, Nodes, locked};

/// The simulation has no clock, so all jobs start at one time, and all certificates expire on one day.
const START_OF_JOBS: &str = "2000-01-01 00:00:00";
const END_OF_CERTIFICATES: &str = "2999-12-31";

#[derive(Default)]
pub(in crate::deploy) struct Machines {
    complete: Complete,
    /// The names of the nodes that do not answer.
    switched_off: Mutex<BTreeSet<String>>,
    /// The address at which each node was asked last.
    addresses: Mutex<BTreeMap<String, Ipv4Addr>>,
    memories: Mutex<BTreeMap<Ipv4Addr, Memory>>,
    members: Mutex<Members>,
}

/// The facts of a machine that do not follow from its files.
#[derive(Clone, Default)]
struct Memory {
    last_runs: BTreeMap<String, JobRun>,
    ordered_domains: BTreeSet<String>,
}

#[derive(Clone)]
struct JobRun {
    image: String,
    has_succeeded: bool,
}

impl Nodes for Machines {
    fn send(&self, host: &Host, request: &dyn NodeRequest, on_line: &dyn Fn(&str)) -> Result<Value, Problem> {
        self.reach(host)?;
        if request.is::<Status>()
            || request.is::<ReadRecords>()
            || request.is::<CheckHealth>()
            || request.is::<SampleHealth>()
        {
            return Ok(encode(&self.state(host)));
        }
        if request.is::<CheckBoot>() {
            return Ok(encode(&BootState { has_booted: true }));
        }
        if request.is::<OrderDueCertificates>() {
            return Ok(encode(&self.order_certificates(host)));
        }
        if let Some(RunInstalledJob { job, .. }) = request.downcast() {
            self.run_installed_job(host, job)?;
            return Ok(encode(&ProgramOutput::default()));
        }
        if let Some(install) = request.downcast::<Install>() {
            let reply = self.complete.send(host, &self.with_explicit_jobs(host, install), on_line)?;
            locked(&self.members).install(host, &self.complete.installed_files(host));
            return Ok(reply);
        }
        if locked(&self.members).perform(host, request) {
            return Ok(encode(&ChangedMembers::default()));
        }

        let result = self.complete.send(host, request, on_line);
        if let Some(RunNewJob { job, .. }) = request.downcast() {
            self.install_job(host, job);
            self.remember_run(host, job, result.is_ok());
        }
        let reply = result?;
        if request.is::<Inspect>() || request.is::<TakeLock>() {
            let mut inspection: Inspection = decode(reply)?;
            self.add_memory(host, &mut inspection.state);
            return Ok(encode(&inspection));
        }
        if request.is::<Uninstall>() {
            locked(&self.complete.installed).remove(&host.address);
            locked(&self.memories).remove(&host.address);
            locked(&self.members).uninstall(host);
        }
        Ok(reply)
    }

    fn copy(&self, from: &Host, to: &Host, folder: &str) -> Result<Remarks, Problem> {
        self.reach(from)?;
        self.reach(to)?;
        self.complete.copy(from, to, folder)
    }
}

impl Machines {
    pub(in crate::deploy) fn switch_off(&self, node: &str) {
        locked(&self.switched_off).insert(node.to_owned());
    }

    pub(super) fn switch_on(&self, node: &str) {
        locked(&self.switched_off).remove(node);
    }

    pub(super) fn break_image(&self, image: &str) {
        locked(&self.complete.nodes.0).broken_images.insert(image.to_owned());
    }

    pub(super) fn running_images(&self, name: &str) -> BTreeMap<String, String> {
        let mut images = BTreeMap::new();
        if locked(&self.switched_off).contains(name) {
            return images;
        }
        let Some(address) = locked(&self.addresses).get(name).copied() else { return images };
        let cluster = locked(&self.complete.nodes.0);
        let Some(node) = cluster.nodes.get(&address) else { return images };
        for (container_name, container) in &node.containers {
            if container.runs {
                images.insert(container_name.clone(), image_in(&container.definition));
            }
        }
        images
    }

    fn reach(&self, host: &Host) -> Result<(), Problem> {
        if locked(&self.switched_off).contains(&host.name) {
            return Err(Problem::Unreachable("it is switched off".to_owned()));
        }
        locked(&self.addresses).insert(host.name.clone(), host.address);
        Ok(())
    }

    fn state(&self, host: &Host) -> NodeState {
        let mut state = locked(&self.complete.nodes.0).node(host).state();
        self.complete.add_state(host, &mut state);
        self.add_memory(host, &mut state);
        state
    }

    fn add_memory(&self, host: &Host, state: &mut NodeState) {
        let files = self.complete.installed_files(host);
        let memory = locked(&self.memories).get(&host.address).cloned().unwrap_or_default();
        state.machine = Some(host.address.to_string());
        locked(&self.members).add_state(host, &locked(&self.switched_off), state);
        add_host_jobs(&files, state);
        add_last_runs(&memory, state);
        state.domains = domain_states(&files, &memory);
        if !memory.ordered_domains.is_empty() {
            state.acme_account = Some("simulated".to_owned());
        }
    }

    /// Without a list of jobs, as in a rollback, no service waits. The lower layers would use their previous list.
    fn with_explicit_jobs(&self, host: &Host, install: &Install) -> Install {
        let succeeded_jobs = match &install.succeeded_jobs {
            Some(jobs) => jobs.clone(),
            None => awaited_jobs(&self.complete.new_files(host)),
        };
        Install { succeeded_jobs: Some(succeeded_jobs), held: install.held.clone(), server_start: None }
    }

    /// Installs the new files of a job, whose node may have no further step.
    fn install_job(&self, host: &Host, job: &str) {
        let mut files = self.complete.new_files(host);
        files.retain(|path, _| InstalledPath(format!("/{path}")).belongs_to_job(job));
        if let Some(installation) = locked(&self.complete.installed).get_mut(&host.address) {
            installation.files.extend(files.clone());
        }
        let mut cluster = locked(&self.complete.nodes.0);
        let node = cluster.node(host);
        for (path, text) in &node.wanted_files() {
            if files.contains_key(path) {
                node.installed.insert(path.clone(), Arc::clone(text));
            }
        }
    }

    fn run_installed_job(&self, host: &Host, job: &str) -> Result<(), Problem> {
        let state = self.state(host);
        let Some(installed) = state.jobs.iter().find(|installed| installed.name == job) else {
            return Err(Problem::failed(format!("the job {job} is not installed")));
        };
        let result = locked(&self.complete.nodes.0).check_job(job, &installed.image);
        self.remember_run(host, job, result.is_ok());
        result
    }

    fn remember_run(&self, host: &Host, job: &str, has_succeeded: bool) {
        let run = JobRun { image: image_of_job(&self.complete.installed_files(host), job), has_succeeded };
        locked(&self.memories).entry(host.address).or_default().last_runs.insert(job.to_owned(), run);
    }

    fn order_certificates(&self, host: &Host) -> DomainStates {
        let files = self.complete.installed_files(host);
        let mut memories = locked(&self.memories);
        let memory = memories.entry(host.address).or_default();
        memory.ordered_domains.extend(domains(&files));
        DomainStates { domains: domain_states(&files, memory) }
    }
}

fn awaited_jobs(files: &Files) -> Vec<String> {
    let mut jobs = Vec::new();
    for row in rows(files, "installer/waits.list") {
        if let [_, job, ..] = row[..] {
            jobs.push(job.to_owned());
        }
    }
    jobs
}

/// Adds the jobs that have no container.
fn add_host_jobs(files: &Files, state: &mut NodeState) {
    for row in rows(files, jobs::LIST) {
        if let [name, ..] = row[..]
            && !state.jobs.iter().any(|job| job.name == name)
        {
            state.jobs.push(JobState { name: name.to_owned(), ..JobState::default() });
        }
    }
}

fn add_last_runs(memory: &Memory, state: &mut NodeState) {
    for job in &mut state.jobs {
        let Some(run) = memory.last_runs.get(&job.name) else { continue };
        job.started = Some(START_OF_JOBS.to_owned());
        job.exit_code = Some(u16::from(!run.has_succeeded));
        job.other_version = run.image != job.image;
        if !run.has_succeeded && !job.other_version {
            let text = format!("{}: its last run has failed", job.name);
            state.problems.push(NodeProblem { kind: ProblemKind::Job, name: job.name.clone(), text });
        }
    }
}

/// Returns the domains whose certificates a node orders.
fn domains(files: &Files) -> Vec<String> {
    let settings = format!("processes/haproxy/files{}", Acme::SETTINGS);
    value(files, &settings, "DOMAINS=").unwrap_or_default().split_whitespace().map(str::to_owned).collect()
}

fn domain_states(files: &Files, memory: &Memory) -> Vec<DomainState> {
    let mut states = Vec::new();
    for domain in domains(files) {
        let mut entry = DomainState {
            domain,
            state: CertificateState::Pending,
            expires: String::new(),
            problem: String::new(),
        };
        if memory.ordered_domains.contains(&entry.domain) {
            entry.state = CertificateState::Valid;
            END_OF_CERTIFICATES.clone_into(&mut entry.expires);
        }
        states.push(entry);
    }
    states
}
