//! Edits of an applied topology: Terraform deletes only what `diff`, `plan` and `render` announce.
//!
//! tests/data/terraform/README.md describes the provider, the mock and the recorded plans.

mod account;
mod applied;
mod company;
mod inventory;
mod kubernetes;
mod module;
mod one_output;
mod private;
mod project;
mod root_module;
mod scanners;
mod sites;
mod table;
mod versions;
mod web;
