//! Rejects container options that do not work with a service's network, starter or Docker version.

use super::{Resolver, plain, words};
use crate::diagnostic::{Diagnostic, Span};
use crate::document::compose::service_key;
use crate::document::{self, Naming, Probe, Restart, Spanned};
use crate::topology::{Service, ServiceId, ServiceNetwork, Topology};

/// The options that Compose file format 1 lacks, or that need the rendered units. Source: `config_schema_v1.json` of
/// docker-compose 1.26.2.
const NOT_FOR_STARTERS: [&str; 26] = [
    "gpus",
    STATUS,
    "secret-labels",
    "device-cgroup-rules",
    "init",
    "pids-limit",
    "oom-score-adj",
    "dns-opt",
    "group-add",
    "aliases",
    "address",
    "restart-limit",
    IMAGE,
    OFF,
    "env-file",
    "mem-reservation",
    "sysctls",
    "stop-grace-period",
    "platform",
    "runtime",
    "secrets",
    COMMAND,
    START,
    TLS,
    HOST,
    "volume-owner",
];

/// The options that also have a meaning for a host process.
const FOR_PROCESSES: [&str; 10] =
    ["ulimits", "mem-limit", "cpus", "stop-signal", "stop-grace-period", COMMAND, START, TLS, HOST, STATUS];

const TLS: &str = "health.probe.http.tls";
const STATUS: &str = "health.probe.http.status";
const HOST: &str = "health.probe.http.host";
const COMMAND: &str = "health.probe.command";
const IMAGE: &str = "health: image";
const OFF: &str = "health: none";
const START: &str = "health.start-period";

/// Returns the options that a service sets, with their locations.
fn written(spec: &document::Service) -> impl Iterator<Item = (&'static str, Span)> {
    fn at<'v, T: 'v>(values: impl IntoIterator<Item = &'v Spanned<T>>) -> Option<Span> {
        values.into_iter().next().map(|value| value.span)
    }
    let command = match spec.health.as_deref() {
        Some(health) if health.is_off() => OFF,
        Some(health) if health.probe == Probe::Command(Vec::new()) => IMAGE,
        _ => COMMAND,
    };
    let plain =
        plain::single(spec).into_iter().chain(plain::lists(spec)).map(|(key, values, ..)| (key, at(values)));
    let all = [
        ("entrypoint", at(&spec.entrypoint)),
        ("hostname", at(&spec.hostname)),
        ("env-file", at(&spec.env_file)),
        ("cap-add", at(&spec.cap_add)),
        ("cap-drop", at(&spec.cap_drop)),
        ("security-opt", at(&spec.security_opt)),
        ("read-only", at(&spec.read_only)),
        ("mem-limit", at(&spec.mem_limit)),
        ("mem-reservation", at(&spec.mem_reservation)),
        ("shm-size", at(&spec.shm_size)),
        ("cpus", at(&spec.cpus)),
        ("ulimits", at(spec.ulimits.keys())),
        ("sysctls", at(spec.sysctls.keys())),
        ("extra-hosts", at(&spec.extra_hosts)),
        ("stop-signal", at(&spec.stop_signal)),
        ("stop-grace-period", at(&spec.stop_grace_period)),
        ("platform", at(&spec.platform)),
        ("runtime", at(&spec.runtime)),
        ("secrets", at(spec.secrets.iter().map(|file| &file.source))),
        (command, at(spec.health.iter().filter(|health| matches!(health.probe, Probe::Command(_))))),
        ("secret-labels", at(spec.secret_labels.keys())),
        ("init", at(&spec.init)),
        ("tty", at(&spec.tty)),
        ("container-name", at(&spec.container_name)),
        ("aliases", at(&spec.aliases)),
        ("address", at(&spec.address)),
        ("restart-limit", at(&spec.restart_limit)),
        ("volume-owner", at(&spec.volume_owner)),
        (TLS, at(spec.health.iter().filter(|health| matches!(&health.probe, Probe::Http(http) if http.tls)))),
        (
            HOST,
            at(spec
                .health
                .iter()
                .filter(|health| matches!(&health.probe, Probe::Http(http) if http.host.is_some()))),
        ),
        (
            STATUS,
            at(spec
                .health
                .iter()
                .filter(|health| matches!(&health.probe, Probe::Http(http) if !http.status.is_empty()))),
        ),
        (START, at(spec.health.iter().filter(|health| health.start_period.is_some()))),
    ];
    all.into_iter().chain(plain).filter_map(|(key, span)| Some((key, span?)))
}

