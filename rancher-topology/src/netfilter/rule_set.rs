//! The data model of a netfilter rule set: tables, chains and rules. Other modules evaluate it.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use ipnet::IpNet;

use super::facts::{AddressSet, HostFacts};
use super::hook::Hook;

use crate::packet::{Family, Field, number};
use crate::scalar::{InterfacePattern, Intervals};

/// All rules of a host for one address family, as `iptables-save` or `ip6tables-save` prints them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RuleSet {
    /// v4 or v6.
    pub family: Family,
    /// By name: `filter`, `nat`, `mangle`, `raw`, `security`.
    pub tables: BTreeMap<String, Table>,
}

impl RuleSet {
    /// Returns the rules on a path that have an unknown target, or a match that the packet alone does not decide. The
    /// rules are in file order.
    #[must_use]
    pub fn unsure(&self, facts: &HostFacts, hook: Hook) -> Vec<&Rule> {
        let chains: BTreeMap<(&str, &str), &Chain> = hook
            .chains()
            .into_iter()
            .flat_map(|of| self.asked(of).into_iter().map(move |(name, chain)| ((of.0, name), chain)))
            .collect();
        let mut rules: Vec<&Rule> = chains.into_values().flat_map(|chain| &chain.rules).collect();
        rules.retain(|rule| rule.is_unsure(facts));
        rules.sort_by_key(|rule| rule.line);
        rules
    }

    /// Returns a built-in chain and all chains reachable from it, sorted by name.
    pub(super) fn asked(&self, (table, base): (&str, &str)) -> Vec<(&str, &Chain)> {
        let Some(table) = self.tables.get(table) else { return Vec::new() };
        let (mut seen, mut open) = (BTreeSet::new(), vec![base]);
        let mut found = Vec::new();
        while let Some(name) = open.pop() {
            let Some((name, chain)) = table.chains.get_key_value(name) else { continue };
            if seen.insert(name) {
                found.push((name.as_str(), chain));
                open.extend(chain.rules.iter().filter_map(|rule| rule.target.chain()));
            }
        }
        found.sort_unstable_by_key(|(name, _)| *name);
        found
    }

    /// Returns true if a rule can make the host send packets: copies, or replies to rejected packets.
    pub(super) fn makes_packets(&self) -> bool {
        let makes =
            |target: &Target| matches!(target, Target::Copy(_) | Target::Reject { .. } | Target::Unknown(_));
        super::lower::all_rules(self).any(|rule| makes(&rule.target))
    }
}

impl Rule {
    /// Returns true if the target is unknown, or the packet alone does not decide the match.
    pub(super) fn is_unsure(&self, facts: &HostFacts) -> bool {
        matches!(self.target, Target::Unknown(_) | Target::Queue(_))
            || !self.target.is_passive()
                && self.conditions.iter().any(|condition| condition.is_unknown(facts))
    }

    /// Returns true if any part of a condition satisfies `is_one`.
    pub(super) fn asks(&self, is_one: impl Fn(&Condition) -> bool) -> bool {
        self.conditions.iter().any(|condition| condition.has(&is_one))
    }

    /// Returns true if the rule has no effect that another rule could see.
    pub(super) fn only_tells(&self) -> bool {
        let may_change = |part: &Condition| {
            matches!(part, Condition::Remembered { .. } | Condition::Unknown(_) | Condition::Set { .. })
        };
        self.target == Target::Nothing && !self.asks(may_change) && self.may_drop().is_none()
    }

    /// Returns the match, if any, that drops a packet when the kernel has no room to record it.
    pub(super) fn may_drop(&self) -> Option<String> {
        let dropping = self.conditions.iter().find(|condition| condition.may_drop());
        dropping.map(|condition| format!("{condition:?}"))
    }

    /// Returns true if the rule tests the transport header, which only the first fragment has.
    pub(super) fn asks_for_transport(&self) -> bool {
        const ASKED: [Field; 5] =
            [Field::SourcePort, Field::DestinationPort, Field::TcpFlags, Field::IcmpType, Field::IcmpCode];
        self.asks(|part| {
            matches!(
                part,
                Condition::Within(field, _) | Condition::Masked { field, .. } if ASKED.contains(field)
            )
        })
    }

    /// Returns true if the rule has a stateful match. A private counter is ignored if the rule only counts or logs.
    pub(super) fn asks_what_is_remembered(&self) -> bool {
        let mut all = self.remembered();
        all.any(|(_, condition)| {
            !(self.target == Target::Nothing && matches!(condition, Condition::Counted { .. }))
        })
    }

