//! An `after` entry for a service that ends, and is not declared as a job.

use crate::diagnostic::Severity;
use crate::document::Restart;
use crate::lint::{Context, Findings, Found, Lint, edit};
use crate::topology::{ServiceNetwork, StartedBy};

pub(super) const LINT: Lint = Lint {
    id: "job-undeclared",
    severity: Severity::Error,
    summary: "`after` names a service with `restart: \"no\"`, but does not wait for it to finish.",
    reason: "For an ordinary service, `after` waits only until the service has started. An application then serves \
             requests while its migration still runs, and also after the migration has failed. `after` on a job \
             waits for exit code 0. This lint skips services with ports or a health check, which are servers. On a \
             pool with `takes-over`, `restart: \"no\"` is only Compose's default, so the lint reports only services \
             with a name such as `migrate` or `db-init`.",
    source: "Compose file reference, `depends_on`: `service_started` and `service_completed_successfully`.",
    bad: "\
services:
  schema: {image: store:3.6.4, placement: node-1, command: [upgrade], restart: 'no'}
  store: {image: store:3.6.4, placement: node, after: schema}
",
    good: "\
services:
  schema: {image: store:3.6.4, placement: node-1, command: [upgrade], job: true}
  store: {image: store:3.6.4, placement: node, after: schema}
",
    instead_of: &["starts-after-absent"],
    found: Found::Whole(check),
    ..Lint::DEFAULTS
};

/// The starts of words in the usual names of jobs.
const JOB_WORDS: [&str; 7] = ["bootstrap", "init", "migrat", "schema", "seed", "setup", "upgrade"];

fn check(cx: &Context<'_>, findings: &mut Findings) {
    let topology = cx.topology;
    for (service, declared) in topology.services.iter().zip(cx.document.services.values()) {
        // A starter cannot wait for a job, and the owner of a shared network has to keep running.
        if service.started_by != StartedBy::Person {
            continue;
        }
        for id in service.after.iter().filter(|id| service.network != ServiceNetwork::Of(**id)) {
            let first = &topology[*id];
            let Some((_, spec)) = cx.document.services.get_index(id.position()) else { continue };
            let mut words = first.name.split(['-', '_', '.']);
            if first.is_job()
                || cx.is_taken_over(*id)
                    && !words.any(|word| JOB_WORDS.iter().any(|start| word.starts_with(start)))
                || spec.restart != Some(Restart::No)
                || !spec.keys_of_servers(first.span).is_empty()
            {
                continue;
            }
            let mut written = declared.after.iter();
            let Some(word) = written.find(|word| word.value == first.name || word.value == first.role) else {
                continue;
            };
            let (name, job) = (&service.name, &first.name);
            findings.push(
                LINT.finding(format!("`{name}` does not wait for the end of `{job}`"), word.span)
                    .also(first.span, "has `restart: \"no\"`, but is not declared as a job")
                    .why(format!("`{name}` starts while `{job}` still runs, and even if `{job}` fails"))
                    .help(format!(
                        "write `job: true` in `{job}`, and install with `rancher-gen deploy`. If it is a server, remove its `restart`"
                    ))
                    .suggest(vec![edit::set(["services", job], "job", "true")]),
            );
        }
    }
}
