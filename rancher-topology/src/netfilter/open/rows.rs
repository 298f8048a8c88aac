//! Groups the results of a walk by port, and finds the rules that explain each group.

use std::collections::BTreeMap;

use indexmap::IndexSet;

use super::scope::{Scope, all_ports};
use super::walk::{Event, Results};
use super::{Backend, Cause, Closed, OpenPort};
use crate::packet::diagram::Diagram;
use crate::packet::{Field, Known, NO, Set, Space};
use crate::scalar::{Intervals, PortRange, Ports, Protocol};

/// The most ranges of one field in an answer.
const MOST_RANGES: usize = 1 << 21;

/// The fields that describe clients, after the interface, in the order of the diagrams.
const CLIENT_FIELDS: [Field; 3] = [Field::Source, Field::Destination, Field::SourcePort];

/// The possible ends of a packet. `None` means blocked.
type Ends = Vec<Option<Backend>>;

/// Consecutive events with their packets and ports, and the union of their packets.
///
/// Kubernetes has thousands of events for one port. A row skips the batches that have none of its packets.
type Batch<'e> = (&'e [(Event, Set, Intervals)], Set);

/// Returns the rows of the answer and the reasons for the other ports, or `None` if a field has too many ranges.
pub(super) fn rows(results: Results, scope: &Scope<'_>) -> Option<(Vec<OpenPort>, Closed)> {
    let Results { ends, events, mut space } = results;
    let (labelled, labels) = label(&mut space, &ends);
    let mut indexed = Vec::new();
    for (event, packets) in events {
        indexed.push((event, packets, ports_of(&space, packets)?));
    }
    let batches: Vec<Batch<'_>> = indexed
        .chunks(indexed.len().isqrt().max(1))
        .map(|batch| {
            (batch, batch.iter().fold(Set::NOTHING, |all, (_, packets, _)| space.union(all, *packets)))
        })
        .collect();
    let mut rows = Vec::new();
    for protocol in [Protocol::Tcp, Protocol::Udp] {
        for ((ends, mut packets), ports) in groups(&space, labelled, &labels, protocol)? {
            packets.insert(Field::Protocol, Intervals::points([protocol.number().into()]));
            for (first, last) in Intervals::of(ports).iter() {
                packets.insert(Field::DestinationPort, Intervals::from_to(first, last));
                let range = PortRange::new(first.try_into().ok()?, last.try_into().ok()?).ok()?;
                let mut row = OpenPort {
                    ports: Ports { protocol, range },
                    clients: scope.clients(&packets),
                    backends: ends.iter().flatten().map(|backend| for_range(backend, range)).collect(),
                    decisions: Vec::new(),
                    rate_limited: false,
                    doubts: Vec::new(),
                };
                explain(&mut row, &mut space, &batches, &packets, ends.contains(&None));
                rows.push(row);
            }
        }
    }
    rows.sort_by_key(|row| (row.ports, !row.doubts.is_empty()));
    let closed = closed(&rows, &mut space, &indexed);
    Some((rows, closed))
}

/// Returns the reasons why the ports without a row are closed.
fn closed(rows: &[OpenPort], space: &mut Space, events: &[(Event, Set, Intervals)]) -> Closed {
    let without_row = [Protocol::Tcp, Protocol::Udp].map(|protocol| {
        let own = rows.iter().filter(|row| row.ports.protocol == protocol).map(|row| row.ports.range);
        let open = Intervals::of(own.map(|range| (range.first().into(), range.last().into())).collect());
        Known::from([
            (Field::Protocol, Intervals::points([protocol.number().into()])),
            (Field::DestinationPort, all_ports().difference(&open)),
        ])
    });
    let packets = space.set(&without_row);
    let mut closed = Closed::default();
    for (event, applies_to, _) in events {
        let applies = |space: &mut Space| !space.intersection(*applies_to, packets).is_empty();
        match event {
            Event::Decision(own) | Event::Policy(own)
                if (!own.admits || own.table == "nat") && applies(space) =>
            {
                closed.decisions.push(own.clone());
            }
            Event::NoListener => closed.lacks_listener = applies(space),
            _ => {}
        }
    }
    closed
}

/// Returns a diagram whose leaves are positions in a list of [`Ends`]. Packets that are certainly blocked have leaf 0.
fn label(space: &mut Space, ends: &BTreeMap<Option<Backend>, Set>) -> (Diagram, IndexSet<Ends>) {
    let mut labels = IndexSet::from([Ends::new()]);
    let mut labelled = NO;
    let outbound = space.layout.bits_of(Field::Outbound);
    // The blocked packets come last: they matter only where a packet may also reach a backend.
    for (end, packets) in ends.iter().rev() {
        let packets =
            space.diagrams.forget(packets.0, &|bit| outbound.contains(&bit), &mut |one, other| one | other);
        labelled = space.diagrams.apply(labelled, packets, &mut |label, packets| {
            if packets == NO || end.is_none() && label == NO {
                return Some(label);
            }
            packets.as_leaf()?;
            let ends = std::iter::once(end).chain(&labels[label.as_leaf()? as usize]).cloned().collect();
            Some(Diagram::leaf(u32::try_from(labels.insert_full(ends).0).unwrap_or_default()))
        });
    }
    (labelled, labels)
}

/// The port ranges of each combination of ends and clients.
type Groups = BTreeMap<(Ends, Known), Vec<(u128, u128)>>;

