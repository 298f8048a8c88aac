//! The options with which Docker runs a container, its secret files and its named volumes.

use super::{EnvironmentValue, InstanceId, Known, NodeId, Probe, Service, Topology};
use crate::provider::arn::ecr_repository;
use crate::scalar::{Cpus, Duration, FileMode, FileOwner, Key, Memory, Name, Ulimit};

/// The options of a service's containers. The image or Docker decides each option that is not set.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
#[non_exhaustive]
pub struct ContainerOptions {
    /// The keys of the service's labels into which the node inserts secrets.
    pub secret_labels: Vec<crate::scalar::Key>,
    /// The replacement for the image's entrypoint. An empty list removes the entrypoint.
    pub entrypoint: Option<Vec<String>>,
    /// The host name, with references as written.
    pub hostname: Option<String>,
    /// Files on the node with further environment variables.
    pub env_files: Vec<String>,
    /// Added capabilities, in upper case and without `CAP_`.
    pub cap_add: Vec<String>,
    /// Dropped capabilities, in the same form.
    pub cap_drop: Vec<String>,
    /// Security options, in Docker's syntax.
    pub security_opt: Vec<String>,
    /// `true` if the root file system is read-only.
    pub read_only: bool,
    /// The hard memory limit.
    pub mem_limit: Option<Memory>,
    /// The soft memory limit.
    pub mem_reservation: Option<Memory>,
    /// The size of `/dev/shm`.
    pub shm_size: Option<Memory>,
    /// The limit of processor time.
    pub cpus: Option<Cpus>,
    /// Ulimits by name, in lower case.
    pub ulimits: Vec<(String, Ulimit)>,
    /// Kernel parameters of the container's namespaces.
    pub sysctls: Vec<(Key, String)>,
    /// Further entries of `/etc/hosts`: a name, and an address or `host-gateway`.
    pub extra_hosts: Vec<(String, String)>,
    /// The number of entries at the end of `extra_hosts` that come from the product.
    pub(crate) member_hosts: usize,
    /// The names in `extra_hosts` that follow from `traffic-to`, each with the node on which Docker resolves it itself.
    pub(crate) remote_hosts: Vec<(String, Option<NodeId>)>,
    /// The signal that stops the container: `SIGINT`.
    pub stop_signal: Option<String>,
    /// The time between the stop signal and `SIGKILL`, in whole seconds.
    pub stop_grace_period: Option<Duration>,
    /// The platform of the image: `linux/amd64`.
    pub platform: Option<String>,
    /// The container runtime.
    pub runtime: Option<String>,
    /// The secrets that are mounted as files.
    pub secrets: Vec<SecretFile>,
    /// The owner for whom the installer creates [`Service::writable_folders`]. Otherwise Docker creates them for root.
    pub volume_owner: Option<Known<FileOwner>>,
    /// The limit of open files that the product in a container needs, if `ulimits` has none. The installer raises it for
    /// the whole node instead.
    pub needed_open_files: Option<Ulimit>,
    /// The name of the container, if it is not named after the service.
    pub container_name: Option<Name>,
    /// Further host names in all networks of the container.
    pub aliases: Vec<Name>,
    /// Fixed addresses, each in one of the service's bridges.
    pub addresses: Vec<std::net::IpAddr>,
    /// The number of restarts after which Docker gives up.
    pub restart_limit: Option<u16>,
    /// `true` if the health check of the image is turned off.
    pub without_health_check: bool,
    /// The options that only Docker interprets, by their keys in the topology file.
    pub(crate) plain: Vec<(&'static str, OptionValue)>,
}

/// A secret that containers read from a file.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct SecretFile {
    /// The name of the secret.
    pub secret: Name,
    /// The absolute path in the container.
    pub path: String,
    /// The permissions.
    pub mode: Known<FileMode>,
    /// The owner.
    pub owner: Known<FileOwner>,
}

/// The value of a container option, as text.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum OptionValue {
    /// A flag that is set.
    True,
    /// A single value.
    One(String),
    /// A list. The entries of a mapping have the form `NAME=VALUE`.
    List(Vec<String>),
}

impl OptionValue {
    /// Returns the value as a list.
    #[must_use]
    pub fn into_words(self) -> Vec<String> {
        match self {
            Self::True => vec!["true".to_owned()],
            Self::One(word) => vec![word],
            Self::List(words) => words,
        }
    }
}

