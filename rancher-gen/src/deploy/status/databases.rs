//! The facts about a database with `placement` that need the answers of several nodes.

use rancher_topology::Topology;
use rancher_topology::topology::DatabaseCluster;
use schemars::JsonSchema;
use serde::Serialize;

use crate::answers::failure::words::listed;
use crate::deploy::refusal::{Advice, AdviceEffect, Refusal};
use crate::deploy::request::PointInTime;
use crate::deploy::survey::Machine;
use crate::deploy::survey::writes::Writes;

/// The times to which `restore --at` can take a database. There is a gap between two spans.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub struct RecoverySpan {
    /// The name of the database.
    pub database: String,
    /// The first time, as `--at` takes it.
    pub from: String,
    /// The last time that the storage has confirmed. It stays the same while nothing is written.
    pub to: String,
    /// True if the span still grows.
    pub is_open: bool,
    /// For the newest span of a database: the seconds of writes that the loss of all servers could cost now.
    pub delay_seconds: Option<u32>,
}

pub(super) fn spans(
    topology: &Topology,
    cluster: &DatabaseCluster,
    machines: &[Machine],
) -> Vec<RecoverySpan> {
    let writes = Writes::of(topology, cluster, machines);
    let Some(leader) = writes.leader() else { return Vec::new() };
    let mut spans: Vec<RecoverySpan> = leader
        .state
        .spans
        .iter()
        .map(|span| RecoverySpan {
            database: cluster.name.to_string(),
            from: PointInTime::from_seconds(span.start).to_string(),
            to: PointInTime::from_seconds(span.end).to_string(),
            is_open: span.is_open,
            delay_seconds: None,
        })
        .collect();
    if let Some(newest) = spans.last_mut() {
        newest.delay_seconds = leader.state.archive_delay;
    }
    spans
}

/// The reason why no member leads, and the command for it.
pub(super) struct Standstill {
    pub(super) problem: String,
    pub(super) advice: Option<Advice>,
}

pub(super) fn standstill(topology: &Topology, cluster: &DatabaseCluster, machines: &[Machine]) -> Standstill {
    let name = cluster.name.as_str();
    let writes = Writes::of(topology, cluster, machines);
    let without_advice = |problem| Standstill { problem, advice: None };
    let Some(latest) = writes.latest(writes.has_majority) else {
        return without_advice(format!(
            "no member of {name} answers as its leader, so it may take no writes"
        ));
    };
    if !writes.has_majority {
        return without_advice(format!(
            "{name} has no majority, so it takes no writes. Start its other servers. If they are gone for good, \
             replace them in the file, and `deploy` offers to rebuild {name} from {}",
            latest.name()
        ));
    }
    let silent: Vec<&str> = machines
        .iter()
        .filter(|machine| machine.problem.is_some())
        .map(|machine| machine.host.name.as_str())
        .collect();
    let skipped = silent.join(",");
    let mut words = vec![name, latest.name()];
    if !silent.is_empty() {
        words.extend(["--skip", &skipped]);
    }
    if writes.are_all_on(latest) {
        return Standstill {
            problem: format!(
                "{name} has no leader, so it takes no writes. {} has the latest ones",
                latest.name()
            ),
            advice: Some(Advice::run(
                "If no failover ends that within a minute",
                AdviceEffect::Repairs,
                "promote",
                &words,
            )),
        };
    }
    let absent = writes.absent_holders();
    let remedy = if absent.is_empty() {
        String::new()
    } else {
        format!(" Start {name} on {} to keep them", listed(&absent))
    };
    words.extend(["--accept", Refusal::LostWrites.id()]);
    Standstill {
        problem: format!(
            "{name} has no leader, so it takes no writes. {}{remedy}",
            writes.describe_loss(latest)
        ),
        advice: Some(Advice::run("To go on without those writes", AdviceEffect::Discards, "promote", &words)),
    }
}
