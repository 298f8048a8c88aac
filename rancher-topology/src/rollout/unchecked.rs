//! The parts of an update whose effect a plan cannot check.

use std::fmt;

use super::plan::{Action, Step, containers_on};
use crate::change::{Moves, kept};
use crate::document::Provider;
use crate::scalar::Name;
use crate::topology::{GroupId, ReplacementReason, Topology};

/// A reason why a plan cannot promise that all services stay available. `Display` prints it as a sentence.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Unchecked {
    /// The earlier contents of this `source` file are unknown. Only the caller knows that, so it adds this reason.
    Source(String),
    /// A service lists the members of one of its clients, and the client gets new nodes.
    NewClients {
        /// The service with the list.
        service: Name,
        /// The client.
        listed: Name,
    },
    /// Terraform takes a pool, load balancer or database out of a security group before the nodes change.
    LeavesGroup {
        /// The pool, load balancer or database.
        member: Name,
        /// The group.
        group: Name,
    },
    /// A service leaves a node after a job, and the node gets its new firewall before that job.
    KeptBehindNewRules {
        /// The container or process.
        name: Name,
        /// The node.
        node: Name,
    },
    /// A service starts first, and some clients do not reach it through an HTTP listener of `haproxy`.
    #[non_exhaustive]
    DirectClients {
        /// The service.
        service: Name,
        /// The names of the clients.
        clients: Vec<String>,
    },
    /// This service starts first, while its proxies still have their earlier settings for it.
    ProxyChanges(Name),
    /// A site goes into maintenance, or gets fewer `clients`, fewer users or its first password.
    #[non_exhaustive]
    SiteCloses {
        /// Its host and path.
        site: String,
        /// Its new restrictions, such as `only for office`.
        restrictions: Vec<String>,
    },
    /// A service starts first without a second port, so its two containers share one port for a while.
    #[non_exhaustive]
    NoSecondPort {
        /// The service.
        service: Name,
        /// The reason why it has no second port.
        reason: ReplacementReason,
    },
}

impl fmt::Display for Unchecked {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::DirectClients { service, clients } => write!(
                f,
                "{service} starts first, but these clients bypass the HTTP proxy, and can lose their connections: {}",
                clients.join(", ")
            ),
            Self::NoSecondPort { service, reason } => {
                write!(
                    f,
                    "{service} has no second port, because {reason}. Under load, some requests can fail"
                )
            }
            Self::ProxyChanges(service) => write!(
                f,
                "{service} starts first, but its `update` or its health check changes too. Requests can fail until the proxies have reloaded"
            ),
            Self::SiteCloses { site, restrictions } => {
                write!(
                    f,
                    "{site} will refuse some of its current clients. It will be {}",
                    restrictions.join(", ")
                )
            }
            Self::Source(path) => write!(
                f,
                "the earlier contents of {} are unknown; to compare them, pass OLD as REV:PATH or as a rendered folder",
                path.escape_debug()
            ),
            Self::NewClients { service, listed } => write!(
                f,
                "{service} has a list of the nodes of {listed}, and may refuse the new ones until it has read the new list"
            ),
            Self::LeavesGroup { member, group } => write!(
                f,
                "{member} leaves the security group {group} with the apply, while the old services may still need its rules"
            ),
            Self::KeptBehindNewRules { name, node } => {
                write!(
                    f,
                    "{name} stays on {node} until the job has run, but the new firewall there may block it"
                )
            }
        }
    }
}

/// Returns the services that a step keeps for a job, although its new firewall has no rules for them.
pub(super) fn kept_behind_new_rules(new: &Topology, steps: &[Step]) -> Vec<Unchecked> {
    let mut all = Vec::new();
    for step in steps.iter().filter(|step| step.firewall && !step.held.is_empty()) {
        let Action::Update(node) = step.action else { continue };
        let wanted = containers_on(new, node);
        let kept = step.held.iter().filter(|name| !wanted.contains_key(*name));
        all.extend(
            kept.map(|name| Unchecked::KeptBehindNewRules {
                name: name.clone(),
                node: new[node].name.clone(),
            }),
        );
    }
    all
}

/// Returns the members that leave a security group on AWS.
pub(super) fn left_groups(old: &Topology, new: &Topology, moves: &Moves) -> Vec<Unchecked> {
    if [old, new].iter().any(|topology| *topology.network.provider != Provider::Aws) {
        return Vec::new();
    }
    let pools = kept(&moves.nodes).map(|(was, is)| (old.pool_of(was), new.pool_of(is)));
    let pools = pools.map(|(was, is)| (&is.name, &was.groups, &is.groups));
    let balancers =
        kept(&moves.load_balancers).map(|(was, is)| (&new[is].name, &old[was].groups, &new[is].groups));
    let databases =
        kept(&moves.databases).map(|(was, is)| (&new[is].name, &old[was].groups, &new[is].groups));
    let mut all = Vec::new();
    for (member, before, after) in pools.chain(balancers).chain(databases) {
        for group in before.iter().map(|id| &old[*id].name) {
            let is_same = |id: &GroupId| new[*id].name == *group || new[*id].renamed_from.contains(group);
            if !after.iter().any(is_same) {
                all.push(Unchecked::LeavesGroup { member: member.clone(), group: group.clone() });
            }
        }
    }
    all.sort_unstable();
    all.dedup();
    all
}
