//! The data for the compose templates.

use itertools::Itertools as _;
use rancher_topology::document::Restart;
use rancher_topology::scalar::{Key, Name};
use rancher_topology::topology::{
    self, EnvironmentValue, InstanceId, NodeId, Probe, ServiceId, ServiceNetwork, StartedBy, Topology,
    TunnelEnd, TunnelMode,
};
use serde::Serialize;

use super::twin::Twin;
use super::{Additions, SetupCommand};
use super::{Dialect, Stack, assets, files, health, network, options, plain, prepare, start, words};
use crate::output::iptables::hosts;
use crate::output::{Context, second_ports};
use crate::quote::{Format, Unquotable};
use crate::template::{Piece, Raw};

#[derive(Serialize)]
#[allow(clippy::struct_excessive_bools, reason = "each one is a condition in the template")]
pub(super) struct File {
    topology: String,
    heading: String,
    because: Option<String>,
    startable: bool,
    supervised: bool,
    job: bool,
    stand_in: bool,
    scratch: bool,
    unit: String,
    file: String,
    program: &'static str,
    project: Raw,
    version: Option<&'static str>,
    /// The project name, if the format has a key for it. Users can then omit `-p`.
    name: Option<String>,
    secrets: bool,
    services: Vec<Service>,
    /// The named volumes.
    volumes: Vec<String>,
    /// The script that has to run before `up`.
    preparation: Option<String>,
    /// The file in which that script stores encoded secrets.
    encoded: Option<String>,
    /// The service network, if a service is in it.
    network: Option<String>,
    network_unit: &'static str,
    /// The command that creates the network.
    network_command: String,
    /// The names of the bridges in Docker.
    bridges: Vec<String>,
    /// The commands that create those of them that are not `existing`.
    bridge_commands: Vec<String>,
    plain: bool,
    setup: Vec<SetupCommand>,
    /// The networks that Compose creates.
    owned_networks: Vec<plain::OwnedNetwork>,
    /// The names of the others.
    external_networks: Vec<String>,
}

#[derive(Serialize)]
struct Service {
    key: Raw,
    container: String,
    image: Raw,
    command: Vec<Raw>,
    /// Set unless the container is in the service network or in `bridges`.
    network_mode: Option<String>,
    /// Further names in its networks.
    aliases: Vec<String>,
    /// All networks, if the container is in an entry of `bridges`.
    networks: Vec<network::Attachment>,
    ports: Vec<Raw>,
    expose: Vec<String>,
    depends_on: Vec<String>,
    /// Those of `depends_on` that have to be healthy first.
    awaited: Vec<String>,
    /// The owner that `tmpfiles.d` gives to the folders, with their paths.
    folder_owner: Option<String>,
    environment: Vec<Variable>,
    volumes: Vec<String>,
    tmpfs: Vec<String>,
    labels: Vec<(Raw, Raw)>,
    logging: Option<Logging>,
    /// Further entries, as `KEY: VALUE`.
    options: Vec<Raw>,
    privileged: bool,
    stdin: bool,
    restart: String,
    health: Option<HealthCheck>,
}

#[derive(Serialize)]
struct Variable {
    name: Raw,
    /// `None` if a secret is passed through by name.
    value: Option<Raw>,
}

/// The log driver of a container, with its options.
#[derive(Serialize)]
pub(crate) struct Logging {
    driver: Option<String>,
    options: Vec<(Raw, String)>,
}

impl Logging {
    /// Returns `None` if Docker's own settings apply.
    pub(crate) fn of(logging: &topology::Logging) -> Result<Option<Self>, Unquotable> {
        let options = logging.options.iter().map(|(key, value)| (key.to_string(), value.clone())).collect();
        let own = Self { driver: logging.driver.clone(), options: Raw::labels(options)? };
        Ok((!logging.is_empty()).then_some(own))
    }
}

#[derive(Serialize)]
struct HealthCheck {
    arguments: Vec<Raw>,
    start_period: Option<String>,
    interval: String,
    timeout: String,
    retries: u16,
}

