//! Evaluates the security groups of all members for many single addresses at once.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr};

use hashbrown::HashMap;
use indexmap::IndexSet;

use super::Direction;
use super::passage::{Gates, Passing};
use crate::policy::{EndpointRange, Endpoints, GroupRef, Member, Services};

/// The traffic that each member's groups allow to and from some addresses. Equal numbers mean equal traffic.
pub(crate) struct HostTraffic<'t> {
    /// The position of each combination of groups in a row.
    columns: BTreeMap<&'t [GroupRef], usize>,
    /// For each combination of groups, the numbers of its outbound and inbound traffic.
    rows: IndexSet<Vec<[usize; 2]>>,
    /// The row of each address.
    row_of: Vec<usize>,
}

const DIRECTIONS: [Direction; 2] = [Direction::Outbound, Direction::Inbound];

impl HostTraffic<'_> {
    /// Returns a number that two addresses share if no member's groups tell them apart.
    pub(crate) fn class(&self, address: usize) -> usize {
        self.row_of[address]
    }

    /// Returns the column of a member with these groups.
    pub(crate) fn column(&self, groups: &[GroupRef]) -> usize {
        self.columns[groups]
    }

    /// Returns the numbers of the outbound and inbound traffic for a class of addresses, by column.
    pub(crate) fn row(&self, class: usize) -> &[[usize; 2]] {
        &self.rows[class]
    }
}

impl<'t> Gates<'t> {
    /// Computes [`Self::passing`] for all members and addresses. Returns `None` above `most` pairs of a class of
    /// addresses and a combination of groups.
    ///
    /// Each peer is matched with the addresses once, and addresses in the same peers are evaluated once.
    pub(crate) fn host_traffic(&self, addresses: &[Ipv4Addr], most: usize) -> Option<HostTraffic<'t>> {
        let members: Vec<Member> = self.members();
        let gates: Vec<_> = members.iter().map(|own| DIRECTIONS.map(|way| self.gate(way, *own))).collect();
        let mut services: IndexSet<&Services> = IndexSet::new();
        // The column, direction and services of each rule, by its peers and their possible addresses.
        let mut rules: BTreeMap<[&Endpoints; 2], Vec<[usize; 3]>> = BTreeMap::new();
        for (column, both) in gates.iter().enumerate() {
            for (way, own) in
                both.iter().enumerate().flat_map(|(way, all)| all.iter().map(move |own| (way, own)))
            {
                let allowed = services.insert_full(&own.services).0;
                rules.entry([&own.peers, &own.wherever]).or_default().push([column, way, allowed]);
            }
        }
        let peers_of = peers_of(addresses, rules.keys());
        let rules: Vec<_> = rules.into_values().collect();
        let mut traffic = IndexSet::from([Passing::default()]);
        let mut sums: HashMap<(usize, usize, bool), usize> = HashMap::new();
        let (mut rows, mut row_of, mut known) = (IndexSet::new(), Vec::new(), HashMap::new());
        for peers in &peers_of {
            row_of.push(*known.entry(peers).or_insert_with(|| {
                let mut row = vec![[0; 2]; members.len()];
                for &(peer, is_certain) in peers {
                    for &[column, way, allowed] in &rules[peer] {
                        let before = row[column][way];
                        row[column][way] = *sums.entry((before, allowed, is_certain)).or_insert_with(|| {
                            traffic.insert_full(with(&traffic[before], services[allowed], is_certain)).0
                        });
                    }
                }
                rows.insert_full(row).0
            }));
            most.checked_sub(rows.len() * members.len())?;
        }
        let columns = members.iter().map(|member| self.space.policy.groups_of(*member)).zip(0..).collect();
        Some(HostTraffic { columns, rows, row_of })
    }
}

/// Returns for each address the peers that may contain it, each with `true` if it certainly does.
fn peers_of<'p>(
    addresses: &[Ipv4Addr],
    peers: impl Iterator<Item = &'p [&'p Endpoints; 2]>,
) -> Vec<Vec<(usize, bool)>> {
    let mut sorted: Vec<(IpAddr, usize)> = addresses.iter().map(|one| IpAddr::V4(*one)).zip(0..).collect();
    sorted.sort_unstable();
    let mut all = vec![Vec::new(); addresses.len()];
    for (peer, [certain, wherever]) in peers.enumerate() {
        for range in wherever.ranges() {
            let EndpointRange::Addresses(first, last) = range else { continue };
            let rest = &sorted[sorted.partition_point(|(address, _)| *address < first)..];
            for (address, position) in rest.iter().take_while(|(address, _)| *address <= last) {
                all[*position].push((peer, certain.contains(*address)));
            }
        }
    }
    all
}

/// Adds services to the allowed or to the possibly allowed ones.
fn with(before: &Passing, services: &Services, is_certain: bool) -> Passing {
    let certain = if is_certain { before.certain.union(services) } else { before.certain.clone() };
    Passing { possible: before.possible.union(services).difference(&certain), certain }
}
