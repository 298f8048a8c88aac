//! The differences between the installed version of a node and the new files, as the node reports them.

use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
#[allow(clippy::struct_excessive_bools, reason = "the facts are independent")]
pub(crate) struct PendingChanges {
    /// True if an installation would change anything.
    pub(crate) changed: bool,
    /// True if the firewall gets other rules.
    pub(crate) firewall: bool,
    /// True if its tunnel is missing, damaged, outdated or not yet proven. The node cannot judge its list of members.
    pub(crate) joins_mesh: bool,
    /// True if images or packages are missing.
    pub(crate) pull: bool,
    /// True if an earlier installation replaced files, and may not have reached all containers.
    pub(crate) interrupted: bool,
    /// The containers and processes of the new folder.
    pub(crate) wanted: Vec<String>,
    /// The jobs of the new folder whose version has not succeeded on this node.
    pub(crate) due_jobs: Vec<String>,
    /// The files that are new or differ.
    pub(crate) put: Vec<InstalledPath>,
    /// True if the unit of the Docker networks is among them, although the networks stay.
    pub(crate) keeps_networks: bool,
    /// The installed compose files that differ.
    pub(crate) compose_files: Vec<ComposeFile>,
    pub(crate) takes_over: Vec<TakeOver>,
    /// The processes with new settings, and the services with a new certificate.
    pub(crate) restarts: Vec<String>,
    pub(crate) reloads: Vec<String>,
    /// The containers that started before their configuration files changed.
    pub(crate) outdated: Vec<String>,
    pub(crate) changed_secrets: Vec<String>,
    /// The changed secrets that get a value that they had before.
    pub(crate) reverted_secrets: Vec<String>,
    /// The secrets that an unfinished deployment has begun to change.
    pub(crate) unfinished_secrets: Vec<String>,
    /// The services whose running containers keep another password than the new folder has.
    pub(crate) database_passwords: Vec<String>,
    /// The services whose backups get a new password.
    pub(crate) backup_passwords: Vec<String>,
    /// The services whose backups then open with a second password too.
    pub(crate) former_backup_passwords: Vec<String>,
    /// The data folders of the new version that are missing or have no files.
    pub(crate) empty_data: Vec<String>,
    /// The second ports of sites that the new folder has, for its own containers or for its proxy.
    pub(crate) second_ports: Vec<u16>,
    /// True if sshd accepts passwords, and the new folder turns them off.
    pub(crate) restricts_logins: bool,
    /// The users who could then no longer log in.
    pub(crate) password_users: Vec<String>,
    /// A sentence for each of these users who has a local account.
    pub(crate) lockout_reasons: Vec<String>,
    /// The users whose password would still work, because of a `Match` block.
    pub(crate) kept_passwords: Vec<String>,
    /// The containers and processes that a person has stopped.
    pub(crate) stopped_by_hand: Vec<String>,
}

impl PendingChanges {
    /// True if the node can use a second port only after its installation.
    pub(crate) fn learns_second_port(&self, port: u16) -> bool {
        let lacks_reload = self.interrupted && !self.reloads.is_empty() && self.second_ports.contains(&port);
        lacks_reload || self.put.contains(&InstalledPath(format!("/etc/rancher-gen/second-ports/{port}")))
    }
}

/// The path of a file on a node. The installer derives it from the name of the file's owner.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub(crate) struct InstalledPath(pub(crate) String);

impl InstalledPath {
    /// Returns the place of a file of a node's folder, as far as it goes to /etc/rancher-gen.
    pub(crate) fn of(name: &str) -> Self {
        Self(format!("/etc/rancher-gen/{}", name.strip_prefix("installer/").unwrap_or(name)))
    }

    pub(crate) fn is_network_unit(&self) -> bool {
        self.0.contains("/rancher-gen-network@") && self.0.ends_with(".service")
    }

    /// True for the units and scripts that do not belong to a job.
    pub(crate) fn is_program_of_node(&self) -> bool {
        let is_program = [".sh", ".service", ".target", ".timer"].iter().any(|end| self.0.ends_with(end));
        is_program && !self.0.contains("job@")
    }

    /// True for the `files` of a container.
    pub(crate) fn is_configuration_of(&self, container: &str) -> bool {
        self.0.starts_with(&format!("/etc/rancher-gen/files/{container}/"))
    }

    /// True for the units, the compose file, the `files` and the settings of a job.
    pub(crate) fn belongs_to_job(&self, job: &str) -> bool {
        let marks = [format!("job@{job}."), format!("/files/{job}/"), format!("/processes/{job}/")];
        marks.iter().any(|mark| self.0.contains(mark))
    }
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct ComposeFile {
    pub(crate) name: String,
    pub(crate) text: String,
}

/// An entry of `takes-over` whose containers the installation stops.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct TakeOver {
    pub(crate) project: String,
    /// Their names, for people.
    pub(crate) containers: String,
}
