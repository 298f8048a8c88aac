//! The container networks of a host, as far as the rules of Docker, Kubernetes and Rancher 1.x reveal them.

use std::collections::BTreeMap;

use super::rule_set::{Condition, Rule, RuleSet, Target};
use crate::packet::Field;
use crate::scalar::{InterfacePattern, Intervals};

/// Name prefixes of interfaces that lead to containers, pods or virtual machines.
const INTERFACES: [&str; 16] = [
    "docker",
    "veth",
    "cni",
    "flannel",
    "cali",
    "tunl0",
    "vxlan.calico",
    "vxlan-v6.calico",
    "kube-",
    "nodelocaldns",
    "cilium_",
    "lxc",
    "lxdbr",
    "podman",
    "virbr",
    "weave",
];

/// Name prefixes of nat chains whose DNAT rules lead to containers.
const PUBLISHING_CHAINS: [&str; 4] = ["DOCKER", "CNI-DN-", "CATTLE_PREROUTING", "NETAVARK-DN-"];

/// The addresses and interfaces of containers.
#[derive(Debug, Clone, Default)]
pub(super) struct Containers {
    /// The addresses behind each bridge.
    pub(super) bridges: BTreeMap<String, Intervals>,
    /// The networks of containers and pods. They can include the host's address on a bridge.
    pub(super) networks: Intervals,
    /// The DNAT targets that are containers or pods.
    pub(super) targets: Intervals,
    /// The cluster IPs of Kubernetes services, which exist inside the cluster only.
    pub(super) services: Intervals,
}

impl Containers {
    pub(super) fn of(rules: &RuleSet) -> Self {
        let chains = || rules.tables.values().flat_map(|table| &table.chains);
        let all =
            || chains().flat_map(|(name, chain)| chain.rules.iter().map(move |rule| (name.as_str(), rule)));
        let collect = |find: fn(&str, &Rule) -> Option<Intervals>| {
            let found: Vec<Intervals> = all().filter_map(|(chain, rule)| find(chain, rule)).collect();
            Intervals::of(found.iter().flat_map(Intervals::iter).collect())
        };
        let mut found = Self { services: collect(cluster_ip), ..Self::default() };
        for (_, rule) in all().filter(|(chain, _)| *chain == "DOCKER") {
            if let Some(bridge) = outbound(rule, false) {
                found.add(bridge, &rule.values(Field::Destination, false).unwrap_or_default());
            }
        }
        for (_, rule) in all().filter(|(_, rule)| matches!(rule.target, Target::Masquerade(_))) {
            let bridge = outbound(rule, true).filter(|name| found.has_interface(name));
            if let Some((bridge, network)) = bridge.zip(rule.values(Field::Source, false)) {
                found.add(bridge, &network);
            }
        }
        let pods = collect(pod_network);
        let endpoints = collect(|chain, rule| dnat_target(rule).filter(|_| chain.starts_with("KUBE-SEP-")));
        // An endpoint outside the pod network uses the network of a node, which can be this host.
        let endpoints = if pods.is_empty() { endpoints } else { endpoints.intersection(&pods) };
        let published = collect(|chain, rule| {
            dnat_target(rule).filter(|_| PUBLISHING_CHAINS.iter().any(|name| chain.starts_with(name)))
        });
        found.networks = found.networks.union(&pods).union(&collect(rancher_network));
        found.targets = published.union(&endpoints).difference(&rules.family.loopback());
        found
    }

    /// Returns true if an interface leads to containers, pods or virtual machines.
    pub(super) fn has_interface(&self, name: &str) -> bool {
        // Docker names a bridge after the ID of its network. `br-lan` and `br-ex` are uplinks.
        let is_id = |id: &str| matches!(id.len(), 0 | 12) && id.bytes().all(|byte| byte.is_ascii_hexdigit());
        self.bridges.contains_key(name)
            || INTERFACES.iter().any(|prefix| name.starts_with(prefix))
            || name.strip_prefix("br-").is_some_and(is_id)
    }

    fn add(&mut self, bridge: &str, addresses: &Intervals) {
        let behind = self.bridges.entry(bridge.to_owned()).or_default();
        *behind = behind.union(addresses);
        self.networks = self.networks.union(addresses);
    }
}

impl Rule {
    /// Returns the values that the rule lists for a field, either with `!` or without.
    pub(super) fn values(&self, field: Field, negated: bool) -> Option<Intervals> {
        signed(self, negated).find_map(|condition| match condition {
            Condition::Within(own, values) if *own == field => Some(values.clone()),
            _ => None,
        })
    }
}

fn signed(rule: &Rule, negated: bool) -> impl Iterator<Item = &Condition> {
    rule.conditions.iter().filter_map(move |condition| match condition {
        Condition::Not(inner) => negated.then_some(&**inner),
        plain => (!negated).then_some(plain),
    })
}

fn outbound(rule: &Rule, negated: bool) -> Option<&str> {
    signed(rule, negated).find_map(|condition| match condition {
        Condition::Interface(Field::Outbound, InterfacePattern::Name(name)) => Some(name.as_str()),
        _ => None,
    })
}

fn dnat_target(rule: &Rule) -> Option<Intervals> {
    let Target::Translate(to) = &rule.target else { return None };
    to.address.as_ref()?.addresses()
}

/// kube-proxy names the kind of each service address in a comment. A rule with "has no endpoints" can name the host.
fn cluster_ip(chain: &str, rule: &Rule) -> Option<Intervals> {
    let is_one = chain == "KUBE-SERVICES" && rule.text.contains("cluster IP");
    is_one.then(|| rule.values(Field::Destination, false))?
}

/// kube-proxy masquerades clients of a cluster IP that are outside the pod network. flannel forwards that network.
fn pod_network(chain: &str, rule: &Rule) -> Option<Intervals> {
    if chain == "FLANNEL-FWD" {
        return rule.values(Field::Source, false);
    }
    let is_one = rule.target.chain() == Some("KUBE-MARK-MASQ") && rule.text.contains("cluster IP");
    is_one.then(|| rule.values(Field::Source, true))?
}

fn rancher_network(chain: &str, rule: &Rule) -> Option<Intervals> {
    let is_one = chain.starts_with("CATTLE_") && matches!(rule.target, Target::Masquerade(_));
    is_one.then(|| rule.values(Field::Source, false))?
}
