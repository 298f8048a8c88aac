//! The things that a product needs in order to work: settings, limits, files and checks.
//!
//! `when` and `unless` have words of a service's `command`, `environment` or `files`. A row applies if the service has
//! any word of `when`, or `when` is empty, and no word of `unless`.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{OneOrMany, Spanned};
use crate::scalar::{Name, PortNumber, Text};

/// A setting with the address that a member announces. Without it, a container announces its own address, which other
/// nodes cannot reach.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[non_exhaustive]
pub struct ProductAnnounce {
    /// The names of the setting: `--advertise`. A name also matches the end of a longer one, and `-`, `_` and `.` are treated as equal.
    pub set_by: OneOrMany<Text>,
    /// The setting with its right value: `write: PUBLIC_HOST=${{ address }}`.
    pub write: Spanned<Text>,
    /// The place of `write`: `environment`.
    pub into: SettingPlace,
    /// If `true`, a container with `product` gets the setting by default. This does not work for `into: file`.
    #[serde(default)]
    pub automatic: bool,
    /// If `true`, clients also connect to the announced address.
    #[serde(default)]
    pub to_clients: bool,
    /// The roles that announce an address. Default: all roles.
    #[serde(default)]
    pub role: OneOrMany<Spanned<Name>>,
    /// The row applies only if the service's settings have one of these words.
    #[serde(default)]
    pub when: OneOrMany<Text>,
    /// The row does not apply if the service's settings have one of these words.
    #[serde(default)]
    pub unless: OneOrMany<Text>,
}

/// The settings by which members find each other. Without them, each member forms a cluster of its own.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[non_exhaustive]
pub struct ProductPeers {
    /// Words of a service's settings, any of which shows that it looks for other members: `set-by: --join`.
    pub set_by: OneOrMany<Text>,
    /// The setting to advise. `SERVICE` stands for the name of the service: `write: --join=${{ members SERVICE }}`.
    pub write: Text,
    /// The place of `write`: `environment`.
    pub into: SettingPlace,
    /// With `into: file`, a new file that the server reads: `path: /etc/queue/conf.d/cluster.conf`.
    #[serde(default)]
    pub path: Option<Text>,
    /// Settings that keep a server out of every cluster: `alone: --standalone`.
    #[serde(default)]
    pub alone: OneOrMany<Text>,
    /// The roles that form the cluster. Default: all roles.
    #[serde(default)]
    pub role: OneOrMany<Spanned<Name>>,
}

/// A setting without which a container does not start or vote in a cluster. Each row sees the settings that earlier rows add.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[non_exhaustive]
pub struct ProductSetting {
    /// Words of a service's settings, any of which shows that it has the setting: `set-by: [--id, QUEUE_ID]`.
    pub set_by: OneOrMany<Text>,
    /// The setting to advise: `write: QUEUE_ID=${{ index }}`. `SERVICE` stands for the name of the service, and `COUNT`
    /// for the number of its nodes. A subcommand goes to the start of the command.
    pub write: Spanned<Text>,
    /// The place of `write`: `environment`.
    pub into: SettingPlace,
    /// With `into: file`, a new file that the server reads: `path: /etc/queue/conf.d/cluster.conf`.
    #[serde(default)]
    pub path: Option<Text>,
    /// The consequence if the setting is missing: `without: all members have the same id`.
    #[serde(default)]
    pub without: Option<Text>,
    /// The text before `=HOST` in the list of peers, if the value has to match it: `listed-as: server.VALUE`.
    #[serde(default)]
    pub listed_as: Option<Text>,
    /// If `true`, the setting is advised only together with a missing list of peers, because a cluster can work without it.
    #[serde(default)]
    pub with_peers: bool,
    /// Words of other settings that do not work without this one: `needed-by: --replicate`. The row then applies only
    /// with one of them, and also to a service on one node.
    #[serde(default)]
    pub needed_by: OneOrMany<Text>,
    /// The images of built-in products that read the setting: `image: opensearch`. Default: the official image of a
    /// built-in product, and every image of your own product.
    #[serde(default)]
    pub image: OneOrMany<Text>,
    /// The roles that need the setting. Default: all roles.
    #[serde(default)]
    pub role: OneOrMany<Spanned<Name>>,
    /// The row applies only if the service's settings have one of these words.
    #[serde(default)]
    pub when: OneOrMany<Text>,
    /// The row does not apply if the service's settings have one of these words.
    #[serde(default)]
    pub unless: OneOrMany<Text>,
}