    /// Returns the stateful conditions, each with its position in the rule.
    pub(super) fn remembered(&self) -> impl Iterator<Item = (usize, &Condition)> {
        let is_one =
            |part: &Condition| matches!(part, Condition::Remembered { .. } | Condition::Counted { .. });
        self.conditions.iter().enumerate().filter(move |(_, condition)| condition.has(&is_one))
    }
}

/// A table.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Table {
    /// By name.
    pub chains: BTreeMap<String, Chain>,
}

/// A chain.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Chain {
    /// The policy of a built-in chain, where `None` accepts. A user-defined chain has no policy and returns.
    pub policy: Option<Policy>,
    /// The rules, in evaluation order.
    pub rules: Vec<Rule>,
}

/// The verdict for packets that reach the end of a built-in chain.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Policy {
    /// The packet is accepted.
    Accept,
    /// The packet is dropped.
    Drop,
}

/// A rule.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rule {
    /// The conditions. A packet has to match all of them.
    pub conditions: Vec<Condition>,
    /// The action for matching packets. A rule without a target only counts.
    pub target: Target,
    /// The kernel features that the rule enables for all packets, even if no packet reaches the rule.
    pub loads: Vec<Loaded>,
    /// The line number, from 1.
    pub line: usize,
    /// The original text.
    pub text: String,
}

/// A kernel feature that applies to all packets as soon as a rule needs it.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Loaded {
    /// Fragments are reassembled before rules see them, as for connection tracking (`nf_ct_netns_get`,
    /// `nf_defrag_ipv4_enable`).
    Defragmentation,
    /// Bridged packets traverse the same chains as routed packets (`br_netfilter`).
    BridgeFilter,
    /// This part of the rule may enable an unknown feature.
    Unknown(String),
}

/// A condition that a packet can match.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Condition {
    /// A field has one of these values. For interfaces, see [`Condition::Interface`].
    Within(Field, Intervals),
    /// The masked bits of a field equal a value.
    Masked {
        /// The field.
        field: Field,
        /// The bits to compare.
        mask: u128,
        /// The expected value.
        value: u128,
    },
    /// The name of the inbound or outbound interface matches a pattern.
    Interface(Field, InterfacePattern),
    /// An address has these types. With IPv4, one type is enough. With IPv6, it needs all types that follow from the
    /// address itself, and one of the types that follow from its route.
    AddressKind(Field, Vec<AddressKind>),
    /// The packet is in an ipset.
    Set {
        /// The set's name.
        name: String,
        /// The field for each dimension, `Source` and `Destination` standing for ports too.
        sides: Vec<Field>,
    },
    /// The link-layer packet type (`-m pkttype`).
    Frame(FrameKind),
    /// The packet is a second or later fragment (`-f`). Never matches if connection tracking reassembles packets first.
    Fragment,
    /// A condition on the first packet of the connection, as it arrived (`--ctorigsrc`). The result for later packets
    /// is unknown.
    OfConnection(Box<Self>),
    /// The destination of the connection was translated (`--ctstate DNAT`).
    Translated,
    /// The source of the connection was translated (`--ctstate SNAT`). SNAT happens after the first packet has passed
    /// all filters.
    SenderTranslated,
    /// The negation of a condition.
    Not(Box<Condition>),
    /// All conditions match. An empty list always matches.
    All(Vec<Condition>),
    /// At least one condition matches. An empty list never matches.
    Any(Vec<Condition>),
    /// A property of the packet that is not a [`Field`], such as the source MAC address or the socket's owner. All
    /// rules see the same value.
    Unseen {
        /// The original text.
        text: String,
        /// The fields that the property depends on. Changing one can change the result.
        fields: Vec<Field>,
    },
    /// A match with a counter that is private to the rule.
    Counted {
        /// The original text.
        text: String,
        /// The kind of counter.
        of: Counted,
    },
    /// A match on state that rules share. Evaluating the match can change the state.
    Remembered {
        /// The original text.
        text: String,
        /// The kind of state.
        by: Memory,
    },
    /// An undecidable or unsupported match. Each evaluation can have either result.
    Unknown(String),
}

impl Condition {
    /// Returns a condition on a property that depends on no field.
    pub(super) fn unseen(text: &str) -> Self {
        Self::Unseen { text: text.to_owned(), fields: Vec::new() }
    }

