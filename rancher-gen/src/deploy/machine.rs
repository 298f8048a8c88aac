//! A machine and its answer.

use std::net::Ipv4Addr;

use rancher_topology::topology::NodeId;

use super::history::History;
use super::version::Record;
use crate::remote::{Bundle, Host, Problem, Reply};

pub(super) struct Machine {
    pub(super) host: Host,
    /// `None` if the machine has left the topology.
    pub(super) node: Option<NodeId>,
    pub(super) is_skipped: bool,
    /// True if the user removes it, although the topology has it.
    pub(super) is_removed: bool,
    /// Empty as far as `problem` kept the machine from answering.
    pub(super) reply: Reply,
    /// The files that it was asked with. It needs them again after a reboot.
    pub(super) bundle: Bundle,
    pub(super) problem: Option<Problem>,
    pub(super) record: Option<Record>,
    pub(super) history: History,
    /// Set if it is not the machine that the topology means.
    pub(super) mismatch: Option<Mismatch>,
}

/// The reason why an installed machine cannot be taken for a node of the topology.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Mismatch {
    /// It belongs to the cluster with this other name.
    Name(String),
    /// Its cluster has another id than that of the other nodes.
    Id,
    /// Its cluster has other machines and mostly other images than the topology.
    Services,
    /// It is a copy of the machine with this address.
    Copy(Ipv4Addr),
}

impl Machine {
    pub(super) fn new(host: Host, node: Option<NodeId>, answer: Result<Reply, Problem>) -> Self {
        let (mut reply, problem) = match answer {
            Ok(reply) => (reply, None),
            Err(Problem::Failed { message, reply }) => {
                (*reply.clone(), Some(Problem::Failed { message, reply }))
            }
            Err(problem) => (Reply::default(), Some(problem)),
        };
        reply.data.sort();
        // A record that cannot be read is as good as none.
        let record = reply.record.as_deref().and_then(|text| serde_json::from_str(text).ok());
        let history = reply.history.as_deref().and_then(|text| serde_json::from_str(text).ok());
        Self {
            host,
            node,
            is_skipped: false,
            is_removed: false,
            reply,
            bundle: Bundle::default(),
            problem,
            record,
            history: history.unwrap_or_default(),
            mismatch: None,
        }
    }

    /// Returns the versions that this machine has recorded.
    pub(super) fn records(&self) -> impl Iterator<Item = &Record> {
        self.record.iter().chain(self.history.healthy())
    }

    /// Returns the address with which it was installed, if that is another one.
    pub(super) fn former_address(&self) -> Option<Ipv4Addr> {
        self.reply.installed_address.filter(|address| *address != self.host.address)
    }

    /// True if the machine is no node after the deployment.
    pub(super) const fn leaves(&self) -> bool {
        self.node.is_none() || self.is_removed
    }

    /// True if the deployment holds the lock of this machine, or may hold it.
    pub(super) fn takes_part(&self) -> bool {
        !self.is_skipped && !matches!(self.problem, Some(Problem::Unreachable(_)))
    }
}

/// Returns the newest history that a machine has.
pub(super) fn history(machines: &[Machine]) -> History {
    let newest = machines.iter().max_by_key(|one| one.history.serial);
    newest.map(|one| one.history.clone().numbered(one.host.environment.as_deref())).unwrap_or_default()
}
