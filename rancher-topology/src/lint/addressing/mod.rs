//! Addresses: networks, subnets, nodes.

mod address_outside_subnet;
mod container_network_collision;
mod duplicate_address;
mod host_bits;
mod mesh_behind_router;
mod node_count;
mod observed_address_outside;
mod observed_address_taken;
mod overlay_collision;
mod public_network_range;
mod service_network_size;
mod stated_subnets;
mod subnet_outside_network;
mod subnet_overlap;
mod virtual_address_apart;
mod wireguard_mesh;

use ipnet::Ipv4Net;

use super::Family;

/// Lints about addresses.
pub const FAMILY: Family = Family {
    name: "Addressing",
    lints: &[
        &host_bits::LINT,
        &subnet_outside_network::LINT,
        &subnet_overlap::LINT,
        &address_outside_subnet::LINT,
        &virtual_address_apart::LINT,
        &wireguard_mesh::LINT,
        &mesh_behind_router::LINT,
        &duplicate_address::LINT,
        &node_count::LINT,
        &container_network_collision::LINT,
        &service_network_size::LINT,
        &overlay_collision::LINT,
        &public_network_range::LINT,
        &observed_address_taken::LINT,
        &observed_address_outside::LINT,
        &stated_subnets::LINT,
    ],
};

/// Returns true if two ranges overlap. For CIDR blocks, the larger then contains the smaller.
fn overlap(one: Ipv4Net, other: Ipv4Net) -> bool {
    one.contains(&other) || other.contains(&one)
}

/// Like [`listed`], with each name in backticks.
fn named<'n>(names: impl Iterator<Item = &'n str>) -> String {
    listed(&names.map(|name| format!("`{name}`")).collect::<Vec<_>>())
}

/// Joins words as "a, b and c". Long lists are truncated.
fn listed(words: &[String]) -> String {
    const MOST: usize = 7;
    crate::wording::with_and_at_most(words, MOST)
}
