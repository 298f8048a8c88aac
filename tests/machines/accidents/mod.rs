//! Deployments that are interrupted at named points, with the real installer. A client judges the result.
//!
//! CONTRIBUTING.md describes the rules and the environment variables.

mod accident;
mod client;
mod faults;
mod judge;
mod lab;
mod long_days;
mod long_histories;
mod long_on_call;
mod long_pairs;
mod long_restores;
mod operations;
mod plan;
mod points;
mod scenarios;
mod seeds;
mod site;

use std::io::Write as _;

use crate::series::Series;
use crate::support::cluster::Disk;

/// Prints a line at once, also if the test passes.
fn tell(line: &str) {
    let _ = writeln!(std::io::stderr(), "{line}");
}

#[test]
fn a_few_random_accidents_break_no_rule() {
    seeds::play(163, 5, Disk::Memory);
}

#[test]
fn long_series_of_random_accidents_breaks_no_rule() {
    let series = Series::chosen(10, 3, 30);
    seeds::play(series.seed, series.length, Disk::Loop);
}
