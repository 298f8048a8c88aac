//! Reads the options of a container from `docker inspect`.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use rancher_topology::document::compose::{SERVICE_KEYS, Shape};
use rancher_topology::scalar::{Cpus, Memory};
use serde_json::Value;

/// The field of `docker inspect` and the kind of value, by key in the topology file.
static FIELDS: LazyLock<Vec<(String, &str, Shape)>> = LazyLock::new(|| {
    SERVICE_KEYS
        .iter()
        .filter_map(|key| Some((key.name.replace('_', "-"), key.inspected?, key.shape)))
        .collect()
});

/// The values of a container's options, by key in the topology file.
pub(super) type Options = BTreeMap<&'static str, Vec<String>>;

const PROJECT: &str = "com.docker.compose.project";

/// Returns the options that the input shows.
pub(super) fn read(container: &Value) -> Options {
    let shown = FIELDS
        .iter()
        .filter_map(|(key, field, shape)| Some((key.as_str(), values(container.pointer(field)?, *shape)?)));
    let mut all: BTreeMap<_, _> = shown.collect();
    all.extend(container.get("Mounts").map(|mounts| ("volumes", named_volumes(mounts))));
    all.extend(
        container
            .pointer("/HostConfig/RestartPolicy/MaximumRetryCount")
            .map(|limit| ("restart-limit", number(limit))),
    );
    if let Some(networks) = container["NetworkSettings"]["Networks"].as_object() {
        let of_each = |field: &str| {
            networks.values().filter_map(|one| one.pointer(field)).flat_map(words).collect::<Vec<_>>()
        };
        all.insert("network", networks.keys().cloned().collect());
        all.insert("aliases", of_each("/Aliases"));
        all.insert(
            "address",
            [of_each("/IPAMConfig/IPv4Address"), of_each("/IPAMConfig/IPv6Address")].concat(),
        );
    }
    all.extend(container["Config"]["Labels"].get(PROJECT).map(|project| ("project", words(project))));
    if all.contains_key("cpus") {
        // The input is complete, and Docker omits these fields if they are empty.
        for key in ["sysctls", "stop-signal", "init"] {
            all.entry(key).or_default();
        }
    }
    all
}

/// Returns the Compose project in the labels of a line of `docker ps`, which shows no options.
pub(super) fn read_labels(labels: &str) -> Options {
    let labels = labels.split(',');
    let projects = labels.filter_map(|label| label.strip_prefix(PROJECT)?.strip_prefix('='));
    projects.map(|project| ("project", vec![project.to_owned()])).collect()
}

fn values(value: &Value, shape: Shape) -> Option<Vec<String>> {
    Some(match shape {
        Shape::Number => number(value),
        Shape::Memory if *value == -1 => number(value),
        Shape::Memory => memory(value),
        Shape::Processors => return value["CpuQuota"].is_number().then(|| processors(value)),
        Shape::Seconds => Vec::from_iter(value.as_i64().map(|time| format!("{time}s"))),
        Shape::Capabilities => capabilities(value),
        Shape::Ulimits => ulimits(value),
        Shape::Devices => items(value).filter_map(device).collect(),
        _ => words(value),
    })
}

/// Docker stores 0 for a number that is not set.
fn number(value: &Value) -> Vec<String> {
    Vec::from_iter(value.as_i64().filter(|number| *number != 0).map(|number| number.to_string()))
}

fn processors(host: &Value) -> Vec<String> {
    let quota = positive(&host["CpuQuota"])
        .map(|quota| quota.saturating_mul(1_000) / positive(&host["CpuPeriod"]).unwrap_or(100_000));
    let share = positive(&host["NanoCpus"]).map(|nano| nano.saturating_add(500_000) / 1_000_000).or(quota);
    Vec::from_iter(share.map(|thousandths| Cpus { thousandths }.to_string()))
}

fn device(one: &Value) -> Option<String> {
    let [on_node, inside, permissions] =
        ["PathOnHost", "PathInContainer", "CgroupPermissions"].map(|key| one[key].as_str());
    Some(format!("{}:{}:{}", on_node?, inside?, permissions?))
}

fn positive(value: &Value) -> Option<u64> {
    value.as_u64().filter(|number| *number > 0)
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn words(value: &Value) -> Vec<String> {
    match value {
        Value::Bool(true) => vec!["true".to_owned()],
        Value::String(text) if !text.is_empty() => vec![text.clone()],
        Value::Object(all) => {
            all.iter().filter_map(|(key, value)| Some(format!("{key}={}", value.as_str()?))).collect()
        }
        _ => items(value).filter_map(Value::as_str).map(str::to_owned).collect(),
    }
}

fn capabilities(list: &Value) -> Vec<String> {
    words(list).iter().map(|name| name.to_ascii_uppercase().trim_start_matches("CAP_").to_owned()).collect()
}

fn memory(value: &Value) -> Vec<String> {
    Vec::from_iter(positive(value).map(|bytes| Memory { bytes }.to_string()))
}

fn ulimits(list: &Value) -> Vec<String> {
    items(list)
        .filter_map(|one| Some(format!("{}={}:{}", one["Name"].as_str()?, one["Soft"], one["Hard"])))
        .collect()
}

/// Returns `NAME:PATH` or `NAME:PATH:ro` for each volume. Anonymous volumes have 64 hex digits as their name.
fn named_volumes(mounts: &Value) -> Vec<String> {
    let is_anonymous = |name: &str| name.len() == 64 && name.bytes().all(|byte| byte.is_ascii_hexdigit());
    let named = items(mounts).filter_map(|mount| {
        let name = mount["Name"].as_str().filter(|name| !name.is_empty() && !is_anonymous(name))?;
        let mode = if mount["RW"] == false { ":ro" } else { "" };
        Some(format!("{name}:{}{mode}", mount["Destination"].as_str()?))
    });
    named.collect()
}
