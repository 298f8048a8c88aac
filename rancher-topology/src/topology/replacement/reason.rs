//! The table of the reasons against the best way to replace a container. The manual's table is generated from it.

use std::fmt;

/// A reason why a container stops first or starts twice. `Display` prints the words that follow "because".
///
/// The first ones follow from the topology file. A deployment finds those from `Restart` on, and only a node those from `OldCompose` on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum ReplacementReason {
    /// It has neither a `domain` nor `update`.
    NotASite,
    /// It has `update: stop-first`.
    Written,
    /// It is a job.
    Job,
    /// It is no container.
    HostProcess,
    /// Another service starts it.
    Starter,
    /// It is a database.
    Database,
    /// Its instances form a cluster.
    Cluster,
    /// It uses the network of the host.
    HostNetwork,
    /// It shares a network namespace.
    SharedNamespace,
    /// It has a fixed address.
    FixedAddress,
    /// It has its own `certificate`.
    OwnCertificate,
    /// It has no health check.
    NoHealthCheck,
    /// The load balancer of AWS keeps its connections to a target.
    AwsBalancer,
    /// It has a writable volume.
    WritableVolume,
    /// It has no `domain` behind `haproxy`.
    NoSiteProxy,
    /// A load balancer needs its fixed host port.
    OtherListener,
    /// The Docker of its node has no Compose plugin.
    NoComposePlugin,
    /// A container on its node has `network-of`.
    NeighbourSharesNamespace,
    /// The file uses every port that could be its second one.
    PortsTaken,
    /// `security-groups` do not allow its second port.
    PortBlocked(u16),
    /// Its replicas are `sticky`.
    Sticky,
    /// The `health-check` of the proxy differs from its probe.
    OtherHealthCheck,
    /// It has a written `publish`.
    WrittenPort,
    /// A declared client connects to its host port.
    DirectClients,
    /// A container on its node connects to its name.
    ClientsByName,
    /// Clients could find it by another name before it is healthy.
    Aliases,
    /// A program on its node could act on its labels before it is healthy.
    Labels,
    /// Its log driver would keep the name of the stand-in.
    LogDriver,
    /// A restart keeps its container.
    Restart,
    /// The old container still uses files that change.
    FilesChange,
    /// It has to restart for another port, or for the new address of a server.
    DueRestart,
    /// An interrupted installation may have replaced it already.
    Interrupted,
    /// Its probe changes.
    ProbeChanges,
    /// Its host ports, or their clients, change.
    PortsChange,
    /// The unit that creates its node's Docker networks changes.
    NetworksChange,
    /// It has to restart together with a server that changes.
    ServerChanges,
    /// A proxy does not know its second port yet.
    ProxyNotReady,
    /// The old container is not healthy.
    NotHealthy,
    /// Its image has an anonymous volume.
    AnonymousVolume,
    /// Its node lacks the memory for a second container.
    LowMemory {
        /// The MiB that a second container needs.
        needed: u64,
        /// The MiB that are left.
        available: u64,
    },
    /// Compose would not recognise its container.
    OldCompose,
    /// Its template of compose.yaml fixes its host port.
    FixedPort,
    /// Docker or Compose cannot copy its definition.
    NoCopy,
}

/// The effect of a reason. Replicas can also stop one after another, unless the file says `update: start-first`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Drawback {
    /// The old container stops before the new one starts.
    StopsFirst,
    /// The temporary container shares the first port. Replicas stop first.
    NoSecondPort,
    /// The same, but a single container never has this reason.
    OnlyForReplicas,
    /// The regular container has to serve again, so the new version starts twice. Replicas stop first.
    NeedsFirstContainer,
    /// Replicas start twice too.
    StartsTwice,
}

struct Row {
    id: &'static str,
    drawback: Drawback,
    cause: &'static str,
    remedy: Option<&'static str>,
}

