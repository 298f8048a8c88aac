//! The `result` line that ends an action of `install.sh`.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use serde::{Deserialize, Serialize};

use super::Output;

/// A node's answer. `templates/install/` writes it, and leaves out the keys without a value.
///
/// The script comes from the same program, so an unknown key is a mistake. It must not pass for a fact that is absent.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "kebab-case")]
#[allow(clippy::struct_excessive_bools, reason = "the facts are independent")]
pub struct Reply {
    /// True if the action changed something, or would change it.
    pub changed: bool,
    pub next: Option<Next>,
    pub notes: Vec<String>,
    pub to_do: Vec<String>,
    /// The lock, if another deployment holds it.
    pub lock: Option<Lock>,

    pub installed: bool,
    pub was_healthy: bool,
    /// Only with `--reboot-need`.
    pub needs_reboot: bool,
    /// Each installed container or process, with the reason why it is not healthy.
    pub health: Vec<(String, Option<String>)>,
    /// The kind, the name and the text of each problem. The alerts come from the same list.
    pub problems: Vec<[String; 3]>,
    /// `used` or `left`, the service and the folder.
    pub data: Vec<[String; 3]>,
    /// The folders that have taken part in a move, and that no service of the node uses since, each with the id of its copy.
    pub copies: Vec<(CopyState, String, String)>,
    /// Each service that was restarted after a crash during the last day, with the number of restarts since its start.
    pub crashes: Vec<(String, u64)>,
    /// The name, the image and the start time of each container.
    pub containers: Vec<[String; 3]>,
    /// The container or process, and the day on which its certificate expires.
    pub certificates: Vec<[String; 2]>,
    pub jobs: Vec<JobState>,
    /// The services that an installation left as they were, because their job had not succeeded.
    pub held: Vec<String>,
    pub cluster: Option<ClusterRecord>,
    /// The installed version as JSON, if `deploy` installed it.
    pub record: Option<String>,
    /// The versions that were healthy on the whole cluster, as JSON.
    pub history: Option<String>,

    /// A digest of the ids of the system and the hardware. Clones can share it.
    pub machine: Option<String>,
    pub addresses: Vec<Ipv4Addr>,
    /// The address of the node in the installed version.
    pub installed_address: Option<Ipv4Addr>,
    /// The name of the installed topology, if the node has containers.
    pub topology: Option<String>,
    pub architecture: String,
    /// The data folders of the new version that are missing or have no files.
    pub empty_data: Vec<String>,
    /// The claimed folders that were removed, or replaced by empty ones.
    pub lost_data: Vec<String>,
    /// Each image of the folder that the node has, with the build that its tag names.
    pub tags: Vec<[String; 2]>,
    /// Each container with its build.
    pub running_builds: Vec<[String; 2]>,
    /// Each build that the node has, with its digest in a registry or an empty text.
    pub builds: Vec<[String; 2]>,
    /// The build that a tag names in its registry.
    pub fetched: Option<String>,
    /// The layers of each image, only for `Action::Layers`.
    pub layers: Vec<Vec<String>>,
    /// Each secret with a short digest of its value and the salt of this run.
    pub secret_digests: Vec<[String; 2]>,
    /// The changed secrets that get a value that they had before.
    pub reverted_secrets: Vec<String>,
    /// The ids of the guards that have refused the action, as `--accept` takes them.
    pub refusals: Vec<String>,

    /// The containers and processes of the new folder.
    pub wanted: Vec<String>,
    /// The jobs of the new folder whose version has not succeeded on this node.
    pub due_jobs: Vec<String>,
    /// The paths of the files that are new or differ.
    pub put: Vec<String>,
    /// The name and the installed text of each compose file that differs.
    pub compose_files: Vec<[String; 2]>,
    /// Each entry of `takes-over` whose containers the installation stops, with their names.
    pub takes_over: Vec<[String; 2]>,
    pub firewall: bool,
    /// True if images or packages are missing.
    pub pull: bool,
    /// True if an earlier installation replaced files, and may not have reached all containers.
    pub interrupted: bool,
    /// Processes with new settings, and services with a new certificate.
    pub restarts: Vec<String>,
    pub reloads: Vec<String>,
    /// Containers that started before their configuration files changed.
    pub outdated: Vec<String>,
    pub missing_secrets: Vec<String>,
    pub changed_secrets: Vec<String>,
    pub removed_images: Vec<String>,
    /// The last lines of a job that has succeeded.
    pub output: String,

