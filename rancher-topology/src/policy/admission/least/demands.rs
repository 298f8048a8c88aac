//! Collects the traffic that the flows need in one direction.

use std::collections::{BTreeMap, BTreeSet};

use ipnet::{IpNet, Ipv4Net};

use super::{At, Work};
use crate::flow::FlowEndpoint;
use crate::policy::admission::need::{Need, Part};
use crate::policy::admission::space::all_of;
use crate::policy::admission::words::size;
use crate::policy::{Endpoints, Unfixed};
use crate::scalar::Peer;
use crate::topology::ExternalId;

/// The peers that a class of members needs on one port range.
#[derive(Default)]
pub(super) struct Demand {
    /// Peers that count as deliberate choices and are not narrowed.
    pub(super) decided: Vec<Peer>,
    /// True if the internet is a peer.
    internet: bool,
    /// The peers that have only a DNS name.
    hosts: BTreeSet<ExternalId>,
    pub(super) ends: BTreeMap<FlowEndpoint, Endpoints>,
}

impl Demand {
    fn add(&mut self, part: &Part, own: &Endpoints, shut: &Endpoints) {
        if part.is_anywhere {
            let is_open = !shut.meets(&part.endpoints);
            match part.party {
                FlowEndpoint::External(id) => self.hosts.extend(is_open.then_some(id)),
                _ => self.internet |= is_open,
            }
            return;
        }
        let mut ends = part.endpoints.difference(shut);
        // Traffic from a node to its own address does not cross the network.
        if size(own) == 1 {
            ends = ends.difference(own);
        }
        if !ends.is_empty() {
            let known = self.ends.entry(part.party).or_default();
            *known = known.union(&ends);
        }
    }
}

impl Work<'_> {
    /// Returns the demand of each class and port range.
    pub(super) fn demands(&self) -> BTreeMap<At<usize>, Demand> {
        let mut demands: BTreeMap<At<usize>, Demand> = BTreeMap::new();
        for need in self.needs {
            let mut own: BTreeMap<usize, Endpoints> = BTreeMap::new();
            for part in need.own(self.direction) {
                let class = part.member().and_then(|member| self.class_of.get(&member));
                if let Some(class) = class.filter(|class| self.classes[**class].stated) {
                    let known = own.entry(*class).or_default();
                    *known = known.union(&part.endpoints);
                }
            }
            for atom in need.services.parts_of(&self.atoms) {
                for (class, own) in &own {
                    let shut = self.shut(need, own, (*class, atom));
                    let demand = demands.entry((*class, atom)).or_default();
                    for part in need.peers(self.direction) {
                        demand.add(part, own, &shut);
                    }
                }
            }
        }
        demands
    }

    /// Returns the peers of a flow that stay blocked. Excludes unfixed endpoints that are allowed at some addresses.
    fn shut(&self, need: &Need, own: &Endpoints, (class, atom): At<usize>) -> Endpoints {
        let services = &self.atoms[atom];
        let packets = self.direction.packets(Endpoints::everything(), own.clone(), services.clone());
        let shut = self.blocked.iter().filter(|one| one.flow == need.flow);
        let shut =
            all_of(shut.map(|one| one.packets.intersection(&packets).endpoints(self.direction.peer_side())));
        if shut.is_empty() {
            return shut;
        }
        let admitted = all_of(self.rules_at(class, atom).map(|rule| rule.peers.clone()));
        let unfixed = shut.unfixed_members().into_iter();
        let partly = unfixed.filter(|one| !self.space.addresses_of(*one).intersection(&admitted).is_empty());
        shut.difference(&all_of(partly.map(Endpoints::unfixed)))
    }

    /// Finds the peers that count as deliberate choices: a part of the internet, or a part of the possible addresses of
    /// an unfixed endpoint.
    pub(super) fn decide(&self, (class, atom): At<usize>, demand: &mut Demand) {
        let admitted = all_of(self.rules_at(class, atom).map(|rule| rule.peers.clone()));
        let (mut about, mut public) = (Endpoints::default(), false);
        if demand.internet {
            about = self.space.internet.clone();
            if admitted.intersection(&about).is_empty() {
                demand.decided.push(Peer::Internet);
            }
        }
        for id in &demand.hosts {
            let addresses = self.space.external(*id);
            let named = self.rules_at(class, atom).find(|rule| rule.stated.external == Some(*id));
            if named.is_none() && admitted.meets(&addresses) {
                about = about.union(&addresses);
            } else if named.is_none_or(|rule| !rule.stays) {
                demand.decided.push(Peer::Group(self.space.topology[*id].name.clone()));
            }
        }
        for ends in demand.ends.values_mut() {
            for one in ends.unfixed_members() {
                let (own, addresses) = (Endpoints::unfixed(one), self.space.addresses_of(one));
                let some = !addresses.intersection(&admitted).is_empty();
                if some && !self.space.is_wholly_among(&own, &admitted) {
                    about = about.union(&addresses);
                    *ends = ends.difference(&own);
                } else if matches!(one, Unfixed::Public(_)) {
                    // Rules cannot distinguish between unknown public addresses.
                    public = true;
                    *ends = ends.difference(&own);
                }
            }
        }
        let mut stated: Vec<(Peer, Endpoints)> = self
            .rules_at(class, atom)
            .filter(|rule| !rule.stays && !rule.peers.intersection(&about).is_empty())
            .filter_map(|rule| Some((rule.network(self.space.topology)?, rule.peers.clone())))
            .collect();
        stated.sort_by_key(|(_, peers)| std::cmp::Reverse(size(peers)));
        let staying = self.rules_at(class, atom).filter(|rule| rule.stays);
        let mut known = all_of(staying.map(|rule| rule.peers.clone()));
        for (peer, peers) in stated {
            if !peers.is_subset(&known) {
                known = known.union(&peers);
                demand.decided.push(peer);
            }
        }
        let everywhere = IpNet::V4(Ipv4Net::default());
        if public && !Endpoints::networks([everywhere]).is_subset(&known) {
            demand.decided.push(Peer::Network(everywhere));
        }
    }
}
