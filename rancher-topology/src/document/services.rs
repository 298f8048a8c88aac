//! Services, tunnels and starters.

use std::borrow::Cow;
use std::fmt;

use indexmap::IndexMap;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::value::MapAccessDeserializer;
use serde::de::{self, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

use super::{Allow, Certificate, ConfigFile, Environment, Health, Logging, OneOrMany, SecretFile, Spanned};
use crate::scalar::{
    Connection, Cpus, Duration, FileOwner, Key, Memory, Name, PortNumber, Ports, Publish, Schedule, Text,
    Ulimit,
};

/// A service: its image, the nodes that run it, its ports and its connections.
#[cfg_attr(
    doc,
    doc = r#"
```
use rancher_topology::prelude::*;

let mut web = Service::new("example/shop:1.0.0", "app".parse()?);
web.publish.push("80:3000".parse()?);
web.environment.insert("LOG_LEVEL".parse()?, "info".parse()?);
assert!(web.is_container());
# Ok::<(), Box<dyn std::error::Error>>(())
```"#
)]
#[derive(Debug, Clone, Default, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[schemars(extend(
    "if" = {"not": {"anyOf": [{"required": ["unit"]}, {"required": ["run"]}, {"required": ["build"]}]}},
    "then" = {"required": ["image"]},
))]
pub struct Service {
    /// A second name that several services can share, for use in `traffic-to`: `role: cache`. Default: the service's
    /// name.
    #[serde(default)]
    pub role: Option<Spanned<Name>>,
    /// The Docker image: `image: nginx:1.29.1`. A service has exactly one of `image`, `unit` and `run`. With
    /// `build`, this key is optional, and names the built image.
    #[serde(default = "no_image", skip_serializing_if = "str::is_empty")]
    pub image: Spanned<String>,
    /// The source from which `deploy` builds the image: `build: .`, or a mapping. The image is sent to the nodes, or
    /// pushed if `image` starts with the host of a registry.
    #[serde(default)]
    #[schemars(schema_with = "super::schema::build")]
    pub build: Option<Spanned<super::Build>>,
    /// The systemd unit of a package, which runs as a host process: `unit: etcd`.
    #[serde(default)]
    pub unit: Option<Spanned<String>>,
    /// A command that runs as a host process, in a rendered unit: `run: [/usr/local/bin/agent, --port, "9000"]`.
    #[serde(default)]
    pub run: Option<Spanned<OneOrMany<String>>>,
    /// The packages of a host process: `packages: [etcd-server]`. `install.sh` installs those that are missing.
    #[serde(default)]
    pub packages: OneOrMany<Spanned<String>>,
    /// The user that runs the service, with an optional group: `user: postgres` or `user: "999:999"`. Default: the
    /// user of the image or the unit, or root for `run`.
    #[serde(default)]
    pub user: Option<Spanned<String>>,
    /// The action that makes a host process pick up changes to its `files`. Default: `restart`.
    #[serde(default)]
    pub on_change: Option<Spanned<OnChange>>,
    /// The folders in which a host process stores data: `data: /var/lib/agent`. An update aborts rather than
    /// start the process on another node without this data.
    #[serde(default)]
    pub data: OneOrMany<Spanned<String>>,
    /// The command and its arguments, as a list or a string: `command: [redis-server, --appendonly, "yes"]`.
    #[serde(default)]
    pub command: OneOrMany<String>,
    /// A short description for the rendered handbook: `title: The shop's storefront`.
    #[serde(default)]
    pub title: Option<Spanned<Text>>,
    /// Commands for `rancher-gen run` and `exec`, by name: `commands: {console: bin/rails console}`.
    #[serde(default)]
    pub commands: IndexMap<Spanned<Name>, Vec<String>>,
    /// The location of the value of `command`.
    #[serde(skip)]
    pub command_span: Option<crate::diagnostic::Span>,
    /// The product that the service runs: `product: etcd`. It adds the connections between members, sets the defaults
    /// of `listen`, `publish`, `quorum`, `active-passive` and `data`, and adds settings that the product needs.
    /// `rancher-gen products` lists the products.
    #[serde(default)]
    pub product: Option<Spanned<Name>>,
    /// The service's roles, if its product has roles: `product-role: manager`.
    #[serde(default)]
    pub product_role: OneOrMany<Spanned<Name>>,
    /// A name that joins several services of one product into a cluster: `cluster: main`. Default: the service's name.
    #[serde(default)]
    pub cluster: Option<Spanned<Name>>,
    /// Optional features of the product, whose ports are opened in the whole cluster: `features: metrics`.
    #[serde(default)]
    pub features: OneOrMany<Spanned<Name>>,
    /// The pools or nodes that run the service: `placement: web`. Each node runs one container, unless
    /// `scale` is set. This key is required unless the file has only one pool. Even then, a service that
    /// stores data must set it if the pool has two or more nodes.
    #[schemars(default)]
    pub placement: OneOrMany<Spanned<Name>>,
    /// The total number of containers: `scale: 2`. Default: one on each node of `placement`.
    #[serde(default)]
    pub scale: Option<Spanned<usize>>,
    /// The nodes on which a scheduler has placed the containers, as positions among the nodes of `placement`, counted
    /// from 1: `observed-on: [1, 3]`. Requires `scale`.
    #[serde(default)]
    pub observed_on: Vec<Spanned<usize>>,
    /// The naming scheme of the containers. Default: `plain`, or `numbered` if `scale` puts several on one node.
    #[serde(default, skip_serializing_if = "super::write::is_default")]
    pub naming: Naming,
    /// The location of `naming`, if the file has that key.
    #[serde(skip)]
    pub naming_span: Option<crate::diagnostic::Span>,
    /// The name of the container on each node: `container-name: shop_db`. Default: the service's name.
    #[serde(default)]
    pub container_name: Option<Spanned<Name>>,
    /// The entry of `starters` that starts the containers. Default: `person`, which means an administrator or the
    /// rendered systemd unit.
    #[serde(default)]
    pub started_by: Option<Spanned<Name>>,
    /// The container networks: entries of `bridges` or `overlays`, `host`, `none`, or `bridge` (Docker's default
    /// bridge). Default: `default`, the node's service network, where containers resolve each other by name.
    #[serde(default)]
    pub network: Option<OneOrMany<Spanned<Name>>>,
    /// Further host names of the containers in all their networks: `aliases: [db]`.
    #[serde(default)]
    pub aliases: OneOrMany<Spanned<Name>>,
    /// Fixed addresses of the container, each in the range of one of its `bridges`: `address: 172.22.1.254`.
    #[serde(default)]
    pub address: OneOrMany<Spanned<String>>,
    /// The service whose network namespace the containers join on each node, like Docker's `--network container:NAME`.
    #[serde(default)]
    pub network_of: Option<Spanned<Name>>,
    /// Published ports, with the node's port first: `publish: ["8080:80"]`. Write `[]` to turn off the ports
    /// that a `product` publishes by default.
    #[serde(default)]
    #[schemars(schema_with = "super::schema::publish")]
    pub publish: Vec<Spanned<Publish>>,
    /// True for `publish: []` in a file. `Serialize` writes an unset list as `[]` too, so its output has this key.
    #[serde(default, skip_serializing_if = "super::write::is_default")]
    #[schemars(skip)]
    pub publishes_nothing: bool,
    /// Ports that the image exposes and that are not published.
    #[serde(default)]
    pub expose: Vec<Spanned<Ports>>,
    /// The ports that the process listens on: `listen: [5432]`. Default: the container ports of `publish`.
    #[serde(default)]
    pub listen: Option<Vec<Spanned<Ports>>>,
    /// The public host names of the service: `domain: shop.example.com`. With a path, as in
    /// `shop.example.com/api`, the service receives only the requests for that path and the paths below it.
    /// The load balancer `sites` forwards the requests to the first port of `listen`.
    #[serde(default, deserialize_with = "super::spanned::site_addresses")]
    #[schemars(with = "OneOrMany<crate::scalar::SiteAddress>")]
    pub domain: OneOrMany<Spanned<crate::scalar::DnsName>>,
    /// Further host names that redirect to the first `domain`: `redirect-from: www.example.com`.
    #[serde(default)]
    pub redirect_from: OneOrMany<Spanned<crate::scalar::DnsName>>,
    /// If `false`, the site is served over plain HTTP on port 80, and no certificate is issued for it.
    /// Default: `true`.
    #[serde(default)]
    pub https: Option<Spanned<bool>>,
    /// Restricts access to the site to the listed entries of `endpoints`: `clients: office`. It can also name a container
    /// beside the only proxy, such as a VPN server. Other clients receive status 403. Default: everyone.
    #[serde(default, skip_serializing_if = "<[_]>::is_empty")]
    pub clients: OneOrMany<Spanned<String>>,
    /// The users that may see the site, with their passwords: `basic-auth: {team: {secret: STAGING_PASSWORD}}`. Not on AWS.
    #[serde(default, skip_serializing_if = "IndexMap::is_empty")]
    pub basic_auth: IndexMap<Spanned<Key>, super::SitePassword>,
    /// Paths that no visitor may request, each with everything below it: `deny-paths: /metrics`. The proxy answers 403, also
    /// for other spellings such as `//Metrics` and `/%6detrics`. Not on AWS.
    #[serde(default, skip_serializing_if = "<[_]>::is_empty")]
    pub deny_paths: OneOrMany<Spanned<Text>>,
    /// Answers each request with the status 503 and a page: `maintenance: true`, or a file of your own, `pages/soon.html`.
    #[serde(default)]
    pub maintenance: Option<Spanned<super::Maintenance>>,
    /// The entries of `endpoints` that can still access the site during `maintenance`:
    /// `maintenance-clients: office`. Not on AWS.
    #[serde(default)]
    pub maintenance_clients: OneOrMany<Spanned<String>>,
    /// If `true`, the proxy removes the path of the service's `domain` before it forwards a request:
    /// `/api/users` becomes `/users`. Not on AWS.
    #[serde(default)]
    pub strip_path: Option<Spanned<bool>>,
    /// The protocol that the proxy uses to connect to the service. Default: `http`, or `https` if its probe
    /// has `tls`.
    #[serde(default)]
    pub protocol: Option<Spanned<super::SiteProtocol>>,
    /// The HTML file that the proxy sends when it receives no response. The path is relative to the topology
    /// file: `pages/down.html`. Not on AWS.
    #[serde(default)]
    pub error_page: Option<Spanned<String>>,
    /// Headers for every response: `response-headers: {Strict-Transport-Security: max-age=31536000}`. An empty value
    /// removes the header. Not on AWS.
    #[serde(default)]
    pub response_headers: IndexMap<Spanned<Key>, String>,
    /// If `true`, the proxy compresses text with gzip. Not on AWS.
    #[serde(default)]
    pub compress: Option<Spanned<bool>>,
    /// If `true`, the proxy forwards the body of a request as it arrives. By default, it waits for the first 32 KiB, and
    /// answers 408 if they take longer than `idle-timeout`. AWS never waits.
    #[serde(default)]
    pub stream_requests: Option<Spanned<bool>>,
    /// If `true`, a cookie pins each client to one replica.
    #[serde(default)]
    pub sticky: Option<Spanned<bool>>,
    /// The requests that the proxy logs. Default: the load balancer's setting, or else `failed`. Not on AWS.
    #[serde(default)]
    pub access_log: Option<Spanned<super::AccessLog>>,
    /// The servers that the service connects to: `traffic-to: ["cache:6379", "internet:443"]`.
    #[serde(default)]
    pub traffic_to: OneOrMany<Spanned<TrafficTo>>,
    /// Services that start before this one: `after: [cache]`. A job in this list has to finish with exit code
    /// 0 first, even if it runs on another node.
    #[serde(default)]
    pub after: OneOrMany<Spanned<Name>>,
    /// If `true`, the service is a job: it runs to completion and exits. Without a `schedule`, a deployment
    /// runs it once for each version, on each node of `placement`.
    #[serde(default)]
    pub job: Option<Spanned<bool>>,
    /// The times at which the service runs as a job, in cron's five fields: `schedule: "30 2 * * *"`. They are in the
    /// node's time zone, unless the schedule starts with one: `"CRON_TZ=Europe/Berlin 30 2 * * *"`.
    #[serde(default)]
    pub schedule: Option<Spanned<Schedule>>,
    /// The time after which a run of the job is stopped, and fails: `time-limit: 10m`. Default: `1h`, and
    /// `24h` with a `schedule`.
    #[serde(default)]
    pub time_limit: Option<Spanned<crate::scalar::Duration>>,
    /// The number of containers that must be up for the service to work. Default: `one`.
    #[serde(default)]
    pub quorum: Option<Quorum>,
    /// If `true`, one container is active at a time and the others are on standby. Default: `false`.
    #[serde(default)]
    pub active_passive: Option<bool>,
    /// The order in which `deploy` replaces a container. Default: `start-first` if the service is behind
    /// `haproxy` and has a `domain`, a health check and no writable volume. A service with replicas must also
    /// be able to alternate between two host ports. In all other cases, the default is `stop-first`.
    #[serde(default)]
    pub update: Option<Spanned<Update>>,
    /// The time that `deploy` waits after the service is healthy on one node, before it stops the service on
    /// the next node: `update-delay: 15s`. If you run your own proxy, set this to the time that the proxy
    /// needs to send traffic to an instance again.
    #[serde(default)]
    pub update_delay: Option<crate::scalar::Duration>,
    /// The services, roles, databases and load balancers that this service needs in order to work: `requires: [api]`.
    /// A database or a cache in `traffic-to` is required without this key.
    #[serde(default)]
    pub requires: OneOrMany<Spanned<Name>>,
    /// The servers in `traffic-to` whose failure this service survives: `works-without: cache`.
    #[serde(default)]
    pub works_without: OneOrMany<Spanned<Name>>,
    /// The health check: `health: {probe: {tcp: 6379}}`. It runs inside the container if Docker supports health checks
    /// and the image is known to have bash. Otherwise the node runs it. `health: image` uses the check of the image,
    /// and `health: none` turns that check off. `health: /up` requests that path from the first port of `listen`.
    #[serde(default)]
    #[schemars(schema_with = "super::schema::health")]
    pub health: Option<Spanned<Health>>,
    /// Environment variables: `environment: {LOG_LEVEL: info, DB_PASSWORD: {secret: DB_PASSWORD}}`.
    #[serde(default)]
    #[schemars(schema_with = "super::schema::variables")]
    pub environment: IndexMap<Spanned<Key>, Spanned<Environment>>,
    /// Folders of the node or named volumes, each with its path in the container:
    /// `volumes: ["/srv/data:/data", "uploads:/uploads"]`. Append `:ro` for a read-only mount, `:z` or `:Z` for an
    /// SELinux label, or both: `:ro,z`.
    #[serde(default)]
    #[schemars(schema_with = "super::schema::volumes")]
    pub volumes: OneOrMany<Spanned<String>>,
    /// The ids of the user and group that write to `volumes`: `volume-owner: "65534:65534"`. `install.sh`
    /// makes them the owner of new folders and named volumes. Default: `user`, if it is numeric; for a named
    /// volume, the container's user.
    #[serde(default)]
    pub volume_owner: Option<Spanned<FileOwner>>,
    /// The writable `volumes` or `data` folders whose contents the service can lose, each by its name or its
    /// path on the node: `disposable: [thumbnails, /srv/cache]`. An update does not copy them, and does not
    /// abort to protect their contents.
    #[serde(default)]
    pub disposable: OneOrMany<Spanned<String>>,
    /// Folders of the image with files that have a hash in their name: `assets: /app/public/assets`. In the
    /// containers, these folders also contain the files of the previous version, so that a page that is open
    /// during a release can still load its assets.
    #[serde(default)]
    pub assets: OneOrMany<Spanned<String>>,
    /// The times at which a database is dumped to `backups`: `"30 2 * * *"`. For other data, write
    /// `{schedule: "30 2 * * *", copy: stopped}`. `none` says that the data needs no backup. Default: with
    /// `backups`, a known database is dumped each night.
    #[serde(default)]
    #[schemars(schema_with = "super::schema::backup")]
    pub backup: Option<super::OrNone<super::Backup>>,
    /// Configuration files that are rendered and mounted into the containers. Write a list, or a mapping from paths:
    /// `files: {/etc/app.conf: {source: app.conf}}`. A container sees a changed file after a restart.
    #[serde(default)]
    #[schemars(schema_with = "super::schema::files")]
    pub files: OneOrMany<Spanned<ConfigFile>>,
    /// A TLS certificate for each container or process: `certificate: {folder: /etc/etcd/tls, owner: etcd}`.
    #[serde(default)]
    pub certificate: Option<Spanned<Certificate>>,
    /// Folders to mount as tmpfs, in memory: `tmpfs: ["/run:size=64m"]`.
    #[serde(default)]
    pub tmpfs: OneOrMany<Spanned<String>>,
    /// Labels for your own lints and tools: `labels: {com.example.team: shop}`. Containers get them as Docker labels.
    #[serde(default)]
    #[schemars(schema_with = "super::schema::labels")]
    pub labels: IndexMap<Spanned<Key>, String>,
    /// Labels whose values can contain secrets: `secret-labels: {auth.users: "${{ secret USERS }}"}`. Every program with
    /// access to Docker can read them.
    #[serde(default)]
    pub secret_labels: IndexMap<Spanned<Key>, String>,
    /// The logging settings: `logging: {driver: journald}`. Default: the top-level `logging`.
    #[serde(default)]
    pub logging: Option<Spanned<Logging>>,
    /// The program that replaces the image's entrypoint and command, as a list or a string. `[]` removes both.
    #[serde(default)]
    pub entrypoint: Option<Spanned<Vec<String>>>,
    /// The host name inside the container: `hostname: "mq-${{ index }}"`. Default: the id of the container.
    #[serde(default)]
    pub hostname: Option<Spanned<String>>,
    /// Files on the node with further environment variables: `env-file: /etc/shop/app.env`.
    #[serde(default)]
    pub env_file: OneOrMany<Spanned<String>>,
    /// Secrets that are mounted as files in `/run/secrets`: `secrets: [DB_PASSWORD]`.
    #[serde(default)]
    #[schemars(schema_with = "super::schema::secrets")]
    pub secrets: Vec<Spanned<SecretFile>>,
    /// Linux capabilities for the containers, or for a host process with `run`: `cap-add: [NET_ADMIN]`.
    #[serde(default)]
    pub cap_add: OneOrMany<Spanned<String>>,
    /// Linux capabilities to drop: `cap-drop: [ALL]`.
    #[serde(default)]
    pub cap_drop: OneOrMany<Spanned<String>>,
    /// Docker's security options: `security-opt: [no-new-privileges]`.
    #[serde(default)]
    pub security_opt: OneOrMany<Spanned<String>>,
    /// If `true`, the containers can write only to `volumes` and `tmpfs`.
    #[serde(default)]
    pub read_only: Option<Spanned<bool>>,
    /// The memory limit of each container or process: `mem-limit: 512m`.
    #[serde(default)]
    pub mem_limit: Option<Spanned<Memory>>,
    /// The soft memory limit of each container, which applies when the node is low on memory:
    /// `mem-reservation: 256m`.
    #[serde(default)]
    pub mem_reservation: Option<Spanned<Memory>>,
    /// The size of `/dev/shm`: `shm-size: 256m`.
    #[serde(default)]
    pub shm_size: Option<Spanned<Memory>>,
    /// The processor time that each container or process may use: `cpus: 1.5`.
    #[serde(default)]
    pub cpus: Option<Spanned<Cpus>>,
    /// Process limits: `ulimits: {memlock: -1, nofile: {soft: 1024, hard: 65536}}`.
    #[serde(default)]
    #[schemars(schema_with = "super::schema::ulimits")]
    pub ulimits: IndexMap<Spanned<Key>, Ulimit>,
    /// Kernel parameters of the container: `sysctls: {net.core.somaxconn: 1024}`.
    #[serde(default)]
    #[schemars(schema_with = "super::schema::labels")]
    pub sysctls: IndexMap<Spanned<Key>, String>,
    /// Further entries of `/etc/hosts`: `extra-hosts: ["ldap:10.0.9.5"]`.
    #[serde(default)]
    #[schemars(schema_with = "super::schema::hosts")]
    pub extra_hosts: OneOrMany<Spanned<String>>,
    /// The signal that stops a container or process: `stop-signal: SIGINT`. Default: the stop signal of the
    /// image or unit.
    #[serde(default)]
    pub stop_signal: Option<Spanned<String>>,
    /// The time after which a container or process that does not stop is killed. Default: `10s` for a container.
    #[serde(default)]
    pub stop_grace_period: Option<Spanned<Duration>>,
    /// The platform of the image: `platform: linux/amd64`. Default: the node's platform.
    #[serde(default)]
    pub platform: Option<Spanned<String>>,
    /// A container runtime that is installed on the nodes: `runtime: nvidia`.
    #[serde(default)]
    pub runtime: Option<Spanned<String>>,
    /// The NVIDIA GPUs of each container: `gpus: all`, their number, or `device=0,2`. The node needs the driver and the
    /// NVIDIA Container Toolkit.
    #[serde(default)]
    pub gpus: Option<Spanned<String>>,
    /// Name servers for names outside the containers' networks: `dns: [10.0.0.2]`. Default: the node's name
    /// servers.
    #[serde(default)]
    pub dns: OneOrMany<Spanned<String>>,
    /// Search domains: `dns-search: [shop.internal]`.
    #[serde(default)]
    pub dns_search: OneOrMany<Spanned<String>>,
    /// Options of `resolv.conf`: `dns-opt: ["ndots:1"]`.
    #[serde(default)]
    pub dns_opt: OneOrMany<Spanned<String>>,
    /// Devices of the node that the containers may use: `devices: ["/dev/dri:/dev/dri"]`.
    #[serde(default)]
    pub devices: OneOrMany<Spanned<String>>,
    /// Rules for devices that appear later: `device-cgroup-rules: ["c 189:* rwm"]`.
    #[serde(default)]
    pub device_cgroup_rules: OneOrMany<Spanned<String>>,
    /// The domain name that follows the containers' host name: `domainname: example.com`.
    #[serde(default)]
    pub domainname: Option<Spanned<String>>,
    /// Further groups of the user, by name or id: `group-add: [video]`.
    #[serde(default)]
    pub group_add: OneOrMany<Spanned<String>>,
    /// If `true`, Docker's init process forwards signals and reaps zombie processes.
    #[serde(default)]
    pub init: Option<Spanned<bool>>,
    /// If `true`, the containers get a terminal.
    #[serde(default)]
    pub tty: Option<Spanned<bool>>,
    /// The folder in which the command starts: `working-dir: /app`. Default: the image's working directory.
    #[serde(default)]
    pub working_dir: Option<Spanned<String>>,
    /// The maximum number of processes and threads in each container: `pids-limit: 200`. -1 means no limit.
    #[serde(default)]
    pub pids_limit: Option<Spanned<String>>,
    /// The limit of memory and swap together: `memswap-limit: 1g`. -1 means unlimited swap.
    #[serde(default)]
    pub memswap_limit: Option<Spanned<String>>,
    /// The relative CPU weight of the containers when they compete for processor time: `cpu-shares: 512`.
    /// Default: 1024.
    #[serde(default)]
    pub cpu_shares: Option<Spanned<String>>,
    /// The score adjustment for the kernel's out-of-memory killer, from -1000 (never kill) to 1000:
    /// `oom-score-adj: -500`.
    #[serde(default)]
    pub oom_score_adj: Option<Spanned<String>>,
    /// With `pid: host`, the containers see the processes of the node.
    #[serde(default)]
    pub pid: Option<Spanned<String>>,
    /// The IPC namespace: `private`, `shareable`, `host` or `none`.
    #[serde(default)]
    pub ipc: Option<Spanned<String>>,
    /// If `true`, the containers run in privileged mode, with the rights of root on the node.
    /// A host process then has no sandbox.
    #[serde(default)]
    pub privileged: bool,
    /// If `true`, standard input stays open, like Compose's `stdin_open`.
    #[serde(default)]
    pub stdin: bool,
    /// The restart policy. Default: `always`, or `on-failure` with `unit`. `on-failure:5` also sets `restart-limit`.
    #[serde(default)]
    #[schemars(schema_with = "super::schema::restart")]
    pub restart: Option<Restart>,
    /// The number of restarts after which Docker gives up, with `restart: on-failure`. Default: no limit.
    #[serde(default)]
    pub restart_limit: Option<Spanned<u16>>,
    /// The wording of the page that this topology was transcribed from, where it differs from the derived values.
    #[serde(default)]
    pub stated: Stated,
    /// Accepted findings for this service, each with a reason: `allow: {single-instance: only used for tests}`.
    #[serde(default, deserialize_with = "super::allow::entries")]
    #[schemars(with = "super::allow::WrittenAllow")]
    pub allow: Allow,
}