pub(super) fn stack(
    cx: &Context<'_>,
    node: NodeId,
    stack: &Stack,
    dialect: Dialect,
) -> Result<File, Unquotable> {
    let topology = cx.topology;
    let place = if stack.is_plain() { String::new() } else { format!(" on {}", topology[node].name) };
    let job = stack.services(topology).find(|service| service.is_job());
    let (heading, because) = match stack.started_by {
        StartedBy::Person => {
            let what = job.map_or_else(
                || "Containers that the operator starts".to_owned(),
                |job| format!("The job {}", job.name),
            );
            (format!("{what}{place}."), None)
        }
        StartedBy::Starter(id) => {
            let starter = &topology[id];
            (format!("Containers that {} starts{place}.", starter.name), Some(starter.because.to_string()))
        }
    };
    let project = stack.project();
    let later = start::later(topology, stack);
    let bridges = network::bridges(topology, &stack.instances);
    let shared_network = network::is_used(topology, stack).then(|| topology.service_network_name());
    let mut external_networks: Vec<String> =
        shared_network.iter().cloned().chain(bridges.iter().map(|bridge| bridge.docker_name())).collect();
    let owned = stack.plain.as_ref().map(|form| &form.networks);
    external_networks.retain(|name| owned.is_none_or(|owned| !owned.contains_key(name)));
    let neighbours = stack.is_plain().then(|| hosts::Neighbours::on(cx, node));
    let mut services = Vec::new();
    for &instance in &stack.instances {
        let id = topology[instance].service;
        let additions = neighbours.as_ref().map_or_default(|neighbours| Additions {
            open_files: topology[id].options.needed_open_files,
            neighbours: neighbours.entries(id),
        });
        services.push(service(topology, stack, instance, dialect, later.contains(&instance), &additions)?);
    }
    Ok(File {
        plain: stack.is_plain(),
        setup: stack.setup_commands(topology, dialect)?,
        owned_networks: owned.into_iter().flat_map(|owned| owned.values().cloned()).collect(),
        external_networks,
        topology: topology.name.to_string(),
        heading,
        because,
        startable: stack.startable,
        supervised: stack.supervised(),
        job: job.is_some(),
        stand_in: matches!(stack.twin, Some(Twin::StandIn(_))),
        scratch: matches!(stack.twin, Some(Twin::Scratch(_))),
        unit: stack.unit(),
        file: stack.file.clone(),
        program: dialect.program().rsplit('/').next().unwrap_or_default(),
        project: Raw::quoted(Format::Shell, &[Piece::Value(&project)])?,
        version: dialect.version(),
        name: dialect.version().is_none().then(|| project.clone()),
        secrets: stack.takes_secrets(topology),
        services,
        network: shared_network.map(|name| stack.network_key(name)),
        bridges: bridges.iter().map(|bridge| bridge.docker_name()).collect(),
        bridge_commands: bridges
            .iter()
            .filter(|bridge| bridge.is_created)
            .map(|bridge| network::creation(bridge)[1..].join(" "))
            .collect(),
        volumes: stack.named_volumes(topology).into_iter().map(str::to_owned).collect(),
        preparation: stack.preparation(topology),
        encoded: stack.encoded_secrets(topology),
        network_unit: network::UNIT,
        network_command: network::command(topology),
    })
}

/// Returns the file of a stand-in. It has no name or label by which a client could find it before it is healthy.
///
/// Only the node knows the build and the free port, so `create_stand_in` sets variables for them.
pub(super) fn stand_in(
    cx: &Context<'_>,
    instance: InstanceId,
    own: &Stack,
    dialect: Dialect,
) -> Result<File, Unquotable> {
    let topology = cx.topology;
    let mut file = stack(cx, topology[instance].node, own, dialect)?;
    file.heading =
        format!("The container that serves while {} is replaced.", topology.container_name(instance));
    // Docker forwards packets only to the ports that a container publishes somewhere.
    let ports = topology[topology[instance].service]
        .switched_ports()
        .map(|port| format!("\"${{RANCHER_GEN_STAND_IN_HOST}}:{}\"", port.container));
    let ports: std::collections::BTreeSet<String> = ports.collect();
    for service in &mut file.services {
        service.key = Raw::word("rancher-gen-stand-in");
        service.image = Raw::word("\"${RANCHER_GEN_STAND_IN_IMAGE}\"");
        let entries = ports.iter().map(|entry| Raw::quoted(Format::Compose, &[Piece::Checked(entry)]));
        service.ports = entries.collect::<Result<_, _>>()?;
        service.restart = restart(Restart::No, None);
        (service.aliases, service.labels) = Default::default();
        service.networks.iter_mut().for_each(network::Attachment::free_address);
    }
    Ok(file)
}