fn groups(space: &Space, labelled: Diagram, labels: &IndexSet<Ends>, protocol: Protocol) -> Option<Groups> {
    let port_bits = space.layout.bits_of(Field::DestinationPort);
    let mut interfaces = Vec::new();
    for (rest, inbound) in branches(space, labelled, Field::Inbound)? {
        let mut protocols = branches(space, rest, Field::Protocol)?.into_iter();
        if let Some((rest, _)) = protocols.find(|(_, numbers)| numbers.contains(protocol.number().into())) {
            interfaces.push((inbound, space.diagrams.parts(rest, &port_bits, MOST_RANGES)?));
        }
    }
    let mut starts: Vec<u128> = interfaces.iter().flat_map(|(_, parts)| parts).map(|part| part.0).collect();
    starts.push(1 << 16);
    starts.sort_unstable();
    starts.dedup();
    let mut groups = Groups::new();
    for range in starts.windows(2).map(|pair| (pair[0], pair[1] - 1)) {
        let mut arriving: BTreeMap<(u32, Known), Intervals> = BTreeMap::new();
        for (inbound, parts) in &interfaces {
            let (_, rest) = parts[parts.partition_point(|part| part.0 <= range.0) - 1];
            for clients in boxes(space, rest, &CLIENT_FIELDS)? {
                let all = arriving.entry(clients).or_default();
                *all = all.union(inbound);
            }
        }
        for ((label, mut clients), inbound) in arriving {
            clients.insert(Field::Inbound, inbound);
            let mut ends = labels[label as usize].clone();
            // Docker publishes a range with one rule per port. Such rules share a row if they keep the port.
            for end in &mut ends {
                if let Some(Backend::Forwarded(to)) = end {
                    to.ports.take_if(|ports| (ports.0.into(), ports.1.into()) == range);
                }
            }
            groups.entry((ends, clients)).or_default().push(range);
        }
    }
    Some(groups)
}

/// Returns the combinations of values of `fields` that lead to each leaf but 0.
fn boxes(space: &Space, diagram: Diagram, fields: &[Field]) -> Option<Vec<(u32, Known)>> {
    let Some((field, later)) = fields.split_first() else {
        return Some(vec![(diagram.as_leaf()?, Known::new())]);
    };
    let mut found: BTreeMap<(u32, Known), Intervals> = BTreeMap::new();
    for (rest, values) in branches(space, diagram, *field)? {
        for one in boxes(space, rest, later)? {
            found.entry(one).and_modify(|all| *all = all.union(&values)).or_insert_with(|| values.clone());
        }
    }
    let complete = |((leaf, mut known), values): ((u32, Known), Intervals)| {
        known.insert(*field, values);
        (leaf, known)
    };
    Some(found.into_iter().map(complete).collect())
}

fn branches(space: &Space, diagram: Diagram, field: Field) -> Option<Vec<(Diagram, Intervals)>> {
    space.branches(diagram, field, MOST_RANGES)
}

/// Returns the destination ports of some packets.
fn ports_of(space: &Space, packets: Set) -> Option<Intervals> {
    let mut ports = Intervals::new();
    for (rest, _) in branches(space, packets.0, Field::Inbound)? {
        for (rest, _) in branches(space, rest, Field::Protocol)? {
            let all = branches(space, rest, Field::DestinationPort)?;
            ports = all.iter().fold(ports, |ports, (_, more)| ports.union(more));
        }
    }
    Some(ports)
}

/// Returns a backend as a row shows it: a forwarded port is always named, a port of the host only if it differs.
fn for_range(backend: &Backend, range: PortRange) -> Backend {
    let (mut backend, range) = (backend.clone(), (range.first(), range.last()));
    match &mut backend {
        Backend::Host { ports, .. } => _ = ports.take_if(|ports| *ports == range),
        Backend::Forwarded(to) => _ = to.ports.get_or_insert(range),
        Backend::Unknown => {}
    }
    backend
}

fn explain(row: &mut OpenPort, space: &mut Space, batches: &[Batch<'_>], packets: &Known, is_unknown: bool) {
    let mut all_clients = packets.clone();
    all_clients.remove(&Field::Source);
    let [own, all_clients] = [packets.clone(), all_clients].map(|packets| space.set(&[packets]));
    let relevant = batches.iter().filter(|(_, all)| !space.intersection(*all, all_clients).is_empty());
    let events: Vec<_> = relevant.flat_map(|(batch, _)| *batch).collect();
    for (event, applies_to, ports) in
        events.into_iter().filter(|(.., ports)| ports.meets(&packets[&Field::DestinationPort]))
    {
        let blocks = matches!(event, Event::Decision(decision) if !decision.admits);
        if space.intersection(*applies_to, if blocks { all_clients } else { own }).is_empty() {
            continue;
        }
        match event {
            Event::Decision(decision) => row.decisions.push(decision.clone()),
            Event::Doubt(doubt) => row.doubts.extend(is_unknown.then(|| doubt.clone())),
            Event::RateLimit => row.rate_limited = packets[&Field::DestinationPort].is_subset(ports),
            Event::Policy(_) | Event::NoListener => {}
        }
    }
    // Load balancing and an unknown route are common and rarely decide. They are named if nothing else explains the row.
    for harmless in [Cause::Chance, Cause::Routes] {
        if row.doubts.iter().any(|doubt| doubt.cause != harmless) {
            row.doubts.retain(|doubt| doubt.cause != harmless);
        }
    }
}