impl Service {
    /// Returns whether the service runs in containers, and not as a host process.
    #[must_use]
    pub const fn is_container(&self) -> bool {
        self.unit.is_none() && self.run.is_none()
    }

    /// Returns whether the key `image` is written.
    pub(crate) fn has_image(&self) -> bool {
        self.image.span != no_image().span
    }
}

fn no_image() -> Spanned<String> {
    Spanned::new(String::new(), crate::diagnostic::Span::default())
}

/// The action that makes a host process pick up its changed files.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum OnChange {
    /// Restart the unit, unless only a list of members has changed.
    #[default]
    Restart,
    /// Reload the unit, even if only a list of members has changed. A `run` command receives SIGHUP.
    Reload,
}

/// The naming scheme of a service's containers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Naming {
    /// The service's name, the same on every node.
    #[default]
    Plain,
    /// The service's name followed by `_1`, `_2` and so on, numbered across all nodes.
    Numbered,
}

/// The order in which a container is replaced.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Update {
    /// The old container stops, and then the new one starts.
    StopFirst,
    /// The new version starts beside the old one, and takes over the connections to the published ports once
    /// it is healthy.
    StartFirst,
}

/// The number of containers that must be up for a service to work.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Quorum {
    /// One container is enough.
    #[default]
    One,
    /// More than half of the containers, as a consensus protocol requires.
    Majority,
}

