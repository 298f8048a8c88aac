//! Edits of an applied topology: Terraform deletes only what `diff`, `plan` and `render` announce.
//!
//! tests/data/terraform/README.md describes the provider, the mock and the recorded plans.

mod inventory;
mod messages;
mod table;
mod web;
