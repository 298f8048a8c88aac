//! The defaults that an edition has changed. Code asks for such a default by its name, and never compares editions.

use super::{Known, Service, Topology};
use crate::document::{Deploy, Edition, LoadBalancerKind, Provider};
use crate::scalar::{Distribution, ListenerProtocol};

/// A default that would change a running node or resource, so that only files of a later edition have it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum EditionDefault {
    /// The bucket for the nodes' files removes the parts of interrupted uploads.
    AbortUploads,
    /// The units of keepalived and RKE2 have no inline script.
    UnitScripts,
    /// On an Application Load Balancer, the priority of a site's rule follows from its domain.
    FixedRulePriorities,
    /// HAProxy offers only the ciphers of Mozilla's intermediate profile.
    IntermediateCiphers,
    /// A host process with a `user` can bind its ports below 1024.
    LowPorts,
    /// HAProxy's workers see only an empty folder.
    ProxyChroot,
    /// Outside AWS, the host firewall allows ping from everywhere, at a limited rate.
    Ping,
    /// HAProxy waits a limited time for the start of a request's body, and only then connects to a target.
    BodyTimeLimit,
    /// A drop-in for containerd gives containers the limit of open files that they had before Docker 29.
    OpenFiles,
    /// A container gets the `shm-size` of its product.
    SharedMemory,
    /// Host processes and the rendered units have a [`Sandbox`](super::Sandbox).
    Sandboxes,
    /// `deploy` turns off the password logins of sshd.
    SshKeysOnly,
    /// The installer starts a time service on a node that has none.
    Clock,
    /// `unattended-upgrades` installs updates daily.
    AutomaticUpdates,
}

impl EditionDefault {
    /// All of them, in the order in which they are printed.
    pub const ALL: &[Self] = &[
        Self::AbortUploads,
        Self::UnitScripts,
        Self::FixedRulePriorities,
        Self::IntermediateCiphers,
        Self::LowPorts,
        Self::ProxyChroot,
        Self::Ping,
        Self::BodyTimeLimit,
        Self::OpenFiles,
        Self::SharedMemory,
        Self::Sandboxes,
        Self::SshKeysOnly,
        Self::Clock,
        Self::AutomaticUpdates,
    ];

    /// Returns the first edition that has this default.
    #[must_use]
    pub const fn since(self) -> Edition {
        match self {
            Self::AbortUploads
            | Self::UnitScripts
            | Self::FixedRulePriorities
            | Self::IntermediateCiphers
            | Self::LowPorts
            | Self::ProxyChroot
            | Self::Ping
            | Self::BodyTimeLimit
            | Self::OpenFiles
            | Self::SharedMemory
            | Self::Sandboxes
            | Self::SshKeysOnly
            | Self::Clock
            | Self::AutomaticUpdates => Edition::E2027,
        }
    }