/// Docker's restart policy for a container that exits.
#[cfg_attr(
    doc,
    doc = r#"
```
use rancher_topology::prelude::*;

let mut site = Builder::new("shop", Edition::E2027);
site.service("web", "example/shop:1.0.0").document_mut().restart = Some(Restart::UnlessStopped);
assert!(site.finish()?.to_yaml().contains("restart: unless-stopped"));
# Ok::<(), Box<dyn std::error::Error>>(())
```"#
)]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Restart {
    /// Always restart the container.
    #[default]
    Always,
    /// Restart the container if it failed.
    OnFailure,
    /// Restart the container unless it was stopped manually. The next boot starts it in any case.
    UnlessStopped,
    /// Never restart the container.
    No,
}

/// An entry of `traffic-to`: `NAME`, `NAME:PORT`, or a mapping with more options.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TrafficTo {
    /// The server and its ports: `cache:6379`.
    pub to: Connection,
    /// The load balancer listener that the connection goes through.
    pub through: Option<Spanned<Connection>>,
    /// The server's containers that the client connects to. Default: `every-node`.
    pub scope: Scope,
}

/// The accepted forms of a `traffic-to` entry, for error messages.
const CONNECTION: &str = "`NAME`, `NAME:PORT`, or a mapping with `to`";