/// Returns the file of a scratch copy, in which `volumes` replace those of the service.
pub(super) fn scratch(
    cx: &Context<'_>,
    instance: InstanceId,
    own: &Stack,
    dialect: Dialect,
    volumes: &[String],
) -> Result<File, Unquotable> {
    const REPLACED: [&str; 8] =
        ["dns", "extra_hosts", "healthcheck", "ipc", "mem", "oom_", "pid:", "sysctls"];
    let topology = cx.topology;
    let mut file = stack(cx, topology[instance].node, own, dialect)?;
    file.heading = format!("A scratch copy of {}.", topology.container_name(instance));
    (file.network, file.bridges, file.external_networks) = Default::default();
    let named =
        volumes.iter().filter_map(|own| Some(own.split_once(':')?.0)).filter(|own| !own.starts_with('/'));
    file.volumes = named.map(str::to_owned).collect::<indexmap::IndexSet<_>>().into_iter().collect();
    for service in &mut file.services {
        // Only the node knows the build.
        service.image = Raw::word("\"${RANCHER_GEN_SCRATCH_IMAGE}\"");
        service.network_mode = Some("none".to_owned());
        service.volumes.splice(..volumes.len(), volumes.iter().cloned());
        service.volumes.retain(|volume| !volume.starts_with(hosts::FOLDER));
        service.options.retain(|line| !REPLACED.iter().any(|start| line.as_str().starts_with(start)));
        service.options.push(Raw::quoted(Format::Compose, &[Piece::Checked("oom_score_adj: 1000")])?);
        service.restart = restart(Restart::No, None);
        (service.ports, service.expose, service.labels, service.health, service.logging) = Default::default();
    }
    Ok(file)
}

fn service(
    topology: &Topology,
    stack: &Stack,
    instance: InstanceId,
    dialect: Dialect,
    waits: bool,
    additions: &Additions,
) -> Result<Service, Unquotable> {
    let rancher_topology::topology::Instance { service: id, node, .. } = topology[instance];
    let service = &topology[id];
    let shares = super::shares_a_namespace(service);
    // Docker publishes no port in an internal network, but the service's own network is an ordinary one.
    let is_kept_inside = topology.own_network(id).is_some() && topology.is_isolated(id);
    let mut labels: Vec<(String, String)> =
        topology.labels_of(instance).map(|(key, value)| (key.to_string(), value)).collect();
    if let (Some(health), false) = (&service.health, dialect.has_health_checks() || stack.is_plain()) {
        let mut label =
            |name: &str, value: String| labels.push((format!("io.rancher-gen.health{name}"), value));
        label("", health::command(topology, node, health)?);
        label(".interval", health.interval.to_string());
        label(".timeout", health.timeout.to_string());
        label(".unhealthy", health.unhealthy.to_string());
        label(".healthy", health.healthy.to_string());
    }
    let secrets = prepare::secret_files(topology, stack, instance).into_iter();
    let secrets = secrets.map(|file| format!("{}:{}:ro", file.on_node, file.in_container));
    Ok(Service {
        key: key(topology, instance)?,
        container: stack.container(topology, instance),
        image: plain(service.image().unwrap_or_default())?,
        command: command(topology, instance)?,
        network_mode: network_mode(topology, stack, id, node),
        aliases: network::aliases(topology, instance),
        networks: network::attachments(topology, stack, instance),
        ports: if shares || is_kept_inside { Vec::new() } else { ports(stack, service)? },
        expose: if shares { Vec::new() } else { service.expose.iter().map(ToString::to_string).collect() },
        depends_on: names_in_stack(topology, stack, node, start::before(topology, id)),
        awaited: awaited(topology, stack, id, node),
        folder_owner: folder_owner(stack, service),
        environment: service
            .environment
            .iter()
            .map(|(name, value)| {
                Ok(Variable {
                    name: Raw::variable(name)?,
                    value: variable(topology, node, name, value, dialect)?,
                })
            })
            .collect::<Result<_, Unquotable>>()?,
        volumes: service
            .volumes
            .iter()
            .cloned()
            .chain(files::volumes(topology, instance).map(|volume| stack.root() + &volume))
            .chain(secrets)
            .chain(prepare::folders(topology, stack, instance).iter().map(prepare::Folder::volume))
            .chain(assets::volumes(topology, stack, instance))
            .chain(hosts::volume(topology, instance).filter(|_| !stack.is_plain()))
            .collect(),
        tmpfs: service.tmpfs.clone(),
        labels: labels
            .iter()
            .map(|(key, value)| label(topology, instance, key, value))
            .collect::<Result<_, _>>()?,
        logging: Logging::of(&service.logging)?,
        options: options::lines(topology, instance, dialect, additions)?,
        privileged: service.privileged,
        stdin: service.stdin,
        restart: restart(
            policy_for_docker(stack.restart(topology, instance), waits),
            service.options.restart_limit,
        ),
        health: health_check(topology, stack, instance, dialect)?,
    })
}