/// The place of a setting.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum SettingPlace {
    /// A variable, as `NAME=VALUE`.
    Environment,
    /// An option at the end of the command: `--name=VALUE` or `--name VALUE`.
    Command,
    /// A line of the configuration file.
    File,
}

/// A kernel setting or a process limit that a product needs.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[non_exhaustive]
pub struct ProductLimit {
    /// The name of the kernel setting or limit: `vm.max_map_count`, `nofile`.
    pub name: Spanned<Text>,
    /// The recommended value: `65536`. A limit of -1 means unlimited.
    pub value: i64,
    /// The smallest value with which the server starts. Without it, no lint asks for the setting.
    #[serde(default)]
    pub least: Option<i64>,
    /// True if the server keeps the soft limit of open files that it starts with. Java and Go raise it to the hard one.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keeps_soft_limit: bool,
    /// The roles that need it. Default: all roles.
    #[serde(default)]
    pub role: OneOrMany<Spanned<Name>>,
    /// The row applies only if the service's settings have one of these words.
    #[serde(default)]
    pub when: OneOrMany<Text>,
    /// The row does not apply if the service's settings have one of these words.
    #[serde(default)]
    pub unless: OneOrMany<Text>,
}

/// A file that the server must write, or that only the server may read.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[non_exhaustive]
pub struct ProductFile {
    /// The server's requirement: `private`.
    pub must_be: Spanned<FileNeed>,
    /// The settings, options or programs that are followed by the path: `set-by: --key-file`.
    #[serde(default)]
    pub set_by: OneOrMany<Text>,
    /// The paths that apply if no setting names one.
    #[serde(default)]
    pub path: OneOrMany<Text>,
    /// The roles that have the file. Default: all roles.
    #[serde(default)]
    pub role: OneOrMany<Spanned<Name>>,
}

/// A server's requirement for a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum FileNeed {
    /// The server refuses the file if other users can read it.
    Private,
    /// The server stores its state in the file.
    Writable,
}

/// The health checks that tell a ready member from one that only runs.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[non_exhaustive]
pub struct ProductReady {
    /// The state in which a member accepts connections and does not work: `not-while: it is sealed`.
    pub not_while: Text,
    /// The right checks: `{port: 8080, path: /ready}`. The first one that applies is advised.
    pub checks: OneOrMany<Spanned<ProductCheck>>,
    /// Parts of paths and commands that pass in that state, as a TCP check does: `weak: /liveness`.
    #[serde(default)]
    pub weak: OneOrMany<Text>,
    /// If `true`, a service without `health` is reported too.
    #[serde(default)]
    pub required: bool,
    /// The roles that the checks are for. Default: all roles.
    #[serde(default)]
    pub role: OneOrMany<Spanned<Name>>,
}

/// A health check of a product: `port` with `path`, or `command`.
#[derive(Debug, Clone, PartialEq, Eq, Default, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[non_exhaustive]
pub struct ProductCheck {
    /// The port of an HTTP request.
    #[serde(default)]
    #[schemars(with = "Option<PortNumber>")]
    pub port: Option<u16>,
    /// The path of the request.
    #[serde(default)]
    pub path: Option<Text>,
    /// If `true`, the request uses TLS.
    #[serde(default)]
    pub tls: bool,
    /// A shell command.
    #[serde(default)]
    pub command: Option<Text>,
    /// `true` if the check is only for containers, and `false` if it is only for host processes. Default: for both.
    #[serde(default)]
    pub container: Option<bool>,
    /// The check applies only if the service's settings have one of these words.
    #[serde(default)]
    pub when: OneOrMany<Text>,
    /// The check does not apply if the service's settings have one of these words.
    #[serde(default)]
    pub unless: OneOrMany<Text>,
}

/// The way in which a load balancer finds the one member that accepts writes.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[non_exhaustive]
pub struct ProductActive {
    /// The port on which a standby also accepts connections: `5432`.
    #[schemars(with = "PortNumber")]
    pub port: u16,
    /// The health check that only the active member passes: `HTTP:8008/primary`. Leave it out if there is none.
    #[serde(default)]
    pub health_check: Option<crate::scalar::HealthTarget>,
    /// A shell command that succeeds only on the active member. `deploy` runs it in the container, or on the host as root.
    #[serde(default)]
    pub command: Option<Text>,
    /// The paths that a standby passes as well as the active member.
    #[serde(default)]
    pub weak: OneOrMany<Text>,
    /// Words of the settings that show a standby. `active-passive: true` does so too. Default: there always is one.
    #[serde(default)]
    pub when: OneOrMany<Text>,
}