    /// The containers and processes that are the active member of their service.
    pub active: Vec<String>,
    /// The targets of this node's `haproxy`, and the targets that an earlier deployment has left out.
    pub targets: Vec<Ipv4Addr>,
    pub drained: Vec<Ipv4Addr>,
    /// The containers that have a stand-in.
    pub stand_ins: Vec<String>,
    /// The containers with `start-first` whose data a stand-in would lack.
    pub with_anonymous_volumes: Vec<String>,
    /// The listeners whose health check a returned target does not pass.
    pub failing_listeners: Vec<String>,

    /// Each domain with the state of its certificate, the day of expiry and the last problem. The texts can be empty.
    pub domains: Vec<(String, CertificateState, String, String)>,
    /// The thumbprint of the key of the ACME account.
    pub acme_account: Option<String>,
    /// The key itself, only for `Action::ExportKey`.
    pub acme_key: String,

    /// The KiB of a folder that can be sent.
    pub size: Option<u64>,
    /// The file system on which a folder can be received, with its free KiB.
    pub room: Option<(String, u64)>,
    /// A digest of the contents of a folder.
    pub checksum: Option<String>,

    /// The backups of one service, the newest first.
    pub snapshots: Vec<Snapshot>,
    pub backup_ages: Vec<(String, BackupAges)>,
    /// The services whose restore has not finished.
    pub restoring: Vec<String>,

    pub kubernetes: Member,

    // Other programs read these: the processes that start, and the paths of the files that go.
    #[serde(rename = "starts")]
    pub(crate) _starts: Vec<String>,
    #[serde(rename = "remove")]
    pub(crate) _remove: Vec<String>,
    /// The message with which the installer has given up.
    pub(crate) error: String,
}

/// The state of a certificate that a proxy orders by ACME.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum CertificateState {
    /// The proxy serves it.
    Valid,
    /// The domain does not lead to the proxies yet, so nothing was ordered.
    WaitingForDns,
    /// The proxy has not tried to order it yet.
    Pending,
    /// The order has failed, or the proxy does not serve its result.
    Failed,
    /// Three quarters of its lifetime have passed without a renewal.
    Overdue,
    /// Its lifetime has ended.
    Expired,
}

/// The ages of a service's backups in seconds, as far as its node knows them.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BackupAges {
    /// The newest backup.
    pub last: Option<u64>,
    /// The newest one that was restored and compared.
    pub proven: Option<u64>,
}

/// A complete backup in a repository.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Snapshot {
    /// Its start, in seconds since 1970.
    pub time: u32,
    pub id: String,
    /// The identity of the data. A replacement has another one.
    pub data: String,
    pub bytes: u64,
}

/// The state of a folder in a move.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum CopyState {
    /// A copy was interrupted.
    Partial,
    /// A copy has arrived.
    Complete,
    /// Another node has newer data.
    Stale,
    /// Version 0.1.2 has copied it to another node, and its service could start again here.
    Unfinished,
}

/// The state of a server or an agent of Kubernetes.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "kebab-case")]
#[allow(clippy::struct_excessive_bools, reason = "the facts are independent")]
pub struct Member {
    /// The installed release. Empty if there is none.
    pub version: String,
    /// True if the machine has the data of a member.
    pub has_joined: bool,
    /// True if it has started without an address to join, and was not seen healthy since.
    pub is_founding: bool,
    /// True if it was stopped for a restore.
    pub is_stopped: bool,
    /// A digest of the cluster's authority.
    pub cluster: Option<String>,
    /// True if the secret differs from the token that this server knows.
    pub token_changes: bool,
    pub snapshots: Vec<String>,
    /// The nodes that this server's API lists. `None` if it does not answer.
    pub nodes: Option<Vec<Registered>>,
    /// True if the cluster runs the charts of the new folder.
    pub has_charts: bool,
}

/// A Node object of Kubernetes.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "kebab-case")]
pub struct Registered {
    pub name: String,
    pub address: String,
    pub is_ready: bool,
    /// The version of its kubelet.
    pub version: String,
    /// True if a deployment has cordoned it.
    pub is_drained: bool,
}

