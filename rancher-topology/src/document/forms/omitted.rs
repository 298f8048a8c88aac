//! Adds the keys that the types require, and that follow from the rest of the file.
//!
//! | written | read as |
//! | --- | --- |
//! | no `network` | the placeholder of a derived network |
//! | `first-address: 10.0.1.10`, where there is at most one subnet | `first-address: {SUBNET: 10.0.1.10}` |
//! | `hosts: {NAME: ADDRESS}` | `hosts: {NAME: {address: ADDRESS}}`, and an empty `first-address` |
//! | no `placement`, where there is one pool | that pool, with an empty location |
//! | a load balancer of `kubernetes` or `domain`, without `targets` or `listeners` | with empty lists |

use super::Forms;
use crate::diagnostic::{Diagnostic, Span};
use crate::document::decode::stands_for;
use crate::document::source::{Kind, NodeId};
use crate::document::{LoadBalancer, Network};

impl Forms<'_> {
    pub(super) fn add_omitted_keys(&mut self) {
        let subnet = self.derived_network().or_else(|| self.only_key(self.at(&["network", "subnets"])?));
        for pool in self.values("nodes") {
            self.each(pool, &["first-address"], |forms, value| {
                forms.text(value).filter(|text| !text.is_empty())?;
                Some(Kind::Mapping(vec![(subnet?, value)]))
            });
            self.each(pool, &["hosts"], Self::listed_nodes);
            if self.has(pool, "Pool", "hosts") {
                self.supply(pool, "first-address", Kind::Mapping(Vec::new()));
            }
        }
        self.placements();
        let of_cluster = ["address", "ingress"].map(|key| self.field(self.at(&["kubernetes"])?, key));
        let has_sites = self.values("services").iter().any(|own| self.has(*own, "Service", "domain"));
        let names = of_cluster.into_iter().chain([has_sites.then_some(LoadBalancer::SITES)]).flatten();
        for balancer in names.filter_map(|name| self.at(&["load-balancers", name])).collect::<Vec<_>>() {
            self.supply(balancer, "targets", Kind::Sequence(Vec::new()));
            self.supply(balancer, "listeners", Kind::Sequence(Vec::new()));
        }
    }

    pub(super) fn at(&self, path: &[&str]) -> Option<NodeId> {
        path.iter().try_fold(self.tree.root, |mapping, key| Some(self.find(mapping, &[key])?.1))
    }

    fn only_key(&self, mapping: NodeId) -> Option<NodeId> {
        self.tree.entries(mapping).filter(|all| all.len() == 1).map(|all| all[0].0)
    }

    /// Returns whether a mapping has a key, also a misspelt one.
    pub(super) fn has(&self, mapping: NodeId, of: &'static str, key: &str) -> bool {
        let mut keys = self.tree.entries(mapping).into_iter().flatten().filter_map(|own| self.text(own.0));
        keys.any(|written| stands_for(of, written, key))
    }

    /// Adds a key that a mapping lacks.
    pub(super) fn supply(&mut self, mapping: NodeId, key: &str, value: Kind) {
        if self.find(mapping, &[key]).is_some() {
            return;
        }
        let start = self.span(mapping).start;
        let [key, value] = [scalar(key), value].map(|kind| self.tree.add(Span { start, end: start }, kind));
        if let Kind::Mapping(entries) = &mut self.tree.nodes[mapping].kind {
            entries.push((key, value));
        }
    }

    /// Fills in a network that states no range, and returns the name of its subnet.
    fn derived_network(&mut self) -> Option<NodeId> {
        let root = self.tree.root;
        if self.has(root, "Document", "network") {
            self.text(self.only_key(self.at(&["network"])?)?).filter(|key| *key == "service-network")?;
        } else if self.has(root, "Document", "nodes") {
            self.supply(root, "network", Kind::Mapping(Vec::new()));
        }
        let network = self.at(&["network"])?;
        self.supply(network, "name", scalar(Network::DERIVED));
        self.supply(network, "cidr", scalar(&Network::NO_RANGE.to_string()));
        self.supply(network, "subnets", Kind::Mapping(Vec::new()));
        self.at(&["network", "name"])
    }

    fn listed_nodes(&mut self, value: NodeId) -> Option<Kind> {
        let mut hosts = self.tree.entries(value)?.to_vec();
        for (_, host) in &mut hosts {
            if self.text(*host).is_some() {
                let key = self.part(*host, None, "address");
                *host = self.tree.add(self.span(*host), Kind::Mapping(vec![(key, *host)]));
            }
        }
        Some(Kind::Mapping(hosts))
    }

    /// Reports the services without `placement` with the names of the file's pools.
    fn ask_for_placements(&mut self, pools: NodeId) {
        let pools: Vec<NodeId> =
            self.tree.entries(pools).unwrap_or_default().iter().map(|(name, _)| *name).collect();
        let Some((first, (_, services))) = pools.first().zip(self.section("services")) else { return };
        let names: Vec<&str> = pools.iter().take(12).filter_map(|pool| self.text(*pool)).collect();
        let help =
            format!("write `placement` with one of your pools, `{}`, or with a node", names.join("`, `"));
        for (name, service) in self.tree.entries(services).unwrap_or_default().to_vec() {
            let is_mapping = self.tree.entries(service).is_some() && !self.tree.inherits(service);
            if is_mapping && !self.has(service, "Service", "placement") {
                let error = Diagnostic::error("missing-key", "`placement` is missing", self.span(name));
                // In Kamal, a role names the servers.
                let role = self.field(service, "role");
                if let Some((pool, role)) = pools.iter().find(|pool| self.text(**pool) == role).zip(role) {
                    let help = format!("write `placement: {role}` in place of `role`");
                    self.corrected.insert(self.span(name), error.help(help));
                    self.supply(service, "placement", self.kind(*pool).clone());
                    continue;
                }
                self.errors.push(error.here("needs `placement`").help(&help));
                self.supply(service, "placement", self.kind(*first).clone());
            }
        }
    }

    fn placements(&mut self) {
        let Some((_, pools)) = self.section("nodes") else { return };
        let Some(pool) = self.only_key(pools) else { return self.ask_for_placements(pools) };
        for service in self.values("services") {
            if self.kind(service).is_null() {
                self.tree.nodes[service].kind = Kind::Mapping(Vec::new());
            }
            if !self.has(service, "Service", "placement") {
                self.supply(service, "placement", self.kind(pool).clone());
            }
        }
    }
}

fn scalar(text: &str) -> Kind {
    Kind::Scalar { text: text.to_owned(), plain: false }
}
