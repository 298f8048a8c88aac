//! Tests of the model through its public API. They need no tool, no root and no network.

#![allow(clippy::unwrap_used, clippy::expect_used)]

#[path = "../../../tests/support/arbitrary/topology.rs"]
#[allow(unreachable_pub, reason = "the tests of the program use it as well")]
mod arbitrary;
mod asked;
#[path = "../../../tests/support/cases.rs"]
mod cases;
#[path = "../../../tests/support/edit.rs"]
#[allow(unreachable_pub, reason = "the tests of rancher-gen share the file")]
mod edit;
mod support;

mod admission;
mod advice;
mod allowed;
mod as_written;
mod aws;
mod change;
mod compose_forms;
mod data;
mod external_tls;
mod failure;
mod failure_brute;
mod failure_flows;
mod files;
mod fixes;
mod flows;
mod helps;
mod implied;
mod kubernetes;
mod laws;
mod lints;
mod matrix;
mod mistakes;
mod mutations;
mod narrow_helps;
mod nat_gateways;
mod neighbours;
mod nine;
mod packets;
mod partition_brute;
mod ports;
mod public_ports;
mod reach;
mod refused;
mod rollout;
mod rule_priorities;
mod seed;
mod short_forms;
mod text;
mod tighten;
mod tighten_random;

/// Text for the titles and commands of random topologies.
const TROUBLE: [&str; 3] = ["a b", "c", "\"d\""];
