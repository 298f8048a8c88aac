//! Evaluates a host's rule set as netfilter does.
//!
//! A packet traverses the chains of its path in the order of the kernel's priorities (`hook`). Each chain runs until a
//! rule decides. A table sees the changes of earlier tables: marks, the destination and connection tracking. This
//! module parses no text and sends no packets.
//!
//! Some matches are unsupported, or depend on more than the packet (a rate, a counter, the socket's owner). Then both
//! branches are followed, and the answer is "possible". Within one rule set, such matches count as independent. In a
//! comparison, the same match has the same result in both rule sets.
//!
//! `lower` builds the diagrams. `filter`, `matrix`, `change`, `comparison` and `trace` answer questions, and `apart`,
//! `remembered` and `unfolded` prove equality.

mod apart;
mod change;
mod comparison;
mod conntrack;
mod containers;
mod example;
mod facts;
mod filter;
mod hook;
mod interfaces;
mod lower;
mod matrix;
pub mod open;
mod ordinary;
mod outcome;
mod remembered;
mod rule_set;
mod sent;
mod trace;
mod unchanged;
mod unfolded;
mod verdict;

pub use change::{Change, Sent, Unfollowed};
pub use comparison::{Comparison, Difference, Refusals};
pub use facts::{AddressSet, Dimension, Entry, HostFacts, HostInterface, HostRoute};
pub use filter::{Filter, Packet};
pub use hook::Hook;
pub use matrix::Matrix;
pub use rule_set::{
    AddressKind, Chain, Condition, Counted, FrameKind, Loaded, Memory, Policy, Rule, RuleSet, Table, Target,
    TranslatedTo, Translation,
};
pub use sent::SentTo;
pub use trace::{Decision, Trace, Tracer};
pub use verdict::Verdict;

pub(crate) use conntrack::questions;

pub use crate::packet::Known;
use crate::packet::{Field, State};
use crate::scalar::{Intervals, Ports, Protocol};

/// The first packets of new connections to some ports, as they arrive: without marks, and for TCP a lone SYN (RFC 9293,
/// section 3.5).
#[must_use]
pub fn openings(ports: Ports) -> Known {
    let one = |value| Intervals::points([value]);
    let mut known = Known::from([
        (Field::Protocol, one(ports.protocol.number().into())),
        (Field::DestinationPort, Intervals::from_to(ports.range.first().into(), ports.range.last().into())),
        (Field::State, one(State::New.number())),
        (Field::Mark, one(0)),
        (Field::ConnectionMark, one(0)),
    ]);
    if ports.protocol == Protocol::Tcp {
        known.insert(Field::TcpFlags, one(0b10));
    }
    known
}