impl ContainerOptions {
    /// Returns the options that Compose takes as they are, by their keys in the topology file.
    #[must_use]
    pub fn stated(&self) -> Vec<(&'static str, OptionValue)> {
        fn one(value: Option<impl ToString>) -> Option<OptionValue> {
            value.map(|value| OptionValue::One(value.to_string()))
        }
        fn pairs(all: &[(impl std::fmt::Display, impl std::fmt::Display)], sign: char) -> Vec<String> {
            all.iter().map(|(name, value)| format!("{name}{sign}{value}")).collect()
        }
        let list = |words: &[String]| (!words.is_empty()).then(|| OptionValue::List(words.to_vec()));
        let all = [
            ("entrypoint", self.entrypoint.clone().map(OptionValue::List)),
            ("hostname", one(self.hostname.as_ref())),
            ("env-file", list(&self.env_files)),
            ("cap-add", list(&self.cap_add)),
            ("cap-drop", list(&self.cap_drop)),
            ("security-opt", list(&self.security_opt)),
            ("read-only", self.read_only.then_some(OptionValue::True)),
            ("mem-limit", one(self.mem_limit)),
            ("mem-reservation", one(self.mem_reservation)),
            ("shm-size", one(self.shm_size)),
            ("cpus", one(self.cpus)),
            ("ulimits", list(&pairs(&self.ulimits, '='))),
            ("sysctls", list(&pairs(&self.sysctls, '='))),
            ("extra-hosts", list(&pairs(&self.extra_hosts, ':'))),
            ("stop-signal", one(self.stop_signal.as_ref())),
            ("stop-grace-period", one(self.stop_grace_period)),
            ("platform", one(self.platform.as_ref())),
            ("runtime", one(self.runtime.as_ref())),
        ];
        all.into_iter()
            .filter_map(|(key, value)| Some((key, value?)))
            .chain(self.plain.iter().cloned())
            .collect()
    }

    /// Like [`Self::stated`], with the references in `entrypoint` and `hostname` expanded for a node.
    #[must_use]
    pub fn stated_on(&self, topology: &Topology, node: NodeId) -> Vec<(&'static str, OptionValue)> {
        let mut own = self.clone();
        for text in own.entrypoint.iter_mut().flatten().chain(&mut own.hostname) {
            *text = topology.text_on(node, text);
        }
        // A server that binds its own host name needs the container's address, which Docker enters.
        let mut members = own.extra_hosts.split_off(own.extra_hosts.len().saturating_sub(own.member_hosts));
        members.retain(|(name, _)| Some(name) != own.hostname.as_ref());
        own.extra_hosts.append(&mut members);
        own.extra_hosts
            .retain(|(name, _)| !self.remote_hosts.iter().any(|own| own.0 == *name && own.1 == Some(node)));
        // Most clients try only the first address of a name, or wait minutes for it. So a node with a proxy gets no other.
        let node_address = topology[node].address.to_string();
        for (name, _) in &self.remote_hosts {
            if own.extra_hosts.iter().any(|(host, address)| host == name && *address == node_address) {
                own.extra_hosts.retain(|(host, address)| host != name || *address == node_address);
            }
        }
        own.stated()
    }
}

impl Service {
    /// Returns `entrypoint` followed by `command`, as written.
    pub(crate) fn arguments(&self) -> Vec<String> {
        self.options.entrypoint.iter().flatten().chain(&self.command).cloned().collect()
    }

    /// Returns the texts of `entrypoint`, `hostname` and the health command, which can contain references.
    pub fn option_texts(&self) -> impl Iterator<Item = &String> {
        let check = match self.health.as_ref().map(|health| &health.probe) {
            Some(Probe::Command { arguments }) => &arguments[..],
            _ => &[],
        };
        self.options.entrypoint.iter().flatten().chain(&self.options.hostname).chain(check)
    }

    /// Returns the names of the Docker volumes in `volumes`.
    pub fn named_volumes(&self) -> impl Iterator<Item = &str> {
        self.mounts().map(|mount| mount.source).filter(|source| !source.starts_with('/'))
    }

    /// Returns the secrets that a node needs for this service: in variables, in files, within texts and for the
    /// registry. A name can repeat.
    pub fn secrets(&self) -> impl Iterator<Item = &Name> {
        self.secrets_without_files().chain(self.secrets_in_files())
    }

    /// Like [`Self::secrets`], without those that only the login to its registry needs.
    pub fn secrets_of_server(&self) -> impl Iterator<Item = &Name> {
        self.secrets_for_start().chain(self.secrets_in_files())
    }

    /// Returns the secrets that the service needs apart from those within its `files`.
    pub(in crate::topology) fn secrets_without_files(&self) -> impl Iterator<Item = &Name> {
        self.secrets_for_start().chain(self.registry().into_iter().flat_map(Registry::secrets))
    }

    fn secrets_for_start(&self) -> impl Iterator<Item = &Name> {
        let variables = self.environment.iter().filter_map(|(_, value)| match value {
            EnvironmentValue::Secret(name) => Some(name),
            _ => None,
        });
        let files = self.options.secrets.iter().map(|file| &file.secret);
        variables.chain(files).chain(&self.secrets_in_text).chain(&self.secrets_in_manifests)
    }
}

impl Topology {
    /// Returns the region of a container's registry, if the role of its node may pull the image from ECR.
    #[must_use]
    pub fn ecr_region(&self, instance: InstanceId) -> Option<&str> {
        let (region, repository) = ecr_repository(self[self[instance].service].image()?)?;
        self.pool_of(self[instance].node)
            .access
            .as_ref()?
            .repositories
            .contains(&repository)
            .then_some(region)
    }
}

/// The login for a private registry.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Registry {
    /// The host, with its port if the image names one.
    pub host: String,
    /// The user name, or the reference to `user_secret`.
    pub user: String,
    /// The name of the secret that holds the user name.
    pub user_secret: Option<Name>,
    /// The name of the secret that holds the password.
    pub password: Name,
}

impl Registry {
    /// Returns the secrets of the login. Only a pull reads them.
    pub fn secrets(&self) -> impl Iterator<Item = &Name> {
        self.user_secret.iter().chain([&self.password])
    }
}
