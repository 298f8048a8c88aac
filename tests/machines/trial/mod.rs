//! `rancher-gen trial` in a Docker of its own. The examples are unchanged, and the tests build their images under their names.

mod changes;
mod examples;
mod isolation;
mod kamal;
mod laptop;
mod manual;
mod page;
mod released;
mod runbook;
mod three_servers;