    /// Returns true if the match drops a packet when there is no room to record it (`hashlimit_mt_common`,
    /// `connlimit_mt`).
    pub(super) fn may_drop(&self) -> bool {
        self.has(&|part| {
            matches!(
                part,
                Self::Remembered { by: Memory::Table, .. } | Self::Counted { of: Counted::Connections, .. }
            )
        })
    }

    /// Returns true if any part satisfies `is_one`.
    pub(super) fn has(&self, is_one: &impl Fn(&Self) -> bool) -> bool {
        let mut has = false;
        self.each(&mut |part| has |= is_one(part));
        has
    }

    /// Returns true if the match is random and independent of earlier packets.
    pub(super) const fn is_by_chance(&self) -> bool {
        matches!(self, Self::Counted { of: Counted::Chance, .. })
    }

    /// Visits every leaf condition and every `OfConnection`.
    pub(crate) fn each<'a>(&'a self, look: &mut impl FnMut(&'a Self)) {
        match self {
            Self::Not(inner) => inner.each(look),
            Self::OfConnection(first) => {
                look(self);
                first.each(look);
            }
            Self::All(all) | Self::Any(all) => all.iter().for_each(|one| one.each(look)),
            part => look(part),
        }
    }

    /// Returns true if the packet and `facts` may not decide the match.
    pub(super) fn is_unknown(&self, facts: &HostFacts) -> bool {
        let mut is_unknown = false;
        self.each(&mut |part| {
            is_unknown |= match part {
                Self::Unknown(_)
                | Self::Unseen { .. }
                | Self::Counted { .. }
                | Self::Translated
                | Self::SenderTranslated
                | Self::OfConnection(_) => true,
                Self::Remembered { by, .. } => *by != Memory::Met,
                Self::Set { name, .. } => {
                    matches!(facts.sets.get(name), None | Some(AddressSet::Unknown(_)))
                }
                Self::AddressKind(..) => facts.interfaces.is_none(),
                _ => false,
            }
        });
        is_unknown
    }

    /// Returns the condition for a range of ICMP messages. Each bound has the type in its high byte and the code in its
    /// low byte.
    #[must_use]
    pub fn messages((first, last): (u128, u128)) -> Self {
        let part = |(kinds, codes): ((u128, u128), (u128, u128))| {
            Self::All(vec![
                Self::Within(Field::IcmpType, Intervals::of(vec![kinds])),
                Self::Within(Field::IcmpCode, Intervals::of(vec![codes])),
            ])
        };
        let ((low, low_code), (high, high_code)) = ((first >> 8, first & 255), (last >> 8, last & 255));
        let parts = if low == high {
            vec![((low, low), (low_code, high_code))]
        } else {
            let between = (high > low + 1).then(|| ((low + 1, high - 1), (0, 255)));
            [((low, low), (low_code, 255)), ((high, high), (0, high_code))]
                .into_iter()
                .chain(between)
                .collect()
        };
        Self::Any(parts.into_iter().map(part).collect())
    }
}

/// The kinds of counters that are private to a rule.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Counted {
    /// The packets that reach the match (`limit`, `quota`, `statistic --mode nth`).
    Packets,
    /// Open connections, including the current one (`connlimit`).
    Connections,
    /// No counter: the match is random (`statistic --mode random`).
    Chance,
}

/// The kinds of state that rules share.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Memory {
    /// A list of addresses (`recent`).
    List,
    /// A list that the match only adds to. Every packet matches (`recent --set`).
    Met,
    /// A table of rates (`hashlimit`).
    Table,
}

/// The kernel's type of an address (`-m addrtype`, `include/uapi/linux/rtnetlink.h`).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum AddressKind {
    /// An address of another host.
    Unicast,
    /// An address of this host.
    Local,
    /// A broadcast address.
    Broadcast,
    /// A multicast address.
    Multicast,
    /// The unspecified address: 0.0.0.0 or `::`.
    Unspecified,
    /// Any other type. A match on it has an unknown result.
    Other,
}

/// The link-layer destination of a frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum FrameKind {
    /// To this host.
    Unicast,
    /// To all hosts on the link.
    Broadcast,
    /// To a multicast group.
    Multicast,
}