/// The server's containers that a client connects to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Scope {
    /// The containers on all nodes.
    #[default]
    EveryNode,
    /// Only the container on the client's node.
    OwnNode,
    /// Only the containers on other nodes.
    OtherNodes,
}

/// An entry of `traffic-to` with options.
#[derive(Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
struct TrafficToMapping {
    /// The server and its ports: `cache:6379`.
    to: Connection,
    /// The load balancer listener that the connection goes through: `NAME:PORT`.
    #[serde(default)]
    through: Option<Spanned<Connection>>,
    /// The server's containers that the client connects to. Default: `every-node`.
    #[serde(default, skip_serializing_if = "super::write::is_default")]
    scope: Scope,
}

impl<'de> Deserialize<'de> for TrafficTo {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Either;

        impl<'de> Visitor<'de> for Either {
            type Value = TrafficTo;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(CONNECTION)
            }

            // Names can look like numbers and booleans.
            fn visit_u64<E: de::Error>(self, word: u64) -> Result<TrafficTo, E> {
                self.visit_str(&word.to_string())
            }

            fn visit_bool<E: de::Error>(self, word: bool) -> Result<TrafficTo, E> {
                self.visit_str(&word.to_string())
            }

            fn visit_str<E: de::Error>(self, word: &str) -> Result<TrafficTo, E> {
                let to = word.trim().parse().map_err(|error| crate::scalar::refused(&error, CONNECTION))?;
                Ok(TrafficTo { to, through: None, scope: Scope::default() })
            }

            fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<TrafficTo, A::Error> {
                let TrafficToMapping { to, through, scope } =
                    TrafficToMapping::deserialize(MapAccessDeserializer::new(map))?;
                Ok(TrafficTo { to, through, scope })
            }
        }

        deserializer.deserialize_any(Either)
    }
}

impl Serialize for TrafficTo {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.clone() {
            Self { to, through: None, scope: Scope::EveryNode } => to.serialize(serializer),
            Self { to, through, scope } => TrafficToMapping { to, through, scope }.serialize(serializer),
        }
    }
}

impl JsonSchema for TrafficTo {
    fn schema_name() -> Cow<'static, str> {
        "TrafficTo".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let word = generator.subschema_for::<Connection>();
        let mapping = generator.subschema_for::<TrafficToMapping>();
        json_schema!({ "description": "An entry of `traffic-to`.", "anyOf": [word, mapping] })
    }
}

/// The table cells for a service on the page that the topology was transcribed from.
#[derive(Debug, Clone, PartialEq, Eq, Default, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Stated {
    /// The heading above the service's rows: `6 x cattle`.
    #[serde(default)]
    pub heading: Option<Spanned<Text>>,
    /// The service's name on the page.
    #[serde(default)]
    pub name: Option<Spanned<Text>>,
    /// The cell "Traffic to".
    #[serde(default)]
    pub traffic_to: Option<Spanned<Text>>,
    /// The cell "Ports".
    #[serde(default)]
    pub ports: Option<Spanned<Text>>,
    /// The cell "Traffic flow", line by line.
    #[serde(default)]
    pub traffic_flow: Option<Vec<Spanned<Text>>>,
}