impl ReplacementReason {
    /// All reasons, in the order of the manual. The numbers in them are 0.
    pub const ALL: &[Self] = &[
        Self::NotASite,
        Self::Written,
        Self::Job,
        Self::HostProcess,
        Self::Starter,
        Self::Database,
        Self::Cluster,
        Self::HostNetwork,
        Self::SharedNamespace,
        Self::FixedAddress,
        Self::OwnCertificate,
        Self::NoHealthCheck,
        Self::AwsBalancer,
        Self::WritableVolume,
        Self::NoSiteProxy,
        Self::OtherListener,
        Self::NoComposePlugin,
        Self::NeighbourSharesNamespace,
        Self::PortsTaken,
        Self::PortBlocked(0),
        Self::Sticky,
        Self::OtherHealthCheck,
        Self::WrittenPort,
        Self::DirectClients,
        Self::ClientsByName,
        Self::Aliases,
        Self::Labels,
        Self::LogDriver,
        Self::Restart,
        Self::FilesChange,
        Self::DueRestart,
        Self::Interrupted,
        Self::ProbeChanges,
        Self::PortsChange,
        Self::NetworksChange,
        Self::ServerChanges,
        Self::ProxyNotReady,
        Self::NotHealthy,
        Self::AnonymousVolume,
        Self::LowMemory { needed: 0, available: 0 },
        Self::OldCompose,
        Self::FixedPort,
        Self::NoCopy,
    ];