impl Registered {
    /// Returns whether its kubelet has the version of Kubernetes that is in a release.
    pub fn runs(&self, release: &str) -> bool {
        self.version.split('+').next() == release.split('+').next()
    }
}

/// Describes the clusters of Kubernetes that some nodes are in, if these are several.
pub fn split_cluster<'r>(replies: impl Iterator<Item = (&'r str, &'r Reply)>) -> Option<String> {
    let mut clusters = BTreeMap::<&str, Vec<&str>>::new();
    for (name, cluster) in
        replies.filter_map(|(name, reply)| Some((name, reply.kubernetes.cluster.as_deref()?)))
    {
        clusters.entry(cluster).or_default().push(name);
    }
    let groups: Vec<String> = clusters.values().map(|names| names.join(", ")).collect();
    (groups.len() > 1).then(|| {
        format!(
            "The nodes are in different clusters of Kubernetes: {}.\nChoose the cluster to keep, and reinstall the other machines",
            groups.join(" against ")
        )
    })
}

/// An installed job and its last run.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "kebab-case")]
#[allow(clippy::struct_excessive_bools, reason = "the facts are independent")]
pub struct JobState {
    pub name: String,
    /// Empty for a host command.
    pub image: String,
    pub running: bool,
    pub started: Option<String>,
    /// `None` if the run has not ended, or was interrupted.
    pub exit_code: Option<u16>,
    /// True if the run was of another version than the installed one.
    pub other_version: bool,
    /// True if the run was stopped at its time limit.
    pub timed_out: bool,
    /// True if its timer is stopped for a copy of data.
    pub paused: bool,
}

/// The action that has to follow an installation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Next {
    Confirm,
    Restart,
    /// Members of a new quorum wait for members on other nodes.
    Quorum,
}

#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Lock {
    pub holder: String,
    /// The time until it expires.
    pub seconds: u64,
}

/// `cluster.json`, which describes the nodes that cannot answer. The playbook reads and writes it too.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ClusterRecord {
    pub nodes: BTreeMap<String, Ipv4Addr>,
    /// The destinations for ssh that differ from the address.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub ssh: BTreeMap<Ipv4Addr, String>,
    /// The node, the service and the folder, with tabs between them.
    pub data: Vec<String>,
}

/// The reason why a call did not succeed.
#[derive(Debug, Clone)]
pub enum Problem {
    Unreachable(String),
    /// The script failed. Its reply has what it found until then.
    Failed {
        message: String,
        reply: Box<Reply>,
    },
}

impl Problem {
    pub fn failed(message: impl Into<String>) -> Self {
        Self::Failed { message: message.into(), reply: Box::default() }
    }

    /// True if the installer has run, and has given up by itself.
    pub fn is_of_installer(&self) -> bool {
        matches!(self, Self::Failed { reply, .. } if !reply.error.is_empty())
    }

    /// Describes the problem of a node. Further lines are indented.
    pub fn of(&self, node: &str) -> String {
        match self {
            Self::Unreachable(reason) => format!("{node} does not answer: {reason}"),
            Self::Failed { message, .. } => format!("{node}: {}", message.replace('\n', "\n  ")),
        }
    }
}

impl Reply {
    pub fn is_healthy(&self, name: &str) -> bool {
        self.health.iter().any(|(own, why)| own == name && why.is_none())
    }

    /// Returns true if an instance of a service is healthy.
    pub(crate) fn runs(&self, service: &str) -> bool {
        self.health.iter().any(|(name, why)| why.is_none() && service_of(name) == service)
    }

    pub(super) fn read(output: &Output) -> Result<Self, Problem> {
        let lines = output.stderr.lines().map(|line| line.strip_prefix("install.sh: ").unwrap_or(line));
        let message = lines.collect::<Vec<_>>().join("\n");
        let Some(line) = output.stdout.lines().next_back().and_then(|line| line.strip_prefix("result "))
        else {
            let message = if message.is_empty() { "install.sh ended without a result" } else { &message };
            return Err(Problem::failed(message));
        };
        let reply: Self = serde_json::from_str(line).map_err(|error| {
            Problem::failed(format!(
                "its answer cannot be read: {error}. If /var/lib/rancher-gen/cluster.json was edited there, remove it"
            ))
        })?;
        if output.succeeded { Ok(reply) } else { Err(Problem::Failed { message, reply: Box::new(reply) }) }
    }

