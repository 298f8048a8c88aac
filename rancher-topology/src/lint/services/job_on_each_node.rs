//! A job whose pool has several nodes.

use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint, edit};
use crate::topology::ServiceId;

pub(super) const LINT: Lint = Lint {
    id: "job-on-each-node",
    severity: Severity::Error,
    summary: "A job runs on each node of a pool.",
    reason: "Each node has its own timer, so every node runs the job. A service with `job: true` and no `placement` also \
             runs on every node. That is correct for a job that cleans up its own node. A job that sends mail or writes \
             to a database does so once for each node, at the same time.",
    source: "systemd.timer(5): a timer starts its unit on its own machine.",
    bad: "\
services:
  invoices: {image: \"shop:1.4.2\", placement: node, command: [send-invoices], schedule: daily}
",
    good: "\
services:
  invoices: {image: \"shop:1.4.2\", placement: node, command: [send-invoices], schedule: daily, scale: 1}
",
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let backups = cx.topology.backups.iter().flat_map(|backups| &backups.services);
    let derived_jobs: Vec<ServiceId> = backups.flat_map(|backup| backup.jobs).collect();
    for (id, written) in cx.topology.service_ids().zip(cx.document.services.values()) {
        // Only the active member makes a backup. The job has no entry in the file, so `scale` would shrink its service.
        if derived_jobs.contains(&id) {
            continue;
        }
        let service = &cx.topology[id];
        // A job without a schedule often prepares each node, so it counts only if the file names no pool.
        let has_placement = written.placement.iter().any(|pool| pool.span.start < pool.span.end);
        if written.schedule.is_none() && (has_placement || !service.is_job()) {
            continue;
        }
        let span = written.schedule.as_ref().map_or(service.span, |schedule| schedule.span);
        // Whoever lists the nodes, or counts them, has chosen.
        let nodes = service.placement.len();
        if written.scale.is_some() || nodes <= written.placement.len() {
            continue;
        }
        findings.push(
            LINT.finding(format!("`{}` runs on each of {nodes} nodes", service.name), span)
                .why("nothing chooses one of them, so its work is done that many times")
                .help("write `scale: 1` for one run in the cluster. If each node needs its own, accept this finding with `allow`")
                .suggest(vec![edit::set(["services", &service.name], "scale", "1")]),
        );
    }
}
