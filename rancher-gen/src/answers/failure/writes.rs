//! The fate of confirmed writes, for people and programs.

use rancher_topology::failure::{Durability, Outcome, Simulation, Writes};
use serde::Serialize;

use super::words;

const fn verdict(durability: Durability) -> &'static str {
    match durability {
        Durability::Kept => "kept",
        Durability::AtRisk => "at risk",
        _ => "unknown",
    }
}

pub(super) fn json_verdict(durability: Durability) -> String {
    verdict(durability).replace(' ', "-")
}

/// Returns the reason, followed by the setting that decides or helps.
pub(crate) fn explanation(writes: &Writes) -> String {
    match (&writes.setting, writes.durability) {
        (None, _) => writes.reason.clone(),
        (Some(setting), Durability::Unknown) => format!("{}; {setting} decides", writes.reason),
        (Some(setting), _) => format!("{}; set {setting}", writes.reason),
    }
}

/// Returns the name, the verdict and the explanation for each cluster that the failures affect.
pub(crate) fn rows(simulation: &Simulation<'_>, outcome: &Outcome) -> Vec<[String; 3]> {
    let rows = simulation.writes(outcome).into_iter().map(|writes| {
        [simulation.thing_name(writes.thing), verdict(writes.durability).to_owned(), explanation(&writes)]
    });
    rows.collect()
}

#[derive(Serialize)]
pub(super) struct WritesJson {
    kind: &'static str,
    name: String,
    /// `kept`, `at-risk` or `unknown`.
    verdict: String,
    because: String,
    setting: Option<String>,
}

pub(super) fn json(simulation: &Simulation<'_>, outcome: &Outcome) -> Vec<WritesJson> {
    let all = simulation.writes(outcome).into_iter().map(|writes| WritesJson {
        kind: words::thing_kind(writes.thing),
        name: simulation.thing_name(writes.thing),
        verdict: json_verdict(writes.durability),
        because: writes.reason,
        setting: writes.setting,
    });
    all.collect()
}