/// The action of a rule.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Target {
    /// Counts or logs the packet, and continues.
    Nothing,
    /// Changes a property that is not modelled (`TTL`, `TCPMSS`), and continues.
    Alter(String),
    /// Sends a copy (`TEE`), and continues.
    Copy(String),
    /// Accepts the packet, which leaves the table.
    Accept,
    /// Drops the packet.
    Drop,
    /// Drops the packet, and notifies the sender (`REJECT`) or keeps it waiting (`TARPIT`).
    Reject {
        /// The original text.
        text: String,
        /// True if the reply closes a tracked connection (`nf_ct_set_closing`).
        closes: bool,
    },
    /// Returns to the calling chain.
    Return,
    /// Calls a chain, and continues here if it returns.
    Jump(String),
    /// Calls a chain, and continues in the caller of this chain if it returns.
    Goto(String),
    /// Changes the destination address or port. The packet leaves the table.
    Translate(Translation),
    /// Changes only the source, after all filters. The packet leaves the table.
    Masquerade(String),
    /// Changes the packet mark or the connection mark: clears the bits of the mask, then XORs the value.
    Mark {
        /// [`Field::Mark`] or [`Field::ConnectionMark`].
        field: Field,
        /// The bits that are cleared.
        mask: u128,
        /// The value to XOR.
        value: u128,
    },
    /// Copies bits between the connection mark and the packet mark, if the packet has a connection.
    CopyMark {
        /// The mark that is changed: [`Field::Mark`] or [`Field::ConnectionMark`].
        to: Field,
        /// The bits that are copied.
        mask: u128,
    },
    /// Sets a mark to an unknown value.
    MarkUnknown {
        /// [`Field::Mark`] or [`Field::ConnectionMark`].
        field: Field,
        /// The original text.
        text: String,
    },
    /// Disables connection tracking for the packet, unless its tracking is already set up (`CT --notrack`).
    Untrack,
    /// Sets tracking options (`CT --helper`, `--zone` and others). Later rules cannot disable tracking.
    Track(String),
    /// Changes an ipset, and continues.
    ChangeSet {
        /// The set's name.
        name: String,
        /// The original text.
        text: String,
    },
    /// Passes the packet to a program that decides and may change it (`NFQUEUE`). The packet leaves the table.
    Queue(String),
    /// An unsupported target, which may do anything.
    Unknown(String),
}

/// The fields that an unknown target may change. In the `raw` table, it may also disable connection tracking.
pub(super) const ANYTHING: [Field; 6] = [
    Field::Source,
    Field::SourcePort,
    Field::Destination,
    Field::DestinationPort,
    Field::Mark,
    Field::ConnectionMark,
];

impl Target {
    /// Returns the chain that the target calls.
    pub(super) fn chain(&self) -> Option<&str> {
        match self {
            Self::Jump(to) | Self::Goto(to) => Some(to),
            _ => None,
        }
    }

    /// Returns true if packets continue with all modelled fields unchanged.
    pub(super) const fn is_passive(&self) -> bool {
        matches!(self, Self::Nothing | Self::Alter(_) | Self::Copy(_) | Self::ChangeSet { .. })
    }

    /// Returns the fields that the target may change.
    #[must_use]
    pub fn changes(&self) -> Vec<Field> {
        match self {
            Self::Translate(to) => {
                let address = to.address.is_some().then_some(Field::Destination);
                address.into_iter().chain(to.ports.is_some().then_some(Field::DestinationPort)).collect()
            }
            Self::Mark { field, .. } | Self::MarkUnknown { field, .. } | Self::CopyMark { to: field, .. } => {
                vec![*field]
            }
            Self::Untrack => vec![Field::State],
            Self::Queue(_) => ANYTHING.to_vec(),
            Self::Unknown(_) => ANYTHING.into_iter().chain([Field::State]).collect(),
            _ => Vec::new(),
        }
    }
}

/// The new destination of a packet.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Translation {
    /// The new address. `None` keeps the address.
    pub address: Option<TranslatedTo>,
    /// The range of new ports. `None` keeps the port.
    pub ports: Option<(u16, u16)>,
    /// The option that chooses among several destinations, such as `--random`. Empty if it is not set, or if there is
    /// only one destination.
    pub choice: String,
}

/// The new destination address of a packet.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum TranslatedTo {
    /// An address in this inclusive range.
    Addresses(IpAddr, IpAddr),
    /// An address of the host (`REDIRECT`).
    Host,
    /// The address with the same host bits in another network (`NETMAP`).
    Network(IpNet),
}

impl TranslatedTo {
    /// Returns the possible new destinations, if the rule names them.
    pub(super) fn addresses(&self) -> Option<Intervals> {
        match self {
            Self::Addresses(first, last) => Some(Intervals::from_to(number(*first), number(*last))),
            Self::Network(network) => Some((*network).into()),
            Self::Host => None,
        }
    }
}
