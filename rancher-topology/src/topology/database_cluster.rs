//! A database that runs on the nodes, and fails over between them.

use std::collections::BTreeMap;

use serde::Serialize;

use super::{DatabaseUser, Known, LoadBalancerId, ServiceId, Topology};
use crate::diagnostic::Span;
use crate::document::DatabaseReplication;
use crate::scalar::{Key, Name, Os, Text};

/// The systems with a safe Patroni, and the major version of their PostgreSQL.
const SYSTEMS: [(Os, u32); 2] = [(Os::Debian13, 17), (Os::Ubuntu2604, 18)];

/// A PostgreSQL with `placement`. Its parts are ordinary services and load balancers, so it is not in [`databases`](crate::topology::Parts::databases).
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct DatabaseCluster {
    /// The name, which is also the host name for containers.
    pub name: Name,
    /// The major version of PostgreSQL.
    pub major: u32,
    /// The port of the proxies.
    pub port: u16,
    /// The replication mode, which determines the copies that a commit waits for.
    pub replication: Known<DatabaseReplication>,
    /// The written settings of PostgreSQL.
    pub settings: BTreeMap<String, String>,
    /// The settings that follow from `extensions`, `slots` and `archive`. They replace written ones.
    pub derived_settings: BTreeMap<String, String>,
    /// The sort order of new databases.
    pub locale: Known<String>,
    /// The users for applications.
    pub users: Vec<DatabaseUser>,
    /// Patroni with PostgreSQL. This service has the name of the database.
    pub server: ServiceId,
    /// The etcd in which Patroni elects the leader.
    pub store: ServiceId,
    /// The job that applies the users, extensions and settings.
    pub setup: ServiceId,
    /// The load balancers that lead to the leader. Each node with data or a client has one of them.
    pub proxies: Vec<LoadBalancerId>,
    /// Labels, in file order.
    pub labels: Vec<(Key, String)>,
    /// A short description.
    pub title: Option<Text>,
    pub(crate) engine_span: Span,
}

impl DatabaseCluster {
    /// It tells our data folders from the system's.
    pub const DATA_FOLDER_END: &str = "/rancher-gen";

    /// The port of PostgreSQL itself, behind the proxies.
    pub const SERVER_PORT: u16 = 15432;

    /// The program of the job on its node.
    pub const SETUP_SCRIPT: &'static str = "/etc/patroni/setup.py";

    /// The folder with the program that works beside Patroni.
    pub const MEMBER_PROGRAM: &'static str = "/etc/patroni/member";

    /// Patroni's configuration file. It has no text in the topology, because the outputs render it.
    pub const PATRONI_CONFIG: &'static str = "/etc/patroni/config.yml";

    /// The user with which the replicas log in.
    pub const REPLICATOR: &'static str = "replicator";

    /// Returns the settings with which Patroni founds the cluster.
    #[must_use]
    pub fn patroni_settings(&self) -> PatroniSettings {
        PatroniSettings::new(*self.replication)
    }

    /// Returns the settings of PostgreSQL that a dump can need. A restore loads it before the job applies the others.
    #[must_use]
    pub fn settings_for_restore(&self) -> Vec<(&'static str, &str)> {
        let mut settings = Vec::new();
        for name in ["max_locks_per_transaction", "shared_preload_libraries"] {
            if let Some(value) = self.derived_settings.get(name).or(self.settings.get(name)) {
                settings.push((name, value.as_str()));
            }
        }
        settings
    }

    /// Returns the data folder of a major version on the nodes.
    #[must_use]
    pub fn data_folder(major: u32) -> String {
        format!("/var/lib/postgresql/{major}{}", Self::DATA_FOLDER_END)
    }

    /// Returns the file with the certificate and key of a system user, and the file with their authority.
    #[must_use]
    pub fn certificate_files(user: &str) -> [String; 2] {
        ["member.pem", "ca.crt"].map(|file| format!("/run/rancher-gen-members/{user}/{file}"))
    }

    pub(crate) fn packaged_major(os: Os) -> Option<u32> {
        SYSTEMS.iter().find(|(system, _)| *system == os).map(|(_, major)| *major)
    }

