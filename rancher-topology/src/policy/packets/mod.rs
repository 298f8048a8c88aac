//! Exact sets of packets over source, destination, protocol and destination port.
//!
//! A set is stored as disjoint boxes, which is an implementation detail. This module is independent of rules, groups
//! and flows.
//!
//! A load balancer can have any address in its subnets, so it is a separate kind of endpoint ([`Unfixed`]) that no
//! network contains. To compare it with networks, replace it with its subnets first.

mod endpoints;
mod services;
#[cfg(test)]
mod tests;

use std::fmt;

pub use endpoints::{EndpointRange, Endpoints, Unfixed};
pub use services::{ServiceRange, Services};

/// A set of packets. Equality compares the packets, not the representation.
#[derive(Debug, Clone, Default)]
pub struct PacketSet {
    /// Disjoint and non-empty.
    boxes: Vec<PacketBox>,
}

/// The Cartesian product of sources, destinations and services.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PacketBox {
    /// The source endpoints.
    pub source: Endpoints,
    /// The destination endpoints.
    pub destination: Endpoints,
    /// Protocol and destination port.
    pub services: Services,
}

/// A side of a packet.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Side {
    /// The sender.
    Source,
    /// The receiver.
    Destination,
}

impl PacketSet {
    /// No packet.
    #[must_use]
    pub const fn empty() -> Self {
        Self { boxes: Vec::new() }
    }

    /// Every packet.
    #[must_use]
    pub fn everything() -> Self {
        Self::product(Endpoints::everything(), Endpoints::everything(), Services::everything())
    }

    /// Creates the set of all packets from `source` to `destination` for `services`.
    #[must_use]
    pub fn product(source: Endpoints, destination: Endpoints, services: Services) -> Self {
        let one = PacketBox { source, destination, services };
        Self { boxes: if one.is_empty() { Vec::new() } else { vec![one] } }
    }

    /// Returns true if the set is empty.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.boxes.is_empty()
    }

    /// Returns the packets in either set.
    #[must_use]
    pub fn union(&self, other: &Self) -> Self {
        let mut boxes = self.boxes.clone();
        boxes.extend(other.difference(self).boxes);
        Self { boxes }.compact()
    }

    /// Returns the packets in both sets.
    #[must_use]
    pub fn intersection(&self, other: &Self) -> Self {
        let pairs = self.boxes.iter().flat_map(|one| other.boxes.iter().map(move |other| one.meet(other)));
        Self { boxes: pairs.filter(|shared| !shared.is_empty()).collect() }.compact()
    }

    /// Returns the packets that are not in `other`.
    #[must_use]
    pub fn difference(&self, other: &Self) -> Self {
        let mut left = self.boxes.clone();
        for hole in &other.boxes {
            left = left.iter().flat_map(|one| one.without(hole)).collect();
        }
        Self { boxes: left }.compact()
    }

    /// Returns true if `other` contains this set.
    #[must_use]
    pub fn is_subset(&self, other: &Self) -> bool {
        // Most compared sets are disjoint, which is cheaper to detect than computing the difference.
        let has_shared = |one: &PacketBox| other.boxes.iter().any(|other| one.meets(other));
        self.boxes.iter().all(has_shared) && self.difference(other).is_empty()
    }

    /// Returns true if the sets share a packet.
    #[must_use]
    pub fn overlaps(&self, other: &Self) -> bool {
        self.boxes.iter().any(|one| other.boxes.iter().any(|other| one.meets(other)))
    }

    /// Returns all sources or all destinations in the set.
    #[must_use]
    pub fn endpoints(&self, side: Side) -> Endpoints {
        self.boxes.iter().fold(Endpoints::default(), |all, one| all.union(one.side(side)))
    }

    /// Returns all services in the set.
    #[must_use]
    pub fn services(&self) -> Services {
        Services::union_of(self.boxes.iter().map(|one| one.services.clone()))
    }

    /// Replaces one side of every packet with all of `endpoints`.
    pub(crate) fn with_endpoints(&self, side: Side, endpoints: &Endpoints) -> Self {
        self.map(|one| one.with(side, endpoints.clone()))
    }

    /// Returns the packets as disjoint boxes in a stable order, for printing. The exact split is unspecified.
    #[must_use]
    pub fn cover(&self) -> &[PacketBox] {
        &self.boxes
    }

    /// Applies `change` to each box and returns the union.
    pub(super) fn map(&self, change: impl Fn(&PacketBox) -> PacketBox) -> Self {
        let changed = self.boxes.iter().map(change);
        changed.fold(Self::empty(), |all, one| all.union(&one.into()))
    }

    /// Repeatedly merges boxes that differ in only one dimension.
    fn compact(mut self) -> Self {
        if self.boxes.len() > 1 {
            loop {
                let before = self.boxes.len();
                self.boxes = join(
                    self.boxes,
                    |one| (&one.source, &one.destination),
                    |one, other| {
                        one.services = one.services.union(&other.services);
                    },
                );
                self.boxes = join(
                    self.boxes,
                    |one| (&one.destination, &one.services),
                    |one, other| {
                        one.source = one.source.union(&other.source);
                    },
                );
                self.boxes = join(
                    self.boxes,
                    |one| (&one.source, &one.services),
                    |one, other| {
                        one.destination = one.destination.union(&other.destination);
                    },
                );
                if self.boxes.len() == before {
                    break;
                }
            }
        }
        self.boxes.sort_unstable();
        self
    }
}

