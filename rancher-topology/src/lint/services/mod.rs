//! The placement and networks of services, and settings that prevent containers from starting.

mod ambiguous_alias;
mod bridge_address;
mod container_firewall;
mod container_option;
mod docker_dns;
mod engine_too_old;
mod file_contents;
mod file_mount;
mod file_path;
mod file_secret;
mod instance_count;
mod isolated_service;
mod job;
mod job_on_each_node;
mod job_undeclared;
mod literal_secret;
mod logging_refused;
mod logging_unlimited;
mod mounted_file;
mod namespace_absent;
mod namespace_chain;
mod no_engine;
mod nowhere;
mod observed_without_scale;
mod process_conflict;
mod publish_in_host_network;
mod publish_in_shared_namespace;
mod required_pool;
mod requires_circle;
mod service_kind;
mod source_outside;
mod start_circle;
mod tmpfs;
mod two_networks;
mod volume;

use super::Family;
use crate::topology::{ServiceId, Topology};

/// Returns the help that gives two services of one node a shared network, if `bridges` separate them.
pub(super) fn join_help(topology: &Topology, client: ServiceId, server: ServiceId) -> Option<String> {
    let is_near = topology[client].placement.iter().all(|node| topology.instance_on(server, *node).is_some());
    let have_names = topology.share_names(client, client) && topology.share_names(server, server);
    let client = &topology[topology.namespace_service(client)];
    let wanted = topology.bridges_of(server).first().map_or("default", |id| &topology[*id].name);
    let present = client.network.bridges().iter().map(|id| topology[*id].name.as_str());
    let all: Vec<&str> = client
        .network
        .has_service_network()
        .then_some("default")
        .into_iter()
        .chain(present)
        .chain([wanted])
        .collect();
    (is_near && have_names && !all[..all.len() - 1].contains(&wanted))
        .then(|| format!("write `network: [{}]` in `{}`", all.join(", "), client.name))
}

/// Lints about services.
pub const FAMILY: Family = Family {
    name: "Services",
    lints: &[
        &nowhere::LINT,
        &no_engine::LINT,
        &service_kind::LINT,
        &job::LINT,
        &job_undeclared::LINT,
        &job_on_each_node::LINT,
        &process_conflict::LINT,
        &instance_count::LINT,
        &observed_without_scale::LINT,
        &two_networks::LINT,
        &bridge_address::LINT,
        &container_firewall::LINT,
        &docker_dns::LINT,
        &isolated_service::LINT,
        &ambiguous_alias::LINT,
        &publish_in_host_network::LINT,
        &publish_in_shared_namespace::LINT,
        &namespace_chain::LINT,
        &namespace_absent::LINT,
        &literal_secret::LINT,
        &container_option::LINT,
        &volume::LINT,
        &tmpfs::LINT,
        &file_path::LINT,
        &file_contents::LINT,
        &source_outside::LINT,
        &file_mount::LINT,
        &file_secret::LINT,
        &mounted_file::LINT,
        &logging_refused::LINT,
        &logging_unlimited::LINT,
        &engine_too_old::LINT,
        &required_pool::LINT,
        &requires_circle::LINT,
        &start_circle::LINT,
    ],
};
