//! The destinations of a load balancer's listeners, and the rules that choose among them.

use super::{Known, Listener, LoadBalancer, NodeId, Topology};
use crate::diagnostic::Span;
use crate::scalar::{HealthTarget, ListenerPort, Name};

/// The most former keys of a target group. Their number multiplies with each renamed pool.
const MOST_FORMER_KEYS: usize = 64;

/// A port on some nodes to which one listener forwards, with its health check.
#[derive(Debug, Clone)]
#[non_exhaustive]
#[expect(clippy::struct_excessive_bools, reason = "independent settings")]
pub struct TargetGroup {
    /// The listener's port and protocol.
    pub listen: ListenerPort,
    /// The port and protocol on the targets.
    pub forward: ListenerPort,
    /// The nodes, sorted.
    pub targets: Vec<NodeId>,
    /// The sorted `targets` of the listener or rule. Empty if those of the load balancer apply.
    pub names: Vec<Name>,
    /// The health check.
    pub health_check: Known<HealthTarget>,
    /// True if a cookie keeps each client with one target.
    pub is_sticky: bool,
    /// True if the load balancer compresses text.
    pub compresses: bool,
    /// True if the load balancer forwards a request before its body has arrived.
    pub streams_requests: bool,
    /// True if the targets get HTTP/2.
    pub is_http2: bool,
    /// The page for the requests that get no response from a target.
    pub error_page: Option<super::Page>,
    /// The location of the listener or of the first rule that forwards here.
    pub span: Span,
}

/// A rule that sends some requests of a listener to a target group.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct ListenerRule {
    /// Patterns for the host, sorted and in lowercase. Empty for every host.
    pub hosts: Vec<String>,
    /// Patterns for the path, sorted. Empty for every path.
    pub paths: Vec<String>,
    /// The position in [`Listener::target_groups`].
    pub group: usize,
    /// The checks and changes for these requests.
    pub settings: super::RuleSettings,
    /// For the rule of a `domain` on AWS: the position of that domain among all in the file.
    pub(crate) site: Option<usize>,
}

impl ListenerRule {
    /// Returns the hosts and paths, separated by spaces.
    #[must_use]
    pub fn condition(&self) -> String {
        [&self.hosts[..], &self.paths[..]].concat().join(" ")
    }

    /// Returns the condition with its restrictions: `admin.example.com, only for office`.
    #[must_use]
    pub fn summary(&self) -> String {
        [vec![self.condition()], self.settings.restrictions()].concat().join(", ")
    }
}

impl TargetGroup {
    /// Returns true if the node is a target.
    #[must_use]
    pub fn has(&self, node: NodeId) -> bool {
        self.targets.binary_search(&node).is_ok()
    }

    /// Returns the name within the load balancer: `443 to 8080/http on api`. It does not depend on the order of rules.
    #[must_use]
    pub fn key(&self) -> String {
        self.key_with(self.names.iter().map(Name::as_str).collect())
    }

    fn key_with(&self, mut names: Vec<&str>) -> String {
        names.sort_unstable();
        let on = if names.is_empty() { "" } else { " on " };
        // Terraform leaves stickiness on when its block is removed, so a group without it has to be a new one.
        let sticky = if self.is_sticky { " with stickiness" } else { "" };
        format!("{} to {}{on}{}{sticky}", self.listen.port, self.forward, names.join(" "))
    }

    /// Returns the keys that the group had before its pools or nodes were renamed.
    #[must_use]
    pub fn former_keys(&self, topology: &Topology) -> Vec<String> {
        let mut lists: Vec<Vec<&str>> = vec![Vec::new()];
        for name in &self.names {
            let mut names = indexmap::IndexSet::from([name.as_str()]);
            for node in self.targets.iter().map(|id| &topology[*id]) {
                if topology[node.pool].name == *name {
                    names.extend(node.renamed_from.iter().map(|former| former.pool.as_str()));
                } else if node.name == *name {
                    names.extend(node.renamed_from.iter().map(|former| former.node.as_str()));
                }
            }
            let longer =
                lists.iter().flat_map(|list| names.iter().map(|name| [&list[..], &[*name]].concat()));
            lists = longer.take(MOST_FORMER_KEYS).collect();
        }
        lists.into_iter().skip(1).map(|names| self.key_with(names)).collect()
    }
}

impl Listener {
    /// Returns the target group for traffic that matches no rule. A listener without `forward` has none.
    #[must_use]
    pub fn default_group(&self) -> Option<&TargetGroup> {
        self.target_groups.get(self.default_group_position()?)
    }

    /// Returns the position of the default group in [`Self::target_groups`].
    pub(crate) fn default_group_position(&self) -> Option<usize> {
        if self.has_default_group && !self.target_groups.is_empty() { Some(0) } else { None }
    }

    /// Returns the target group of one of the listener's rules.
    #[must_use]
    pub fn group_of(&self, rule: &ListenerRule) -> &TargetGroup {
        &self.target_groups[rule.group]
    }
}

impl LoadBalancer {
    /// Returns the target groups of all listeners.
    pub fn target_groups(&self) -> impl Iterator<Item = &TargetGroup> + Clone {
        self.listeners.iter().flat_map(|listener| &listener.target_groups)
    }
}