    /// Returns its name in JSON and in the manual.
    #[must_use]
    pub const fn id(self) -> &'static str {
        self.row().id
    }

    /// Returns the effect on the replacement.
    #[must_use]
    pub const fn drawback(self) -> Drawback {
        self.row().drawback
    }

    /// Returns the words that follow "because", without the numbers that `Display` adds.
    #[must_use]
    pub const fn cause(self) -> &'static str {
        self.row().cause
    }

    /// Returns the change that removes this reason, as an instruction without a full stop.
    #[must_use]
    pub const fn remedy(self) -> Option<&'static str> {
        self.row().remedy
    }

    #[rustfmt::skip]
    const fn row(self) -> Row {
        use Drawback::{NeedsFirstContainer, NoSecondPort, OnlyForReplicas, StartsTwice, StopsFirst};
        let (id, drawback, cause, remedy) = match self {
            Self::NotASite => ("no-update", StopsFirst, "it has neither a `domain` nor `update`",
                Some("write `update: start-first` if two containers may run side by side")),
            Self::Written => ("stop-first", StopsFirst, "it has `update: stop-first`", None),
            Self::Job => ("job", StopsFirst, "it is a job", None),
            Self::HostProcess => ("host-process", StopsFirst, "it is no container", None),
            Self::Starter => ("starter", StopsFirst, "another service starts it", None),
            Self::Database => ("database", StopsFirst, "it is a database", None),
            Self::Cluster => ("cluster", StopsFirst, "its instances form a cluster", None),
            Self::HostNetwork => ("host-network", StopsFirst, "it uses the network of the host",
                Some("remove `network: host`")),
            Self::SharedNamespace => ("shared-namespace", StopsFirst, "it shares a network namespace",
                Some("remove `network-of`")),
            Self::FixedAddress => ("fixed-address", StopsFirst, "it has a fixed address",
                Some("remove `address`")),
            Self::OwnCertificate => ("own-certificate", StopsFirst, "it has its own `certificate`",
                Some("let the proxy end TLS, and remove `certificate`")),
            Self::NoHealthCheck => ("no-health-check", StopsFirst, "it has no health check",
                Some("add one, such as `health: /up`")),
            Self::AwsBalancer => ("aws", StopsFirst, "the load balancer of AWS keeps its connections to a target", None),
            Self::WritableVolume => ("writable-volume", StopsFirst, "it has a writable volume",
                Some("write `update: start-first` if two containers may write there at once, as with uploads")),
            Self::NoSiteProxy => ("no-site-proxy", NoSecondPort, "it has no `domain` behind HAProxy", None),
            Self::OtherListener => ("other-listener", NoSecondPort, "a load balancer needs its fixed host port",
                Some("forward only HTTP to it, at one port that also gets the health check")),
            Self::NoComposePlugin => ("no-compose-plugin", NoSecondPort, "the Docker of its node has no Compose plugin",
                Some("use a newer `engine`")),
            Self::NeighbourSharesNamespace => ("neighbour-network-of", NoSecondPort, "a container on its node has `network-of`",
                Some("move that container to another node")),
            Self::PortsTaken => ("ports-taken", NoSecondPort, "the file uses every port that could be its second one",
                Some("leave most ports from 10000 to 19999 free")),
            Self::PortBlocked(_) => ("port-blocked", NoSecondPort, "`security-groups` do not allow its second port",
                Some("repeat the rules of its first port for that port")),
            Self::Sticky => ("sticky", OnlyForReplicas, "its replicas are `sticky`",
                Some("share the sessions among the replicas, and remove `sticky`")),
            Self::OtherHealthCheck => ("other-health-check", OnlyForReplicas, "the `health-check` of the proxy differs from its probe",
                Some("give both the same path and host")),
            Self::WrittenPort => ("written-port", NeedsFirstContainer, "it has a written `publish`",
                Some("remove `publish`, which can interrupt it once")),
            Self::DirectClients => ("direct-clients", NeedsFirstContainer, "a declared client connects to its host port",
                Some("let that client connect through the proxy")),
            Self::ClientsByName => ("clients-by-name", NeedsFirstContainer, "a container on its node connects to its name",
                Some("let that client connect through the proxy")),
            Self::Aliases => ("aliases", StartsTwice, "clients could find it by another name before it is healthy",
                Some("remove `aliases`, `container-name` and `naming`")),
            Self::Labels => ("labels", StartsTwice, "a program on its node could act on its labels before it is healthy",
                Some("remove its `labels`")),
            Self::LogDriver => ("log-driver", StartsTwice, "its log driver would keep the name of the stand-in",
                Some("use the driver `json-file` or `local`")),
            Self::Restart => ("restart", NeedsFirstContainer, "a restart keeps its container", None),
            Self::FilesChange => ("files-change", StartsTwice, "the old container still uses files that change", None),
            Self::DueRestart => ("due-restart", StopsFirst, "it has to restart for another port, or for the new address of a server", None),
            Self::Interrupted => ("interrupted", StartsTwice, "an interrupted installation may have replaced it already", None),
            Self::ProbeChanges => ("probe-changes", OnlyForReplicas, "its probe changes", None),
            Self::PortsChange => ("ports-change", StopsFirst, "its host ports, or their clients, change", None),
            Self::NetworksChange => ("networks-change", StopsFirst, "the unit that creates its node's Docker networks changes", None),
            Self::ServerChanges => ("server-changes", StopsFirst, "it has to restart together with a server that changes",
                Some("release that server first")),
            Self::ProxyNotReady => ("proxy-not-ready", StopsFirst, "a proxy does not know its second port yet",
                Some("deploy the current image to all nodes first")),
            Self::NotHealthy => ("not-healthy", StopsFirst, "the old container is not healthy", None),
            Self::AnonymousVolume => ("anonymous-volume", StopsFirst, "its image has an anonymous volume",
                Some("name it in `volumes`, and write `update: start-first`")),
            Self::LowMemory { .. } => ("low-memory", StopsFirst, "its node lacks the memory for a second container", None),
            Self::OldCompose => ("old-compose", StartsTwice, "Compose would not recognise its container",
                Some("install Compose 2.18 or later")),
            Self::FixedPort => ("fixed-port", StartsTwice, "its template of compose.yaml fixes its host port",
                Some("repeat your edits in today's template")),
            Self::NoCopy => ("no-copy", StartsTwice, "Docker or Compose cannot copy its definition", None),
        };
        Row { id, drawback, cause, remedy }
    }
}

impl fmt::Display for ReplacementReason {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::PortBlocked(port) => write!(formatter, "{} {port}", self.cause()),
            Self::LowMemory { needed, available } => write!(
                formatter,
                "a second container needs about {needed} MiB, and the node has {available} MiB left"
            ),
            _ => formatter.write_str(self.cause()),
        }
    }
}