    /// Returns its name in JSON and in the manual.
    #[must_use]
    pub const fn id(self) -> &'static str {
        match self {
            Self::AbortUploads => "abort-uploads",
            Self::UnitScripts => "unit-scripts",
            Self::FixedRulePriorities => "fixed-rule-priorities",
            Self::IntermediateCiphers => "intermediate-ciphers",
            Self::LowPorts => "low-ports",
            Self::ProxyChroot => "proxy-chroot",
            Self::Ping => "ping",
            Self::BodyTimeLimit => "body-time-limit",
            Self::OpenFiles => "open-files",
            Self::SharedMemory => "shared-memory",
            Self::Sandboxes => "sandboxes",
            Self::SshKeysOnly => "ssh-keys-only",
            Self::Clock => "clock",
            Self::AutomaticUpdates => "automatic-updates",
        }
    }

    /// Returns its effect, as a sentence without a full stop.
    #[must_use]
    pub const fn effect(self) -> &'static str {
        match self {
            Self::AbortUploads => "the bucket for the nodes' files removes the parts of interrupted uploads",
            Self::UnitScripts => {
                "the units of keepalived and RKE2 run script files in place of inline commands"
            }
            Self::FixedRulePriorities => {
                "on AWS, a new site, path or redirect leaves the listener rules of the others alone"
            }
            Self::IntermediateCiphers => {
                "the proxy refuses clients that lack the ciphers of Mozilla's intermediate profile"
            }
            Self::LowPorts => "a host process with a `user` can bind its ports below 1024",
            Self::ProxyChroot => "the proxy cannot read the node's files once it has started",
            Self::Ping => "the nodes answer ping from everywhere, at a limited rate",
            Self::BodyTimeLimit => "the proxy refuses a request whose first 32 KiB do not arrive in time",
            Self::OpenFiles => "containers can open a million files, from their next start",
            Self::SharedMemory => "containers get the `shm-size` that their product needs",
            Self::Sandboxes => {
                "host processes cannot change the kernel, /etc or /usr, unless they are `privileged`"
            }
            Self::SshKeysOnly => "sshd accepts only keys, once `deploy` has proven a login",
            Self::Clock => "a node without a time service gets one",
            Self::AutomaticUpdates => {
                "the nodes install security updates daily, except for Docker, databases and voters"
            }
        }
    }

    /// Returns whether it makes a difference to this topology.
    #[must_use]
    pub fn concerns(self, topology: &Topology) -> bool {
        match self {
            Self::AbortUploads => *topology.deploy == Deploy::SystemsManager && !topology.nodes.is_empty(),
            Self::UnitScripts => {
                topology.haproxies().any(|(_, haproxy)| haproxy.virtual_address().is_some())
                    || topology
                        .kubernetes
                        .as_ref()
                        .is_some_and(|cluster| cluster.distribution == Distribution::Rke2)
            }
            Self::FixedRulePriorities => (topology.load_balancers.iter())
                .filter(|balancer| *balancer.kind == LoadBalancerKind::Application)
                .flat_map(|balancer| &balancer.listeners)
                .any(super::Listener::has_rules_for_fixed_priorities),
            Self::IntermediateCiphers => topology
                .haproxies()
                .flat_map(|(id, _)| &topology[id].listeners)
                .any(|listener| listener.listen.protocol.needs_certificate()),
            Self::LowPorts => {
                topology.services.iter().any(|service| topology.low_port_without_root(service).is_some())
            }
            Self::ProxyChroot => topology.haproxies().next().is_some(),
            Self::Ping => *topology.network.provider != Provider::Aws && !topology.nodes.is_empty(),
            Self::BodyTimeLimit => {
                topology.haproxies().flat_map(|(id, _)| &topology[id].listeners).any(|listener| {
                    matches!(listener.listen.protocol, ListenerProtocol::Http | ListenerProtocol::Https)
                })
            }
            Self::OpenFiles => topology.node_ids().any(|node| topology.pool_of(node).has_containerd_unit()),
            Self::SharedMemory => topology.services.iter().any(leaves_shared_memory_to_product),
            Self::Sandboxes => topology.node_ids().any(|node| topology.pool_of(node).supports_sandboxes()),
            Self::SshKeysOnly => *topology.deploy == Deploy::Ssh && !topology.nodes.is_empty(),
            Self::Clock => !topology.nodes.is_empty(),
            Self::AutomaticUpdates => topology.node_ids().any(|node| topology.pool_of(node).has_apt()),
        }
    }
}

impl Topology {
    /// Returns whether the file's edition has a default.
    #[must_use]
    pub fn has_default(&self, default: EditionDefault) -> bool {
        default.since() <= *self.edition
    }

    /// Returns whether the file's edition has a default, and it makes a difference to this topology.
    #[must_use]
    pub fn uses_default(&self, default: EditionDefault) -> bool {
        self.has_default(default) && default.concerns(self)
    }
}

fn leaves_shared_memory_to_product(service: &Service) -> bool {
    let Some(product) = &service.product else { return false };
    let is_written =
        service.options.shm_size.is_some() && product.additions.iter().all(|(key, _)| *key != "shm-size");
    service.is_container() && product.facts.shm_size.is_some() && !is_written
}

pub(crate) fn resolve(written: Option<Edition>) -> Known<Edition> {
    Known::or(written, || Edition::E2026, "a file without `edition` keeps the defaults of 0.1.5")
}
