//! The command that finishes an interrupted one. It comes from the nodes' records, because a colleague can have typed the first.

use std::collections::BTreeSet;

use rancher_topology::Topology;

use super::Machine;
use crate::deploy::history::History;
use crate::deploy::refusal::{Advice, AdviceEffect};
use crate::deploy::request::PointInTime;
use crate::remote::protocol::backups::Choice;

/// In place of a rollback, `deploy` would install the failed release again.
pub(in crate::deploy) fn last_command(
    topology: &Topology,
    machines: &[Machine],
    history: &History,
) -> Advice {
    let last = history.deployments.first();
    let mut restored: BTreeSet<&String> =
        machines.iter().flat_map(|machine| &machine.state.restoring).collect();
    if history.is_unfinished {
        restored.extend(last.into_iter().flat_map(|last| &last.restores));
    }
    if let Some(advice) = restore(topology, machines, history, &restored) {
        return advice;
    }
    // Another rollback after a finished one would go back further.
    if !history.is_unfinished {
        return installation(history);
    }
    let subcommand = if last.is_some_and(|last| last.is_rollback) { "rollback" } else { "deploy" };
    let options: Vec<&str> = history.last_options.iter().map(String::as_str).collect();
    Advice::run("To finish the last deployment", AdviceEffect::Repairs, subcommand, &options)
}

/// Returns the command that brings the present version to a node again.
pub(in crate::deploy) fn installation(history: &History) -> Advice {
    match history.rolled_back_to() {
        Some(number) => {
            let purpose = "To install the last healthy version again";
            Advice::run(purpose, AdviceEffect::Repairs, "rollback", &["--to", &number.to_string()])
        }
        None => Advice::run("To install this file", AdviceEffect::Repairs, "deploy", &[]),
    }
}

/// Returns the data that an interrupted restore has chosen for a service.
///
/// A node records that once it has checked the data. The history stands in for a node that is silent or was replaced.
pub(super) fn choices(machines: &[Machine], history: &History, service: &str) -> Vec<Choice> {
    let records = machines.iter().flat_map(|machine| &machine.state.unfinished_choices);
    let mut words: Vec<&String> =
        records.filter(|record| record.service == service).map(|record| &record.choice).collect();
    let is_marked = machines.iter().any(|machine| machine.state.restoring.iter().any(|name| name == service));
    let lacks_node = machines.iter().any(|machine| !machine.takes_part() || !machine.state.installed);
    if words.is_empty() && history.is_unfinished && (is_marked || lacks_node) {
        words.extend(history.last_choices.get(service));
    }
    words.into_iter().map(|word| Choice::from_record(word)).collect()
}

/// Returns the command that gives some services the same data as their interrupted restore, if that has got as far as a choice.
pub(in crate::deploy) fn restore(
    topology: &Topology,
    machines: &[Machine],
    history: &History,
    services: &BTreeSet<&String>,
) -> Option<Advice> {
    let names: Vec<&str> = services.iter().map(|name| name.as_str()).collect();
    let choices: Vec<Choice> = names.iter().flat_map(|name| choices(machines, history, name)).collect();
    // A restore can lack the record `chosen`.
    if choices.is_empty() && machines.iter().all(|machine| machine.state.restoring.is_empty()) {
        return None;
    }
    let mut options = BTreeSet::new();
    let times = choices.iter().filter_map(|choice| match choice {
        Choice::Time { time, .. } => Some(PointInTime { microseconds: *time }.to_string()),
        _ => None,
    });
    let times: BTreeSet<String> = times.collect();
    options.extend(times.iter().map(|time| vec!["--at", time.as_str()]));
    for choice in &choices {
        match choice {
            Choice::Time { archive, .. } => options.insert(vec!["--backup", archive.as_str()]),
            Choice::Backup { id } => options.insert(vec!["--backup", id.as_str()]),
            Choice::OfEnvironment { id, environment } => {
                options.insert(vec!["--backup", id.as_str()]);
                options.insert(vec!["--from-environment", environment.as_str(), "--from-secrets", "SECRETS"])
            }
            Choice::File => {
                options.insert(vec!["--from-file", history.last_dump.as_deref().unwrap_or("DUMP")])
            }
            Choice::Undo => options.insert(vec!["--undo"]),
            Choice::Upgrade => {
                return Some(Advice::run(
                    "To finish it",
                    AdviceEffect::Repairs,
                    "deploy",
                    &["--upgrade", &names.join(",")],
                ));
            }
        };
    }
    let is_running =
        machines.iter().any(|machine| names.iter().any(|name| machine.runs_service(topology, name)));
    let mut words = names;
    words.extend(options.into_iter().flatten());
    words.extend(history.last_options.iter().map(String::as_str));
    Some(if is_running {
        Advice::run(
            "To finish the restore, which sets the data of the running service aside",
            AdviceEffect::Discards,
            "restore",
            &words,
        )
    } else {
        Advice::run("To finish it", AdviceEffect::Repairs, "restore", &words)
    })
}
