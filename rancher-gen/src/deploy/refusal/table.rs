//! The one table of refusals. It gives the values of `--accept`, the installer's lists and the table in the manual.
//!
//! After an edit, run: `UPDATE=1 cargo test -p rancher-gen --lib refusal::`

/// The way to go on in spite of a refusal. The text of `--accept` names the risk that the user takes.
#[derive(Debug, Clone, Copy)]
pub(super) enum Acceptance {
    /// The cause has to be removed.
    Nothing,
    /// An option that names a service, a node or a backup.
    Option(#[cfg_attr(not(test), expect(dead_code, reason = "only the manual has it"))] &'static str),
    /// `--accept`, which the planner reads.
    Planner(&'static str),
    /// `--accept`, which the installer reads.
    Node(&'static str),
    /// Like `Node`, or `--force`. No new refusal belongs here, because scripts pass `--force` without knowing about it.
    NodeOrForce(&'static str),
    /// Like `NodeOrForce`, but only for `install.sh` by hand.
    ByHand(#[cfg_attr(not(test), expect(dead_code, reason = "only the installer has it"))] &'static str),
}

macro_rules! refusals {
    ($($name:ident { id: $id:literal, cause: $cause:literal, acceptance: $acceptance:expr },)*) => {
        /// A kind of [`Obstacle`](super::Obstacle).
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
        #[non_exhaustive]
        pub enum Refusal {
            $(#[doc = concat!("The id `", $id, "`.")] $name,)*
        }

        impl Refusal {
            /// All kinds.
            pub const ALL: &[Self] = &[$(Self::$name,)*];

            /// Returns its name in messages, in JSON and for `--accept`.
            #[must_use]
            pub const fn id(self) -> &'static str {
                match self { $(Self::$name => $id,)* }
            }

            /// Returns its cause in Markdown, for the manual.
            #[cfg(test)]
            pub(super) const fn cause(self) -> &'static str {
                match self { $(Self::$name => $cause,)* }
            }

            pub(super) const fn acceptance(self) -> Acceptance {
                match self { $(Self::$name => $acceptance,)* }
            }
        }
    };
}

refusals! {
    OtherCluster {
        id: "other-cluster",
        cause: "A node belongs to [another cluster](#clusters).",
        acceptance: Acceptance::Option("`--adopt NODE`")
    },
    CopiedMachine {
        id: "copied-machine",
        cause: "A node is a [clone of an installed machine](#machines).",
        acceptance: Acceptance::Option("`--adopt NODE`")
    },
    Unreachable {
        id: "unreachable",
        cause: "A node does not answer.",
        acceptance: Acceptance::Option("`--skip NODE`")
    },
    NodeFailed {
        id: "node-failed",
        cause: "The installer of a node has failed. The reason has its message.",
        acceptance: Acceptance::Nothing
    },
    Locked {
        id: "locked",
        cause: "Another deployment is running, or has run since a rollback chose its version.",
        acceptance: Acceptance::Option("`--take-lock`")
    },
    MissingSecret {
        id: "missing-secret",
        cause: "A secret has no value on a node, and `--secrets` does not have it.",
        acceptance: Acceptance::Nothing
    },
    DataGone {
        id: "data-gone",
        cause: "A service's [data is gone](#data). If no other member has it, [`restore`](../operation/backups.md#restore) brings it back.",
        acceptance: Acceptance::Option("`--leave SERVICE`")
    },
    DataElsewhere {
        id: "data-elsewhere",
        cause: "A service's data is [on another node](../operation/deployments.md#a-service-moves-with-its-data), or in another folder.",
        acceptance: Acceptance::Option("`--move SERVICE` or `--leave SERVICE`")
    },
    DataOutdated {
        id: "data-outdated",
        cause: "A service's folder is an old or incomplete copy.",
        acceptance: Acceptance::Option("`--leave SERVICE`")
    },
    DataFormat {
        id: "data-format",
        cause: "The new version or host name of a database does not fit its files.",
        acceptance: Acceptance::Option("`--upgrade SERVICE` or `--leave SERVICE`")
    },
    RestoreUnfinished {
        id: "restore-unfinished",
        cause: "A [restore](../operation/backups.md#restore) was interrupted.",
        acceptance: Acceptance::Option("`--leave SERVICE`")
    },
    BackupChoice {
        id: "backup-choice",
        cause: "There is no such backup, several clusters have made them, or the newest one can be of an empty or a reset server.",
        acceptance: Acceptance::Option("`--backup ID`")
    },
    BuildFailed {
        id: "build-failed",
        cause: "An image cannot be [built or pushed](../operation/releases.md#build-from-source).",
        acceptance: Acceptance::Nothing
    },
    JobSkipped {
        id: "job-skipped",
        cause: "A service waits for a job whose nodes are all skipped, and that [no other node can run](../configuration/jobs.md#while-a-node-is-down).",
        acceptance: Acceptance::Nothing
    },
    CachePassword {
        id: "cache-password",
        cause: "A rollback would give the clients of a cache on AWS its earlier password.",
        acceptance: Acceptance::Nothing
    },
    LastInstance {
        id: "last-instance",
        cause: "A service has to stop while it is down on another node.",
        acceptance: Acceptance::Option("`--interrupt SERVICE`")
    },
    Quorum {
        id: "quorum",
        cause: "A [reboot or restart](../operation/maintenance.md) would leave too few members.",
        acceptance: Acceptance::Option("`--interrupt SERVICE`")
    },
    Voters {
        id: "voters",
        cause: "A quorum loses several voters at once.",
        acceptance: Acceptance::Option("`--interrupt SERVICE`")
    },
    Undeployed {
        id: "undeployed",
        cause: "A reboot or restart finds another version than the file, an unfinished deployment, or lost data. A restore or an upgrade does not find its database on its node.",
        acceptance: Acceptance::Nothing
    },
    KubernetesChange {
        id: "kubernetes-change",
        cause: "A running [Kubernetes](../configuration/kubernetes.md#refused-changes) cannot make this change.",
        acceptance: Acceptance::Option("`--interrupt kubernetes`")
    },
    KubernetesState {
        id: "kubernetes-state",
        cause: "The state of Kubernetes does not allow the steps. The reason names the remedy.",
        acceptance: Acceptance::Nothing
    },
    OtherImage {
        id: "other-image",
        cause: "A restore would also deploy other images than the last healthy ones.",
        acceptance: Acceptance::Planner("a restore also deploys images that have not been healthy in this cluster")
    },
    UndoImage {
        id: "undo-image",
        cause: "`restore --undo` would start another image than the one that has written the earlier data.",
        acceptance: Acceptance::Planner("an image starts on data that another image has written")
    },
    OtherBuild {
        id: "other-build",
        cause: "The nodes cannot all get [one build](#images) of an image.",
        acceptance: Acceptance::Planner("each node runs the build that its local tag points to")
    },
    EditedFiles {
        id: "edited-files",
        cause: "A file to replace or remove was edited on the node, or existed before.",
        acceptance: Acceptance::NodeOrForce("installed files that were edited on a node are replaced")
    },
    FirewallRemoval {
        id: "firewall-removal",
        cause: "The new version has no firewall for a node that has one. With this id, `uninstall` also removes the firewall.",
        acceptance: Acceptance::NodeOrForce("a node loses its firewall")
    },
    OtherAuthority {
        id: "other-authority",
        cause: "A new certificate is from another authority than those of the running members.",
        acceptance: Acceptance::NodeOrForce("running members do not trust a new certificate")
    },
    Ufw {
        id: "ufw",
        cause: "ufw is enabled on a node of Kubernetes.",
        acceptance: Acceptance::NodeOrForce("ufw can drop the packets of Kubernetes")
    },
    SharedData {
        id: "shared-data",
        cause: "Another container writes to the data of a service.",
        acceptance: Acceptance::NodeOrForce("another container writes to the same data")
    },
    TakeOverData {
        id: "take-over-data",
        cause: "The data of a container in `takes-over` does not reach its service.",
        acceptance: Acceptance::NodeOrForce("a take-over leaves data behind, or starts a service without it")
    },
    RemovedContainers {
        id: "removed-containers",
        cause: "`--hand-back` finds that old containers are gone.",
        acceptance: Acceptance::ByHand("the node is handed back although old containers are gone")
    },
    OtherToken {
        id: "other-token",
        cause: "The token of Kubernetes is not that of the cluster.",
        acceptance: Acceptance::ByHand("a token of Kubernetes is installed that the cluster does not have")
    },
    StoppedServer {
        id: "stopped-server",
        cause: "A server of Kubernetes was stopped for a restore.",
        acceptance: Acceptance::ByHand("a server of Kubernetes starts that was stopped for a restore")
    },
    MissingMount {
        id: "missing-mount",
        cause: "The source of a read-only mount is not on the node.",
        acceptance: Acceptance::Node("a read-only mount is missing, and becomes an empty folder")
    },
    PortInUse {
        id: "port-in-use",
        cause: "Another program holds a [port](#ports) that a service or HAProxy needs.",
        acceptance: Acceptance::Node("another program holds a port that a service needs")
    },
    LeasedAddress {
        id: "leased-address",
        cause: "A new server of Kubernetes with a virtual address has its own address from DHCP.",
        acceptance: Acceptance::Node("flannel can take the virtual address of Kubernetes")
    },
    BackupDiffers {
        id: "backup-differs",
        cause: "Restored data differs from the facts of its dump.",
        acceptance: Acceptance::Node("restored data differs from the facts of its dump")
    },
    FailedStatements {
        id: "failed-statements",
        cause: "The database [does not accept](../operation/backups.md#a-dump-that-does-not-load) some statements of a dump.",
        acceptance: Acceptance::Node("a restore leaves out the statements of a dump that fail")
    },
    ShorterKeep {
        id: "shorter-keep",
        cause: "A shorter `keep` would delete backups.",
        acceptance: Acceptance::Planner("the next backup deletes the backups that are older than the new `keep`")
    },
    BackupPassword {
        id: "backup-password",
        cause: "The backups or the archive cannot get a [new password](../operation/backups.md#change-the-password).",
        acceptance: Acceptance::Node("the nodes get a password that does not open the backups")
    },
    BackupLogin {
        id: "backup-login",
        cause: "A new key does not open the storage of the backups.",
        acceptance: Acceptance::Node("the nodes get a key that does not open the storage of the backups")
    },
    SharedBackups {
        id: "shared-backups",
        cause: "Backups would get a new password while another cluster, such as a [clone](#machines), uses them.",
        acceptance: Acceptance::Node("another cluster can no longer open the backups")
    },
    DatabasePassword {
        id: "database-password",
        cause: "A container cannot be given a [new password](../configuration/secrets.md#the-password-of-a-database).",
        acceptance: Acceptance::Node("clients get a password that their database may not have")
    },
    SplitPassword {
        id: "split-password",
        cause: "The password of a database or of backups would change while its service moves, is restored or is skipped, or while the nodes have different values.",
        acceptance: Acceptance::Nothing
    },
    DockerRules {
        id: "docker-rules",
        cause: "The [iptables rules of Docker](../operation/between-deployments.md#the-firewall) are gone on a node.",
        acceptance: Acceptance::Planner("containers can fail to start, and to open outbound connections")
    },
    HiddenData {
        id: "hidden-data",
        cause: "A container [sees another folder](../operation/between-deployments.md#the-data) than its node.",
        acceptance: Acceptance::Planner("a replaced container loses access to data in a folder that was renamed or mounted over")
    },
    TunnelClosed {
        id: "tunnel-closed",
        cause: "The firewall would block the [WireGuard tunnel](../guides/private-network.md) that carries the addresses of the nodes.",
        acceptance: Acceptance::Planner("the nodes can lose their connection once their tunnel is idle")
    },
    UnsafeVersion {
        id: "unsafe-version",
        cause: "A new cluster would start with a [version that is known to lose data](../configuration/known-products.md#versions-that-lose-data).",
        acceptance: Acceptance::Planner("a new cluster runs a version that is known to lose data")
    },
    MemberIndex {
        id: "member-index",
        cause: "A member with data would get [another index](../configuration/known-products.md#a-member-keeps-its-id).",
        acceptance: Acceptance::Planner("a member starts with an id that does not match its data")
    },
    JobMoves {
        id: "job-moves",
        cause: "The order of the hosts would give a scheduled job [another node](../configuration/jobs.md#while-a-node-is-down).",
        acceptance: Acceptance::Planner("a run of a scheduled job is repeated or missed")
    },
    OriginalRuns {
        id: "original-runs",
        cause: "A [clone](#machines) would take the place of its original, which still runs.",
        acceptance: Acceptance::Option("`--retire ADDRESS`")
    },
    SharedHeartbeat {
        id: "shared-heartbeat",
        cause: "A [clone](#machines) would send the heartbeat of its original.",
        acceptance: Acceptance::Nothing
    },
    HasBackups {
        id: "has-backups",
        cause: "A new service would [start empty beside its backups](#a-first-installation), or their storage cannot be read.",
        acceptance: Acceptance::Option("`--leave SERVICE`")
    },
    UnsavedData {
        id: "unsaved-data",
        cause: "A deployment, a restart or a reboot would stop a Redis or Valkey that cannot save, or that does not respond to this check in time.",
        acceptance: Acceptance::Planner("Redis or Valkey loses the keys written since its last save")
    },
    Members {
        id: "members",
        cause: "A change of [members](../configuration/postgresql.md#members) needs a majority that is missing or would be lost, or removes the member with the newest data.",
        acceptance: Acceptance::Nothing
    },
    FailingSite {
        id: "failing-site",
        cause: "After the last step, a site [does not answer as its rules imply](../configuration/domains.md#the-check-after-a-deployment).",
        acceptance: Acceptance::Planner("the version is recorded as healthy although its site fails")
    },
    MovedPort {
        id: "moved-port",
        cause: "A site would take the [host port](../configuration/domains.md#the-load-balancer-sites) of a running site, whose requests could reach it meanwhile.",
        acceptance: Acceptance::Nothing
    },
    LostWrites {
        id: "lost-writes",
        cause: "A member of a database that [may lack confirmed writes](../configuration/postgresql.md#no-member-becomes-the-leader) would lead, or the only member with some would be rebuilt.",
        acceptance: Acceptance::Planner("a database continues without writes that it has confirmed")
    },
    LostMajority {
        id: "lost-majority",
        cause: "Most members of a database are gone, and it can be [rebuilt from the last one](../configuration/postgresql.md#two-servers-are-gone).",
        acceptance: Acceptance::Planner("a database is rebuilt from its last member, and its former members must never start again")
    },
    UndeclaredTraffic {
        id: "undeclared-traffic",
        cause: "[`container-firewall: enforce`](../configuration/container-firewall.md) would block a connection that a node has recorded.",
        acceptance: Acceptance::Node("recorded connections of containers are blocked")
    },
    PasswordUsers {
        id: "password-users",
        cause: "[sshd would accept only keys](../operation/operating-system.md#ssh-passwords), and a user of a node needs a password or a second factor, or has no key that sshd accepts.",
        acceptance: Acceptance::Planner("users who need a password or a second factor can no longer log in")
    },
    StaleCheckout {
        id: "stale-checkout",
        cause: "Your Git checkout lacks the commit of the last deployment. A shallow clone cannot compare commits.",
        acceptance: Acceptance::Planner("the changes of a newer deployment are undone")
    },
    OldSecret {
        id: "old-secret",
        cause: "A secret would return to one of its last five values, so your secrets file may be out of date.",
        acceptance: Acceptance::Planner("a secret that was replaced is in use again")
    },
    NoBackup {
        id: "no-backup",
        cause: "A service has [data without a backup](../operation/backups.md#data-without-a-backup), and the file does not say that it needs none.",
        acceptance: Acceptance::Nothing
    },
    NoAlerts {
        id: "no-alerts",
        cause: "A failed backup would go unnoticed, because the file has neither [`alerts`](../operation/alerts.md) nor `alerts: none`.",
        acceptance: Acceptance::Nothing
    },
}

impl Refusal {
    pub(in crate::deploy) fn with_id(id: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|refusal| refusal.id() == id)
    }

    /// Returns the risk that its id in [`Options::accept`](crate::deploy::Options::accept) takes, if it can stand there.
    pub(crate) const fn accepted_risk(self) -> Option<&'static str> {
        match self.acceptance() {
            Acceptance::Planner(risk) | Acceptance::Node(risk) | Acceptance::NodeOrForce(risk) => Some(risk),
            Acceptance::Nothing | Acceptance::Option(_) | Acceptance::ByHand(_) => None,
        }
    }

    pub(in crate::deploy) const fn is_accepted_by_planner(self) -> bool {
        matches!(self.acceptance(), Acceptance::Planner(_))
    }
}