    /// Returns the engines and systems that work, for a help.
    pub(crate) fn choices() -> String {
        SYSTEMS.map(|(os, major)| format!("`engine: postgres-{major}` with `os: {os}`")).join(", or ")
    }
}

/// The settings that Patroni keeps in etcd, without PostgreSQL's. Source: Patroni, "Dynamic Configuration Settings".
#[derive(Debug, Clone, Serialize)]
#[non_exhaustive]
pub struct PatroniSettings {
    /// The seconds after which the lease of a silent leader ends.
    pub ttl: u32,
    /// The seconds between two rounds of a member.
    pub loop_wait: u32,
    /// The seconds for which a leader retries etcd before it steps down.
    pub retry_timeout: u32,
    /// The seconds that a crashed leader has to recover before a failover.
    pub primary_start_timeout: u32,
    /// True if a write waits for a replica, as long as there is one.
    pub synchronous_mode: bool,
    /// True if writes stop without a replica.
    pub synchronous_mode_strict: bool,
    /// The bytes by which a replica can be behind and still become the leader.
    pub maximum_lag_on_failover: u64,
    /// True if the leader stays writable without etcd.
    pub failsafe_mode: bool,
    /// The time for which the leader keeps the log for an absent member.
    pub member_slots_ttl: &'static str,
}

impl PatroniSettings {
    pub(crate) fn new(replication: DatabaseReplication) -> Self {
        let is_synchronous = replication != DatabaseReplication::Asynchronous;
        Self {
            // A failover waits for the end of the leader's lease, and Patroni supports no shorter one.
            ttl: 20,
            loop_wait: 1,
            retry_timeout: 9,
            primary_start_timeout: 15,
            synchronous_mode: is_synchronous,
            synchronous_mode_strict: replication == DatabaseReplication::Strict,
            // The synchronous replica has all confirmed writes, however far it is behind a long transaction.
            maximum_lag_on_failover: if is_synchronous { 1 << 40 } else { 1 << 20 },
            // Without etcd, the leader stays writable as long as it reaches all replicas.
            failsafe_mode: true,
            // With the default of 30 minutes, a server that was off for a night could not catch up.
            member_slots_ttl: "14d",
        }
    }
}

impl Topology {
    /// Returns the name that the file has for the server of a connection. That is the database, where the connection goes to its proxy.
    #[must_use]
    pub fn server_name<'t>(&'t self, traffic: &'t super::Traffic) -> &'t Name {
        let super::TrafficTarget::LoadBalancer(proxy) = traffic.to else { return &traffic.word };
        let cluster = self.database_clusters.iter().find(|cluster| cluster.proxies.contains(&proxy));
        cluster.map_or(&traffic.word, |cluster| &cluster.name)
    }

    /// Returns whether `works-without` or the client's product says how it fares without the server of a connection.
    #[must_use]
    pub fn is_dependency_decided(&self, client: ServiceId, traffic: &super::Traffic) -> bool {
        self[client].is_from_product(traffic.span)
            || self[client].works_without.contains(self.server_name(traffic))
    }

    pub(crate) fn is_proxy_of_database(&self, balancer: LoadBalancerId) -> bool {
        self.database_behind(balancer).is_some()
    }

    /// Returns the database on the nodes whose clients connect to this load balancer.
    #[must_use]
    pub fn database_behind(&self, balancer: LoadBalancerId) -> Option<&DatabaseCluster> {
        self.database_clusters.iter().find(|cluster| cluster.proxies.contains(&balancer))
    }

    pub(crate) fn database_with_server(&self, server: ServiceId) -> Option<&DatabaseCluster> {
        self.database_clusters.iter().find(|cluster| cluster.server == server)
    }

    /// Returns the database that a service is a part of.
    #[must_use]
    pub fn database_cluster_of(&self, service: ServiceId) -> Option<&DatabaseCluster> {
        let mut all = self.database_clusters.iter();
        all.find(|cluster| [cluster.server, cluster.store, cluster.setup].contains(&service))
    }
}
