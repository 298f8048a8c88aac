//! The questions behind a plan: what changes on each node, in which order, and what that endangers. Nothing here adds a step.

pub(super) mod archive_choice;
pub(super) mod availability;
mod backup_choice;
pub(super) mod backups;
pub(super) mod batches;
pub(super) mod certificates;
pub(super) mod changes;
pub(super) mod chosen_backup;
pub(super) mod data;
mod indexes;
pub(super) mod jobs;
pub(super) mod kubernetes;
mod members;
mod mesh;
pub(super) mod notes;
pub(super) mod order;
pub(super) mod preflight;
pub(super) mod problems;
mod promises;
pub(super) mod replacements;
pub(super) mod restore;
pub(super) mod rollout;
mod single_jobs;
pub(super) mod sites;
pub(super) mod stand_ins;
pub(super) mod turns;
mod versions;
