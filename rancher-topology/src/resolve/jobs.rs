//! Resolves the keys `job`, `schedule` and `time-limit`, and finds the jobs that each service waits for.

use std::collections::BTreeSet;

use super::Resolver;
use super::process::first;
use crate::diagnostic::{Diagnostic, Span};
use crate::document::{self, Naming, Restart};
use crate::scalar::Duration;
use crate::topology::{
    Dependency, Job, Known, NodeId, Runtime, Service, ServiceId, ServiceNetwork, StartedBy, Topology,
};

impl Resolver<'_> {
    /// Turns a service with `job: true` or `schedule` into a job.
    pub(super) fn with_job(&mut self, mut service: Service, spec: &document::Service) -> Service {
        let Some(place) = spec.job_span() else {
            if let Some(span) = first(&spec.time_limit) {
                let message = format!("`{}` has a `time-limit`, but is not a job", service.name);
                self.error(
                    Diagnostic::error("job", message, span)
                        .help("add `job: true` or a `schedule`, or remove the key"),
                );
            }
            return service;
        };
        for (key, span, help) in spec.keys_of_servers(service.span) {
            let message = format!("`{key}` does not fit the job `{}`", service.name);
            self.error(Diagnostic::error("job", message, span).also(place, "this makes it a job").help(help));
        }
        let schedule = spec.schedule.as_ref().map(|schedule| schedule.value.clone());
        let (hours, reason) = match schedule {
            Some(_) => (24, "a run that hangs would prevent all later ones"),
            None => (1, "a run that hangs would hold up the deployment"),
        };
        let written = spec.time_limit.as_ref().map(|limit| limit.value);
        let time_limit = Known::or(written, || Duration { milliseconds: hours * 3_600_000 }, reason);
        let spare_nodes = self.spare_nodes(&service, spec);
        let mut usual_node = None;
        if let Some(spare) = self.moved_jobs.get(&service.name)
            && spare_nodes.contains(spare)
        {
            usual_node = service.placement.pop();
            service.placement.push(*spare);
        }
        service.job = Some(Job { schedule, time_limit, spare_nodes, usual_node });
        service.restart = Known::or(spec.restart, || Restart::No, "a job ends when its work is done");
        if let Runtime::Process(process) = &mut service.runtime {
            process.unit = format!("{}{}.service", Job::UNIT_PREFIX, service.name);
        }
        service
    }

    fn spare_nodes(&mut self, service: &Service, spec: &document::Service) -> Vec<NodeId> {
        if service.scale != Some(1) || !spec.observed_on.is_empty() {
            return Vec::new();
        }
        let mut nodes = self.node_list(&spec.placement);
        nodes.retain(|node| !service.placement.contains(node));
        nodes
    }

    /// Sets `awaits` of each service, and rejects references that treat a job as a server.
    pub(super) fn jobs(&mut self, topology: &mut Topology) {
        if !topology.services.iter().any(Service::is_job) {
            return;
        }
        for id in topology.service_ids() {
            topology.parts.services[id.0].awaits = awaited(topology, id);
            self.check_references_to_jobs(topology, id);
            self.check_time_zone(topology, &topology[id]);
        }
    }

    /// Source: systemd's NEWS, versions 228 and 235.
    fn check_time_zone(&mut self, topology: &Topology, service: &Service) {
        let Some(zone) = service.job.as_ref().and_then(|job| job.schedule.as_ref()?.time_zone()) else {
            return;
        };
        let least = if zone == "UTC" { 228 } else { 235 };
        let mut pools = service.placement.iter().map(|node| topology.pool_of(*node));
        if let Some(pool) = pools.find(|pool| pool.platform().systemd < least) {
            let message = format!("the time zone of `{}` needs systemd {least}", service.name);
            let error = Diagnostic::error("job", message, service.span).also(pool.span, "has an older one");
            self.error(error.help("remove the zone from `schedule`, and write the node's local time"));
        }
    }

    fn check_references_to_jobs(&mut self, topology: &Topology, id: ServiceId) {
        let (service, spec) = (&topology[id], self.document.services.get_index(id.0).map(|(_, spec)| spec));
        let mut refuse = |message: String, span: Span, help: &str| {
            self.error(Diagnostic::error("job", message, span).help(help));
        };
        let name = &service.name;
        for job in
            service.after.iter().map(|id| &topology[*id]).filter(|own| own.is_job() && !own.runs_once())
        {
            let mut written = spec.into_iter().flat_map(|spec| &spec.after);
            let written = written.find(|word| word.value == job.name || word.value == job.role);
            refuse(
                format!("`{name}` cannot wait for `{}`, which runs only on its schedule", job.name),
                written.map_or(service.span, |word| word.span),
                "remove the entry from `after`, or name a second job that has `job: true` and no `schedule`",
            );
        }
        for requirement in &service.requires {
            if matches!(&requirement.what, Dependency::Services(all) if all.iter().any(|id| topology[*id].is_job()))
            {
                refuse(
                    format!("`{name}` requires `{}`, but a job does not keep running", requirement.word),
                    requirement.span,
                    "remove the entry from `requires`; `after` waits for a job without a schedule",
                );
            }
        }
        if let ServiceNetwork::Of(owner) = service.network
            && topology[owner].is_job()
        {
            refuse(
                format!("`{name}` cannot join the network of the job `{}`", topology[owner].name),
                spec.and_then(|spec| first(&spec.network_of)).unwrap_or(service.span),
                "remove `network-of`, or name a service that keeps running",
            );
        }
        if let (StartedBy::Starter(starter), Some(job), false) =
            (service.started_by, service.awaits.first(), service.is_job())
        {
            refuse(
                format!(
                    "`{name}` cannot wait for `{}`, because `{}` starts it",
                    topology[*job].name, topology[starter].name
                ),
                service.span,
                "remove `started-by`, or the entry of `after` that waits for the job",
            );
        }
    }
}

