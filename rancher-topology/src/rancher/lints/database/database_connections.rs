//! Too few connections for the servers.

use super::{Cluster, written};
use crate::diagnostic::{Edit, Severity};
use crate::lint::{Context, Findings, Found, Lint, count_of};

pub(super) const LINT: Lint = Lint {
    id: "rancher-1-database-connections",
    severity: Severity::Warning,
    summary: "The database accepts fewer connections than the servers may hold.",
    reason: "Each server keeps up to 50 connections open, and more under load. At the database's limit, the server \
        logs \"Too many connections\" and stops processing. The web UI then shows containers stuck in \"activating\".",
    source: "The documentation of v1.0 and v1.1, \"Requirements\": 50 connections for each server, and more than \
             150; rancher/rancher#2236, #5015, #6839.",
    bad: example!(
        "databases:\n",
        "  db:\n",
        "    engine: mysql-5.7\n",
        "    port: 3306\n",
        "    groups: database\n",
        "    standby: true\n",
        "    max-connections: 100\n",
        "    character-set: utf8\n",
    ),
    good: example!(
        "databases:\n",
        "  db:\n",
        "    engine: mysql-5.7\n",
        "    port: 3306\n",
        "    groups: database\n",
        "    standby: true\n",
        "    max-connections: 200\n",
        "    character-set: utf8\n",
    ),
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let Some(cluster) = Cluster::of(cx) else { return };
    let Some(stated) = written(&cluster).and_then(|written| written.max_connections.as_ref()) else { return };
    let size = cluster.is.size(cx.topology);
    let needed = u32::try_from(size).unwrap_or(u32::MAX).saturating_mul(50).max(151);
    if stated.value < needed {
        findings.push(
            LINT.finding(
                format!(
                    "a limit of {} is too low for {}",
                    count_of(stated.value, "connection"),
                    count_of(size, "server")
                ),
                stated.span,
            )
            .why("each server keeps 50 open, and Rancher's documentation requires more than 150 in total")
            .help(format!("write {needed} or more"))
            .suggest(vec![Edit::Replace { span: stated.span, text: needed.to_string() }]),
        );
    }
}
