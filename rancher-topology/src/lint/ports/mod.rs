//! Lints about listeners, published ports, and connections to ports without a listener.

mod container_address_unknown;
mod container_port_in_rule;
mod derived_port_exposed;
mod ephemeral_port;
mod listen_address_absent;
mod listen_on_loopback;
mod low_port;
mod management_port_taken;
mod name_elsewhere;
mod other_bridges;
mod port_conflict;
mod private_site_exposed;
mod probe_unheard;
mod probe_unstated;
mod product_port_exposed;
mod publish_address_absent;
mod publish_closed;
mod publish_many;
mod publish_unheard;
mod socket;
mod system_port_taken;
mod unheard_traffic;
mod unreachable_listener;

pub(crate) use name_elsewhere::{address_help, database_help, is_elsewhere};

use super::Family;

/// Lints about ports.
pub const FAMILY: Family = Family {
    name: "Ports",
    lints: &[
        &port_conflict::LINT,
        &publish_unheard::LINT,
        &publish_closed::LINT,
        &publish_many::LINT,
        &derived_port_exposed::LINT,
        &product_port_exposed::LINT,
        &private_site_exposed::LINT,
        &publish_address_absent::LINT,
        &listen_address_absent::LINT,
        &listen_on_loopback::LINT,
        &unheard_traffic::LINT,
        &container_address_unknown::LINT,
        &probe_unheard::LINT,
        &probe_unstated::LINT,
        &unreachable_listener::LINT,
        &container_port_in_rule::LINT,
        &ephemeral_port::LINT,
        &management_port_taken::LINT,
        &system_port_taken::LINT,
        &low_port::LINT,
    ],
};
