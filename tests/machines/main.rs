//! Tests that boot complete machines with systemd, ssh and Docker.

#![cfg(target_os = "linux")]
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::case_sensitive_file_extension_comparisons)]

#[path = "../support"]
#[allow(dead_code, unreachable_pub, reason = "each test binary uses only some of the helpers")]
mod support {
    pub mod arbitrary;
    pub mod builder;
    pub mod cli;
    pub mod cluster;
    pub mod cost;
    pub mod edit;
    pub mod engine;
    pub mod examples;
    pub mod fixtures;
    pub mod netns;
    pub mod packets;
    pub mod registry;
    pub mod site;
    pub mod terraform;
    pub mod terraform_state;
    pub mod tools;
    pub mod tree;
    pub mod visitor;
    pub mod wait;
    pub mod watchers;
    pub mod webhook;
}

mod accidents;
mod alerts;
mod assets;
mod backups;
mod builds;
mod careless_files;
mod certificates;
mod changes;
mod clients;
mod container_firewall;
mod cost;
mod data;
mod database;
mod debian_13;
mod django;
mod failures;
mod first_boot;
mod first_example;
mod first_start;
mod hardening;
mod identities;
mod import;
mod jobs;
mod kubernetes;
mod maintenance;
mod mesh;
mod on_call;
mod one_node;
mod one_output;
mod operation;
mod pair;
mod patroni;
mod processes;
mod project;
mod promises;
mod protocols;
mod recovery;
mod released;
mod rented;
mod replicas;
mod restart_policies;
mod safe_defaults;
mod secrets;
mod series;
mod shop;
mod shop_example;
mod simulated;
mod source;
mod switches;
mod trial;
mod volumes;
mod without_ansible;
