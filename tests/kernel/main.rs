//! Tests that need root: network namespaces, netfilter, systemd and a Docker engine.

#![cfg(target_os = "linux")]
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::case_sensitive_file_extension_comparisons)]

#[path = "../support"]
#[allow(dead_code, unreachable_pub, reason = "each test binary uses only some of the helpers")]
mod support {
    pub mod arbitrary;
    pub mod cases;
    pub mod changes;
    pub mod cli;
    pub mod compose;
    pub mod edit;
    pub mod engine;
    pub mod examples;
    pub mod fixtures;
    pub mod kernel;
    pub mod lab;
    pub mod machine;
    pub mod mistakes;
    pub mod netns;
    pub mod packets;
    pub mod registry;
    pub mod rule_sets;
    pub mod terraform;
    pub mod terraform_state;
    pub mod tools;
    pub mod tree;
    pub mod tunnels;
    pub mod visitor;
    pub mod wait;
}

mod backups;
mod bridges;
mod compose;
mod containers;
mod databases;
mod disk;
mod endpoints;
mod firewall;
mod firewall_allow;
mod firewall_bans;
mod firewall_boot;
mod firewall_equal;
mod firewall_interfaces;
mod firewall_ipv6_routes;
mod firewall_loader;
mod firewall_open;
mod firewall_packets;
mod haproxy;
mod health;
mod installer;
mod iptables_options;
mod kernel;
mod kernel_judge;
mod kubernetes;
mod open_ports;
mod probe;
mod products;
mod questions;
mod quoting;
mod readers;
mod rented_servers;
mod secrets;
mod sites;
mod systemd;
mod take_over;
mod tree;
mod tunnels;
mod volumes;