fn health_check(
    topology: &Topology,
    stack: &Stack,
    instance: InstanceId,
    dialect: Dialect,
) -> Result<Option<HealthCheck>, Unquotable> {
    let (service, node) = (&topology[topology[instance].service], topology[instance].node);
    let runs_in_container = if stack.is_plain() {
        health::has_plain_check(topology, service, node)
    } else {
        health::runs_in_container(service, dialect)
    };
    let Some(health) = service.health.as_ref().filter(|health| runs_in_container && !health.is_of_image())
    else {
        return Ok(None);
    };
    let quoted = |words: Vec<String>| words.iter().map(|word| plain(word)).collect();
    let arguments = match &health.probe {
        Probe::Command { arguments } => words::words(topology, node, arguments),
        _ if stack.is_plain() => quoted(health::plain_arguments(topology, service, health)?),
        _ => quoted(health::arguments(topology, node, health)?),
    };
    Ok(Some(HealthCheck {
        arguments: arguments?,
        start_period: health.start_period.map(|time| time.to_string()),
        interval: health.interval.to_string(),
        timeout: health.timeout.to_string(),
        retries: *health.unhealthy,
    }))
}

fn folder_owner(stack: &Stack, service: &topology::Service) -> Option<String> {
    let owner = service.options.volume_owner.as_ref().filter(|_| stack.is_plain())?;
    let folders = service.writable_folders().join(", ");
    if folders.is_empty() { None } else { Some(format!("{} has to own {folders}", **owner)) }
}

fn ports(stack: &Stack, service: &topology::Service) -> Result<Vec<Raw>, Unquotable> {
    if let Some(second) = service.second_port.filter(|second| second.alternates && !stack.is_plain()) {
        return Ok(vec![Raw::quoted(
            Format::Compose,
            &[Piece::Checked(&second_ports::variable_entry(second))],
        )?]);
    }
    service.publish.iter().map(|publish| plain(&publish.to_string())).collect()
}

/// Quotes a label. `value` has all references expanded, except for secrets.
fn label(
    topology: &Topology,
    instance: InstanceId,
    key: &str,
    value: &str,
) -> Result<(Raw, Raw), Unquotable> {
    let service = &topology[topology[instance].service];
    let secret = service.options.secret_labels.iter().find(|own| own.as_str() == key);
    let value = match secret.and_then(|key| service.labels.iter().find(|(own, _)| own == key)) {
        Some((_, written)) => words::word(topology, topology[instance].node, written)?,
        None => plain(value)?,
    };
    Ok((Raw::key(key)?, value))
}

/// With `always`, Docker would start a container at boot without waiting for the health checks.
pub(crate) fn policy_for_docker(policy: Restart, waits: bool) -> Restart {
    if waits && policy == Restart::Always { Restart::UnlessStopped } else { policy }
}

fn restart(policy: Restart, limit: Option<u16>) -> String {
    match (policy, limit) {
        (Restart::Always, _) => "always",
        (Restart::OnFailure, Some(limit)) => return format!("on-failure:{limit}"),
        (Restart::OnFailure, None) => "on-failure",
        (Restart::UnlessStopped, _) => "unless-stopped",
        (Restart::No, _) => "no",
    }
    .to_owned()
}

/// Returns the key under `services`. It is the container name, which users already know.
///
/// Only a name that needs them gets quotes, because a changed text counts as a changed container.
fn key(topology: &Topology, instance: InstanceId) -> Result<Raw, Unquotable> {
    let name = topology.container_name(instance);
    if is_text_in_yaml(&name) { Ok(Raw::name(&name)) } else { plain(&name) }
}

