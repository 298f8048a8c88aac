//! The keys of a service in a compose file, and what they are in a topology file.
//!
//! The reader, the compose output, `audit` and the manual all use [`SERVICE_KEYS`].
//!
//! Sources: Compose Specification, "Services"; Docker Engine API, `ContainerInspect`.
//!
//! A row has the key's equivalent, its kind of value, its field of `docker inspect` and the oldest Docker that has it.

use Support::{Converted, Ignored, Renamed, Same, Unsupported};

/// A key of a service in a compose file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct ComposeKey {
    /// The key as Compose spells it: `working_dir`.
    pub name: &'static str,
    /// The equivalent in a topology file.
    pub support: Support,
    /// The kind of its value.
    pub shape: Shape,
    /// The JSON pointer to the value in the output of `docker inspect`, if `audit` compares it as an option.
    pub inspected: Option<&'static str>,
    /// The first version of Docker whose rendered compose file can have the key, if older ones cannot.
    pub since: Option<(u32, u32)>,
}

/// The equivalent of a Compose key in a topology file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Support {
    /// The same key, with `-` for `_`.
    Same,
    /// Another key with the same meaning.
    Renamed(&'static str),
    /// Other keys or forms. Holds the advice.
    Converted(&'static str),
    /// The key has no effect on a running container. Holds the advice.
    Ignored(&'static str),
    /// There is no equivalent. Holds the advice.
    Unsupported(&'static str),
}

/// The kind of an option's value. It decides the forms that are read and written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Shape {
    /// A text, a flag or a list of texts; also each value that is not a plain option.
    Text,
    /// A whole number.
    Number,
    /// An amount of memory.
    Memory,
    /// A share of processor time.
    Processors,
    /// A time, which Docker stores in seconds.
    Seconds,
    /// A program with its arguments, as a list or one text.
    Arguments,
    /// A mapping, or a list of `KEY=VALUE`.
    Pairs,
    /// Host names with addresses, as a mapping or a list.
    Hosts,
    /// Linux capabilities.
    Capabilities,
    /// Soft and hard limits by name.
    Ulimits,
    /// Devices, each with its two paths and its permissions.
    Devices,
    /// `all`, a number of GPUs, or `device=` with their ids.
    Gpus,
}

impl ComposeKey {
    const fn needs(self, major: u32, minor: u32) -> Self {
        Self { since: Some((major, minor)), ..self }
    }
}

/// Returns the row of a key. The key can have `-` in place of `_`.
#[must_use]
pub fn service_key(name: &str) -> Option<&'static ComposeKey> {
    let spelt = || name.bytes().map(|byte| if byte == b'-' { b'_' } else { byte });
    SERVICE_KEYS.iter().find(|key| key.name.bytes().eq(spelt()))
}

const fn key(name: &'static str, support: Support) -> ComposeKey {
    ComposeKey { name, support, shape: Shape::Text, inspected: None, since: None }
}

const fn option(name: &'static str, shape: Shape, field: &'static str) -> ComposeKey {
    ComposeKey { shape, inspected: Some(field), ..key(name, Same) }
}

const LINKS: &str = "write `traffic-to: NAME`; add `after: NAME` if that service must start first";
pub(super) const CONFIGS: &str = "write `files: [{path: /etc/app.conf, source: app.conf}]`";
pub(super) const NO_EQUIVALENT: &str = "this key is not supported and has no equivalent: remove it";

/// The keys of a service in a compose file.
pub const SERVICE_KEYS: &[ComposeKey] = &[
    key("image", Same),
    key("build", Same),
    key("command", Same),
    key("environment", Same),
    key("labels", Same),
    key("volumes", Same),
    key("tmpfs", Same),
    key("expose", Same),
    key("secrets", Same),
    key("logging", Same),
    key("restart", Same),
    key("scale", Same),
    key("container_name", Same),
    key("ports", Renamed("publish")),
    key("depends_on", Renamed("after")),
    key("healthcheck", Renamed("health")),
    key("network_mode", Renamed("network")),
    key("stdin_open", Renamed("stdin")),
    option("entrypoint", Shape::Arguments, "/Config/Entrypoint"),
    option("user", Shape::Text, "/Config/User"),
    option("group_add", Shape::Text, "/HostConfig/GroupAdd"),
    option("working_dir", Shape::Text, "/Config/WorkingDir"),
    option("hostname", Shape::Text, "/Config/Hostname"),
    option("domainname", Shape::Text, "/Config/Domainname"),
    key("env_file", Same),
    option("init", Shape::Text, "/HostConfig/Init").needs(19, 3),
    option("tty", Shape::Text, "/Config/Tty"),
    option("privileged", Shape::Text, "/HostConfig/Privileged"),
    option("cap_add", Shape::Capabilities, "/HostConfig/CapAdd"),
    option("cap_drop", Shape::Capabilities, "/HostConfig/CapDrop"),
    option("security_opt", Shape::Text, "/HostConfig/SecurityOpt"),
    option("read_only", Shape::Text, "/HostConfig/ReadonlyRootfs"),
    option("devices", Shape::Devices, "/HostConfig/Devices"),
    option("device_cgroup_rules", Shape::Text, "/HostConfig/DeviceCgroupRules").needs(19, 3),
    option("pid", Shape::Text, "/HostConfig/PidMode"),
    option("ipc", Shape::Text, "/HostConfig/IpcMode"),
    option("mem_limit", Shape::Memory, "/HostConfig/Memory"),
    option("mem_reservation", Shape::Memory, "/HostConfig/MemoryReservation"),
    option("memswap_limit", Shape::Memory, "/HostConfig/MemorySwap"),
    option("shm_size", Shape::Memory, "/HostConfig/ShmSize"),
    option("cpus", Shape::Processors, "/HostConfig"),
    option("cpu_shares", Shape::Number, "/HostConfig/CpuShares"),
    option("pids_limit", Shape::Number, "/HostConfig/PidsLimit").needs(1, 12),
    option("oom_score_adj", Shape::Number, "/HostConfig/OomScoreAdj"),
    option("ulimits", Shape::Ulimits, "/HostConfig/Ulimits"),
    option("sysctls", Shape::Pairs, "/HostConfig/Sysctls").needs(1, 12),
    option("extra_hosts", Shape::Hosts, "/HostConfig/ExtraHosts"),
    option("dns", Shape::Text, "/HostConfig/Dns"),
    option("dns_search", Shape::Text, "/HostConfig/DnsSearch"),
    option("dns_opt", Shape::Text, "/HostConfig/DnsOptions"),
    option("stop_signal", Shape::Text, "/Config/StopSignal"),
    option("stop_grace_period", Shape::Seconds, "/Config/StopTimeout"),
    key("platform", Same).needs(19, 3),
    ComposeKey { shape: Shape::Gpus, ..key("gpus", Same) }.needs(19, 3),
    option("runtime", Shape::Text, "/HostConfig/Runtime").needs(19, 3),
    key(
        "networks",
        Converted(
            "write `network: [front, back]`, and define these under the top-level key `bridges`; `aliases` \
             and `address` are keys of the service",
        ),
    ),
    key(
        "deploy",
        Converted(
            "write the number of containers as `scale: 2`, their limits as `mem-limit: 512m` and `cpus: \
             0.5`, and their nodes as `placement: POOL`. For `update_config`, write `update`, and pass `--at-once` \
             or `--rollback-on-failure` to `deploy`",
        ),
    ),
    key("cpu_quota", Converted("write `cpus: 0.5`")),
    key("cpu_period", Converted("write `cpus: 0.5`")),
    key("links", Converted(LINKS)),
    key("external_links", Converted(LINKS)),
    key("configs", Converted(CONFIGS)),
    key("volumes_from", Converted("use the same named volume in both services: `volumes: data:/data`")),
    key("extends", Converted("share the keys with an anchor: `<<: *app`")),
    key("profiles", Converted("remove the key, and keep only the services that should run")),
    key("label_file", Converted("write the labels under `labels`")),
    key("attach", Ignored("remove the key: it changes only the output of `docker compose up`")),
    key("develop", Ignored("remove the key: only `docker compose watch` reads it")),
    key(
        "pull_policy",
        Ignored(
            "remove the key: a node pulls an image when it does not have it, or with `deploy --pull SERVICE`",
        ),
    ),
    key("annotations", Unsupported(NO_EQUIVALENT)),
    key("blkio_config", Unsupported(NO_EQUIVALENT)),
    key("cgroup", Unsupported(NO_EQUIVALENT)),
    key("cgroup_parent", Unsupported(NO_EQUIVALENT)),
    key("cpuset", Unsupported(NO_EQUIVALENT)),
    key("mac_address", Unsupported(NO_EQUIVALENT)),
    key("mem_swappiness", Unsupported(NO_EQUIVALENT)),
    key("oom_kill_disable", Unsupported(NO_EQUIVALENT)),
    key("post_start", Unsupported(NO_EQUIVALENT)),
    key("pre_stop", Unsupported(NO_EQUIVALENT)),
    key("storage_opt", Unsupported(NO_EQUIVALENT)),
    key("userns_mode", Unsupported(NO_EQUIVALENT)),
    key("uts", Unsupported(NO_EQUIVALENT)),
];

#[cfg(test)]
mod tests {
    use super::{Renamed, SERVICE_KEYS, Same, service_key};

    #[test]
    fn the_table_agrees_with_the_keys_of_a_service() {
        let schema = crate::document::schema().to_value();
        let has = |key: &str| schema["$defs"]["Service"]["properties"].get(key).is_some();
        for key in SERVICE_KEYS {
            let spelt = key.name.replace('_', "-");
            assert_eq!(has(&spelt), key.support == Same, "{spelt}");
            assert!(!matches!(key.support, Renamed(own) if !has(own)), "{spelt}");
            assert_eq!(service_key(&spelt), Some(key), "{spelt} has two rows");
        }
    }
}
