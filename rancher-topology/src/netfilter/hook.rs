//! The paths of a packet through a host, and the chains that can block it, in traversal order
//! (`include/uapi/linux/netfilter_ipv4.h`, `enum nf_ip_hook_priorities`).

use crate::packet::{Field, Known};
use crate::scalar::Intervals;

/// The path of a packet through a host.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Hook {
    /// From outside to a process of the host.
    Input,
    /// From outside through the host.
    Forward,
    /// From a process of the host to outside.
    Output,
    /// From outside: `Input` if the destination is an address of the host, otherwise `Forward`.
    Arriving,
}

/// A built-in chain: its table and its name.
pub(super) type ChainOf = (&'static str, &'static str);

/// A step on the path of a packet.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Step {
    /// The packet traverses a chain of a table.
    Table(&'static str, &'static str),
    /// Local delivery: [`INPUT`].
    Here,
    /// Forwarding to another host: [`FORWARD`].
    Through,
    /// The routing decision between local delivery and forwarding.
    Route,
}

use Step::{Here, Route, Table, Through};

const RAW: Step = Table("raw", "PREROUTING");
const MANGLE: Step = Table("mangle", "PREROUTING");
const NAT: Step = Table("nat", "PREROUTING");

pub(super) const INPUT: &[Step] =
    &[Table("mangle", "INPUT"), Table("filter", "INPUT"), Table("security", "INPUT")];
pub(super) const FORWARD: &[Step] = &[
    Table("mangle", "FORWARD"),
    Table("filter", "FORWARD"),
    Table("security", "FORWARD"),
    Table("mangle", "POSTROUTING"),
];

impl Hook {
    pub(super) const fn steps(self) -> &'static [Step] {
        match self {
            Self::Input => &[RAW, MANGLE, NAT, Here],
            Self::Forward => &[RAW, MANGLE, NAT, Through],
            Self::Arriving => &[RAW, MANGLE, NAT, Route],
            Self::Output => &[
                Table("raw", "OUTPUT"),
                Table("mangle", "OUTPUT"),
                Table("nat", "OUTPUT"),
                Table("filter", "OUTPUT"),
                Table("security", "OUTPUT"),
                Table("mangle", "POSTROUTING"),
            ],
        }
    }

    /// Returns the initial mark of a packet: zero, except for output, where a local process may have set it.
    pub(super) fn unmarked(self) -> Known {
        let none = Intervals::from_to(0, 0);
        if self == Self::Output { Known::new() } else { Known::from([(Field::Mark, none)]) }
    }

    /// Returns the chains up to and including destination NAT.
    pub(super) fn until_nat(self) -> Vec<ChainOf> {
        let mut chains = self.chains();
        let until = chains.iter().position(|(table, _)| *table == "nat").map_or(0, |at| at + 1);
        chains.truncate(until);
        chains
    }

    /// Returns [`Self::chains`] and the source NAT chains, which follow all filters.
    pub(super) fn all_chains(self) -> Vec<ChainOf> {
        let last: &[ChainOf] = match self {
            Self::Input => &[("nat", "INPUT")],
            Self::Forward | Self::Output => &[("nat", "POSTROUTING")],
            Self::Arriving => &[("nat", "INPUT"), ("nat", "POSTROUTING")],
        };
        [&self.chains(), last].concat()
    }

    /// Returns the chains that a packet may traverse, in order.
    pub(super) fn chains(self) -> Vec<ChainOf> {
        let mut chains = Vec::new();
        for step in self.steps() {
            let further = match step {
                Table(..) => std::slice::from_ref(step),
                Here => INPUT,
                Through => FORWARD,
                Route => &[INPUT, FORWARD].concat(),
            };
            chains.extend(further.iter().filter_map(|step| match *step {
                Table(table, chain) => Some((table, chain)),
                Here | Through | Route => None,
            }));
        }
        chains
    }
}
