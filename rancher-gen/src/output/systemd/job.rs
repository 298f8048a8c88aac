//! The service and the timer of a job, and the script that records its runs.

use rancher_topology::document::Restart;
use rancher_topology::topology::{InstanceId, Job, NodeId, Topology};
use serde::Serialize;

use super::{directives, process};
use crate::output::compose::{self, Dialect, SetupCommand, Stack};
use crate::output::held::can_be_held;
use crate::output::{Context, RenderError, Rendering, guard, jobs};
use crate::quote::Unquotable;
use crate::template::Raw;
use crate::tree::Mode;

#[derive(Serialize)]
#[allow(clippy::struct_excessive_bools, reason = "each one is a condition in the template")]
struct Unit<'t> {
    node: &'t str,
    name: &'t str,
    version: String,
    /// The time limit in seconds.
    time_limit: u64,
    secrets: bool,
    /// `true` if it must not run without some data.
    has_data: bool,
    container: Option<Container>,
    process: Option<process::Unit<'t>>,
    /// `true` if the prefix `+` exempts `job.sh` from the job's user. It needs systemd 231 (systemd's NEWS).
    as_root: bool,
    since_230: bool,
    plain: bool,
}

#[derive(Serialize)]
struct Container {
    setup: Vec<SetupCommand>,
    name: String,
    program: Raw,
    project: String,
    file: String,
    preparation: Option<String>,
    encoded: Option<String>,
    /// The name of the service network and the command that creates it, or nothing if the job is not in it.
    network: Vec<String>,
    /// The same for each of its bridges.
    bridges: Vec<Vec<String>>,
    /// The most repetitions of a run that fails, for `restart: on-failure`. 0 stands for no limit.
    retries: Option<u16>,
    grace: u64,
    stop_timeout: Option<u64>,
    sandbox: Vec<Raw>,
}

#[derive(Serialize)]
struct Timer<'t> {
    node: &'t str,
    name: &'t str,
    schedule: String,
    has_zone: bool,
    plain: bool,
    makes_up: bool,
    events: &'t [String],
}

pub(super) fn render(
    cx: &Context<'_>,
    node: NodeId,
    stacks: &[Stack],
    version: u16,
    out: &mut Rendering,
) -> Result<(), RenderError> {
    let topology = cx.topology;
    let folder = format!("nodes/{}", topology[node].name);
    let guarded = if cx.is_plain { Vec::new() } else { guard::guarded_data(topology, node) };
    if guarded.iter().any(|data| topology[topology[data.instance].service].is_container())
        || !cx.is_plain
            && (!topology.jobs_on(node).is_empty() || can_be_held(topology, topology.instances_on(node)))
    {
        out.file(&format!("{folder}/installer/job.sh"), cx.shared("systemd/job.sh.j2")?, Mode::Executable)?;
    }
    for instance in topology.jobs_on(node) {
        let service = &topology[topology[instance].service];
        let path = format!("{folder}/systemd/{}{}", Job::UNIT_PREFIX, service.name);
        let process = service.process().map(|own| process::unit(cx, instance, own, &[], version, out));
        let process = process.transpose()?;
        let stack = stacks.iter().find(|stack| stack.instances == [instance]);
        let view = Unit {
            plain: cx.is_plain,
            node: &topology[node].name,
            name: &service.name,
            version: jobs::version(topology, service),
            time_limit: service.job.as_ref().map_or(0, |job| job.time_limit.milliseconds.div_ceil(1_000)),
            secrets: stack.is_some_and(|stack| stack.takes_secrets(topology))
                || process.as_ref().is_some_and(|own| own.secrets),
            has_data: guarded.iter().any(|data| data.instance == instance),
            container: stack.map(|stack| container(topology, stack, instance, version)).transpose()?,
            as_root: process.is_some() && service.user.is_some() && version >= 231,
            process,
            since_230: version >= 230,
        };
        out.template(cx, &format!("{path}.service"), "systemd/job.service.j2", &view)?;
        if let Some(schedule) = service.job.as_ref().and_then(|job| job.schedule.as_ref()) {
            let events = schedule.calendar_events();
            let view = Timer {
                node: view.node,
                name: view.name,
                schedule: schedule.to_string(),
                plain: cx.is_plain,
                has_zone: schedule.time_zone().is_some(),
                makes_up: topology.is_backup_job(topology[instance].service),
                events,
            };
            out.template(cx, &format!("{path}.timer"), "systemd/job.timer.j2", &view)?;
        }
    }
    Ok(())
}

fn container(
    topology: &Topology,
    stack: &Stack,
    instance: InstanceId,
    version: u16,
) -> Result<Container, Unquotable> {
    let service = &topology[topology[instance].service];
    let dialect = Dialect::of(&topology.pool_of(topology[instance].node).engine);
    Ok(Container {
        setup: stack.setup_commands(topology, dialect)?,
        name: format!("{}{}", Job::CONTAINER_PREFIX, service.name),
        program: Raw::word(dialect.program()),
        project: stack.project(),
        file: stack.path(),
        preparation: stack.preparation(topology),
        encoded: stack.encoded_secrets(topology),
        network: if topology.joins_shared_network(topology[instance].service) {
            compose::network_words(topology)
        } else {
            Vec::new()
        },
        bridges: compose::bridges(topology, &[instance])
            .into_iter()
            .filter(|own| own.is_created)
            .map(compose::bridge_creation)
            .collect(),
        retries: (*service.restart == Restart::OnFailure).then(|| service.options.restart_limit.unwrap_or(0)),
        grace: compose::grace_seconds(service),
        stop_timeout: stack.stop_timeout(topology),
        sandbox: directives::sandbox(version, directives::Needs::Engine),
    })
}
