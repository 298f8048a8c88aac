//! The JSON output of `diff --rules`.

use crate::exit::Exit;
use rancher_topology::netfilter::{Difference, Packet, Sent, Unfollowed};
use rancher_topology::packet::{Family, Field, Known};
use rancher_topology::scalar::DifferenceKind;
use schemars::{JsonSchema, Schema};
use serde::Serialize;

use super::{Way, interfaces, place};
use crate::cli::{Compared, words};

/// The packets that two rule sets treat differently.
#[derive(Serialize, JsonSchema)]
#[schemars(title = "Diff of rule sets")]
#[serde(rename_all = "kebab-case")]
pub(super) struct Printed<'a> {
    /// `v4` or `v6`.
    family: String,
    result: Compared,
    /// One entry per path through the host.
    chains: Vec<ChainOf>,
    /// The chains, rules and other reasons that make all or part of the result unknown (`possible`).
    not_certain_because: &'a [String],
}

/// The differences on one path.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
struct ChainOf {
    /// `INPUT`, `FORWARD` or `OUTPUT`.
    chain: &'static str,
    /// True if both rule sets allow the same packets, as far as they are modelled.
    equal: bool,
    /// True if there may be differences that cannot be detected.
    may_differ_unseen: bool,
    differences: Vec<Decided>,
    sent_elsewhere: Vec<SentElsewhere>,
    /// The built-in chains on this path that differ when compared in isolation.
    apart: Vec<BuiltIn>,
    /// Kinds of packets that are not modelled and may be treated differently.
    may_differ_in: Vec<NotFollowed>,
    /// False if the lists are truncated.
    whole: bool,
}

/// Packets that only one rule set allows.
#[derive(Serialize, JsonSchema)]
struct Decided {
    /// `newly admitted`, `newly refused`, `possibly newly admitted`, `possibly newly refused`.
    kind: &'static str,
    certain: bool,
    #[serde(flatten)]
    packets: Packets,
}

/// Packets whose translated destination changes.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
struct SentElsewhere {
    /// The possible destinations.
    places: Vec<Places>,
    /// True if `places` is truncated.
    more_places: bool,
    certain: bool,
    #[serde(flatten)]
    packets: Packets,
}

/// An old and a new destination.
#[derive(Serialize, JsonSchema)]
struct Places {
    /// The old destination: `10.0.0.5:80`, `10.0.0.5`, `port 80`, `the host`, a network, `not translated` or `nobody
    /// knows where` (unknown). `(--random)` follows if one of several is chosen at random.
    before: String,
    /// The new destination, in the same format.
    now: String,
}

/// Packets that are not modelled.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum NotFollowed {
    /// Fragments that are not reassembled.
    Fragments,
    /// Frames that a bridge forwards.
    BridgedFrames,
    /// Packets with addresses that the kernel normally drops.
    Martians,
}

impl NotFollowed {
    const fn of(packets: Unfollowed) -> Self {
        match packets {
            Unfollowed::Fragments => Self::Fragments,
            Unfollowed::Bridged => Self::BridgedFrames,
            Unfollowed::Martians => Self::Martians,
        }
    }
}

/// A built-in chain.
#[derive(Serialize, JsonSchema)]
struct BuiltIn {
    table: &'static str,
    chain: &'static str,
}

/// A set of packets, with an example.
#[derive(Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
struct Packets {
    packets: words::Packets,
    /// The incoming interfaces; `eth+` is a prefix. Null for any interface, or if `in-all-but` is set.
    r#in: Option<Vec<String>>,
    /// The excluded incoming interfaces.
    in_all_but: Option<Vec<String>>,
    /// The outgoing interfaces, in the format of `in`.
    out: Option<Vec<String>>,
    /// The excluded outgoing interfaces.
    out_all_but: Option<Vec<String>>,
    example: words::OnePacket,
}

/// Returns the JSON Schema of the output.
pub(in crate::cli) fn schema() -> Schema {
    schemars::schema_for!(Printed<'_>)
}

impl<'a> Printed<'a> {
    pub(super) fn of(family: Family, ways: &[Way], exit: Exit, why: &'a [String]) -> Self {
        Self {
            family: family.to_string(),
            result: Compared::of(exit),
            chains: ways.iter().map(|way| ChainOf::of(family, way)).collect(),
            not_certain_because: why,
        }
    }
}

impl ChainOf {
    fn of(family: Family, way: &Way) -> Self {
        let packets = |packets: &Known, example: &Packet| Packets::of(family, way, packets, example);
        let of_kind = |(kind, found, _): &(DifferenceKind, Vec<Difference>, bool)| {
            let decided = |one: &Difference| Decided {
                kind: kind.as_str(),
                certain: kind.is_certain(),
                packets: packets(&one.packets, &one.example),
            };
            found.iter().map(decided).collect::<Vec<_>>()
        };
        let sent = |one: &Sent| {
            let places = one.places.iter().map(|(old, new)| Places { before: place(old), now: place(new) });
            SentElsewhere {
                places: places.collect(),
                more_places: one.has_more,
                certain: one.certain,
                packets: packets(&one.packets, &one.example),
            }
        };
        Self {
            chain: way.chain.as_str(),
            equal: way.change.is_equal(),
            may_differ_unseen: way.change.may_differ_unseen(),
            differences: way.kinds.iter().flat_map(of_kind).collect(),
            sent_elsewhere: way.sent.0.iter().map(sent).collect(),
            apart: way.change.apart().iter().map(|&(table, chain)| BuiltIn { table, chain }).collect(),
            may_differ_in: way.change.may_differ_in().iter().copied().map(NotFollowed::of).collect(),
            whole: way.sent.1 && way.kinds.iter().all(|(.., whole)| *whole),
        }
    }
}

impl Packets {
    fn of(family: Family, way: &Way, packets: &Known, example: &Packet) -> Self {
        let names = |side| match packets.get(&side).map(|classes| interfaces(way, classes)) {
            None => (None, None),
            Some((names, false)) => (Some(names), None),
            Some((names, true)) => (None, Some(names)),
        };
        let (r#in, in_all_but) = names(Field::Inbound);
        let (out, out_all_but) = names(Field::Outbound);
        Self {
            packets: words::Packets::of(family, packets),
            r#in,
            in_all_but,
            out,
            out_all_but,
            example: words::OnePacket::of(example),
        }
    }
}
