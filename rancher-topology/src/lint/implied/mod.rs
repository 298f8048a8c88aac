//! Lints about connections that follow from the file, although no `traffic-to` declares them.
//!
//! `addresses` finds hosts and ports in text, `servers` turns them into connections, and `gaps` compares those with
//! the rules. The connections are reported and never derived: a text can name an address for another reason, and a
//! guess must not open a port.
//!
//! `uses` finds the rules that `tighten` and the helps must keep. A `members` reference is one host, and is not expanded.

mod addresses;
mod audience;
mod gaps;
mod mentions;
mod misdirected_address;
mod multicast_dropped;
mod protocol_incomplete;
mod servers;
mod single_member_address;
mod undeclared_connection;
mod undeclared_dependency;
mod undeclared_node_connection;
mod uses;
mod wrong_port;

pub(crate) use gaps::Gaps;
pub(crate) use mentions::named_hosts;
pub(super) use mentions::{Mention, read_mentions};
pub(crate) use undeclared_connection::declare_named;
pub(crate) use uses::{ImpliedUses, blocked_servers};

use super::Family;

/// Lints about connections that the file implies.
pub const FAMILY: Family = Family {
    name: "Implied connections",
    lints: &[
        &undeclared_connection::LINT,
        &undeclared_dependency::LINT,
        &undeclared_node_connection::LINT,
        &misdirected_address::LINT,
        &single_member_address::LINT,
        &multicast_dropped::LINT,
        &protocol_incomplete::LINT,
    ],
};
