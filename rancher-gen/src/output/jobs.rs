//! The version of a job, and the lists from which `install.sh` learns a node's jobs and the services that wait for jobs.
//!
//! `systemd/job` renders the units. The model's `rollout` orders jobs and nodes, for both `plan` and `deploy`.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use itertools::Itertools as _;
use rancher_topology::rollout::{AwaitedServer, awaited_servers, servers_of_job};
use rancher_topology::topology::{EnvironmentValue, NodeId, Service, ServiceId, Topology};

use super::{Context, RenderError, Rendering};
use crate::tree::{Mode, digest};

/// The name of the list of jobs in a node's folder.
pub(crate) const LIST: &str = "installer/jobs.list";

/// The start of a command that must not change the containers that wait for a job, or for their data.
pub(super) const GUARD: &str = "/bin/bash /etc/rancher-gen/job.sh guard ";

/// Returns a digest of the keys that decide what a job does.
///
/// It covers the texts as written, and no rendered file. So it is the same on all nodes, and neither a new member of
/// another service nor a new release of rancher-gen runs the job again.
pub(crate) fn version(topology: &Topology, job: &Service) -> String {
    let options = &job.options;
    let mut parts = BTreeSet::from([
        format!("image {}", job.image().unwrap_or_default()),
        format!("command {}", job.command.join("\0")),
    ]);
    parts.extend(options.entrypoint.iter().map(|words| format!("entrypoint {}", words.join("\0"))));
    parts.extend(job.user.iter().map(|user| format!("user {user}")));
    parts.extend(job.volumes.iter().map(|volume| format!("volume {volume}")));
    parts.extend(options.env_files.iter().map(|path| format!("env-file {path}")));
    parts.extend(options.secrets.iter().map(|file| format!("secret {} {}", file.secret, file.path)));
    for file in &job.files {
        parts.insert(format!("file {}\0{}", file.path, file.contents().unwrap_or_default()));
    }
    for (name, value) in &job.environment {
        let value = match value {
            EnvironmentValue::Literal(text) => format!("={text}"),
            EnvironmentValue::Secret(secret) => format!("secret {secret}"),
            EnvironmentValue::NodeIndex => "node-index".to_owned(),
            EnvironmentValue::NodeAddress => "node-address".to_owned(),
            _ => job
                .placement
                .first()
                .and_then(|node| topology.environment_on(*node, value))
                .unwrap_or_default(),
        };
        parts.insert(format!("variable {name}\0{value}"));
    }
    let parts: String = parts.iter().map(|part| digest(part.as_bytes())).collect();
    digest(parts.as_bytes())[..16].to_owned()
}

/// Each job without a schedule with each server that it waits for. All nodes share the list.
struct JobServers(Vec<(ServiceId, AwaitedServer)>);

/// Returns the text of `job-servers.list`. `templates/node/tables/jobs.sh` describes its columns.
fn server_list(cx: &Context<'_>, node: NodeId) -> Result<String, RenderError> {
    let topology = cx.topology;
    let servers = cx.once(|| {
        let mut all = Vec::new();
        for job in topology.service_ids().filter(|id| topology[*id].runs_once()) {
            all.extend(awaited_servers(topology, cx.flows, job).into_iter().map(|server| (job, server)));
        }
        Ok(JobServers(all))
    })?;
    let mut list = String::new();
    for (job, server) in &servers.0 {
        let addresses = if server.allows_loopback { "any" } else { "outside" };
        let ports = server.ports.iter().map(u16::to_string).join(" ");
        for instance in
            topology.instances_on(node).iter().filter(|id| topology[**id].service == server.service)
        {
            let name = topology.container_name(*instance);
            let _ = writeln!(list, "{}\t{name}\t{addresses}\t{ports}", topology[*job].name);
        }
    }
    Ok(list)
}

/// Renders `jobs.list`, `waits.list` and `job-servers.list`. `templates/node/tables/jobs.sh` describes the columns of the first two.
pub(super) fn render_lists(cx: &Context<'_>, node: NodeId, out: &mut Rendering) -> Result<(), RenderError> {
    let topology = cx.topology;
    let instances = topology.instances_on(node);
    let (mut jobs, mut waits) = (String::new(), String::new());
    for instance in topology.jobs_on(node) {
        let id = topology[instance].service;
        let job = &topology[id];
        let (kind, servers) = if job.runs_once() {
            ("once", servers_of_job(topology, id))
        } else {
            ("scheduled", BTreeSet::new())
        };
        let here = instances.iter().filter(|one| servers.contains(&topology[**one].service));
        let here: Vec<String> = here.map(|one| topology.container_name(*one).to_string()).collect();
        let line = format!("{}\t{}\t{kind}\t{}", job.name, version(topology, job), here.join(" "));
        let _ = writeln!(jobs, "{}", line.trim_end());
    }
    for instance in instances {
        for id in &topology[topology[*instance].service].awaits {
            let job = &topology[*id];
            let on = topology.instance_on(*id, node).map(|_| node).or_else(|| job.placement.first().copied());
            let (name, on) = (topology.container_name(*instance), &topology[on.unwrap_or(node)].name);
            let _ = writeln!(waits, "{name}\t{}\t{}\t{on}", job.name, version(topology, job));
        }
    }
    for (name, list) in [
        (LIST, jobs),
        ("installer/waits.list", waits),
        ("installer/job-servers.list", server_list(cx, node)?),
    ] {
        if !list.is_empty() {
            out.file(&format!("nodes/{}/{name}", topology[node].name), list, Mode::Plain)?;
        }
    }
    Ok(())
}

/// Compares two versions of `jobs.list`, and returns the jobs without a schedule that have a new version.
pub(crate) fn due(before: &str, after: &str) -> BTreeSet<String> {
    fn once(line: &str) -> Option<[&str; 2]> {
        let [name, version, "once", ..] = line.split('\t').collect::<Vec<_>>()[..] else { return None };
        Some([name, version])
    }
    let known: BTreeSet<_> = before.lines().filter_map(once).collect();
    after
        .lines()
        .filter_map(once)
        .filter(|job| !known.contains(job))
        .map(|[name, _]| name.to_owned())
        .collect()
}