/// Returns the jobs without a schedule that start before a service, directly or through other services.
fn awaited(topology: &Topology, id: ServiceId) -> Vec<ServiceId> {
    let (mut seen, mut next) = (BTreeSet::new(), vec![id]);
    while let Some(service) = next.pop() {
        let owner = Some(topology.namespace_service(service)).filter(|owner| *owner != service);
        next.extend(topology[service].after.iter().copied().chain(owner).filter(|id| seen.insert(*id)));
    }
    seen.into_iter().filter(|id| topology[*id].runs_once()).collect()
}

impl document::Service {
    /// Returns the location of the key that makes the service a job.
    pub(super) fn job_span(&self) -> Option<Span> {
        first(&self.schedule).or_else(|| first(self.job.iter().filter(|job| job.value)))
    }

    /// Returns the written keys that a job cannot have, each with its location and a remedy.
    pub(crate) fn keys_of_servers(&self, name: Span) -> Vec<(&'static str, Span, &'static str)> {
        let no_server = "remove the key: a job ends, so it has no clients";
        let once = "remove the key: a job runs once on each node of its `placement`";
        let keys = [
            (
                "job: false",
                first(self.job.iter().filter(|job| !job.value)),
                "remove `job`, or remove `schedule`",
            ),
            ("unit", first(&self.unit), "write the command as `run`"),
            ("product", first(&self.product), "remove the key: a product is a server"),
            ("publish", first(&self.publish), no_server),
            ("expose", first(&self.expose), no_server),
            ("listen", self.listen.as_ref().and_then(first), no_server),
            (
                "health",
                first(self.health.iter().filter(|health| !health.is_off())),
                "remove the key: the exit code tells whether a job has succeeded",
            ),
            ("aliases", first(&self.aliases), no_server),
            (
                "container-name",
                first(&self.container_name),
                "remove the key: a job has a container only while it runs",
            ),
            ("on-change", first(&self.on_change), "remove the key: each run reads the current files"),
            ("started-by", first(&self.started_by), "remove the key: systemd starts a job"),
            ("naming", (self.naming != Naming::Plain).then_some(name), once),
            ("update-delay", self.update_delay.map(|_| name), no_server),
            ("quorum", self.quorum.map(|_| name), once),
            ("active-passive", self.active_passive.map(|_| name), once),
            (
                "restart",
                self.restart
                    .filter(|policy| {
                        *policy != Restart::No && (*policy != Restart::OnFailure || !self.is_container())
                    })
                    .map(|_| name),
                "remove the key, or write `restart: \"no\"` if it is inherited through `<<`: a job that has succeeded is not restarted, and only a container can have `on-failure`",
            ),
        ];
        keys.into_iter().filter_map(|(key, span, help)| Some((key, span?, help))).collect()
    }
}
