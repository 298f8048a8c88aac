//! Tests that need no tool, no root and no network. `cargo test` runs them.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::case_sensitive_file_extension_comparisons)]

#[path = "../support"]
#[allow(dead_code, unreachable_pub, reason = "each test binary uses only some of the helpers")]
mod support {
    pub mod arbitrary;
    pub mod cases;
    pub mod changes;
    pub mod cli;
    pub mod examples;
    pub mod fixtures;
    pub mod packets;
    pub mod rule_sets;
    pub mod terraform_state;
    pub mod tree;
}

mod acme;
mod alerts;
mod arbitrary;
mod assets;
mod audit;
mod audit_terraform;
mod aws_load_balancers;
mod backups;
mod bridges;
mod build;
mod certificates;
mod changes;
mod changes_by_chain;
mod changes_random;
mod changes_sent;
mod cli;
mod company;
mod compose;
mod containers;
mod database_clusters;
mod databases;
mod default_file;
mod deploy;
mod diff;
mod docs;
mod endpoints;
mod environments;
mod every_key;
mod exposure;
mod fates;
mod files;
mod firewall;
mod first_files;
mod golden;
mod guard;
mod haproxy;
mod health;
mod import;
mod iptables_options;
mod jobs;
mod kubernetes;
mod kubernetes_model;
mod library;
mod map;
mod mesh;
mod modules;
mod node_settings;
mod node_tables;
mod open_ports;
mod plan;
mod plan_states;
mod probe;
mod processes;
mod products;
mod quoting;
mod rancher;
mod reach;
mod readers;
mod readme;
mod reference;
mod released;
mod rented_servers;
mod routed;
mod rule_sets;
mod secrets;
mod shared_account;
mod simulate;
mod simulate_clusters;
mod sites;
mod systemd;
mod terraform;
mod terraform_edits;
mod tighten;
mod tree;
mod trial;
mod updates;
mod uploads;
mod validate;
mod vpc;
mod written;