/// A service that starts other containers, such as a cluster manager.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Starter {
    /// The service or role that starts the containers: `manager`.
    pub service: Spanned<Name>,
    /// If `true`, the rendered files can start the same containers on a node where the starter does not run.
    #[serde(default)]
    pub replaceable: bool,
    /// The reason for the value of `replaceable`: `it passes tokens to its containers`.
    pub because: Spanned<Text>,
    /// Accepted findings for this starter, as `LINT: REASON`.
    #[serde(default, deserialize_with = "super::allow::entries")]
    #[schemars(with = "super::allow::WrittenAllow")]
    pub allow: Allow,
}

/// A mesh of tunnels that forwards a service's port between all nodes of its pool.
///
/// On node number i, the service listens on `port + i - 1`. The outbound tunnel to node j listens on
/// `127.0.0.1:port + j - 1` and forwards to that node's published port. Each node also has an inbound tunnel, which
/// forwards from `entry` to the service.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub struct Tunnel {
    /// The service whose port is forwarded: `redis`.
    pub carries: Spanned<Name>,
    /// The port that the service listens on, on the first node: `6379`.
    #[serde(deserialize_with = "super::spanned::port")]
    #[schemars(with = "PortNumber")]
    pub port: Spanned<u16>,
    /// The port of the inbound tunnel in the service's network namespace: `16379`. It must be published.
    #[serde(deserialize_with = "super::spanned::port")]
    #[schemars(with = "PortNumber")]
    pub entry: Spanned<u16>,
    /// A second name for the tunnels, which several meshes can share. Default: the mesh's name.
    #[serde(default)]
    pub role: Option<Spanned<Name>>,
    /// The command that runs a tunnel. Each tunnel appends its own arguments. Default: `spiped -F -k KEY`.
    #[serde(default)]
    pub command: OneOrMany<String>,
    /// The path of the key file in the container. Default: `/key/key`, unless `command` is set.
    #[serde(default)]
    pub key: Option<Spanned<String>>,
    /// Environment variables.
    #[serde(default)]
    #[schemars(schema_with = "super::schema::variables")]
    pub environment: IndexMap<Spanned<Key>, Spanned<Environment>>,
    /// Container labels.
    #[serde(default)]
    #[schemars(schema_with = "super::schema::labels")]
    pub labels: IndexMap<Spanned<Key>, String>,
    /// Services that start before the tunnels.
    #[serde(default)]
    pub after: OneOrMany<Spanned<Name>>,
    /// The wording of the page that this topology was transcribed from, where it differs from the derived values.
    #[serde(default)]
    pub stated: Stated,
    /// Accepted findings for this mesh, as `LINT: REASON`.
    #[serde(default, deserialize_with = "super::allow::entries")]
    #[schemars(with = "super::allow::WrittenAllow")]
    pub allow: Allow,
}
