//! The steps on a cluster of Kubernetes, with their words for `install.sh` and for people.

use rancher_topology::topology::NodeId;

use crate::cli::remote::Host;

/// The part of Kubernetes in the installation of a node.
#[derive(Debug, Clone, Default)]
pub(in crate::cli::deploy) struct Part {
    /// `None` if the node joins, or is a member already.
    pub(in crate::cli::deploy) start: Option<Start>,
    /// The server that drains the node before, and uncordons it afterwards.
    pub(in crate::cli::deploy) drained_by: Option<NodeId>,
}

/// A start of a server that only an explicit option allows.
#[derive(Debug, Clone)]
pub(in crate::cli::deploy) enum Start {
    Found,
    /// From the snapshot with this name.
    Restore(String),
    /// Without its data, after a restore.
    Rejoin,
}

/// One call of `install.sh --kubernetes`.
#[derive(Debug, Clone)]
pub(in crate::cli::deploy) struct Errand {
    pub(in crate::cli::deploy) work: Work,
    pub(in crate::cli::deploy) on: Host,
    /// The name of the node that it concerns.
    pub(in crate::cli::deploy) node: String,
}

#[derive(Debug, Clone, Copy)]
pub(in crate::cli::deploy) enum Work {
    Snapshot,
    Charts,
    RotateToken,
    RotateCertificates(NodeId),
    Stop,
    Restart,
    Drain,
    Uncordon,
    Leave,
    Forget,
    /// Forgets the predecessor of a node, unless the node has joined meanwhile.
    Replace(NodeId),
}

impl Start {
    pub(in crate::cli::deploy) fn options(&self) -> Vec<&str> {
        match self {
            Self::Found => vec!["--found"],
            Self::Restore(snapshot) => vec!["--restore", snapshot],
            Self::Rejoin => vec!["--rejoin"],
        }
    }
}

impl Part {
    pub(in crate::cli::deploy) fn descriptions(&self) -> impl Iterator<Item = String> {
        let start = self.start.iter().map(|start| match start {
            Start::Found => "founds a new cluster".to_owned(),
            Start::Restore(snapshot) => format!("restores {snapshot}"),
            Start::Rejoin => "sets its data aside, and joins the restored cluster".to_owned(),
        });
        start.chain(self.drained_by.map(|_| "is drained".to_owned()))
    }
}

impl Work {
    /// Returns the value of `--kubernetes`.
    pub(in crate::cli::deploy) fn operand(self, node: &str) -> String {
        match self {
            Self::Snapshot => "snapshot",
            Self::Charts => "charts",
            Self::RotateToken => "rotate-token",
            Self::RotateCertificates(_) => "rotate-certificates",
            Self::Stop => "stop",
            Self::Restart => "restart",
            Self::Leave => "leave",
            Self::Drain => return format!("drain={node}"),
            Self::Uncordon => return format!("uncordon={node}"),
            Self::Forget | Self::Replace(_) => return format!("forget={node}"),
        }
        .to_owned()
    }

    pub(in crate::cli::deploy) const fn description(self) -> &'static str {
        match self {
            Self::Snapshot => "takes a snapshot of etcd",
            Self::Charts => "applies the charts, and waits for Rancher",
            Self::RotateToken => "rotates the token of the cluster",
            Self::RotateCertificates(_) => "restarts with new certificates",
            Self::Stop => "stops with all its pods",
            Self::Restart => "restarts; its pods run on",
            Self::Drain => "is drained",
            Self::Uncordon => "gets pods again after an interrupted drain",
            Self::Leave => "prepares to leave",
            Self::Forget => "is deleted from Kubernetes",
            Self::Replace(_) => "is an empty machine: its predecessor is deleted from Kubernetes",
        }
    }
}
