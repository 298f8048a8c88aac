//! A known database that the storage does not protect.

use crate::diagnostic::Severity;
use crate::lint::{Context, Findings, Found, Lint, inputs};
use crate::resolve::default_backups;

macro_rules! with_keys {
    ($keys:literal) => {
        concat!(
            "services:
  db: {image: 'postgres:17.6', placement: node-1, volumes: db:/var/lib/postgresql/data, environment: {POSTGRES_PASSWORD: {secret: DB}}}
  metrics:
    image: timescale/timescaledb:2.20.0-pg17
    placement: node-1
    volumes: metrics:/var/lib/postgresql/data
    environment: {POSTGRES_PASSWORD: {secret: METRICS}}
",
            $keys,
            "backups: {to: s3://shop-backups}
"
        )
    };
}

pub(super) const LINT: Lint = Lint {
    id: "database-without-dump",
    severity: Severity::Error,
    summary: "The file names a storage, but a known database cannot be dumped.",
    reason: "With a storage, each known database gets a dump without any further key. One that gets none looks just as safe.",
    source: "US-CERT, \"Data Backup Options\".",
    bad: with_keys!(""),
    good: with_keys!("    backup: {schedule: '@daily', copy: stopped}\n"),
    found: Found::Whole(check),
    inputs: inputs::OF_BACKUPS,
    ..Lint::DEFAULTS
};

fn check(cx: &Context<'_>, findings: &mut Findings) {
    if cx.document.backup_storage().is_none() {
        return;
    }
    for (id, (name, written)) in cx.topology.service_ids().zip(&cx.document.services) {
        if written.backup.is_none()
            && let Some((problem, remedy)) = default_backups::obstacle(cx.topology, id)
        {
            let finding = LINT.finding(format!("`{}` gets no backup", name.value), name.span).why(problem);
            findings.push(finding.help(format!("{remedy}. If it needs none, write `backup: none`")));
        }
    }
}