    /// Returns the containers and processes that are not healthy, with the reasons.
    pub fn unhealthy(&self) -> impl Iterator<Item = (&str, &str)> {
        self.health.iter().filter_map(|(name, reason)| Some((name.as_str(), reason.as_deref()?)))
    }

    /// Returns whether the node claims a folder as the data of a service.
    pub fn claims(&self, service: &str, folder: &str) -> bool {
        self.data.iter().any(|[_, owner, path]| owner == service && path == folder)
    }

    /// Returns the id of a folder's copy if it has this state. The playbook gives its copies an empty id.
    pub fn copy(&self, state: CopyState, folder: &str) -> Option<&str> {
        self.copies.iter().find(|(own, path, _)| *own == state && path == folder).map(|(.., id)| id.as_str())
    }

    pub fn has_copy(&self, state: CopyState, folder: &str) -> bool {
        self.copy(state, folder).is_some()
    }

    /// Returns the build that the tag of an image names on the node.
    pub fn tagged(&self, image: &str) -> Option<&str> {
        self.tags.iter().find(|[own, _]| own == image).map(|[_, id]| id.as_str())
    }

    pub fn has_build(&self, id: &str) -> bool {
        self.builds.iter().any(|[own, _]| own == id)
    }

    /// Returns the build that a container runs.
    pub fn build_of(&self, container: &str) -> Option<&str> {
        self.running_builds.iter().find(|[own, _]| own == container).map(|[_, id]| id.as_str())
    }

    /// Returns the image of a container.
    pub fn image_of(&self, container: &str) -> Option<&str> {
        let image = self.containers.iter().find(|[name, ..]| name == container).map(|[_, image, _]| image);
        let image = image.or_else(|| Some(&self.jobs.iter().find(|job| job.name == container)?.image));
        image.map(String::as_str).filter(|image| !image.is_empty())
    }
}

/// Returns the service of a container, whose name can end in a number: `web_2`.
pub fn service_of(container: &str) -> &str {
    let is_number = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    container.rsplit_once('_').filter(|(_, number)| is_number(number)).map_or(container, |(name, _)| name)
}

/// `deploy` reads real lines as strictly. This also finds the keys that only a rare state has.
#[test]
#[allow(clippy::unwrap_used)]
fn the_installer_reports_exactly_the_keys_of_a_reply() {
    use std::collections::BTreeSet;

    fn keys<T: serde::de::DeserializeOwned>() -> BTreeSet<String> {
        let error = serde_json::from_str::<T>(r#"{"?": 0}"#).err().unwrap().to_string();
        error.split('`').skip(3).step_by(2).map(str::to_owned).collect()
    }
    let script = crate::template::Templates::embedded().render("install/install.sh.j2", &()).unwrap();
    let code =
        script.lines().filter(|line| !line.trim_start().starts_with('#')).collect::<Vec<_>>().join("\n");
    let is_key =
        |word: &&str| !word.is_empty() && word.chars().all(|one| one.is_ascii_lowercase() || one == '-');
    let words: Vec<&str> = code.split_whitespace().collect();
    let functions = ["report", "report_item", "report_text", "report_row", "report_file"];
    let calls = words.windows(2).filter(|pair| functions.contains(&pair[0]));
    let mut reported: BTreeSet<String> =
        calls.map(|pair| pair[1]).filter(is_key).map(str::to_owned).collect();
    // A process that starts, restarts or reloads is reported under the name of that action.
    reported.extend(["starts", "reloads"].map(str::to_owned));
    assert_eq!(reported, keys::<Reply>());

    let code = code.replace("\\\"", "\"");
    let inner = code
        .lines()
        .filter(|line| ["facts", "fields", "names+=", "report lock"].iter().any(|own| line.contains(own)));
    let inner = inner.flat_map(|line| line.split("\":").filter_map(|text| Some(text.rsplit_once('"')?.1)));
    let inner: BTreeSet<String> = inner.filter(is_key).map(str::to_owned).collect();
    assert_eq!(
        inner,
        [keys::<Member>(), keys::<Registered>(), keys::<JobState>(), keys::<Lock>()]
            .into_iter()
            .flatten()
            .collect()
    );
}