fn join<A: Ord, B: Ord>(
    mut boxes: Vec<PacketBox>,
    key: impl for<'a> Fn(&'a PacketBox) -> (&'a A, &'a B),
    add: impl Fn(&mut PacketBox, PacketBox),
) -> Vec<PacketBox> {
    boxes.sort_unstable_by(|one, other| key(one).cmp(&key(other)));
    let mut joined: Vec<PacketBox> = Vec::with_capacity(boxes.len());
    for one in boxes {
        match joined.last_mut() {
            Some(before) if key(before) == key(&one) => add(before, one),
            _ => joined.push(one),
        }
    }
    joined
}

impl PartialEq for PacketSet {
    fn eq(&self, other: &Self) -> bool {
        self.is_subset(other) && other.is_subset(self)
    }
}

impl Eq for PacketSet {}

impl From<PacketBox> for PacketSet {
    fn from(one: PacketBox) -> Self {
        Self::product(one.source, one.destination, one.services)
    }
}

impl PacketBox {
    const fn is_empty(&self) -> bool {
        self.source.is_empty() || self.destination.is_empty() || self.services.0.is_empty()
    }

    /// The endpoints on one of its sides.
    #[must_use]
    pub const fn side(&self, side: Side) -> &Endpoints {
        match side {
            Side::Source => &self.source,
            Side::Destination => &self.destination,
        }
    }

    pub(super) fn with(&self, side: Side, endpoints: Endpoints) -> Self {
        let services = self.services.clone();
        match side {
            Side::Source => Self { source: endpoints, destination: self.destination.clone(), services },
            Side::Destination => Self { source: self.source.clone(), destination: endpoints, services },
        }
    }

    fn meets(&self, other: &Self) -> bool {
        self.services.meets(&other.services)
            && self.source.meets(&other.source)
            && self.destination.meets(&other.destination)
    }

    fn meet(&self, other: &Self) -> Self {
        let services = self.services.intersection(&other.services);
        if services.is_empty() {
            return Self { source: Endpoints::default(), destination: Endpoints::default(), services };
        }
        Self {
            source: self.source.intersection(&other.source),
            destination: self.destination.intersection(&other.destination),
            services,
        }
    }

    /// Subtracts `hole` and returns the remainder as disjoint boxes.
    fn without(&self, hole: &Self) -> Vec<Self> {
        let shared = self.meet(hole);
        if shared.is_empty() {
            return vec![self.clone()];
        }
        let pieces = [
            self.with(Side::Source, self.source.difference(&hole.source)),
            Self {
                source: shared.source.clone(),
                destination: self.destination.difference(&hole.destination),
                services: self.services.clone(),
            },
            Self { services: self.services.difference(&hole.services), ..shared },
        ];
        pieces.into_iter().filter(|piece| !piece.is_empty()).collect()
    }
}

impl fmt::Display for PacketBox {
    /// `10.0.0.0/24 -> 10.0.1.7: 2181/tcp`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} -> {}: {}", self.source, self.destination, self.services)
    }
}

impl fmt::Display for PacketSet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let words: Vec<String> = self.boxes.iter().map(ToString::to_string).collect();
        f.write_str(if words.is_empty() { "no packet" } else { "" })?;
        f.write_str(&words.join("; "))
    }
}
