//! Tests that start other programs, such as Terraform, Compose, Python and Chromium. They need no root.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::case_sensitive_file_extension_comparisons)]

#[path = "../support"]
#[allow(dead_code, unreachable_pub, reason = "each test binary uses only some of the helpers")]
mod support {
    pub mod arbitrary;
    pub mod changes;
    pub mod cli;
    pub mod compose;
    pub mod edit;
    pub mod examples;
    pub mod fixtures;
    pub mod packets;
    pub mod rule_sets;
    pub mod terraform;
    pub mod terraform_state;
    pub mod tools;
    pub mod tree;
    pub mod tunnels;
    pub mod webhook;
}

mod alerts;
mod ansible;
mod arbitrary;
mod audit;
mod aws_load_balancers;
mod certificates;
mod charts;
mod cli;
mod compose;
mod containers;
mod databases;
mod deploy;
mod diff;
mod docs;
mod encrypted;
mod endpoints;
mod features;
mod firewall;
mod import;
mod installer;
mod jobs;
mod login;
mod manual;
mod member;
mod open_ports;
mod packages;
mod page;
mod pipelines;
mod plain_files;
mod plan;
mod processes;
mod products;
mod quoting;
mod rancher;
mod reach;
mod readme;
mod recordings;
mod released;
mod routed;
mod rule_sets;
mod schema;
mod stored;
mod systemd;
mod terraform;
mod terraform_edits;
mod tighten;
mod touched;
mod tunnels;
mod undeclared;
mod update_py;
mod validate;
mod vpc;