/// Returns false if YAML 1.1 or 1.2 can read a name as a number, a date, a boolean or null.
fn is_text_in_yaml(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    let digits = name.replace('_', "");
    let is_decimal = name.starts_with(|sign: char| sign.is_ascii_digit()) && digits.parse::<f64>().is_ok();
    let has_other_base = [("0b", 2), ("0o", 8), ("0x", 16)].iter().any(|(prefix, base)| {
        digits.strip_prefix(prefix).is_some_and(|rest| rest.chars().all(|sign| sign.is_digit(*base)))
    });
    let is_date = name.split('-').count() == 3 && name.split('-').all(|part| part.parse::<u16>().is_ok());
    // Compose reads `y` and `n` as text.
    let is_keyword = name.len() > 1 && rancher_topology::foreign::is_yaml_keyword(&name);
    !(is_decimal || is_date || has_other_base || is_keyword)
}

fn plain(text: &str) -> Result<Raw, Unquotable> {
    Raw::quoted(Format::Compose, &[Piece::Value(text)])
}

/// Returns a variable's value. The file never contains a secret: Compose reads it from its own environment.
///
/// Formats that cannot demand a variable get the bare name of a secret where possible, which avoids a warning.
fn variable(
    topology: &Topology,
    node: NodeId,
    name: &Key,
    value: &EnvironmentValue,
    dialect: Dialect,
) -> Result<Option<Raw>, Unquotable> {
    match value {
        EnvironmentValue::Secret(secret) if secret.as_str() == name.as_str() && !dialect.can_demand() => None,
        EnvironmentValue::Secret(secret) => {
            let reference = words::reference(dialect, secret, words::WRITE_IT);
            Some(Raw::quoted(
                Format::Compose,
                &[Piece::Word("\"${"), Piece::Checked(&reference), Piece::Word("}\"")],
            ))
        }
        EnvironmentValue::Literal(text) => Some(words::word(topology, node, text)),
        _ => topology.environment_on(node, value).map(|text| plain(&text)),
    }
    .transpose()
}

fn command(topology: &Topology, instance: InstanceId) -> Result<Vec<Raw>, Unquotable> {
    let own = topology[instance];
    let mut all = words::words(topology, own.node, &topology[own.service].command)?;
    if let Some(TunnelEnd { mode, listen, target }) = topology.tunnel_end(instance) {
        // spiped(1) does no DNS lookup for an address in brackets.
        let direction = if mode == TunnelMode::Encrypt { "-e" } else { "-d" };
        let socket = |socket: std::net::SocketAddr| format!("[{}]:{}", socket.ip(), socket.port());
        for word in [direction, "-s", &socket(listen), "-t", &socket(target)] {
            all.push(plain(word)?);
        }
    }
    Ok(all)
}

fn network_mode(topology: &Topology, stack: &Stack, id: ServiceId, node: NodeId) -> Option<String> {
    match topology[id].network {
        ServiceNetwork::Host => Some("host".into()),
        ServiceNetwork::Services { .. } | ServiceNetwork::Bridges(_) => None,
        ServiceNetwork::None => Some("none".into()),
        ServiceNetwork::DefaultBridge { .. } | ServiceNetwork::Overlays(_) => Some("bridge".into()),
        ServiceNetwork::Of(owner) => {
            let owner = topology.instance_on(owner, node)?;
            let name = topology.container_name(owner);
            let here = stack.instances.contains(&owner);
            Some(if here { format!("service:{name}") } else { format!("container:{name}") })
        }
    }
}

/// Returns the sorted names of the containers that some services have in a stack.
fn names_in_stack(
    topology: &Topology,
    stack: &Stack,
    node: NodeId,
    services: impl Iterator<Item = ServiceId>,
) -> Vec<String> {
    let instances = services.flat_map(|service| topology.replicas_on(service, node));
    let here = instances.filter(|instance| stack.instances.binary_search(instance).is_ok());
    here.map(|instance| topology.container_name(*instance).to_string()).sorted().dedup().collect()
}

/// With the installer, a script waits instead of Compose.
fn awaited(topology: &Topology, stack: &Stack, id: ServiceId, node: NodeId) -> Vec<String> {
    if !stack.is_plain() {
        return Vec::new();
    }
    let is_awaited = |first: &ServiceId| {
        health::has_plain_check(topology, &topology[*first], node) && start::awaits(topology, id, *first)
    };
    names_in_stack(topology, stack, node, start::before(topology, id).filter(is_awaited))
}

#[derive(Serialize)]
pub(super) struct Secrets {
    topology: String,
    plain: bool,
    names: Vec<Raw>,
}

pub(super) fn secrets(cx: &Context<'_>, names: &[Name]) -> Secrets {
    Secrets {
        topology: cx.topology.name.to_string(),
        plain: cx.is_plain,
        names: names.iter().map(Raw::name).collect(),
    }
}