/// Returns the circumstance that an option conflicts with, and the remedy.
fn conflict(topology: &Topology, id: ServiceId, key: &str) -> Option<(String, String)> {
    let service = &topology[id];
    let options = &service.options;
    let sets_network = key == "sysctls" && options.sysctls.iter().any(|(name, _)| name.starts_with("net."));
    match service.network {
        ServiceNetwork::Of(owner)
            if matches!(
                key,
                "hostname" | "domainname" | "extra-hosts" | "dns" | "dns-search" | "dns-opt"
            ) =>
        {
            return Some(("with `network-of`".into(), format!("move the key to `{}`", topology[owner].name)));
        }
        _ if key == "container-name" && service.naming == Naming::Numbered => {
            return Some(("with `naming: numbered`".into(), "remove one of the two keys".into()));
        }
        _ if key == "restart-limit" && *service.restart != Restart::OnFailure => {
            return Some(("with this restart policy".into(), "write `restart: on-failure`".into()));
        }
        _ if key == "aliases" && !topology.share_names(id, id) => {
            let help = "remove the key, or `network`: only the service network and `bridges` resolve names";
            return Some(("in this network".into(), help.into()));
        }
        _ if key == "volume-owner"
            && service.writable_folders().chain(service.writable_named_volumes()).next().is_none() =>
        {
            return Some((
                "without a writable folder or named volume in `volumes`".into(),
                "remove the key: a read-only mount and a system folder keep their owner".into(),
            ));
        }
        ServiceNetwork::Host if sets_network => {
            return Some((
                "in the host network".into(),
                "move `net.*` to the `sysctls` of the pool, under `nodes`".into(),
            ));
        }
        _ => {}
    }
    // The first versions whose rendered file format has the option.
    let (major, minor) = match key {
        "cap-drop" if service.privileged => {
            return Some((
                "with `privileged`".into(),
                "remove `privileged`, which grants all capabilities".into(),
            ));
        }
        IMAGE => (1, 12),
        "extra-hosts" if options.extra_hosts.iter().any(|(_, address)| address == "host-gateway") => (20, 10),
        // docker-compose 1 compares the two limits as numbers.
        "ulimits" if options.ulimits.iter().any(|(_, limit)| limit.soft > limit.hard) => (19, 3),
        _ => service_key(key)?.since?,
    };
    let mut pools = service.placement.iter().map(|node| topology.pool_of(*node));
    let old = pools.find(|pool| pool.has_docker() && !pool.engine.version.at_least(major, minor))?;
    let help = format!("this value needs Docker {major}.{minor:02} or later on `{}`", old.name);
    Some((format!("with {}", old.engine), help))
}

/// The capabilities that are useless in the sandbox, or that let a process leave it.
const BEYOND_SANDBOX: [&str; 7] =
    ["PERFMON", "SYS_ADMIN", "SYS_BOOT", "SYS_MODULE", "SYS_PTRACE", "SYS_RAWIO", "SYSLOG"];

/// Like [`conflict`], for `cap-add` of a host process.
fn conflict_of_capabilities(topology: &Topology, service: &Service) -> Option<(String, String)> {
    if service.process()?.is_packaged {
        let help =
            "add a drop-in with `AmbientCapabilities` to `files`: `/etc/systemd/system/UNIT.d/60-own.conf`";
        return Some(("for the unit of a package".into(), help.into()));
    }
    for name in &service.options.cap_add {
        if name == "ALL" {
            return Some((
                "with `ALL` for a host process".into(),
                "name each capability that it needs".into(),
            ));
        }
        if BEYOND_SANDBOX.contains(&name.as_str()) && !service.privileged {
            let help = "add `privileged: true`, which removes the sandbox";
            return Some((format!("with `{name}` in the sandbox of a host process"), help.into()));
        }
    }
    let mut pools = service.placement.iter().map(|node| topology.pool_of(*node));
    let old = pools.find(|pool| !pool.has_ambient_capabilities())?;
    let help = format!(
        "a host process needs systemd 229 or later on `{}` for it. Remove the key, and run the process as root",
        old.name
    );
    Some((format!("with systemd {}", old.systemd), help))
}

impl Resolver<'_> {
    pub(in crate::resolve) fn check_options(&mut self, topology: &Topology) {
        let document = self.document;
        for (spec, id) in document.services.values().zip(topology.service_ids()) {
            let service = &topology[id];
            for (key, span) in written(spec) {
                let conflict = if !service.is_container() && key == "cap-add" {
                    conflict_of_capabilities(topology, service)
                } else if !service.is_container() {
                    let help = match key {
                        "sysctls" => "move the key to the pool, under `nodes`",
                        _ => {
                            "remove the key: it is an option of containers. For other settings of systemd, add a \
                              drop-in to `files`: `/etc/systemd/system/UNIT.d/60-own.conf`"
                        }
                    };
                    (!FOR_PROCESSES.contains(&key)).then(|| ("for a host process".into(), help.into()))
                } else if !self.can_be_started(spec) && NOT_FOR_STARTERS.contains(&key) {
                    Some((
                        "if only a starter starts the containers".into(),
                        "remove the key, or `started-by`".into(),
                    ))
                } else {
                    conflict(topology, id, key)
                };
                if let Some((place, help)) = conflict {
                    let message = format!("`{key}` does not work {place}");
                    self.error(Diagnostic::error("container-option", message, span).help(help));
                }
            }
            let Some(written) = &spec.hostname else { continue };
            let mut names = service.placement.iter().map(|node| topology.text_on(*node, written.trim()));
            if let Some(name) = names.find(|name| !words::is_plain(name) || name.len() > 63) {
                let message = format!("`{}` is not a host name", name.escape_debug());
                self.wrong_option(written.span, message, "use at most 63 letters, digits, dots and hyphens");
            }
        }
        self.check_registries();
    }
}
