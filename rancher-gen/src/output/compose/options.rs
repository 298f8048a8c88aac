//! Container options as entries of a compose file, and the time that containers need to stop.

use indexmap::IndexMap;
use itertools::Itertools as _;
use rancher_topology::document::compose::{Shape, service_key};
use rancher_topology::scalar::Ulimit;
use rancher_topology::topology::{InstanceId, OptionValue, Service, Topology};

use super::{Dialect, Stack, words};
use crate::quote::{self, Format, Unquotable};
use crate::template::{Piece, Raw};

/// The settings of a plain compose file that the installer would provide on the node.
#[derive(Default)]
pub(crate) struct Additions {
    pub(super) open_files: Option<Ulimit>,
    /// Entries of `extra_hosts`.
    pub(super) neighbours: Vec<String>,
}

/// Returns a line `KEY: VALUE` for each option of a container. The forms of format 2.0 are also valid in format 1.
pub(crate) fn lines(
    topology: &Topology,
    instance: InstanceId,
    dialect: Dialect,
    additions: &Additions,
) -> Result<Vec<Raw>, Unquotable> {
    let service = &topology[topology[instance].service];
    let options = &service.options;
    let user = service.user.iter().map(|user| ("user", OptionValue::One(user.clone())));
    let mut lines = Vec::new();
    let mut entries: IndexMap<_, _> =
        user.chain(options.stated_on(topology, topology[instance].node)).collect();
    let mut limits = options.ulimits.clone();
    if let Some(limit) = additions.open_files {
        limits.push(("nofile".to_owned(), limit));
        entries.entry("ulimits").or_insert(OptionValue::List(Vec::new()));
    }
    if !additions.neighbours.is_empty() {
        let written = entries.shift_remove("extra-hosts").map_or_default(OptionValue::into_words);
        entries.insert("extra-hosts", OptionValue::List([written, additions.neighbours.clone()].concat()));
    }
    for (key, value) in entries {
        let Some((key, shape)) = service_key(key).map(|row| (row.name, row.shape)) else { continue };
        let line = match (shape, value, options.cpus) {
            (Shape::Number | Shape::Memory, OptionValue::One(number), _) if number.parse::<i32>().is_ok() => {
                format!("{key}: {number}")
            }
            (Shape::Processors, _, Some(cpus)) if dialect == Dialect::Specification => {
                format!("cpus: {cpus}")
            }
            // `cpus` needs format 2.2. The quota counts microseconds in a period of 100 ms.
            (Shape::Processors, _, Some(cpus)) => format!("cpu_quota: {}", cpus.thousandths * 100),
            (Shape::Gpus, OptionValue::One(choice), _) => gpu_reservation(&choice),
            (Shape::Ulimits, ..) => ulimits(&limits),
            // Source: moby, `daemon/create.go`: this value resets the entrypoint.
            (Shape::Arguments, OptionValue::List(words), _) if words.is_empty() => {
                "entrypoint: [\"\"]".to_owned()
            }
            (Shape::Arguments, ..) => {
                let written = options.entrypoint.as_deref().unwrap_or_default();
                let all = words::words(topology, topology[instance].node, written)?;
                format!("entrypoint: [{}]", all.iter().map(Raw::as_str).join(", "))
            }
            (_, OptionValue::True, _) => format!("{key}: true"),
            (_, OptionValue::One(word), _) => format!("{key}: {}", quote::compose(&word)?),
            (_, OptionValue::List(words), _) => {
                let words = words.iter().map(|word| quote::compose(word)).collect::<Result<Vec<_>, _>>()?;
                format!("{key}: [{}]", words.join(", "))
            }
        };
        lines.push(Raw::quoted(Format::Compose, &[Piece::Checked(&line)])?);
    }
    if let Some(settings) = check_of_image(service, dialect).filter(|settings| !settings.is_empty()) {
        lines.push(Raw::quoted(
            Format::Compose,
            &[Piece::Checked(&format!("healthcheck: {{{}}}", settings.join(", ")))],
        )?);
    }
    Ok(lines)
}

fn ulimits(limits: &[(String, Ulimit)]) -> String {
    let mut entries =
        limits.iter().map(|(name, limit)| format!("{name}: {{soft: {}, hard: {}}}", limit.soft, limit.hard));
    format!("ulimits: {{{}}}", entries.join(", "))
}

/// Compose has the key `gpus` only since 2.30, and this form since 1.28.
fn gpu_reservation(choice: &str) -> String {
    let devices = match choice.strip_prefix("device=") {
        Some(ids) => format!("device_ids: [\"{}\"]", ids.replace(',', "\", \"")),
        None => format!("count: {choice}"),
    };
    format!(
        "deploy: {{resources: {{reservations: {{devices: [{{driver: nvidia, {devices}, capabilities: [gpu]}}]}}}}}}"
    )
}

/// Returns the changes to the health check of the image. Docker takes each missing setting from the image.
fn check_of_image(service: &Service, dialect: Dialect) -> Option<Vec<String>> {
    if service.options.without_health_check {
        return dialect.has_health_checks().then(|| vec!["disable: true".to_owned()]);
    }
    let health = service.health.as_ref().filter(|health| health.is_of_image())?;
    let settings = [
        (!health.interval.is_assumed()).then(|| format!("interval: {}", *health.interval)),
        (!health.timeout.is_assumed()).then(|| format!("timeout: {}", *health.timeout)),
        (!health.unhealthy.is_assumed()).then(|| format!("retries: {}", *health.unhealthy)),
        health
            .start_period
            .filter(|_| dialect == Dialect::Specification)
            .map(|time| format!("start_period: {time}")),
    ];
    Some(settings.into_iter().flatten().collect())
}

/// Returns the seconds between the stop signal and `SIGKILL`. Docker's default is 10.
pub(in crate::output) fn grace_seconds(service: &Service) -> u64 {
    service.options.stop_grace_period.map_or(10, |time| time.milliseconds / 1_000)
}

impl Stack {
    /// Returns the seconds that systemd has to wait for the containers to stop, if one of them sets a grace period.
    ///
    /// Compose stops dependent containers one after the other, so all periods are added to systemd's default of 90.
    pub(crate) fn stop_timeout(&self, topology: &Topology) -> Option<u64> {
        let is_set = self.services(topology).any(|service| service.options.stop_grace_period.is_some());
        is_set.then(|| 90 + self.services(topology).map(grace_seconds).sum::<u64>())
    }
}
